// What happens to the two links and the power switch of a pair.
#include "tests/sim/swarm/trial.hpp"

namespace fairway::sim::swarm {

namespace {

void set_links(Stage& stage) {
    World& world = stage.story.world();
    world.public_link = stage.public_link_faults.open == 0;
    world.private_link = stage.private_link_faults.open == 0;
    world.settle();
    stage.changed = stage.disturbed = stage.now();
}

void cut_public_uplink(Happening& h) {
    Stage& stage = h.stage;
    Site& site = stage.story.world().site(h.site_name());
    if (!std::exchange(site.uplink, false)) return;
    stage.hold(stage.network, h.event.lasts);
    stage.hold(stage.public_uplink_faults, h.event.lasts);
    for (auto& [name, s] : stage.servers)
        if (stage.story.eye(name).home == &site) stage.impair(s, h.event.lasts, true);
    h.fault(site.name + " loses its public uplink", [&site] { site.uplink = true; });
}

void fail_power_switch(Happening& h) {
    Stage& stage = h.stage;
    stage.hold(stage.hook_faults, h.event.lasts);
    stage.hold(stage.power_switch_faults, h.event.lasts);
    stage.story.runbook().power_switch = false;
    h.fault("the power switch fails",
            [&stage] { stage.story.runbook().power_switch = stage.power_switch_faults.open == 0; });
}

/// The operator stops the primary, promotes the standby, and rebuilds the old primary.
void promote_by_hand(Happening& h) {
    Cluster* database = h.stage.database_of(h.service);
    Database* old = database ? database->primary() : nullptr;
    if (!old) return;
    const auto next = std::ranges::find_if(database->servers(), [&](const Database& d) {
        return d.site() != old->site() && d.state() == Database::State::running;
    });
    if (next == database->servers().end()) return;
    h.stage.history(h.service).by_hand = h.stage.now();
    old->fence();
    next->promote();
    h.fault(next->address + " is promoted by hand", [old] {
        if (old->fenced()) old->rejoin();
    });
}

} // namespace

void cut_links(Stage& stage, bool public_link, bool private_link, Duration lasts) {
    if (public_link) stage.hold(stage.public_link_faults, lasts);
    if (private_link) stage.hold(stage.private_link_faults, lasts);
    if (private_link) stage.hold(stage.isolations, lasts);
    stage.hold(stage.network, lasts);
    set_links(stage);
    stage.after(lasts, [&stage] {
        stage.note("a link returns");
        set_links(stage);
    });
}

void strike_pair(Happening& h) {
    using enum Kind;
    switch (h.event.kind) {
    case public_uplink: return cut_public_uplink(h);
    case power_switch: return fail_power_switch(h);
    case promotion_by_hand: return promote_by_hand(h);
    case long_site_loss: {
        Event loss = h.event;
        loss.kind = site_loss;
        loss.lasts = h.random.between(4min, 12min);
        Happening longer{h.trial, h.stage, loss, h.random, h.service, h.site, h.server};
        return strike_world(longer);
    }
    default:
        h.stage.note(h.event.kind == public_link ? "the public link fails" : "the private link fails");
        return cut_links(h.stage, h.event.kind == public_link, h.event.kind == private_link, h.event.lasts);
    }
}

} // namespace fairway::sim::swarm
