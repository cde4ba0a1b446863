"""Schedules: a setup and its events, drawn from a seed or fixed by name."""

import dataclasses
import random
from dataclasses import dataclass

from .history import DEFAULT, SHORT, Timing

STORES = ("postgresql", "patroni", "mariadb")
# partition: between the name server and a site. firewall: the same for the database's port alone. kill: kill -9 of fairwayd.
FAULTS = ("power", "crash", "hang", "restart", "read_only", "cut", "stall", "slow", "partition", "firewall", "kill")
# Inside a database (data_faults.py). The standby receives and does not apply: it was told to stop, a report blocks it, or its applier has failed.
APPLY_FAULTS = ("stop_apply", "block_apply", "break_apply")
DATA_FAULTS = (*APPLY_FAULTS, "full_disk", "block_archive")
ROUTINE = ("switchover", "failback", "drain", "freeze", "reload", "upgrade")
# Of one node. node_wipe: it loses its power and returns with an empty disk. stop: an orderly one. It cannot reach etcd (etcd_cut), the other
# nodes (isolate), or a site (blind). etcd_restore: all members are restored from a snapshot of the start.
CLUSTER_FAULTS = ("node_power", "node_wipe", "stop", "kill", "etcd_cut", "isolate", "blind", "etcd_restore")
# What an isolated standby site loses (the event `uplink`). references: its name servers reach neither them nor the power switch. probes: no name
# server outside the primary's site reaches that site. replication: a stall. peers: its nodes are cut off from the rest of the cluster.
LINKS = ("references", "probes", "replication")
CLUSTER_LINKS = (*LINKS, "peers")
# What fails in the event `links` of a pair (pair_links.py). public: between the name servers, and to the other site's application. private:
# replication, and probes and ssh to the other site's database. switch: `cut_off` fails.
PAIR_LINKS = ("public", "private", "switch", "references")
# For a few seconds the primary's site loses its links to the other database sites, or its whole uplink. With `until`, only replication stays
# down for the whole time, as with a late retransmission.
INTERRUPTIONS = ("interrupt_sites", "interrupt_uplink")
STATES = {"postgresql": ("reader", "stop_apply", "block_apply", "full_disk", "logical_slot", "archive"),
          "mariadb": ("reader", "stop_apply", "block_apply", "break_apply", "full_disk", "restore", "restore")}


@dataclass(frozen=True)
class ClusterSetup:
    """ns1 is in east, ns2 in west, and ns3 in a third datacenter that has no database. A pair has neither ns3 nor an etcd."""

    witness: bool = False   # ns3 is one
    etcd_auth: bool = False
    etcd_members: int = 1   # one beside ns3, or one beside each node
    restarts: bool = False  # a rollout restarts each node instead of reloading it
    prepare: float = 0.3    # seconds that this hook takes; with 0 there is none
    old: bool = False       # the nodes begin with an older release
    pair: bool = False
    linked: bool = True     # the nodes of a pair begin with the section `cluster`

    def __str__(self) -> str:
        return ",".join(["pair" if self.pair else f"3-nodes,{self.etcd_members}-etcd", *(name for name in ("witness", "etcd_auth", "restarts", "old") if getattr(self, name))])


@dataclass(frozen=True)
class Setup:
    sites: tuple[str, ...] = ("east", "west")
    synchronous: bool = False
    cascade: bool = False
    slots: bool = False
    pgbouncer: bool = False
    reader: bool = False         # west has a second standby, which Fairway probes and the hooks do not know
    logical_slot: bool = False   # the first primary has one, and nobody consumes it
    archive: bool = False        # all servers archive WAL, and restore it from there
    small_disk: bool = False     # each data directory is a file system that can be filled
    tls_key: bool = False        # each data directory has a key with mode 0400
    orderly: bool = False        # a site that loses power shuts down, and refuses ssh until after the fence has begun
    automatic: bool = True
    deep_check: bool = False     # the application's health page fails while its database does not answer
    hidden_switch: bool = False  # a partition also hides the site's power switch, so cut_off fails
    autostart: bool = True       # a database starts when its machine boots
    reaction: float = 2          # seconds until the operator runs an offered command
    on_call: bool = False        # nobody approves, or repairs an outage, before the pager shows it
    patient: bool = False        # ssh and the hooks have their shipped timeouts
    write_test: bool = False     # the postgres check has that key, without which a node of 0.6.0 runs no write test
    timing: Timing = SHORT
    cluster: ClusterSetup | None = None

    def __str__(self) -> str:
        options = [name for name in ("cascade", "slots", "pgbouncer", "reader", "logical_slot", "archive", "deep_check", "hidden_switch", "orderly", "on_call")
                   if getattr(self, name)]
        options += [str(self.cluster)] if self.cluster else []
        options += [f"from-{self.sites[0]}"] if self.sites[0] != "east" else []
        return ",".join([f"{len(self.sites)}-sites", "sync" if self.synchronous else "async", "automatic" if self.automatic else "approval", *options])


