#include "daemon/teams/team_store.hpp"

#include "config/sentence.hpp"
#include "daemon/base/clock.hpp"
#include "daemon/teams/team_history.hpp"
#include "policies/teams/change.hpp"

#include <algorithm>

namespace fairway::daemon {
namespace {

constexpr Duration team_tick = 250ms;
constexpr unsigned ticks_per_team_poll = 4, ticks_per_team_cleanup = 240;
/// Nodes call each other every second, so those that run have connected by then.
constexpr Duration team_peers_connect_within = 5s;
/// Every write leaves the other nodes behind for a moment.
constexpr Duration team_doubt_lasts = 3s;
constexpr Duration team_copy_alarm_after = 15s;
constexpr int team_pause_factor = 4;
/// Another node waits 2 s for this one to serve a write.
constexpr Duration longest_team_pause = 1s;

std::string left_out_text(const load::ServedTeams& served) {
    std::string text;
    for (const auto& [team, names] : served.left_out) {
        const std::string more = " and " + std::to_string(names.size() - 1) + " more";
        add_sentence(text, "the team " + team + " has stored " + names.begin()->first +
                               (names.size() > 1 ? more : "") +
                               ", which this name server leaves out: " + names.begin()->second);
    }
    return text;
}

} // namespace

TeamStore::TeamStore(Parts parts, const std::filesystem::path& state_directory)
    : parts_(parts), files_(state_directory), etcd_(parts.loop, parts.control, parts.client) {}

std::shared_ptr<const TeamStore::Snapshot> TeamStore::snapshot() const {
    const std::scoped_lock lock(mutex_);
    return snapshot_;
}

void TeamStore::served(const Loaded& loaded) {
    const auto before = snapshot();
    if (before->served == loaded.teams) return;
    if (const auto begun = std::exchange(published_at_, std::nullopt)) {
        const Instant now = clock_now().mono;
        next_publication_ = now + std::min(team_pause_factor * (now - *begun), longest_team_pause);
    }
    const Cluster& cluster = loaded.model->cluster;
    if (std::exchange(cluster_, cluster) != cluster) connecting_since_ = parts_.loop.now().mono;
    etcd_.configure(loaded.teams ? cluster : Cluster());
    Snapshot next{.served = loaded.teams, .node = loaded.model->node.name};
    for (const ClusterNode& node : cluster.nodes)
        if (node.name != next.node) next.other_nodes.push_back(node.name);
    const auto changed = [this](const std::string& team, const TeamDocument* from, const TeamDocument& to) {
        parts_.loop.post([this] { review(); });
        if (from) record_team_changes(parts_.recorder, team, *from, to);
    };
    const TeamCopies none;
    for (const auto& [team, copy] : loaded.teams ? loaded.teams->copies : none) {
        auto& replica = next.replicas[team];
        if (before->replicas.contains(team)) {
            replica = before->replicas.at(team);
        } else {
            replica = std::make_shared<TeamReplica>(
                team, copy, TeamReplica::Parts{etcd_, files_, parts_.control, changed});
            standings_[team] = {copy.standing, !copy.document && copy.standing != TeamStanding::missing};
        }
        const auto left_out = loaded.teams->left_out.find(team);
        replica->set_answered(copy.document ? copy.document->version.stamp.generation : 0,
                              left_out == loaded.teams->left_out.end() ? 0 : left_out->second.size());
    }
    std::erase_if(standings_, [&](const auto& team) { return !next.replicas.contains(team.first); });
    if (loaded.teams && !queue_) queue_.emplace("teams");
    {
        const std::scoped_lock lock(mutex_);
        snapshot_ = std::make_shared<const Snapshot>(std::move(next));
    }
    review();
    review_alarms();
    if (!loaded.teams) timer_.reset();
    else if (started_ && !timer_) tick();
}

void TeamStore::refused(const std::string& why) { refusal_ = why; }

void TeamStore::start() {
    started_ = connecting_since_ = parts_.loop.now().mono;
    if (snapshot()->served) tick();
}

void TeamStore::tick() {
    timer_ = parts_.loop.after(team_tick, [this] { tick(); });
    if (paused_) return;
    review();
    if (ticks_++ % ticks_per_team_poll == 0) {
        request_poll();
        review_alarms();
    }
    if (ticks_ % ticks_per_team_cleanup == 0) clean_up();
}

policies::CopyView TeamStore::view_of(const std::string& team,
                                      const std::map<std::string, TeamReports>& peers) const {
    policies::CopyView view{.nodes = std::max<std::size_t>(cluster_.nodes.size(), 1),
                            .starting = !started_ || parts_.loop.now().mono - connecting_since_ <
                                                         team_peers_connect_within};
    for (const auto& [node, reports] : peers) {
        policies::PeerCopy& peer = view.peers.emplace_back(policies::PeerCopy{node});
        const auto report = reports.all.find(team);
        if (report == reports.all.end()) continue;
        peer.has_team = true;
        if (report->second.has_copy) peer.stamp = {report->second.generation, report->second.writer};
        peer.served = report->second.served;
        peer.left_out = report->second.left_out;
    }
    return view;
}

TeamStanding TeamStore::review_standing(const std::string& team, const TeamReplica::State& state) {
    Standing& standing = standings_[team];
    const TeamStanding found = policies::standing_of(state.view, state.in_sync, standing.is_new);
    const Instant now = parts_.loop.now().mono;
    standing.doubted =
        found == TeamStanding::current ? std::nullopt : std::optional(standing.doubted.value_or(now));
    if (standing.is != TeamStanding::current || now - standing.doubted.value_or(now) >= team_doubt_lasts)
        standing.is = found;
    return standing.is;
}

void TeamStore::review() {
    const auto now = snapshot();
    if (paused_ || (now->replicas.empty() && reports_.all.empty())) return;
    const auto peers = parts_.neighbours.team_reports();
    TeamCopies copies;
    TeamReports reports;
    bool has_news = false;
    for (const auto& [team, replica] : now->replicas) {
        const auto had = replica->state().view.peers;
        replica->set_peers(view_of(team, peers));
        const TeamReplica::State state = replica->state();
        copies[team] = {state.document, review_standing(team, state)};
        const TeamStamp stamp = state.document ? state.document->version.stamp : TeamStamp();
        reports.all[team] = {state.document != nullptr, stamp.generation, stamp.writer, state.served(),
                             static_cast<std::uint32_t>(state.left_out)};
        const auto stamp_of = &policies::PeerCopy::stamp;
        const auto differs = [&](const policies::PeerCopy& p) {
            return !state.document || (p.stamp && p.stamp != stamp);
        };
        has_news |= !std::ranges::equal(had, state.view.peers, {}, stamp_of, stamp_of) &&
                    std::ranges::any_of(state.view.peers, differs);
    }
    if (std::exchange(reports_, reports) != reports) parts_.neighbours.tell_teams();
    if (copies != published_) publish(std::move(copies));
    if (has_news && started_) request_poll();
}

/// A new model is work for all services. After each, the control thread gets a multiple of that time for its
/// decisions, and the writes of a flood are served together.
void TeamStore::publish(TeamCopies copies) {
    const Instant now = clock_now().mono;
    const Instant due = published_at_ ? *published_at_ + longest_team_pause : next_publication_;
    if (now < due) {
        publisher_ = parts_.loop.after(due - now, [this] { review(); });
        return;
    }
    published_ = copies;
    if (const auto served = snapshot()->served; served && served->copies != copies) published_at_ = now;
    parts_.loader.serve_teams(std::move(copies));
}

void TeamStore::request_poll() {
    if (queue_ && !poll_waits_.exchange(true)) queue_->post([this] { poll(); });
}

/// Runs in the queue. Another node's report of a write triggers it at once, so etcd needs no watch.
void TeamStore::poll() {
    poll_waits_ = false;
    if (paused_ || parts_.control.is_closed()) return;
    const auto now = snapshot();
    auto stamps = etcd_.is_used() ? etcd_.read_stamps() : std::map<std::string, TeamStamp>();
    bool is_complete = true;
    for (const auto& [team, replica] : now->replicas) {
        const TeamReplica::State state = replica->state();
        const bool is_settled = state.in_sync && state.is_saved && state.disk_problem.empty();
        if (!stamps) replica->set_out_of_sync();
        else if (!is_settled || (etcd_.is_used() && (*stamps)[team] != state.document->version.stamp))
            is_complete &= replica->synchronize();
    }
    if (!is_complete) request_poll();
    parts_.loop.post([this, diverged = files_.diverged()] {
        diverged_ = diverged;
        review();
    });
}

/// Removes expired challenges, and the addresses of servers that have gone.
void TeamStore::clean_up() {
    const auto now = snapshot();
    const Now time = parts_.loop.now();
    policies::DeadAddresses::ByName registered;
    std::set<std::string> due;
    for (const auto& [team, copy] : published_) {
        if (!copy.document) continue;
        for (const auto& [name, entry] : copy.document->entries) {
            if (!entry.addresses.empty()) registered[name] = entry.addresses;
            for (const auto& [value, expires] : entry.challenges)
                if (expires <= time.wall) due.insert(team);
        }
    }
    const policies::Engine& engine = parts_.controller.engine();
    const auto report =
        registered.empty() ? std::make_shared<const policies::Report>() : parts_.reports.here();
    const auto dead =
        dead_addresses_.review(registered, engine.model(), *report, engine.overrides(), time.mono);
    for (const auto& [name, addresses] : dead)
        if (const Team* team = engine.model().team_of(name)) due.insert(team->name);
    for (const std::string& team : due)
        queue_->post([replica = now->replicas.at(team),
                      change = policies::TeamChange{policies::RemoveDead{dead}}] {
            if (!replica->state().in_sync) return;
            replica->write({"fairwayd", "", "It has expired, or has failed for an hour."},
                           [&](const TeamEntries& entries) {
                               TeamEntries next =
                                   policies::apply_change(entries, change, "fairwayd", wall_now()).entries;
                               return next == entries ? std::nullopt : std::optional(std::move(next));
                           });
        });
}

void TeamStore::review_alarms() {
    const auto now = snapshot();
    std::string names = now->served ? left_out_text(*now->served) : "", copies;
    for (const std::string& path : now->served ? diverged_ : std::vector<std::string>())
        add_sentence(names,
                     path + " has a copy that had diverged from etcd. Write the names that are still needed "
                            "again, then delete that file");
    if (!refusal_.empty())
        add_sentence(copies, "the latest names of the teams cannot be served: " + refusal_);
    for (const auto& [team, replica] : now->replicas) {
        const TeamReplica::State state = replica->state();
        if (!state.disk_problem.empty())
            add_sentence(names, "the names of the team " + team + " cannot be saved: " + state.disk_problem);
        const Standing& standing = standings_[team];
        if (standing.is >= TeamStanding::behind && standing.doubted &&
            parts_.loop.now().mono - *standing.doubted >= team_copy_alarm_after)
            add_sentence(copies,
                         "this name server lacks names of the team " + team +
                             ", so it answers SERVFAIL for them and offers no transfer of their zone" +
                             (state.sync_problem.empty() ? "" : ": " + foreign_text(state.sync_problem)));
    }
    parts_.alarms.cluster(alarm_name(policies::AlarmId::team_names), names);
    parts_.alarms.cluster(alarm_name(policies::AlarmId::team_copy), copies);
}

/// All nodes get the same write, so a slow check of one team would take all of them out of their load
/// balancers.
void TeamStore::observe(policies::Report& report) const {
    const Model& model = parts_.controller.engine().model();
    for (std::size_t s = 0; !model.teams.empty() && s < report.services.size(); ++s)
        if (model.services[s].from_api) report.services[s].delays_readiness = false;
}

void TeamStore::pause(bool paused) {
    paused_ = paused;
    const auto now = snapshot();
    for (const auto& [team, replica] : now->replicas) replica->pause(paused);
}

std::string TeamStore::awaited() const {
    const auto now = snapshot();
    std::string lines;
    if (!now->served) return lines;
    for (const auto& [team, copy] : now->served->copies)
        if (copy.standing == TeamStanding::missing)
            lines += "the names of the team " + team + ": no copy yet\n";
    return lines;
}

} // namespace fairway::daemon
