// The stages that follow the primary: whom the service follows, whether there is a primary at all, and what
// is wrong with the followed site (L13, L14).
#include "policies/service/database/primary.hpp"

#include "policies/service/database/cold.hpp"
#include "policies/service/database/fault.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/shared_database.hpp"
#include "policies/service/database/systems.hpp"
#include "policies/service/database/trigger.hpp"
#include "policies/service/database/unreadable.hpp"
#include "policies/service/decided.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

// ---- whom the service follows

std::string epoch_text(const std::optional<std::uint64_t>& epoch) {
    return epoch ? " (epoch " + std::to_string(*epoch) + ")" : std::string();
}

bool is_another(const Followed& now, const std::optional<Followed>& before) {
    return !before || before->epoch != now.epoch || before->system != now.system ||
           before->endpoint != now.endpoint || before->counted_by != now.counted_by;
}

FollowTerms terms_of(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims) {
    FollowTerms terms{.now = c.now.mono, .hold = c.service.no_primary_hold};
    terms.overdue = c.now.mono >= s.born + first_claim_waits;
    terms.accepted = terms.unseen = promoted_for_another(s, c);
    const Switch* w = moving_switch(s, c);
    const bool goes_on = w && !w->rollback();
    if (goes_on && w->accepts_two_primaries() && w->step() >= SwitchStep::promote)
        terms.accepted = c.endpoint_in(w->to);
    const bool has_records = c.votes && !c.peer_claims->contains(c.service.title());
    if (!terms.accepted && has_records) terms.accepted = promoted_after_fence(s, c);
    if (!terms.accepted && has_records) terms.accepted = promoted_without_record(s, c, claims);
    if (goes_on && w->accepts_unknown() && w->step() >= SwitchStep::await_role)
        terms.unseen = c.endpoint_in(w->to);
    if (s.followed && claims[s.followed->endpoint].unconfirmed) terms.shared = followed_by_another(s, c);
    return terms;
}

} // namespace

FollowedSite judge_followed(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims,
                            bool frozen) {
    FollowDecision d = follow(s.followed, claims, terms_of(s, c, claims));
    std::erase_if(d.refused, [&](EndpointIndex e) { return is_partly_promoted(s, c, claims, e); });
    FollowedSite out{.claimed = d.claimed, .another_history = d.another_history};
    if (!s.followed) out.notes.due.push_back(s.born + first_claim_waits);
    if (d.due) out.notes.due.push_back(*d.due);
    for (EndpointIndex e : d.look)
        c.each_stateful(e, [&](const MemberState& m) { out.notes.look.push_back(m.id); });
    out.primaries = std::move(d.primaries);
    out.refused = std::move(d.refused);
    if (frozen || !d.followed || !is_another(*d.followed, s.followed)) return out;
    // Patroni begins a timeline at each restart. The record would then outrank that of the peer (L30).
    if (!d.moved && may_be_replaced(s, c)) return out;
    out.takes = std::move(d.followed);
    out.moved = d.moved;
    if (!d.moved) return out;
    const std::string& to = c.datacenter(out.takes->endpoint);
    out.why = d.unseen ? "the hook has promoted the database in " + to + ", which Fairway cannot read"
                       : "the primary database is in " + to + epoch_text(out.takes->epoch);
    auto& said = out.notes.say(c, Change::primary_followed, Severity::info, out.why);
    said.from = s.followed ? c.datacenter(s.followed->endpoint) : "";
    said.to = said.datacenter = to;
    return out;
}

bool is_confirmed(const std::optional<Followed>& followed, std::span<const SiteClaim> claims) {
    if (!followed) return false;
    const SiteClaim& site = claims[followed->endpoint];
    return site.fresh && site.confirmed && continues(site, followed);
}

// ---- whether there is a primary

