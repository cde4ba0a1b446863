#include "policies/service/unreadable.hpp"

#include "config/sentence.hpp"
#include "policies/health/hidden_role.hpp"
#include "policies/service/runbook/followers.hpp"
#include "policies/service/runbook/gate.hpp"
#include "policies/service/troubles.hpp"
#include "policies/service/when.hpp"

#include <algorithm>

namespace fairway::policies {

const MemberState* unreadable_member(const ServiceContext& c, EndpointIndex e) {
    const MemberState* first = nullptr;
    c.each_stateful(e, [&](const MemberState& m) {
        const auto& since = m.health.claim.unreadable;
        const bool mute = m.health.last.about_us() || hides_role(m.health.last, m.spec.check->kind);
        if (since && mute && (!first || *since < *first->health.claim.unreadable)) first = &m;
    });
    return first;
}

namespace {

struct Refusal {
    std::string_view cause, cure;
};

Refusal refusal_of(Reason r) {
    switch (r) {
    case Reason::not_admitted:
        return {
            "it has no free connection for Fairway, has blocked its host, or is a pooler that cannot log in",
            "free connections, reserve some for monitors, unblock the host, or check the pooler's server"};
    case Reason::auth_failure:
        return {"it refuses Fairway's account or password",
                "fix the account, its password or its permissions"};
    case Reason::bad_certificate:
    case Reason::expired_certificate:
    case Reason::wrong_name:
    case Reason::tls_failure:
        return {"Fairway does not trust its certificate, or it does not trust Fairway's",
                "renew the certificate, or fix `tls` of the check"};
    case Reason::no_quorum:
        return {"it reports a primary, but has no quorum to confirm it", "restore the other voting members"};
    default: return {"Fairway cannot parse its response", "compare the check with the server's version"};
    }
}

/// Another site says that it is primary, and nobody can tell a promotion from an old primary (L13).
const SiteClaim* claims_elsewhere(const ServiceState& s, std::span<const SiteClaim> claims) {
    for (const SiteClaim& k : claims)
        if (s.followed && k.endpoint != s.followed->endpoint && k.fresh && continues(k, s.followed))
            return &k;
    return nullptr;
}

} // namespace

std::optional<Instant> unreadable_since(const ServiceContext& c, EndpointIndex e) {
    const MemberState* m = unreadable_member(c, e);
    return m ? m->health.claim.unreadable : std::nullopt;
}

bool stays_unreadable(const ServiceContext& c, EndpointIndex e) {
    const auto since = unreadable_since(c, e);
    return since && c.now.mono - *since >= unreadable_patience;
}

std::string refusal_cause(const MemberState& m) {
    return std::string(refusal_of(m.health.last.reason).cause);
}

std::string refusal_text(const MemberState& m) {
    const Observation& last = m.health.last;
    const Refusal refusal = refusal_of(last.reason);
    return std::string(refusal.cause) + (last.detail.empty() ? "" : " (" + last.detail + ")") + ": " +
           std::string(refusal.cure) + " (check " + m.spec.check->name + ", " + m.spec.target_text() + ")";
}

OperatorMessage unreadable_text(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const std::string& dc = c.datacenter(e);
    const MemberState* m = unreadable_member(c, e);
    if (!m) return "the database in " + dc + " cannot be read";
    const RoleTrack& t = m->health.claim;
    std::string text = "The database in " + dc + " responds, but since " +
                       when(c.now.wall_at(t.unreadable.value_or(c.now.mono)), c.now.wall) +
                       " Fairway cannot read whether it is primary.";
    const bool followed = s.followed && s.followed->endpoint == e;
    if (followed) text += " Traffic stays there.";
    const bool automatic =
        c.service.failover == Service::Failover::automatic && c.service.hooks.contains(Hook::Step::promote);
    const auto claims = claims_of(s, c);
    if (automatic && followed) {
        const NotAutomatic off = automatic_is_off(s, c, claims);
        text += off.text.empty() || off.untested
                    ? " Automatic failover is off meanwhile, unless everything in " + dc + " dies."
                    : " Automatic failover is off meanwhile.";
    }
    add_sentence(text, refusal_text(*m));
    const SiteClaim* other = followed ? claims_elsewhere(s, claims) : nullptr;
    if (!other) return text;
    const std::string& there = c.datacenter(other->endpoint);
    return {"The database in " + there + " reports that it is primary. " + text,
            {accept_claim_offer("If " + there + " is right", s, c, other->endpoint)}};
}

std::optional<RivalClaim> rival_of_unprobed(const ServiceState& s, const ServiceContext& c) {
    if (!s.followed || s.site_faults.unreadable || !s.claims.primaries.empty() || c.doubt)
        return std::nullopt;
    if (const Switch* w = moving_switch(s, c); w && !w->waits()) return std::nullopt;
    const EndpointIndex followed = s.followed->endpoint;
    if (!claim_of(followed, c.bound[followed], c.members, c.now.mono).dark) return std::nullopt;
    const auto claims = claims_of(s, c);
    const SiteClaim& own = claims[followed];
    const SiteClaim* other = own.unconfirmed ? claims_elsewhere(s, claims) : nullptr;
    if (!other || !other->serves || c.now.mono - other->since < unreadable_patience) return std::nullopt;
    const std::string &here = c.datacenter(own.endpoint), &there = c.datacenter(other->endpoint);
    return RivalClaim{{"The database in " + there + " reports that it is primary. The one in " + here +
                           " was primary until " + when(c.now.wall_at(own.claimed), c.now.wall) +
                           ", and Fairway cannot probe it any more. Traffic stays on " + here + ".",
                       {accept_claim_offer("If " + there + " is right", s, c, other->endpoint)}},
                      other->since};
}

OperatorMessage another_history_text(const ServiceState& s, const ServiceContext& c, const SiteClaim& site) {
    const std::string& dc = c.datacenter(site.endpoint);
    return {
        "the database in " + dc + " has a different history than before (" + difference(site, *s.followed) +
            "). Likely causes are a major upgrade, a restored backup, or an empty volume. Traffic stays on " +
            dc + ", and automatic failover is off",
        {accept_claim_offer("if its data is correct", s, c, site.endpoint)}};
}

} // namespace fairway::policies
