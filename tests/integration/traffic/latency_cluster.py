#!/usr/bin/env python3
"""The nodes of a cluster compare where they send client networks."""

from __future__ import annotations

import re

from cluster_world import Cluster
from latency_world import NAME
from world import Lab, check, story, tell, wait_until

MAPPED = f"""
  {NAME}: {{policy: latency, unchecked: true, endpoints: {{east: {{addresses: [192.0.2.1]}}, west: {{addresses: [192.0.2.2]}}}}}}
"""


class World:
    def __init__(self, lab: Lab) -> None:
        self.cluster = Cluster(lab, MAPPED)
        for name, node in self.cluster.nodes.items():
            # Every node uses both datacenters, so only the networks differ.
            self.write_map(name, *(("west", "east") if name == "ns3" else ("east", "west")))
            node.config.write_text(node.config.read_text() + "clients: {latency: map.csv}\n")
            node.reload()

    def write_map(self, node: str, *nearest: str) -> None:
        (self.cluster.nodes[node].home / "map.csv").write_text("".join(
            f"30.0.{n}.0/24,{site},{5 if site == best else 95}\n" for n, best in enumerate(nearest) for site in ("east", "west")))

    def differences(self) -> dict[str, str]:
        return {a["id"]: a["text"] for a in self.cluster.nodes["ns1"].status()["alarms"] if a["id"].startswith("answers_differ")}


@story("nodes whose maps send a network to different datacenters raise an alarm until the maps are equal")
def _(world: World) -> None:
    found = wait_until("the alarm is raised", lambda: (d := world.differences()) and list(d) == ["answers_differ_ns3"] and d, 30, every=0.2)
    check(NAME in found["answers_differ_ns3"], f"the alarm: {found}")
    world.write_map("ns3", "east", "west")
    wait_until("the alarm is resolved", lambda: not world.differences(), 30, every=0.2)


@story("a reload that removes the cluster warns once, also in the log")
def _(world: World) -> None:
    node, warning = world.cluster.nodes["ns3"], "has no `cluster`"
    check(warning not in node.try_ctl("check-config", str(node.config)).stderr, "check-config warns although the cluster stays")
    check(warning not in node.reload(), "a warning although the cluster stays")
    node.config.write_text(re.sub(r"^cluster:\n(?: .*\n)+", "", node.config.read_text(), flags=re.M))
    checked = node.try_ctl("check-config", str(node.config))
    check(warning in checked.stderr and checked.returncode == 0, f"check-config does not warn: {checked}")
    check(warning in node.reload(), "no warning")
    wait_until("the warning is logged", lambda: warning in node.log(), 10)
    check(warning not in node.reload(), "a second warning")


tell(World)
