#!/usr/bin/env python3
"""How close latency routing comes to the best datacenter, and how fast it fails over. Prints the tables of docs/performance.md.

    tests/bench/latency.py [--build DIR] [--seed 1] CSV
    tests/bench/latency.py [--build DIR] --verdict [--geoip FILE] [--services 2000] [--runs 5]

CSV has the columns city, country, latitude and longitude, and one column of round trips in milliseconds for each city with a datacenter.
The figure is the mean, over client networks, of the round trip to the answered datacenter minus that to the best one. Each city has
eight /24 networks (20 in the last two rows), which a generated GeoIP database locates correctly. Every answer is that of a running daemon
with default settings to a query with a client subnet. A sample is the round trip plus the network's access line (lognormal, median
15 ms, sigma 0.7), exponential jitter (mean 8 ms), and one second in 1 % of the samples. A visit is one sample of each datacenter.

--verdict needs a release build. It fails one datacenter of all services, and measures from the failing probe's response until every
service has given its new answer, so the time includes one query for each service. --geoip replaces the generated database of 10,000 places.

The exit status is 1 if a row is not met.
"""

from __future__ import annotations

import argparse
import concurrent.futures
import csv
import dataclasses
import math
import os
import pathlib
import random
import socket
import statistics
import sys
import time
import typing

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests"))
from lab import Fairwayd, Lab, dns, mmdb, wait_until  # noqa: E402
from lab.web import Request, WebServer  # noqa: E402

NAME = "www.gtm.test"
HEAD = """
dns: {listen: ["$dns"], threads: 1}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones: {gtm.test: {nameservers: {ns1: [$dns_address]}}}
"""
Position = tuple[float, float]


def datacenters(positions: typing.Iterable[Position]) -> str:
    return "datacenters:\n" + "".join(f"  dc{n}: {{latitude: {at[0]}, longitude: {at[1]}}}\n" for n, at in enumerate(positions))


def endpoints(addresses: typing.Iterable[str]) -> str:
    return "endpoints: {" + ", ".join(f"dc{n}: {{addresses: [{address}]}}" for n, address in enumerate(addresses)) + "}"


def judged(figure: str, met: bool) -> str:
    return f"{figure} ({'met' if met else 'NOT MET'})"


# ---- the quality of routing

@dataclasses.dataclass(frozen=True)
class Deployment:
    title: str
    sites: tuple[str, ...]  # the first is the one that is drained
    by_distance: float      # the figure that routing by distance must not exceed, to two decimals
    serves: typing.Callable[[Position], bool] = lambda _: True


DEPLOYMENTS = (
    Deployment("World", ("Frankfurt", "Washington", "San Francisco", "Singapore", "Sao Paulo"), 5.40),
    Deployment("Europe", ("Frankfurt", "Amsterdam", "Stockholm"), 1.71, lambda at: at[0] > 35 and -25 < at[1] < 45),
    # No default was chosen with these sites.
    Deployment("Pacific", ("Singapore", "Tokyo", "Sydney", "San Francisco", "Amsterdam"), 5.15),
)
ROUNDS = 4  # of samples of the serving site
MARKERS = "21.0"  # a /16 at the first site, whose networks show when reported samples count


@dataclasses.dataclass(frozen=True)
class Network:
    prefix: str
    round_trips: list[float]  # by site
    access_ms: float


