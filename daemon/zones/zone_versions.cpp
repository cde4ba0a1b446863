#include "daemon/zones/zone_versions.hpp"

#include "config/witness.hpp"

#include <algorithm>
#include <utility>

namespace fairway::daemon {

namespace {

/// A node has the decisions of the others this long after it has connected to them.
constexpr Duration cluster_sync_takes = 1s;
/// After a start without a majority, a node offers its own view of the zones.
constexpr Duration cluster_awaited_for = 15s;
/// A secondary that numbers the zone itself must not drive the serial up at every poll.
constexpr Duration move_past_every = 10min;
/// For so long without a majority, a start alone does not replace the copies at the secondaries.
constexpr Duration unconfirmed_for = 1h;
/// A connection that is made again, or an isolation that is yet to be detected, lets no outvoted node in.
constexpr Duration lost_node_counts_for = 10s;
/// After a freeze with --this-node, the other nodes send their decisions again within this time.
constexpr Duration thaw_takes = Peers::differ_for + 5s;
/// After a list of Kubernetes objects, their services are bound and their addresses probed within this time.
constexpr Duration objects_apply_within = 5s;

std::vector<std::string> zone_texts(const std::vector<Name>& zones) {
    std::vector<std::string> texts;
    texts.reserve(zones.size());
    for (const Name& zone : zones) texts.push_back(zone.to_string());
    return texts;
}

policies::StandingDecisions without_team_changes(const Model& model,
                                                 const policies::StandingDecisions& before,
                                                 policies::StandingDecisions next) {
    for (const Service& s : model.services) {
        if (!s.from_api) continue;
        const std::string title = s.title();
        next.erase(title);
        if (const auto old = before.find(title); old != before.end()) next.insert(*old);
    }
    return next;
}

policies::NodeZones reported_zones(const ZoneNumbers& told) {
    policies::NodeZones node;
    for (const auto& [name, status] : told.statuses)
        if (const auto zone = Name::parse(name)) node.zones[*zone] = status;
    return node;
}

} // namespace

ZoneVersions::ZoneVersions(Parts parts, const Loaded& first)
    : parts_(std::move(parts)),
      newest_(first.serials),
      digests_(first.digests),
      secondaries_(parts_.loop, parts_.log, [this](const auto& reported) { return judge(reported); }) {
    if (newest_) decisions_ = newest_->decisions();
    if (const auto& transfers = parts_.front.snapshot()->fixed->transfers) transfer_logs_ = {transfers->log};
}

void ZoneVersions::start() {
    started_ = parts_.loop.now().mono;
    tell_secondaries();
    tick();
}

void ZoneVersions::served(const Loaded& loaded) {
    const Serials::All before = versions();
    if (loaded.serials && !newest_) {
        decisions_ = loaded.serials->decisions();
        loader_has_view_ = false;
    }
    newest_ = loaded.serials;
    digests_ = loaded.digests;
    if (const auto& transfers = parts_.front.snapshot()->fixed->transfers;
        transfers && std::ranges::count(transfer_logs_, transfers->log) == 0)
        transfer_logs_.push_back(transfers->log);
    const Serials::All after = versions();
    tell_nodes();
    // Another node may have sent its version before this one transferred the zone, and does not repeat it.
    if (std::ranges::any_of(after, [&](const auto& zone) { return !before.contains(zone.first); }))
        for (const auto& [node, told] : peer_versions_) take_versions(told);
    if (!started_ || parts_.replaced()) return;
    tell_secondaries();
    tick();
}

void ZoneVersions::tell_secondaries() {
    secondaries_.configure(parts_.front.snapshot()->fixed->transfers,
                           parts_.controller.engine().model().dns.listen);
}

void ZoneVersions::tick() {
    log_transfers();
    if (parts_.replaced()) return secondaries_.configure(nullptr, {});
    if (newest_ || !digests_->empty()) timer_ = parts_.loop.after(1s, [this] { tick(); });
    review_cluster();
    if (newest_) {
        follow_decisions();
        if (newest_->awaits_cluster()) join_cluster();
        for (const auto& [zone, why] : newest_->withheld())
            if (!view_.offering(zone).empty()) secondaries_.offered_elsewhere(zone);
    }
    secondaries_.tick();
    review_alarms();
    auto vitals = secondaries_.vitals();
    const std::scoped_lock hold(mutex_);
    vitals_ = std::move(vitals);
}

void ZoneVersions::tell_nodes() {
    ZoneNumbers next = numbers();
    if (next == told_) return;
    told_ = std::move(next);
    parts_.neighbours.tell_zones();
}

void ZoneVersions::review_cluster() {
    const policies::Engine& engine = parts_.controller.engine();
    const Cluster& cluster = engine.model().cluster;
    const Instant now = parts_.loop.now().mono;
    const policies::ClusterContact reached = contact();
    minority_since_ = reached.majority ? std::nullopt : std::optional(minority_since_.value_or(now));
    policies::ClusterView view{.isolated = reached.isolated,
                               .unconfirmed = minority_since_ && now - *minority_since_ < unconfirmed_for};
    for (const ClusterNode& node : cluster.nodes) {
        const auto peer = peer_zones_.find(node.name);
        if (peer == peer_zones_.end() || node.witness || is_witness(cluster)) continue;
        if (parts_.neighbours.hears(node.name)) peer->second.heard = now;
        if (now - peer->second.heard < lost_node_counts_for) view.nodes[node.name] = peer->second.zones;
    }
    if (newest_)
        for (const Name& zone : engine.zones_frozen_here()) frozen_[zone] = now;
    std::erase_if(frozen_, [&](const auto& zone) { return now - zone.second >= thaw_takes; });
    for (const auto& [zone, seen] : frozen_) view.frozen.insert(zone);
    if (newest_ && cluster) view.abstaining = engine.zones_in_abstention();
    if (newest_ && cluster) view.unread = review_sources();
    if (view == view_ && loader_has_view_) return;
    view_ = std::move(view);
    loader_has_view_ = true;
    tell_nodes();
    parts_.reports.changed();
    if (newest_)
        parts_.loader.hear([view = std::make_shared<const policies::ClusterView>(view_)](Serials& s) {
            return s.compare(view);
        });
}

/// Counts the unreadable sources of each zone. One that has recovered counts until the zone has its objects.
std::map<Name, unsigned> ZoneVersions::review_sources() {
    const Model& model = parts_.controller.engine().model();
    const Instant now = parts_.loop.now().mono;
    for (const UnheardSource& source : model.object_sources) {
        if (parts_.is_readable(source.source)) continue;
        for (const Zone& zone : model.zones)
            if (zone.transfer.on() && policies::is_source_of_zone(model, source, zone))
                unread_[{zone.name, source.source}] = now;
    }
    std::erase_if(unread_, [&](const auto& entry) {
        return now - entry.second >= objects_apply_within && !outdated_.contains(entry.first.first);
    });
    std::map<Name, unsigned> counts;
    for (const auto& [key, seen] : unread_) ++counts[key.first];
    return counts;
}

void ZoneVersions::follow_decisions() {
    const Now now = parts_.loop.now();
    policies::StandingDecisions next = parts_.controller.engine().standing_decisions(decisions_, now);
    if (next != decisions_ || !outdated_.empty()) {
        outdated_ = newest_->outdated_zones(next);
        secondaries_.set_outdated(outdated_);
    }
    if (next == decisions_) return;
    // The services of teams have their own budget, so that they cannot delay the NOTIFY of a failover.
    const Model& model = parts_.controller.engine().model();
    const auto changes = [&](const auto& to) {
        return newest_->effect(decisions_, to) == Serials::Effect::changes;
    };
    if (auto own = without_team_changes(model, decisions_, next); own != decisions_ && changes(own)) {
        if (!budget_.spend(now.mono)) return;
    } else if (own != next && changes(next) && !team_budget_.spend(now.mono)) {
        if (own == decisions_) return;
        next = std::move(own);
    }
    decisions_ = next;
    decided_.insert(outdated_.begin(), outdated_.end());
    parts_.loader.hear([next = std::move(next)](Serials& s) { return s.follow(next); });
}

void ZoneVersions::join_cluster() {
    const Instant now = parts_.loop.now().mono;
    // A witness makes a majority, but has no zones to compare.
    const auto& nodes = parts_.controller.engine().model().cluster.nodes;
    const bool compared =
        !view_.nodes.empty() || std::ranges::count(nodes, false, &ClusterNode::witness) <= 1;
    if (!contact().majority || !compared) majority_since_.reset();
    else if (!majority_since_) majority_since_ = now;
    if (now - majority_since_.value_or(now) >= cluster_sync_takes ||
        now - started_.value_or(now) >= cluster_awaited_for)
        parts_.loader.hear([](Serials& s) { return s.join_cluster(); });
}

policies::ClusterContact ZoneVersions::contact() const {
    const policies::Engine& engine = parts_.controller.engine();
    std::set<std::string> heard;
    for (const ClusterNode& node : engine.model().cluster.nodes)
        if (parts_.neighbours.hears(node.name)) heard.insert(node.name);
    return policies::cluster_contact(engine.model().cluster, heard, engine.is_cut_off());
}

bool ZoneVersions::is_served_by_peer(const Name& zone, std::uint32_t serial) const {
    return std::ranges::any_of(view_.offering(zone), [&](const std::string& node) {
        const auto& versions = peer_versions_.at(node);
        const auto theirs = versions.find(zone);
        return theirs != versions.end() && !policies::is_later(serial, theirs->second.serial);
    });
}

bool ZoneVersions::judge(const Secondaries::Reported& r) {
    using enum policies::CopyVerdict;
    if (!newest_ || !newest_->all().contains(r.zone)) return true;
    log_transfers();
    const std::uint32_t ours = newest_->all().at(r.zone).ours.serial;
    const auto verdict = policies::judge_copy(
        {.serial = r.serial,
         .ours = ours,
         .served_by_peer = is_served_by_peer(r.zone, r.serial),
         .reused = r.first && !newest_->is_inherited(r.zone) && last_sent_[r.zone] != ours,
         .majority = contact().majority ||
                     parts_.controller.engine().model().cluster.no_quorum == Cluster::NoQuorum::act,
         .lane = newest_->lane(),
         .has_decision = decided_.contains(r.zone)});
    if (verdict == current) decided_.erase(r.zone);
    if (verdict == current || verdict == behind) return verdict == current;
    const Instant now = parts_.loop.now().mono;
    const auto last = moved_past_.find({r.zone, r.secondary});
    const bool moves =
        verdict == move_past && (last == moved_past_.end() || now - last->second >= move_past_every);
    if (moves) {
        moved_past_[{r.zone, r.secondary}] = now;
        parts_.log.write(policies::Severity::warning, "secondary-ahead",
                         {{"zone", r.zone.to_string()},
                          {"secondary", r.secondary.to_string()},
                          {"serial", std::to_string(r.serial)},
                          {"ours", std::to_string(ours)}});
    }
    parts_.loader.hear(
        [zone = r.zone, serial = r.serial, moves](Serials& s) { return s.taken(zone, serial, moves); });
    return false;
}

void ZoneVersions::log_transfers() {
    using enum dns::TransferLog::Entry::Outcome;
    const auto write = [&](const dns::TransferLog::Entry& e) {
        const std::string zone = e.zone.to_string(), client = e.client.to_string();
        if (e.outcome == bad_key || e.outcome == withheld)
            return parts_.log.write(policies::Severity::warning, "transfer-refused",
                                    {{"zone", zone},
                                     {"client", client},
                                     {"why", e.outcome == withheld ? "the zone is withheld"
                                                                   : "missing or wrong TSIG signature"}});
        if (e.outcome == sent) last_sent_[e.zone] = e.serial;
        parts_.log.write(e.outcome == sent ? policies::Severity::info : policies::Severity::warning,
                         e.outcome == sent ? "transfer-sent" : "transfer-aborted",
                         {{"zone", zone},
                          {"client", client},
                          {"serial", std::to_string(e.serial)},
                          {"records", std::to_string(e.records)}});
    };
    for (auto& log : transfer_logs_) {
        const bool last = log.use_count() == 1;
        std::ranges::for_each(log->take(), write);
        if (last) log.reset();
    }
    std::erase(transfer_logs_, nullptr);
}

void ZoneVersions::review_alarms() {
    using enum policies::AlarmId;
    const Instant now = parts_.loop.now().mono;
    set_alarms(secondary_unreachable, secondaries_.unreachable());
    set_alarms(secondary_behind, secondaries_.behind());
    set_alarms(secondary_refuses, secondaries_.refusing(parts_.controller.engine().model().node.name));
    const auto withheld =
        withheld_.review(newest_ ? newest_->withheld() : std::map<Name, std::string>(), view_, now);
    set_alarms(transfer_withheld, withheld.critical, withheld.warning);
    const auto differences = differences_.review(*digests_, view_, now);
    set_alarms(zones_differ, differences.zones);
    set_alarms(keys_differ, differences.keys);
}

void ZoneVersions::set_alarms(policies::AlarmId id, Texts texts, const Texts& warnings) {
    const auto set = [&](const std::string& subject, const std::string& text) {
        policies::Alarm alarm = policies::make_alarm(id, text);
        alarm.subject = subject;
        if (warnings.contains(subject)) alarm.severity = policies::Severity::warning;
        if (parts_.controller.alarm(std::move(alarm))) parts_.reports.changed();
    };
    texts.insert(warnings.begin(), warnings.end());
    for (const auto& [subject, text] : alarms_[id])
        if (!texts.contains(subject)) set(subject, "");
    for (const auto& [subject, text] : texts) set(subject, text);
    alarms_[id] = std::move(texts);
}

void ZoneVersions::observe(policies::Report& report) const {
    if (!report.cluster) return;
    for (policies::ClusterReport::Node& node : report.cluster->nodes) {
        const auto zones = view_.nodes.find(node.name);
        if (zones == view_.nodes.end() || !node.differs) continue;
        const policies::ZoneDifferences found = policies::compare_zones(*digests_, *zones->second);
        node.other_records = zone_texts(found.records);
        node.other_keys = zone_texts(found.keys);
    }
}

std::vector<SecondaryVitals> ZoneVersions::vitals() const {
    const std::scoped_lock hold(mutex_);
    return vitals_;
}

ZoneNumbers ZoneVersions::numbers() const {
    ZoneNumbers numbers;
    for (const auto& [zone, version] : versions()) numbers.all.push_back({zone.to_string(), version.ours});
    for (const auto& [zone, digest] : *digests_) {
        policies::ZoneStatus& status = numbers.statuses[zone.to_string()];
        if (newest_) status = newest_->status(zone);
        status.digest = digest;
        status.frozen = view_.frozen.contains(zone);
        if (const auto unread = view_.unread.find(zone); unread != view_.unread.end())
            status.unread = unread->second;
    }
    return numbers;
}

void ZoneVersions::received(const std::string& node, const ZoneNumbers& all) {
    auto& told = peer_versions_[node];
    told.clear();
    for (const auto& one : all.all)
        if (const auto zone = Name::parse(one.zone)) told[*zone] = one.version;
    peer_zones_[node] = {std::make_shared<const policies::NodeZones>(reported_zones(all)),
                         parts_.loop.now().mono};
    take_versions(told);
    if (started_ && !parts_.replaced()) review_cluster();
}

void ZoneVersions::take_versions(const std::map<Name, policies::ZoneVersion>& told) {
    if (told.empty()) return;
    parts_.loader.hear([told](Serials& s) {
        bool changed = false;
        for (const auto& [zone, version] : told) changed |= s.told(zone, version);
        return changed;
    });
}

} // namespace fairway::daemon
