#!/usr/bin/env python3
"""What changes cost those who ask: reloads, drains, failed sites and upgrades, one after the other under a steady load of DNS questions,
beside the same load for as long without them. Prints tables for docs/internals/measurements.md.

    tests/bench/changes.py [--build DIR] [--rates 20000,50000,100000] [--rounds 5] [--reloads 10] [--readers 60]

DIR is a release build: meson setup DIR --buildtype=release && ninja -C DIR daemon/fairwayd daemon/ctl/fairwayctl tests/bench/load.
Needs root (a network namespace of its own) and nginx; the load shares the cores with the server and with everything else.

Each question is asked once. Lost is what has no answer within two seconds, wrong what names neither site, dropped what found the
server's socket full. The last table is of memory: readers of the web server with 2,000 services.
"""

import argparse
import http.client
import os
import pathlib
import re
import statistics
import sys
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests"))
from lab import Fairwayd, Lab, two_sites, wait_until  # noqa: E402
from lab.load import Flood  # noqa: E402

SERVICES, NAMES = 100, 10_000
MANY = 2_000  # services whose reports are read
HEAD = """
dns: {listen: ["$dns"]}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones: {gtm.example.com: {file: "$zone"}}
datacenters: {east: {region: us-east}, west: {region: us-west}}
checks: {web: {type: http, port: $port, path: /healthz, interval: $interval, timeout: $interval, fall: 2, rise: 2, hold_down: 1s}}
services:
"""


def service(number: int, ttl: int) -> str:
    return (f"  s{number:04}.gtm.example.com: {{policy: weighted, ttl: {ttl}s, application: web, "
            "endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}}}\n")


