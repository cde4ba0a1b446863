#!/usr/bin/env python3
"""`fairwayctl latency-map` with synthetic cities: what it writes, what it skips, and when it stops."""

import gzip
import ipaddress
import json
import os
import pty
import subprocess
from typing import Any

from world import HEAD, Fairwayd, check, equal, story, tell
from lab.fairwayd import program
from lab.world import Lab

# All cities are near `a`. `b` is about 200 km from them, `c` 1,100 km. City N has the network 11.N.0.0/16.
CITIES = "".join(f"    11.{n}.0.0/16: {{latitude: 50, longitude: 8.{n}}}\n" for n in range(10))
CONFIG = HEAD.replace("{east: {region: us-east}, west: {region: us-west}}",
                      "{a: {latitude: 50, longitude: 8}, b: {latitude: 52, longitude: 8}, c: {latitude: 60, longitude: 8}}") + """
clients:
  latency: map.csv
  networks:
""" + CITIES + """
    11.1.128.0/17: {latitude: 49, longitude: 8}
    2a00:1::/32: {latitude: 50, longitude: 8.1}
services:
  www.gtm.example.com:
    policy: latency
    unchecked: true
    endpoints: {a: {addresses: [192.0.2.1]}, b: {addresses: [192.0.2.2]}, c: {addresses: [192.0.2.3]}}
"""
A_WINS, B_WINS = "a=20&b=50&c=60", "a=50&b=20&c=60"
Rows = dict[str, dict[str, float]]


def city(number: int, times: str, networks: int = 4, first: int = 0) -> list[str]:
    return [f"1700000000.123 11.{number}.{first + n}.7 {times}" for n in range(networks)]


def cities(moved: range) -> list[str]:
    return [line for n in range(10) for line in city(n, B_WINS if n in moved else A_WINS)]


class World:
    def __init__(self, lab: Lab) -> None:
        self.fairway = Fairwayd(lab, CONFIG)
        self.log, self.map = self.fairway.home / "rum.log", self.fairway.home / "map.csv"

    def run(self, log: list[str] | bytes, *options: object, expect: int = 0) -> subprocess.CompletedProcess[str]:
        self.log.write_bytes(log if isinstance(log, bytes) else "".join(line + "\n" for line in log).encode())
        result = self.fairway.try_ctl("latency-map", self.log, "--config", self.fairway.config, *options)
        equal(result.returncode, expect, f"the exit status after {result.stdout}{result.stderr}")
        return result

    def summary(self, log: list[str] | bytes, *options: object, expect: int = 0) -> Any:
        return json.loads(self.run(log, "--json", *options, expect=expect).stdout)

    def rows(self, log: list[str] | bytes) -> Rows:
        heading, *lines = self.run(log).stdout.splitlines()
        equal(heading, "prefix,datacenter,milliseconds", "the heading")
        rows: Rows = {}
        for prefix, site, ms in (line.split(",") for line in lines):
            rows.setdefault(prefix, {})[site] = float(ms)
        networks = list(map(ipaddress.ip_network, rows))
        check(not any(x.overlaps(y) for x, y in zip(networks, networks[1:])), f"prefixes overlap: {list(rows)}")
        return rows

    def choices(self, log: list[str]) -> dict[str, str]:
        return {prefix: min(row, key=row.__getitem__) for prefix, row in self.rows(log).items()}


@story("a place is written with all its measured sites, and access lines and outliers cancel out")
def _(world: World) -> None:
    log = [f"1 11.0.{n}.7 a={50 + line}&b={20 + line}&c={60 + line}" for n, line in enumerate((0, 35, 200, 7))] + city(0, "a=50&b=1020&c=60", 1, 9)
    equal(world.rows(log + city(2, A_WINS)), {"11.0.0.0/16": {"a": 30, "b": 0, "c": 40}}, "the map")


@story("an endless line is refused")
def _(world: World) -> None:
    result = world.fairway.try_ctl("latency-map", "/dev/zero", "--config", world.fairway.config)
    check(result.returncode != 0 and "line 1 is longer than 16 MiB" in result.stderr, result.stderr)