@dataclass(frozen=True)
class Event:
    """It begins `at` seconds after the start, or after the next `anchor`: the start of a fence or a promotion, or a boot. A cluster has more: see anchors.py.

    With the anchor `before_fence` the fence waits until the fault has begun and the primary has accepted further writes. `restore` has the anchor
    `errant`: it happens only if a rejoin hook asks for it. The anchor `idle` waits until the other events and their consequences have ended.
    """

    kind: str
    role: str = ""    # primary, standby or last (the last standby), resolved when the event begins
    at: float = 0
    lasts: float = 0  # at most: a fault of the primary also ends shortly after the failover that it caused
    anchor: str = ""
    node: str = ""    # its name, or `hook` for the one that began the latest hook; a rollout begins with it
    until: str = ""   # an anchor that ends the event before `lasts` has passed
    links: tuple[str, ...] = ()  # in the order in which they return, `pause` seconds apart; of `site_loss`: they are down when the site boots
    pause: float = 0
    words: tuple[str, ...] = ()  # of `command`: the arguments of fairwayctl

    def __str__(self) -> str:
        when = f"{self.anchor}+" if self.anchor else ""
        where, lasts = ",".join(filter(None, (self.node, self.role))), f"/{self.until or f'{self.lasts:g}'}" if self.lasts else ""
        return f"{self.kind}{f'({where})' if where else ''}@{when}{self.at:g}{lasts}" + (f":{f'+{self.pause:g}:'.join(self.links)}" if self.links else "")


@dataclass(frozen=True)
class Schedule:
    name: str
    setup: Setup
    events: tuple[Event, ...]


def draw(store: str, seed: int, states: bool = True) -> Schedule:
    """One event that can move the primary, and one to three that overlap it or its consequences.

    With `states`, two of four consecutive seeds also get a state of the databases, one of five ends with an isolated standby site, and
    another with an interruption. That changes no other choice.
    """
    rng = random.Random(f"{store}/{seed}")
    setup = draw_setup(store, rng)
    kind = weighted(rng, power=32, switchover=24, crash=12, hang=8, partition=10, firewall=6, restart=3, read_only=5)
    main = _draw_event(rng, kind, "standby" if kind == "switchover" else "primary", rng.uniform(1, 10))
    if main.lasts and kind != "restart" and rng.random() < 0.8:
        main = dataclasses.replace(main, lasts=25 if kind in ("power", "crash", "hang") else 16)
    events = [main, *(draw_companion(rng, setup, main) for _ in range(rng.choice((1, 1, 2, 2, 3))))]
    if states and store in STATES and seed % 4 >= 2:
        setup, more = _draw_state(random.Random(f"{store}/state/{seed}"), store, setup, main)
        events += more
    setup = dataclasses.replace(setup, orderly=states and seed % 3 == 0)
    first = min(e.at for e in events if not e.anchor)
    events = [e if e.anchor else dataclasses.replace(e, at=round(e.at - first, 1)) for e in events]
    uplink = draw_uplink(store, seed, LINKS) + draw_interruption(store, seed) if states else ()
    return Schedule(str(seed), setup, (*sorted(events, key=lambda e: (bool(e.anchor), e.at)), *uplink))


def draw_uplink(store: str, seed: int, links: tuple[str, ...]) -> tuple[Event, ...]:
    """For every fifth seed. The isolation outlasts the 11 s after which a failover needs approval, and most pauses leave time for a failover."""
    if seed % 5:
        return ()
    rng = random.Random(f"{store}/uplink/{seed}")
    order = tuple(rng.sample(links, len(links)))
    return (Event("uplink", "standby", 0, round(rng.uniform(14, 20), 1), "idle", links=order, pause=round(rng.uniform(4, 16), 1)),)


def draw_interruption(store: str, seed: int) -> tuple[Event, ...]:
    """For every fifth seed, of 5 to 30 s. In half of them the fence can log in."""
    if seed % 5 != 2:
        return ()
    rng = random.Random(f"{store}/interruption/{seed}")
    return (Event(rng.choice(INTERRUPTIONS), "primary", 1, round(rng.uniform(5, 30), 1), "idle", until=rng.choice(("", "fence"))),)


