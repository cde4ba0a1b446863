#include "policies/service/watchers/primary_reports.hpp"

#include "policies/service/watchers/troubles.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

void report_two_primaries(Notes& notes, const ServiceState& s, const ServiceContext& c,
                          const FollowedSite& d) {
    if (!d.primaries.empty() && s.claims.primaries.empty())
        notes.say(c, Change::two_primaries, Severity::critical, two_primaries_text(s, c, d.primaries));
    if (d.primaries.empty() && !s.claims.primaries.empty())
        notes.say(c, Change::two_primaries_over, Severity::info,
                  "the split brain is resolved: only one database accepts writes");
}

void report_refused_claims(Notes& notes, const ServiceState& s, const ServiceContext& c,
                           const FollowedSite& d, std::span<const SiteClaim> claims) {
    for (EndpointIndex e : d.refused) {
        if (std::ranges::find(s.claims.refused, e) != s.claims.refused.end()) continue;
        Transition& said =
            notes.say(c, Change::stale_claim, Severity::critical, stale_claim_text(s, c, e).text());
        said.datacenter = c.datacenter(e);
        said.evidence = {difference(claims[e], *s.followed)};
    }
}

/// The followed site's own claim reports another history: an upgrade, a restored backup, or an empty volume
/// (L13).
void report_another_history(Notes& notes, const ServiceState& s, const ServiceContext& c,
                            const FollowedSite& d, std::span<const SiteClaim> claims) {
    if (d.another_history && !s.claims.another_history) {
        const SiteClaim& site = claims[s.followed->endpoint];
        notes.say(c, Change::another_history, Severity::critical, another_history_text(s, c, site).text())
            .datacenter = c.datacenter(site.endpoint);
    }
    if (!d.another_history && s.claims.another_history)
        notes.say(c, Change::another_history_over, Severity::info,
                  "the conflict of database histories is resolved");
}

} // namespace

Notes report_claims(const FollowedSite& d, const ServiceState& s, const ServiceContext& c,
                    std::span<const SiteClaim> claims) {
    Notes notes;
    report_two_primaries(notes, s, c, d);
    report_refused_claims(notes, s, c, d, claims);
    report_another_history(notes, s, c, d, claims);
    return notes;
}

Notes report_site_faults(const FollowedSiteHealth& d, const ServiceState& s, const ServiceContext& c) {
    Notes notes;
    if (!s.followed) return notes;
    const EndpointIndex e = s.followed->endpoint;
    const auto say = [&](Change change, std::string text) {
        notes.say(c, change, Severity::critical, std::move(text)).datacenter = c.datacenter(e);
    };
    if (d.partial_failure && !s.site_faults.partial_failure)
        say(Change::partial_failure, partial_failure_text(s, c, e));
    if (d.unreadable && !s.site_faults.unreadable)
        say(Change::database_unreadable, unreadable_text(s, c, e).text());
    if (!d.unreadable && s.site_faults.unreadable)
        notes.say(c, Change::database_readable, Severity::info,
                  "the database in " + c.datacenter(e) + " can be read again");
    return notes;
}

} // namespace fairway::policies