@story("a place needs three networks and a gain above the margin, and each network has one vote")
def _(world: World) -> None:
    equal(world.choices(city(0, B_WINS, 2)), {}, "two networks")
    equal(world.choices(city(0, B_WINS, 3)), {"11.0.0.0/16": "b"}, "three networks")
    equal(world.choices(city(0, "a=29&b=20")), {}, "a gain of 9 ms")
    equal(world.choices(city(0, A_WINS, 3) + [f"1 11.0.9.{n} {B_WINS}" for n in range(200)]), {"11.0.9.0/24": "b"}, "one busy network")
    equal(world.choices(city(0, "a=40&b=50", 20) + city(0, "a=90&b=95&c=15", 3, 20)), {}, "a site that few networks claim to have measured")
    world.fairway.configure(CONFIG.replace("policy: latency", "policy: {type: latency, margin: {absolute: 5ms}}"))
    equal(world.choices(city(0, "a=29&b=20")), {"11.0.0.0/16": "b"}, "a gain of 9 ms with a margin of 5 ms")
    world.fairway.configure(CONFIG)


@story("a network with three visits is an exception to its place, also without a location")
def _(world: World) -> None:
    equal(world.choices(city(0, B_WINS) + 2 * city(0, A_WINS, 1, 255)), {"11.0.0.0/16": "b"}, "two visits")
    rows = world.rows(city(0, B_WINS) + 3 * city(0, "a=20&b=50", 1, 255))
    equal(rows.pop("11.0.255.0/24"), {"a": 0, "b": 30, "c": 40}, "the exception")
    equal(len(rows), 8, "the prefixes around it")
    equal(world.rows(3 * [f"1 2a00:2:3:4::5 {B_WINS}"] + city(99, B_WINS)), {"2a00:2:3::/48": {"a": 50, "b": 20, "c": 60}}, "unlocated networks")


@story("the daemon follows the map in both families, and a place inside another keeps its answer")
def _(world: World) -> None:
    log = city(1, B_WINS) + 3 * city(1, "a=50&b=60&c=20", 1, 9) + city(2, "b=60&c=20")
    world.run(log, "--output", world.map)
    world.fairway.start()
    for subnet, site in (("11.1.77.0/24", 2), ("2a00:1:5::/48", 2), ("11.1.9.0/24", 3), ("11.1.200.0/24", 1), ("11.3.0.0/24", 1), ("11.2.0.0/24", 1)):
        equal(world.fairway.ask("www.gtm.example.com", subnet=subnet).addresses, [f"192.0.2.{site}"], subnet)
    equal(world.choices(log)["11.2.0.0/16"], "c", "the better of two sites that are not the nearest")
    equal(world.run(log).stdout, world.map.read_text(), "the map while the configuration has one")
    world.fairway.stop()


@story("bad lines are counted by cause and change nothing")
def _(world: World) -> None:
    bad = {"too_long": ["1 11.0.9.1 a=1&b=" + "1" * 200_000], "malformed": ["x", "1 11.0.9.1 -", "now 11.0.9.1 a=1&b=2", "\0\x1b[2J"],
           "bad_address": ["1 11.0.9 a=20&b=20"], "bad_time": [f"1 11.0.9.1 a=20&b={ms}" for ms in ("nan", "inf", "-1", "1e3", "", "60001")],
           "duplicate": ["1 11.0.9.1 a=20&b=30&a=20"], "too_few_datacenters": ["1 11.0.9.1 a=20&old=5"], "faster_than_light": city(2, "a=50&b=20&c=5")}
    summary = world.summary([line for lines in bad.values() for line in lines] + city(0, B_WINS + "&old=1"))
    equal(summary["skipped"], {cause: len(lines) for cause, lines in bad.items()}, "skipped lines")
    equal((summary["visits"], summary["lines_with_unknown_datacenters"]), (4, 5), "visits, and lines with a retired datacenter")
    equal(summary["map"], world.run(city(0, B_WINS)).stdout, "the map")


