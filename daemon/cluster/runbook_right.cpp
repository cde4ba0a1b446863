#include "daemon/cluster/runbook_right.hpp"

#include "daemon/json/serialize.hpp"
#include "daemon/json/shared_records.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>
#include <charconv>

namespace fairway::daemon {

using namespace policies;

namespace {

const std::string records = RunbookRight::key_prefix;
/// Beside the records, so that one answer has both. No service has such a name.
const std::string token_key = records + ".token";

std::uint64_t number_in(const std::string& text) {
    std::uint64_t n = 0;
    std::from_chars(text.data(), text.data() + text.size(), n);
    return n;
}

/// The steady clock stops while a machine is suspended, and the wall clock does not. A wall clock that is set
/// forward costs one more question.
Duration elapsed(Now since, Now now) {
    return std::max<Duration>(now.mono - since.mono, now.wall - since.wall);
}

} // namespace

void RunbookRight::hear_of(std::uint64_t token) {
    if (token <= token_) return;
    token_ = token;
    callbacks_.raised(token);
}

void RunbookRight::run(const Hook& hook, const Service& service, const HookRequest& request, Done done) {
    const bool harmless = request.step == Hook::Step::preflight; // it must not keep a failover from its hooks
    if (!callbacks_.store() || harmless) return runner_.run(hook, service, request, std::move(done));
    auto wish = std::make_shared<Wish>();
    wish->hook = hook;
    wish->service = service;
    wish->request = request;
    wish->done = std::move(done);
    for (const std::string& name : callbacks_.locks(request.service)) wish->keys.push_back(records + name);
    wish->begun = loop_.now().mono;
    waiting_.insert(wish);
    if (!request.alone) return ask(wish);
    hear_of(token_ + 1); // a person has said that nobody else is at work
    wish->token = token_;
    begin(wish);
}

const RunbookRight::Seen& RunbookRight::observe(const std::string& key, const SharedStore::Entry& entry) {
    Seen& seen = seen_[key];
    if (seen.changed != entry.changed || seen.value != entry.value)
        seen = {entry.changed, loop_.now().mono, entry.value, runbook_record(entry.value)};
    if (seen.record) hear_of(seen.record->token);
    return seen;
}

bool RunbookRight::needs(const std::string& key) const {
    const auto has_key = [&](const WishPtr& wish) { return std::ranges::count(wish->keys, key) > 0; };
    return std::ranges::any_of(waiting_, has_key) || std::ranges::any_of(running_, has_key);
}

std::vector<HeldLock> RunbookRight::review(const std::map<std::string, SharedStore::Entry>& locks,
                                           const Model& model) {
    constexpr std::size_t most_releases = 100; // etcd takes 128 operations in a transaction
    const Instant now = loop_.now().mono;
    std::vector<HeldLock> held;
    std::vector<SharedStore::Write> releases;
    for (const auto& [key, entry] : locks) {
        if (key == token_key) continue;
        const Seen& seen = observe(key, entry);
        if (!seen.record || !seen.record->runs || (seen.record->process == process_ && needs(key))) continue;
        RunbookRecord record = *seen.record;
        const Duration left = may_run_for(record, process_, now - seen.since);
        if (left > Duration{}) {
            if (std::ranges::none_of(held, [&](const HeldLock& h) { return h.holder.token == record.token; }))
                held.push_back({record, now + left});
            if (!ended_with_predecessor(record, {process_, stored_token_, now - started_}, model)) continue;
        }
        record.runs = false;
        if (releases.size() < most_releases) releases.push_back({key, shared_json(record), entry.changed});
    }
    if (SharedStore* store = callbacks_.store(); store && !releases.empty())
        store->write(std::move(releases), [](const SharedStore::Answer&) {});
    return held;
}

/// Of the question that is put now.
unsigned RunbookRight::next_turn(const WishPtr& wish) {
    wish->timer = loop_.after(answers_within, [this, weak = std::weak_ptr(wish)] {
        const WishPtr mine = weak.lock();
        ++mine->turn;
        not_answered(mine, "no answer within " + to_string(answers_within));
    });
    return ++wish->turn;
}

/// The records come first: they may show that the switch has ended, or was overtaken.
void RunbookRight::ask(const WishPtr& wish) {
    if (!callbacks_.store()) return refuse(wish, "a reload has removed etcd from the configuration");
    const unsigned turn = next_turn(wish);
    callbacks_.refresh([this, wish, turn, alive = std::weak_ptr(alive_)](const std::string& problem) {
        if (alive.lock() && turn == wish->turn)
            problem.empty() ? read_locks(wish) : not_answered(wish, problem);
    });
}

void RunbookRight::read_locks(const WishPtr& wish) {
    SharedStore* store = callbacks_.store();
    if (!store) return refuse(wish, "a reload has removed etcd from the configuration");
    store->read(records, 0,
                [this, wish, turn = next_turn(wish),
                 alive = std::weak_ptr(alive_)](const SharedStore::Answer& answer) {
                    if (alive.lock() && turn == wish->turn) judge(wish, answer);
                });
}

void RunbookRight::judge(const WishPtr& wish, const SharedStore::Answer& answer) {
    if (!answer.problem.empty()) return not_answered(wish, answer.problem);
    const auto entry = [&](const std::string& key) {
        const auto found = std::ranges::find(answer.entries, key, &SharedStore::Entry::key);
        return found == answer.entries.end() ? SharedStore::Entry{} : *found;
    };
    const Instant now = loop_.now().mono;
    hear_of(number_in(entry(token_key).value));
    std::vector<SharedStore::Write> writes;
    Duration wait{};
    for (const std::string& key : wish->keys) {
        const SharedStore::Entry there = entry(key);
        const Seen& seen = observe(key, there);
        const auto& record = seen.record;
        wait = std::max(wait, may_run_for(record, process_, now - seen.since));
        const std::uint64_t foreign = record && record->process != process_ ? there.changed : 0;
        wish->contended |= wish->found.try_emplace(key, foreign).first->second != foreign && foreign != 0;
        writes.push_back({key, "", there.changed});
    }
    wish->contended |= wait > Duration{};
    if (!callbacks_.wanted(wish->request)) return hand_back(wish);
    if (wait > Duration{}) return again(wish, std::min<Duration>(wait, 1s));
    // A store that refuses writes is tried until it takes one, or the engine would ask again for ever.
    if (wish->contended || (is_late(*wish) && !wish->not_written)) return hand_back(wish);
    writes.push_back({token_key, "", entry(token_key).changed});
    take(wish, std::move(writes));
}

/// `writes` has the locks, and last the token, each with its revision.
void RunbookRight::take(const WishPtr& wish, std::vector<SharedStore::Write> writes) {
    const std::uint64_t token = token_ + 1;
    const std::string mine = shared_json(RunbookRecord{.node = callbacks_.node(),
                                                       .process = process_,
                                                       .switch_id = wish->request.switch_id,
                                                       .step = std::string(step_name(wish->request.step)),
                                                       .token = token,
                                                       .limit = wish->hook.timeout,
                                                       .runs = true,
                                                       .service = wish->request.service});
    for (SharedStore::Write& w : writes) w.value = w.key == token_key ? std::to_string(token) : mine;
    wish->asked = loop_.now();
    callbacks_.store()->write(std::move(writes),
                              [this, wish, token, turn = next_turn(wish),
                               alive = std::weak_ptr(alive_)](const SharedStore::Answer& answer) {
                                  if (!alive.lock() || turn != wish->turn) return;
                                  if (!answer.problem.empty()) {
                                      wish->not_written = true;
                                      if (callbacks_.not_written) callbacks_.not_written(answer.problem);
                                      return not_answered(wish, answer.problem);
                                  }
                                  if (!answer.written) return again(wish, 50ms); // another one was faster
                                  hear_of(token);
                                  wish->token = token;
                                  if (elapsed(wish->asked, loop_.now()) > policies::lock_valid_for)
                                      return again(wish, 50ms);
                                  if (wish->not_written && is_late(*wish)) return hand_back(wish);
                                  begin(wish);
                              });
}

void RunbookRight::begin(const WishPtr& wish) {
    wish->timer.reset();
    waiting_.erase(wish);
    running_.insert(wish);
    HookRequest request = wish->request;
    request.token = wish->token;
    runner_.run(wish->hook, wish->service, request,
                [this, wish, alive = std::weak_ptr(alive_)](HookResult result) {
                    if (alive.lock()) {
                        running_.erase(wish);
                        give_back(*wish);
                    }
                    wish->done(std::move(result));
                });
}

/// Others need not wait then until the hook's limit is over. If this is lost, review() repeats it.
void RunbookRight::give_back(const Wish& wish) {
    SharedStore* store = callbacks_.store();
    if (wish.token == 0 || wish.request.alone || !store) return;
    store->read(records, 0,
                [this, token = wish.token, alive = std::weak_ptr(alive_)](const SharedStore::Answer& answer) {
                    SharedStore* there = alive.lock() ? callbacks_.store() : nullptr;
                    std::vector<SharedStore::Write> writes;
                    for (const SharedStore::Entry& e : answer.entries) {
                        auto stands = there ? runbook_record(e.value) : std::nullopt;
                        if (!stands || stands->process != process_ || stands->token != token) continue;
                        stands->runs = false;
                        writes.push_back({e.key, shared_json(*stands), e.changed});
                    }
                    if (!writes.empty()) there->write(std::move(writes), [](const SharedStore::Answer&) {});
                });
}

void RunbookRight::again(const WishPtr& wish, Duration after) {
    wish->timer = loop_.after(after, [this, weak = std::weak_ptr(wish)] { ask(weak.lock()); });
}

void RunbookRight::not_answered(const WishPtr& wish, const std::string& why) {
    if (loop_.now().mono - wish->begun < tries_for) return again(wish, tries_again_after);
    refuse(wish, "etcd does not respond (" + why + "): another name server may be running a hook");
}

bool RunbookRight::is_late(const Wish& wish) const {
    return wish.request.judged && elapsed(*wish.request.judged, loop_.now()) > policies::reason_lasts;
}

/// The pause lets a node that has stood still notice that it has lost the others.
void RunbookRight::hand_back(const WishPtr& wish) {
    give_back(*wish);
    wish->late = true;
    wish->timer = loop_.after(
        250ms, [this, weak = std::weak_ptr(wish)] { refuse(weak.lock(), "the lock was acquired too late"); });
}

void RunbookRight::refuse(const WishPtr& wish, std::string detail) {
    wish->timer.reset();
    waiting_.erase(wish);
    const HookRequest& r = wish->request;
    wish->done({.service = r.service,
                .switch_id = r.switch_id,
                .step = r.step,
                .detail = std::move(detail),
                .barred = true,
                .late = wish->late,
                .first_fence = r.first_fence});
}

} // namespace fairway::daemon
