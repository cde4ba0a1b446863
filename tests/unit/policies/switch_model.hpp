// A switch from east to west in an abstract world, for a search of all its states (switch_search_test.cpp).
//
// advance(), hook_ended(), approve() and the stored form are the product's. The world is a few facts, of
// which probes see all but whether an unreachable primary runs. The gate is reduced to the blockers about
// those facts.
#pragma once

#include "policies/service/runbook/runbook.hpp"

#include <optional>
#include <string>
#include <vector>

namespace fairway::policies::test {

struct SwitchSetup {
    enum class Fence { required, optional, none };
    SwitchCause cause{};
    Fence fence{};
    bool unfence = false;         ///< it has this hook
    bool planned = false;         ///< it may lose no write
    bool positions = false;       ///< they show when the standby has caught up
    bool needs_approval = false;  ///< before its first step
    bool site_may_return = false; ///< the failover has begun for a lost datacenter
    std::string name() const;
};

/// What is true, whatever Fairway believes.
struct SwitchWorld {
    bool source_runs = true, source_reachable = true;
    bool source_fenced = false; ///< it stays down until `unfence`
    bool target_runs = true, target_behind = false;
    bool promoted = false, followed = false;
    bool may_yet_promote = false; ///< a promote hook has ended without a result
    bool risk_accepted = false;   ///< an operator has accepted two primaries
    bool loss_accepted = false;
    bool rollback_approved = false; ///< by an operator, who vouches that the target is no primary
    bool proved = false;            ///< the standby has been seen to catch up since the switch last waited
};

struct SwitchState {
    SwitchWorld world;
    std::optional<Switch> running; ///< unset: it has ended
    std::optional<HookRequest> hook;
    std::string violation; ///< by the step that led here

    /// Equal for states that behave alike.
    std::string key() const;
};

struct SwitchMove {
    enum class Kind {
        progress, ///< time passes, a probe sees the truth, or a hook ends as it has to
        approval, ///< with the options that the alarm offers
        repair,
        other
    };
    std::string name;
    Kind kind{};
    SwitchState next;
};

class SwitchModel {
  public:
    explicit SwitchModel(const SwitchSetup& setup);
    SwitchState first() const;
    std::vector<SwitchMove> moves(const SwitchState& from) const;

  private:
    class Run;
    SwitchSetup setup_;
    Model model_;
};

} // namespace fairway::policies::test
