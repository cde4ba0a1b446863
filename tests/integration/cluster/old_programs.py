#!/usr/bin/env python3
"""A program that is older than the previous release is refused, and the operator learns which release to install.

The old program is a copy of this fairwayd with another version, because nothing but the version decides.
"""

import pathlib
import re
import subprocess
import time

from cluster_world import Cluster
from world import Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.fairwayd import program

SERVICES = """
  app.gtm.example.com:
    policy: weighted
    application: web
    endpoints: {west: {addresses: [$west]}, eu: {addresses: [$eu]}}
"""
ADVICE = r"0\.5\.0.* too old .*Install \d+\.\d+\.\d+"


class World(Cluster):
    def __init__(self, lab: Lab) -> None:
        super().__init__(lab, SERVICES)
        self.present = pathlib.Path(program("fairwayd"))
        version = subprocess.check_output([self.present, "--version"]).split()[-1]
        self.old = lab.directory / "fairwayd-0.5.0"
        self.old.write_bytes(self.present.read_bytes().replace(version + b"\0", b"0.5.0".ljust(len(version) + 1, b"\0")))
        self.old.chmod(0o755)

    def install(self, node: Fairwayd, file: pathlib.Path) -> None:
        node.program = node.home / "fairwayd"
        node.program.unlink(missing_ok=True)
        node.program.symlink_to(file)

    def restart(self, node: Fairwayd, file: pathlib.Path) -> None:
        node.stop()
        self.install(node, file)
        node.start()


def refusals(node: Fairwayd) -> int:
    return sum("node-lost" in line and bool(re.search(ADVICE, line)) for line in node.log().splitlines())


@story("an old node is refused by the node that it calls and by the one that calls it, with one entry in each log", stop=True)
def _(world: World) -> None:
    ns1, ns2, ns3 = world.nodes.values()
    ns2.kill()
    for node in (ns1, ns3):
        wait_until("ns2 is lost", lambda n=node: "ns2 is unreachable" in n.ctl("cluster"), 15)
    world.install(ns2, world.old)
    ns2.start()
    for node in (ns1, ns3):
        wait_until("`cluster` names the release", lambda n=node: re.search(f"ns2 is unreachable: .*{ADVICE} on ns2", n.ctl("cluster")), 15)
    time.sleep(5)  # It connects again every second.
    equal([refusals(ns1), refusals(ns3)], [1, 1], "refusals in the logs")
    equal([peer["name"] for peer in ns2.status()["cluster"]["nodes"] if peer["heard"]], ["ns2"], "the nodes that ns2 reaches")
    check("0.5.0" not in ns1.get("/v1/status") + ns1.get("/v1/history"), "unauthenticated readers get the version")


@story("fairwayctl warns of an old daemon, and of no other")
def _(world: World) -> None:
    check(re.search(ADVICE, world.nodes["ns2"].try_ctl("status").stderr), "no warning")
    equal(world.nodes["ns1"].try_ctl("version").stderr, "", "the warnings of a present daemon")


@story("an old process is not taken over, and continues; after a restart its node is admitted", stop=True)
def _(world: World) -> None:
    ns2 = world.nodes["ns2"]
    world.install(ns2, world.present)
    output = ns2.ctl("upgrade", expect=1)
    check(re.search(r"0\.5\.0 is too old for a takeover\. Install \d", output), output)
    equal(ns2.pid(), ns2.process.pid, "the process")
    world.restart(ns2, world.present)
    world.wait_whole()


@story("an old process does not take over")
def _(world: World) -> None:
    ns2 = world.nodes["ns2"]
    world.install(ns2, world.old)
    output = ns2.ctl("upgrade", expect=1)
    check(re.search(ADVICE, output), output)
    equal(ns2.pid(), ns2.process.pid, "the process")


tell(World)
