#!/usr/bin/env python3
"""The mongodb check against MongoDB itself: a replica set that loses its primary, then its majority, and servers that are special."""

from __future__ import annotations

import socket
import sys

if "--help" in sys.argv[1:]:  # before the imports, which need further packages
    print(f"usage: {sys.argv[0]}\n\n{__doc__}")
    sys.exit()

from world import HEAD, Fairwayd, check, equal, story, tell, wait_until
from stores_world import Sees, fact
from lab.mongodb import MongoDB, primary, replica_set

CHECKS = """
defaults: {check: {interval: 500ms, retest: 100ms, rise: 2, hold_down: 0s}}
checks:
  db: {type: mongodb, port: $port, max_lag: 10s}
services:
  shop.gtm.example.com:
    policy: {type: active_passive, follow: primary}
    stateful: db
    endpoints: {east: {addresses: [$one]}, west: {addresses: [$two]}}
  rest.gtm.example.com: {policy: weighted, stateful: db, endpoints: {east: {addresses: [$others]}}}
"""
SHOP = "shop.gtm.example.com"


class World(Sees):
    def __init__(self, lab):
        addresses = [lab.address(n) for n in range(1, 7)]
        port = lab.free_port(*addresses)
        names = ("one", "two", "arbiter", "alone", "new", "versioned")
        servers = [MongoDB(lab, name, address, port) for name, address in zip(names, addresses)]
        self.one, self.two, self.arbiter, self.alone, self.new, self.versioned = servers
        self.members = servers[:3]
        replica_set(self.members, arbiter=self.arbiter)
        self.alone.start("--maxConns", "20")
        self.new.start("--replSet", "shop")
        self.versioned.start("--setParameter", "enableTestCommands=true")
        self.versioned.command("setParameter", 1, requireApiVersion=True)
        self.fairway = Fairwayd(lab, HEAD + CHECKS, port=port, one=self.one.address, two=self.two.address,
                                others=", ".join(s.address for s in servers[2:]))
        self.fairway.start()


@story("the primary, its secondary and the arbiter name their roles", stop=True)
def _(world):
    wait_until("the first member is the primary", lambda: primary(world.members) is world.one, 20)
    world.sees("db", world.one, "pass", "ok", "role=primary", "quorum=yes", "read_only=no", "system=shop")
    world.sees("db", world.two, "pass", "ok", "role=standby", "quorum=yes", "read_only=yes", "system=shop")
    world.sees("db", world.arbiter, "fail", "role", "quorum=yes")
    equal(fact(world.member("db", world.one), "epoch"), fact(world.member("db", world.two), "epoch"), "the term of both")
    wait_until("users are sent to the primary", lambda: world.fairway.addresses(SHOP) == [world.one.address], 10)


@story("a server alone is a primary, one without a set's configuration serves nobody, and one that wants a version of the API is asked with it")
def _(world):
    world.sees("db", world.alone, "pass", "ok", "role=primary")
    check("Does not have a valid replica set config" in world.new.hello().get("info", ""), f"{world.new.hello()}")
    world.sees("db", world.new, "fail", "starting")
    world.sees("db", world.versioned, "pass", "ok", "role=primary")


@story("a server without a free connection says nothing of its role")
def _(world):
    held = []
    try:
        for _ in range(30):
            held.append(socket.create_connection((world.alone.address, world.alone.port), timeout=5))
        world.sees("db", world.alone, "unknown", "not_admitted")
    finally:
        for one in held:
            one.close()
    world.sees("db", world.alone, "pass", "ok", "role=primary")


@story("the primary dies: the set elects another in a higher term, and users are sent to it")
def _(world):
    before = int(fact(world.member("db", world.one), "epoch"))
    world.one.process.kill()
    world.sees("db", world.two, "pass", "ok", "role=primary")
    check(int(fact(world.member("db", world.two), "epoch")) > before, "the term has grown")
    wait_until("users are sent to the new primary", lambda: world.fairway.addresses(SHOP) == [world.two.address], 10)


@story("the old primary comes back as a secondary, and users stay where they are")
def _(world):
    world.one.start("--replSet", "shop")
    world.sees("db", world.one, "pass", "ok", "role=standby", "quorum=yes")
    equal(world.fairway.addresses(SHOP), [world.two.address], "the answer")


@story("without a majority nobody is primary, and no answer changes")
def _(world):
    wait_until("the second member leads", lambda: primary(world.members) is world.two, 20)
    world.one.process.kill()
    world.arbiter.process.kill()
    world.sees("db", world.two, "degraded", "no_quorum", "role=standby", "quorum=no", "read_only=yes")
    for _ in range(10):
        equal(world.fairway.addresses(SHOP), [world.two.address], "the answer")
    world.arbiter.start("--replSet", "shop")
    world.sees("db", world.two, "pass", "ok", "role=primary", "quorum=yes")


tell(World)
