// A replica: a copy of the world as the engine saw it last, which goes on as it is but for what is said to be
// otherwise. What an operator asks about beforehand is decided there, by the real decision.
//
// Nothing is published, stored or run. Pure, and slow for large installations: not for the control thread.
#pragma once

#include "policies/health/binding.hpp"
#include "policies/preview/what_if.hpp"

#include <map>
#include <set>
#include <vector>

namespace fairway::policies {

/// What fairwayctl has found at the new and changed targets of a configuration, by probe_id().
using ProbeResults = std::map<std::string, Observation>;
std::string probe_id(const ProbeSpec& spec);

class Replica {
  public:
    Replica(const Engine& engine, Now now); ///< its copy
    Replica(const Replica& other);
    void lose(const std::set<std::string>& datacenters);
    void take_down(std::span<const WhatIfQuestion::Down> down);
    /// Goes on with another configuration. A target repeats its result in `probed`, or else that of another
    /// check; one that nobody has looked at is taken to be well: these are returned.
    std::vector<std::string> reload(const ModelPtr& next, const ProbeResults& probed);

    /// For longer than the brake holds, and than an ordinary switchover may take, by default.
    Report runs();
    const Engine& engine() const { return engine_; }

  private:
    struct Seen {
        Observation last;
        std::string datacenter;
        bool lost = false;
        bool is_steady = false; ///< It is healthy, and no rule of its services needs a recent result.
        bool is_falling = false;
    };
    static Seen seen(Observation last, const MemberReport& m, const std::set<std::string>& plain);
    void look(std::span<Observation> batch, Duration later);

    Engine engine_;
    std::vector<Seen> seen_;
    Now now_;
    Report report_; ///< from before runs(), which renews it
};

/// What a member would say if all were well.
Observation well(const Member& m, bool primary, Now now);

/// Where primaries are, if all is well: the first of each order that is not `down`, of services that follow
/// one.
std::set<MemberSlot> first_primaries(const Model& model, const Binding& binding,
                                     std::span<const WhatIfQuestion::Down> down);

/// The members of the endpoints that are `down`.
std::set<MemberSlot> members_down(const Model& model, const Binding& binding,
                                  std::span<const WhatIfQuestion::Down> down);

/// An alias whose name has not been resolved is taken to have this address (RFC 5737).
void resolve_assumed(Engine& engine, std::span<const std::string> names, Now now);

} // namespace fairway::policies
