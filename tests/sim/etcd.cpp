#include "tests/sim/etcd.hpp"

#include <algorithm>

namespace fairway::sim {

std::string SimEtcd::value(const std::string& key) const {
    const auto found = now_.all.find(key);
    return found == now_.all.end() ? "" : found->second.text;
}

bool SimEtcd::member_answers(const std::string& member, const std::string& site) const {
    const auto reached = [&](const std::string& from, const std::string& to) {
        return world_.site(to).alive && !crashed.contains(to) && world_.connected(from, to);
    };
    const auto peers =
        std::ranges::count_if(sites_, [&](const std::string& other) { return reached(member, other); });
    return !stopped && reached(site, member) && 2 * static_cast<std::size_t>(peers) > sites_.size();
}

bool SimEtcd::answers(const std::string& site) const {
    return std::ranges::any_of(sites_,
                               [&](const std::string& member) { return member_answers(member, site); });
}

void SimSharedStore::check_members(std::function<void(Failing)> done) {
    Failing failing;
    for (std::size_t m = 0; m < std::min(endpoints_.size(), etcd_.sites_.size()); ++m)
        if (cut || !etcd_.member_answers(etcd_.sites_[m], site_)) failing[endpoints_[m]] = "timeout";
    check_ = loop_.after(failing.empty() ? Duration(10ms) : patience,
                         [done = std::move(done), failing] { done(failing); });
}

Duration SimSharedStore::queue_for(Duration lasts) {
    if (etcd_.round_trip == Duration{}) return {};
    Moment& free_at = *std::ranges::min_element(busy_until_);
    const Duration wait = std::max<Duration>(free_at - loop_.world_now(), {});
    free_at = loop_.world_now() + wait + lasts;
    return wait;
}

void SimSharedStore::call(std::function<void(Answer&)> act, Done done) {
    const std::uint64_t number = ++last_;
    const auto end = [this, number, done = std::move(done)](const Answer& answer) {
        const auto spent = std::move(calls_.at(number)); // alive until we are done: it is what called us
        calls_.erase(number);
        done(answer);
    };
    if (cut || !etcd_.answers(site_)) {
        calls_[number] = loop_.after(patience, [end] { end({.problem = "no member of the etcd answers"}); });
        return;
    }
    if (loop_.world_now() < etcd_.elects_until) {
        if (Answer lost; etcd_.random_.chance(0.5)) act(lost);
        calls_[number] = loop_.after(patience, [end] { end({.problem = "etcdserver: leader changed"}); });
        return;
    }
    const Duration way = etcd_.random_.between(1ms, 15ms) + etcd_.round_trip;
    const Duration arrives = queue_for(2 * way) + way;
    calls_[number] = loop_.after(arrives, [this, number, act = std::move(act), end, way] {
        const auto spent = std::move(calls_.at(number));
        Answer answer{.revision = etcd_.now_.revision, .history = std::to_string(etcd_.history_)};
        act(answer);
        answer.revision = etcd_.now_.revision;
        calls_[number] = loop_.after(way, [end, answer] { end(answer); });
    });
}

void SimSharedStore::read(std::string prefix, std::uint64_t after, Done done) {
    call(
        [this, prefix = std::move(prefix), after](Answer& answer) {
            for (const auto& [key, value] : etcd_.now_.all)
                if (key.starts_with(prefix) && value.changed > after)
                    answer.entries.push_back({key, value.text, value.changed});
        },
        std::move(done));
}

void SimSharedStore::write(std::vector<Write> all, Done done) {
    call(
        [this, all = std::move(all)](Answer& answer) {
            if (etcd_.full) {
                answer.problem = "etcdserver: mvcc: database space exceeded";
                return;
            }
            std::set<std::string> keys;
            for (const Write& w : all) keys.insert(w.key);
            if (all.size() > 128 || keys.size() < all.size()) {
                answer.problem = "etcdserver: too many operations or a duplicate key in txn request";
                return;
            }
            auto& [entries, revision] = etcd_.now_;
            for (const Write& w : all) {
                const auto there = entries.find(w.key);
                if ((there == entries.end() ? 0 : there->second.changed) != w.stood) return;
            }
            ++revision;
            for (const Write& w : all) {
                if (w.value.empty()) entries.erase(w.key);
                else entries[w.key] = {w.value, revision};
            }
            answer.written = true;
            written = loop_.world_now();
        },
        std::move(done));
}

} // namespace fairway::sim
