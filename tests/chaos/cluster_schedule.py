"""Schedules for three nodes and an etcd. Each has a theme, so that rare coincidences, such as a power loss during `unfence`, are common."""

import dataclasses
import random

from .schedule import CLUSTER_LINKS, ClusterSetup, Event, Schedule, Setup, draw, draw_companion, draw_interruption, draw_setup, draw_uplink, fixed_interruptions, weighted

NODES = ("ns1", "ns2", "ns3")
ROLLOUTS = ("change_check", "add_service", "rename", "add_node", "remove_node")
ONCE = (*ROLLOUTS, "etcd_restore", "drain_www", "freeze_mail")  # at most one of each in a schedule
SITE_LOSS = 30  # seconds at most


def draw_cluster(store: str, seed: int, witness: bool | None = None, etcd_auth: bool | None = None) -> Schedule:
    """The options do not change the events."""
    rng = random.Random(f"{store}/cluster/{seed}")
    cluster = ClusterSetup(witness=rng.random() < 0.25, etcd_auth=rng.random() < 0.4, etcd_members=rng.choice((1, 1, 3)), restarts=rng.random() < 0.25)
    cluster = dataclasses.replace(cluster, witness=cluster.witness if witness is None else witness, etcd_auth=cluster.etcd_auth if etcd_auth is None else etcd_auth)
    setup, theme = draw_setup(store, rng), weighted(rng, site=36, hook=28, routine=18, database=18)
    if rng.random() < 0.6:  # three databases cost a third more CPU time
        setup = dataclasses.replace(setup, sites=setup.sites[:2], cascade=False)
    if theme == "site":
        setup, events = dataclasses.replace(setup, automatic=True), _site_loss(rng, setup)
    elif theme == "hook":
        events = _loss_during_hook(rng)
    elif theme == "routine":
        events = _routine(rng)
    else:
        single = draw(store, seed, states=False)
        setup, events = single.setup, [*single.events, _work(rng, rng.uniform(0, 10)), _node_fault(rng, rng.uniform(0, 14))][:len(single.events) + rng.choice((1, 2))]
    events = [e for n, e in enumerate(events) if e.kind not in ONCE or all(other.kind != e.kind for other in events[:n])]
    first = min(e.at for e in events if not e.anchor)
    events = [dataclasses.replace(e, at=round(e.at - (0 if e.anchor else first), 1), lasts=round(e.lasts, 1)) for e in events]
    # In a third of the isolations, the third node still reaches the primary.
    uplink = draw_uplink(store, seed, tuple(link for link in CLUSTER_LINKS if link != "probes" or seed % 3)) + draw_interruption(store, seed)
    return Schedule(str(seed), dataclasses.replace(setup, cluster=cluster), (*sorted(events, key=lambda e: (bool(e.anchor), e.at)), *uplink))


def _work(rng: random.Random, at: float, anchor: str = "") -> Event:
    kind = weighted(rng, change_check=5, add_service=4, rename=6, add_node=3, remove_node=2, etcd_restore=4, upgrade=1)
    if kind in ROLLOUTS:
        return Event(kind, rng.choice(("primary", "standby")) if kind == "rename" else "", at, rng.uniform(4, 20), anchor, rng.choice(NODES))
    return Event(kind, at=at, lasts=rng.uniform(0.2, 3) if kind == "etcd_restore" else 0, anchor=anchor)


def _node_fault(rng: random.Random, at: float, anchor: str = "") -> Event:
    kind = weighted(rng, node_power=4, node_wipe=5, stop=4, kill=1, etcd_cut=4, isolate=2, blind=2)
    return Event(kind, "primary" if kind == "blind" else "", at, rng.uniform(0.5, 6) if kind in ("stop", "kill") else rng.uniform(3, 14), anchor, rng.choice(NODES))


