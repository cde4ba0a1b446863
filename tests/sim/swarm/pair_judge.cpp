#include "tests/sim/swarm/pair_judge.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

/// A node has connected, probed and decided within this time.
constexpr Duration news_arrive = 15s;
constexpr Duration sole_after = 5min + 30s;

const Server& peer_of(Stage& stage, const Server& server) {
    return stage.servers.at(server.name == "ns1" ? "ns2" : "ns1");
}

bool is_awake(Stage& stage, const Server& server) {
    return stage.story.controller(server.name) && stage.now() >= server.stalled_until;
}

bool reaches(Stage& stage, const Server& server, const Database& d) {
    const Eye& eye = stage.story.eye(server.name);
    return (eye.uplink || eye.home->name == d.site()) && !eye.says.contains(d.address) &&
           stage.story.world().connected(eye.home->name, d.site()) && !eye.home->unreachable_at_once;
}

bool is_readable(Stage& stage, const Server& server, const Database& d) {
    return reaches(stage, server, d) && d.state() == Database::State::running &&
           !stage.target(d.address).says;
}

} // namespace

void PairJudge::promoted(const Promotion& p) {
    replaced_.erase(p.promoted);
    // G4's exception: an operator has approved it while the old primary's node may be a survivor.
    const Fact& linked = stage_.pair_linked;
    const DrawnService* s = stage_.setup.find(p.run.service);
    const bool may_be_sole =
        !linked.holds && (stage_.now() - linked.changed >= 5min - news_arrive ||
                          stage_.servers.at(p.run.node).said_goodbye >= linked.changed - 2s);
    if (p.old_primary && !(may_be_sole && s && stage_.history(*s).commanded)) replaced_.insert(p.old_primary);
}

void PairJudge::track(Knowledge& k, const Server& server, const DrawnService& s) {
    const Moment now = stage_.now();
    const std::string& home = stage_.story.eye(server.name).home->name;
    const Server& peer = peer_of(stage_, server);
    const bool awake = is_awake(stage_, server);
    const bool linked = awake && is_awake(stage_, peer) && stage_.story.linked(server.name, peer.name);
    bool standby = true, other_primary = false, sign = linked, serves = false;
    for (const Database& d : stage_.database_of(s)->servers()) {
        if (d.site() == home) {
            serves |= d.takes_writes() && is_readable(stage_, server, d);
            continue;
        }
        other_primary |= d.role() == Role::primary;
        sign |= d.state() != Database::State::stopped && stage_.story.world().connected(home, d.site());
    }
    for (const std::string& address : s.places[1 - stage_.site_of(home)].servers) {
        const Database& d = *stage_.target(address).database;
        standby &= d.role() == Role::standby && is_readable(stage_, server, d);
    }
    k.informed.set(linked || (awake && standby && !other_primary), now);
    if (sign || server.blind.within(now) || stage_.doubts.within(now, 10s) || stage_.drills.within(now) ||
        stage_.probe_errors.within(now) || stage_.network.within(now))
        k.last_sign = now;
    if (linked) k.sole = false;
    // A failure between two looks of this judge may have ended the claim.
    const Truth& truth = stage_.truth(s, stage_.site_of(home));
    const bool has_failed = !truth.primary.held_for(now, 1s) || server.blind.ended > now - 1100ms ||
                            stage_.probe_errors.ended > now - 1100ms;
    if (!awake || !serves || has_failed || now - server.started < 2s) k.broken = now;
    else if (k.informed.held_for(now, news_arrive) && !other_primary) k.broken.reset();
    k.sole |= !k.broken && now - k.last_sign > sole_after;
    if (other_primary || stage_.state_lost) k.sole = false, k.broken = now;
}

/// G4, from the first answer of a node on.
void PairJudge::judge_replaced(Knowledge& k, const Subject& s) {
    const DatabaseHistory& history = stage_.history(s.drawn);
    const auto site = s.served.only_site();
    const auto is_named = [&](const Database* old) {
        const Database* successor = old->cluster().primary();
        return &old->cluster() == stage_.database_of(s.drawn) && old->takes_writes() && site &&
               old->site() == site_names[*site] && successor->site() != old->site();
    };
    const bool fenced = s.drawn.yaml.find("required: false") == std::string::npos;
    if (!fenced || history.risked || history.by_hand > long_ago || stage_.freezes.within(stage_.now(), 5s) ||
        s.served.undecided || replaced_.empty())
        return k.names_replaced.reset();
    ++stage_.counts["G4: a primary of a pair is replaced"];
    if (std::ranges::none_of(replaced_, is_named)) return k.names_replaced.reset();
    // An answer may wait for the disk.
    if (stage_.now() - k.names_replaced.emplace(k.names_replaced.value_or(stage_.now())) >= 1s)
        stage_.violated("G4", s.answers() + ", whose replaced primary accepts writes");
}

void PairJudge::judge_abstention(Knowledge& k, const Subject& s) {
    const Moment now = stage_.now();
    if (!abstains(s)) return k.abstains.reset();
    ++stage_.counts["Pair: a node abstains"];
    // The node may have answered between two samples.
    const Duration lasts = now - k.abstains.emplace(std::max(k.abstains.value_or(now), s.served.at));
    const std::size_t home = stage_.site_of(stage_.story.eye(s.server.name).home->name);
    if (lasts < news_arrive) return;
    const bool serves =
        s.truth(home).healthy.held_for(now, news_arrive) && !s.server.blind.within(now, news_arrive);
    const policies::Report report = stage_.report(s.server);
    const auto promotes = [](const policies::ServiceReport& r) {
        return r.running && r.running->promotion_begun();
    };
    const auto is_unseen = [&](const Database& d) { return !is_readable(stage_, s.server, d); };
    if (std::ranges::any_of(report.services, promotes) &&
        std::ranges::any_of(stage_.database_of(s.drawn)->servers(), is_unseen))
        k.in_doubt = now;
    if (now - k.in_doubt < news_arrive) ++stage_.counts["Pair: a promotion is in doubt"];
    else if (k.informed.held_for(now, news_arrive) && !stage_.drills.within(now, news_arrive))
        stage_.violated("Pair", s.answers() + ", although it has news from the other site");
    else if (!k.broken) stage_.violated("Pair", s.answers() + ", although its primary has had no break");
    else if (k.sole && serves) stage_.violated("Pair", s.answers() + ", although it is the sole survivor");
    const auto pages = [&](const policies::Alarm& a) { return a.id == "abstains" && a.service == s.title(); };
    if (std::ranges::none_of(report.alarms, pages) && now - s.server.started > news_arrive)
        stage_.violated("G7", s.answers() + ", and no alarm says why");
}

void PairJudge::look() {
    if (stage_.setup.pair) stage_.pair_linked.set(stage_.story.linked("ns1", "ns2"), stage_.now());
    if (!stage_.setup.pair || stage_.setup.sites != 2) return;
    std::erase_if(replaced_, [](const Database* d) { return d->role() == Role::standby && !d->fenced(); });
    for (const auto& [name, server] : stage_.servers)
        for (const DrawnService& s : stage_.setup.services)
            if (s.follows && stage_.database_of(s)) track(knowledge_[{name, s.label}], server, s);
    for (Server* server : stage_.running())
        for (const Subject& s : subjects_of(stage_, *server)) {
            if (!s.drawn.follows) continue;
            Knowledge& k = knowledge_[{server->name, s.drawn.label}];
            judge_replaced(k, s);
            judge_abstention(k, s);
        }
}

} // namespace fairway::sim::swarm
