#!/usr/bin/env python3
"""Weights, partial drains, pools, backups and strict branches on one name server, and the counts of its answers."""

from __future__ import annotations

import json
import shutil

from steering_world import counted, sample, shares
from world import HEAD, WWW, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.nginx import Nginx

STICKY, TIERS, POOL, ORDER, GEO, NEAR = (f"{label}.gtm.example.com" for label in ("sticky", "tiers", "pool", "order", "geo", "near"))
EUROPE, AMERICA = "30.0.0.0/24", "31.0.0.0/24"
CONFIG = HEAD.partition("datacenters:")[0] + """
datacenters: {ams: {latitude: 52.4, longitude: 4.9}, fra: {latitude: 50.1, longitude: 8.7}, nyc: {latitude: 40.7, longitude: -74.0}}
clients:
  networks:
    30.0.0.0/16: {country: NL, latitude: 52.4, longitude: 4.9}
    31.0.0.0/16: {country: US, latitude: 40.7, longitude: -74.0}
checks: {web: {type: http, port: $port, path: /healthz, interval: 300ms, timeout: 250ms, rise: 1, hold_down: 0s}}
services:
  www.gtm.example.com:
    policy: weighted
    application: web
    endpoints: {ams: {addresses: [$ams], weight: $weight}, fra: {addresses: [$fra], weight: 50}}
  sticky.gtm.example.com: {policy: sticky, unchecked: true, endpoints: {ams: {addresses: [$ams]}, fra: {addresses: [$fra]}}}
  tiers.gtm.example.com:
    policy: weighted
    application: web
    endpoints: {ams: {addresses: [$ams], weight: 3}, fra: {addresses: [$fra]}, nyc: {addresses: [$nyc], backup: true}}
  pool.gtm.example.com:
    policy: round_robin
    application: web
    endpoints: {ams: {select: weighted, addresses: [{address: $ams, weight: 3}, $spare]}}
  order.gtm.example.com: {policy: round_robin, application: web, endpoints: {ams: {select: order, addresses: [$ams, $spare]}}}
  near.gtm.example.com: {policy: latency, unchecked: true, endpoints: {ams: {addresses: [$ams]}, fra: {addresses: [$fra]}, nyc: {addresses: [$nyc]}}}
  geo.gtm.example.com:
    policy:
      type: geo
      branches:
        - {when: {country: NL}, strict: true, policy: {type: latency, datacenters: [fra, ams]}}
        - {policy: latency}
    application: web
    on_all_down: all
    endpoints: {nyc: {addresses: [$nyc]}, ams: {addresses: [$ams]}, fra: {addresses: [$fra]}}
"""


class World:
    def __init__(self, lab: Lab) -> None:
        self.address = {site: lab.address(n) for n, site in enumerate(("ams", "fra", "nyc", "spare"), 1)}
        port = lab.free_port(*self.address.values())
        self.web = {site: Nginx(lab, site, address, port).start() for site, address in self.address.items()}
        self.fairway = Fairwayd(lab, CONFIG, port=port, weight=50, **self.address).start()
        self.divides(TIERS, ams=75, fra=25)

    def start_afresh(self) -> None:
        """Without overrides, and without the earlier failures that would make the next one count as flapping."""
        self.fairway.stop()
        shutil.rmtree(self.fairway.state)
        self.fairway.start()
        self.divides(TIERS, ams=75, fra=25)

    def divides(self, name: str, **expected: int) -> None:
        wait_until(f"{name} is divided {expected}", lambda: shares(self.fairway, name) == expected, 30, every=0.1)

    def answers(self, name: str, subnet: str | None = None, count: int = 200) -> dict[str, float]:
        """The share of each answer, with the names of the servers in place of their addresses."""
        server = {address: site for site, address in self.address.items()}
        return {"+".join(sorted(server.get(a, a) for a in answer.split())): times / count
                for answer, times in sample(self.fairway, name, count, subnet).items()}

    def answered(self, name: str, *expected: str, subnet: str | None = None) -> None:
        wait_until(f"{name} is answered {expected}", lambda: set(self.answers(name, subnet)) == set(expected), 30, every=0.1)

    def roughly(self, name: str, subnet: str | None = None, **expected: float) -> None:
        found = self.answers(name, subnet, 4000)
        check(found.keys() == expected.keys() and all(abs(found[s] - expected[s]) < 0.05 for s in expected), f"{name} is answered {found}")

    def weigh(self, *words: str, name: str = "www", expect: int = 0) -> str:
        return str(self.fairway.ctl("weight", name, *words, "--reason", "release 7", expect=expect))

    def alarm(self, name: str, kind: str) -> dict[str, str]:
        found: dict[str, str] = wait_until(f"{name} raises {kind}", lambda: next(
            (a for a in self.fairway.status()["alarms"] if (a["service"], a["id"]) == (name, kind)), None), 30, every=0.1)
        return found