class Trial:
    """One daemon with one deployment, and its clients."""

    def __init__(self, lab: Lab, rows: list[dict[str, str]], deployment: Deployment, name: str, seed: int, per_city: int = 8) -> None:
        self.random = random.Random(f"{seed} {deployment.title} {name}")
        self.sites, self.markers = range(len(deployment.sites)), 0
        position = {row["city"]: (float(row["latitude"]), float(row["longitude"])) for row in rows}
        cities = {f"{30 + n // 256}.{n % 256}": row for n, row in enumerate(rows) if deployment.serves(position[row["city"]])}
        self.networks = [Network(f"{block}.{n}.0/24", [float(row[site]) for site in deployment.sites], self.random.lognormvariate(math.log(15), 0.7))
                         for block, row in cities.items() for n in range(per_city)]
        self.fairway = Fairwayd(lab, "", name=f"fairwayd-{deployment.title}-{name}")
        places = {block: row["city"] for block, row in cities.items()} | {MARKERS: deployment.sites[0]}
        mmdb.write(self.fairway.home / "city.mmdb", {f"{block}.0.0/16": mmdb.city(*position[city]) for block, city in places.items()})
        self.addresses = [f"192.0.2.{site + 1}" for site in self.sites]
        self.config = (HEAD + datacenters(position[site] for site in deployment.sites) + "clients: {geoip: [city.mmdb]}\n"
                       f"services: {{{NAME}: {{policy: latency, unchecked: true, {endpoints(self.addresses)}}}}}\n")
        self.fairway.configure(self.config)

    def site(self, prefix: str) -> int:
        address, = self.fairway.ask(NAME, subnet=prefix, timeout=30).addresses
        return self.addresses.index(address)

    def answers(self) -> list[int]:
        return [self.site(network.prefix) for network in self.networks]

    def extra_ms(self, answers: list[int]) -> float:
        return statistics.mean(n.round_trips[site] - min(n.round_trips) for n, site in zip(self.networks, answers))

    def sample(self, network: Network, site: int) -> float:
        return network.round_trips[site] + network.access_ms + self.random.expovariate(1 / 8) + (1000 if self.random.random() < 0.01 else 0)

    def report(self, pairs: typing.Iterable[tuple[Network, int]]) -> None:
        """Reports ten samples of each pair, and waits until a marker that is reported after them has moved."""
        self.markers += 1
        marker, file = f"{MARKERS}.{self.markers}.0/24", self.fairway.home / "samples.csv"
        file.write_text("".join(f"{network.prefix},dc{site},{self.sample(network, site):.1f}\n" for network, site in pairs for _ in range(10))
                        + "".join(f"{marker},dc{site},{1 if site == 1 else 500}\n" for site in self.sites) * 5)
        self.fairway.ctl("latency", "--add", file, timeout=600)
        wait_until("the samples count", lambda: self.site(marker) == 1, 60, every=0.25)

    def distance_and_drain(self) -> tuple[float, float, bool]:
        """The figures before and after, and whether every network has its first answer again."""
        before = self.answers()
        self.fairway.ctl("drain", "--datacenter", "dc0", "--reason", "benchmark")
        wait_until("the drain applies", lambda: 0 not in self.answers(), 20, every=0.25)
        self.fairway.ctl("undrain", "--datacenter", "dc0")
        deadline = time.monotonic() + 30
        while (after := self.answers()) != before and time.monotonic() < deadline:
            time.sleep(3)
        return self.extra_ms(before), self.extra_ms(after), after == before

    def every_site(self) -> float:
        self.report((network, site) for network in self.networks for site in self.sites)
        return self.extra_ms(self.answers())

    def serving_site(self) -> float:
        """The worst round. Each round measures the sites that the round before it answered."""
        answers, figures = self.answers(), []
        for _ in range(ROUNDS):
            self.report(zip(self.networks, answers))
            answers = self.answers()
            figures.append(self.extra_ms(answers))
        return max(figures)

    def visits_and_loss(self) -> tuple[float, float]:
        """The figure, and that of the clients of a lost site, over the best remaining one. Each site is lost in turn."""
        before, of_lost = self.answers(), []
        for lost in self.sites:
            own = [network for network, site in zip(self.networks, before) if site == lost]
            self.fairway.ctl("drain", "--datacenter", f"dc{lost}", "--reason", "benchmark")
            wait_until("the drain applies", lambda: self.site(own[0].prefix) != lost, 20, every=0.25)
            of_lost += [n.round_trips[self.site(n.prefix)] - min(ms for site, ms in enumerate(n.round_trips) if site != lost) for n in own]
            self.fairway.ctl("undrain", "--datacenter", f"dc{lost}")
            wait_until("the site is back", lambda: self.site(own[0].prefix) == lost, 20, every=0.25)
        return self.extra_ms(before), statistics.mean(of_lost)

    def map_visits(self) -> bool:
        """Configures the map that one visit of every fourth network gives."""
        log, now = self.fairway.home / "visits.log", int(time.time())
        log.write_text("".join(f"{now - 60} {network.prefix.replace('.0/24', '.7')} "
                               + "&".join(f"dc{site}={self.sample(network, site):.1f}" for site in self.sites) + "\n" for network in self.networks[::4]))
        result = self.fairway.try_ctl("latency-map", log, "--config", self.fairway.config, "--output", self.fairway.home / "map.csv", timeout=600)
        if result.returncode:
            print(f"latency-map failed: {result.stdout}{result.stderr}", file=sys.stderr)
            return False
        self.fairway.configure(self.config.replace("clients: {", "clients: {latency: map.csv, "))
        return True


