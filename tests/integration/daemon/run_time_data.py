#!/usr/bin/env python3
"""Joins, their drains and replaced data files are events: they need no reload, and disturb nothing else."""

from __future__ import annotations

import typing

from world import HEAD, ZONE, Fairwayd, Silence, check, equal, story, tell, wait_until
from lab.external_dns import ExternalDns, record
from lab.fairwayd import ControlSocket

SHOP, NEAR = f"shop.{ZONE}", f"near.{ZONE}"
EAST, WEST = "192.0.2.1", "198.51.100.1"
MANY = [f"n{n}.{ZONE}" for n in range(6)]
CONFIG = HEAD + """
clients: {latency: $home/latency.csv}
kubernetes:
  east: {external_dns_token_file: $home/token}
  west: {external_dns_token_file: $home/token}
  services: [{names: ["*.gtm.example.com"], template: web}]
templates: {web: {policy: all, unchecked: true, ttl: 2s}}
services:
  near.gtm.example.com: {policy: latency, unchecked: true, endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [198.51.100.1]}}}
"""


class World:
    def __init__(self, lab: typing.Any) -> None:
        self.map = lab.directory / "latency.csv"
        self.nearest("east")
        (lab.directory / "token").write_text("a-token-0123456789abcdef\n")
        (lab.directory / "token").chmod(0o600)
        self.fairway = Fairwayd(lab, CONFIG.replace("$home", str(lab.directory))).start()
        self.east, self.west = (ExternalDns(lambda: ControlSocket(self.fairway.socket), site) for site in ("east", "west"))

    def nearest(self, site: str) -> None:
        self.map.write_text("".join(f"127.0.0.0/8,{s},{5 if s == site else 95}\n" for s in ("east", "west")))

    def answers(self, name: str, *addresses: str) -> None:
        def found() -> bool:
            try:
                return bool(self.fairway.addresses(name) == sorted(addresses))
            except Silence:  # a service that has just joined is not decided yet
                return False
        wait_until(f"{name} is {addresses}", found, 20)

    def drain_east(self, drained: bool) -> None:
        self.east.apply({"updateNew": [record(SHOP, EAST, drain=str(drained).lower())]})
        self.answers(SHOP, *([WEST] if drained else [EAST, WEST]))

    def alarms(self, identifier: str, raised: bool) -> None:
        wait_until(f"{identifier} is {'raised' if raised else 'over'}", lambda: (identifier in self.fairway.alarms()) == raised, 20)


@story("records join and drain while the configuration file is being edited", stop=True)
def _(world: World) -> None:
    text = world.fairway.config.read_text()
    world.fairway.config.write_text(text[:100])
    world.east.apply({"create": [record(SHOP, EAST)]})
    world.west.apply({"create": [record(SHOP, WEST)]})
    world.answers(SHOP, EAST, WEST)
    world.drain_east(True)
    world.fairway.config.write_text(text)


@story("a drain by ExternalDNS outlasts a reload and a restart")
def _(world: World) -> None:
    world.fairway.reload()
    equal(world.fairway.addresses(SHOP), [WEST], "after a reload")
    world.fairway.stop()
    world.fairway.start()
    equal(world.fairway.addresses(SHOP), [WEST], "after a restart")
    world.drain_east(False)


@story("a name that a team publishes does not end a drill")
def _(world: World) -> None:
    world.fairway.ctl("drill", "lose", "east", "--for", "10m")
    world.west.apply({"create": [record(name, WEST) for name in MANY]})
    world.answers(MANY[-1], WEST)
    check(world.fairway.status()["drill"]["running"], "the drill has ended")
    world.fairway.ctl("drill", "abort")


@story("a replaced latency map is read without a reload, and a damaged one changes nothing")
def _(world: World) -> None:
    world.answers(NEAR, EAST)
    for text, cause in (("", "is empty"), ("127.0.0.0/8,north,1\n", "no datacenter")):
        world.map.write_text(text)
        wait_until(cause, lambda: any(a["id"] == "data_file" and cause in a["text"] for a in world.fairway.status()["alarms"]), 20)
    equal(world.fairway.addresses(NEAR), [EAST], "with a damaged map")
    world.drain_east(True)
    world.nearest("west")
    world.answers(NEAR, WEST)
    world.alarms("data_file", False)


@story("while the guard keeps most services from going, other changes apply")
def _(world: World) -> None:
    world.fairway.stop()
    # These objects were deleted while the daemon was stopped, and had no addresses.
    state = world.fairway.state / "kubernetes.yaml"
    state.write_text(state.read_text() + "".join(
        f'- {{cluster: "west", object: "external-dns/x{n}.{ZONE}", service: "x{n}.{ZONE}", weight: 1}}\n' for n in range(20)))
    world.fairway.start()
    world.alarms("kubernetes_joins", True)
    world.drain_east(False)
    world.east.apply({"create": [record(f"late.{ZONE}", EAST)]})
    world.answers(f"late.{ZONE}", EAST)
    world.fairway.reload()
    check("kubernetes_joins" in world.fairway.alarms(), "a reload without --force has released them")
    world.fairway.ctl("reload", "--force")
    world.alarms("kubernetes_joins", False)
    world.answers(f"x0.{ZONE}", "<NXDOMAIN>")


tell(World)
