#!/usr/bin/env python3
"""The CPU time of an answer and of a probe, as a multiple of that of another build.

    tests/bench/paired.py --build DIR --against DIR [--pairs 21]

Both are release builds with the same options. Needs root, two idle cores, nginx and PostgreSQL. Exits with 1 if a median exceeds 1.05.
Answers are measured in turns, in alternating order. Probes are measured in four daemons of each build at the same time.
"""

import argparse
import os
import pathlib
import resource
import statistics
import sys
import time
from collections.abc import Iterator

import front
import health
from lab import Fairwayd, Lab

MAX_RATIO = 1.05
PROBE_SECONDS = 4  # two intervals
DAEMONS = 4  # of each build

Figures = Iterator[tuple[str, list[float]]]


def each_build(options: argparse.Namespace, old_first: bool = False) -> Iterator[str]:
    """Selects the daemon that the lab starts."""
    builds = [("new", options.build), ("old", options.against)]
    for name, build in reversed(builds) if old_first else builds:
        os.environ["FAIRWAY_BUILD"] = str(build.resolve())
        yield name


def answers(lab: Lab, options: argparse.Namespace) -> Figures:
    bench = front.Bench(lab, options.build.resolve(), argparse.Namespace(seconds=0.5))
    for figure, name, count, settings, served in bench.scenarios():
        new, old = [bench.fairway(*served) for _ in each_build(options)]
        ratios = []
        for pair in range(options.pairs):
            order = (new, old) if pair % 2 else (old, new)
            cost = {server: bench.load(server.dns, name, count, server.process.pid, sockets=8, **settings)["cpu_us"] for server in order}
            ratios.append(cost[new] / cost[old])
        new.stop()
        old.stop()
        yield f"answer, {figure}", ratios


def probes(lab: Lab, options: argparse.Namespace) -> Figures:
    health.Web(lab, "targets", [address for n in range(250) for address in health.pool(n)])
    https = health.tls_targets(lab)
    http = f"type: http, port: {health.PORT}, path: /NAME"
    for figure, names, kind in (("HTTP", 250, http), ("HTTP-reuse", 250, f"{http}, reuse: true"), ("HTTPS", 15, https),
                                ("PostgreSQL", 2, health.database(lab))):
        # One daemon can cost some per cent more than another of the same build, for as long as it runs. So each build gets several, in both orders.
        daemons: dict[str, list[Fairwayd]] = {"new": [], "old": []}
        for turn in range(DAEMONS):
            for name in each_build(options, old_first=turn % 2 == 1):
                daemons[name].append(health.fairway(lab, f"{name}{turn}-{figure}", names, "hold_down: 0s", kind=kind)[0])
        servers = daemons["new"] + daemons["old"]
        time.sleep(14)  # until every verdict is reached and stored
        ratios = []
        for _ in range(options.pairs):
            earlier = health.requests(lab)
            before = {server: health.clock(server.process.pid) for server in servers}
            time.sleep(PROBE_SECONDS)
            used = {server: health.clock(server.process.pid) - before[server] for server in servers}
            sent = health.requests(lab) - earlier
            cost = {name: sum(used[server] / (1 if figure == "PostgreSQL" else sent[server.name]) for server in own)  # only nginx logs probes
                    for name, own in daemons.items()}
            ratios.append(cost["new"] / cost["old"])
        for server in servers:
            server.stop()
        yield f"probe, {figure}", ratios


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=pathlib.Path, required=True)
    parser.add_argument("--against", type=pathlib.Path, required=True)
    parser.add_argument("--pairs", type=int, default=21)
    options = parser.parse_args()
    if os.environ.get("FAIRWAY_BENCH") != "namespace":
        os.environ["FAIRWAY_BENCH"] = "namespace"
        os.execvp("unshare", ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, "-B", *sys.argv])
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    medians = []
    with Lab() as lab:
        for part in (answers, probes):
            for figure, ratios in part(lab, options):
                medians.append(statistics.median(ratios))
                print(f"{figure}: {medians[-1]:.3f} ({min(ratios):.2f}-{max(ratios):.2f})", flush=True)
    return int(max(medians) > MAX_RATIO)


if __name__ == "__main__":
    sys.exit(main())
