#include "tests/sim/swarm/client_judge.hpp"

#include "policies/incidents/page_text.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

constexpr Duration write_interval = 1s;
/// An answer may wait for the disk, and a node that has just connected for the records of the others.
constexpr Duration answer_follows = 3s;

bool is_online(const Site& site) { return site.alive && site.reachable && site.uplink; }

} // namespace

/// Null: the client does not reach the node, gets no single site, or cannot write there.
const Database* ClientJudge::written_database(const Subject& s) {
    const Eye& eye = stage_.story.eye(s.server.name);
    const auto site = s.served.only_site();
    if (!eye.uplink || !is_online(*eye.home) || !site || !s.truth(*site).application.holds) return nullptr;
    for (const Database& d : stage_.database_of(s.drawn)->servers())
        if (d.site() == site_names[*site] && d.takes_writes() && !d.read_only) return &d;
    return nullptr;
}

void ClientJudge::write(const Subject& s, const Database& d) {
    std::vector<Write>& all = writes_[&d];
    if (all.empty() || all.back().at < stage_.now()) all.push_back({stage_.now(), d.written(), {}});
    const std::string& page = s.drawn.places[stage_.site_of(d.site())].targets.front();
    const Eye& eye = stage_.story.eye(s.server.name);
    if (!eye.says.contains(page) && stage_.story.world().connected_publicly(eye.home->name, d.site()))
        all.back().seen_by.insert(s.server.name + s.drawn.label);
}

/// G2: the writes of an isolated primary have a higher bound only as far as nothing there responded.
void ClientJudge::promoted(const Promotion& p) {
    replaced_.erase(p.promoted);
    if (!p.old_primary) return;
    const std::vector<Write> writes = std::exchange(writes_[p.old_primary], {});
    replaced_[p.old_primary] = {
        stage_.truth(*stage_.setup.find(p.run.service), stage_.site_of(p.run.from)).primary.changed, {}};
    const DrawnService& s = *stage_.setup.find(p.run.service);
    const DatabaseHistory& history = stage_.history(s);
    if (history.commanded || history.risked || history.by_hand > long_ago) return;
    Moment first_hook = p.run.begun;
    for (const Run& run : stage_.story.runbook().runs()) {
        if (run.id != p.run.id || run.step == Hook::Step::preflight) continue;
        first_hook = run.step == Hook::Step::unfence ? p.run.begun : std::min(first_hook, run.begun);
    }
    const std::uint64_t kept = p.promoted->position(stage_.now());
    const Duration lost =
        write_interval * std::ranges::count_if(writes, [&](const Write& w) {
            return w.position > kept && w.at < first_hook && w.seen_by.contains(p.run.node + s.label);
        });
    ++stage_.counts["G2: the writes of clients are counted"];
    const CheckTiming& t = stage_.setup.timing;
    // The first and the last probe of the application each see only a part of their interval.
    if (lost > max_lag + 2 * t.interval + t.timeout + t.interval + write_interval)
        stage_.violated("G2", p.run.id + " has lost " + fairway::to_string(lost) +
                                  " of the writes that clients made while the application passed");
}

void ClientJudge::judge_replaced(const Subject& s, const Database& d) {
    const Setup& setup = stage_.setup;
    const Moment now = stage_.now();
    const DatabaseHistory& history = stage_.history(s.drawn);
    const Database* successor = d.cluster().primary();
    if (history.risked || history.by_hand > long_ago || stage_.state_lost || successor->site() == d.site())
        return;
    if (s.drawn.yaml.find("required: false") != s.drawn.yaml.npos ||
        stage_.freezes.within(now, answer_follows))
        return;
    const Replaced& old = replaced_.at(&d);
    if (*old.returned - old.stopped < setup.detection()) return; // No probe need have seen the break.
    ++stage_.counts["G4: a client reaches a replaced primary"];
    const std::string& node = s.server.name;
    const auto is_linked = [&](const auto& peer) {
        return peer.first != node && stage_.story.linked(node, peer.first);
    };
    const bool alone = std::ranges::none_of(stage_.servers, is_linked) && !stage_.story.reaches_etcd(node);
    const bool outside = stage_.story.eye(node).home->name != d.site();
    if (alone && outside) return void(stage_.excused(Excuse::unlinked_node));
    if (alone && setup.acts_without_quorum) return void(stage_.excused(Excuse::acts_alone));
    if (now - misdirected_.try_emplace(node + s.drawn.label, now).first->second > answer_follows)
        stage_.violated("G4", s.answers() + ", and its clients write to the replaced primary");
}

/// With three nodes, no page says that clients fail while they are served.
void ClientJudge::judge_pages(const DrawnService& s, bool served) {
    const Setup& setup = stage_.setup;
    Fact& fact = served_[s.label];
    fact.set(served, stage_.now());
    const Duration recovery = setup.rise() + setup.timing.hold_down + 30s;
    const Database* primary = stage_.database_of(s)->primary();
    if (!fact.held_for(stage_.now(), recovery) || stage_.story.world().site(primary->site()).vpn) return;
    ++stage_.counts["Pages: only the database of a served service times out"];
    for (const Server* server : stage_.running())
        for (const auto& [uid, page] :
             policies::page_texts(stage_.report(*server), policies::Figures::omitted))
            if (const auto end = page.summary.find(" are failing.");
                end != page.summary.npos && page.summary.find(s.name()) < end)
                stage_.violated("Pages", server->name + " pages: " + page.summary);
}

void ClientJudge::look() {
    const Setup& setup = stage_.setup;
    const bool has_three_nodes = setup.cluster && !setup.pair;
    std::erase_if(replaced_,
                  [](const auto& r) { return r.first->role() == Role::standby && !r.first->fenced(); });
    for (auto& [d, old] : replaced_)
        if (d->takes_writes() && !old.returned) old.returned = stage_.now();
    std::map<std::string, std::size_t> writers;
    for (Server* server : stage_.running())
        for (const Subject& s : subjects_of(stage_, *server)) {
            const Database* d = s.drawn.follows ? written_database(s) : nullptr;
            if (d) write(s, *d), ++writers[s.drawn.label];
            if (d && has_three_nodes && replaced_.contains(d)) judge_replaced(s, *d);
            else misdirected_.erase(server->name + s.drawn.label);
        }
    for (const DrawnService& s : setup.services)
        if (has_three_nodes && s.follows && stage_.database_of(s) && stage_.story.stepped)
            judge_pages(s, writers[s.label] == stage_.servers.size());
}

} // namespace fairway::sim::swarm
