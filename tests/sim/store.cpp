#include "tests/sim/store.hpp"

#include "daemon/json/serialize.hpp"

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

void SimStore::write(daemon::StateWrite write, Done done) {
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