def fixed_interruptions(prefix: str, cluster: ClusterSetup) -> list[Schedule]:
    """With the default settings: PREFIX-sites-11 and the like. In PREFIX-sites-late only replication takes 30 s to resume, so a failover turns back."""
    setup, schedules = Setup(timing=DEFAULT, patient=True, cluster=dataclasses.replace(cluster, prepare=0)), []
    for kind in INTERRUPTIONS:
        name = f"{prefix}-{kind.removeprefix('interrupt_')}"
        schedules += [Schedule(f"{name}-{seconds}", setup, (Event(kind, "primary", 0, seconds),)) for seconds in (5, *range(8, 17), 30)]
        schedules.append(Schedule(f"{name}-late", setup, (Event(kind, "primary", 0, 30, until="fence"),)))
    return schedules


def _draw_state(rng: random.Random, store: str, setup: Setup, main: Event) -> tuple[Setup, list[Event]]:
    """Its fault begins before the main event."""
    state, lead = rng.choice(STATES[store]), rng.uniform(1, 12)
    at = round(main.at - lead, 1)
    if state in APPLY_FAULTS:  # it outlasts the time of G6, unless `promote` has dealt with it
        return setup, [Event(state, "standby", at, round(lead + 40, 1), until="decided")]
    lasts = round(lead + rng.uniform(6, 16), 1)
    if state == "reader":  # the standby that the hooks promote falls behind the other one
        return dataclasses.replace(setup, reader=True, slots=False), [Event(rng.choice(("cut", "stall")), "standby", at, lasts)]
    if state == "full_disk":
        return dataclasses.replace(setup, small_disk=True), [Event(state, "primary", at, lasts)]
    if state == "archive":
        return dataclasses.replace(setup, archive=True), [Event("block_archive", "primary", at, lasts)]
    if state == "restore":
        return setup, [Event(state, anchor="errant")]
    return dataclasses.replace(setup, logical_slot=True), []


def with_on_call(schedule: Schedule, on_call: bool | None) -> Schedule:
    """By default for odd seeds. It does not change the events."""
    return dataclasses.replace(schedule, setup=dataclasses.replace(schedule.setup, on_call=int(schedule.name) % 2 == 1 if on_call is None else on_call))


def weighted(rng: random.Random, **weights: int) -> str:
    return rng.choices(list(weights), list(weights.values()))[0]


def draw_setup(store: str, rng: random.Random) -> Setup:
    # A Patroni standby cluster is asynchronous, and its hooks know two clusters.
    three = store != "patroni" and rng.random() < 0.35
    return Setup(sites=("east", "west", "north")[:2 + three], synchronous=store != "patroni" and rng.random() < 0.35, cascade=three and rng.random() < 0.45,
                 slots=store == "postgresql" and rng.random() < 0.3, pgbouncer=store != "mariadb" and rng.random() < 0.25, automatic=rng.random() < 0.8,
                 deep_check=rng.random() < 0.5, hidden_switch=rng.random() < 0.4, reaction=round(rng.uniform(1, 4), 1))


def _draw_event(rng: random.Random, kind: str, role: str, at: float, anchor: str = "") -> Event:
    shortest, longest = {"kill": (0.1, 4), "restart": (0.1, 2)}.get(kind, (3, 14))
    lasts = 0 if kind in ("switchover", "failback", "reload", "upgrade") else rng.uniform(shortest, longest)
    return Event(kind, "" if kind in ("failback", "freeze", "reload", "upgrade", "kill") else role, round(at, 1), round(lasts, 1), anchor)


def draw_companion(rng: random.Random, setup: Setup, main: Event) -> Event:
    kind = weighted(rng, cut=7, stall=11, slow=7, power=7, crash=7, hang=4, restart=5, read_only=3, partition=6, firewall=3, kill=10,
                    switchover=5, failback=5, drain=5, freeze=4, reload=5, upgrade=6)
    standby = rng.choice(("standby", "standby", "last"))
    if kind in ("cut", "stall", "slow"):  # it begins first, so that the standby is behind when it is needed
        lead = rng.uniform(0.3, 12)
        if setup.synchronous and lead < 7:  # so shortly before that no probe sees it
            lead = 0.15 + lead / 25
        return Event(kind, standby, round(main.at - lead, 1), round(lead + rng.uniform(4, 14), 1))
    role = standby if kind == "switchover" or rng.random() < 0.55 else "primary"
    anchor = weighted(rng, none=5, fence=2, promote=2, boot=4 if main.kind == "power" else 0)
    if kind == "failback":
        anchor = "boot" if main.kind == "power" else "promote"
    if anchor == "boot":
        return _draw_event(rng, kind, standby if kind == "switchover" else "primary", rng.uniform(0, 9), anchor)
    if anchor != "none":
        return _draw_event(rng, kind, role, rng.uniform(0, 8 if kind == "failback" else 1), anchor)
    event = _draw_event(rng, kind, role, 0)
    return dataclasses.replace(event, at=round(main.at + rng.uniform(-min(event.lasts, 6), min(main.lasts, 10) or 2), 1))


