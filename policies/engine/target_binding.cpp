// Which targets a model has, and what they keep across a reload or a restart (L20).
#include "policies/engine/parts.hpp"
#include "policies/health/probe_identities.hpp"
#include "policies/service/answer/frozen_addresses.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>
#include <unordered_set>

namespace fairway::policies {
namespace {

MemberId next_id(std::vector<std::int32_t>& slot_of) {
    slot_of.push_back(-1);
    return static_cast<MemberId>(slot_of.size() - 1);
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
        return spec.target_text()
            .append(" ")
            .append(kind_name(spec.check->kind))
            .append(" ")
            .append(spec.check->team);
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

/// The role that a database named last outlasts any restart: it says where the primary was, never where it
/// is.
void remember_role(RoleTrack& t, const MemberRecord::Named& r, Now now, WallTime alive) {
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

} // namespace

std::string place_in(const std::string& key) { return key.substr(0, key.find("\" host=\"")); }

void Targets::bind(Now now, std::optional<Binding> prepared) {
    const std::set<RetiredAddress> frozen = retired_addresses(model(), services());
    if (!prepared || !frozen.empty()) prepared = policies::bind(model(), frozen);
    auto bound = std::make_shared<Binding>(std::move(*prepared));
    auto tells = std::make_shared<std::vector<Member>>();
    ProbeIdentities identities;
    const auto same = [&](const MemberState& m, const ProbeSpec& spec) {
        return identities.same(m.spec, spec);
    };
    // Most reloads change no probe, and then no member has to be searched for or moved.
    const bool stay = std::ranges::equal(members_, bound->probes, same);
    std::vector<MemberState> old_members;
    if (!stay)
        old_members = std::exchange(members_, successors(members_, bound->probes, identities, slot_of_));
    tells->reserve(members_.size());
    for (std::size_t i = 0; i < members_.size(); ++i) {
        MemberState& m = members_[i];
        m.services.clear(); // depend() lists them again
        if (stay) take_settings(m.spec, bound->probes[i]);
        else m.spec = bound->probes[i];
        m.datacenter = model().find_datacenter(m.spec.datacenter);
        tells->push_back({m.id, std::move(bound->probes[i])});
    }
    bound->probes = std::vector<ProbeSpec>(); // each member has its own by now
    binding_ = std::move(bound);
    services().note_renumbering();
    told_ = std::move(tells);
    std::ranges::fill(slot_of_, -1);
    for (std::size_t i = 0; i < members_.size(); ++i) slot_of_[members_[i].id] = static_cast<std::int32_t>(i);
    for (const MemberState& m : old_members) {
        if (slot_of_[m.id] >= 0) continue;
        if (is_of_team(m)) { // Teams write without a reload, which deletes the other records.
            deleted_.push_back(m.spec.key());
            continue;
        }
        absent_members_.insert(m.spec.key());
        if (m.health.works.verdict != Readiness::undecided)
            outdated_.push_back(without_verdict(record_of(m, now)));
    }
    auto retired = binding_->retired.begin();
    for (ServiceIndex s = 0; s < model().services.size(); ++s) {
        for (const BoundEndpoint& e : binding_->services[s]) depend(members_, e, s);
        for (; retired != binding_->retired.end() && retired->first.service == s; ++retired)
            depend(members_, retired->second, s);
    }
    expect_reports(now);

    if (!stay) doubt().renumber_targets([&](MemberSlot slot) { return find(old_members[slot].id); });
}

void Targets::restore(const Restored& restored, bool warm, Now now) {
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
    for (MemberState& m : members_) {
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
                outdated_.push_back(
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
        if (r.fails > 0 && m.health.claim.was_primary && !votes().was_away)
            m.health.claim.unclaimed = m.health.works.begin - m.spec.check->timing.timeout;
        if (r.sample && std::chrono::abs(now.wall - r.sample->handed_over) <= unnoticed_absence)
            positions().restore_sample(m, *r.sample, now);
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
        if (!in_use.contains(&r)) absent_members_.insert(r.key);
        if (!warm || (r.decided && !in_use.contains(&r))) outdated_.push_back(without_verdict(r));
    }
}

void Targets::forget_absent(Effects& out) {
    std::set<std::string> places;
    for (const MemberState& m : members_) places.insert(place_in(m.spec.key()));
    std::set<std::string> gone;
    for (const std::string& key : std::exchange(absent_members_, {}))
        (places.contains(place_in(key)) ? absent_members_ : gone).insert(key);
    for (auto* records : {&outdated_, &out.members})
        std::erase_if(*records, [&](const MemberRecord& r) { return gone.contains(r.key); });
    out.forgotten_members.assign(gone.begin(), gone.end());
}

void Targets::store_outdated(Effects& out) {
    std::ranges::move(std::exchange(deleted_, {}), std::back_inserter(out.forgotten_members));
    std::ranges::move(std::exchange(outdated_, {}), std::back_inserter(out.members));
}

} // namespace fairway::policies