def start_column(lab: Lab, pool: concurrent.futures.Executor, rows: list[dict[str, str]], deployment: Deployment,
                 seed: int) -> typing.Callable[[], list[tuple[float, bool]]]:
    """Starts the trials of a deployment. The result waits for them, and returns each row's figure and whether it is met."""
    plain, every, serving = (Trial(lab, rows, deployment, name, seed) for name in ("distance", "every", "serving"))
    visited = Trial(lab, rows, deployment, "visits", seed, per_city=20)
    mapped = visited.map_visits()
    for trial in (plain, every, serving, visited):
        trial.fairway.start()
    drained = pool.submit(plain.distance_and_drain)
    others = [pool.submit(every.every_site), pool.submit(serving.serving_site)]
    by_map = pool.submit(visited.visits_and_loss)

    def column() -> list[tuple[float, bool]]:
        before, after, same = drained.result()
        of_every, of_serving = (future.result() for future in others)
        of_visits, of_lost = by_map.result()
        return [(before, round(before, 2) <= deployment.by_distance), (after, same), (of_every, of_every < 1), (of_serving, of_serving <= before),
                (of_visits if mapped else math.nan, mapped and of_visits <= 1), (of_lost, mapped and of_lost < 2)]
    return column


def routing(lab: Lab, data: pathlib.Path, seed: int) -> bool:
    with data.open(encoding="utf-8-sig", newline="") as file:
        rows = list(csv.DictReader(file))
    with concurrent.futures.ThreadPoolExecutor(4 * len(DEPLOYMENTS)) as pool:
        started = [start_column(lab, pool, rows, deployment, seed) for deployment in DEPLOYMENTS]
        columns = [column() for column in started]
    titles = (("distance only", "at most " + ", ".join(f"{d.by_distance:.2f}" for d in DEPLOYMENTS)),
              ("the same after a drain and undrain", "as before the drain"),
              ("10 samples of every site for each network", "below 1"),
              (f"samples of the serving site only, worst of {ROUNDS} rounds", "no worse than distance"),
              ("one browser visit for every fourth network", "at most 1"),
              ("the same for the clients of a lost site", "below 2"))
    print(f"| mean extra ms over the best site | {' | '.join(d.title for d in DEPLOYMENTS)} | required |\n|{'---|' * (len(DEPLOYMENTS) + 2)}")
    for (title, required), cells in zip(titles, zip(*columns)):
        print(f"| {title} | {' | '.join(judged(f'{figure:.2f}', met) for figure, met in cells)} | {required} |")
    return all(met for column in columns for _, met in column)


# ---- from a verdict to the answers

SITES = ((50.1, 8.7), (39.0, -77.5), (37.8, -122.4), (1.3, 103.8), (52.4, 4.9))
CLIENT = "198.18.0.0/24"  # configured to be at the first site, because a real database may place any address anywhere
BOUND_MS = 100
VERDICT_ROWS = (("ms from the verdict until all services were seen with the new answer", 0),  # with the number of decimals
                ("ms that querying all services takes, which the row above includes", 0),
                ("CPU seconds of a reload with an unchanged database", 2))
BURST = 50  # queries under way at once; they fit into the socket buffers


