#!/usr/bin/env python3
"""For how many seconds clients fail in ordinary incidents, with Fairway, gdnsd and PowerDNS (Lua records).

    tests/bench/incidents.py [--build DIR] [--only REGEX]

It needs root and takes under four minutes. The incidents run side by side, in network namespaces without a route out. Each has two sites,
and a pair of name servers of every product with one active/passive and one weighted name. Fairway has `self_doubt.references` and otherwise
its defaults. The peers have the same probe interval (2 s) and TTL (10 s).

    failing    Seconds of failure for clients that query for every request: the share of failed requests above that at the best site, summed
               over time, as the mean of both names. Error rates that differ by less than 5 percentage points count as equal.
    cached     The same for clients behind resolvers, which keep each answer for its TTL.
    needless   How often a name server moved the active/passive name away from east, although east had not been the worse site in the last
               15 s. The higher count of the pair.

Errors and probe phases are random, so compare several runs on an idle machine. The exit status does not depend on the figures.
"""

import argparse
import dataclasses
import functools
import os
import pathlib
import random
import re
import sched
import shutil
import statistics
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests"))
from incident_scores import FailedSeconds, NeedlessMoves, Reply  # noqa: E402
from incident_servers import ACTIVE_PASSIVE, PORTS, REFERENCES, WEB_PORT, WEIGHTED, Addresses, start_name_servers  # noqa: E402
from lab import Lab, Silence, ask, wait_until  # noqa: E402
from lab.network import DROP, RESET, Network, inside, partition  # noqa: E402
from lab.pki import authority, certificate  # noqa: E402
from lab.web import Request, WebServer  # noqa: E402

NODES, SITES = ("ns1", "ns2"), ("east", "west")
QUERIES = {ACTIVE_PASSIVE: 1, WEIGHTED: 8}  # per name server and second; weighted answers are random
WARM_UP, COOL_DOWN = 15, 20  # seconds before the first fault, and seconds that are scored after the last one


@dataclasses.dataclass(frozen=True)
class Fault:
    site: str
    seconds: int
    start: int = 0
    error_rate: float = 1.0  # for clients; probes get status 503 at this rate, unless one of the next two is set
    packets: str = ""  # an action of nftables
    delay: float = 0.0


INCIDENTS = {
    "east refuses connections for 60 s": [Fault("east", 60, packets=RESET)],
    "east is unreachable for 60 s": [Fault("east", 60, packets=DROP)],
    "east responds in 4 s for 60 s": [Fault("east", 60, delay=4)],
    "east has 30 % errors for 150 s": [Fault("east", 150, error_rate=0.3)],
    "east restarts in 3 s": [Fault("east", 3, packets=RESET)],
    "east is unreachable, then west has 50 % errors for 120 s": [Fault("east", 135, packets=DROP), Fault("west", 120, start=15, error_rate=0.5)],
    "control: east has 3 % errors for 150 s": [Fault("east", 150, error_rate=0.03)],
    "control: both sites have 15 % errors for 150 s": [Fault(site, 150, error_rate=0.15) for site in SITES],
}


class Deployment:
    """The four machines of one incident."""

    def __init__(self, lab: Lab, network: Network, number: int) -> None:
        self.network = network
        self.addresses = Addresses(*(f"10.{number}.0.{host}" for host in range(1, 5)))
        self.machines = {role: f"{role}-{number}" for role in NODES + SITES}
        self.faults: dict[str, Fault | None] = dict.fromkeys(SITES)
        for role, machine in self.machines.items():
            network.add(machine, getattr(self.addresses, role))
        for site in SITES:
            with inside(self.machines[site]):
                WebServer(getattr(self.addresses, site), WEB_PORT, functools.partial(self.respond, site))
        self.pair = []
        for node in NODES:
            with inside(self.machines[node]):
                self.pair.append(start_name_servers(lab, self.machines[node], node, self.addresses))

    def respond(self, site: str, request: Request) -> None:
        fault = self.faults[site]
        if fault and fault.delay:
            time.sleep(fault.delay)
            request.reply()
        else:
            request.reply(503 if fault and random.random() < fault.error_rate else 200)

    def set_fault(self, site: str, fault: Fault | None) -> None:
        self.faults[site] = fault
        rules = partition([self.machines[node] for node in NODES], [self.machines[site]], fault.packets) if fault and fault.packets else []
        self.network.filter(self.machines[site], rules)

    def error_rates(self) -> dict[str, float]:
        return {getattr(self.addresses, site): fault.error_rate if fault else 0.0 for site, fault in self.faults.items()}

    def query(self, product: str, name: str) -> list[Reply]:
        """Skips timeouts and errors, as a resolver does. If nothing else remains, the result is one reply without addresses."""
        replies = []
        for server in [self.addresses.ns1, self.addresses.ns2] * QUERIES[name]:
            try:
                answer = ask((server, PORTS[product]), name, timeout=1)
            except Silence:
                continue
            if answer.rcode == "NOERROR":
                replies.append(Reply(server, tuple(answer.addresses), max(1, min((record.ttl for record in answer.answers), default=0))))
        return replies or [Reply("", (), 1)]

    def is_connected(self) -> bool:
        return all(node["heard"] for fairway in self.pair for node in fairway.status()["cluster"]["nodes"])

    def serves_both_sites(self, product: str) -> bool:
        preferred = [reply.addresses for reply in self.query(product, ACTIVE_PASSIVE)]
        weighted = {(reply.server, address) for reply in self.query(product, WEIGHTED) for address in reply.addresses}
        return preferred == [(self.addresses.east,)] * len(NODES) and len(weighted) == len(NODES) * len(SITES)


