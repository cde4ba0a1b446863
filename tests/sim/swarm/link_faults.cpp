// The public and the private link of one site fail, and return, each at a time of its own.
#include "tests/sim/swarm/trial.hpp"

namespace fairway::sim::swarm {

namespace {

/// A standby's stream is an old connection, and resumes only with its next retransmission.
void stall_all_streams(Stage& stage, bool stalled) {
    for (Cluster& database : stage.story.world().clusters()) {
        for (Database& server : database.servers()) server.stream_stalls = stalled;
        database.settle();
    }
}

void cut_link(Happening& h, bool is_public, Duration from, Duration to) {
    Stage& stage = h.stage;
    Site& site = stage.story.world().site(h.site_name());
    const auto set = [&stage, &site, is_public](bool works) {
        (is_public ? site.uplink : site.vpn) = works;
        stage.story.world().settle();
        stage.note(site.name + (works ? " regains its " : " loses its ") + (is_public ? "uplink" : "VPN"));
        stage.changed = stage.disturbed = stage.now();
    };
    stage.after(from, [&stage, &site, set, is_public, lasts = to - from] {
        set(false);
        stage.hold(stage.network, lasts);
        stage.hold(is_public ? stage.public_uplink_faults : stage.isolations, lasts);
        for (auto& [name, s] : stage.servers)
            if (!stage.setup.cluster || stage.story.eye(name).home == &site) stage.impair(s, lasts, true);
        if (!is_public) stall_all_streams(stage, true);
    });
    stage.after(to, [set] { set(true); });
    if (!is_public)
        stage.after(to + h.random.between(0s, 15s), [&stage] { stall_all_streams(stage, false); });
}

} // namespace

void switch_machines_on(Stage& stage) {
    for (Cluster& database : stage.story.world().clusters())
        for (Database& d : database.servers()) {
            if (!d.powered_off() || !database.primary()) continue;
            stage.note(d.address + " is switched on");
            stage.changed = stage.now();
            d.recover();
        }
    stage.refresh();
}

void fail_site_links(Happening& h) {
    Stage& stage = h.stage;
    const Site& site = stage.story.world().site(h.site_name());
    if (!site.uplink || !site.vpn) return;
    const Duration lasts = h.event.lasts, longer = h.random.between(20s, 70s);
    switch (h.random.below(8)) {
    case 0: return cut_link(h, false, 0s, lasts + 30s);
    case 1: return cut_link(h, true, 0s, lasts);
    case 2: // The VPN fails first.
        cut_link(h, false, 0s, longer + lasts);
        return cut_link(h, true, longer, longer + lasts);
    case 3: // The VPN returns last, and an operator does not wait for it.
        cut_link(h, false, 0s, lasts + 30s + longer);
        stage.after(lasts + 30s, [&stage] { switch_machines_on(stage); });
        return cut_link(h, true, 0s, lasts + 15s);
    default:
        cut_link(h, false, 0s, lasts);
        cut_link(h, true, 0s, lasts);
        if (h.random.chance(0.5)) stage.after(lasts + 40s, [&stage] { switch_machines_on(stage); });
    }
}

} // namespace fairway::sim::swarm
