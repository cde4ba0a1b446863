#!/usr/bin/env python3
"""A Redis master that refuses something is still the master: users stay where they are, and nothing is fenced or promoted (L1a)."""

import time

from world import HEAD, Fairwayd, check, equal, story, tell, wait_until
from lab.redis import Redis

CONFIG = HEAD + """
checks:
  cache: {type: redis, port: $port, interval: 250ms, retest: 100ms, rise: 2, hold_down: 0s, max_lag: 10s}
services:
  cache.gtm.example.com:
    policy: {type: active_passive, follow: primary}
    application: {type: tcp, port: $port}
    stateful: cache
    endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}}
    failover: {mode: automatic, after: 0s}
    no_primary_hold: 5s
    hooks:
      fence:   {exec: [/bin/sh, -c, "echo fence >> $notes"], timeout: 5s}
      promote: {exec: [/bin/sh, -c, "echo promote >> $notes"], timeout: 5s}
"""
CACHE = "cache.gtm.example.com"
HELD = 7  # seconds: longer than no_primary_hold


class World:
    def __init__(self, lab):
        addresses = [lab.address(n) for n in (1, 2)]
        port = lab.free_port(*addresses)
        self.east, self.west = (Redis(lab, name, address, port) for name, address in zip(("east-redis", "west-redis"), addresses))
        self.east.start()
        self.west.start(master=self.east)
        self.notes = lab.directory / "hooks"
        self.notes.touch()
        self.fairway = Fairwayd(lab, CONFIG, east=self.east.address, west=self.west.address, port=port, notes=self.notes).start()
        wait_until("the master is answered", lambda: self.fairway.addresses(CACHE) == [self.east.address], 20)
        self.sees(self.west, "pass", "ok", "role=standby")

    def last(self, server):
        return next(m for m in self.fairway.status()["members"] if m["check"] == "cache" and m["target"].startswith(server.address + ":"))["last"]

    def sees(self, server, outcome, reason, text="", within=20):
        def matches():
            last = self.last(server)
            return last and (last["outcome"], last["reason"]) == (outcome, reason) and text in f"{last['detail']} {last['facts']}" and last
        return wait_until(f"{server.name} is seen {outcome} {reason} `{text}` (it is {self.last(server)})", matches, within)

    def stays(self, watch):
        equal(watch.answers(), [self.east.address], "what was answered all the time")
        equal(self.notes.read_text(), "", "hooks that ran")


@story("a master that has lost the replicas of min-replicas-to-write refuses writes, and is followed on")
def _(world):
    with world.fairway.watch(CACHE) as watch:
        world.east.ask("CONFIG", "SET", "min-replicas-to-write", 1)
        world.west.ask("REPLICAOF", world.east.address, 1)  # nobody listens there
        last = world.sees(world.east, "degraded", "read_only", "role=primary read_only=yes")
        check("NOREPLICAS" in world.east.try_ask("SET", "key", "value").stdout, f"it refuses writes: {last}")
        time.sleep(HELD)
        world.stays(watch)
        world.west.ask("REPLICAOF", world.east.address, world.east.port)
        world.sees(world.east, "pass", "ok", "read_only=no")


@story("a master whose password was changed speaks about us: its role is the last that it named")
def _(world):
    with world.fairway.watch(CACHE) as watch:
        world.east.ask("CONFIG", "SET", "requirepass", "changed")
        world.sees(world.east, "unknown", "auth_failure", "NOAUTH")
        time.sleep(HELD)
        world.stays(watch)
        world.east.ask("-a", "changed", "--no-auth-warning", "CONFIG", "SET", "requirepass", "")
        world.sees(world.east, "pass", "ok", "role=primary")


@story("a master whose connections are all in use speaks about us")
def _(world):
    with world.fairway.watch(CACHE) as watch:
        world.east.ask("CONFIG", "SET", "maxclients", 1)  # the replica has it
        world.sees(world.east, "unknown", "not_admitted", "max number of clients")
        time.sleep(HELD)
        world.stays(watch)


@story("a master that restarts and loads its data is waited for")
def _(world):
    with world.fairway.watch(CACHE) as watch:
        world.east.kill()
        world.east.start()
        world.sees(world.east, "pass", "ok", "role=primary")
        world.east.ask("EVAL", "for i = 1, 500 do redis.call('SET', i, i) end", 0)
        # Redis refuses SAVE while it writes a snapshot for the replica that has just reconnected.
        wait_until("the keys are saved", lambda: "OK" in world.east.try_ask("SAVE").stdout, 20)
        world.east.kill()
        world.east.start(key_load_delay=6000, loading_process_events_interval_bytes=1024)  # 6 ms a key: three seconds
        world.sees(world.east, "fail", "starting", "role=primary", within=5)
        world.sees(world.east, "pass", "ok", "role=primary")
        world.stays(watch)


tell(World)
