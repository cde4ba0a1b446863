#include "policies/engine/weight_texts.hpp"

#include "config/sentence.hpp"
#include "policies/choose/sampled.hpp"
#include "policies/service/overrides/steering.hpp"
#include "policies/service/sites/candidates.hpp"
#include "policies/service/sites/eligibility.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// "ams 90%, fra 10%"
std::string shares_text(const ServiceContext& c, const std::vector<unsigned>& weights,
                        const std::vector<double>& shares) {
    std::string text;
    for (EndpointIndex e = 0; e < shares.size(); ++e) {
        const bool stands_by = c.service.endpoints[e].backup && weights[e] > 0 && shares[e] == 0;
        text += (e == 0 ? "" : ", ") + c.datacenter(e) + " " + (stands_by ? "backup" : percent(shares[e]));
    }
    return text;
}

std::string answers_text(const ServiceContext& c, const std::vector<Candidate>& list) {
    std::vector<unsigned> weights;
    weights.reserve(list.size());
    for (const Candidate& k : list) weights.push_back(k.weight);
    return shares_text(c, weights, shares_among(c, list));
}

std::string change_of_answers(const ServiceState& s, const ServiceContext& c,
                              const std::vector<Candidate>& after) {
    if (!s.start.served() || s.frozen || s.outage.all_down || s.outage.all_excluded ||
        std::ranges::none_of(after, &Candidate::fit))
        return {};
    return "The answers for " + c.service.title() + " go from " + answers_text(c, candidates(s, c)) + " to " +
           answers_text(c, after) + ".";
}

} // namespace

std::string division_text(const ServiceContext& c, const std::vector<unsigned>& weights) {
    return shares_text(c, weights, shares_by(c.service, weights));
}

std::vector<Candidate> all_healthy(const ServiceContext& c, const std::vector<unsigned>& weights) {
    std::vector<Candidate> list;
    for (EndpointIndex e = 0; e < weights.size(); ++e) {
        const Endpoint& endpoint = c.service.endpoints[e];
        const bool in = named(c.service, e, weights[e]);
        list.push_back({e, in, in, endpoint.addresses, weights[e], endpoint.cname});
        list.back().excluded = !in;
    }
    return list;
}

std::vector<double> shares_among(const ServiceContext& c, const std::vector<Candidate>& list) {
    return endpoint_shares({c.model, c.service, list, c.plans}, std::nullopt);
}

std::vector<std::string> other_shares(const ServiceState& s, const ServiceContext& c,
                                      const std::vector<unsigned>& weights) {
    std::vector<std::string> lines;
    std::vector<unsigned> of_family = weights;
    std::vector<Candidate> drained = all_healthy(c, weights);
    for (EndpointIndex e = 0; e < weights.size(); ++e) {
        if (c.service.family && !named(c.service, e, 1)) of_family[e] = 0;
        drained[e].part = drained[e].kept = s.endpoints[e].kept;
        if (of_family[e] > 0 && s.endpoints[e].kept < 1)
            lines.push_back("A partial drain moves " + percent(1 - s.endpoints[e].kept) +
                            " of the share of " + c.datacenter(e) + " in " + c.service.title() +
                            " to the others.");
    }
    const std::string division = topological(c.service.policy)
                                     ? division_text(c, of_family)
                                     : shares_text(c, of_family, shares_among(c, drained));
    if (!lines.empty() && !topological(c.service.policy))
        lines.push_back("A partial drain applies to " + c.service.title() +
                        ", so it gets these weights: " + division + ".");
    else if (of_family != weights)
        lines.push_back("Not all datacenters have addresses for " + c.service.title() +
                        ", so it gets these weights: " + division + ".");
    if (!c.service.load || topological(c.service.policy)) return lines;
    for (EndpointIndex e = 0; e < s.shedding.limits.size(); ++e) drained[e].limit = s.shedding.limits[e];
    const std::string limited = shares_text(c, of_family, shares_among(c, drained));
    if (lines.empty() ? limited != division_text(c, weights) : !lines.back().ends_with(limited + "."))
        lines.push_back("Load limits apply to " + c.service.title() +
                        ", so it gets these weights: " + limited + ".");
    return lines;
}

std::vector<Candidate> reweighted(const ServiceState& s, const ServiceContext& c,
                                  const std::vector<unsigned>& weights) {
    std::vector<Candidate> list = candidates(s, c);
    for (Candidate& k : list) {
        const EndpointState& state = s.endpoints[k.endpoint];
        k.weight = weights[k.endpoint];
        const bool is_healthy = state.readiness == Readiness::ready && !state.delays.damping.suppressed;
        if (!named(c.service, k.endpoint, k.weight)) k.fit = k.usable = false;
        else if (state.weight == 0) k.fit = k.usable = is_healthy && could_serve(s, c, k.endpoint);
    }
    if (std::ranges::none_of(list, &Candidate::fit)) // Delays yield (L10).
        for (Candidate& k : list) k.fit = k.usable = k.weight > 0 && could_serve(s, c, k.endpoint);
    return list;
}

std::string change_by_drain(const ServiceState& s, const ServiceContext& c, EndpointIndex e, double kept) {
    if (divides_by_place(s.plan)) return {}; // Only the dry run knows the clients.
    std::vector<Candidate> after = candidates(s, c);
    after[e].part *= kept / after[e].kept;
    after[e].kept = kept;
    return change_of_answers(s, c, after);
}

std::string change_by_weights(const ServiceState& s, const ServiceContext& c,
                              const std::vector<unsigned>& weights) {
    if (topological(c.service.policy)) return {}; // The weights divide only the traffic of some branches.
    const std::vector<Candidate> after = reweighted(s, c, weights);
    const std::vector<unsigned> present = weights_of(c.model, c.service, c.overrides, c.now.wall);
    const bool as_weighted = answers_text(c, after) == division_text(c, weights) &&
                             answers_text(c, candidates(s, c)) == division_text(c, present);
    return as_weighted ? "" : change_of_answers(s, c, after);
}

} // namespace fairway::policies
