// Passes the operations of removed services to their heirs (L15a).
#include "policies/engine/parts.hpp"
#include "policies/engine/renamed.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/steps.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Enough for the first probes after a start to find a primary that a fence has stopped.
constexpr Duration heir_sought_for = 30s;

Legacy with_names(Legacy legacy, const Renamed& names) {
    if (legacy.running) rename(*legacy.running, names);
    if (legacy.rejoin) rename(*legacy.rejoin, names);
    if (!legacy.definition) return legacy;
    for (auto& [datacenter, targets] : std::exchange(legacy.definition->targets, {}))
        legacy.definition->targets.emplace(name_now(names, datacenter), std::move(targets));
    return legacy;
}

} // namespace

std::vector<RemovedService> RemovedServices::take_operations(const Model& next, Now now) {
    std::vector<RemovedService> all;
    for (ServiceIndex index = 0; index < services().size(); ++index) {
        if (next.find_service(model().services[index].name)) continue;
        ServiceState& s = services().edit(index);
        RemovedService removed{legacy_of(s, context(s.index, now)), s};
        if (!removed.legacy.running) removed.state.running.end();
        if (removed.legacy.running || removed.legacy.rejoin) all.push_back(std::move(removed));
        s.running.end();
        s.rejoin.reset();
    }
    return all;
}

void RemovedServices::bequeath(RemovedService removed, const Model& old_model, Effects& out, Now now) {
    const Handover models{old_model, model(), {}, renamed(old_model, model())};
    const Legacy legacy = with_names(std::move(removed.legacy), models.names);
    const bool is_ours = removed.state.running || removed.state.rejoin;
    // The other nodes may still have the service, and would take its operation over.
    if (votes() && is_ours)
        out.message.switches.push_back(
            {stored_switch(fresh_state(removed.state.index, old_model, now.mono), old_model), now.wall});
    const auto heir = model().services.empty() ? std::nullopt : heir_of(legacy, context(0, now));
    if (!heir) return is_ours ? abandon(legacy, now) : void();
    carry_over(removed.state, *heir, models, now);
    pass_on(legacy, std::move(removed.state), out, now);
}

void RemovedServices::bequeath(const std::string& title, const Stored& record, Effects& out, Now now) {
    const auto claim = claim_in(record);
    const Legacy legacy =
        with_names({title, switch_in(record), rejoin_in(record), claim ? claim->system : ""},
                   datacenter_names().translation());
    if (!legacy.running && !legacy.rejoin) return;
    abandon(legacy, now);
    unclaimed_.push_back({legacy, record, now.mono + heir_sought_for});
    find_heirs(out, now);
}

bool RemovedServices::find_heirs(Effects& out, Now now) {
    std::erase_if(unclaimed_, [&](const Unclaimed& one) {
        return now.mono > one.until || model().services.empty() || model().find_titled(one.legacy.title);
    });
    return std::erase_if(unclaimed_, [&](const Unclaimed& one) {
               const auto heir = heir_of(one.legacy, context(0, now));
               if (!heir) return false;
               abandoned_.erase(one.legacy.title);
               ServiceState removed = fresh_state(*heir, model(), now.mono);
               services().restore_record(removed, one.record, now);
               removed.pair = after_start(removed.pair, std::nullopt, now.mono);
               pass_on(one.legacy, std::move(removed), out, now);
               return true;
           }) > 0;
}

void RemovedServices::pass_on(const Legacy& legacy, ServiceState removed, Effects& out, Now now) {
    ServiceState& heir = services().edit(removed.index);
    const ServiceContext c = context(heir.index, now);
    if (removed.running || removed.rejoin)
        add_transition(out.transitions, c, Change::switch_step, Severity::info,
                       legacy.title + " was removed, so this service continues its " +
                           (removed.running ? "switch" : "rejoin"))
            .subject = removed.running ? removed.running->id : removed.rejoin->switch_id;
    inherit(heir, c, std::move(removed));
    peer_switches().pass_copies(legacy.title, heir.index);
    services().note_database(heir.index, now);
    services().mark(heir.index);
}

void RemovedServices::abandon(const Legacy& legacy, Now now) {
    const std::string text = abandonment_text(legacy);
    if (text.empty()) return;
    Alarm alarm = make_alarm(AlarmId::abandoned, text, now.mono);
    alarm.subject = legacy.title;
    abandoned_.insert_or_assign(legacy.title, std::move(alarm));
}

void RemovedServices::report_abandoned(Report& r, Now now) const {
    // Nothing tells Fairway that an operator has completed the operation.
    constexpr Duration abandonment_shown_for = 1h;
    for (const auto& [title, alarm] : abandoned_)
        if (now.mono - alarm.since < abandonment_shown_for) r.alarms.push_back(alarm);
}

} // namespace fairway::policies
