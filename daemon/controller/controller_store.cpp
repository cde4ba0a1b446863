// The controller stores the state, and holds back the answers and hooks that depend on it.
#include "daemon/controller/controller_state.hpp"

#include <algorithm>

namespace fairway::daemon {

using namespace policies;

/// Adds what earlier writes failed to store, as it is now.
void Controller::State::add_owed(StateWrite& write) {
    for (const auto& name : std::exchange(owed, {})) {
        if (const auto record = records.find(name); record != records.end())
            write.services.push_back(record->second);
        else write.forgotten_services.push_back(name);
    }
    if (std::exchange(overrides_owed, false)) take_overrides(write);
    if (std::exchange(aliases_owed, false)) write.aliases = engine.aliases();
    for (const auto& r : write.members) members_owed.erase(r.key);
    for (const auto& key : std::exchange(members_owed, {})) {
        if (const auto record = members.find(key); record != members.end())
            write.members.push_back(record->second);
        else write.forgotten_members.push_back(key);
    }
}

void Controller::State::take_overrides(StateWrite& write) { write.overrides = engine.stored_overrides(); }

/// Writes, and calls `after` once that is answered: with the error, or "".
void Controller::State::send(StateWrite write, std::function<void(State&, const std::string&)> after) {
    add_owed(write);
    write.generation = publisher.generation() + generation_reserve;
    std::vector<std::string> names = write.forgotten_services;
    for (const auto& r : write.services) names.push_back(r->service);
    const bool overrides = write.overrides.has_value(), aliases = write.aliases.has_value();
    std::vector<std::string> keys = write.forgotten_members;
    for (const auto& r : write.members) keys.push_back(r.key);
    unwritten.insert(names.begin(), names.end());
    unwritten.insert(keys.begin(), keys.end());
    auto done = [weak = weak_from_this(), names, keys, overrides, aliases,
                 after = std::move(after)](const std::string& error) {
        auto self = weak.lock();
        if (!self) return;
        if (!error.empty()) {
            self->members_owed.insert(keys.begin(), keys.end());
            self->aliases_owed |= aliases;
        }
        self->written(names, overrides, error);
        after(*self, error);
        self->answered(names, self->records);
        self->answered(keys, self->members);
    };
    store.write(std::move(write), std::move(done));
}

/// Frees the records that no later write needs again.
template<class Records>
void Controller::State::answered(const std::vector<std::string>& names, Records& kept) {
    for (const std::string& name : names) {
        unwritten.erase(unwritten.find(name));
        if (owed.empty() && members_owed.empty() && !unwritten.contains(name)) kept.erase(name);
    }
}

void Controller::State::written(const std::vector<std::string>& names, bool overrides,
                                const std::string& error) {
    if (error.empty()) return store_recovered(state_part);
    owed.insert(owed.end(), names.begin(), names.end());
    overrides_owed |= overrides;
    store_failed(state_part, error);
}

void Controller::State::beat_once() {
    beat = loop.after(heartbeat, [this] { beat_once(); });
    if (still) return;
    if (std::exchange(beat_unanswered, true))
        return store_failed(state_part, "no answer for " + to_string(heartbeat));
    StateWrite write;
    write.alive = loop.now().wall;
    send(std::move(write), [](State& self, auto&) { self.beat_unanswered = false; });
}

void Controller::State::write(Effects& e, Publisher::Ticket ticket, const StateStore::Done& stored) {
    StateWrite w;
    for (const auto& name : e.forgotten_services) records.erase(name);
    w.forgotten_services = std::move(e.forgotten_services);
    for (const auto& key : e.forgotten_members) members.erase(key);
    w.forgotten_members = std::move(e.forgotten_members);
    for (StoredService& r : e.services) {
        const auto& shared = w.services.emplace_back(std::make_shared<const StoredService>(std::move(r)));
        records[shared->service] = shared;
    }
    for (const auto& r : e.members) members[r.key] = r;
    w.members = std::move(e.members);
    if (e.overrides) take_overrides(w);
    if (e.aliases) w.aliases = engine.aliases();
    send(std::move(w), [ticket, stored](State& self, const std::string& error) {
        self.let_go(ticket);
        if (stored) stored(error);
    });
}

/// The write behind `ticket` is answered, or is waited for no longer.
void Controller::State::let_go(Publisher::Ticket ticket) {
    patience.erase(patience.begin(), patience.upper_bound(ticket));
    publisher.release(ticket, engine);
    std::vector<HookRequest> ready;
    for (; !hooks_held.empty() && hooks_held.begin()->first <= ticket; hooks_held.erase(hooks_held.begin()))
        ready.insert(ready.end(), hooks_held.begin()->second.begin(), hooks_held.begin()->second.end());
    for (const auto& h : ready) run_hook(h);
}

/// Runs `f` after what is queued for this thread, unless the write behind `ticket` is answered by then.
void Controller::State::unless_answered(Publisher::Ticket ticket, std::function<void(State&)> f) {
    loop.post([weak = weak_from_this(), ticket, f = std::move(f)] {
        if (auto self = weak.lock(); self && self->hooks_held.contains(ticket)) f(*self);
    });
}

/// The disk is not blamed for the time in which this thread is busy, nor for the size of the job.
void Controller::State::await_store(Publisher::Ticket ticket) {
    const Duration limit =
        store_patience + 250ms * static_cast<int>(std::min<std::size_t>(unwritten.size() / 1000, 10));
    patience[ticket] = loop.after(limit, [this, ticket, limit] {
        unless_answered(ticket, [ticket, limit](State& self) {
            self.store_failed(state_part, "the disk is slow (no answer within " + to_string(limit) + ")");
            self.let_go(ticket);
        });
    });
}

} // namespace fairway::daemon
