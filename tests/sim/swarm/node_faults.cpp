// What happens to name servers, to their network and to etcd.
#include "tests/sim/swarm/trial.hpp"

namespace fairway::sim::swarm {

namespace {

void lose_node(Happening& h) {
    const bool loses_disk = h.event.kind == Kind::disk_loss;
    const auto how = loses_disk ? 0 : h.random.below(3);
    h.stage.note(h.server.name + (loses_disk ? " loses its disk"
                                  : how == 0 ? " loses power"
                                  : how == 1 ? " crashes"
                                             : " stops"));
    h.trial.restart(h.server, h.event.lasts, how == 2, how == 0);
    if (!loses_disk) return;
    h.stage.story.lose_disk(h.server.name);
    h.stage.state_lost = true;
}

void fail_disk(Happening& h) {
    Disk& disk = h.stage.story.disk(h.server.name);
    if (h.random.chance(0.5)) disk.hangs = true;
    else disk.failure = "disk full";
    h.stage.impair(h.server, h.event.lasts + 6s); // The next heartbeat writes what is owed.
    h.fault("the disk of " + h.server.name + (disk.hangs ? " hangs" : " is full"),
            [&disk] { disk.hangs = false, disk.failure.clear(); });
}

void cut_uplink(Happening& h) {
    ClusterStory& story = h.stage.story;
    const std::string node = h.server.name;
    h.stage.impair(h.server, h.event.lasts, true);
    if (!h.stage.setup.cluster && h.random.chance(0.3)) {
        story.eye(node).interface = false;
        return h.fault(node + " has no route", [&story, node] { story.eye(node).interface = true; });
    }
    story.cut_off(node);
    h.fault(node + " loses its uplink", [&story, node] { story.cut_off(node, false); });
}

/// One node does not reach one site, and perhaps no other node either.
void blind_node(Happening& h) {
    ClusterStory& story = h.stage.story;
    const std::string node = h.server.name;
    const Sight says = one_of(h.random, {saying::nothing(), saying::nothing(), saying::refused()});
    const bool minority = h.random.chance(0.4);
    const std::vector<Target*> targets = story.world().targets(h.site_name());
    for (const Target* t : targets) story.target_for(node, t->name, says);
    if (minority) story.cut_streams_of(node);
    h.stage.impair(h.server, h.event.lasts, true);
    h.fault(node + " does not reach " + h.site_name() + (minority ? " and the other nodes: " : ": ") +
                says.detail,
            [&story, node, targets, minority] {
                for (const Target* t : targets) story.target_works_for(node, t->name);
                if (minority) story.cut_streams_of(node, false);
            });
}

void cut_link(Happening& h) {
    Stage& stage = h.stage;
    const std::string a = h.site_name(), b = site_names[(h.site + 1) % stage.setup.sites];
    stage.story.cut(a, b);
    stage.hold(stage.network, h.event.lasts);
    stage.hold(stage.isolations, h.event.lasts);
    stage.hold(stage.site_link_faults, h.event.lasts);
    for (auto& [name, s] : stage.servers)
        if (const std::string& home = stage.story.eye(name).home->name;
            !stage.setup.cluster && (home == a || home == b))
            stage.impair(s, h.event.lasts, true);
    h.fault("the link between " + a + " and " + b + " fails", [&stage, a, b] { stage.story.mend(a, b); });
}

void fail_streams(Happening& h) {
    ClusterStory& story = h.stage.story;
    h.stage.hold(h.stage.network, h.event.lasts);
    switch (h.random.below(3)) {
    case 0:
        story.cut_streams();
        return h.fault("no node reaches another", [&story] { story.mend_streams(); });
    case 1: {
        const std::uint64_t nodes = h.stage.setup.pair ? 2 : 3;
        const auto from = static_cast<NodeIndex>(h.random.below(nodes)),
                   to = static_cast<NodeIndex>((from + 1) % nodes);
        story.net().cut.insert({from, to});
        return h.fault("a stream fails in one direction", [&story, from, to] {
            story.net().cut.erase({from, to});
        });
    }
    default:
        story.net().delay = h.random.chance(0.5) ? 150ms : 300ms, story.net().loss = 0.2;
        return h.fault("the streams are slow", [&story] { story.net().delay = {}, story.net().loss = 0; });
    }
}

void fail_etcd(Happening& h) {
    ClusterStory& story = h.stage.story;
    SimEtcd& etcd = story.etcd();
    h.stage.hold(h.stage.etcd_faults, h.event.lasts);
    switch (h.random.below(6)) {
    case 0: etcd.stopped = true; return h.fault("etcd stops", [&etcd] { etcd.stopped = false; });
    case 1: etcd.full = true; return h.fault("etcd is full", [&etcd] { etcd.full = false; });
    case 2:
        etcd.elects_until = story.now() + std::min<Duration>(h.event.lasts, 9s);
        return h.fault("etcd elects a leader", [] {});
    case 3:
        story.cut_from_etcd(h.server.name);
        return h.fault(h.server.name + " does not reach etcd",
                       [&story, node = h.server.name] { story.cut_from_etcd(node, false); });
    default:
        etcd.stopped = true;
        etcd.restore(h.random.chance(0.3) ? SimEtcd::Past{} : h.stage.etcd_backup);
        return h.fault("etcd is restored", [&etcd] { etcd.stopped = false; });
    }
}

} // namespace

void strike_node(Happening& h) {
    using enum Kind;
    Stage& stage = h.stage;
    const std::string& node = h.server.name;
    switch (h.event.kind) {
    case disk_fault: return fail_disk(h);
    case stall:
        if (h.server.impaired.within(stage.now())) return;
        stage.note(node + " stalls for " + fairway::to_string(h.event.lasts));
        stage.story.stall_node(node, h.event.lasts);
        h.server.stalled_until = stage.now() + h.event.lasts;
        return stage.impair(h.server, h.event.lasts, true);
    case clock_step:
        if (h.server.impaired.within(stage.now()) || !stage.story.controller(node)) return;
        stage.note("the clock of " + node + " is stepped");
        stage.has_stepped_clock = true;
        stage.impair(h.server, 6s); // Its next heartbeat stores the new times.
        return stage.story.step_clock(node, one_of<Duration>(h.random, {-24h * 3653, 24h * 3653, -2h, 2h}));
    case uplink: return cut_uplink(h);
    case references:
        stage.story.references(saying::nothing());
        stage.hold(stage.network, h.event.lasts);
        return h.fault("the references time out", [&stage] {
            for (Target* t : stage.story.world().targets("")) t->says.reset();
        });
    case blind: return blind_node(h);
    case link_cut: return cut_link(h);
    case stream_fault: return stage.setup.cluster ? fail_streams(h) : void();
    case etcd_fault: return stage.setup.etcd ? fail_etcd(h) : void();
    default: return lose_node(h);
    }
}

} // namespace fairway::sim::swarm
