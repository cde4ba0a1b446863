// How the services of a new model, or of a start, get their state (L20).
#include "policies/engine/parts.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/start/answered_before.hpp"

#include <algorithm>

namespace fairway::policies {
namespace {

/// The same service in another model; one whose families were, or are now, together goes on from there.
std::optional<ServiceIndex> predecessor(const Model& old_model, const Service& service) {
    const auto same = old_model.find_service(Title{service.name, service.family});
    return same ? same : old_model.find_service(service.name);
}

/// Names that were answered by something else than a service of theirs keep that answer until the service is
/// decided.
void take_over_names(std::vector<ServiceState>& services, const Handover& models,
                     const std::vector<ServiceState>& old_services) {
    const Model& model = models.after;
    std::vector<Name> fresh;
    for (const Service& service : model.services)
        if (!predecessor(models.before, service)) fresh.push_back(service.name);
    if (fresh.empty()) return;
    const AnsweredBefore before(models.before, old_services, fresh);
    for (ServiceState& s : services) {
        const Service& service = model.services[s.index];
        if (predecessor(models.before, service)) continue;
        const auto plan = before.at(service.name);
        if (!plan) continue;
        s.plan = *plan;
        s.plan.by_client = inherited(plan->by_client, models);
        s.start.keep_plan();
        for (EndpointIndex e = 0; e < service.endpoints.size(); ++e) // who had the address had the traffic
            for (const Choice& k : plan->choices)
                if (std::ranges::find_first_of(k.addresses, service.endpoints[e].addresses) !=
                    k.addresses.end()) {
                    s.answer.last_good.push_back(e);
                    break;
                }
    }
}

} // namespace

void Services::regroup_databases(Now now) {
    databases_.regroup(model(), binding());
    for (const ServiceState& s : services_) databases_.note(s, context(s.index, now));
}

std::vector<ServiceState> Services::adopt(const std::optional<Handover>& models, Now now) {
    if (!models || models->reload || !models->before.clients.is(model().clients)) plans_ = {};
    const auto same = [](const Service& a, const Service& b) {
        return a.name == b.name && a.family == b.family;
    };
    // Most reloads keep the list of services, and a copy of all states would take many megabytes.
    if (models && std::ranges::equal(models->before.services, model().services, same)) {
        for (ServiceState& s : services_) carry_over(s, s.index, *models, now);
        return {};
    }
    auto old = std::exchange(services_, {});
    edited_.clear(); // They get other numbers, and all take a turn.
    services_.reserve(model().services.size());
    for (ServiceIndex s = 0; s < model().services.size(); ++s) {
        if (const auto o = models ? predecessor(models->before, model().services[s]) : std::nullopt) {
            services_.push_back(old[*o]);
            carry_over(services_.back(), s, *models, now);
            removed().forget_kept_record(model().services[s].title());
        } else {
            services_.push_back(fresh_state(s, model(), now.mono));
            services_.back().written = digest_of(services_.back(), model()); // It needs no record yet.
            if (models) removed().recall(services_.back(), now);
        }
    }
    return old;
}

void Services::begin_anew(const std::optional<Handover>& models,
                          const std::vector<ServiceState>& old_services, Now now) {
    if (models) take_over_names(services_, *models, old_services);
    dues_.clear();
    last_turns_.assign(services_.size(), 0);
    group_pauses_.assign(model().groups.size(), Instant{});
    users_ = {};
    users_.served.resize(model().datacenters.size());
    regroup_databases(now);
    restart_turns();
}

void Services::follow_new_targets(Now now) {
    regroup_databases(now);
    users_.stranded.clear(); // The targets have other slots.
    for (const ServiceState& s : services_) note_state(users_, s, context(s.index, now));
}

void Services::restore_record(ServiceState& s, const Stored& record, Now now) const {
    policies::restore(s, record, model(), now, datacenter_names().translation(), &plans_);
    s.written = digest_of(s, model());
}

void Services::restore(const Restored& restored, bool warm, std::optional<std::chrono::milliseconds> absence,
                       Now now) {
    std::unordered_map<std::string, const StoredService*> written;
    for (const StoredService& r : restored.services)
        if (!removed().restore_removed(r)) written.emplace(r.service, &r);
    for (ServiceState& s : services_) {
        s.start = Start(warm);
        const Service& service = model().services[s.index];
        auto r = written.find(service.title());
        if (r == written.end()) r = written.find(service.name.to_string()); // its families were together
        if (r != written.end()) restore_record(s, r->second->fields(), now);
        s.pair = after_start(s.pair, absence, now.mono);
        note_database(s.index, now);
    }
}

/// A start recognizes a renamed datacenter by the layout in the records, so that has to be the current one.
/// A frozen plan also changes with the classes of the clients.
void Services::store_adapted(const Model& old) {
    for (const ServiceState& s : services_) {
        const Service& service = model().services[s.index];
        const auto before = old.find_titled(service.title());
        const bool is_reassigned = s.frozen && !old.clients.is(model().clients);
        if (before && (is_reassigned || !keeps_layout(old, old.services[*before], model(), service)))
            edit(s.index).written = unwritten;
    }
}

} // namespace fairway::policies