@story("answers are counted through a reload and an upgrade, and shown beside the intended share")
def _(world: World) -> None:
    fairway = world.fairway
    equal([e["observed_share"] for e in fairway.service(WWW)["endpoints"]], [None, None], "the observed shares without a query")
    check("no recent queries" in fairway.get("/"), "the page claims no share of answers without a query")
    received = sample(fairway, WWW, 1000)
    wait_until("status has the answers", lambda: [e["observed_answers"] for e in fairway.service(WWW)["endpoints"]] ==
               [received[world.address["ams"]], received[world.address["fra"]]], 10)
    check("OBSERVED" in fairway.ctl("status", "www"), "status shows the observed share")
    fairway.reload()
    received += sample(fairway, WWW, 500)
    fairway.upgrade().wait(60)
    received += sample(fairway, WWW, 500)
    expected = {site: received[world.address[site]] for site in ("ams", "fra")}
    wait_until("the counters equal the answers", lambda: counted(fairway, WWW) == expected, 10)


@story("what-if uses the observed shares")
def _(world: World) -> None:
    sample(world.fairway, NEAR, 900, EUROPE)
    sample(world.fairway, NEAR, 100, AMERICA)

    def predicted() -> list[dict[str, int]]:
        line = next(s for s in json.loads(world.fairway.ctl("--json", "what-if", "--lose", "nyc"))["services"] if s["name"] == NEAR)
        return [{s["datacenter"]: round(100 * s["share"]) for s in line[when]} for when in ("before", "after")]
    wait_until("what-if knows the answers", lambda: predicted()[0] == {"ams": 90, "nyc": 10}, 20, every=0.5)


@story("weights are an override: previewed, stored, kept through a reload, and reset")
def _(world: World) -> None:
    fairway = world.fairway
    check("ams 90%, fra 10%" in fairway.ctl("weight", "www", "ams=90", "fra=10", "--dry-run"), "the preview has the shares")
    equal(fairway.status()["overrides"], [], "the overrides after a dry run")
    world.weigh("ams=90", "fra=10")
    world.roughly(WWW, ams=0.9, fra=0.1)
    check("ams=90 fra=10" in fairway.ctl("status") and "release 7" in fairway.ctl("history"), "status and history show the weights")
    fairway.configure(CONFIG, weight=150).reload()
    fairway.stop()
    fairway.start()
    world.divides(WWW, ams=90, fra=10)
    fairway.ctl("weight", "www", "--reset")
    world.divides(WWW, ams=75, fra=25)
    fairway.configure(CONFIG, weight=50).reload()
    world.weigh("ams=1", "fra=3", "--for", "2s")
    world.divides(WWW, ams=25, fra=75)
    world.divides(WWW, ams=50, fra=50)


@story("wrong weights are refused, and so are weights during a freeze")
def _(world: World) -> None:
    for words, code in ((["ams"], 2), (["ams=-1"], 2), (["ams=1.5"], 2), (["nyc=1"], 1), (["nowhere=1"], 2), (["ams=1", "ams=2"], 2), (["ams=0", "fra=0"], 1)):
        world.weigh(*words, expect=code)
    check("drain --share" in world.weigh("ams=1", name="near", expect=1), "a latency service names the command that fits")
    world.fairway.ctl("freeze", "www", "--reason", "sale")
    check("--while-frozen" in world.weigh("ams=90", expect=1), "the freeze is named")
    told = world.fairway.configure(CONFIG, weight=150).ctl("reload", "--reason", "more for ams")
    check(f"A freeze holds the answers of {WWW}" in " ".join(told.split()), f"reload says: {told}")
    check("more for ams" in world.fairway.ctl("history"), "history has the reason of the reload")
    world.divides(WWW, ams=50, fra=50)
    world.fairway.ctl("unfreeze", "www")
    world.divides(WWW, ams=75, fra=25)
    check("freeze" not in world.fairway.configure(CONFIG, weight=50).reload(), "no freeze is reported without one")


