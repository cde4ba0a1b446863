#include "policies/service/answer/reason.hpp"

#include "config/sentence.hpp"
#include "policies/choose/all_down.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/overrides/steering.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/watchers/troubles.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

std::vector<double> by_endpoint(const AnswerPlan& plan, std::size_t endpoints) {
    std::vector<double> share(endpoints, 0);
    const auto all = shares(plan);
    for (std::size_t i = 0; i < all.size(); ++i)
        if (plan.choices[i].endpoint < endpoints) share[plan.choices[i].endpoint] += all[i];
    return share;
}

/// What happened to an endpoint that gets another share now: best to one that is answered no longer, else to
/// one that was not before. Null: to none.
const Cause* decisive(const Turn& t, const AnswerPlan& before, const AnswerPlan& after) {
    const Cause* best = nullptr;
    int least = 3;
    const auto had = by_endpoint(before, t.s.endpoints.size()), has = by_endpoint(after, had.size());
    for (const Cause& c : t.causes) {
        const double was = had[c.endpoint], is = has[c.endpoint];
        const int rank = was > 0 && is == 0 ? 0 : (was == 0 && is > 0 ? 1 : (was != is ? 2 : 3));
        if (rank >= least) continue;
        least = rank;
        best = &c;
    }
    return best;
}

/// What is true of those that are answered, whatever the turn was about.
std::string standing_reason(const Turn& t, const AnswerPlan& plan) {
    std::vector<std::string> fit;
    std::string other;
    bool undecided = false;
    const auto share = by_endpoint(plan, t.s.endpoints.size());
    for (EndpointIndex e = 0; e < share.size(); ++e) {
        if (share[e] == 0) continue;
        const EndpointState& state = t.s.endpoints[e];
        if (is_forced_up(t.c, e) && state.observed.readiness == Readiness::unready)
            add_sentence(other, t.datacenter(e) + " is unhealthy, and forced up");
        else if (state.fit) fit.push_back(t.datacenter(e));
        else if (state.delays.last_resort)
            add_sentence(other, "no other site is healthy, so " + t.datacenter(e) + " is used");
        else if (state.readiness == Readiness::undecided)
            add_sentence(other, t.datacenter(e) + " is in rotation until its checks have a verdict");
        else
            add_sentence(other, t.datacenter(e) + " is still in rotation, although it is unhealthy: " +
                                    unfit_reason(t.s, t.c, e));
        undecided |= state.readiness == Readiness::undecided;
    }
    if (undecided && t.s.start.warm()) return "the answer is the same as before the restart";
    if (fit.empty()) return other.empty() ? "no site is in rotation" : other;
    std::string text;
    if (const Override* o = weighing(t.c.model, t.c.service, t.c.overrides, t.c.now.wall))
        add_sentence(text, deed(*o, "the service", t.c.now.wall));
    add_sentence(text, listed(fit) + (fit.size() > 1 ? " are healthy" : " is healthy"));
    add_sentence(text, other);
    for (EndpointIndex e = 0; e < share.size(); ++e) {
        const EndpointState& state = t.s.endpoints[e];
        if (state.kept < 1)
            add_sentence(text, percent(1 - state.kept) + " of " + t.datacenter(e) + " is drained");
        for (const IpAddress& a : state.drained)
            add_sentence(text, "the address " + a.to_string() + " is drained");
    }
    return text;
}

/// Why sites are missing from the answer, and then the state of those that are in it.
std::string present_reason(const Turn& t) {
    std::string text;
    const auto share = by_endpoint(t.s.plan, t.s.endpoints.size());
    for (EndpointIndex e = 0; e < share.size(); ++e) {
        const EndpointState& state = t.s.endpoints[e];
        if (share[e] > 0 || !named(t.c.service, e, state.weight)) continue;
        if (state.excluded || state.readiness == Readiness::unready)
            add_sentence(text, t.datacenter(e) +
                                   (state.excluded ? " is out of rotation: " : " is unhealthy: ") +
                                   unfit_reason(t.s, t.c, e));
    }
    add_sentence(text, standing_reason(t, t.s.plan));
    return text;
}

std::string place_of_primary(const ServiceState& s, const ServiceContext& c, bool is_seen) {
    const auto& epoch = s.followed->epoch;
    return std::string(is_seen ? "the primary database is in " : "the primary database was last seen in ") +
           c.datacenter(s.followed->endpoint) + (epoch ? " (epoch " + std::to_string(*epoch) + ")" : "");
}

std::string followed_reason(const Turn& t) {
    const std::string& dc = t.datacenter(t.s.followed->endpoint);
    if (t.s.absence.critical && t.c.service.on_no_primary == Service::OnNoPrimary::standby)
        return "no database has accepted writes for " + brief(t.c.service.no_primary_hold) +
               ". Traffic goes to a standby (on_no_primary: standby)";
    if (t.s.absence.no_primary) return "no database accepts writes. Traffic stays on " + dc;
    return place_of_primary(t.s, t.c, t.s.claims.claimed);
}

/// The turn took a decision: the latch has moved, a switch was done, another primary is followed.
bool decided(const Turn& t) {
    return !t.why.empty() && std::ranges::none_of(t.causes, [&](auto& c) { return c.why == t.why; });
}

} // namespace

Cause reason_of(const Turn& t, const AnswerPlan& before, const AnswerPlan& after) {
    const Cause* found = decisive(t, before, after);
    Cause cause = found ? *found : Cause{.why = {}, .evidence = t.evidence, .fault = t.fault};
    if (!has_family(t.c.service)) cause.why = "no site has an address of this family (IPv4 or IPv6)";
    else if (t.abstains) cause.why = abstention_text(t.s, t.c).prose;
    else if (t.s.outage.all_excluded) cause.why = all_excluded_text();
    else if (t.s.outage.all_down) {
        const std::string came_of = found ? found->why : t.why;
        const OperatorMessage message = outage_text(t.s, t.c);
        const std::string outage = message.text();
        const bool commands = !message.offers.empty(); // a command comes last
        cause.why = as_sentence(commands ? came_of : outage);
        add_sentence(cause.why, commands ? outage : came_of);
    } else if (decided(t)) cause.why = t.why;
    else if (t.c.service.follows_primary() && t.s.followed) cause.why = followed_reason(t);
    else if (!found) cause.why = standing_reason(t, after);
    return cause;
}

void restate_reason(Turn& t) {
    if (!t.s.start.served() || t.s.start.resumes() || (!t.outdates_reason && t.causes.empty())) return;
    bool is_held = t.s.frozen || t.ends_exclusion || (t.s.followed && t.s.claims.claimed);
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) is_held |= ruling_override(t.c, e) != nullptr;
    if (!is_held || t.s.pair.abstains_since) return;
    t.s.answer.reason = t.s.outage.all_excluded ? all_excluded_text()
                        : t.s.outage.all_down   ? outage_text(t.s, t.c).text()
                        : t.s.followed          ? followed_reason(t)
                                                : present_reason(t);
}

} // namespace fairway::policies
