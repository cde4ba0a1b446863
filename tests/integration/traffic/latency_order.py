#!/usr/bin/env python3
"""The order of datacenters for a client follows from distance, the latency map and reported samples, and from nothing else."""

from __future__ import annotations

import json

from latency_world import CITIES, NAME, Steering, at, record_at, service
from world import Lab, check, equal, story, tell, wait_until

EXACT = "exact.gtm.example.com"
CONFIG = f"""
clients:
  geoip: [city.mmdb]
  latency: map.csv
  networks: {{30.9.0.0/16: {at("fra")}}}
services:
""" + service() + service(EXACT, "{type: latency, margin: {absolute: 1ms}}")
DATABASE = {f"30.0.{n}.0/24": record_at(site) for n, site in enumerate(CITIES)} | {
    "30.1.0.0/16": record_at("fra"), "30.2.0.0/24": record_at("fra"), "30.2.1.0/24": record_at("ams"), "30.2.2.0/24": record_at("fra"),
    "30.2.3.0/24": record_at("ams")}
MAP = "30.2.2.0/24,ams,5\n30.2.2.0/24,fra,50\n30.2.2.0/24,sto,60\n30.1.200.0/24,fra,9\n30.1.200.0/24,ams,8\n"
# These networks are in Frankfurt.
ONE_SITE, FAR_PAIR, OUTLIER, SMALL_GAIN, TWO_SAMPLES, MOVED = (f"30.1.{n}.0/24" for n in range(6))
UNLOCATED = "31.0.0.0/24"
ROOM = 8  # networks of the small table


def samples(network: str, times: int = 3, **milliseconds: float) -> list[tuple[str, str, float]]:
    return [(network, site, ms) for site, ms in milliseconds.items()] * times


