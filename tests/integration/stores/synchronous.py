#!/usr/bin/env python3
"""Which PostgreSQL primaries cannot commit without their standby, and so cannot have accepted writes while they were unreachable.

Each test starts the primary with its settings, freezes it, and reads the data loss that `approve --dry-run` states.
"""

from collections.abc import Iterator
from contextlib import contextmanager

from world import HEAD, SHOP, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.postgres import Postgres

# The approval is requested after two timeouts, and a silence is stated after two intervals and one timeout.
CONFIG = HEAD + f"""
defaults: {{check: {{interval: 300ms, timeout: 2s, fall: 2, rise: 1, hold_down: 0s}}}}
checks:
  db: {{type: postgres, port: $port, user: fairway, dbname: postgres, max_lag: 10s}}
services:
  {SHOP}:
    policy: {{type: active_passive, follow: primary}}
    stateful: db
    failover: approval
    no_primary_hold: 5s
    hooks: {{fence: {{exec: [/bin/false]}}, promote: {{exec: [/bin/false]}}}}
    endpoints: {{east: {{addresses: [$east]}}, west: {{addresses: [$west]}}}}
"""
UNOBSERVED = "any writes since"


class Primary(Postgres):
    options: dict[str, str] = {}  # settings on its command line

    def command(self, **settings: object) -> list[str]:
        return super().command(**settings, **self.options)


class World:
    def __init__(self, lab: Lab) -> None:
        self.lab, self.daemons = lab, 0
        east, west, north = (lab.address(number) for number in (1, 2, 3))
        port = lab.free_port(east, west, north)
        self.east = Primary(lab, "east", east, port).start_primary()
        self.east.sql("ALTER SYSTEM SET cluster_name = '15/main'")  # Debian sets it in a file
        self.west = Postgres(lab, "west", west, port).start_standby(self.east)
        self.north = Postgres(lab, "north", north, port)

    @contextmanager
    def fairwayd(self) -> Iterator[Fairwayd]:
        self.daemons += 1
        fairway = Fairwayd(self.lab, CONFIG, name=f"fairwayd{self.daemons}", port=self.east.port, east=self.east.address, west=self.west.address).start()
        try:
            yield fairway
        finally:
            equal(fairway.stop(), 0, "the exit status of fairwayd")

    def stated_loss(self, names: str, standbys: int = 1, **options: str) -> str:
        """With this synchronous_standby_names, once so many standbys stream."""
        self.east.process.stop()
        self.east.options = {"synchronous_standby_names": names, "synchronous_commit": "on", **options}
        self.east.restart()
        streaming = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND flush_lsn IS NOT NULL"
        wait_until("the standbys stream", lambda: self.east.sql(streaming) == [str(standbys)], 20, every=0.2)
        with self.fairwayd() as fairway:
            wait_until("both databases have passed three probes", lambda: [m["passes"] >= 3 for m in fairway.status()["members"]] == [True, True], 20, every=0.1)
            equal([(e["role"], e["epoch"]) for e in fairway.service(SHOP)["endpoints"]], [("primary", 1), ("standby", 1)], "the roles and timelines")
            self.east.freeze()
            try:
                wait_until("the failover needs approval", lambda: (fairway.service(SHOP)["switch"] or {}).get("step") == "awaiting approval", 30, every=0.1)
                return " ".join(fairway.ctl("approve", SHOP, "--dry-run").split())
            finally:
                self.east.thaw()


def is_exempt(text: str) -> None:
    check(UNOBSERVED not in text and "No data loss is expected" in text, text)


def is_exposed(text: str) -> None:
    check(UNOBSERVED in text and "No data loss is expected" not in text, text)


@story("a primary whose only standby confirms every commit loses no unobserved writes")
def _(world: World) -> None:
    is_exempt(world.stated_loss("west"))
    is_exempt(world.stated_loss("*"))


@story("an asynchronous primary may have accepted writes")
def _(world: World) -> None:
    is_exposed(world.stated_loss(""))


@story("so may one with synchronous_commit = local")
def _(world: World) -> None:
    is_exposed(world.stated_loss("west", synchronous_commit="local"))


@story("so may one that lists another standby, which may connect at any time")
def _(world: World) -> None:
    is_exposed(world.stated_loss("ANY 1 (west, north)"))


@story("so may one with cluster_name on its command line, as Patroni starts it")
def _(world: World) -> None:
    is_exposed(world.stated_loss("west", cluster_name="east"))


@story("so may one with a second connected standby")
def _(world: World) -> None:
    world.north.start_standby(world.east)
    try:
        is_exposed(world.stated_loss("*", standbys=2))
    finally:
        world.north.process.stop()


@story("an account without pg_monitor reads roles and timelines, but cannot prove that replication is synchronous")
def _(world: World) -> None:
    world.east.sql("SET synchronous_commit = local; REVOKE pg_monitor FROM fairway")
    is_exposed(world.stated_loss("west"))


tell(World)
