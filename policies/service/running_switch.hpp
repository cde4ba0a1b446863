// The switch that a service has under way.
#pragma once

#include "policies/service/runbook/runbook.hpp"

#include <optional>
#include <string>

namespace fairway::policies {

/// Holds the switch of one service, and whether its hook runs. Everything may read the switch, and only these
/// operations change it. The caller stores the service afterwards. An operation that changes a switch expects
/// that there is one.
class RunningSwitch {
  public:
    explicit operator bool() const { return switch_.has_value(); }
    const Switch& operator*() const { return *switch_; }
    const Switch* operator->() const { return &*switch_; }
    const std::optional<Switch>& get() const { return switch_; }
    /// The hook of the present step has been requested, and has no result yet. A restart forgets this.
    bool hook_running() const { return hook_running_; }

    /// Replaces the switch by one that an operator has requested, or that was stored. No hook runs for it.
    void begin(Switch next);
    /// Takes the decision of judge_switch(), which may begin, continue or end a switch.
    void advance(std::optional<Switch> decided, bool hook_running);
    /// Continues the switch of a removed service, with its hook, under this title and in this term (L15a).
    void inherit(RunningSwitch removed, std::string title, std::uint64_t term);
    /// Forgets the switch and its hook.
    void end();

    RunbookStep hook_ended(const HookResult& result, const SwitchFacts& view);
    /// Keeps the text if it comes from the running hook, and returns whether it does.
    bool hook_reported(const HookProgress& progress);
    /// With `without_cluster`, the operator confirms that no other name server runs the hooks (L28).
    RunbookStep approve(const std::string& who, const SwitchFacts& view, Accepted flags,
                        bool without_cluster);
    RunbookStep roll_back(std::string why, const SwitchFacts& view);

    /// From now on no freeze holds the switch (L19).
    void pass_freeze();
    /// Another node has moved the latch meanwhile (L27).
    void note_overtaken();
    /// A configuration has given its datacenters these names.
    void rename(std::string from, std::string to);
    /// The wall clock has been stepped by so much.
    void shift(WallTime::duration by);

  private:
    Switch& edit();

    std::optional<Switch> switch_;
    bool hook_running_ = false;
};

/// Moves the times of a switch, for a clock that has been stepped or for that of another node.
void shift(Switch& s, WallTime::duration by);

} // namespace fairway::policies
