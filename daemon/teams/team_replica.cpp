#include "daemon/teams/team_replica.hpp"

#include "daemon/base/clock.hpp"

#include <random>
#include <thread>

namespace fairway::daemon {
namespace {

/// It outlasts an election in etcd after a member has stopped responding. It begins anew when the copy
/// changes, because that proves that writes are being stored.
constexpr auto team_outage_patience = 6s;
/// For the turns of the other writers, on this node and on others.
constexpr auto team_turn_patience = 30s;
constexpr auto own_answers_patience = 10s, peer_answers_patience = 2s;
/// A full etcd also refuses the locks of hooks. It has 2 GiB by default, and is usually compacted every hour.
constexpr double team_bytes_per_hour = 16 << 20;
constexpr const char* upgrade_under_way = "an upgrade is under way";

std::uint64_t random_number() {
    std::random_device random;
    return std::uniform_int_distribution<std::uint64_t>(1)(random);
}

std::string obstacle_text(const policies::WriteObstacle& obstacle, const std::string& team) {
    using enum policies::WriteObstacle::Kind;
    switch (obstacle.kind) {
    case few_nodes: return "this name server has not compared its copy with those of enough other nodes";
    case peer_lacks_team:
        return "the node " + obstacle.node + " does not have the team " + team +
               ". Upgrade it, or reload it with the same `teams`";
    case peer_differs:
        return "the node " + obstacle.node + " has writes that etcd lacks, and has yet to write them back";
    case none: break;
    }
    return {};
}

} // namespace

TeamReplica::TeamReplica(std::string team, const TeamCopy& first, Parts parts)
    : team_(std::move(team)),
      parts_(std::move(parts)),
      etcd_bytes_(team_bytes_per_hour, std::chrono::hours(1)) {
    if (!first.document) return;
    state_.document = first.document;
    state_.view.own = first.document->version;
    state_.is_saved = true;
    state_.saved = first.document->version.stamp.generation;
}

template<class F> void TeamReplica::update(F change) {
    const std::scoped_lock lock(mutex_);
    change(state_);
    updated_.notify_all();
}

TeamReplica::State TeamReplica::state() const {
    const std::scoped_lock lock(mutex_);
    return state_;
}

void TeamReplica::set_peers(policies::CopyView view) {
    update([&](State& s) {
        view.own = std::move(s.view.own);
        s.view = std::move(view);
    });
}

void TeamReplica::set_answered(std::uint64_t generation, std::size_t left_out) {
    update([&](State& s) { std::tie(s.answered, s.left_out) = std::tie(generation, left_out); });
}

void TeamReplica::set_out_of_sync() {
    update([](State& s) {
        s.in_sync = false;
        s.sync_problem = "etcd cannot be read";
    });
}

void TeamReplica::pause(bool paused) {
    const std::scoped_lock lock(disk_);
    update([&](State& s) { s.is_paused = paused; });
}

std::string TeamReplica::save(const TeamDocument& document) {
    const std::scoped_lock lock(disk_);
    if (state().is_paused) return upgrade_under_way;
    std::string problem = parts_.files.save(team_, document);
    update([&](State& s) {
        s.disk_problem = problem;
        if (problem.empty()) s.saved = document.version.stamp.generation;
    });
    return problem;
}

void TeamReplica::adopt(const TeamDocumentPtr& document, bool is_saved) {
    TeamDocumentPtr before;
    update([&](State& s) {
        before = std::exchange(s.document, document);
        s.view.own = document->version;
        s.adopted_at = Clock::now();
        s.is_saved = is_saved;
        s.in_sync = true;
    });
    parts_.changed(team_, before.get(), *document);
}

bool TeamReplica::synchronize() {
    const std::unique_lock turn(turn_, 20ms);
    if (!turn) return false;
    compare();
    if (const State now = state(); now.document && (!now.is_saved || !now.disk_problem.empty())) {
        const bool is_saved = save(*now.document).empty();
        update([&](State& s) { s.is_saved |= is_saved; });
    }
    return true;
}

/// Unless the result has a problem, its document is the copy, and etcd has the same at its revision.
TeamEtcd::Stored TeamReplica::compare() {
    TeamEtcd::Stored stored{.document = state().document};
    if (parts_.etcd.is_used()) {
        stored = compare_with_etcd();
    } else if (!stored.document) { // The operator may have restored or removed a damaged file.
        const auto [document, problem] = parts_.files.read(team_);
        stored = {.problem = problem,
                  .document = document ? document : std::make_shared<const TeamDocument>()};
        if (problem.empty()) adopt(stored.document, save(*stored.document).empty());
    }
    update([&](State& s) {
        s.in_sync = stored.problem.empty();
        s.sync_problem = stored.problem;
    });
    return stored;
}

TeamEtcd::Stored TeamReplica::compare_with_etcd() {
    using enum policies::SyncStep;
    TeamEtcd::Stored stored = parts_.etcd.read_version(team_);
    if (!stored.problem.empty()) return stored;
    const State now = state();
    policies::SyncStep step = policies::next_sync_step(now.view, stored.version);
    if ((step == policies::SyncStep::adopt || step == set_aside) && stored.revision != 0) {
        stored = parts_.etcd.read_document(team_);
        if (!stored.problem.empty()) return stored;
        step = policies::next_sync_step(now.view, stored.version);
    }
    if (step == wait)
        return {.problem = "this name server has no copy yet, and waits for those of the other nodes"};
    if (step == write_back) {
        const auto outcome = parts_.etcd.write(team_, stored.revision, nullptr, *now.document);
        if (!outcome.problem.empty()) return {.problem = outcome.problem};
        stored = parts_.etcd.read_version(team_);
        if (stored.problem.empty() && stored.version.stamp != now.document->version.stamp)
            stored.problem = "etcd has lost writes, and the nodes are writing them back";
    }
    if (step == none || step == write_back) {
        stored.document = now.document;
        return stored;
    }
    if (step == set_aside)
        if (const std::string problem = parts_.files.set_aside(team_, *now.document); !problem.empty())
            return {.problem =
                        "this node's copy has diverged from etcd, and cannot be set aside: " + problem};
    if (!stored.document) stored.document = std::make_shared<const TeamDocument>();
    this->adopt(stored.document, save(*stored.document).empty());
    return stored;
}

TeamEtcd::Stored TeamReplica::writable_base() {
    if (state().is_paused) return {.problem = upgrade_under_way};
    TeamEtcd::Stored base = compare();
    if (base.problem.empty()) base.problem = obstacle_text(policies::write_obstacle(state().view), team_);
    return base;
}

/// Returns nullopt if the write has to be repeated.
std::optional<TeamReplica::Written> TeamReplica::attempt(const TeamEtcd::Stored& base, TeamDocument next,
                                                         std::vector<TeamDocumentPtr>& uncertain) {
    if (writer_ == 0 || !policies::descends_from(base.document->version, last_written_))
        writer_ = random_number();
    next.version = policies::next_version(base.document->version, writer_);
    const auto document = std::make_shared<const TeamDocument>(std::move(next));
    if (!parts_.etcd.is_used()) {
        if (std::string problem = save(*document); !problem.empty())
            return Written{.why = std::move(problem)};
        last_written_ = document->version.stamp;
        adopt(document, true);
        return Written{document};
    }
    if (!etcd_bytes_.is_open(clock_now().mono))
        return Written{.why = "the team has written more than 16 MiB to etcd within an hour",
                       .over_allowance = true};
    // An etcd without the version may still have parts.
    const auto outcome = parts_.etcd.write(team_, base.revision,
                                           base.revision == 0 ? nullptr : base.document.get(), *document);
    if (!outcome.written && outcome.problem.empty()) return std::nullopt;
    etcd_bytes_.spend(static_cast<double>(outcome.bytes), clock_now().mono);
    last_written_ = document->version.stamp;
    if (!outcome.written) {
        uncertain.push_back(document);
        return std::nullopt;
    }
    adopt(document, save(*document).empty());
    return Written{document};
}

TeamReplica::Written TeamReplica::write(const TeamDocument::Origin& origin, const Edit& edit) {
    const auto begun = Clock::now();
    const std::unique_lock turn(turn_, team_turn_patience);
    const auto has_stalled = [&] {
        return Clock::now() - std::max(begun, state().adopted_at) > team_outage_patience;
    };
    // Otherwise each waiting write would add its own timeout for an etcd that does not respond.
    if (const State now = state(); !now.sync_problem.empty() && has_stalled())
        return {.why = now.sync_problem};
    // These may have been stored. At most one has, because each replaces the version that was read before it.
    std::vector<TeamDocumentPtr> uncertain;
    std::string why = "too many writes of the team are waiting";
    while (turn && !parts_.control.is_closed()) {
        const TeamEtcd::Stored base = writable_base();
        const auto is_stored = [&](const TeamDocumentPtr& d) {
            return base.document && policies::descends_from(base.document->version, d->version.stamp);
        };
        if (const auto found = std::ranges::find_if(uncertain, is_stored); found != uncertain.end())
            return {*found};
        if (base.problem.empty()) {
            auto entries = edit(base.document->entries);
            if (!entries) return {base.document};
            if (auto done = attempt(base, {.origin = origin, .entries = std::move(*entries)}, uncertain))
                return *done;
            if (!uncertain.empty()) why = "etcd does not confirm writes";
        } else {
            why = base.problem;
        }
        const bool is_outage = !base.problem.empty() || !uncertain.empty();
        const bool may_end = parts_.etcd.is_used() && !state().is_paused;
        if (!may_end || (is_outage && has_stalled()) || Clock::now() - begun > team_turn_patience) break;
        std::this_thread::sleep_for(std::chrono::milliseconds(random_number() % (is_outage ? 100 : 10)));
    }
    return {.why = uncertain.empty() ? why : why + ". The write may have been stored"};
}

std::set<std::string> TeamReplica::await_served(std::uint64_t generation) {
    std::unique_lock lock(mutex_);
    const auto serves = [&](const policies::PeerCopy& p) {
        return p.served >= generation && p.left_out <= state_.left_out;
    };
    const auto wait = [&](std::chrono::seconds patience, auto is_done) {
        for (const auto end = Clock::now() + patience;
             !is_done() && Clock::now() < end && !parts_.control.is_closed();)
            updated_.wait_for(lock, 100ms);
    };
    wait(own_answers_patience, [&] { return state_.answered >= generation || state_.is_paused; });
    wait(peer_answers_patience, [&] { return std::ranges::all_of(state_.view.peers, serves); });
    std::set<std::string> nodes;
    if (state_.served() >= generation) nodes.insert("");
    for (const policies::PeerCopy& peer : state_.view.peers)
        if (serves(peer)) nodes.insert(peer.node);
    return nodes;
}

} // namespace fairway::daemon
