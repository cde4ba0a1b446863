// When the runbook starts by itself (L15): only for one of three reasons, each seen afresh. What can come
// back by itself gets `no_primary_hold` to do so; only a site in which nothing answers any more is left at
// once.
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

/// In a cluster: a database of the site is down by the votes, and passes for a node that is heard.
bool database_is_disputed(const ServiceContext& c, EndpointIndex e);

/// Since when the followed site's database, and its application, have failed without a break.
SiteWatch watched_site(const ServiceState& s, const ServiceContext& c, const SiteClaim& site);

/// Nothing that the service looks at in the site has answered for `fall` looks.
bool site_gone(const ServiceContext& c, EndpointIndex e);

/// Whether `other` is one of sharing_database().
bool share_database(const ServiceState& s, const ServiceContext& c, const ServiceState& other);

/// Brings a service's part of DatabaseUsers::served up to date with its members.
void note_served(DatabaseUsers& users, ServiceIndex index, const ServiceContext& c);

/// Other services whose stateful checks look at the same target, or that follow the same system: they share
/// its database, which has one switch at a time.
std::vector<ServiceIndex> sharing_database(const ServiceState& s, const ServiceContext& c);

/// Of those: the one whose switch is at work now. Null: none is.
const ServiceState* switching_database(const ServiceState& s, const ServiceContext& c);

/// Has a switch done anything yet, or is it about to? One that only asks for an approval has not.
bool is_at_work(const Switch& s);

/// Another service of the same database has a switch, or would move it now without asking anybody.
bool another_moves_it(const ServiceState& s, const ServiceContext& c);

/// Where a service of the same database that sees its primary follows it, as an endpoint of this one (L15).
std::optional<EndpointIndex> followed_by_another(const ServiceState& s, const ServiceContext& c);

/// What fails in a site has never passed, so the fault may be one of the configuration, and the site well.
/// Empty: it has.
std::string mistyped(const ServiceContext& c, EndpointIndex e, SwitchCause cause);

/// Why a switch cannot be written down now; empty: it can, or has no hooks that a restart would have to know
/// of.
std::string cannot_be_stored(const ServiceContext& c);

/// Why a person is asked where the application alone is down.
std::string database_runs_on();

/// Would the runbook start if the followed site died now? Empty: it would. Else why not, in a sentence.
std::string automatic_is_off(const ServiceState& s, const ServiceContext& c,
                             std::span<const SiteClaim> claims);

} // namespace fairway::policies