namespace {

/// The database that had gone answers again, and reports no role: whether there is a primary is not known any
/// more. What `on_no_primary` has chosen by then stays.
void forget_absence(PrimaryPresence& d, const ServiceContext& c, const SiteClaim* site) {
    const bool chosen = d.critical && c.service.on_no_primary != Service::OnNoPrimary::hold;
    if (!d.no_primary || chosen || !site || !site->mute || !stays_unreadable(c, site->endpoint)) return;
    d.no_primary = d.critical = false;
    d.durable = d.news = true;
    d.notes.say(c, Change::no_primary_over, Severity::info,
                "the database in " + c.datacenter(site->endpoint) +
                    " responds, but Fairway cannot read whether it is primary");
}

/// The primary is seen, or nothing is known of it: at the start, while Fairway doubts itself, through faults
/// of our own, and while the database only answers about us.
void end_absence(PrimaryPresence& d, const ServiceState& s, const ServiceContext& c, bool blind,
                 const SiteClaim* site) {
    if (!s.claims.claimed && blind && !c.doubt && !s.site.database_down) forget_absence(d, c, site);
    if (s.claims.claimed) {
        if (d.no_primary)
            d.notes.say(c, Change::no_primary_over, Severity::info, "a database accepts writes again");
        d.durable |= d.no_primary;
        d.news |= d.no_primary;
        d.no_primary = d.critical = false;
        d.unclaimed_since.reset();
    } else if (blind && !d.no_primary) d.unclaimed_since.reset();
}

/// The nodes of a cluster agree on a verdict, but no verdict changes if a primary is lost again during its
/// hold-down. Then they count from the last claim that any of them saw (L14).
Instant start_of_hold(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    // A node that has got the service since the fence counts from that, like the others.
    const Switch* w = moving_switch(s, c);
    if (w && w->fence.done() && w->from == c.datacenter(e) && c.now.at(w->fence.ended) < s.born)
        return std::max(c.now.at(w->fence.ended), c.now.mono - c.service.no_primary_hold);
    const MemberState* last = nullptr;
    c.each_stateful(e, [&](const MemberState& m) {
        if (!last || m.health.claim.claimed > last->health.claim.claimed) last = &m;
    });
    if (!last || !last->health.proved_down() || last->health.claim.claimed < last->health.since())
        return c.now.mono;
    const CheckTiming& timing = last->spec.check->timing;
    const Duration detection = static_cast<int>(timing.fall) * (timing.interval + timing.timeout);
    const RoleTrack& t = last->health.claim;
    return std::clamp(std::max(t.claimed, t.claimed_elsewhere), c.now.mono - detection, c.now.mono);
}

void begin_absence(PrimaryPresence& d, const ServiceState& s, const ServiceContext& c) {
    d.no_primary = d.durable = true; // since when is durable: a restart does not begin the hold anew
    std::string risk;
    if (s.followed && !is_stopped_by_switchover(s, c)) // The age of a cold copy is no data loss then.
        if (const auto begin = primary_lost(c, s.followed->endpoint)) {
            d.fault = fault_of(s, c, s.followed->endpoint, *begin);
            risk = risk_text(*d.fault);
            if (site_is_silent(c, s.followed->endpoint))
                risk += ". If it still runs, any writes since then may be lost too";
        }
    d.notes.say(c, Change::no_primary, Severity::warning,
                "no database accepts writes" +
                    (s.followed ? ". Traffic stays on " + c.datacenter(s.followed->endpoint) : "") + risk);
}

} // namespace

PrimaryPresence judge_presence(const ServiceState& s, const ServiceContext& c,
                               std::span<const SiteClaim> claims) {
    PrimaryPresence d{.no_primary = s.absence.no_primary,
                      .critical = s.absence.critical,
                      .unclaimed_since = s.absence.unclaimed_since};
    const SiteClaim* site = s.followed ? &claims[s.followed->endpoint] : nullptr;
    // Silence, an answer about us, or no answer yet says nothing about the primary.
    const bool blind = c.doubt || (site && (site->unconfirmed || !site->known || site->mute));
    if (s.claims.claimed || blind || !s.start.served()) {
        end_absence(d, s, c, blind, site);
        return d;
    }
    if (!d.unclaimed_since) d.unclaimed_since = site ? start_of_hold(s, c, site->endpoint) : c.now.mono;
    const bool idle = site && site->fresh &&
                      !site->serves && // it reports that it is primary, and serves nobody
                      s.endpoints[site->endpoint].assessment.stateful == Readiness::unready;
    if (site && !site->ended() && !idle && !d.no_primary) return d;
    if (!d.no_primary) begin_absence(d, s, c);
    if (s.followed && only_played(c, s.followed->endpoint)) return d; // it is there all the same
    const Instant limit = *d.unclaimed_since + c.service.no_primary_hold;
    if (c.now.mono < limit) {
        d.notes.due.push_back(limit);
        return d;
    }
    if (site && !site->judged) return d; // after a restart its members are probed first
    if (!std::exchange(d.critical, true)) {
        d.durable = true;
        d.notes.say(c, Change::no_primary_critical, Severity::critical,
                    "no database has accepted writes for " + brief(c.service.no_primary_hold) +
                        ". Promote a standby, or repair the old primary");
    }
    return d;
}