class Measurement:
    """One product in one incident."""

    def __init__(self, deployment: Deployment, product: str) -> None:
        self.deployment, self.product = deployment, product
        self.seconds = {name: FailedSeconds(deployment.query(product, name)) for name in QUERIES}
        self.moves = NeedlessMoves(deployment.addresses.east)

    def sample(self) -> None:
        rates = self.deployment.error_rates()
        replies = {name: self.deployment.query(self.product, name) for name in QUERIES}
        for name, seconds in self.seconds.items():
            seconds.add(replies[name], rates)
        self.moves.add(replies[ACTIVE_PASSIVE], rates)

    def scores(self) -> dict[str, float]:
        return {"failing": statistics.fmean(seconds.failing for seconds in self.seconds.values()),
                "cached": statistics.fmean(seconds.cached for seconds in self.seconds.values()), "needless": self.moves.highest()}


def measure(lab: Lab, network: Network, titles: list[str]) -> dict[str, dict[str, dict[str, float]]]:
    """Returns the scores by incident and product."""
    deployments = {title: Deployment(lab, network, number) for number, title in enumerate(titles, 1)}
    for deployment in deployments.values():
        wait_until("the Fairway pair is connected", deployment.is_connected, 20, every=0.5)
        for product in PORTS:  # This also starts the probes of PowerDNS, which checks only names that have been queried.
            wait_until(f"{product} serves both sites", functools.partial(deployment.serves_both_sites, product), 20, every=0.5)
    time.sleep(WARM_UP)
    measurements = {title: [Measurement(deployment, product) for product in PORTS] for title, deployment in deployments.items()}
    events = sched.scheduler()
    for title, deployment in deployments.items():
        begin = time.monotonic() + random.uniform(0, 2)  # any phase of the probe interval
        for fault in INCIDENTS[title]:
            events.enterabs(begin + fault.start, 0, deployment.set_fault, (fault.site, fault))
            events.enterabs(begin + fault.start + fault.seconds, 0, deployment.set_fault, (fault.site, None))
        for second in range(max(fault.start + fault.seconds for fault in INCIDENTS[title]) + COOL_DOWN):
            for measurement in measurements[title]:
                events.enterabs(begin + second + 0.5, 0, measurement.sample)
    events.run()
    if exited := [process for process in lab.processes if not process.alive()]:
        sys.exit(f"{exited[0].name} exited during the benchmark:\n{exited[0].tail()}")
    return {title: {measurement.product: measurement.scores() for measurement in row} for title, row in measurements.items()}


def report(results: dict[str, dict[str, dict[str, float]]]) -> None:
    digits = {"failing": 1, "cached": 1, "needless": 0}
    total = {product: {score: sum(row[product][score] for row in results.values()) for score in digits} for product in PORTS}
    columns = [(score, product) for score in digits for product in PORTS]
    print("| incident | " + " | ".join(f"{score}: {product}" if product == "Fairway" else product for score, product in columns) + " |")
    print("|---" * (1 + len(columns)) + "|")
    for title, row in {**results, "total": total}.items():
        print(f"| {title} | " + " | ".join(f"{row[product][score]:.{digits[score]}f}" for score, product in columns) + " |")
    print()
    for score in ("failing", "cached"):
        best, peer = min((total[product][score], product) for product in PORTS if product != "Fairway")
        print(f"{score}: Fairway has {100 * total['Fairway'][score] / best:.0f} % of the best peer's total ({peer})" if best
              else f"{score}: no ratio, because the total of {peer} is 0")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build-release", metavar="DIR", help="a release build (default: build-release)")
    parser.add_argument("--only", default=".", metavar="REGEX", help="run only the incidents whose title matches")
    options = parser.parse_args()
    try:
        titles = [title for title in INCIDENTS if re.search(options.only, title)]
    except re.error as problem:
        parser.error(f"--only: {problem}")
    if not titles:
        parser.error("--only matches none of these incidents:\n  " + "\n  ".join(INCIDENTS))
    if os.geteuid() != 0:
        sys.exit("This benchmark needs root for network namespaces.")
    if missing := [name for name in ("gdnsd", "pdns_server", "nft") if not shutil.which(name)]:
        sys.exit(f"Not installed: {', '.join(missing)}. Run:\n  packaging/install-packages run bench")
    os.environ["FAIRWAY_BUILD"] = str(options.build.resolve())
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:  # PowerDNS would send its probes there
        del os.environ[name]
    network = Network("10.0.0.1")
    network.add("references", *REFERENCES)
    with inside("references"):
        for address in REFERENCES:
            WebServer(address, WEB_PORT)
    with Lab() as lab:
        authority(lab.directory)
        for node in NODES:
            certificate(lab.directory, node)
        report(measure(lab, network, titles))


if __name__ == "__main__":
    main()
