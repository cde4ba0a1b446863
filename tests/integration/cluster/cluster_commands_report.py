#!/usr/bin/env python3
"""The report and the timeline of every node have the commands of all nodes, each once."""

import json
import re

from cluster_world import Cluster
from world import WWW, Fairwayd, Lab, check, equal, story, tell, wait_until

SERVICES = """
  www.gtm.example.com:
    policy: weighted
    application: web
    endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}, eu: {addresses: [$eu]}}
"""


def actions(node: Fairwayd) -> list[tuple[str, str, str]]:
    report = json.loads(node.ctl("--json", "report", "--since", "1h"))
    return [(action["command"], action["reason"], action["from"]) for action in report["actions"]]


def wait_for_actions(node: Fairwayd, count: int) -> None:
    wait_until(f"{node.name} has {count} commands", lambda: len(actions(node)) >= count, 20, every=0.2)


@story("a command reaches the other nodes, unless it is a dry run or refused", stop=True)
def _(cluster: Cluster) -> None:
    ns1, ns2, ns3 = cluster.nodes.values()
    ns1.ctl("drain", "eu", "--reason", "only a dry run", "--dry-run")
    ns1.ctl("undrain", "eu", expect=1)
    ns1.ctl("drain", "east", "--reason", "power work")
    for node in (ns2, ns3):
        wait_for_actions(node, 1)
        equal(actions(node), [("drain", "power work", "control socket on ns1")], f"the report of {node.name}")
    equal(actions(ns1), [("drain", "power work", "control socket")], "the report of ns1")


@story("a node that was away receives what it has missed, also from a node that has restarted since")
def _(cluster: Cluster) -> None:
    ns1, ns2, ns3 = cluster.nodes.values()
    ns3.stop()
    ns2.ctl("undrain", "east", "--reason", "power is back")
    for node in (ns2, ns1):
        node.stop()
        node.start()
    ns3.start()
    cluster.wait_whole()
    ns1.ctl("freeze", WWW, "--reason", "the last one")
    for node in (ns1, ns2, ns3):
        wait_for_actions(node, 3)
        equal([reason for _, reason, _ in actions(node)], ["power work", "power is back", "the last one"], f"the report of {node.name}")
        timeline = node.get("/timeline?kind=command&datacenter=east")
        equal(len(re.findall(r"<strong>(?:end )?drain</strong>(?:(?!</li>).)*power", timeline)), 2, f"the timeline of {node.name}")
    check(re.search(r"in force for \d+ s<", ns1.get("/timeline")), "the drain has its duration")


def start(lab: Lab) -> Cluster:
    return Cluster(lab, SERVICES)


tell(start)
