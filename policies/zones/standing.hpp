// What secondary name servers answer for services. They cannot follow health checks or tell clients apart, so
// they get the answer of a healthy service under its standing decisions: those that last until another
// decision replaces them.
//
// Decisions name datacenters and not endpoints, so they also apply to the next configuration.
#pragma once

#include "config/model.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace fairway::policies {

struct StandingDecision {
    struct Site {
        std::optional<bool> in_rotation{}; ///< unset: as configured
        std::vector<IpAddress> drained{};
        std::string source{};              ///< Endpoint::source() of `resolved`; empty: nothing is resolved
        std::vector<IpAddress> resolved{}; ///< of an alias or a Kubernetes object
        bool operator==(const Site&) const = default;
    };
    std::string place{};                 ///< the datacenter of the followed primary or of the latch, if any
    std::map<std::string, Site> sites{}; ///< by datacenter; one that is as configured is left out
    /// The answer that a freeze holds, whatever is configured.
    std::optional<Name> frozen_cname{};
    std::vector<IpAddress> frozen_addresses{};
    bool operator==(const StandingDecision&) const = default;
};

/// By Service::title(). A service that follows a primary has no entry until it has looked for one.
using StandingDecisions = std::map<std::string, StandingDecision>;

/// The services of one zone.
struct StandingAnswers {
    std::vector<StandingAnswer> services;
    std::string unknown; ///< why an answer cannot be given yet; empty: all are known
    std::set<Name> unknown_names{};
    bool operator==(const StandingAnswers&) const = default;
};

/// `weighted`, `round_robin` and `all` have the addresses of all datacenters in rotation, and the other
/// policies those of one. `occupied`: the names that have other records, so that a CNAME is not legal there.
StandingAnswers standing_answers(const Model& model, const Zone& zone, const StandingDecisions& decisions,
                                 const std::set<Name>& occupied);

/// What this process has offered of a zone last.
struct OfferedAnswers {
    std::vector<StandingAnswer> services;
    bool partial = false; ///< an unknown service has its previous answer, or none if it is new
};

/// What to offer next; nullopt: the zone is withheld. An unknown service withholds it only until the answer
/// of another service changes, so that it delays no failover. `before` is null if nothing was offered yet.
std::optional<OfferedAnswers> offer_answers(StandingAnswers answers, const OfferedAnswers* before);

/// Sets the frozen answer of `decision` to what a secondary can give of a frozen plan's `choices`.
void freeze_standing(StandingDecision& decision, const Model& model, Service service,
                     const std::map<EndpointIndex, StandingAnswer>& choices);

/// Why the zone may lack services that Kubernetes objects request; empty: it has them all.
std::string unheard_in_zone(const Model& model, const Zone& zone);

/// Whether objects of `source` supply addresses to the zone, or may add names to it.
bool is_source_of_zone(const Model& model, const UnheardSource& source, const Zone& zone);

} // namespace fairway::policies
