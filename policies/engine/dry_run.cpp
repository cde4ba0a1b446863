#include "policies/engine/dry_run.hpp"

#include "config/sentence.hpp"
#include "policies/choose/sampled.hpp"
#include "policies/engine/report_parts.hpp"
#include "policies/engine/state.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/steps.hpp"
#include "policies/service/runbook/gate.hpp"

#include <algorithm>

namespace fairway::policies {

std::string share_change(const AnswerPlan& before, const AnswerPlan& after, const ClientSamples& clients,
                         const ServiceContext& c) {
    if (before == after) return {};
    const auto sample = sample_of(clients, c.service);
    const auto division = [&](const AnswerPlan& plan) {
        const AnswerPlan sampled = as_sampled(plan, sample, c.service, *c.model.clients);
        std::string text;
        for (EndpointIndex e = 0; e < c.service.endpoints.size(); ++e)
            if (const double share = share_of(sampled, e); share > 0)
                text += (text.empty() ? "" : ", ") + c.datacenter(e) + " " + percent(share);
        return text.empty() ? "no datacenter" : text;
    };
    const std::string from = division(before), to = division(after);
    if (from == to) return {};
    const bool estimate = sample.empty() && (divides_by_place(before) || divides_by_place(after));
    return c.service.title() + ": " + from + " -> " + to +
           (estimate ? " (estimate: too few recent queries)" : "");
}

std::vector<std::string> failover_outlook(const ServiceState& s, const ServiceContext& c) {
    if (!s.running) return {};
    const Switch& w = *s.running;
    const Danger danger = danger_of(s, c, w, claims_of(s, c));
    std::vector<std::string> lines;
    const auto add = [&](const std::string& clause) {
        if (!clause.empty()) lines.push_back(as_sentence(clause));
    };
    add(danger.text());
    if (const auto to = c.endpoint_in(w.to)) {
        if (danger.data().empty() && !w.by_positions()) add(danger.loss.text);
        add(preflight_text(s, c, *to));
    }
    const auto asks = [](const Blocker& b) { return !b.accepted && b.hold == Blocker::Hold::asks; };
    if (std::ranges::any_of(danger.blockers, asks)) add("the switch would need approval");
    if (!danger.act().empty()) add("first " + danger.act());
    std::ranges::move(steps_ahead(w, c.service), std::back_inserter(lines));
    return lines;
}

} // namespace fairway::policies
