// The faults of a trial: those of one node, and those of the world.
#include "tests/sim/schedules/trial.hpp"

#include <algorithm>

namespace fairway::sim::schedules {

void Trial::ends_after(const Event& e, std::function<void()> mend) {
    after(e.lasts, [this, kind = e.kind, mend = std::move(mend)] {
        ledger_.note("end of " + std::string(to_string(kind)));
        if (kind != Kind::mail_failure) disturb();
        mend();
    });
}

// ---- one node

void Trial::take_down(const std::string& node, Kind how) {
    ++held_down_[node];
    how == Kind::stop ? story_.stop_node(node) : story_.power_off(node);
    if (how != Kind::disk_loss) return;
    story_.lose_disk(node);
    ledger_.disk_lost = true;
}

void Trial::bring_up(const std::string& node) {
    if (--held_down_[node] == 0) story_.start_node(node);
}

void Trial::fail_node(const Event& e) {
    ledger_.note(std::string(to_string(e.kind)) + ": " + e.node);
    if (e.kind == Kind::etcd_cut) story_.cut_from_etcd(e.node);
    else take_down(e.node, e.kind);
    disturb();
    ends_after(e, [this, e] {
        e.kind == Kind::etcd_cut ? void(story_.cut_from_etcd(e.node, false)) : bring_up(e.node);
    });
}

void Trial::count_cut(const std::string& node, int by) {
    ledger_.cuts[node] += by;
    ledger_.mended[node] = story_.now();
}

void Trial::cut_node(const Event& e) {
    const std::string site = ledger_.primary->site();
    const auto cut = [this, e, site](bool on) {
        count_cut(e.node, on ? 1 : -1);
        if (e.kind == Kind::cut_off) return void(story_.cut_off(e.node, on));
        if (e.kind == Kind::minority) story_.cut_streams_of(e.node, on);
        for (const int port : {web_port, database_port, mail_port})
            on ? story_.target_for(e.node, target_in(site, port), saying::nothing())
               : story_.target_works_for(e.node, target_in(site, port));
    };
    ledger_.note(std::string(to_string(e.kind)) + ": " + e.node);
    cut(true);
    disturb();
    // Its votes count again when it is back, until it has probed enough to change them.
    minority_until_ = std::max(minority_until_, story_.now() + e.lasts + 10s);
    ends_after(e, [cut] { cut(false); });
}

/// The wrong votes of a node that is cut off can decide if another place has no vote (L23).
void Trial::watch_majority() {
    if (story_.now() > minority_until_ || ledger_.votes_failed) return;
    const auto lacks_vote = [&](const auto& file) {
        const auto since = story_.running_since(file.first);
        const Configuration& c = file.second;
        return !since || story_.now() - *since < 5s || c.setup.nodes.size() != schedule_.setup.nodes.size() ||
               c.other_web_check != wanted_.other_web_check ||
               (wanted_.added_service == wiki && c.added_service != wiki);
    };
    const auto cut =
        std::ranges::count_if(files_, [&](const auto& f) { return ledger_.is_cut(f.first, 10s); });
    ledger_.votes_failed = cut > 1 || std::ranges::any_of(files_, lacks_vote);
}

// ---- the world

std::vector<std::string> Trial::nodes_in(const std::string& site) {
    std::vector<std::string> all;
    for (const Stands& n : story_.stands())
        if (story_.world().first_name(n.datacenter) == site) all.push_back(n.node);
    return all;
}

/// A primary that was switched off by a fence boots as a primary, but nobody boots it before it is replaced.
void Trial::restart_database(Database& d) {
    bool held = false;
    for (const Run& run : story_.runbook().runs()) {
        if (run.from != d.site() || !run.ok) continue;
        held = run.step == Hook::Step::fence || (held && run.step == Hook::Step::promote);
    }
    if (&d != ledger_.primary || !held) d.recover();
}

void Trial::lose_site(const Event& e) {
    const std::string site = site_for(e);
    ledger_.note(std::string(to_string(e.kind)) + ": " + site);
    ledger_.world_failed = ledger_.votes_failed = true;
    if (site == ledger_.primary->site() && outages_[site] == 0) recovery_.primary_site_dies();
    else disturb();
    const std::vector<std::string> nodes = nodes_in(site);
    for (const std::string& node : nodes)
        take_down(node, e.kind == Kind::site_shutdown ? Kind::stop : Kind::power_loss);
    ++outages_[site];
    story_.kill(site);
    if (e.variant % 3 == 0) story_.etcd().elects_until = story_.now() + 2s;
    ends_after(e, [this, e, site, nodes] {
        for (const std::string& node : nodes) bring_up(node);
        if (--outages_[site] > 0) return;
        story_.revive(site);
        if (e.variant % 2 == 0) restart_database(story_.world().database(site));
    });
}

void Trial::isolate_site(const Event& e) {
    const std::string site = site_for(e);
    ledger_.note("site isolation: " + site);
    ledger_.world_failed = ledger_.votes_failed = true;
    disturb();
    story_.isolate(site);
    const std::vector<std::string> nodes = nodes_in(site);
    for (const std::string& node : nodes) count_cut(node, 1);
    ends_after(e, [this, site, nodes] {
        story_.heal(site);
        for (const std::string& node : nodes) count_cut(node, -1);
    });
}

void Trial::fail_target(const Event& e) {
    const bool of_mail = e.kind == Kind::mail_failure;
    const std::string site = of_mail ? "east" : site_for(e);
    ledger_.note(std::string(to_string(e.kind)) + ": " + site);
    (of_mail ? ledger_.mail_failed : ledger_.world_failed) = true;
    ledger_.votes_failed |= e.kind == Kind::application_failure;
    if (!of_mail) disturb();
    if (e.kind == Kind::database_crash) {
        story_.world().database(site).crash();
        return ends_after(e, [this, site] { restart_database(story_.world().database(site)); });
    }
    const std::string target = target_in(site, of_mail ? mail_port : web_port);
    story_.target(target, saying::refused());
    ends_after(e, [this, target] { story_.world().target(target).says.reset(); });
}

/// It happens as the fence begins, and lasts until the fence has ended.
void Trial::stall_standbys() {
    ledger_.note("the standbys stall");
    disturb();
    for (Database& d : ledger_.primary->cluster().servers()) {
        if (&d == ledger_.primary || d.state() != Database::State::running) continue;
        d.freeze();
        after(schedule_.setup.hooks_take, [&d] { d.recover(); });
    }
}

} // namespace fairway::sim::schedules
