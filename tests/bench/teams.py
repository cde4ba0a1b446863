#!/usr/bin/env python3
"""What a team's write costs three name servers with etcd, among 2,000 services of the files.

    tests/bench/teams.py [--build DIR] [--services 2000] [--writes 10]

DIR is a release build. It needs root. Each write changes one service with `force`, so its time is that after the verification, until all
three nodes serve it. Meanwhile one client queries a name of the files, and another sends requests that pass through the control thread:
the longest of those is how long a decision could have waited. Each write is paired with an idle period of the same length.
"""

from __future__ import annotations

import argparse
import os
import pathlib
import statistics
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration" / "teams"))
from team_world import SHOP, TEAMS, WEB_PORT, ThreeServers, isolate, service  # noqa: E402
from world import ZONE, Fairwayd, Lab, wait_until  # noqa: E402

FIRST = f"s0.{ZONE}"


def services(count: int) -> str:
    return f"checks: {{port: {{type: tcp, port: {WEB_PORT}, interval: 60s}}}}\nservices:\n" + "".join(
        f"  s{n}.{ZONE}: {{policy: active_passive, application: port, endpoints: {{east: {{addresses: [10.4.{n // 250}.{n % 250 + 1}]}}, "
        f"west: {{addresses: [10.5.{n // 250}.{n % 250 + 1}]}}}}}}\n" for n in range(count))


class ControlDelay:
    """The longest time for which the control thread has not responded."""

    def __init__(self, node: Fairwayd) -> None:
        self.node, self.longest, self.ended = node, 0.0, threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self) -> None:
        while not self.ended.wait(0.002):
            begun = time.monotonic()
            self.node.control("GET", f"/v1/explain?name=ns1.{ZONE}")
            self.longest = max(self.longest, time.monotonic() - begun)

    def end(self) -> float:
        self.ended.set()
        self.thread.join()
        return self.longest


def measure(world: ThreeServers, number: int) -> tuple[float, float, float]:
    """The time of a write, and the control thread's longest delay with and without it."""
    delay, begun = ControlDelay(world.nodes["ns2"]), time.monotonic()
    body = service(east=f"10.1.1.{number % 250 + 1}")
    wait_until("all nodes serve it", lambda: not world.api("ns1").put(f"www.{SHOP}?force=true", body).expect().json["pending"], 60)
    took = time.monotonic() - begun
    time.sleep(1)  # the votes on the new target, and the serial of the zone
    busy, delay = delay.end(), ControlDelay(world.nodes["ns2"])
    time.sleep(took + 1)
    return took, busy, delay.end()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", default=os.environ.get("FAIRWAY_BUILD", "build"))
    parser.add_argument("--services", type=int, default=2000)
    parser.add_argument("--writes", type=int, default=10)
    options = parser.parse_args()
    os.environ["FAIRWAY_BUILD"] = options.build
    isolate()
    with Lab() as lab:
        world = ThreeServers(lab, TEAMS + services(options.services))
        time.sleep(15)  # the first probes and votes
        with world.nodes["ns2"].watch(FIRST, every=0.002) as watch:
            rows = [measure(world, number) for number in range(options.writes)]
    for what, values, target in zip(("write, until all nodes serve it", "longest delay of the control thread", "the same while idle"),
                                    zip(*rows), ("target: 1000 ms", "target: 10 ms", "")):
        print(f"{what:37} median {1000 * statistics.median(values):7.1f} ms, worst {1000 * max(values):7.1f} ms  {target}")
    print(f"{'delay, as a multiple of idle':37} median {statistics.median(busy / idle for _, busy, idle in rows):7.1f}")
    print(f"{'queries without their answer':37} {watch.count() - watch.counts[FIRST].get('10.4.0.1', 0)} of {watch.count()}  target: 0")


if __name__ == "__main__":
    main()
