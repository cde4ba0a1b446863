// When the runbook starts by itself (L15): only for one of three reasons, each seen afresh. What can come
// back by itself gets `no_primary_hold` to do so; a site in which nothing answers any more gets
// `failover.after`.
#pragma once

#include "policies/service/service.hpp"

#include <optional>
#include <span>
#include <string>
#include <vector>

namespace fairway::policies {

struct Outage {
    enum class Kind : std::uint8_t { none, site_gone, database_down, application_down };
    Kind kind = Kind::none;
    std::string what;   ///< a sentence: "nothing in east answers any more"
    std::string person; ///< why a person has to decide whatever is configured; empty: it may start by itself
    Instant starts{};   ///< when it may start by itself
    Instant asks{};     ///< when a person may be asked, where one has to be
    /// Another name server reaches what fails here (L28).
    bool disputed = false;
    std::vector<MemberId> look{}; ///< The results of these probes may bring `asks` forward.

    bool loses_primary() const { return kind == Kind::site_gone || kind == Kind::database_down; }
};

/// The reason that the followed site gives now for a switch.
Outage outage_of(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims);

/// The same for a service with data that does not follow its primary, and whose active site has been down
/// `since`. Kind `none`: its runbook touches no data, and nothing is waited for.
Outage outage_of_active(const ServiceContext& c, EndpointIndex e, Instant since);

/// The same where only another service of the group fails. Only the votes and inconclusive failures hold its
/// runbook back.
Outage outage_of_group(const ServiceContext& c, EndpointIndex e);

/// There are references, and all of them time out for this node.
bool references_time_out(const ServiceContext& c);

/// In a cluster: a database of the site is down by the votes, and passes for a node that is heard.
bool database_is_disputed(const ServiceContext& c, EndpointIndex e);

/// Since when the followed site's database, and its application, have failed without a break.
SiteWatch watched_site(const ServiceState& s, const ServiceContext& c, const SiteClaim& site);

/// What fails in a site has never passed, so the fault may be one of the configuration, and the site well.
/// Empty: it has.
std::string mistyped(const ServiceContext& c, EndpointIndex e, SwitchCause cause);

/// Why a person is asked where the application alone is down.
std::string database_runs_on();

/// Why the loss of the site could not be told from a cut link; empty: it could.
std::string cannot_prove_loss(const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