FIXED = {schedule.name: schedule for schedule in (
    # With Fairway's default settings, for docs/performance.md.
    Schedule("power-loss", Setup(timing=DEFAULT), (Event("power", "primary", 0, 60),)),
    Schedule("switchover", Setup(timing=DEFAULT), (Event("switchover", "standby"),)),
    Schedule("database-crash", Setup(timing=DEFAULT, deep_check=True), (Event("crash", "primary", 0, 120),)),
    # The same settings, for G7.
    Schedule("on-call-approval", Setup(timing=DEFAULT, automatic=False, on_call=True), (Event("power", "primary", 0, 60),)),
    Schedule("on-call-drain", Setup(timing=DEFAULT, on_call=True), (Event("drain", "standby", 0, 90), Event("crash", "primary", 3, 10))),
    Schedule("on-call-switchover", Setup(timing=DEFAULT, on_call=True), (Event("switchover", "standby"), Event("drain", "standby", 25, 20))),
    # No operator retries the fence within the time of G6.
    Schedule("shutdown", Setup(orderly=True, reaction=60), (Event("power", "primary", 0, 60),)),
    # States of the databases. The last four are for one store each.
    Schedule("reader-ahead", Setup(reader=True), (Event("cut", "standby", 0, 30), Event("power", "primary", 15, 25))),
    Schedule("reader-switchover", Setup(reader=True), (Event("switchover", "standby"),)),
    Schedule("stopped-apply", Setup(), (Event("stop_apply", "standby", 0, 50, until="decided"), Event("power", "primary", 8, 45))),
    Schedule("blocked-apply", Setup(), (Event("block_apply", "standby", 0, 50, until="decided"), Event("power", "primary", 8, 45))),
    Schedule("blocked-switchover", Setup(), (Event("block_apply", "standby", 0, 50, until="decided"), Event("switchover", "standby", 8))),
    Schedule("full-disk", Setup(small_disk=True), (Event("full_disk", "primary", 0, 25), Event("switchover", "standby", 3))),
    Schedule("postgresql-slot", Setup(logical_slot=True), (Event("switchover", "standby"),)),
    Schedule("postgresql-archive", Setup(archive=True), (Event("block_archive", "primary", 0, 20), Event("switchover", "standby", 2))),
    Schedule("mariadb-broken-apply", Setup(), (Event("break_apply", "standby", 0, 50, until="decided"), Event("power", "primary", 8, 60))),
    Schedule("mariadb-restore", Setup(), (Event("partition", "primary", 0, 60), Event("restore", anchor="errant"))),
    # Short ones, for CI.
    Schedule("short-power-loss", Setup(synchronous=True, tls_key=True), (Event("power", "primary", 0, 25), Event("reload", at=2))),
    Schedule("short-lagging-switchover", Setup(slots=True), (Event("stall", "standby", 0, 5), Event("switchover", "standby", 1))),
    Schedule("short-killed-daemon", Setup(pgbouncer=True, deep_check=True), (Event("crash", "primary", 0, 20), Event("kill", lasts=0.5, anchor="promote"))),
    Schedule("short-firewall", Setup(), (Event("firewall", "primary", 0, 13), Event("upgrade", at=3))),
    Schedule("short-switchover", Setup(), (Event("switchover", "standby"),)),
    Schedule("short-partition", Setup(tls_key=True), (Event("partition", "primary", 0, 60),)),
    # The references return first, so the primary looks dead and the standby's last known lag is zero.
    Schedule("short-isolated-standby", Setup(), (Event("uplink", "standby", 0, 15, links=LINKS, pause=30),)),
    # The standby misses the last writes, after Fairway has seen it catch up. Only the proof of `promote` prevents their loss.
    Schedule("short-unproven-switchover", Setup(), (Event("switchover", "standby", 1), Event("cut", "standby", 0, 60, "before_fence", until="decided"))),
)}
SHORT_NAMES = [name for name in FIXED if name.startswith("short-")]
