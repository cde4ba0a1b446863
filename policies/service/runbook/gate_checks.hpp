// The checks of the gate, each of which adds the blockers that it finds. Private to gate*.cpp.
#pragma once

#include "policies/service/runbook/gate.hpp"

#include <optional>
#include <string>

namespace fairway::policies {

class Gate {
    using enum BlockerId;
    using enum Blocker::Hold;
    using Flag = Blocker::Flag;

  public:
    Gate(const Switch& w, const Evidence& e)
        : w_(w), e_(e), s_(e.s), c_(e.c), from_(c_.endpoint_in(w.from)), to_(c_.endpoint_in(w.to)) {}

    Blockers of(GateStep step) &&;
    Blockers ahead() &&;
    Blockers after_loss() &&;

  private:
    bool follows() const { return c_.service.follows_primary(); }
    bool restores() const { return c_.service.standby == Service::Standby::backup; }
    bool has(Hook::Step step) const { return c_.service.hooks.contains(step); }

    // gate.cpp
    Blocker& add(Blocker::Id id, Blocker::Hold hold, std::string text, Flag flag = Flag::none,
                 std::string subject = {});
    void add_if(Blocker::Id id, Blocker::Hold hold, std::string text);
    void check_forward(GateStep step);
    void check_hooks();
    void check_rejoining();
    void check_reason();

    // gate_start.cpp
    void check_start();
    std::string why_no_runner() const;
    void check_first_answer();
    void check_deletion();
    void check_earlier_failovers();
    void check_turn_back();
    void check_standstill();
    void check_readiness();
    bool sees_no_leader(EndpointIndex e) const;
    void check_runners_reach();
    void check_never_passed();

    // gate_cluster.cpp
    void check_records();
    void check_lock();
    void check_sole_runner();
    bool undoes_own_fence() const;
    void check_peer();
    void add_without_peer();
    void check_current();
    void check_source_probed();

    // gate_primary.cpp
    void check_fence();
    std::string old_primary_text(const SiteClaim& site) const;
    void check_old_primary();
    void check_witnesses();
    void check_sites();
    void check_target_without_role();
    void check_claims();

    // gate_data.cpp
    void check_target(Blocker::Hold unverified);
    void check_promotable();
    void check_restore();
    void check_data();
    void add_unobserved_writes();
    void check_silence();
    void check_ranking();
    void check_catch_up();

    // gate_followers.cpp
    void check_followers();
    void check_frozen_followers();

    // gate_other_hooks.cpp
    void check_rollback();
    void check_rejoin();
    void check_routine();

    const Switch& w_;
    const Evidence& e_;
    const ServiceState& s_;
    const ServiceContext& c_;
    std::optional<EndpointIndex> from_, to_;
    Blockers all_;
};

} // namespace fairway::policies
