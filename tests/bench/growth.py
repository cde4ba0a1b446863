#!/usr/bin/env python3
"""How CPU time and memory grow from some services to ten times as many, in each shape of an installation.

    tests/bench/growth.py [--build DIR] [--services 200] [--only REGEX]

DIR is a release build. Needs nginx. Each service has an HTTP check with its own Host at one address in each of three datacenters. CPU
time is that of the control thread, without what it uses when idle. The exit status is 1 if a figure grows more than 15 times and is then
above 0.2 s or 20 MB.
"""

import argparse
import os
import pathlib
import re
import resource
import sys
import time
import typing

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests"))
from lab import Fairwayd, Lab, two_sites, wait_until  # noqa: E402
from lab.sites import Site  # noqa: E402

BOUND, JUDGED_ABOVE = 15, {"s": 0.2, "MB": 20}
Figures = dict[tuple[str, str], float]  # by step and unit
HEAD = """
dns: {listen: ["$dns"], threads: 1}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones: {gtm.test: {nameservers: {ns1: [$dns_address]}}}
datacenters: {east: {}, west: {}, north: {}}
checks:
  web: {type: http, port: $port, path: /healthz}
  db: {type: exec, command: [/bin/sh, $database]}
services:
"""
DATABASE = """test "$FAIRWAY_DATACENTER" = east && role=primary || role=standby; echo '{"role": "'$role'", "lag": 0}'"""
ORDERED = "policy: active_passive, failback: auto, application: web"
SHAPES = {
    "independent": ORDERED,
    "one group": ORDERED,
    "one database": "policy: {type: active_passive, follow: primary}, application: web, stateful: db, "
                    "hooks: {fence: {exec: [/bin/true]}, promote: {exec: [/bin/true]}}",
}


def configuration(keys: list[str], east: str = "$east") -> str:
    endpoints = f"east: {{addresses: [{east}]}}, west: {{addresses: [$west]}}, north: {{addresses: [$north]}}"
    return HEAD + "".join(f"  s{n}.gtm.test: {{{own}, endpoints: {{{endpoints}}}}}\n" for n, own in enumerate(keys))


class ControlThread:
    def __init__(self, fairway: Fairwayd) -> None:
        self.schedstat = pathlib.Path(f"/proc/{fairway.process.pid}/task/{fairway.process.pid}/schedstat")
        self.idle_load = 0.0

    def used(self) -> float:
        return int(self.schedstat.read_text().split()[0]) / 1e9

    def load(self, seconds: float) -> float:
        before = self.used()
        time.sleep(seconds)
        return (self.used() - before) / seconds

    def cost(self, step: typing.Callable[[], object]) -> float:
        """CPU seconds until it is idle again."""
        before, begun = self.used(), time.monotonic()
        step()
        wait_until("the daemon is idle", lambda: self.load(2) < 0.2, 60)
        return self.used() - before - self.idle_load * (time.monotonic() - begun)


def measure_daemon(shape: str, services: int) -> Figures:
    with Lab() as lab:
        east, west = two_sites(lab, database=False)
        north = Site(lab, "north", lab.address(3), east.web.port, None)
        north.web.start()
        (lab.directory / "database").write_text(DATABASE)
        group = f"groups: {{all: {{services: [{', '.join(f's{n}.gtm.test' for n in range(services))}]}}}}\n" if shape == "one group" else ""
        fairway = Fairwayd(lab, configuration([SHAPES[shape]] * services) + group, port=east.web.port, east=east.address, west=west.address,
                           north=north.address, database=lab.directory / "database").start()
        control = ControlThread(fairway)
        figures = {("start", "s"): control.cost(lambda: time.sleep(3))}
        wait_until("all targets are healthy", lambda: all(m["verdict"] == "ready" for m in fairway.status()["members"]), 60, every=1)
        control.idle_load = control.load(4)
        figures["reload", "s"] = control.cost(fairway.reload)
        if shape == "independent":
            figures["a tenth drained one by one", "s"] = control.cost(lambda: [
                fairway.ctl("drain", "--service", f"s{n}.gtm.test", "--datacenter", "west", "--reason", "bench") for n in range(services // 10)])
        figures["east refuses", "s"] = control.cost(lambda: (east.web.kill(), time.sleep(3)))
        figures["north refuses too", "s"] = control.cost(lambda: (north.web.kill(), time.sleep(3)))
        peak = re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{fairway.process.pid}/status").read_text())
        return figures | {("memory", "MB"): int(peak[0]) / 1000, ("store-failed in the log", "lines"): fairway.log().count("msg=store-failed")}


def measure_check_config(_: str, services: int) -> Figures:
    addresses = ", ".join(f"10.0.{n // 250}.{n % 250}" for n in range(10 * services))
    named = "".join(f"  check{n}: {{type: http}}\n" for n in range(services))
    files = {
        "inline checks": configuration([f"policy: all, application: {{type: http, path: /{n}}}" for n in range(services)]),
        "mistyped checks": configuration([f"policy: all, application: chekc{n}" for n in range(services)]).replace("checks:\n", "checks:\n" + named),
        "addresses": configuration(["policy: all, unchecked: true"], addresses),
    }
    figures = {}
    with Lab() as lab:
        fairway = Fairwayd(lab, "", port=80, east="192.0.2.1", west="192.0.2.2", north="192.0.2.3", database="none")
        for what, text in files.items():
            before = resource.getrusage(resource.RUSAGE_CHILDREN)
            fairway.configure(text).try_ctl("check-config", "--offline", fairway.config)
            after = resource.getrusage(resource.RUSAGE_CHILDREN)
            figures[what, "s"] = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
    return figures


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build-release")
    parser.add_argument("--services", type=int, default=200)
    parser.add_argument("--only", default=".", help=" | ".join([*SHAPES, "check-config"]))
    options = parser.parse_args()
    os.environ["FAIRWAY_BUILD"] = str(options.build.resolve())
    print(f"| shape | step | {options.services:,} services | {10 * options.services:,} services | ratio |\n|---|---|---|---|---|")
    excessive = False
    for shape, measure in {**dict.fromkeys(SHAPES, measure_daemon), "check-config": measure_check_config}.items():
        if not re.search(options.only, shape):
            continue
        small, large = measure(shape, options.services), measure(shape, 10 * options.services)
        for (step, unit), big in large.items():
            little = small[step, unit]
            excessive |= big > max(JUDGED_ABOVE.get(unit, 0), BOUND * little)
            print(f"| {shape} | {step} | {little:.3g} {unit} | {big:.3g} {unit} | {big / little if little else 0:.1f} |", flush=True)
    return int(excessive)


if __name__ == "__main__":
    sys.exit(main())
