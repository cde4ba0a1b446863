#include "policies/service/watchers/redundancy.hpp"

#include "policies/service/database/data_risk.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/overrides/steering.hpp"
#include "policies/service/service.hpp"

#include <algorithm>
#include <array>

namespace fairway::policies {

namespace {

/// An objective is missed, or met again, once it has been so for this long: a lag wavers.
constexpr Duration settled_after = 10s;

std::vector<bool> able(const ServiceState& s, const ServiceContext& c) {
    std::vector<bool> out;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        const bool seat = c.service.follows_primary() && s.followed && s.followed->endpoint == e;
        const bool healthy = usable_here(s.endpoints[e]) || s.endpoints[e].spares_primary;
        out.push_back(c.service.follows_primary() && !seat ? can_take_over(s, c, e) : healthy);
    }
    return out;
}

/// Of an eventually consistent store the worst, since every site writes; else of the standby that is least
/// behind.
std::optional<Duration> lag_at_risk(const ServiceState& s, const ServiceContext& c) {
    const bool eventual = c.service.consistency == Service::Consistency::eventual;
    std::optional<Duration> lag;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        if (c.service.follows_primary() && s.followed && s.followed->endpoint == e) continue;
        if (s.endpoints[e].excluded) continue;
        const auto here = lag_of(s, c, e);
        if (here) lag = !lag ? *here : eventual ? std::max(*lag, *here) : std::min(*lag, *here);
    }
    return lag;
}

bool everybody_out_was_sent(const ServiceState& s, const ServiceContext& c) {
    const std::vector<bool> can = able(s, c);
    for (EndpointIndex e = 0; e < can.size(); ++e)
        if (!can[e] && !s.endpoints[e].excluded) return false;
    return true;
}

Redundancy redundancy_of(const ServiceState& s, const ServiceContext& c) {
    const std::vector<unsigned> weights = weights_of(c.model, c.service, c.overrides, c.now.wall);
    return redundancy(c.model, c.service, able(s, c), weights);
}

void tell_redundancy(Turn& t) {
    const Redundancy now = redundancy_of(t.s, t.c);
    const Redundancy before = t.s.resilience.redundancy.value_or(Redundancy{now.designed, now.designed});
    t.s.resilience.redundancy = now;
    if (now.survives == before.survives) return;
    t.s.resilience.since = t.c.now.mono;
    const bool worse = now.survives < before.survives;
    auto& said = t.say(worse ? Change::redundancy_lost : Change::redundancy_back,
                       worse && !everybody_out_was_sent(t.s, t.c) ? Severity::warning : Severity::info,
                       redundancy_text(now, t.s, t.c));
    said.from = std::to_string(before.survives);
    said.to = std::to_string(now.survives);
}

void tell_objectives(Turn& t) {
    const auto& o = t.c.service.objectives;
    if (!o.rto && !o.rpo) return;
    std::string missed = missed_objectives(t.c.service, standing(t.s, t.c));
    if (o.rpo) t.due(t.c.now.mono + settled_after); // a lag grows without any verdict
    if (missed.empty() != t.s.resilience.missed.has_value()) {
        if (!missed.empty()) t.s.resilience.missed->text = missed; // the figures of the day
        return t.s.resilience.turned.reset();
    }
    if (!t.s.resilience.turned) t.s.resilience.turned = t.c.now.mono;
    // A site that returns has passed its own hold-down. Only a lag has to settle.
    const bool site_returned = missed.empty() && t.s.resilience.since == t.c.now.mono;
    if (!site_returned && t.c.now.mono - *t.s.resilience.turned < settled_after)
        return t.due(*t.s.resilience.turned + settled_after);
    t.s.resilience.turned.reset();
    update_finding(t.s.resilience.missed, std::move(missed), t.c.now.mono);
    if (!t.s.resilience.missed)
        t.say(Change::objectives_met, Severity::info, "the objectives (rto, rpo) can be met again");
    else t.say(Change::objectives_missed, Severity::warning, t.s.resilience.missed->text);
}

/// After a restart roles and lags are known anew once everything has been looked at, or is silent for 10 s.
bool looks_around(Turn& t) {
    constexpr Duration longest = 10s;
    if (!t.s.start.warm() || t.c.now.mono - t.s.born >= longest) return false;
    for (const BoundEndpoint& e : t.c.bound)
        for (const BoundCheck& b : e.stateful)
            for (MemberSlot slot : b.members)
                if (t.c.members[slot].health.last.begun == Instant{}) {
                    t.due(t.s.born + longest);
                    return true;
                }
    return false;
}

} // namespace

Standing standing(const ServiceState& s, const ServiceContext& c) {
    bool reports = false;
    for (const BoundEndpoint& e : c.bound) reports |= !e.stateful.empty();
    return {redundancy_of(s, c), reports, lag_at_risk(s, c), failover_delay(s, c)};
}

/// "two"; as figures from ten on.
static std::string in_words(unsigned n) {
    constexpr std::array words{"no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"};
    return n < words.size() ? words.at(n) : std::to_string(n);
}

std::string redundancy_text(const Redundancy& r, const ServiceState& s, const ServiceContext& c) {
    const auto fit = std::ranges::count_if(s.endpoints, [](const EndpointState& e) { return e.fit; });
    if (r.survives == 0 && fit > 1 && c.service.follows_primary())
        return "no standby database could take over. If the primary fails, the service is down";
    const auto usable = std::ranges::count(able(s, c), true);
    if (r.survives == 0 && fit == 0 && usable == 0) return "no healthy site is left";
    if (r.survives == 0 && (fit <= 1 || usable <= 1))
        return "only one site is left. If it fails, the service is down";
    if (r.survives == 0 && needs_majority(c.service))
        return "if one more site fails, the store has no majority, and the service is down";
    if (r.survives == 0) return "the remaining sites can fail together. Then the service is down";
    return in_words(r.survives) + (r.survives == 1 ? " more site may fail" : " more sites may fail") +
           (r.lost() ? ". Normally " + in_words(r.designed) + " may" : "");
}

void watch_redundancy(Turn& t) {
    const bool open = std::ranges::any_of(
        t.s.endpoints, [](auto& e) { return e.readiness == Readiness::undecided && !e.excluded; });
    if (!t.s.start.served() || open || looks_around(t))
        return; // after a start: who has not been looked at is not lost
    tell_redundancy(t);
    tell_objectives(t);
}

} // namespace fairway::policies
