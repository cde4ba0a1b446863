#include "probes/name_watch.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace fairway::probes {

namespace {

constexpr Duration shortest_wait = 5s; // a TTL of 0 must not mean a stream of queries; also after a failure
constexpr Duration longest_wait = 1h;  // a TTL of a week must not outlive a move by a week
/// For the other family, once one has been answered: some servers never answer AAAA, which takes seconds to
/// find out, and a service would meanwhile begin elsewhere.
constexpr Duration patience = 1s;

NameObservation seen_of(const std::string& name, const Resolution& v4, const Resolution& v6, Instant at) {
    NameObservation seen{.name = name, .v4 = v4.answered, .v6 = v6.answered, .at = at};
    for (const Resolution* r : {&v4, &v6}) {
        if (!r->addresses.empty()) seen.ttl = seen.addresses.empty() ? r->ttl : std::min(seen.ttl, r->ttl);
        seen.addresses.insert(seen.addresses.end(), r->addresses.begin(), r->addresses.end());
        if (!r->answered) seen.error = r->error;
    }
    if (seen.addresses.empty() && seen.error.empty()) seen.error = v4.error;
    std::sort(seen.addresses.begin(), seen.addresses.end());
    return seen;
}

} // namespace

/// What was heard of a name so far.
struct NameWatch::Heard {
    explicit Heard(Loop& loop) : bell(loop) {}
    std::optional<Resolution> v4, v6;
    Alarm bell; ///< rings at each answer
    bool all() const { return v4 && v6; }
    /// Of a family that has not been heard of nothing is told.
    NameObservation told(const std::string& name, Instant at) const {
        return seen_of(name, v4.value_or(Resolution{}), v6.value_or(Resolution{}), at);
    }
};

Task<void> NameWatch::ask(std::string name, Family family, Heard& heard) {
    Task<Resolution> asking = resolve_(std::move(name), family);
    Resolution answer = co_await asking;
    (family == Family::v4 ? heard.v4 : heard.v6) = std::move(answer);
    heard.bell.ring();
}

Task<void> NameWatch::follow(std::string name) {
    for (bool denied = false;;) {
        const unsigned denials_before = denials_;
        Heard heard(loop_);
        TaskGroup asking(loop_);
        asking.spawn(ask(name, Family::v4, heard));
        asking.spawn(ask(name, Family::v6, heard));
        while (!heard.v4 && !heard.v6) co_await heard.bell.until(loop_.now().mono + longest_wait);
        const Instant late = loop_.now().mono + patience;
        while (!heard.all() && loop_.now().mono < late) co_await heard.bell.until(late);
        if (!heard.all()) {
            if (NameObservation half = heard.told(name, loop_.now().mono); !half.addresses.empty())
                sink_(std::move(half));
            while (!heard.all()) co_await heard.bell.until(loop_.now().mono + longest_wait);
        }
        NameObservation seen = heard.told(name, loop_.now().mono);
        const bool failed = seen.addresses.empty() || !seen.error.empty();
        const Duration wait = failed ? shortest_wait : std::clamp(seen.ttl, shortest_wait, longest_wait);
        const bool was_denied = std::exchange(denied, seen.addresses.empty() && seen.v4 && seen.v6);
        if (denied && !was_denied) ++denials_;
        sink_(std::move(seen));
        const Instant due = loop_.now().mono + wait;
        do {
            co_await sleep(loop_, std::min(shortest_wait, due - loop_.now().mono));
        } while (denials_ == denials_before && loop_.now().mono < due);
    }
}

void NameWatch::restart() {
    for (auto& [name, task] : followed_) {
        task = std::make_unique<TaskGroup>(loop_);
        task->spawn(follow(name));
    }
}

void NameWatch::follow(const std::vector<std::string>& names) {
    const std::set<std::string> wanted(names.begin(), names.end());
    std::erase_if(followed_, [&](const auto& f) { return !wanted.contains(f.first); });
    for (const std::string& name : wanted) {
        auto& task = followed_[name];
        if (task) continue;
        task = std::make_unique<TaskGroup>(loop_);
        task->spawn(follow(name));
    }
}

} // namespace fairway::probes
