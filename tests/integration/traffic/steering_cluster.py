#!/usr/bin/env python3
"""One command shifts the traffic of a service on all nodes, and the counters equal what the clients received."""

from __future__ import annotations

import collections

from cluster_world import Cluster
from steering_world import counted, sample, shares
from world import WWW, Lab, check, equal, story, tell, wait_until

SERVICE = f"""
  {WWW}: {{policy: weighted, application: web, endpoints: {{east: {{addresses: [$east], weight: 50}}, west: {{addresses: [$west], weight: 50}}}}}}
"""


class World:
    def __init__(self, lab: Lab) -> None:
        self.cluster = Cluster(lab, SERVICE)
        self.nodes = self.cluster.nodes
        self.all_have({"east": 50, "west": 50})

    def all_have(self, expected: dict[str, int], within: float = 20) -> None:
        for name, node in self.nodes.items():
            wait_until(f"{name} divides {expected}", lambda n=node: shares(n, WWW) == expected, within, every=0.1)


@story("one command shifts three nodes from 50/50 to 90/10, and 100,000 answers are counted exactly", stop=True)
def _(world: World) -> None:
    world.nodes["ns2"].ctl("weight", "www", "east=90", "west=10", "--reason", "canary")
    world.all_have({"east": 90, "west": 10})
    site_of = {address: site for site, address in world.cluster.sites.items()}
    total: collections.Counter[str] = collections.Counter()
    for (name, node), queries in zip(world.nodes.items(), (33_334, 33_333, 33_333)):
        before = counted(node, WWW)
        received = {site_of[address]: times for address, times in sample(node, WWW, queries).items()}
        equal(dict(counted(node, WWW) - before), received, f"the counters of {name}")
        total.update(received)
    equal(total.total(), 100_000, "the answers")
    check(abs(total["east"] - 90_000) <= 1_000, f"the answers: {total}")


@story("a node that was down learns the newest weights")
def _(world: World) -> None:
    world.nodes["ns3"].stop()
    for east in (80, 70):
        world.nodes["ns1"].ctl("weight", "www", f"east={east}", f"west={100 - east}", "--reason", "next step")
    world.nodes["ns3"].start()
    world.all_have({"east": 70, "west": 30})
    world.cluster.wait_whole()
    for name, node in world.nodes.items():
        equal([(o["weights"], o["open_ended"]) for o in node.status()["overrides"]], [({"east": 70, "west": 30}, True)], f"the overrides of {name}")


@story("a shift is completed although the node that began it is lost")
def _(world: World) -> None:
    world.nodes["ns1"].ctl("weight", "www", "east=0", "west=100", "--over", "4s", "--reason", "rollout")
    wait_until("ns2 knows of the shift", lambda: [o["reason"] for o in world.nodes["ns2"].status()["overrides"]] == ["rollout"], 10)
    world.nodes["ns1"].kill()
    wait_until("ns2 completes it", lambda: shares(world.nodes["ns2"], WWW) == {"west": 100}, 30, every=0.1)
    world.nodes["ns1"].start()
    world.all_have({"west": 100})


@story("a reset and a partial drain reach all nodes")
def _(world: World) -> None:
    world.nodes["ns3"].ctl("weight", "www", "--reset")
    world.all_have({"east": 50, "west": 50})
    world.nodes["ns1"].ctl("drain", "east", "--share", "40%", "--reason", "cooling")
    world.all_have({"east": 30, "west": 70})
    world.nodes["ns2"].ctl("undrain", "east")
    world.all_have({"east": 50, "west": 50})


@story("--this-node ends an override of this node, and never one of the whole cluster")
def _(world: World) -> None:
    node = world.nodes["ns2"]
    for begin, end in (("force up", "force off"), ("maintenance", "maintenance --end")):
        node.ctl(*begin.split(), "www", "east", "--reason", "test")
        check("applies to all nodes" in node.ctl(*end.split(), "www", "east", "--this-node", expect=1), "the refusal")
        node.ctl(*end.split(), "www", "east")
        node.ctl(*begin.split(), "www", "east", "--reason", "test", "--this-node")
        node.ctl(*end.split(), "www", "east", "--this-node")
    equal(node.status()["overrides"], [], "the overrides")


tell(World)
