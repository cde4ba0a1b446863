// The routine work of a trial: rollouts, one node at a time, and the restore of etcd.
#include "tests/sim/schedules/trial.hpp"

#include <algorithm>

namespace fairway::sim::schedules {

/// A node that is down finds the file at its next start.
void Trial::install(const std::string& node, const Event& e) {
    const bool restarts = e.by_restart && story_.running_since(node);
    ledger_.note(std::string(to_string(e.kind)) + (restarts ? ": restart of " : ": reload of ") + node);
    if (restarts) {
        take_down(node, Kind::stop);
        after(random_.between(100ms, 2s), [this, node] { bring_up(node), disturb(); });
    }
    // Nodes with different checks do not vote together, which status can report only afterwards (L28).
    // Nor do those that have dropped a running node, which docs/cluster-operations.md says to stop first.
    const bool drops_running = e.kind == Kind::remove_node && story_.running_since(e.node);
    if (restarts || e.kind == Kind::change_check || drops_running) disturb();
    story_.reload(node, files_.at(node).yaml(), files_.at(node).nodes());
}

Duration Trial::roll_out(const Event& e, const Change& change) {
    change(wanted_);
    std::vector<std::string> nodes;
    for (const auto& [node, file] : files_)
        if (std::ranges::count(wanted_.setup.nodes, node, &Stands::node) > 0) nodes.push_back(node);
    const auto first = std::ranges::find(nodes, e.node);
    std::ranges::rotate(nodes, first != nodes.end() ? first : nodes.begin() + e.variant % std::ssize(nodes));
    Duration wait{};
    for (const std::string& node : nodes) {
        after(wait, [this, e, change, node] {
            if (std::ranges::count(wanted_.setup.nodes, node, &Stands::node) == 0) return;
            change(files_.at(node));
            install(node, e);
        });
        wait += e.lasts;
    }
    return wait;
}

void Trial::routine(const Event& e) {
    if (e.kind == Kind::change_check)
        roll_out(e, [which = e.variant % 3](Configuration& c) {
            c.other_web_check = which != 0;
            c.other_database_check = which != 1;
        });
    else if (e.kind == Kind::add_service)
        roll_out(
            e, [shares = e.variant % 4 != 0](Configuration& c) { c.added_service = shares ? admin : wiki; });
    else {
        const std::string site = site_for(e), name = e.variant % 2 == 0 ? "ashburn" : "zurich";
        ledger_.note(site + " is renamed to " + name);
        story_.rename(site, name);
        roll_out(e, [site, name](Configuration& c) { c.renamed[site] = name; });
    }
}

/// The new node starts before the others list it, or after they all do.
void Trial::add_node(const Event& e) {
    const Stands added{e.node, e.variant % 3 == 0 ? "east" : e.variant % 3 == 1 ? "west" : "asia"};
    const Duration takes = roll_out(e, [added](Configuration& c) { c.setup.nodes.push_back(added); });
    const Configuration& file = files_.emplace(added.node, wanted_).first->second;
    story_.add_node(added.node, file.yaml(), file.nodes());
    ++held_down_[added.node];
    ledger_.retired.insert(added.node); // clients are sent to it when it has joined
    after(e.variant % 2 == 0 ? takes : 0s, [this, added] {
        ledger_.note(added.node + " starts in " + added.datacenter);
        bring_up(added.node);
    });
    after(takes, [this, added] { ledger_.retired.erase(added.node); });
}

/// The node is stopped before the others drop it, or runs on with its old file for a while.
void Trial::remove_node(const Event& e) {
    ledger_.retired.insert(e.node);
    const Duration takes = roll_out(e, [node = e.node](Configuration& c) {
        std::erase_if(c.setup.nodes, [&](const Stands& n) { return n.node == node; });
    });
    after(e.variant % 2 == 0 ? takes + 10s : 0s, [this, node = e.node] {
        ledger_.note(node + " is stopped for good");
        take_down(node, Kind::stop);
        disturb();
    });
}

void Trial::restore_etcd(const Event& e) {
    const bool empty = e.variant % 3 == 0;
    ledger_.note(empty ? "etcd is built anew" : "etcd is restored from a snapshot");
    ledger_.etcd_restored = story_.etcd().stopped = true;
    disturb();
    story_.etcd().restore(empty ? SimEtcd::Past{} : snapshot_);
    ends_after(e, [this] { story_.etcd().stopped = false; });
}

} // namespace fairway::sim::schedules
