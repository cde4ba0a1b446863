// Routine work: restarts, upgrades, and rollouts of a configuration, one node at a time.
#include "tests/sim/swarm/trial.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

using EditionChange = std::function<void(Edition&)>;

bool is_listed(const Stage& stage, const std::string& node) {
    return std::ranges::count(stage.wanted.nodes, node, &Stands::node) > 0;
}

/// Returns how long it takes. `splits`: nodes with and without the change do not vote together.
Duration roll_out(Happening& h, const std::string& what, const EditionChange& change, bool splits) {
    Stage& stage = h.stage;
    stage.note("rollout: " + what);
    change(stage.wanted);
    const Duration gap = h.random.between(3s, 9s);
    const bool by_restart = h.random.chance(0.35);
    Duration wait{};
    for (auto& [name, server] : stage.servers) {
        if (!is_listed(stage, name)) continue;
        stage.after(wait, [&trial = h.trial, &server = server, change, by_restart, splits] {
            if (!is_listed(trial.stage, server.name)) return;
            change(server.edition);
            if (by_restart) trial.restart(server, 1s, true);
            if (splits) trial.stage.disturbed = trial.stage.now();
            trial.install(server);
        });
        wait += gap;
    }
    if (splits && stage.setup.cluster) stage.hold(stage.rollout, wait);
    return wait;
}

/// Another service of the database has the same hooks. The service returns when the event ends.
void remove_service(Happening& h) {
    Stage& stage = h.stage;
    const auto has_hooks = [](const DrawnService& s) { return s.yaml.find("hooks:") != std::string::npos; };
    const auto can_inherit = [&](const DrawnService& s) {
        return &s != &h.service && &s != &stage.setup.services.back() && s.database == h.service.database &&
               (has_hooks(s) || !has_hooks(h.service));
    };
    if (!stage.wanted.removed.empty() || std::ranges::none_of(stage.setup.services, can_inherit)) return;
    const std::string label = h.service.label;
    const Duration takes = roll_out(
        h, "remove " + label, [label](Edition& e) { e.removed = label; }, true);
    stage.after(takes + h.event.lasts, [h, label]() mutable {
        roll_out(
            h, "restore " + label, [](Edition& e) { e.removed.clear(); }, true);
    });
}

/// The new node starts before the others list it, or after they all do.
void add_node(Happening& h) {
    Stage& stage = h.stage;
    const Stands added{one_of<std::string>(h.random, {"a", "ns5"}),
                       one_of<std::string>(h.random, {"east", "west", "far"})};
    if (stage.servers.contains(added.node) || stage.setup.joins || !stage.learned.empty()) return;
    const Duration takes = roll_out(
        h, "add " + added.node, [added](Edition& e) { e.nodes.push_back(added); }, true);
    Server& server = stage.add_server(added.node, stage.wanted);
    stage.story.add_node(added.node, stage.setup.yaml(server.edition), server.edition.listed());
    server.held_down = server.impaired.open = 1;
    server.retired = true; // Clients are sent to it when it has joined.
    stage.after(h.random.chance(0.5) ? takes : 0s, [&stage, &server] { stage.bring_up(server); });
    stage.after(takes + 2s, [&stage, &server] { server.retired = !is_listed(stage, server.name); });
}

/// The node is stopped before the others drop it, or runs on with its old file for a while.
void remove_node(Happening& h) {
    Stage& stage = h.stage;
    if (!is_listed(stage, "ns4")) return;
    Server& server = stage.servers.at("ns4");
    server.retired = stage.state_lost = true;
    const auto drop = [](Edition& e) {
        std::erase_if(e.nodes, [](const Stands& n) { return n.node == "ns4"; });
    };
    const Duration takes = roll_out(h, "remove ns4", drop, true);
    stage.after(h.random.chance(0.5) ? takes + 10s : 0s, [&stage, &server] {
        stage.take_down(server, true);
        --server.impaired.open;
        stage.disturbed = stage.now();
    });
}

} // namespace

void Trial::restart(Server& server, Duration away, bool orderly, bool power) {
    answers.before_stop(server);
    stage.take_down(server, orderly, power);
    server.stalled_until = long_ago;
    stage.changed = stage.disturbed = stage.now();
    stage.after(away, [this, &server] {
        stage.note(server.name + " starts");
        stage.bring_up(server);
        stage.changed = stage.disturbed = stage.now();
    });
}

/// As daemon/lifecycle/handover.cpp: the old process stops deciding, and the new one starts when all is on
/// disk.
void Trial::upgrade(Server& server) {
    daemon::Controller* controller = stage.story.controller(server.name);
    const auto runs_here = [&](const Run& run) { return run.node == server.name && !run.ended; };
    if (!controller || server.impaired.within(stage.now()) ||
        std::ranges::any_of(stage.story.runbook().runs(), runs_here) || !controller->hold_still().empty())
        return stage.note("the upgrade of " + server.name + " is refused");
    stage.note(server.name + " is upgraded");
    restart(server, 0s, true);
}

/// A node that is down finds the file at its next start.
void Trial::install(Server& server) {
    stage.note(server.name + " reloads");
    server.reloaded = stage.changed = stage.now();
    server.has_objects = false;
    stage.story.reload(server.name, stage.setup.yaml(server.edition), server.edition.listed());
    for (Cluster& database : stage.story.world().clusters()) database.synchronous = stage.setup.synchronous;
    std::erase_if(server.served,
                  [&](const auto& s) { return !stage.story.model(server.name).find_titled(s.first); });
}

void do_routine(Happening& h) {
    Stage& stage = h.stage;
    const Edition& is = stage.wanted;
    switch (h.event.kind) {
    case Kind::restart:
        stage.note(h.server.name + " restarts");
        return h.trial.restart(h.server, h.random.between(10ms, 5s), true);
    case Kind::upgrade: return h.trial.upgrade(h.server);
    case Kind::change_check: {
        const auto which = h.random.below(3);
        stage.wanted.other_web_check ^= which != 0;
        stage.wanted.other_database_check ^= which != 1;
        // A rollout may overtake an earlier one, so each node gets the newest checks.
        const auto change = [&is](Edition& e) {
            e.other_web_check = is.other_web_check, e.other_database_check = is.other_database_check;
        };
        return void(roll_out(h, "other checks", change, true));
    }
    case Kind::add_service: {
        const auto set = [&h](bool has) {
            return roll_out(
                h, has ? "add a service" : "remove a service", [has](Edition& e) { e.has_extra = has; },
                true);
        };
        if (!stage.rollout.within(stage.now())) set(!is.has_extra);
        return;
    }
    case Kind::rename: {
        if (!stage.setup.renamable || is.renamed || !stage.learned.empty()) return;
        const std::string name = one_of<std::string>(h.random, {"ashburn", "zurich"});
        stage.story.rename(h.site_name(), name);
        const auto change = [site = h.site, name](Edition& e) { e.renamed = site, e.new_name = name; };
        return void(roll_out(h, h.site_name() + " is called " + name, change, false));
    }
    case Kind::add_node: return add_node(h);
    case Kind::remove_node: return remove_node(h);
    case Kind::remove_service: return remove_service(h);
    default: return h.trial.install(h.server);
    }
}

} // namespace fairway::sim::swarm