class World:
    """Samples count at intervals of 10 s, so all are reported at the start."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.fairway = Steering(lab, "order", CONFIG, {"city.mmdb": DATABASE})
        (self.fairway.home / "map.csv").write_text(MAP)
        self.fairway.start().report([
            *samples(ONE_SITE, 10, fra=45), *samples(FAR_PAIR, sto=200, sin=20), *samples(SMALL_GAIN, fra=30, ams=24),
            *samples(OUTLIER, 9, fra=20, sto=60), (OUTLIER, "fra", 5000), *samples(TWO_SAMPLES, 2, fra=90, sto=10),
            *samples("30.2.0.0/16", fra=80, ams=90, sto=20), *samples("30.2.3.0/24", fra=20, ams=90, sto=80),
            *samples(UNLOCATED, sto=40, sin=200), *samples(MOVED, fra=60, ams=20)])
        self.small = Steering(lab, "small", f"clients: {{learned: {{networks: {ROOM}}}}}\nservices:\n" + service()).start()
        self.small.report(s for n in range(ROOM) for s in samples(f"30.0.{n}.0/24", 5, nyc=20, fra=100))
        self.busy = [f"32.{n}.0.0/24" for n in range(3)]
        self.small.report([s for network in self.busy for s in samples(network, 1, nyc=100, fra=15)] * 30)
        self.fairway.await_site(MOVED, "ams")

    def answers(self) -> dict[str, str]:
        return {network: self.fairway.site(network) for network in (*DATABASE, "30.9.0.0/24", ONE_SITE, FAR_PAIR, SMALL_GAIN, MOVED, UNLOCATED)}


@story("each city gets its own datacenter, and a row of the map needs no margin")
def _(world: World) -> None:
    equal([world.fairway.site(f"30.0.{n}.0/24") for n in range(len(CITIES))], list(CITIES), "by distance")
    equal(world.fairway.site("30.1.200.0/24"), "ams", "1 ms nearer by the map")


@story("samples are compared only with samples")
def _(world: World) -> None:
    equal(world.fairway.site(ONE_SITE), "fra", "45 ms to the only measured site, and 5 ms by distance to the next")
    equal(world.fairway.site(FAR_PAIR), "fra", "two sites behind the nearest were measured")
    equal(world.fairway.site(UNLOCATED), "sto", "nothing is known of the other sites")


@story("samples count from the third on, and only above the margin")
def _(world: World) -> None:
    equal(world.fairway.site(TWO_SAMPLES), "fra", "two samples")
    equal((world.fairway.site(SMALL_GAIN), world.fairway.site(SMALL_GAIN, EXACT)), ("fra", "ams"), "6 ms, with margins of 10 ms and 1 ms")


@story("an outlier moves the mean, but neither the median nor the clients")
def _(world: World) -> None:
    equal(world.fairway.site(OUTLIER), "fra", "the answer")
    network, = json.loads(world.fairway.control("GET", "/v1/latency?client=30.1.2.1")[1])["networks"]
    fra = next(site for site in network["sites"] if site["datacenter"] == "fra")
    check(fra["median_ms"] == 20 and fra["mean_ms"] > 500, f"the estimates: {fra}")
    check("MEDIAN" in world.fairway.ctl("latency", "--client", "30.1.2.1"), "the table has no median")


@story("a measured /16 beats the distance of longer networks, but not their map rows or their own samples")
def _(world: World) -> None:
    equal([world.fairway.site(f"30.2.{n}.0/24") for n in range(4)], ["sto", "sto", "ams", "fra"], "the answers")


@story("after a drain and undrain every client has its earlier answer")
def _(world: World) -> None:
    before = world.answers()
    world.fairway.ctl("drain", "--datacenter", "fra", "--reason", "maintenance")
    world.fairway.await_site("30.9.0.0/24", "ams")
    equal(world.fairway.site(FAR_PAIR), "ams", "the next in the order")
    world.fairway.ctl("undrain", "--datacenter", "fra")
    wait_until(f"the answers are {before}", lambda: world.answers() == before, 10)


@story("a restart changes no answer")
def _(world: World) -> None:
    before = world.answers()
    world.fairway.stop()
    world.fairway.start()
    equal(world.answers(), before, "the answers")


@story("a full table admits busier networks whose samples alternate")
def _(world: World) -> None:
    for network in world.busy:
        world.small.await_site(network, "fra")
    equal(len(json.loads(world.small.control("GET", "/v1/latency")[1])["networks"]), ROOM, "networks in the table")


@story("latency --add reports when its samples will count")
def _(world: World) -> None:
    said = world.fairway.report(samples("30.1.10.0/24", fra=60, ams=20))
    check("within 10 s" in said, said)
    for few, cause in ((samples("30.1.11.0/24", 1, fra=60, ams=20), "three samples"), (samples("30.1.12.0/24", 10, fra=60), "second datacenter")):
        said = world.fairway.report(few)
        check(cause in said and "within 10 s" not in said, said)
    said = world.small.report(samples("33.0.0.0/24", 1, fra=60))
    check("full" in said, said)
    world.fairway.ctl("freeze", "--reason", "audit")
    said = world.fairway.report(samples("30.1.13.0/24", fra=60, ams=20))
    world.fairway.ctl("unfreeze")
    check("freeze" in said or "frozen" in said, said)


@story("many services that share a city database all fail over, and all return")
def _(world: World) -> None:
    names = [NAME, *(f"s{n}.gtm.example.com" for n in range(200))]
    places = {f"30.{n // 256}.{n % 256}.0/24": {"location": {"latitude": n % 50 - 60.0, "longitude": n // 50 * 9 - 179.0}} for n in range(2000)}
    fairway = Steering(world.lab, "many", "clients: {geoip: [city.mmdb]}\nservices:\n" + "".join(map(service, names)),
                       {"city.mmdb": places | {"31.0.0.0/24": record_at("fra")}}).start()
    for command, site in ((("drain", "--reason", "maintenance"), "ams"), (("undrain",), "fra")):
        fairway.ctl(*command, "--datacenter", "fra")
        for name in names:
            fairway.await_site("31.0.0.0/24", site, name)
    fairway.stop()


tell(World)