class World:
    def __init__(self, lab: Lab) -> None:
        self.east, self.west = two_sites(lab, database=False)
        self.number = 1
        zone = lab.directory / "gtm.zone"
        zone.write_text("@ 3600 SOA ns1 host 1 3600 600 86400 60\n@ 3600 NS ns1\nns1 3600 A 192.0.2.53\n" +
                        "".join(f"n{n:06} 300 A 192.0.2.{n % 250}\n" for n in range(NAMES)))
        self.fairway = Fairwayd(lab, self.configuration(SERVICES), zone=zone, port=self.east.web.port, east=self.east.address,
                                west=self.west.address, interval="500ms").start()

    def configuration(self, services: int) -> str:
        return HEAD + "".join(service(n, 5 + self.number % 20) for n in range(services))

    def answered(self) -> set[str]:
        """The sites that are named now: a few questions show all that have a share."""
        return {self.fairway.addresses(f"s{n:04}.gtm.example.com")[0] for n in range(SERVICES // 4)}

    # ---- the changes

    def reload(self) -> None:
        self.number += 1
        self.fairway.configure(self.configuration(SERVICES))
        self.fairway.reload()

    def drain(self) -> None:
        self.fairway.ctl("drain", "--datacenter", "west", "--reason", "bench", "--force")
        self.fairway.ctl("undrain", "--datacenter", "west")

    def lose_a_site(self) -> None:
        """One that is answered: whichever returned lately is held back for a while."""
        site = self.east if self.east.address in self.answered() else self.west
        site.web.kill()
        wait_until("nobody is sent there", lambda: site.address not in self.answered(), 30)
        site.web.start()
        wait_until("it is seen to work", lambda: all(m["verdict"] == "ready" for m in self.fairway.status()["members"]), 30)

    def upgrade(self) -> None:
        self.fairway.upgrade().wait(60)

    def round(self, reloads: int) -> None:
        for _ in range(reloads):
            self.reload()
        self.drain()
        self.lose_a_site()
        self.upgrade()


def measure(world: World, rate: int, rounds: int, reloads: int) -> None:
    def flood() -> Flood:
        return Flood(world.fairway, "s%04u.gtm.example.com", SERVICES, [world.east.address, world.west.address], rate)
    with flood() as busy:
        for _ in range(rounds):
            world.round(reloads)
    with flood() as quiet:
        time.sleep(busy.seconds)
    for what, seen in ((f"{rounds * reloads} reloads, {rounds} each of drains, datacenter failures and upgrades", busy), ("none", quiet)):
        f = seen.found
        middle = ", ".join(f"{f[key] / 1000:.1f}" for key in ("p50", "p99", "p999"))
        print(f"| {rate:,} | {what} | {seen.seconds:.0f} | {f['sent']:,} | {f['lost']} | {f['bad']} | {f['drops']} | {middle} |", flush=True)


def megabytes(process: pathlib.Path, what: str) -> int:
    """VmRSS: now; VmHWM: at most, since clear_refs was written to (proc(5))."""
    return int(re.search(rf"{what}:\s+(\d+)", (process / "status").read_text()).group(1)) // 1024


def scrape(fairway: Fairwayd) -> str:
    seconds, size = [], 0
    for _ in range(7):
        begin = time.monotonic()
        size = len(fairway.get("/metrics"))
        seconds.append(time.monotonic() - begin)
        time.sleep(1)
    return f"A scrape has {size / 1e6:.1f} MB and takes {statistics.median(seconds) * 1000:.0f} ms (median of seven)."


def read(world: World, readers: int, seconds: float) -> None:
    """Status, what-if and metrics in turn, each reader as soon as it has its last answer."""
    fairway = world.fairway
    fairway.stop()
    fairway.configure(world.configuration(MANY), interval="10s").start(wait=False)
    fairway.wait_ready(within=120)
    wait_until("all have been looked at", lambda: sum(bool(m["last"]) for m in fairway.status().get("members", [])) == 2 * MANY, 120)
    process, seen = pathlib.Path("/proc", str(fairway.pid())), {}
    before = megabytes(process, "VmRSS")
    (process / "clear_refs").write_text("5")
    end = time.monotonic() + seconds

    def ask(number: int) -> None:
        path = ("/v1/status", "/v1/what-if?lose=east", "/metrics")[number % 3]
        while time.monotonic() < end:
            connection = http.client.HTTPConnection(*fairway.http, timeout=60, source_address=(f"127.0.0.{20 + number % 16}", 0))
            try:
                connection.request("GET", path)
                reply = connection.getresponse()
                reply.read()
                seen[reply.status] = seen.get(reply.status, 0) + 1
            except (OSError, http.client.HTTPException) as problem:
                seen[type(problem).__name__] = seen.get(type(problem).__name__, 0) + 1
            finally:
                connection.close()
    threads = [threading.Thread(target=ask, args=(n,)) for n in range(readers)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    answers = ", ".join(f"{count:,} times {status}" for status, count in sorted(seen.items(), key=str))
    print(f"\n| readers | seconds | responses | MB before | peak MB |\n|---|---|---|---|---|\n"
          f"| {readers} | {seconds:.0f} | {answers} | {before} | {megabytes(process, 'VmHWM')} |", flush=True)
    print(f"\n{scrape(fairway)}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build-release")
    parser.add_argument("--rates", default="20000,50000,100000", help="questions a second")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--reloads", type=int, default=10, help="of each round")
    parser.add_argument("--readers", type=int, default=60, help="0: none")
    options = parser.parse_args()
    if os.environ.get("FAIRWAY_BENCH") != "namespace":
        os.environ.update(FAIRWAY_BENCH="namespace", FAIRWAY_BUILD=str(options.build.resolve()))
        os.execvp("unshare", ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, *sys.argv])
    with Lab() as lab:
        world = World(lab)
        print("| queries per second | changes | seconds | queries | lost | wrong | dropped by a full socket | latency in ms: p50, p99, p99.9 |\n"
              "|---|---|---|---|---|---|---|---|", flush=True)
        for rate in map(int, options.rates.split(",")):
            measure(world, rate, options.rounds, options.reloads)
        if options.readers:
            read(world, options.readers, 20)


if __name__ == "__main__":
    main()
