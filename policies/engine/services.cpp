// Which services take a turn, and when.
#include "policies/engine/parts.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/lock.hpp"
#include "policies/service/database/shared_database.hpp"

#include <algorithm>

namespace fairway::policies {
namespace {

/// All see, are joined, and then decide, the leader first.
Effects take_turns(const Group& group, std::span<const ServiceContext> contexts,
                   std::vector<ServiceState>& services, DatabaseUsers& users) {
    std::vector<Turn> turned;
    for (std::size_t i = 0; i < contexts.size(); ++i)
        turned.push_back(begin_turn(services[group.services[i]], contexts[i]));
    for (const Turn& t : turned) note_state(users, t.s, t.c);
    join(group, turned);
    for (Turn& t : turned) {
        const auto joined_at = t.s.latch.active;
        if (t.led) go_along(t, turned.front());
        decide(t);
        if (t.s.latch.active != joined_at) t.due(t.c.now.mono + 1ms); // join() depends on the active site
    }
    Effects out;
    for (Turn& t : turned) out.append(end_turn(t));
    return out;
}

} // namespace

ServiceContext Services::context(ServiceIndex s, Now now) const {
    const DrillReport* played = drill().is_running() ? drill().report() : nullptr;
    return {.model = model(),
            .service = model().services[s],
            .bound = binding().services[s],
            .members = targets(),
            .overrides = overrides(),
            .doubt = doubt().is_active(),
            .now = now,
            .drill = played,
            .all = services_,
            .binding = &binding(),
            .forgetful = forgetful_,
            .votes = votes() ? &votes() : nullptr,
            .users = &users_,
            .tracks = &positions().tracks(),
            .databases = &databases_,
            .plans = &plans_,
            .former_primaries = removed().former_primaries(),
            .short_of_space = short_of_space_,
            .operations = &peer_switches().operations(),
            .peer_claims = &peer_claims().waiting()};
}

void Services::mark(ServiceIndex s) {
    if (!std::exchange(dirty_[s], 1)) marked_.push_back(s);
    if (model().services[s].family == Family::v4 && !std::exchange(dirty_[s + 1], 1))
        marked_.push_back(s + 1); // the AAAA half may go by this one's checks
}

void Services::mark(const MemberState& m) {
    for (ServiceIndex s : m.services) mark(s);
}

void Services::mark(const Scope& scope) {
    for (const ServiceIndex s : in_scope(scope)) mark(s);
}

void Services::stir(const MemberState& m, Now now) {
    for (const ServiceIndex s : m.services) {
        const auto group = model().services[s].group;
        if (!group || now.mono >= group_pauses_[*group]) {
            mark(s);
            continue;
        }
        note_served(users_, s, context(s, now));
        set_due(s, group_pauses_[*group]);
    }
}

void Services::set_due(ServiceIndex s, Instant due) {
    if (services_[s].due) dues_.erase({*services_[s].due, s});
    services_[s].due = due;
    dues_.insert({due, s});
}

/// The start and the end of a switch change the TTLs of the followers, and whether they may begin a switch.
void Services::wake_followers(ServiceState& s, Now now) {
    const std::string id = s.running ? s.running->id : "";
    if (std::exchange(s.followers_woken_for, id) == id) return;
    for (const ServiceIndex other : followers_of(s, context(s.index, now))) set_due(other, now.mono + 1ms);
}

void Services::after_turn(ServiceIndex s, Effects& out, Now now) {
    last_turns_[s] = ++turns_taken_;
    if (!services_[s].fault_of_ours) edited_.push_back(s); // A turn that was broken off leaves no record.
    if (services_[s].due) dues_.insert({*services_[s].due, s});
    note_state(users_, services_[s], context(s, now));
    databases_.note(services_[s], context(s, now));
    if (const auto& w = services_[s].running; w && w->promotion_begun())
        switches().note_promotion(s, w->to, true, now);
    wake_followers(services_[s], now);
    peer_switches().share_switch(s, out, now);
    record_sync().share_frozen(services_[s], out);
}

void Services::mark_database(ServiceIndex s, Now now) {
    mark(s);
    for (const ServiceIndex other : sharing_database(services_[s], context(s, now))) mark(other);
}

void Services::mark_all() {
    for (ServiceIndex s = 0; s < services_.size(); ++s) mark(s);
}

Effects Services::turn(ServiceIndex s, Now now) {
    if (model().services[s].group) return turn_together(model().groups[*model().services[s].group], now);
    if (services_[s].due) dues_.erase({*services_[s].due, s});
    Effects out = take_turn(services_[s], context(s, now));
    for (MemberId id : out.look) targets().await_probe(id);
    after_turn(s, out, now);
    return out;
}

Effects Services::turn_together(const Group& group, Now now) {
    std::vector<ServiceContext> contexts;
    for (const ServiceIndex s : group.services) {
        contexts.push_back(context(s, now));
        if (services_[s].due) dues_.erase({*services_[s].due, s});
    }
    Effects out;
    try {
        out = take_turns(group, contexts, services_, users_);
    } catch (const Mistake& mistake) {
        for (std::size_t i = 0; i < contexts.size(); ++i)
            out.append(broken_off(services_[group.services[i]], contexts[i], mistake));
    }
    // Each result of a probe would cost a turn of all services. The pause keeps a group's share of this
    // thread constant, and delays a group of 400 by at most 100 ms.
    const Instant paused = now.mono + 4ms * static_cast<int>(group.services.size() / 16);
    group_pauses_[static_cast<std::size_t>(&group - model().groups.data())] = paused;
    for (const ServiceIndex s : group.services) {
        dirty_[s] = 0;
        if (auto& due = services_[s].due) due = std::max(*due, paused);
        after_turn(s, out, now);
    }
    for (MemberId id : out.look) targets().await_probe(id);
    return out;
}

Effects Services::turns(Now now) {
    Effects out;
    std::vector<ServiceIndex> todo = std::exchange(marked_, {});
    std::ranges::sort(todo);                  // the order of the configuration, whatever stirred them
    out.transitions.reserve(5 * todo.size()); // A failover has four, and the rest of the step adds some.
    for (const ServiceIndex s : todo) {
        const ServiceContext c = context(s, now);
        note_served(users_, s, c);
        note_state(users_, services_[s], c); // restored, or changed by a command
        databases_.note(services_[s], c);
    }
    for (ServiceIndex s : todo)
        if (std::exchange(dirty_[s], 0)) out.append(turn(s, now)); // else it went with its group
    voting().announce(out, now);
    return out;
}

void Services::publish_all(Effects& out) const {
    out.plans.clear();
    for (const ServiceState& s : services_) out.plans.push_back(s.index);
}

std::span<ServiceState> Services::edit_all() {
    for (const ServiceState& s : services_) edited_.push_back(s.index);
    return services_;
}

void Services::store_changed(Effects& out, Now now) {
    if (!makes_records_) edited_.clear();
    if (edited_.empty()) return;
    std::ranges::sort(edited_);
    edited_.erase(std::ranges::unique(edited_).begin(), edited_.end());
    for (const ServiceIndex index : edited_) {
        ServiceState& s = services_[index];
        const RecordDigest digest = digest_of(s, model());
        if (std::exchange(s.written, digest) != digest) out.services.push_back(stored(s, model(), now));
    }
    edited_.clear();
}

void Services::store_all(Effects& out, Now now) {
    for (ServiceState& s : edit_all()) s.written = unwritten;
    store_changed(out, now);
}

void Services::mark_due(Now now) {
    for (auto due = dues_.begin(); due != dues_.end() && due->first <= now.mono; ++due) mark(due->second);
}

void Services::restart_turns() {
    marked_.clear();
    dirty_.assign(services_.size(), 0);
    mark_all();
}

void Services::note_database(ServiceIndex s, Now now) { databases_.note(services_[s], context(s, now)); }

void Services::take_locks(const std::vector<HeldLock>& held, Now now) {
    const std::vector<HeldLock> before = std::exchange(databases_.locks, held);
    for (const auto* locks : {&before, &held})
        for (const HeldLock& lock : *locks)
            if (const auto holder = service_of(lock.holder, model())) mark_database(*holder, now);
}

void Services::note_storage(bool writes) {
    forgetful_ = !writes;
    if (writes) mark_all(); // A switch that waited only for this may begin.
}

} // namespace fairway::policies
