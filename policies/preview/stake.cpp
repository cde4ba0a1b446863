// What approving a switch means: how old the data are, what may be lost, and what the target would bear.
#include "config/sentence.hpp"
#include "policies/engine/state.hpp"
#include "policies/preview/what_if.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/roles.hpp"
#include "policies/service/runbook/gate.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>

namespace fairway::policies {

namespace {

/// "west would bear 1180 of 1000, which is 118% of its capacity. Now it bears 610". Empty: nothing reports
/// its load.
std::string load_then(const Report& r, const Model& model, const std::string& service,
                      const std::string& to) {
    const std::vector<Burden> now = burdens_of(r);
    std::vector<std::pair<WhatIf::Shares, WhatIf::Shares>> moves;
    for (const ServiceReport& s : r.services) {
        const WhatIf::Shares is = shares_of(s);
        moves.emplace_back(is, s.name == service ? WhatIf::Shares{{to, 1.0}} : is);
    }
    const auto then = predicted(now, r.loads, moves, model);
    for (std::size_t i = 0; i < now.size(); ++i) {
        if (now[i].site != to || !then[i].load) continue;
        std::array<char, 160> text{};
        const auto& capacity = r.datacenters[i].capacity;
        if (capacity && *capacity > 0)
            std::snprintf(text.data(), text.size(),
                          " would have a load of %.6g of %.6g, which is %.0f%% of its capacity. Its current "
                          "load is %.6g",
                          *then[i].load, *capacity, 100 * *then[i].load / *capacity, now[i].load.value_or(0));
        else
            std::snprintf(text.data(), text.size(), " would have a load of %.6g. Its current load is %.6g",
                          *then[i].load, now[i].load.value_or(0));
        return to + text.data();
    }
    return {};
}

/// The service whose switch this is; null: none has such a one.
const ServiceState* whose(std::span<const ServiceState> services, const std::string& switch_id) {
    const auto s = std::ranges::find_if(
        services, [&](const ServiceState& one) { return one.running && one.running->id == switch_id; });
    return s == services.end() ? nullptr : &*s;
}

void add_line(std::vector<std::string>& lines, const std::string& clause) {
    if (!clause.empty()) lines.push_back(as_sentence(clause));
}

Switch as_approved(Switch w, bool skips_fence) {
    if (skips_fence && w.step() == SwitchStep::fence && w.fence.failed()) {
        w.fence.skip();
        w.go_to(SwitchStep::promote);
    }
    return w;
}

} // namespace

std::vector<std::string> Engine::at_stake(const std::string& switch_id, Now now, bool skips_fence) const {
    const ServiceState* s = whose(state_->services(), switch_id);
    if (!s || !s->running->has_to_move()) return {};
    const ServiceContext c = state_->context(s->index, now);
    std::vector<std::string> lines;
    if (const auto to = c.endpoint_in(s->running->to)) {
        const Danger danger = danger_of(*s, c, as_approved(*s->running, skips_fence), claims_of(*s, c));
        if (danger.loss.kind == DataLoss::Kind::split_brain)
            for (const std::string& line : danger.two_primaries()) add_line(lines, line);
        add_line(lines, danger.loss.text);
        add_line(lines, nothing_is_promoted(c, *to));
    }
    add_line(lines, load_then(report(now), model(), c.service.title(), s->running->to));
    return lines;
}

std::vector<std::string> Engine::if_approved(const std::string& switch_id, const Report& report, Now now,
                                             bool skips_fence) const {
    const ServiceState* s = whose(state_->services(), switch_id);
    if (!s || !s->running->waits()) return {};
    const ServiceContext c = state_->context(s->index, now);
    const Switch w = as_approved(*s->running, skips_fence);
    const Danger danger = danger_of(*s, c, w, claims_of(*s, c));
    std::vector<std::string> lines;
    for (const std::string& line : danger.two_primaries()) add_line(lines, line);
    const auto to = s->running->has_to_move() ? c.endpoint_in(s->running->to) : std::nullopt;
    for (const std::string& line : danger.data()) add_line(lines, line);
    if (danger.data().empty()) add_line(lines, danger.loss.text);
    for (const std::string& line : danger.unknown()) add_line(lines, line);
    add_line(lines, danger.read_only);
    if (to) add_line(lines, load_then(report, model(), c.service.title(), s->running->to));
    const std::string why = current_wait_text(w, danger);
    if (w.stepped && std::ranges::count(lines, as_sentence(why)) == 0) add_line(lines, why);
    std::ranges::move(steps_ahead(w, c.service), std::back_inserter(lines));
    if (!danger.act().empty()) add_line(lines, "first " + danger.act());
    for (const Offer& offer : ways_on(w, danger)) lines.push_back(fairway::to_string(std::vector{offer}));
    return lines;
}

} // namespace fairway::policies