class Failover:
    """A daemon whose services share one HTTP probe of each datacenter."""

    def __init__(self, lab: Lab, policy: str, services: int, geoip: pathlib.Path) -> None:
        self.addresses = [lab.address(n + 1) for n in range(len(SITES))]
        self.failing, self.failed_at = False, math.inf
        port = lab.free_port(*self.addresses)
        self.servers = [WebServer(address, port, self.respond if address == self.addresses[0] else Request.reply) for address in self.addresses]
        self.queries = [dns.query(f"s{n}.gtm.test", id=n, subnet=CLIENT) for n in range(services)]
        self.fairway = Fairwayd(lab, HEAD + datacenters(SITES) + f"""
clients: {{geoip: ["$geoip"], networks: {{{CLIENT}: {{latitude: {SITES[0][0]}, longitude: {SITES[0][1]}}}}}}}
checks: {{web: {{type: http, port: {port}, host: gtm.test, interval: 500ms, timeout: 10s, fall: 1, rise: 1, hold_down: 0s}}}}
services:
""" + "".join(f"  s{n}.gtm.test: {{policy: {policy}, application: web, {endpoints(self.addresses)}}}\n" for n in range(services)),
            name=f"fairwayd-{port}", geoip=geoip).start(wait=False)
        self.fairway.wait_ready(within=300)
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.connect(self.fairway.dns)
        self.socket.settimeout(30)

    def respond(self, request: Request) -> None:
        if failing := self.failing:
            self.failed_at = min(self.failed_at, time.monotonic())
        request.reply(503 if failing else 200)

    def await_answers(self, at_first_site: bool) -> float:
        """Waits until each service has given the expected answer, and returns the time."""
        record = b"\0\4" + socket.inet_aton(self.addresses[0])

        def others(services: list[int]) -> list[int]:
            found = []
            for start in range(0, len(services), BURST):
                burst = services[start:start + BURST]
                for service in burst:
                    self.socket.send(self.queries[service])
                for reply in [self.socket.recv(512) for _ in burst]:
                    if reply[6:8] != b"\0\1" or (record in reply) != at_first_site:
                        found.append(int.from_bytes(reply[:2], "big"))
            return found
        pending = list(range(len(self.queries)))
        while pending:
            wait_until("the answer changes", lambda: not others(pending[-1:]), 300, every=0.001)
            pending = others(pending)
        return time.monotonic()

    def cpu_when_idle(self) -> float:
        """Waits for background work to end, and returns the CPU seconds of all threads so far."""
        def used() -> float:
            fields = pathlib.Path(f"/proc/{self.fairway.process.pid}/stat").read_text().rpartition(")")[2].split()
            return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

        def idle() -> bool:
            earlier = used()
            time.sleep(1)
            return used() - earlier < 0.1
        wait_until("the daemon is idle", idle, 300)
        return used()

    def measure(self) -> tuple[float, float, float]:
        """The figures of VERDICT_ROWS. It ends the daemon, which would suppress a datacenter that fails repeatedly."""
        self.await_answers(at_first_site=True)
        self.cpu_when_idle()
        start = time.monotonic()
        querying = self.await_answers(at_first_site=True) - start
        self.failing = True
        verdict = self.await_answers(at_first_site=False) - self.failed_at
        before = self.cpu_when_idle()
        self.fairway.reload()
        reload = self.cpu_when_idle() - before
        self.fairway.stop()
        self.socket.close()
        for server in self.servers:
            server.stop()
        return verdict * 1000, querying * 1000, reload


def verdicts(lab: Lab, geoip: pathlib.Path | None, services: int, runs: int) -> bool:
    if not geoip:
        places = [mmdb.city(n % 100 - 40, n // 100 * 3 - 150) for n in range(10_000)]
        random.Random(1).shuffle(places)
        geoip = mmdb.write(lab.directory / "city.mmdb", {f"30.{n // 256}.{n % 256}.0/24": place for n, place in enumerate(places)})
    pairs = [[Failover(lab, policy, services, geoip.resolve()).measure() for policy in ("latency", "active_passive")] for _ in range(runs)]
    met = all(statistics.median(figures[0] for figures in column) < BOUND_MS for column in zip(*pairs))
    print(f"| {services:,} services, median and range of {runs} runs | latency | active_passive | required |\n|---|---|---|---|")
    for row, (title, digits) in enumerate(VERDICT_ROWS):
        columns = [[figures[row] for figures in column] for column in zip(*pairs)]
        cells = [f"{statistics.median(c):.{digits}f} ({min(c):.{digits}f} to {max(c):.{digits}f})" for c in columns]
        print(f"| {title} | {' | '.join(cells)} | {judged(f'below {BOUND_MS}', met) if row == 0 else ''} |")
    return met


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build-release")
    parser.add_argument("--seed", type=int, default=1, help="of the noise of samples")
    parser.add_argument("--verdict", action="store_true")
    parser.add_argument("--geoip", type=pathlib.Path)
    parser.add_argument("--services", type=int, default=2000)
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("csv", type=pathlib.Path, nargs="?")
    options = parser.parse_args()
    if not options.verdict and not options.csv:
        parser.error("give the file of round trips, or --verdict")
    os.environ["FAIRWAY_BUILD"] = str(options.build.resolve())
    with Lab() as lab:
        met = verdicts(lab, options.geoip, options.services, options.runs) if options.verdict else routing(lab, options.csv, options.seed)
    return 0 if met else 1


if __name__ == "__main__":
    sys.exit(main())
