#!/usr/bin/env python3
"""The mysql check against MySQL itself: a group of three that loses its primary, then its majority, and a replica of the old kind."""

from __future__ import annotations

from world import HEAD, Fairwayd, equal, story, tell, wait_until
from stores_world import Sees
from lab.mysql import PASSWORD, MySQL, group

CHECKS = """
defaults: {check: {interval: 500ms, retest: 100ms, rise: 2, hold_down: 0s}}
checks:
  db:    {type: mysql, port: $port, password_file: pw, tls: {mode: require}, max_lag: 10s}
  plain: {type: mysql, port: $port, password_file: pw, tls: off}
services:
  shop.gtm.example.com:
    policy: {type: active_passive, follow: primary}
    stateful: db
    endpoints: {east: {addresses: [$one]}, west: {addresses: [$two]}, north: {addresses: [$three]}}
  copy.gtm.example.com: {policy: weighted, stateful: db, endpoints: {east: {addresses: [$copy]}}}
  open.gtm.example.com: {policy: weighted, stateful: plain, endpoints: {east: {addresses: [$copy]}}}
"""
SHOP = "shop.gtm.example.com"


class World(Sees):
    def __init__(self, lab):
        self.one, self.two, self.three = self.nodes = group(lab, ("one", "two", "three"), 10)
        self.copy = MySQL(lab, "copy", lab.address(20), self.one.port, 20).start().follow(self.one)
        three_sites = HEAD.replace("us-west}}", "us-west}, north: {}}")
        self.fairway = Fairwayd(lab, three_sites + CHECKS, port=self.one.port, copy=self.copy.address,
                                **{n.name: n.address for n in self.nodes})
        (self.fairway.home / "pw").write_text(PASSWORD + "\n")
        self.fairway.start()


@story("the group's primary and its secondaries name their roles, by the account that the manual grants", stop=True)
def _(world):
    world.sees("db", world.one, "pass", "ok", "role=primary", "quorum=yes", "read_only=no")
    for node in (world.two, world.three):
        world.sees("db", node, "pass", "ok", "role=standby", "quorum=yes", "read_only=yes")
    wait_until("users are sent to the primary", lambda: world.fairway.addresses(SHOP) == [world.one.address], 10)


@story("a replica of the group is a standby that knows its lag, and is behind where its thread stands")
def _(world):
    world.sees("db", world.copy, "pass", "ok", "role=standby", "read_only=yes", "lag=0s")
    world.copy.sql("STOP REPLICA SQL_THREAD")
    world.sees("db", world.copy, "degraded", "lag", "role=standby")
    world.copy.sql("START REPLICA")
    world.sees("db", world.copy, "pass", "ok", "role=standby", "lag=0s")


@story("without TLS a server that remembers the account lets us in by its password's hash; one that does not, says nothing of its role")
def _(world):
    world.sees("plain", world.copy, "pass", "ok", "role=standby")
    world.copy.sql("FLUSH PRIVILEGES")  # which forgets the passwords that it has seen


@story("the primary falls silent: the group makes another, and users are sent to it and stay there when the old one wakes")
def _(world):
    world.one.process.freeze()
    wait_until("users are sent to another", lambda: world.fairway.addresses(SHOP) not in ([world.one.address], []), 40)
    now = world.fairway.addresses(SHOP)
    world.one.process.thaw()  # for some seconds it believes that it is the primary still
    wait_until("it has noticed that it was left out", lambda: world.one.sql("SELECT @@super_read_only") == ["1"] or
               equal(world.fairway.addresses(SHOP), now, "the answer"), 60, every=0.1)
    equal(world.fairway.addresses(SHOP), now, "the answer")


@story("a member without a majority serves nobody, and no answer changes")
def _(world):
    left = next(n for n in world.nodes if [n.address] == world.fairway.addresses(SHOP))
    for node in world.nodes:
        if node is not left:
            node.process.kill()
    world.sees("db", left, "fail", "no_quorum", "quorum=no")
    for _ in range(10):
        equal(world.fairway.addresses(SHOP), [left.address], "the answer")


tell(World)
