// How an engine comes to be: its members bound to a model, its services, and what the store gave back (L20).
#include "config/enclosing.hpp"
#include "policies/engine/state.hpp"
#include "policies/health/probe_identities.hpp"
#include "policies/service/answer/frozen_addresses.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/start/answered_before.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>
#include <unordered_set>

namespace fairway::policies {

namespace {

MemberId next_id(std::vector<std::int32_t>& slot_of) {
    slot_of.push_back(-1);
    return static_cast<MemberId>(slot_of.size() - 1);
}

/// The same service in another model; one whose families were, or are now, together goes on from there.
std::optional<ServiceIndex> predecessor(const Model& old_model, const Service& service) {
    const auto same = old_model.find_service(Title{service.name, service.family});
    return same ? same : old_model.find_service(service.name);
}

void depend(std::vector<MemberState>& members, const BoundEndpoint& bound, ServiceIndex s) {
    for (auto* tier : {&bound.application, &bound.stateful})
        for (const BoundCheck& b : *tier)
            for (MemberSlot slot : b.members)
                if (auto& list = members[slot].services; list.empty() || list.back() != s) list.push_back(s);
    for (MemberSlot slot : bound.load)
        if (auto& list = members[slot].services; list.empty() || list.back() != s) list.push_back(s);
}

/// What a database said of its role last is true of it however it is looked at from now on (L1a): old
/// knowledge, and never fresh.
RoleTrack grown_old(const RoleTrack& t) {
    RoleTrack old{.known = t.known,
                  .claims = t.claims,
                  .claimed = t.claimed,
                  .reign = t.reign,
                  .was_primary = t.was_primary};
    old.unreadable = t.unreadable;
    old.epoch = t.epoch;
    old.system = t.system;
    old.counted_by = t.counted_by;
    old.agreed = t.agreed;
    old.paused = t.paused;
    return old;
}

/// A member for each probe, without its spec. Those of `old` that continue are moved from, and keep their
/// ids.
std::vector<MemberState> successors(std::vector<MemberState>& old, std::span<const ProbeSpec> probes,
                                    ProbeIdentities& identities, std::vector<std::int32_t>& slot_of) {
    std::unordered_map<std::string, MemberState*> known;
    std::unordered_map<std::string, RoleTrack> roles;
    std::unordered_map<std::string, Sparse<StoreTrack>> stores;
    std::set<std::string> proved;
    const auto place = [](const ProbeSpec& spec) {
        return spec.target_text().append(" ").append(kind_name(spec.check->kind));
    };
    known.reserve(old.size());
    for (MemberState& m : old) {
        if (m.health.proved || m.health.address_proved) proved.insert(place(m.spec));
        if (m.health.claim.known) roles.emplace(place(m.spec), grown_old(m.health.claim));
        if (m.store.is_allocated()) stores.emplace(place(m.spec), m.store);
        known.emplace(identities.of(m.spec), &m);
    }
    std::vector<MemberState> members;
    members.reserve(probes.size());
    for (const ProbeSpec& spec : probes) {
        if (auto it = known.find(identities.of(spec)); it != known.end()) {
            members.push_back(std::move(*it->second));
            continue;
        }
        MemberState& m = members.emplace_back();
        m.id = next_id(slot_of);
        m.health.address_proved = proved.contains(place(spec));
        const auto role = roles.find(place(spec));
        if (role != roles.end() && reports_of(spec.check->kind).role) m.health.claim = role->second;
        if (const auto store = stores.find(place(spec)); store != stores.end()) m.store = store->second;
    }
    return members;
}

/// An assignment for two specs that ProbeIdentities::same() has found equal.
void take_settings(ProbeSpec& to, const ProbeSpec& from) {
    const auto& [check, target, port, host, sni, datacenter, stateful, followed, detection, borrowed] = from;
    to.check = check;
    to.datacenter = datacenter;
    to.stateful = stateful;
    to.followed = followed;
    to.detection = detection;
    to.borrowed = borrowed;
}

/// Replaces a record whose verdict is no longer kept current, so that no later restart takes it for recent.
MemberRecord without_verdict(const MemberRecord& r) {
    return {.key = r.key, .decided = false, .named = r.named, .proved = r.proved, .isolated = r.isolated};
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

std::string place_in(const std::string& key) { return key.substr(0, key.find("\" host=\"")); }

void Engine::State::bind_members(Now now, std::optional<Binding> prepared) {
    const std::set<RetiredAddress> frozen = retired_addresses(*model, services);
    if (!prepared || !frozen.empty()) prepared = policies::bind(*model, frozen);
    auto bound = std::make_shared<Binding>(std::move(*prepared));
    auto tells = std::make_shared<std::vector<Member>>();
    ProbeIdentities identities;
    const auto same = [&](const MemberState& m, const ProbeSpec& spec) {
        return identities.same(m.spec, spec);
    };
    // Most reloads change no probe, and then no member has to be searched for or moved.
    const bool stay = std::ranges::equal(members, bound->probes, same);
    std::vector<MemberState> old_members;
    if (!stay) old_members = std::exchange(members, successors(members, bound->probes, identities, slot_of));
    const auto gone = [&](MemberSlot& slot) { // else it gets its new slot
        const std::int32_t next = slot_of[(stay ? members : old_members)[slot].id];
        slot = static_cast<MemberSlot>(next);
        return next < 0;
    };

    tells->reserve(members.size());
    for (std::size_t i = 0; i < members.size(); ++i) {
        MemberState& m = members[i];
        m.services.clear(); // depend() lists them again
        if (stay) take_settings(m.spec, bound->probes[i]);
        else m.spec = bound->probes[i];
        m.datacenter = model->find_datacenter(m.spec.datacenter);
        tells->push_back({m.id, std::move(bound->probes[i])});
    }
    bound->probes = std::vector<ProbeSpec>(); // each member has its own by now
    binding = std::move(bound);
    adopted_at = turns_taken;
    told = std::move(tells);
    std::ranges::fill(slot_of, -1);
    for (std::size_t i = 0; i < members.size(); ++i) slot_of[members[i].id] = static_cast<std::int32_t>(i);
    for (const MemberState& m : old_members) {
        if (slot_of[m.id] >= 0) continue;
        absent_members.insert(m.spec.key());
        if (m.health.works.verdict != Readiness::undecided)
            outdated.push_back(without_verdict(record_of(m, now)));
    }
    auto retired = binding->retired.begin();
    for (ServiceIndex s = 0; s < model->services.size(); ++s) {
        for (const BoundEndpoint& e : binding->services[s]) depend(members, e, s);
        for (; retired != binding->retired.end() && retired->first.service == s; ++retired)
            depend(members, retired->second, s);
    }
    expect_reports(now);

    for (AboutToFall& b : std::exchange(about_to_fall, {})) {
        if (gone(b.slot)) continue;
        for (MemberSlot slot : std::exchange(b.asked, {}))
            if (!gone(slot)) b.asked.push_back(slot);
        about_to_fall.push_back(std::move(b));
    }
    // Doubt lasts, with the witnesses that are left.
    for (MemberSlot slot : std::exchange(doubt.witnesses, {}))
        if (!gone(slot)) doubt.witnesses.push_back(slot);
}

void Engine::State::regroup_databases(Now now) {
    databases.regroup(*model, *binding);
    for (const ServiceState& s : services) databases.note(s, context(s.index, now));
}

std::vector<ServiceState> Engine::State::adopt_services(const std::optional<Handover>& models, Now now) {
    const auto same = [](const Service& a, const Service& b) {
        return a.name == b.name && a.family == b.family;
    };
    // Most reloads keep the list of services, and a copy of all states would take many megabytes.
    if (models && std::ranges::equal(models->before.services, model->services, same)) {
        for (ServiceState& s : services) carry_over(s, s.index, *models, now);
        return {};
    }
    auto old = std::exchange(services, {});
    services.reserve(model->services.size());
    for (ServiceIndex s = 0; s < model->services.size(); ++s) {
        if (const auto o = models ? predecessor(models->before, model->services[s]) : std::nullopt) {
            services.push_back(old[*o]);
            carry_over(services.back(), s, *models, now);
            absent.erase(model->services[s].title());
        } else {
            services.push_back(fresh_state(s, *model, now.mono));
            if (models) recall(services.back(), now);
        }
    }
    return old;
}

std::vector<ServiceState> Engine::State::adopt(BoundModel next, const Restored& restored, Now now,
                                               const Model* old_model, bool reload) {
    configured = std::move(next.model);
    adopt_aliases(restored, now);
    review_names();
    std::optional<Handover> models;
    const bool same_clients = old_model && old_model->clients.is(model->clients);
    if (reload || !same_clients) plans = {};
    if (old_model) models.emplace(Handover{*old_model, *model, {}, renamed(*old_model, *model), reload});
    if (old_model && !same_clients) models->heirs = heirs(*old_model->clients, *model->clients);
    std::vector<ServiceState> old_services = adopt_services(models, now);
    bind_members(now, std::move(next.binding));
    forget_tracks();
    convene(now);
    if (models) take_over_names(services, *models, old_services);
    if (models) note_absent(*old_model, old_services, now);
    dues.clear();
    marked.clear();
    dirty.assign(services.size(), 0);
    last_turns.assign(services.size(), 0);
    group_pauses.assign(model->groups.size(), Instant{});
    users = {};
    users.served.resize(model->datacenters.size());
    regroup_databases(now);
    mark_all();
    return old_services;
}

/// The role that a database named last outlasts any restart: it says where the primary was, never where it
/// is.
static void remember_role(RoleTrack& t, const MemberRecord::Named& r, Now now, WallTime alive) {
    const Instant last = std::min(now.at(r.claimed.value_or(r.until.value_or(alive))), now.mono - 1ns);
    t.known = r.role;
    t.claims = r.claims;
    t.claimed = r.claims ? last : Instant{};
    t.reign = r.reign ? std::min(now.at(*r.reign), last) : last;
    t.was_primary = r.role == Role::primary;
    t.epoch = r.epoch;
    t.system = r.system;
    t.counted_by = r.counted_by;
    t.paused = r.paused;
    if (r.until) t.unreadable = std::min(now.at(*r.until), now.mono - 1ns);
}

void Engine::State::restore(const Restored& restored, Now now) {
    overrides = restored.overrides;
    std::ranges::copy_if(overrides, std::back_inserter(ended), &Override::ended);
    std::erase_if(overrides, &Override::ended);
    for (Override& o : overrides) keep_open(o, now);
    // A clock that was set back a little is none the worse; one that starts in the past proves nothing.
    auto age = restored.alive ? std::optional(now.wall - *restored.alive) : std::nullopt;
    warm = age && *age > -health_is_true_for && *age < health_is_true_for;
    votes.was_away = !age || *age > unnoticed_absence;
    if (age) await_clock(*age, now);
    recall_names(restored);
    std::unordered_map<std::string, const StoredService*> written;
    for (const StoredService& r : restored.services) {
        const Stored fields = r.fields();
        if (is_only_database(fields)) {
            if (auto claim = claim_in(fields)) former_primaries.push_back(std::move(*claim));
            continue;
        }
        written.emplace(r.service, &r);
        if (!model->find_titled(r.service)) absent.emplace(r.service, Absent{fields});
    }
    for (ServiceState& s : services) {
        s.start = Start(warm);
        const Service& service = model->services[s.index];
        auto r = written.find(service.title());
        if (r == written.end()) r = written.find(service.name.to_string()); // its families were together
        if (r != written.end()) policies::restore(s, r->second->fields(), *model, now, other_names, &plans);
        s.pair = after_start(s.pair, age, now.mono);
        databases.note(s, context(s.index, now));
    }

    std::unordered_map<std::string, const MemberRecord*> known;
    std::unordered_map<std::string, const MemberRecord*> roles;
    std::set<std::string> proved;
    for (const MemberRecord& r : restored.members) {
        known.emplace(r.key, &r);
        if (r.proved) proved.insert(place_in(r.key));
        if (r.named) roles.emplace(place_in(r.key), &r);
    }
    const WallTime alive = restored.alive.value_or(now.wall);
    std::unordered_set<const MemberRecord*> in_use;
    for (MemberState& m : members) {
        auto it = known.find(m.spec.key());
        if (it == known.end()) { // Format 0 has no tier in its keys, and only the configuration knows it.
            ProbeSpec before = m.spec;
            before.stateful = false;
            it = known.find(before.key());
        }
        m.presumed_alive = it == known.end() || !it->second->decided || it->second->up;
        if (it == known.end()) { // the check is another one than before: the database is not
            m.health.address_proved = proved.contains(place_in(m.spec.key()));
            const auto role = roles.find(place_in(m.spec.key()));
            if (role != roles.end() && reports_of(m.spec.check->kind).role)
                remember_role(m.health.claim, *role->second->named, now, alive);
            if (m.health.claim.known)
                outdated.push_back(
                    {.key = m.spec.key(), .decided = false, .named = role->second->named, .proved = false});
            continue;
        }
        const MemberRecord& r = *it->second;
        in_use.insert(&r);
        if (r.named) remember_role(m.health.claim, *r.named, now, alive);
        m.health.proved = r.proved;
        if (r.isolated) m.store.edit().roster.isolated = true;
        if (!warm || !r.decided) continue;
        auto verdict = [](bool up) { return up ? Readiness::ready : Readiness::unready; };
        const bool risen = r.up || r.passes >= m.spec.check->timing.rise;
        m.health.works = {verdict(r.up), risen, now.at(r.since), r.passes, r.fails, now.at(r.run_since)};
        // Otherwise the failure would begin with this process, and the last lag would be too old (L16).
        if (r.fails > 0 && m.health.claim.was_primary && !votes.was_away)
            m.health.claim.unclaimed = m.health.works.begin - m.spec.check->timing.timeout;
        if (r.sample && std::chrono::abs(now.wall - r.sample->handed_over) <= unnoticed_absence)
            tracks[{m.health.claim.system, track_name(m.spec)}].sample(
                now.at(r.sample->at), r.sample->position, m.health.claim.epoch, r.sample->log);
        if (r.requirements_hold) m.health.meets.verdict = verdict(*r.requirements_hold);
        if (r.keeps_up) m.health.keeps_up.verdict = verdict(*r.keeps_up);
        if (r.degraded) m.health.whole = {.verdict = Readiness::unready, .since = now.mono};
        m.health.weight = r.weight;
        m.health.excused = r.excused;
        if (r.reports_missing && m.health.expects_reports())
            m.health.reports.edit().absence.condemn(now.mono);
        if (r.standing_error) m.health.standing_error.edit().reason = r.standing_error;
        if (r.up) m.health.last_pass = now.mono; // a witness (L4): it passed less than a minute ago
    }
    for (const MemberRecord& r : restored.members) {
        if (!in_use.contains(&r)) absent_members.insert(r.key);
        if (!warm || (r.decided && !in_use.contains(&r))) outdated.push_back(without_verdict(r));
    }
    for (MemberSlot slot = 0; slot < votes.polls.size(); ++slot) {
        by_own_eyes(slot);
        // The cluster may have had it up, and then its return would count as flapping. The votes decide anew.
        Readiness& agreed = members[slot].health.shared->works;
        if (agreed == Readiness::unready && !is_told(*members[slot].spec.check))
            agreed = Readiness::undecided;
    }
}

std::vector<unsigned> Engine::ranks() const { return state_->binding->ranks; }

} // namespace fairway::policies
