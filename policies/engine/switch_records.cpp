// The shared records of a service's switches (L28): how the latest ones ended, and how far the open one has
// come.
#include "config/fingerprint.hpp"
#include "policies/engine/state.hpp"
#include "policies/service/switch_end.hpp"

namespace fairway::policies {

void Engine::State::share_ends(ServiceState& s, Effects& out, Now now) {
    const auto elsewhere = votes.switches.find(model->services[s.index].title());
    if (elsewhere != votes.switches.end() && votes.orphaned(elsewhere->second))
        votes.switches.erase(elsewhere); // it was taken over and has ended in one turn
    for (SwitchEnd& end : std::exchange(s.ends_untold, {})) {
        end.node = model->node.name;
        end.serial = s.ends.empty() ? 1 : s.ends.back().serial + 1;
        keep_end(s.ends, std::move(end));
    }
    out.services.push_back(stored(s, *model, now));
    out.votes.documents.push_back(ends_document(s));
}

SharedDocument Engine::State::ends_document(const ServiceState& s) const {
    TextHash which;
    for (const SwitchEnd& end : s.ends) which.add(end.serial).add(end.node);
    return {
        .key = "ends/" + model->services[s.index].title(), .tag = which.hex(), .body = stored_ends(s.ends)};
}

void Engine::State::take_ends(ServiceIndex index, const SharedDocument& document, Effects& out, Now now) {
    ServiceState& s = services[index];
    const std::string title = model->services[index].title();
    const std::size_t told = out.transitions.size();
    const std::uint64_t latest = s.ends.empty() ? 0 : s.ends.back().serial;
    for (SwitchEnd& end : ends_in(document.body)) {
        rename(end.from, other_names), rename(end.to, other_names);
        if (!keep_end(s.ends, end)) continue;
        if (!end.of_rejoin && end.serial >= latest) s.last_switch = end;
        out.transitions.push_back({.change = Change::switch_recorded,
                                   .service = title,
                                   .datacenter = end.to,
                                   .subject = end.id,
                                   .from = end.from,
                                   .to = end.to,
                                   .reason = account_of(end),
                                   .decided = now.mono});
    }
    if (out.transitions.size() == told) return;
    const auto elsewhere = votes.switches.find(title);
    if (elsewhere != votes.switches.end() && ended_by(elsewhere->second.is, s))
        votes.switches.erase(elsewhere);
    out.services.push_back(stored(s, *model, now));
    mark(index);
}

std::optional<SharedDocument> Engine::State::progress_document(const ServiceState& s) const {
    if (!s.running || s.running->instance.empty() || s.running->progress == 0) return std::nullopt;
    StoredService record = stored_switch(s, *model);
    std::get<Stored::Fields>(record.fields.value).push_back({"node", {model->node.name}});
    return SharedDocument{"progress/" + record.service, s.running->instance, s.running->progress,
                          std::move(record.fields)};
}

/// The record updates a copy that this node knows. It revives no switch, because an older node may have ended
/// that without a record. Only a switch whose fenced primary is still down comes back, for an
/// operator.
void Engine::State::take_progress(ServiceIndex index, const SharedDocument& document, Now now) {
    const ServiceState& s = services[index];
    const std::string title = model->services[index].title();
    auto told = switch_in(document.body);
    if (!told) return;
    rename(*told, other_names);
    const auto known = votes.switches.find(title);
    const Switch* elsewhere = known == votes.switches.end() ? nullptr : &known->second.is;
    const auto node = votes.cluster.find(document.body.text("node"));
    const auto is_same = [&](const Switch* w) { return w && w->instance == told->instance; };
    const Switch* own = s.running ? &*s.running : nullptr;
    if (!void_reason(*told, s, context(index, now)).empty()) return;
    if (is_same(elsewhere) || is_same(own)) {
        if (!is_outdated(is_same(elsewhere) ? *elsewhere : *own, *told)) return;
        if (is_same(own) && !is_outdated(*own, *told)) return;
    } else {
        const bool holds_primary = told->fence_begun && told->step <= SwitchStep::unfence && !s.claimed &&
                                   now.wall - told->started < approval_lasts;
        const auto counts = [](const Switch* w) { return w && (w->requested() || w->fence_begun); };
        if (!holds_primary || counts(elsewhere) || counts(own)) return;
        told->resume = told->next_step();
        told->step = SwitchStep::awaiting_approval;
        told->failure = "the name server that had the switch is gone";
    }
    shift(*told, now.wall - told->step_since); // the times are those of another clock
    const bool streams =
        node && is_same(elsewhere) && known->second.node == *node && !known->second.forgotten;
    Assembly::Elsewhere entry{node.value_or(votes.self()), std::move(*told)};
    // A connected node that has the switch tells so itself.
    if (!streams && (!node || votes.is_present(*node))) entry.forgotten = now.mono;
    votes.switches.insert_or_assign(title, std::move(entry));
    mark(index);
}

} // namespace fairway::policies
