#!/usr/bin/env python3
"""Endpoints that probe their `cname`, when the name is deleted or the resolver fails (L3). The resolver is Unbound."""

from __future__ import annotations

import time

from compat_world import enter_namespace
from world import HEAD, WWW, Fairwayd, Lab, equal, needs_namespaces, story, tell, wait_until
from lab import Process
from lab.web import WebServer
from lab.world import accepts

RESOLVER = "127.0.0.53"
SITES = {"east": "127.0.1.1", "west": "127.0.1.2"}
CONFIG = HEAD + """
checks: {web: {type: http, port: 8080, interval: 300ms, timeout: 250ms, rise: 1, hold_down: 0s}}
services:
  www.gtm.example.com:
    policy: active_passive
    failback: automatic
    application: web
    endpoints:
      east: {cname: east.cloud.test., targets: {web: [east.cloud.test]}}
      west: {cname: west.cloud.test., targets: {web: [west.cloud.test]}}
"""


class World:
    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        self.lab, self.starts = lab, 0
        self.unbound: Process | None = None
        lab.replace_file("/etc/resolv.conf", f"nameserver {RESOLVER}\n")
        self.web = {site: WebServer(address, 8080) for site, address in SITES.items()}
        self.resolves("east", "west")
        self.fairway = Fairwayd(lab, CONFIG).start()
        self.serves("east")

    def resolves(self, *sites: str, kind: str = "static") -> None:
        """West has a long TTL, so only a denial of east makes Fairway resolve it again."""
        if self.unbound:
            self.unbound.stop()
        self.starts += 1
        file = self.lab.directory / "unbound.conf"
        file.write_text(f'server:\n interface: {RESOLVER}\n username: ""\n chroot: ""\n pidfile: ""\n use-syslog: no\n'
                        f' module-config: "iterator"\n local-zone: "." refuse\n local-zone: "cloud.test." {kind}\n'
                        + "".join(f' local-data: "{site}.cloud.test. {3600 if site == "west" else 1} A {SITES[site]}"\n' for site in sites))
        self.unbound = Process(self.lab, f"unbound-{self.starts}", ["/usr/sbin/unbound", "-d", "-c", file])
        wait_until("Unbound listens", lambda: accepts(RESOLVER, 53), 10)

    def target(self) -> str:
        return "+".join(str(record.data).partition(".")[0] for record in self.fairway.ask(WWW).answers)

    def serves(self, site: str) -> None:
        wait_until(f"clients get {site}", lambda: self.target() == site, 40, every=0.2)

    def alarmed(self, *sites: str) -> None:
        wait_until(f"the alarm cname for {sites}",
                   lambda: sorted(a["datacenter"] for a in self.fairway.status()["alarms"] if a["id"] == "cname") == list(sites), 40, every=0.2)


@story("a resolver that denies all names changes no answer, and raises an alarm")
def _(world: World) -> None:
    world.resolves()
    world.alarmed("east", "west")
    equal(("member-down" in world.fairway.log(), world.target()), (False, "east"), "whether a check has failed, and the answer")
    world.resolves("east", "west")
    world.alarmed()


@story("a deleted name fails its check although its servers still run, until it exists again")
def _(world: World) -> None:
    world.resolves("west")
    world.serves("west")
    world.resolves("east", "west")
    world.serves("east")


@story("after a restart without a resolver the last addresses are probed")
def _(world: World) -> None:
    world.fairway.wait_stored("", "", [SITES["west"]])
    world.fairway.stop()
    world.resolves(kind="refuse")
    world.fairway.start()
    world.alarmed("east", "west")
    time.sleep(1)
    equal(world.target(), "east", "the answer")
    world.web["east"].stop()
    world.serves("west")


enter_namespace()
tell(World)
