// The state of services and targets that the configuration does not have (L20).
//
// It is kept while they may be missing by mistake, and deleted once an accepted configuration has removed
// them. Of a service that followed a database, the primary and the superseded sites remain.
#include "policies/engine/parts.hpp"
#include "policies/service/start/unheard.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

bool misses_an_object(const Service& service) {
    return std::ranges::any_of(service.endpoints, [](const Endpoint& e) {
        return e.vacant || e.deleted || (e.borrows() && e.addresses.empty());
    });
}

} // namespace

void RemovedServices::note_absent(const Model& old_model, const std::vector<ServiceState>& old_services,
                                  Now now) {
    for (const ServiceState& s : old_services) {
        const Service& service = old_model.services[s.index];
        if (model().find_service(Title{service.name, service.family})) continue;
        if (service.from_api) continue; // forget_deleted() deletes its record
        const auto has_joined = [](const Endpoint& e) { return e.requested_weight.has_value(); };
        absent_.insert_or_assign(service.title(), Absent{stored(s, old_model, now).fields(),
                                                         std::ranges::any_of(service.endpoints, has_joined)});
    }
}

void RemovedServices::forget_deleted(const Model& old_model, Effects& out) const {
    for (const Service& service : old_model.services)
        if (service.from_api && !model().find_service(service.name))
            out.forgotten_services.push_back(service.title());
}

void RemovedServices::recall(ServiceState& s, Now now) {
    const auto kept = absent_.find(model().services[s.index].title());
    if (kept == absent_.end()) return;
    const bool keeps_plan = s.start.keeps_plan();
    services().restore_record(s, kept->second.record, now);
    absent_.erase(kept);
    s.start.recall_served(false);
    s.start.reopen(keeps_plan || s.answer.kept); // a freeze may have ended since
}

void RemovedServices::forget_removed(Effects& out, Now now) {
    model_accepted_ = true;
    std::erase_if(absent_, [&](const auto& entry) {
        const std::string& title = entry.first;
        const Stored& record = entry.second.record;
        const auto parsed = Title::parse(title);
        const bool renamed =
            parsed && model().find_service(parsed->name); // its families are divided otherwise
        if (parsed && !renamed && entry.second.of_objects && may_be_joined(model(), parsed->name))
            return false;
        if (!renamed) bequeath(title, record, out, now);
        if (renamed)
            for (const ServiceIndex s : services().in_scope({.service = parsed->name.to_string()}))
                services().edit(s).written = unwritten;
        if (const auto claim = renamed ? std::nullopt : claim_in(record)) {
            std::erase_if(former_primaries_,
                          [&](const SharedClaim& c) { return c.service == claim->service; });
            former_primaries_.push_back(*claim);
            out.services.push_back({title, only_database(record)});
        } else {
            out.forgotten_services.push_back(title);
        }
        return true;
    });
    // A service that follows the same database has newer knowledge.
    std::erase_if(former_primaries_, [&](const SharedClaim& claim) {
        const auto same_title = model().find_titled(claim.service);
        if (same_title &&
            (services()[*same_title].followed || !model().services[*same_title].follows_primary()))
            return true;
        const bool followed = std::ranges::any_of(services(), [&](const ServiceState& s) {
            return s.followed && !claim.system.empty() && s.followed->system == claim.system;
        });
        if (!followed || same_title) return false;
        std::erase_if(out.services, [&](const StoredService& r) { return r.service == claim.service; });
        out.forgotten_services.push_back(claim.service);
        return true;
    });

    if (targets().has_absent() && absent_.empty() && std::ranges::none_of(model().services, misses_an_object))
        targets().forget_absent(out);
}

bool RemovedServices::is_removed_everywhere(const std::string& service) const {
    const auto title = Title::parse(service);
    if (!model_accepted_ || !title || model().find_service(*title) || may_be_joined(model(), title->name))
        return false;
    for (NodeIndex n = 0; n < votes().peers.size(); ++n) {
        const auto& announced = votes().peers[n].announced;
        if (n != votes().self() &&
            !(votes().is_present(n) && announced && announced->sections == model().sections))
            return false;
    }
    return true;
}

bool RemovedServices::restore_removed(const StoredService& record) {
    const Stored fields = record.fields();
    if (is_only_database(fields)) {
        if (auto claim = claim_in(fields)) former_primaries_.push_back(std::move(*claim));
        return true;
    }
    if (!model().find_titled(record.service)) absent_.emplace(record.service, Absent{fields});
    return false;
}

void RemovedServices::forget_kept_record(const std::string& title) { absent_.erase(title); }

} // namespace fairway::policies
