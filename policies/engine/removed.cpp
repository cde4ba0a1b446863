// The state of services and targets that the configuration does not have (L20).
//
// It is kept while they may be missing by mistake, and deleted once an accepted configuration has removed
// them. Of a service that followed a database, the primary and the superseded sites remain.
#include "policies/engine/state.hpp"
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

void Engine::State::note_absent(const Model& old_model, const std::vector<ServiceState>& old_services,
                                Now now) {
    for (const ServiceState& s : old_services) {
        const Service& service = old_model.services[s.index];
        if (model->find_service(Title{service.name, service.family})) continue;
        const auto has_joined = [](const Endpoint& e) { return e.requested_weight.has_value(); };
        absent.insert_or_assign(service.title(), Absent{stored(s, old_model, now).fields(),
                                                        std::ranges::any_of(service.endpoints, has_joined)});
    }
}

void Engine::State::recall(ServiceState& s, Now now) {
    const auto kept = absent.find(model->services[s.index].title());
    if (kept == absent.end()) return;
    const bool keeps_plan = s.start.keeps_plan();
    policies::restore(s, kept->second.record, *model, now, other_names, &plans);
    absent.erase(kept);
    s.start.recall_served(false);
    s.start.reopen(keeps_plan || s.answer.kept); // a freeze may have ended since
}

void Engine::State::forget_removed(Effects& out, Now now) {
    model_accepted = true;
    std::erase_if(absent, [&](const auto& entry) {
        const std::string& title = entry.first;
        const Stored& record = entry.second.record;
        const auto parsed = Title::parse(title);
        const bool renamed =
            parsed && model->find_service(parsed->name); // its families are divided otherwise
        if (parsed && !renamed && entry.second.of_objects && may_be_joined(*model, parsed->name))
            return false;
        if (!renamed) bequeath(title, record, out, now);
        if (renamed)
            for (const ServiceIndex s : in_scope({.service = parsed->name.to_string()}))
                out.services.push_back(stored(services[s], *model, now));
        if (const auto claim = renamed ? std::nullopt : claim_in(record)) {
            std::erase_if(former_primaries,
                          [&](const SharedClaim& c) { return c.service == claim->service; });
            former_primaries.push_back(*claim);
            out.services.push_back({title, only_database(record)});
        } else {
            out.forgotten_services.push_back(title);
        }
        return true;
    });
    // A service that follows the same database has newer knowledge.
    std::erase_if(former_primaries, [&](const SharedClaim& claim) {
        const auto same_title = model->find_titled(claim.service);
        if (same_title && (services[*same_title].followed || !model->services[*same_title].follows_primary()))
            return true;
        const bool followed = std::ranges::any_of(services, [&](const ServiceState& s) {
            return s.followed && !claim.system.empty() && s.followed->system == claim.system;
        });
        if (!followed || same_title) return false;
        std::erase_if(out.services, [&](const StoredService& r) { return r.service == claim.service; });
        out.forgotten_services.push_back(claim.service);
        return true;
    });

    if (absent_members.empty()) return;
    if (!absent.empty() || std::ranges::any_of(model->services, misses_an_object)) return;
    std::set<std::string> places;
    for (const MemberState& m : members) places.insert(place_in(m.spec.key()));
    std::set<std::string> gone;
    for (const std::string& key : std::exchange(absent_members, {}))
        (places.contains(place_in(key)) ? absent_members : gone).insert(key);
    for (auto* records : {&outdated, &out.members})
        std::erase_if(*records, [&](const MemberRecord& r) { return gone.contains(r.key); });
    out.forgotten_members.assign(gone.begin(), gone.end());
}

bool Engine::is_removed_everywhere(const std::string& service) const {
    const State& st = *state_;
    const auto title = Title::parse(service);
    if (!st.model_accepted || !title || st.model->find_service(*title) ||
        may_be_joined(*st.model, title->name))
        return false;
    for (NodeIndex n = 0; n < st.votes.peers.size(); ++n) {
        const auto& announced = st.votes.peers[n].announced;
        if (n != st.votes.self() &&
            !(st.votes.is_present(n) && announced && announced->sections == st.model->sections))
            return false;
    }
    return true;
}

} // namespace fairway::policies