@story("a BOM, CRLF and mapped addresses give the same map, and other formats are named")
def _(world: World) -> None:
    log = city(0, B_WINS, 3)
    saved = "\ufeff" + "\r\n\r\n".join(log).replace(" 11.", " ::ffff:11.")
    equal(world.rows(saved.encode()), world.rows(log), "the map")
    for content, cause in ((gzip.compress(saved.encode()), "zcat"), (saved.encode("utf-16"), "UTF-16"), (b"", "No usable line"), (b"x\n", "No usable line")):
        result = world.run(content, expect=2)
        check(cause in result.stderr and not result.stdout, f"{cause}: {result}")


@story("nothing is written above the limit, and a partial log cannot drop places")
def _(world: World) -> None:
    world.map.unlink(missing_ok=True)
    cron = ("--previous", world.map, "--output", world.map)
    equal(world.summary(cities(range(5)), *cron)["moved_percent"], 50, "the first run")
    first = world.map.read_text()
    equal(world.summary(cities(range(5)), *cron)["moved_percent"], 0, "the same log")
    equal(world.summary(cities(range(8)), *cron, expect=1)["moved_percent"], 30, "three more cities")
    equal(world.summary(cities(range(5))[20:], *cron, expect=1)["moved_percent"], 50, "a log without the moved cities")
    equal(world.run(cities(range(8)), "--previous", world.map, expect=1).stdout, "", "standard output above the limit")
    world.run(cities(range(8)), *cron, "--max-moved", "many", expect=2)
    equal(world.map.read_text(), first, "the map after refusals")
    check("30% of clients would move" in world.run(cities(range(8)), *cron, "--max-moved", "30").stdout, "the summary")
    check(world.map.read_text() != first, "the map was not replaced")
    world.map.write_text("11.0.0.0/8,a,30\n11.0.0.0/8,retired,1\n11.0.0.0/16,c,99\n")
    # The cities stay with `b`. The place inside city 1 moves with the weight of 4 networks, and the unlocated rest with 1.
    equal(world.summary(cities(range(10)), *cron)["moved_percent"], 11.2, "nested rows")
    world.map.write_text("11.0.0.0/8,a,30\nnonsense\n")
    check("map.csv:2" in world.run(cities(range(5)), *cron, expect=2).stderr, "a damaged previous map")


@story("the output keeps its mode, owner and link, and never replaces an input")
def _(world: World) -> None:
    world.map.unlink()
    os.umask(0o022)
    world.run(city(0, B_WINS), "--output", world.map)
    equal(world.map.stat().st_mode & 0o777, 0o644, "the mode of a new file")
    owner = (12345, 12346) if os.geteuid() == 0 else (os.geteuid(), os.getegid())
    os.chown(world.map, *owner)
    world.map.chmod(0o640)
    link, old = world.map.with_name("link.csv"), world.map.stat()
    link.symlink_to(world.map)
    world.run(city(2, B_WINS), "--output", link)
    new = world.map.stat()
    equal((new.st_mode, new.st_uid, new.st_gid), (old.st_mode, *owner), "mode and owner")
    check(link.is_symlink() and new.st_ino != old.st_ino and "11.2.0.0/16" in world.map.read_text(), "the target was not replaced")
    for output in (world.log, world.fairway.config, world.fairway.home, world.fairway.home / "missing/map.csv"):
        world.run(city(0, B_WINS), "--output", output, expect=2)


@story("it reads a pipe, and shows progress on a terminal only")
def _(world: World) -> None:
    plain = world.run(city(0, B_WINS))
    check("Reading" not in plain.stderr, plain.stderr)
    screen, terminal = pty.openpty()
    piped = subprocess.run([program("fairwayctl"), "latency-map", "-", "--config", world.fairway.config], input=world.log.read_text(),
                           stdout=subprocess.PIPE, stderr=terminal, text=True, timeout=60)
    shown = os.read(screen, 4096).decode()
    os.close(screen)
    os.close(terminal)
    equal((piped.returncode, piped.stdout), (0, plain.stdout), "the map from a pipe")
    check(shown.startswith("\rReading the log: 4 lines\r"), repr(shown))


if __name__ == "__main__":
    tell(World)
