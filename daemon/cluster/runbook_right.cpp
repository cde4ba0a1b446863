#include "daemon/cluster/runbook_right.hpp"

#include "daemon/json/serialize.hpp"
#include "daemon/json/shared_records.hpp"

#include <algorithm>
#include <charconv>

namespace fairway::daemon {

using namespace policies;

namespace {

const std::string records = "runbook/";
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
    wish->key = records + callbacks_.database(request.service);
    wish->begun = loop_.now().mono;
    waiting_.insert(wish);
    if (!request.alone) return ask(wish);
    hear_of(token_ + 1); // a person has said that nobody else is at work
    wish->token = token_;
    begin(wish);
}

/// Of the question that is put now.
unsigned RunbookRight::next_turn(const WishPtr& wish) {
    wish->timer = loop_.after(answers_within, [this, weak = std::weak_ptr(wish)] {
        const WishPtr mine = weak.lock();
        const auto spent = std::move(mine->timer); // alive until we are done: it is what called us
        ++mine->turn;
        not_answered(mine, "no answer within " + to_string(answers_within));
    });
    return ++wish->turn;
}

void RunbookRight::ask(const WishPtr& wish) {
    SharedStore* store = callbacks_.store();
    if (!store) return refuse(wish, "a reload has taken the shared records away", "");
    store->read(records, 0,
                [this, wish, turn = next_turn(wish),
                 alive = std::weak_ptr(alive_)](const SharedStore::Answer& answer) {
                    if (alive.lock() && turn == wish->turn) judge(wish, answer);
                });
}

void RunbookRight::judge(const WishPtr& wish, const SharedStore::Answer& answer) {
    if (!answer.problem.empty()) return not_answered(wish, answer.problem);
    std::uint64_t record_stood = 0, token_stood = 0;
    std::optional<RunbookRecord> record;
    for (const SharedStore::Entry& e : answer.entries) {
        if (e.key == token_key) {
            token_stood = e.changed;
            hear_of(number_in(e.value));
        }
        if (e.key != wish->key) continue;
        record_stood = e.changed;
        record = runbook_record(e.value);
        if (record) hear_of(record->token);
    }
    const Instant now = loop_.now().mono;
    Seen& seen = seen_[wish->key];
    if (seen.changed != record_stood) seen = {record_stood, now};
    const Duration wait = may_run_for(record, process_, now - seen.since);
    // A store that refuses writes is tried until it takes one, or the engine would ask again for ever.
    if (wait == Duration{} && is_late(*wish) && !wish->not_written) return hand_back(wish);
    if (wait == Duration{}) return take(wish, record_stood, token_stood);
    if (record->node != callbacks_.node() && callbacks_.heard(record->node))
        return refuse(wish,
                      record->node + " runs the " + record->step + " hook of switch " + record->switch_id,
                      record->node);
    again(wish, std::min<Duration>(wait, 1s));
}

void RunbookRight::take(const WishPtr& wish, std::uint64_t record_stood, std::uint64_t token_stood) {
    SharedStore* store = callbacks_.store();
    if (!store) return refuse(wish, "a reload has taken the shared records away", "");
    const std::uint64_t token = token_ + 1;
    const RunbookRecord mine{.node = callbacks_.node(),
                             .process = process_,
                             .switch_id = wish->request.switch_id,
                             .step = std::string(step_name(wish->request.step)),
                             .token = token,
                             .limit = wish->hook.timeout,
                             .runs = true};
    wish->asked = loop_.now();
    store->write(
        {{wish->key, shared_json(mine), record_stood}, {token_key, std::to_string(token), token_stood}},
        [this, wish, mine, turn = next_turn(wish),
         alive = std::weak_ptr(alive_)](const SharedStore::Answer& answer) {
            if (!alive.lock() || turn != wish->turn) return;
            if (!answer.problem.empty()) {
                wish->not_written = true;
                if (callbacks_.not_written) callbacks_.not_written(answer.problem);
                return not_answered(wish, answer.problem);
            }
            if (!answer.written) return again(wish, 50ms); // another one was faster
            hear_of(mine.token);
            wish->token = mine.token;
            ours_[wish->key] = mine;
            if (elapsed(wish->asked, loop_.now()) > valid_for) return again(wish, 50ms);
            if (wish->not_written && is_late(*wish)) return give_back(wish->key), hand_back(wish);
            begin(wish);
        });
}

void RunbookRight::begin(const WishPtr& wish) {
    wish->timer.reset();
    waiting_.erase(wish);
    HookRequest request = wish->request;
    request.token = wish->token;
    runner_.run(wish->hook, wish->service, request,
                [this, wish, alive = std::weak_ptr(alive_)](HookResult result) {
                    if (alive.lock()) give_back(wish->key);
                    wish->done(std::move(result));
                });
}

/// Others need not wait then until the hook's limit is over. If this is lost, they do.
void RunbookRight::give_back(const std::string& key) {
    const auto mine = ours_.find(key);
    SharedStore* store = callbacks_.store();
    if (mine == ours_.end() || !store) return;
    store->read(
        key, 0,
        [this, key, ended = mine->second,
         alive = std::weak_ptr(alive_)](const SharedStore::Answer& answer) mutable {
            SharedStore* there = alive.lock() ? callbacks_.store() : nullptr;
            if (!there || !answer.problem.empty()) return;
            for (const SharedStore::Entry& e : answer.entries) {
                const auto stands = e.key == key ? runbook_record(e.value) : std::nullopt;
                if (!stands || stands->process != process_ || stands->token != ended.token) continue;
                ended.runs = false;
                there->write({{key, shared_json(ended), e.changed}}, [](const SharedStore::Answer&) {});
            }
        });
}

void RunbookRight::again(const WishPtr& wish, Duration after) {
    wish->timer = loop_.after(after, [this, weak = std::weak_ptr(wish)] {
        const WishPtr mine = weak.lock();
        const auto spent = std::move(mine->timer); // alive until we are done: it is what called us
        ask(mine);
    });
}

void RunbookRight::not_answered(const WishPtr& wish, const std::string& why) {
    if (loop_.now().mono - wish->begun < tries_for) return again(wish, tries_again_after);
    refuse(wish, "the shared records do not answer (" + why + "): another name server may be at work", "");
}

bool RunbookRight::is_late(const Wish& wish) const {
    return wish.request.judged && elapsed(*wish.request.judged, loop_.now()) > reason_lasts;
}

/// The pause lets a node that has stood still notice that it has lost the others.
void RunbookRight::hand_back(const WishPtr& wish) {
    wish->late = true;
    wish->timer = loop_.after(250ms, [this, weak = std::weak_ptr(wish)] {
        const WishPtr mine = weak.lock();
        const auto spent = std::move(mine->timer); // alive until we are done: it is what called us
        refuse(mine, "the right to run it came late", "");
    });
}

void RunbookRight::refuse(const WishPtr& wish, std::string detail, std::string by) {
    wish->timer.reset();
    waiting_.erase(wish);
    const HookRequest& r = wish->request;
    wish->done({.service = r.service,
                .switch_id = r.switch_id,
                .step = r.step,
                .detail = std::move(detail),
                .barred = true,
                .by = std::move(by),
                .late = wish->late,
                .first_fence = r.first_fence});
}

} // namespace fairway::daemon
