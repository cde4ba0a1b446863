#!/usr/bin/env python3
"""What one changed annotation costs among 2,000 joined services.

    tests/bench/joins.py [--build DIR] [--services 2000] [--changes 20] [--pairs 5]

DIR is a release build. Each service has an endpoint in two clusters, which are the tests' mock. A period with one change every
half second is paired with an idle period of the same length, and the difference in CPU time of the whole process is divided by the
number of changes. inotify counts the files that the daemon opens for reading in its directories meanwhile.
"""

from __future__ import annotations

import argparse
import ctypes
import os
import pathlib
import statistics
import struct
import sys
import time
import typing

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests"))
from lab import Fairwayd, Lab, wait_until  # noqa: E402
from lab.kubernetes_mock import Faulty  # noqa: E402

CONFIG = """dns: {listen: ["$dns"], threads: 1}
http: {listen: "$http"}
control: {socket: $socket}
state: {directory: $state}
zones: {gtm.test: {nameservers: {ns1: [$dns_address]}}}
datacenters: {east: {}, west: {}}
templates: {web: {policy: all, application: {type: tcp, port: $port, interval: 60s}}}
kubernetes:
  east: $east
  west: $west
  services: [{names: ["*.gtm.test"], template: web}]
"""
IN_CLOSE_NOWRITE, IN_ISDIR = 0x10, 0x40000000
PAUSE = 0.5


class Reads:
    """The files in some directories that were opened only for reading."""

    def __init__(self, *directories: pathlib.Path) -> None:
        libc = ctypes.CDLL(None)
        self.fd = libc.inotify_init1(os.O_NONBLOCK)
        for directory in directories:
            libc.inotify_add_watch(self.fd, bytes(directory), IN_CLOSE_NOWRITE)

    def names(self) -> list[str]:
        try:
            events = os.read(self.fd, 1 << 20)
        except BlockingIOError:
            return []
        names = []
        while events:
            _, mask, _, length = struct.unpack_from("iIII", events)
            names += [] if mask & IN_ISDIR else [events[16:16 + length].rstrip(b"\0").decode()]
            events = events[16 + length:]
        return names


def cpu_ms(pid: int) -> float:
    clock = ctypes.c_int()
    ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock))
    return time.clock_gettime(clock.value) * 1000


def cost(pid: int, change: typing.Callable[[int], None], changes: int) -> float:
    """Milliseconds of CPU for each change."""
    def period(step: typing.Callable[[int], None]) -> float:
        before = cpu_ms(pid)
        for n in range(changes):
            step(n)
            time.sleep(PAUSE)
        time.sleep(2)
        return cpu_ms(pid) - before
    return (period(change) - period(lambda _: None)) / changes


def main() -> None:
    options = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    options.add_argument("--build", default=ROOT / "build")
    options.add_argument("--services", type=int, default=2000)
    options.add_argument("--changes", type=int, default=20)
    options.add_argument("--pairs", type=int, default=5)
    said = options.parse_args()
    os.environ["FAIRWAY_BUILD"] = str(said.build)
    with Lab() as lab:
        port = lab.free_port(lab.address(40), lab.address(41))  # the checks connect to the mocks, too
        east, west = (Faulty(lab.address(40 + n), port, lab.directory / name) for n, name in enumerate(("east", "west")))

        def annotate(cluster: Faulty, number: int, name: str, drain: bool = False) -> None:
            cluster.has("services", f"shop/service-{number}", cluster.address,
                        more={"annotations": {"fairway.io/service": f"{name}.gtm.test", "fairway.io/drain": str(drain).lower()}})
        for number in range(said.services):
            annotate(east, number, f"s{number}")
            annotate(west, number, f"s{number}")
        fairway = Fairwayd(lab, CONFIG, east=east.yaml, west=west.yaml, port=port).start()
        wait_until("all have joined", lambda: len(fairway.status()["services"]) == said.services, 120, every=2)
        time.sleep(65)  # the daemon copies its configuration after a minute
        reads = Reads(fairway.config.parent, fairway.state)
        kinds: dict[str, typing.Callable[[int], None]] = {
            "fairway.io/drain": lambda n: annotate(east, n // 2, f"s{n // 2}", drain=n % 2 == 0),
            "fairway.io/service": lambda n: annotate(east, n // 2, f"s{n // 2}" if n % 2 else "other")}
        for kind, change in kinds.items():
            costs = [cost(fairway.pid(), change, said.changes) for _ in range(said.pairs)]
            print(f"{kind}: {statistics.median(costs):.1f} ms of CPU ({min(costs):.1f} to {max(costs):.1f}) among {said.services} services; "
                  f"files read: {sorted(set(reads.names())) or 'none'}", flush=True)


main()