// ---- what is wrong with the followed site

namespace {

void judge_partial_failure(FollowedSiteHealth& d, const ServiceState& s, const ServiceContext& c,
                           const SiteClaim& site) {
    const EndpointIndex e = site.endpoint;
    const bool expected =
        (c.service.has_cold_standbys() && s.endpoints[e].cold_start.pending) || is_stopped_by_switch(s, c);
    // With a slow check, the claim of a lost site is unconfirmed for some time before `no_primary` begins.
    // The alarm lasts through that time, also if the previous process has raised it.
    const bool may_last = s.site_faults.partial_failure || site.claimed < s.born;
    const bool has_primary = site.fresh || (site.unconfirmed && may_last);
    d.partial_failure = has_primary && !expected && application_fails(c, e);
}

/// The followed site's database answers, but only about us: its role grows old (L1a). One such answer is no
/// news.
void judge_unreadable(FollowedSiteHealth& d, const ServiceContext& c, const SiteClaim& site) {
    const auto since = unreadable_since(c, site.endpoint);
    const Instant told = since.value_or(c.now.mono) + unreadable_patience;
    if (since && c.now.mono < told) d.notes.due.push_back(told);
    d.unreadable = since && c.now.mono >= told;
}

} // namespace

FollowedSiteHealth judge_followed_site(const ServiceState& s, const ServiceContext& c,
                                       std::span<const SiteClaim> claims) {
    FollowedSiteHealth d{.unreadable = s.site_faults.unreadable, .site = s.site};
    for (const SiteClaim& k : claims)
        if (k.stale_at) d.notes.due.push_back(*k.stale_at + 1ns);
    if (!s.followed) return d;
    const SiteClaim& site = claims[s.followed->endpoint];
    judge_partial_failure(d, s, c, site);
    judge_unreadable(d, c, site);
    d.site = watched_site(s, c, site);
    // Probe errors that last end the failure, and cause no turn themselves.
    if (s.site.database_down && site.mute) d.notes.due.push_back(c.now.mono + 1s);
    return d;
}

namespace {

/// For this node, or else for another one, which may outvote this one. A vote lasts through its hold-down.
bool times_out(const MemberState& m, const ServiceContext& c) {
    if (!c.votes || !m.health.passed()) return is_silence(m.health.last.reason);
    const std::vector<Cast>& casts = c.votes->polls[&m - c.members.data()].casts;
    for (NodeIndex n = 0; n < casts.size(); ++n)
        if (const Cast& k = casts[n];
            c.votes->hears(n) && (k.vote == Vote::silent || (k.failing && k.vote != Vote::refused)))
            return true;
    return false;
}

} // namespace

bool only_database_times_out(const ServiceState& s, const ServiceContext& c) {
    if (!s.followed || !c.service.follows_primary()) return false;
    const EndpointIndex e = s.followed->endpoint;
    const auto has_targets = [](const BoundCheck& b) { return !b.members.empty(); };
    if (std::ranges::none_of(c.bound[e].application, has_targets) || application_fails(c, e) ||
        s.endpoints[e].assessment.application != Readiness::ready)
        return false;
    const auto is_former_primary = [](const MemberState& m) {
        return m.spec.stateful && m.health.claim.known == Role::primary;
    };
    const auto responds = [&](const MemberState& m) { return is_former_primary(m) && !times_out(m, c); };
    if (!c.any_member(e, is_former_primary) || c.any_member(e, responds)) return false;
    const Switch* w = moving_switch(s, c);
    return !w || !w->fence.begun();
}

} // namespace fairway::policies
