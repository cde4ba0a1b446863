#!/usr/bin/env python3
"""Each command that a quick start suggests works when it is typed, also after a recovery. It uses the quick starts' fixed ports."""

import os
import pathlib
import re
import signal
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Lab, Process, check, equal, story, tell, wait_until  # noqa: E402
from lab.world import ROOT  # noqa: E402

SHOP = "dig @127.0.0.1 -p 5300 +short shop.gtm.example.com"


class QuickStart:
    def __init__(self, lab: Lab, name: str, *options: str) -> None:
        command = [ROOT / "packaging/quickstart", "--keep-build", "--build", os.environ.get("FAIRWAY_BUILD", "build"), *options]
        self.process = Process(lab, name, command, end_signal=signal.SIGINT)
        wait_until("the hints", lambda: "Ctrl-C" in self.process.tail() or not self.process.alive(), 60)
        check(self.process.alive(), self.process.tail())
        hints = self.process.log.read_text().partition("\n\n")[2]
        check(hints.startswith("Status page: http://"), f"the hints do not begin with the status page: {hints}")
        self.setup, *self.commands = re.findall(r"^  [a-z ]{11}(\S.*?)(?: +#.*)?$", hints, re.M)

    def type(self, command: str, status: int = 0) -> str:
        result = subprocess.run(["bash", "-c", f"{self.setup}\n{command}"], cwd="/", stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=200)
        equal(result.returncode, status, f"status of `{command}`, which printed\n{result.stdout}{result.stderr}")
        return result.stdout.strip()

    def __enter__(self) -> "QuickStart":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.stop(within=30)


@story("the commands of the quick start work twice in a row, and it recovers from the loss of both datacenters")
def _(lab: Lab) -> None:
    with QuickStart(lab, "quickstart") as demo:
        for command in 2 * demo.commands:
            demo.type(command)
            if command == "demo kill east":
                wait_until("shop is served from west", lambda: demo.type(SHOP) == "127.0.2.1", 30)
        equal(demo.type(SHOP), "127.0.1.1", "shop after the failback")
        check("demo recover" in demo.type("demo kill north", status=1), "the usage")
        for command in ("demo kill west", "demo kill east", "demo recover"):
            demo.type(command)
        equal(demo.type(SHOP), "127.0.1.1", "shop after the recovery")


@story("the commands of the cluster's quick start work twice in a row")
def _(lab: Lab) -> None:
    with QuickStart(lab, "cluster", "--cluster") as demo:
        for command in 2 * demo.commands:
            demo.type(command)
            if command.startswith("ns1 drain"):
                wait_until("the drain has reached ns2", lambda: "drained" in demo.type("ns2 status"), 5)
            elif command.startswith("demo kill"):
                site = command.split()[-1]
                wait_until(f"{site} is unhealthy", lambda: re.search(rf"{site} +unhealthy", demo.type("ns2 status www")), 30)


tell()
