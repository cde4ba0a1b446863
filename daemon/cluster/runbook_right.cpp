#include "daemon/cluster/runbook_right.hpp"

#include "daemon/json/serialize.hpp"
#include "daemon/json/shared_records.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>
#include <utility>

namespace fairway::daemon {

using namespace policies;

namespace {

const std::string records = RunbookRight::key_prefix;
/// etcd takes 128 operations in a transaction.
constexpr std::size_t most_lock_writes = 100;

SharedStore::Entry lock_at(const std::map<std::string, SharedStore::Entry>& locks, const std::string& key) {
    const auto found = locks.find(key);
    return found == locks.end() ? SharedStore::Entry{} : found->second;
}

SharedStore::Write release_of(RunbookRecord record, const SharedStore::Entry& entry) {
    record.runs = false;
    return {entry.key, shared_json(record), entry.changed};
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

/// A lock passes straight from one hook to the next. A hook that waits for another process keeps none, or two
/// processes could wait for each other.
std::set<std::string> RunbookRight::needed_keys() const {
    std::set<std::string> keys;
    for (const WishPtr& wish : running_) keys.insert(wish->keys.begin(), wish->keys.end());
    for (const WishPtr& wish : waiting_)
        if (!wish->contended && !wish->late) keys.insert(wish->keys.begin(), wish->keys.end());
    return keys;
}

std::vector<HeldLock> RunbookRight::review(const std::map<std::string, SharedStore::Entry>& locks,
                                           const Model& model) {
    const Instant now = loop_.now().mono;
    const std::set<std::string> needed = needed_keys();
    std::vector<HeldLock> held;
    std::set<std::pair<std::string, std::uint64_t>> hooks; // Two processes may use one token.
    std::vector<SharedStore::Write> releases;
    for (const auto& [key, entry] : locks) {
        const Seen& seen = observe(key, entry);
        if (!seen.record || !seen.record->runs) continue;
        const RunbookRecord& record = *seen.record;
        if (record.process == process_) {
            owes_release_ |= !needed.contains(key);
            continue;
        }
        const Duration left = may_run_for(record, process_, now - seen.since);
        if (left > Duration{}) {
            if (hooks.emplace(record.process, record.token).second) held.push_back({record, now + left});
            if (!ended_with_predecessor(record, {process_, stored_token_, now - started_}, model)) continue;
        }
        if (releases.size() < most_lock_writes) releases.push_back(release_of(record, entry));
    }
    if (SharedStore* store = callbacks_.store(); store && !releases.empty())
        store->write(std::move(releases), [](const SharedStore::Answer&) {});
    start_round();
    return held;
}

void RunbookRight::ask(const WishPtr& wish) {
    queued_.push_back(wish);
    start_round();
}

/// Others need not wait then until the hook's limit is over. If this is lost, review() repeats it.
void RunbookRight::release_unneeded() {
    owes_release_ = true;
    start_round();
}

/// Wraps the callback of a request, so that it is dropped when its round has timed out.
template<class F> auto RunbookRight::in_round(F on_answer) {
    round_->timeout =
        loop_.after(answers_within, [this] { fail_round("no answer within " + to_string(answers_within)); });
    return [round = std::weak_ptr(round_), on_answer = std::move(on_answer)](const auto& answer) {
        if (!round.expired()) on_answer(answer);
    };
}

/// The records come first: they may show that a switch has ended, or was overtaken.
void RunbookRight::start_round() {
    if (round_ || (queued_.empty() && !owes_release_)) return;
    owes_release_ = false;
    round_ = std::make_shared<Round>(Round{.undecided = std::exchange(queued_, {})});
    if (round_->undecided.empty() || !callbacks_.store()) return read_locks();
    callbacks_.refresh(in_round(
        [this](const std::string& problem) { problem.empty() ? read_locks() : fail_round(problem); }));
}

void RunbookRight::read_locks() {
    if (SharedStore* store = callbacks_.store())
        return store->read(records, 0,
                           in_round([this](const SharedStore::Answer& answer) { judge_all(answer); }));
    for (const WishPtr& wish : round_->undecided)
        refuse(wish, "a reload has removed etcd from the configuration");
    end_round();
}

void RunbookRight::judge_all(const SharedStore::Answer& answer) {
    if (!answer.problem.empty()) return fail_round(answer.problem);
    Entries locks;
    for (const SharedStore::Entry& entry : answer.entries) {
        observe(entry.key, entry);
        locks.emplace(entry.key, entry);
    }
    std::set<std::string> claimed; // etcd refuses a transaction that writes a key twice.
    const auto is_claimed = [&](const std::string& key) { return claimed.contains(key); };
    for (const WishPtr& wish : std::exchange(round_->undecided, {})) {
        if (std::ranges::any_of(wish->keys, is_claimed)) queued_.push_back(wish);
        else if (may_take(wish, locks)) {
            claimed.insert(wish->keys.begin(), wish->keys.end());
            round_->undecided.push_back(wish);
        }
    }
    std::vector<Transaction> takes, releases;
    add_takes(takes, round_->undecided, locks);
    add_releases(releases, locks);
    round_->transactions = takes.size() + releases.size();
    if (round_->transactions == 0) return end_round();
    for (Transaction& transaction : takes) commit(std::move(transaction));
    for (Transaction& transaction : releases) commit(std::move(transaction));
}

/// If not, the hook waits for a later round or is handed back.
bool RunbookRight::may_take(const WishPtr& wish, const Entries& locks) {
    const Instant now = loop_.now().mono;
    Duration wait{};
    for (const std::string& key : wish->keys) {
        const SharedStore::Entry there = lock_at(locks, key);
        const Seen& seen = observe(key, there);
        const auto& record = seen.record;
        wait = std::max(wait, may_run_for(record, process_, now - seen.since));
        const std::uint64_t foreign = record && record->process != process_ ? there.changed : 0;
        wish->contended |= wish->found.try_emplace(key, foreign).first->second != foreign && foreign != 0;
    }
    wish->contended |= wait > Duration{};
    const bool wanted = callbacks_.wanted(wish->request);
    if (wanted && wait > Duration{}) again(wish, std::min<Duration>(wait, 1s));
    // A store that refuses writes is tried until it takes one, or the engine would ask again for ever.
    else if (!wanted || wish->contended || (is_late(*wish) && !wish->not_written)) hand_back(wish);
    else return true;
    return false;
}

/// All locks of one hook are in one transaction. Its token is above those of their records, which
/// judge_all() has observed, and the transaction fails if one of them has changed since.
void RunbookRight::add_takes(std::vector<Transaction>& all, const Wishes& wishes, const Entries& locks) {
    std::uint64_t token = token_;
    for (const WishPtr& wish : wishes) {
        if (all.empty() || all.back().writes.size() + wish->keys.size() > most_lock_writes)
            all.emplace_back();
        const std::string mine = shared_json(RunbookRecord{.node = callbacks_.node(),
                                                           .process = process_,
                                                           .switch_id = wish->request.switch_id,
                                                           .step = std::string(step_name(wish->request.step)),
                                                           .token = ++token,
                                                           .limit = wish->hook.timeout,
                                                           .runs = true,
                                                           .service = wish->request.service});
        for (const std::string& key : wish->keys)
            all.back().writes.push_back({key, mine, lock_at(locks, key).changed});
        all.back().tokens.emplace_back(wish, token);
    }
}

void RunbookRight::add_releases(std::vector<Transaction>& all, const Entries& locks) {
    owes_release_ = false;
    const std::set<std::string> needed = needed_keys();
    for (const auto& [key, entry] : locks) {
        const auto& record = seen_.at(key).record;
        if (!record || !record->runs || record->process != process_ || needed.contains(key)) continue;
        if (all.empty() || all.back().writes.size() == most_lock_writes) all.emplace_back();
        all.back().writes.push_back(release_of(*record, entry));
    }
}

void RunbookRight::commit(Transaction transaction) {
    auto on_answer = [this, tokens = std::move(transaction.tokens),
                      asked = loop_.now()](const SharedStore::Answer& answer) {
        if (!tokens.empty() && !answer.problem.empty() && callbacks_.not_written)
            callbacks_.not_written(answer.problem);
        if (!tokens.empty() && answer.written) hear_of(tokens.back().second);
        for (const auto& [wish, token] : tokens) taken(wish, token, asked, answer);
        if (--round_->transactions == 0) end_round();
    };
    callbacks_.store()->write(std::move(transaction.writes), in_round(std::move(on_answer)));
}

void RunbookRight::taken(const WishPtr& wish, std::uint64_t token, Now asked,
                         const SharedStore::Answer& answer) {
    std::erase(round_->undecided, wish);
    if (!answer.problem.empty()) {
        wish->not_written = true;
        return not_answered(wish, answer.problem);
    }
    // Another node was faster, or this one has stood still.
    if (!answer.written || elapsed(asked, loop_.now()) > policies::lock_valid_for) return again(wish, 50ms);
    if (wish->not_written && is_late(*wish)) return hand_back(wish);
    wish->token = token;
    begin(wish);
}

void RunbookRight::fail_round(const std::string& why) {
    for (const WishPtr& wish : round_->undecided) not_answered(wish, why);
    end_round();
}

void RunbookRight::end_round() {
    round_.reset();
    start_round();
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
                        if (!wish->request.alone) release_unneeded();
                    }
                    wish->done(std::move(result));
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
    wish->late = true;
    release_unneeded();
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
