#!/usr/bin/env python3
"""Before work in an active/active site: where its clients would go, and whether the store keeps its majority."""

from __future__ import annotations

import json
import re

from latency_world import NAME, Steering, record_at
from world import Lab, check, equal, story, tell, wait_until
from lab import mmdb

SITES = "{ams: {addresses: [192.0.2.2]}, fra: {addresses: [192.0.2.3]}, sto: {addresses: [192.0.2.4]}}"
CONFIG = f"""
clients: {{geoip: [city.mmdb]}}
checks:
  db: {{type: exec, command: [./member.sh], interval: 1s, timeout: 20s, rise: 1, hold_down: 0s}}
services:
  {NAME}: {{policy: latency, consistency: strong, stateful: db, endpoints: {SITES}}}
  cache.gtm.example.com: {{policy: weighted, consistency: eventual, stateful: db, endpoints: {SITES}}}
"""
CLIENTS = {f"30.0.{n}.0/24": record_at(site) for n, site in enumerate(["ams"] * 8 + ["fra"] * 7 + ["sto"] * 5)}
# Western North America sends no query. Without ams, it would get sto.
IDLE = {f"29.0.{n}.0/24": mmdb.city(32 + n % 10, -115 + n // 10, "US") for n in range(100)}


class World:
    def __init__(self, lab: Lab) -> None:
        self.fairway = Steering(lab, "previews", CONFIG, {"city.mmdb": CLIENTS | IDLE})
        script = self.fairway.home / "member.sh"
        script.write_text(f"#!/bin/sh\n[ ! -e {self.fairway.home}/down.$FAIRWAY_DATACENTER ] || exit 2\necho '{{\"quorum\": true}}'\n")
        script.chmod(0o755)
        self.fairway.start()
        self.await_rotation("ams", "fra", "sto")

    def await_rotation(self, *sites: str) -> None:
        wait_until(f"{sites} are in rotation",
                   lambda: tuple(e["datacenter"] for e in self.fairway.service(NAME)["endpoints"] if e["fit"]) == sites, 30, every=0.2)

    def run(self, line: str) -> str:
        return " ".join(self.fairway.ctl(*line.split()).split())

    def check_predictions(self) -> None:
        line = next(s for s in json.loads(self.run("--json what-if --lose ams"))["services"] if s["name"] == NAME)
        after = {s["datacenter"]: s["share"] for s in line["after"]}
        check(abs(after["fra"] - 0.75) < 0.05 and not line["estimate"], f"what-if: {line}")
        said = self.run("drain www ams --dry-run")
        share = re.search(r"-> fra (\d+)", said)
        check(share and abs(int(share[1]) - 75) < 5 and "estimate" not in said, said)


@story("without traffic, shares that depend on the places of clients are called an estimate")
def _(world: World) -> None:
    for line in ("what-if --lose ams", "drain ams --dry-run", f"what-if --lose ams --config {world.fairway.config}"):
        equal(world.run(line).count("estimate"), 1, line)


@story("predictions follow the clients that ask, also after a reload, and the intended shares do not")
def _(world: World) -> None:
    intended = [e["share"] for e in world.fairway.service(NAME)["endpoints"]]
    for client in list(CLIENTS) * 10:
        world.fairway.site(client)
    world.check_predictions()
    equal([e["share"] for e in world.fairway.service(NAME)["endpoints"]], intended, "the intended shares")
    mmdb.write(world.fairway.home / "next.mmdb", CLIENTS | dict(list(IDLE.items())[:50]))
    (world.fairway.home / "next.mmdb").replace(world.fairway.home / "city.mmdb")
    world.fairway.reload()
    world.check_predictions()


@story("three members may lose one, and not two")
def _(world: World) -> None:
    for line, warns in (("what-if --lose fra", False), ("drain fra --dry-run", False), ("what-if --lose fra --lose ams", True),
                        (f"what-if --lose fra --down ams/{NAME}", True),
                        (f"what-if --lose fra --down ams/{NAME} --config {world.fairway.config}", True)):
        equal("majority" in world.run(line), warns, line)


@story("with a member down, work in another site names the risk, and is not refused")
def _(world: World) -> None:
    (world.fairway.home / "down.ams").touch()
    world.await_rotation("fra", "sto")
    for line in ("what-if --lose ams", "drain ams --dry-run", "drain cache fra --dry-run", "drain fra --share 30% --dry-run"):
        check("majority" not in world.run(line), line)
    for line in ("what-if --lose fra", "drain fra --dry-run", "drain fra --reason test", "maintenance fra --reason test", "what-if --lose fra"):
        said = world.run(line)
        check(f"{NAME} without a majority: 1 of 3 members" in said and "other service" not in said, f"{line}: {said}")


tell(World)