def _override(rng: random.Random, at: float, lasts: float) -> Event:
    kind = weighted(rng, drain_www=5, freeze_mail=3)
    return Event(kind, "primary" if kind == "drain_www" else "", at, lasts, node=rng.choice(NODES))


def _site_loss(rng: random.Random, setup: Setup) -> list[Event]:
    """For G6: the primary's site dies during routine work, or when status has had time to notice a fault of the cluster."""
    loss = Event(weighted(rng, site_loss=2, site_shutdown=1), "primary", 0, SITE_LOSS)
    kind = weighted(rng, work=11, standing=5, restored=3, second=2)
    if kind == "work":
        events = [_work(rng, -rng.uniform(0, 8))]
    elif kind == "standing":
        events = [Event(weighted(rng, node_power=2, stop=2, etcd_cut=4), at=-10, lasts=30, node=rng.choice(NODES), until="moved")]
    elif kind == "restored":
        events = [Event("etcd_restore", at=-12, lasts=0.5)]
    else:
        events = [draw_companion(rng, setup, dataclasses.replace(loss, kind="power"))]
    if rng.random() < 0.5:
        events.append(_override(rng, -5, 25))
    if rng.random() < 0.35:  # the cluster has something to forget
        events.append(rng.choice((_work, _node_fault))(rng, rng.uniform(1, 7), rng.choice(("moved", "rejoined"))))
    return [loss, *events]


def _loss_during_hook(rng: random.Random) -> list[Event]:
    """The node returns soon, after another one has taken over, or only after the service has moved back."""
    step = weighted(rng, prepare=4, fence=4, promote=4, rejoin=3, unfence=3)
    trigger = "switchover" if step == "unfence" else weighted(rng, switchover=5, site_loss=2, power=2, crash=1)
    events = [Event(trigger, "standby") if trigger == "switchover" else Event(trigger, "primary", 0, SITE_LOSS + 15)]  # outlasts a takeover
    if step == "unfence":  # the standby misses the end of the log, so promote refuses
        events.append(Event("cut", "standby", 0, 9, "fence"))
    until = rng.choice(("", "unfenced")) if step == "unfence" else rng.choice(("", "rejoined") if step == "rejoin" else ("", "", "moved", "back"))
    kind = weighted(rng, node_power=9, node_wipe=5, stop=2, kill=1, isolate=2, etcd_cut=1)
    events.append(Event(kind, "", rng.uniform(0, 0.5), 60 if until else rng.uniform(1, 10), step, "hook", until))
    if until == "back":
        events.append(Event("switchover", "standby", 2, anchor="rejoined"))
    if rng.random() < 0.5:
        events.append(_work(rng, rng.uniform(-5, 6)))
    return events


def _routine(rng: random.Random) -> list[Event]:
    """For G8: no database fails."""
    if rng.random() < 0.25:  # one node has another check than the others, and does not reach the primary's site
        node = rng.choice(NODES[1:])
        return [Event("change_check", at=0, lasts=20, node=node), Event("blind", "primary", 1, 16, node=node), _override(rng, 0, 22)]
    events = [_work(rng, rng.uniform(0, 4)), _node_fault(rng, rng.uniform(2, 12)), rng.choice((_work, _node_fault))(rng, rng.uniform(2, 14))]
    override = rng.choice((_override(rng, -4, 30), _override(rng, -4, 30), Event("drain", "standby", -4, 30), Event("freeze", at=-4, lasts=30)))
    return [*events, override]


CLUSTER_FIXED = {schedule.name: schedule for schedule in (
    # For CI: each event waits for the one before it.
    Schedule("cluster-short", Setup(cluster=ClusterSetup(etcd_auth=True)), (
        Event("drain_www", "primary", node="ns3"), Event("rename", "primary", 4, 2, "previous", "ns2"), Event("node_wipe", "", 0, 0.5, "previous", "ns3"),
        Event("site_loss", "primary", 10, SITE_LOSS, "previous"))),
    *fixed_interruptions("cluster", ClusterSetup(etcd_members=3)),
)}
