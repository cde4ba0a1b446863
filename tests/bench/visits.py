#!/usr/bin/env python3
"""Prints the time and peak memory of `fairwayctl latency-map` for a synthetic log, and the memory of a daemon with a large map. Use a
release build.

    tests/bench/visits.py --build DIR [--lines 10000000] [--networks N] [--prefixes 1600000] [--geoip FILE]
"""

import argparse
import json
import os
import pathlib
import random
import re
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Fairwayd, Lab  # noqa: E402

SITES = {"ams": (52.4, 4.9), "fra": (50.1, 8.7), "sto": (59.3, 18.1), "par": (48.9, 2.4), "waw": (52.2, 21.0)}
FIRST, SPAN = 1 << 16, 222 << 16  # the /24 networks from 1.0.0.0 to 222.255.255.0


def dotted(network: int) -> str:
    return f"{network >> 16}.{network >> 8 & 255}.{network & 255}"


def configuration(geoip: pathlib.Path | None, **clients: str) -> str:
    """Without a database, each /12 is a city."""
    draw = random.Random(1)
    cities = {f"{dotted(n)}.0/12": {"latitude": round(draw.uniform(40, 60), 2), "longitude": round(draw.uniform(-5, 25), 2)}
              for n in range(FIRST, FIRST + SPAN, 1 << 12)}
    return json.dumps({
        "dns": {"listen": ["$dns"]},
        "http": {"listen": "$http"},
        "control": {"socket": "$socket"},
        "state": {"directory": "$state"},
        "zones": {"gtm.example.com": {"nameservers": {"ns1": ["192.0.2.53"]}}},
        "datacenters": {name: {"latitude": at[0], "longitude": at[1]} for name, at in SITES.items()},
        "clients": {"geoip": [str(geoip.resolve())], **clients} if geoip else {"networks": cities, **clients},
        "services": {"www.gtm.example.com": {"policy": "latency", "unchecked": True,
                                             "endpoints": {name: {"addresses": [f"192.0.2.{i + 1}"]} for i, name in enumerate(SITES)}}},
    }, indent=1)


def write_log(file: pathlib.Path, lines: int, networks: int) -> None:
    """No time is below 200 ms, so none is faster than light. Every eighth /12 has one site that is 30 ms faster than the rest."""
    draw = random.Random(2)
    times = [["&".join(f"{name}={(200 if i == fast else 230) + draw.expovariate(1 / 8):.1f}" for i, name in enumerate(SITES)) for _ in range(1009)]
             for fast in range(8 * len(SITES))]
    with file.open("w") as log:
        for line in range(lines):
            # The multiplier is prime, so the networks are distinct and in no order.
            network = FIRST + line % networks * 7_368_787 % SPAN
            log.write(f"1700000000.123 {dotted(network)}.7 {times[(network >> 12) % len(times)][line % 1009]}\n")


def mebibytes(fairway: Fairwayd, field: str) -> int:
    found = re.findall(rf"{field}:\s+(\d+)", pathlib.Path(f"/proc/{fairway.pid()}/status").read_text())
    return int(found[0]) // 1024


def serve(fairway: Fairwayd, latency_map: pathlib.Path, prefixes: int) -> None:
    """Replaces the map by one with three datacenters for each prefix."""
    draw = random.Random(3)
    with latency_map.open("w") as lines:
        for n in range(prefixes):
            network = dotted(FIRST + n * 7_368_787 % SPAN)
            lines.writelines(f"{network}.0/24,{site},{draw.randrange(10, 200)}\n" for site in draw.sample(list(SITES), 3))
    fairway.start(wait=False).wait_ready(within=300)
    before = mebibytes(fairway, "VmRSS")
    with latency_map.open("a") as lines:
        lines.write("223.0.0.0/24,ams,10\n")
    fairway.ctl("reload", timeout=300)
    print(f"fairwayd with {prefixes:,} prefixes ({latency_map.stat().st_size / 2 ** 20:.0f} MiB): {before} MiB, "
          f"peak memory with a reload {mebibytes(fairway, 'VmHWM')} MiB")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=pathlib.Path, default=os.environ.get("FAIRWAY_BUILD", "build"))
    parser.add_argument("--lines", type=int, default=10_000_000)
    parser.add_argument("--networks", type=int, help="distinct client networks; default: one for each line")
    parser.add_argument("--prefixes", type=int, default=1_600_000, help="of the map that the daemon loads")
    parser.add_argument("--geoip", type=pathlib.Path, help="a city database to use instead of synthetic cities")
    options = parser.parse_args()
    os.environ["FAIRWAY_BUILD"] = str(options.build.resolve())
    with Lab() as lab:
        fairway = Fairwayd(lab, configuration(options.geoip))
        home = fairway.home
        write_log(home / "rum.log", options.lines, options.networks or options.lines)
        start = time.monotonic()
        process = subprocess.Popen([options.build / "daemon/ctl/fairwayctl", "latency-map", home / "rum.log",
                                    "--config", fairway.config, "--output", home / "map.csv"])
        _, status, usage = os.wait4(process.pid, 0)
        print(f"{options.lines:,} lines: {time.monotonic() - start:.1f} s, {usage.ru_utime + usage.ru_stime:.1f} s of CPU, "
              f"peak memory {usage.ru_maxrss / 1024:.0f} MiB")
        if status == 0:
            serve(fairway.configure(configuration(options.geoip, latency="map.csv")), home / "map.csv", options.prefixes)
    return os.waitstatus_to_exitcode(status)


if __name__ == "__main__":
    sys.exit(main())
