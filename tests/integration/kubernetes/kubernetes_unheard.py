#!/usr/bin/env python3
"""A name server without state, and Kubernetes sources that it has not heard yet. The API servers are mocks."""

from __future__ import annotations

import http.client
import json
import ssl
import typing

from world import HEAD, ZONE, Fairwayd, Silence, check, equal, story, tell, wait_until
from lab.external_dns import ExternalDns, record
from lab.kubernetes_mock import Faulty
from lab.pki import authority, certificate

SHOP, API, UNKNOWN = f"shop.apps.{ZONE}", f"api.told.{ZONE}", f"unknown.apps.{ZONE}"
TOKEN = "north-0123456789abcdef012"
CONFIG = HEAD.replace("datacenters: {", "datacenters: {north: {}, ").replace('control: {socket: "$socket"}', """
control:
  socket: "$socket"
  listen: ["127.0.0.1:$remote"]
  tls: {cert: "$pki/localhost.pem", key: "$pki/localhost.key"}
  tokens: "$pki/control.tokens"
""") + """
kubernetes:
  east: $east
  west: $west
  north: {external_dns_token_file: "$pki/north.token"}
  services:
    - {clusters: [east, west], names: ["*.apps.gtm.example.com"], template: web}
    - {clusters: [north, west], names: [api.told.gtm.example.com], template: told}
templates:
  web: {policy: {type: active_passive, order: [east, west]}, failback: manual, unchecked: true, ttl: 2s}
  told: {policy: {type: active_passive, order: [north, west]}, failback: manual, unchecked: true, ttl: 2s}
services:
  own.apps.gtm.example.com: {policy: all, unchecked: true, endpoints: {east: {addresses: [192.0.2.1]}}}
"""


class World:
    def __init__(self, lab: typing.Any) -> None:
        self.east, self.west = (Faulty(lab.address(40 + n), lab.free_port(lab.address(40 + n)), lab.directory / name)
                                for n, name in enumerate(("east", "west")))
        joins(self.east, "shop/web", SHOP, "192.0.2.10")
        joins(self.west, "shop/web", SHOP, "192.0.2.20")
        joins(self.west, "shop/api", API, "192.0.2.21")
        self.east.fail("silence")
        self.pki = lab.directory / "pki"
        self.pki.mkdir()
        authority(self.pki)
        certificate(self.pki, "localhost")
        for name, text in {"north.token": TOKEN, "control.tokens": f"ann ann-{TOKEN}"}.items():
            (self.pki / name).write_text(text + "\n")
            (self.pki / name).chmod(0o600)
        self.port = lab.free_port("127.0.0.1")
        self.fairway = Fairwayd(lab, CONFIG, east=self.east.yaml, west=self.west.yaml, pki=self.pki, remote=self.port).start(wait=False)
        self.north = ExternalDns(self.connect, "north", TOKEN)

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPSConnection("localhost", self.port, timeout=15, context=ssl.create_default_context(cafile=self.pki / "ca.pem"))

    def answers(self, name: str, answer: str, within: float = 15) -> None:
        def found() -> bool:
            try:
                return self.fairway.addresses(name) == [answer]
            except (Silence, OSError):
                return False
        wait_until(f"{name} is {answer}", found, within)

    def alarm(self, datacenter: str) -> str:
        return " ".join(a["text"] for a in self.fairway.status()["alarms"] if a["id"] == "kubernetes" and a["datacenter"] == datacenter)

    def restart(self) -> None:
        self.fairway.stop()
        self.fairway.start(wait=False)
        self.answers(f"own.apps.{ZONE}", "192.0.2.1")


def joins(cluster: Faulty, place: str, service: str, *addresses: str) -> None:
    cluster.has("ingresses", place, *addresses, more={"annotations": {"fairway.io/service": service}})


