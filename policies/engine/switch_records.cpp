// The shared records of a service's switches (L28): how the latest ones ended, and how far the open one has
// come.
#include "config/fingerprint.hpp"
#include "policies/engine/parts.hpp"
#include "policies/service/database/lost_writes.hpp"
#include "policies/service/database/switch_end.hpp"

namespace fairway::policies {

void PeerSwitches::share_ends(ServiceState& s, Effects& out) {
    const auto elsewhere = operations_.switches.find(model().services[s.index].title());
    if (elsewhere != operations_.switches.end() && votes().orphaned(elsewhere->second))
        operations_.switches.erase(elsewhere); // it was taken over and has ended in one turn
    for (SwitchEnd& end : std::exchange(s.history.untold, {})) {
        end.node = model().node.name;
        end.serial = s.history.ends.empty() ? 1 : s.history.ends.back().serial + 1;
        keep_end(s.history.ends, std::move(end));
    }
    out.message.records.documents.push_back(ends_document(s));
}

SharedDocument PeerSwitches::ends_document(const ServiceState& s) const {
    TextHash which;
    for (const SwitchEnd& end : s.history.ends) which.add(end.serial).add(end.node);
    Stored body = stored_ends(s.history.ends);
    if (s.relaxed) std::get<Stored::Fields>(body.value).push_back({"relaxed", {s.relaxed->text}});
    return {.key = "ends/" + model().services[s.index].title(), .tag = which.hex(), .body = std::move(body)};
}

void PeerSwitches::take_ends(ServiceIndex index, const SharedDocument& document, Effects& out, Now now) {
    ServiceState& s = services().edit(index);
    const std::string title = model().services[index].title();
    const std::size_t told = out.transitions.size();
    const std::uint64_t latest = s.history.ends.empty() ? 0 : s.history.ends.back().serial;
    for (SwitchEnd& end : ends_in(document.body)) {
        rename(end.from, datacenter_names().translation()), rename(end.to, datacenter_names().translation());
        if (!keep_end(s.history.ends, end)) continue;
        if (end.lost_writes) note_lost_writes(s, *end.lost_writes);
        if (end.serial >= latest && model().services[index].follows_primary())
            s.history.remember_end(end, now);
        if (!end.of_rejoin && end.serial >= latest) s.history.last = std::make_shared<SwitchEnd>(end);
        Transition& t = add_transition(out.transitions, context(index, now), Change::switch_recorded,
                                       Severity::info, account_of(end));
        t.subject = end.id;
        t.from = end.from;
        t.to = t.datacenter = end.to;
    }
    if (out.transitions.size() == told) return;
    adopt_promotion_result(s, context(index, now));
    // The warning of the promote hook comes with the latest end. Each node then finds out when it is over.
    if (const std::string relaxed = document.body.text("relaxed"); !relaxed.empty() && !s.relaxed &&
                                                                   s.history.ends.back().serial > latest &&
                                                                   !s.history.ends.back().of_rejoin)
        note_relaxed(s, context(index, now), relaxed, out);
    const auto elsewhere = operations_.switches.find(title);
    if (elsewhere != operations_.switches.end() && ended_by(elsewhere->second.is, s))
        operations_.switches.erase(elsewhere);
    services().mark(s.index);
}

std::optional<SharedDocument> PeerSwitches::progress_document(const ServiceState& s) const {
    if (!s.running || s.running->instance.empty() || s.running->progress == 0) return std::nullopt;
    const StoredService record = stored_switch(s, model());
    Stored body = record.fields();
    std::get<Stored::Fields>(body.value).push_back({"node", {model().node.name}});
    return SharedDocument{"progress/" + record.service, s.running->instance, s.running->progress,
                          std::move(body)};
}

void PeerSwitches::share_progress(const ServiceState& s, Effects& out) {
    if (auto progress = progress_document(s)) out.message.records.documents.push_back(std::move(*progress));
}

/// The record updates a copy that this node knows. It revives no switch, because the record of its end may be
/// missing. Only a switch whose fenced primary is still down comes back, for an operator.
void PeerSwitches::take_step(ServiceIndex index, const SharedDocument& document, Now now) {
    const ServiceState& s = services()[index];
    const std::string title = model().services[index].title();
    auto told = switch_in(document.body);
    if (!told) return;
    rename(*told, datacenter_names().translation());
    const auto known = operations_.switches.find(title);
    const Switch* elsewhere = known == operations_.switches.end() ? nullptr : &known->second.is;
    const auto node = votes().cluster.find(document.body.text("node"));
    const auto is_same = [&](const Switch* w) { return w && w->instance == told->instance; };
    const Switch* own = s.running ? &*s.running : nullptr;
    if (!void_reason(*told, s, context(index, now)).empty()) return;
    if (is_same(elsewhere) || is_same(own)) {
        if (!is_outdated(is_same(elsewhere) ? *elsewhere : *own, *told)) return;
        if (is_same(own) && !is_outdated(*own, *told)) return;
    } else {
        const bool holds_primary = told->fence.begun() && told->step() <= SwitchStep::unfence &&
                                   !s.claims.claimed && now.wall - told->started < approval_lasts;
        const auto counts = [](const Switch* w) { return w && (w->origin.requested() || w->fence.begun()); };
        if (!holds_primary || counts(elsewhere) || counts(own)) return;
        const bool ends_by_itself =
            told->waits_for(Wait::Cause::old_primary) || told->waits_for(Wait::Cause::lock);
        if (!ends_by_itself) told->wait.emplace();
        told->wait->text = "the name server that had the switch is gone";
    }
    shift(*told, now.wall - told->step_since); // the times are those of another clock
    const bool streams =
        node && is_same(elsewhere) && known->second.node == *node && !known->second.forgotten;
    Assembly::Elsewhere entry{node.value_or(votes().self()), std::move(*told)};
    // A connected node that has the switch tells so itself.
    if (!streams && (!node || votes().is_present(*node))) entry.forgotten = now.mono;
    operations_.switches.insert_or_assign(title, std::move(entry));
    services().mark(index);
}

} // namespace fairway::policies