@story("with sticky, a rising weight moves no client back")
def _(world: World) -> None:
    moved: set[int] = set()
    for fra in (1, 5, 20, 50, 80):
        world.weigh(f"ams={100 - fra}", f"fra={fra}", name="sticky")
        now = {n for n in range(250) if world.fairway.ask(STICKY, subnet=f"32.0.{n}.0/24").addresses == [world.address["fra"]]}
        check(moved <= now, f"at {fra}% these networks returned: {moved - now}")
        moved = now
    check(170 < len(moved) < 230, f"{len(moved)} of 250 networks have moved")
    world.fairway.ctl("weight", "sticky", "--reset")


@story("a shift pauses while the receiving site is down")
def _(world: World) -> None:
    world.weigh("ams=100", "fra=0")
    world.weigh("ams=0", "fra=100", "--over", "10s")
    wait_until("the shift has begun", lambda: "fra" in shares(world.fairway, WWW), 20)
    world.web["fra"].kill()
    paused = wait_until("the shift pauses", lambda: next((o for o in world.fairway.status()["overrides"] if o["paused"]), None), 20)
    world.divides(WWW, ams=100)
    check("name the weights of all" in world.weigh("ams=5", expect=1), "one weight cannot be changed during a shift")
    check("Nothing was changed" in world.weigh("ams=0", "fra=100", expect=1), "the last healthy site keeps its weight")
    equal([o["step"] for o in world.fairway.status()["overrides"]], [paused["step"]], "the step during the pause")
    world.web["fra"].start()
    world.divides(WWW, fra=100)


@story("when the only site with a weight fails, the alarm names the other one and a command that works")
def _(world: World) -> None:
    world.start_afresh()
    world.weigh("ams=0", "fra=100")
    world.web["fra"].kill()
    text = world.alarm(WWW, "all_down")["text"]
    check("ams is healthy, but has weight 0" in text, f"the alarm: {text}")
    world.fairway.ctl(*text.partition("fairwayctl ")[2].rstrip(".").split())
    world.answered(WWW, "ams")
    world.web["fra"].start()
    world.fairway.ctl("weight", "www", "--reset")
    world.divides(WWW, ams=50, fra=50)


@story("a partial drain takes its share under weighted, latency and geo, and stays inside a strict branch")
def _(world: World) -> None:
    world.fairway.ctl("drain", "ams", "--share", "30%", "--reason", "cooling")
    world.roughly(WWW, ams=0.35, fra=0.65)
    world.roughly(NEAR, EUROPE, ams=0.7, fra=0.3)
    world.roughly(GEO, EUROPE, ams=0.7, fra=0.3)
    world.fairway.ctl("drain", "geo", "fra", "--reason", "repair")
    world.answered(GEO, "ams", subnet=EUROPE)
    check("Nothing was changed" in world.fairway.ctl("drain", "geo", "ams", "--reason", "too", expect=1), "a strict branch keeps its last site")
    world.fairway.ctl("undrain", "geo", "fra")
    world.fairway.ctl("undrain", "ams")
    world.answered(NEAR, "ams", subnet=EUROPE)


@story("an endpoint answers one address by weight or by order, and an address can be drained")
def _(world: World) -> None:
    world.roughly(POOL, ams=0.75, spare=0.25)
    world.answered(ORDER, "ams")
    check("drawn by weight" in world.fairway.ctl("explain", POOL), "explain shows the choice")
    world.fairway.ctl("drain", "pool", "--address", world.address["ams"], "--reason", "disk")
    world.answered(POOL, "spare")
    world.answered(ORDER, "ams")
    world.fairway.ctl("drain", "pool", "--address", world.address["spare"], "--reason", "disk", expect=1)
    world.fairway.ctl("undrain", "pool", "--address", world.address["ams"])
    world.answered(POOL, "ams", "spare")


@story("a backup is answered only while no other endpoint is healthy, and a strict branch is never left")
def _(world: World) -> None:
    world.start_afresh()
    world.web["ams"].kill()
    world.answered(TIERS, "fra")
    world.answered(ORDER, "spare")
    world.answered(GEO, "fra", subnet=EUROPE)
    world.web["fra"].kill()
    world.answered(TIERS, "nyc")
    equal(world.alarm(GEO, "strict_branch_down")["severity"], "critical", "the alarm of the branch")
    world.answered(GEO, "ams", subnet=EUROPE)
    world.answered(GEO, "nyc", subnet=AMERICA)
    world.web["nyc"].kill()
    world.answered(GEO, "ams+fra+nyc", subnet=AMERICA)
    world.answered(GEO, "ams", subnet=EUROPE)
    for site in ("ams", "fra", "nyc"):
        world.web[site].start()
    world.answered(TIERS, "ams", "fra")
    wait_until("the alarm is resolved", lambda: "strict_branch_down" not in world.fairway.alarms(), 30)


tell(World)
