#include "policies/choose/all_down.hpp"

#include <algorithm>
#include <array>

namespace fairway::policies {

AnswerPlan as_if_fit(const Model& model, const Service& service, std::vector<Candidate> candidates,
                     std::optional<EndpointIndex> active, PlanCache* cache) {
    for (Candidate& c : candidates) c.fit = c.usable = c.usable && c.answers();
    if (active && !candidates[*active].usable) active.reset();
    return select({model, service, candidates, cache}, active);
}

std::optional<AnswerPlan> reassigned(const AnswerPlan& plan, const Model& model, const Service& service,
                                     std::span<const Candidate> steered, PlanCache* cache) {
    std::vector<Candidate> list;
    for (EndpointIndex e = 0; e < service.endpoints.size(); ++e) {
        const Endpoint& endpoint = service.endpoints[e];
        const auto choice = std::ranges::find(plan.choices, e, &Choice::endpoint);
        const bool chosen = choice != plan.choices.end();
        list.push_back({e, chosen, chosen, chosen ? choice->addresses : endpoint.addresses, endpoint.weight,
                        endpoint.cname});
        if (steered.empty()) continue;
        list.back().weight = steered[e].weight;
        list.back().part = list.back().kept = steered[e].kept;
    }
    if (std::ranges::none_of(list, &Candidate::usable)) return std::nullopt;
    AnswerPlan assigned = as_if_fit(model, service, std::move(list), std::nullopt, cache);
    assigned.ttl = plan.ttl;
    return assigned;
}

namespace {

AnswerPlan everything(std::span<const Candidate> candidates) {
    AnswerPlan plan{.kind = AnswerPlan::Kind::draw};
    Choice all{.endpoint = no_endpoint, .weight = 1};
    for (const Candidate& c : candidates)
        if (c.usable) all.addresses.insert(all.addresses.end(), c.addresses.begin(), c.addresses.end());
    if (all.addresses.empty()) return AnswerPlan{};
    plan.choices.push_back(std::move(all));
    return plan;
}

/// `common` has one choice. Clients of strict branches get their own endpoints instead.
AnswerPlan except_confined(AnswerPlan common, const Selecting& g) {
    bool has_strict = false;
    each_strict_branch(g.service.policy, [&](const Branch&) { has_strict = true; });
    if (!has_strict || common.choices.empty()) return common;
    AnswerPlan plan =
        as_if_fit(g.model, g.service, {g.candidates.begin(), g.candidates.end()}, std::nullopt, g.cache);
    if (plan.by_client.empty()) return plan;
    const auto choice = static_cast<std::uint16_t>(plan.choices.size());
    const auto number = plan.pools.empty() ? choice : static_cast<std::uint16_t>(plan.pools.size());
    plan.choices.push_back(std::move(common.choices[0]));
    if (!plan.pools.empty()) plan.pools.push_back({.members = {{choice}}});
    ClassTable::Values table = plan.by_client.values();
    for (std::size_t k = 0; k < table.size(); ++k)
        if (!is_confined(g.service.policy, g.model.clients->classes.place(k))) table[k] = number;
    plan.by_client = std::move(table);
    return plan;
}

} // namespace

AnswerPlan all_down(const Model& model, const Service& service, std::span<const Candidate> candidates,
                    std::span<const EndpointIndex> last_good, std::optional<EndpointIndex> active,
                    PlanCache* cache) {
    using Mode = OnAllDown::Mode;
    std::vector<Candidate> left(candidates.begin(), candidates.end());
    switch (service.on_all_down.mode) {
    case Mode::servfail: return {};
    case Mode::nodata: return {.kind = AnswerPlan::Kind::nodata};
    case Mode::all:
        // An answer can have only one CNAME.
        if (std::ranges::all_of(candidates,
                                [](const Candidate& c) { return !c.usable || c.addresses.empty(); }))
            break;
        return except_confined(everything(candidates), {model, service, candidates, cache});
    case Mode::fixed:
        if (service.on_all_down.addresses.empty()) return {.kind = AnswerPlan::Kind::nodata}; // of this half
        return except_confined(
            {.kind = AnswerPlan::Kind::draw, .choices = {{no_endpoint, service.on_all_down.addresses, 1}}},
            {model, service, candidates, cache});
    case Mode::last_good:
        for (Candidate& c : left)
            c.usable = c.usable && std::ranges::find(last_good, c.endpoint) != last_good.end();
        if (std::ranges::any_of(left, &Candidate::usable)) break;
        left.assign(candidates.begin(), candidates.end());
        break;
    case Mode::as_if_all_up: break;
    }
    return as_if_fit(model, service, std::move(left), active, cache);
}

std::string all_down_text(const Service& service) {
    using Mode = OnAllDown::Mode;
    const auto deed = [&]() -> std::string {
        switch (service.on_all_down.mode) {
        case Mode::as_if_all_up: return "keeps answering as if they were healthy";
        case Mode::last_good: return "keeps answering with the last healthy ones";
        case Mode::all: return "answers with all of them";
        case Mode::fixed: return "answers with the static fallback addresses";
        case Mode::nodata: return "answers without an address (NODATA)";
        case Mode::servfail: break;
        }
        return "answers with an error (SERVFAIL)";
    };
    return "all sites are unhealthy. DNS " + deed() + " (on_all_down)";
}

std::string_view to_string(OnAllDown::Mode mode) {
    static constexpr std::array<std::string_view, 6> words{"as_if_all_up", "last_good", "all",
                                                           "static",       "nodata",    "servfail"};
    return words[static_cast<std::size_t>(mode)];
}

} // namespace fairway::policies
