#include "daemon/cluster/shared_records.hpp"

#include "daemon/cluster/runbook_right.hpp"
#include "daemon/json/serialize.hpp"
#include "daemon/json/shared_records.hpp"
#include "policies/service/database/shared_claim.hpp"

#include <algorithm>
#include <utility>

namespace fairway::daemon {

using namespace policies;

namespace {

const std::string prefix = "record/", override_key = prefix + "override/", latch_key = prefix + "latch/",
                  claim_key = prefix + "primary/", document_key = prefix + "document/",
                  trial_key = prefix + "trial";
constexpr unsigned full_read_every = 10;
constexpr Duration trial_write_every = 30s;
/// A member that is restarted, or an election, raises no alarm.
constexpr Duration members_checked_every = 5s;
constexpr unsigned member_fails_after = 3;
/// An etcd takes 128 operations at a time.
constexpr std::size_t most_writes = 100;
/// It takes 1.5 MiB in a request, in which the gateway counts base64.
constexpr std::size_t most_bytes = 500000;
/// Ends of overrides that are kept in the store. The nodes know those of the last 30 days themselves.
constexpr std::size_t most_ends = 1000;

/// An override that was set further in the future shows a wrong clock. The streams tell its age instead.
constexpr auto clocks_agree_within = 1h;

bool is_over(std::string_view text) {
    const auto there = override_record(text);
    return !there || there->ended;
}

/// A node that was removed from the cluster may still run, and write to etcd.
bool is_of_a_member(const std::string& author, const Engine& engine) {
    return author.empty() || engine.model().cluster.find(author);
}

} // namespace

SharedRecords::SharedRecords(Loop& loop, SharedStore& store, Callbacks callbacks)
    : loop_(loop),
      store_(store),
      callbacks_(std::move(callbacks)),
      follower_(loop, store, prefix, full_read_every, [this](const auto& update) { take(update); }),
      locks_(loop, store, RunbookRight::key_prefix, full_read_every, [this](const auto& update) {
          if (update.problem.empty() && callbacks_.locks) callbacks_.locks(locks_.entries());
      }) {}

void SharedRecords::start() {
    follower_.start([this] { owes_ = true; });
    locks_.poll_soon(); // They need no watch: a hook reads them itself.
    check_members();
}

void SharedRecords::check_members() {
    store_.check_members([this, alive = std::weak_ptr(alive_)](SharedStore::Failing failing) {
        if (!alive.lock()) return;
        std::erase_if(failures_, [&](const auto& member) { return !failing.contains(member.first); });
        std::erase_if(failing,
                      [&](const auto& member) { return ++failures_[member.first] < member_fails_after; });
        check_timer_ = loop_.after(members_checked_every, [this] { check_members(); });
        if (callbacks_.members) callbacks_.members(failing);
    });
}

void SharedRecords::changed() {
    owes_ = true;
    follower_.poll_soon();
}

void SharedRecords::take(const Follower::Update& update) {
    if (!update.problem.empty()) {
        fails_ = true;
        return callbacks_.answers(update.problem);
    }
    if (update.restored && callbacks_.restored) callbacks_.restored();
    RecordSet news;
    const RecordSet ours = update.changed.empty() ? RecordSet{} : callbacks_.engine().records();
    for (const SharedStore::Entry& e : update.changed) {
        if (e.key.starts_with(override_key)) {
            const auto o = override_record(e.value);
            const auto same = [&](const Override& mine) { return mine.instance == o->instance; };
            // Its times are those of another clock: what is known here keeps its own, and may only end.
            const bool plausible = o && o->since < loop_.now().wall + clocks_agree_within;
            if (o && (o->ended || (plausible && std::ranges::none_of(ours.overrides, same))))
                news.overrides.push_back(*o);
        } else if (e.key.starts_with(latch_key)) {
            if (auto latch = shared_latch(e.value);
                latch && is_of_a_member(latch->author, callbacks_.engine()))
                news.latches.push_back(std::move(*latch));
        } else if (e.key.starts_with(claim_key)) {
            if (auto claim = shared_claim(e.value);
                claim && is_of_a_member(claim->author, callbacks_.engine()))
                news.claims.push_back(std::move(*claim));
        } else if (e.key.starts_with(document_key)) {
            if (auto document = shared_document(e.value)) news.documents.push_back(std::move(*document));
        }
    }
    if (!news.empty()) callbacks_.told(news);
    if (!update.full && !news.documents.empty()) locks_.poll_soon(); // A hook may have begun or ended.
    // The engine has the records before it learns that the store answers, because it may act on that.
    if (refuses_.empty() && (std::exchange(fails_, false) || update.first)) callbacks_.answers("");
    if (!refuses_.empty() || loop_.now().mono >= trial_due_) try_to_write();
    if (update.full || owes_ || !update.changed.empty()) write_news();
}

void SharedRecords::not_written(const std::string& why) {
    refuses_ = why;
    fails_ = true;
    callbacks_.answers(why);
}

/// etcd checks the quota and the permissions of a transaction before its condition (applierV3Capped::Txn).
/// This condition never holds, because revision 1 is that of the empty store. So the trials do not fill
/// etcd's history.
void SharedRecords::try_to_write() {
    trial_due_ = loop_.now().mono + trial_write_every;
    store_.write({{trial_key, "written", 1}},
                 [this, alive = std::weak_ptr(alive_)](const SharedStore::Answer& a) {
                     if (!alive.lock()) return;
                     const bool failed_before = std::exchange(trial_failed_, !a.problem.empty());
                     if (!trial_failed_ && !std::exchange(refuses_, "").empty()) follower_.poll_after(0s);
                     else if (trial_failed_ && !failed_before)
                         trial_due_ = {}; // an election may have cost it
                     else if (trial_failed_ && refuses_.empty()) not_written(a.problem);
                 });
}

/// What the store lacks, or has of an earlier day: its higher numbers count everywhere (L27).
void SharedRecords::write_news() {
    std::vector<SharedStore::Write> writes;
    std::size_t bytes = 0;
    const auto full = [&] { return writes.size() >= most_writes || bytes >= most_bytes; };
    const auto text_at = [&](const std::string& key) {
        const SharedStore::Entry* there = follower_.find(key);
        return there ? std::string_view(there->value) : std::string_view();
    };
    const auto put = [&](const std::string& key, const auto& record) {
        const SharedStore::Entry* there = follower_.find(key);
        if (full()) return;
        writes.push_back({key, shared_json(record, there ? there->value : ""), there ? there->changed : 0});
        bytes += writes.back().value.size();
    };
    const auto put_document = [&](const SharedDocument& d) {
        const auto there = shared_document(text_at(document_key + d.key));
        if (!there || d.replaces(*there)) put(document_key + d.key, d);
    };
    const Engine& engine = callbacks_.engine();
    RecordSet ours = engine.records();
    // The names of the datacenters come first, because the other records use them.
    for (const SharedDocument& d : ours.documents)
        if (d.key.starts_with("names/")) put_document(d);
    for (SharedLatch& l : ours.latches) l.author = engine.model().node.name;
    for (SharedClaim& c : ours.claims) c.author = engine.model().node.name;
    for (const Override& o : ours.overrides) {
        const std::string key = override_key + o.instance;
        if (o.unsure) continue;
        if (o.ended && !follower_.find(key)) continue; // nobody can bring it back from there
        if (!follower_.find(key) || (o.ended && !is_over(text_at(key)))) put(key, o);
    }
    for (const SharedLatch& l : ours.latches) {
        const auto there = shared_latch(text_at(latch_key + l.service));
        if (!there || there->moves < l.moves ||
            (there->moves == l.moves && !is_of_a_member(there->author, engine)))
            put(latch_key + l.service, l);
    }
    for (const SharedClaim& c : ours.claims) {
        const auto there = shared_claim(text_at(claim_key + c.service));
        if (!there || supersedes(c, *there) || has_later_marks(c, *there) ||
            (!supersedes(*there, c) && !is_of_a_member(there->author, engine)))
            put(claim_key + c.service, c);
    }
    for (const SharedDocument& d : ours.documents)
        if (!d.key.starts_with("names/")) put_document(d);
    if (writes.empty()) forget_old_ends(writes);
    if (writes.empty()) forget_removed_services(writes);
    owes_ = !writes.empty();
    if (writes.empty()) return;
    const bool more = full();
    store_.write(std::move(writes),
                 [this, more, alive = std::weak_ptr(alive_)](const SharedStore::Answer& a) {
                     if (!alive.lock()) return;
                     if (!a.problem.empty()) not_written(a.problem);
                     else if (more && a.written) follower_.poll_after(100ms);
                 });
}

/// The records of the primaries stay, as they do on disk.
void SharedRecords::forget_removed_services(std::vector<SharedStore::Write>& writes) const {
    const Engine& engine = callbacks_.engine();
    for (const auto& [key, entry] : follower_.entries())
        for (const std::string& kind :
             {latch_key, document_key + "frozen/", document_key + "ends/", document_key + "progress/"})
            if (writes.size() < most_writes && key.starts_with(kind) &&
                engine.is_removed_everywhere(key.substr(kind.size())))
                writes.push_back({key, "", entry.changed});
}

void SharedRecords::forget_old_ends(std::vector<SharedStore::Write>& writes) const {
    std::vector<const SharedStore::Entry*> ends;
    for (const auto& [key, entry] : follower_.entries())
        if (key.starts_with(override_key) && is_over(entry.value)) ends.push_back(&entry);
    if (ends.size() <= most_ends) return;
    std::ranges::sort(ends, {}, &SharedStore::Entry::changed);
    ends.resize(std::min(ends.size() - most_ends, most_writes));
    for (const SharedStore::Entry* e : ends) writes.push_back({e->key, "", e->changed});
}

} // namespace fairway::daemon