@story("only names that an unheard cluster could provide get SERVFAIL, and the server is not ready", stop=True)
def _(world: World) -> None:
    world.answers(SHOP, "192.0.2.20")
    equal(world.fairway.http_status("/readyz"), 503, "/readyz")
    for name, answer in {UNKNOWN: "<SERVFAIL>", f"a.b.c.d.e.{UNKNOWN}": "<SERVFAIL>", f"other.{ZONE}": "<NXDOMAIN>", f"x.{API}": "<NXDOMAIN>",
                         f"xapps.{ZONE}": "<NXDOMAIN>", f"own.apps.{ZONE}": "192.0.2.1"}.items():
        equal(world.fairway.addresses(name), [answer], name)


@story("a reload and a restart leave the cluster unheard, an alarm names it, and readiness stops waiting")
def _(world: World) -> None:
    world.fairway.reload()
    equal(world.fairway.addresses(UNKNOWN), ["<SERVFAIL>"], "after a reload")
    world.restart()
    equal(world.fairway.addresses(UNKNOWN), ["<SERVFAIL>"], "after a restart")
    world.fairway.wait_ready(40)
    wait_until("the alarm", lambda: "never been listed" in world.alarm("east"), 15)
    equal(world.alarm("west"), "", "alarm of west")


@story("the preferred cluster takes over when it is heard, although failback is manual", stop=True)
def _(world: World) -> None:
    world.east.fail("")
    world.answers(SHOP, "192.0.2.10", 45)
    world.answers(UNKNOWN, "<NXDOMAIN>")
    wait_until("the alarm ends", lambda: not world.alarm("east"), 15)


@story("so does a preferred ExternalDNS, whose records follow its first request; an unusable one is left out")
def _(world: World) -> None:
    world.answers(API, "192.0.2.21")
    world.north.start()
    wait_until("north is heard", lambda: 'heard_external_dns: ["north"]' in (world.fairway.state / "kubernetes.yaml").read_text(), 15)
    world.north.wants = [record("", "192.0.2.31"), record(f"long.{ZONE}", "x" * 5000, kind="TXT"), record(API, "192.0.2.30")]
    equal(world.north.round(), 1, "changes")
    world.north.apply({"create": [record("", "192.0.2.31")]})
    world.answers(API, "192.0.2.30")


@story("a refused annotation is in the status until it is corrected, and once in the log")
def _(world: World) -> None:
    joins(world.east, "team/typo", "shop.example.org", "192.0.2.11")
    wait_until("the status", lambda: "team/typo" in world.fairway.ctl("status"), 15)
    joins(world.east, "team/good", f"good.apps.{ZONE}", "192.0.2.12")
    world.answers(f"good.apps.{ZONE}", "192.0.2.12")
    equal(world.fairway.log().count("object-ignored"), 1, "lines in the log")
    check("no rule" in json.dumps(world.fairway.status()["ignored"]), "the reason")
    joins(world.east, "team/typo", f"typo.apps.{ZONE}", "192.0.2.11")
    wait_until("the status is clean", lambda: "ignored" not in world.fairway.status(), 15)


@story("a drain annotation that is neither true nor false is reported until it is corrected")
def _(world: World) -> None:
    def annotate(drain: str) -> None:
        annotations = {"fairway.io/service": f"good.apps.{ZONE}", "fairway.io/drain": drain}
        world.east.has("ingresses", "team/good", "192.0.2.12", more={"annotations": annotations})
    annotate("yes")
    wait_until("the status", lambda: "neither true nor false" in world.fairway.ctl("status"), 15)
    check("neither true nor false" in world.fairway.log(), "the log")
    world.answers(f"good.apps.{ZONE}", "192.0.2.12")
    annotate("false")
    wait_until("the status is clean", lambda: "ignored" not in world.fairway.status(), 15)


@story("with stored state every source counts as heard, and an object without an address leaves the server ready")
def _(world: World) -> None:
    world.east.fail("silence")
    world.restart()
    equal(world.fairway.addresses(UNKNOWN), ["<NXDOMAIN>"], UNKNOWN)
    world.fairway.wait_ready()
    joins(world.west, "team/pending", f"pending.apps.{ZONE}")
    wait_until("the service", lambda: any(s["name"].startswith("pending") for s in world.fairway.status()["services"]), 15)
    equal(world.fairway.http_status("/readyz"), 200, "/readyz")
    world.east.fail("")


tell(World)
