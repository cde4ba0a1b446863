#include "tests/sim/store.hpp"

#include "daemon/json/serialize.hpp"
#include "policies/engine/engine.hpp"
#include "policies/service/lasting.hpp"

#include <algorithm>
#include <set>
#include <stdexcept>

namespace fairway::sim {

namespace {

template<class T> std::vector<std::string> texts(const std::vector<T>& records) {
    std::vector<std::string> all;
    for (const T& r : records) all.push_back(daemon::to_json(r));
    return all;
}

/// A record that cannot be read back is a fault of the format: it ends the story.
template<class T> T read(std::optional<T> (*from)(std::string_view), const std::string& text) {
    auto record = from(text);
    if (!record) throw std::logic_error("a record cannot be read back: " + text);
    return std::move(*record);
}

/// The cost of a check grows with the services, and the larger scenarios are about that cost.
constexpr std::size_t most_audited = 16;

/// The paths of the fields that differ, such as " .answer.reason".
std::string differences(const policies::Stored& a, const policies::Stored& b, const std::string& path) {
    using policies::Stored;
    // The progress of a hook is in the record for other nodes. A restart ends the hook.
    if (policies::Packed(a) == policies::Packed(b) || path == ".running.progress_text") return {};
    const auto *fields = std::get_if<Stored::Fields>(&a.value),
               *others = std::get_if<Stored::Fields>(&b.value);
    const auto *left = std::get_if<Stored::List>(&a.value), *right = std::get_if<Stored::List>(&b.value);
    std::string found;
    if (fields && others &&
        std::ranges::equal(*fields, *others, {}, &Stored::Field::name, &Stored::Field::name)) {
        for (const Stored::Field& field : *fields)
            found += differences(field.value, *b.find(field.name), path + "." + field.name);
    } else if (left && right && left->size() == right->size()) {
        for (std::size_t i = 0; i < left->size(); ++i)
            found += differences((*left)[i], (*right)[i], path + "[]");
    } else found = " " + path;
    return found;
}

} // namespace

void Disk::apply(daemon::StateWrite write) {
    ++writes_;
    for (const auto& name : write.forgotten_services) services_.erase(name);
    for (const auto& key : write.forgotten_members) members_.erase(key);
    for (const auto& s : write.services) services_[s->service] = daemon::to_json(*s);
    for (const auto& m : write.members) members_[m.key] = daemon::to_json(m);
    for (const auto& r : write.learned) learned_[r.network.to_string()] = daemon::to_json(r);
    if (write.overrides) {
        std::set<std::string> keys; // state.db has one of each, and refuses the whole write otherwise
        for (const auto& o : *write.overrides)
            if (!keys.insert(o.ended ? o.id + " " + o.instance : o.id).second)
                throw std::logic_error("an override is stored twice: " + o.id);
        overrides_ = texts(*write.overrides);
    }
    if (write.aliases) aliases_ = texts(*write.aliases);
    if (write.incidents) incidents = *write.incidents;
    if (write.generation) rest_.generation = *write.generation;
    if (write.alive) rest_.alive = *write.alive;
    if (write.token) rest_.token = *write.token;
}

policies::Restored Disk::restored() const {
    auto all = rest_;
    for (const auto& [name, text] : services_) all.services.push_back(read(daemon::service_record, text));
    for (const auto& [key, text] : members_) all.members.push_back(read(daemon::member_record, text));
    for (const auto& [network, text] : learned_) all.learned.push_back(read(daemon::learned_record, text));
    for (const auto& text : overrides_) all.overrides.push_back(read(daemon::override_record, text));
    for (const auto& text : aliases_) all.aliases.push_back(read(daemon::alias_record, text));
    return all;
}

void SimStore::audit(const policies::Engine& engine, std::function<void(const std::string&)> problem) {
    engine_ = &engine;
    problem_ = std::move(problem);
}

void SimStore::check_records(const daemon::StateWrite& write) {
    for (const auto& name : write.forgotten_services) written_.erase(name);
    for (const auto& record : write.services)
        if (Written& last = written_[record->service]; last.record != record) last = {record, loop_.now()};
    if (!engine_ || engine_->model().services.size() > most_audited) return;
    for (ServiceIndex s = 0; s < engine_->model().services.size(); ++s) {
        const auto written = written_.find(engine_->model().services[s].title());
        if (written == written_.end()) continue;
        const policies::StoredService current = engine_->record(s, written->second.at);
        if (current.packed == written->second.record->packed) continue;
        // A service that has returned keeps this remnant until its state changes.
        if (policies::is_only_database(written->second.record->fields())) continue;
        const std::string changed = differences(written->second.record->fields(), current.fields(), "");
        if (changed.empty()) continue;
        problem_("the record of " + current.service + " has changed, and was not stored:" + changed);
        written_.erase(written);
    }
}

void SimStore::write(daemon::StateWrite write, Done done) {
    check_records(write);
    waiting_.push_back({std::move(write), std::move(done)});
    if (!timer_) timer_ = loop_.after(disk_.latency, [this] { end_first(); });
}

void SimStore::end_first() {
    auto spent = std::move(timer_);
    if (disk_.hangs) {
        timer_ = loop_.after(100ms, [this] { end_first(); });
        return;
    }
    auto [write, done] = std::move(waiting_.front());
    waiting_.pop_front();
    if (!waiting_.empty()) timer_ = loop_.after(disk_.latency, [this] { end_first(); });
    disk_.behind = !disk_.failure.empty() || (disk_.behind && !write.overrides);
    if (disk_.failure.empty()) disk_.apply(std::move(write));
    done(disk_.failure);
}

} // namespace fairway::sim
