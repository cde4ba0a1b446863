#!/usr/bin/env python3
"""`fairwayctl cluster`, and the history on a surviving node after the node that ran the hooks is lost."""

import json
import os
import pwd
import re
from collections.abc import Callable
from typing import Any

from cluster_world import NODES, Cluster
from world import HEAD, WWW, Failure, Lab, check, equal, story, tell, wait_until
from lab.etcd import Etcd
from lab.hook_log import HookLog

SERVICES = """
  www.gtm.example.com:
    policy: {type: active_passive, order: [east, west]}
    application: web
    failover: approval
    failback: manual
    hooks:
      prepare: {exec: ["$hook"], timeout: 30s}
      after_failover: {exec: ["$hook"], timeout: 30s}
    endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}}
  app.gtm.example.com:
    policy: weighted
    application: web
    endpoints: {west: {addresses: [$west]}, eu: {addresses: [$eu]}}
"""
USER = pwd.getpwuid(os.geteuid()).pw_name
TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d[.\d]*Z"


class World(Cluster):
    def __init__(self, lab: Lab) -> None:
        member = Etcd(lab, size=1, first=30).start().members[0]
        self.etcd = f"{member.address}:{member.port}"
        self.hooks = HookLog(lab, takes=0.1)
        super().__init__(lab, SERVICES, etcd=f'etcd: {{endpoints: ["http://{self.etcd}"]}}', hook=self.hooks.program)
        self.ns1, self.ns2, self.ns3 = self.nodes.values()
        for name, node in self.nodes.items():  # equal files, but for the sections of the machine
            node.config.write_text(node.config.read_text().replace(f', source: "{self.sources[name]}"', ""))
            node.reload()

    def wait(self, what: str, condition: Callable[[], Any]) -> Any:
        try:
            return wait_until(what, condition, 20, every=0.2)
        except Failure as failure:
            raise Failure(f"{failure}\n{self.ns1.ctl('cluster')}") from None

    def wait_json(self, name: str, **fields: object) -> dict[str, Any]:
        """Waits until ns1 reports these fields of a node, and returns all of them."""
        def node() -> dict[str, Any]:
            return next(n for n in json.loads(self.ns1.ctl("--json", "cluster"))["nodes"] if n["name"] == name)
        self.wait(f"{name} has {fields}", lambda: fields.items() <= node().items())
        return node()

    def wait_text(self, *lines: str) -> None:
        """Each of `lines` is a regular expression in which one space stands for any number."""
        patterns = [f"^{line.replace(' ', ' +')} *$" for line in lines]

        def found() -> bool:
            text = self.ns1.ctl("cluster")
            return all(re.search(pattern, text, re.M) for pattern in patterns)
        self.wait(f"`cluster` prints {lines}", found)

    def wait_hooks(self, expected: dict[str, str | None]) -> list[dict[str, Any]]:
        def found() -> list[dict[str, Any]]:
            hooks = json.loads(self.ns1.ctl("--json", "cluster"))["hooks"]
            return hooks if {entry["datacenter"]: entry["node"] for entry in hooks} == expected else []
        return self.wait(f"the hooks would run on {expected}", found)


@story("it shows each node's version, configuration, access to etcd and clock, and who would run the hooks", stop=True)
def _(world: World) -> None:
    version = json.loads(world.ns1.get("/v1/version"))["version"]
    for name, datacenter in NODES.items():
        node = world.wait_json(name, datacenter=datacenter, role="full", heard=True, version=version, configuration="same", etcd="ok")
        check(name != "ns1" or node["clock_offset_ms"] == 0, f"its own clock: {node}")
    world.wait_hooks({"east": "ns2", "west": "ns1"})
    version, clock = re.escape(version), r"[+-]?\d{1,3} ms"  # all nodes have this machine's clock
    world.wait_text("NODE DATACENTER ROLE STATE VERSION ETCD CLOCK CONFIGURATION", f"ns1 east full this node {version} ok 0 ms same",
                    f"ns2 west full connected {version} ok {clock} same", f"ns3 eu full connected {version} ok {clock} same",
                    "IF LOST SERVICES HOOKS RUN ON", f"east {WWW} ns2", f"west {WWW} ns1")


@story("it names the sections that differ, and a node without access to etcd runs no hooks")
def _(world: World) -> None:
    before = world.ns2.config.read_text()
    try:
        world.ns2.config.write_text(before.replace("region: eu", "region: europe"))
        world.ns2.reload()
        world.wait_json("ns2", configuration="differs", differing_sections=["datacenters"])
        world.wait_text("ns2 .* differs: datacenters", "ns3 .* same")
        address = world.lab.address(40)
        world.ns2.config.write_text(before.replace(world.etcd, f"{address}:{world.lab.free_port(address)}"))
        world.ns2.reload()
        world.wait_json("ns2", etcd="no_access")
        world.wait_text("ns2 west full connected .* no access .*", f"east {WWW} ns3")
    finally:
        world.ns2.config.write_text(before)
        world.ns2.reload()
    world.wait_json("ns2", configuration="same", etcd="ok")
    world.wait_hooks({"east": "ns2", "west": "ns1"})


@story("after the node that ran the hooks is killed, history has their times, the approver, and who ended a drain", stop=True)
def _(world: World) -> None:
    world.ns1.ctl("drain", "--datacenter", "eu", "--reason", "power work")
    wait_until("all nodes have the drain", lambda: all(node.status()["overrides"] for node in world.nodes.values()), 10, every=0.1)
    world.ns2.ctl("undrain", "--datacenter", "eu")
    wait_until("the drain has ended", lambda: not any(node.status()["overrides"] for node in world.nodes.values()), 10, every=0.1)
    wait_until("all targets pass", lambda: all(m["passes"] for node in world.nodes.values() for m in node.status()["members"]), 10, every=0.1)
    world.web["east"].kill()
    wait_until("ns2 asks for an approval", lambda: "approval" in world.ns2.alarms(WWW), 20, every=0.1)
    switch = world.ns2.service(WWW)["switch"]["id"]
    world.ns2.ctl("approve", switch)
    for node in (world.ns1, world.ns3):
        wait_until(f"{node.name} knows the end", lambda: (node.service(WWW)["last_switch"] or {}).get("done"), 20, every=0.1)
    world.ns2.kill()
    equal([run["step"] for run in world.hooks.runs()], ["prepare", "after_failover"], "the hooks")
    for node in (world.ns1, world.ns3):
        check("msg=hook " not in node.log(), f"{node.name} has run a hook")
        text = wait_until("the journal has the switch", lambda: "switch-recorded" in (said := node.ctl("history")) and said, 10, every=0.2)
        text = " ".join(text.split())
        account = text.partition("switch-recorded")[2]
        steps = [f"the {hook} hook {event}" for hook in ("prepare", "after failover") for event in ("was requested", "succeeded")]
        lines = [rf"{TIME} ns2: {line}\." for line in (f"it was approved by {USER}", *steps, "the service has moved to west")]
        check(re.search(".*".join([f"Switch {re.escape(switch)} began at {TIME}", *lines]), account), f"{node.name} lacks a part of the switch: {text}")
        check(re.search(f"drain of [^.]*eu was ended on another name server by {USER}", text), f"{node.name} lacks the end of the drain: {text}")


@story("a node that is off is unreachable, and nothing is claimed about its configuration, etcd or clock")
def _(world: World) -> None:
    world.wait_json("ns2", heard=False, configuration="unknown", etcd="unknown", clock_offset_ms=None)
    world.wait_text(r"ns2 west full unreachable \S+ unknown unknown unknown", "ns2 is unreachable: .+", f"east {WWW} ns3")
    world.ns3.kill()
    world.wait_text(f"east {WWW} no node automatically. .+")
    east = next(entry for entry in json.loads(world.ns1.ctl("--json", "cluster"))["hooks"] if entry["datacenter"] == "east")
    check(east["node"] is None and east["why"], f"no node, and the reason: {east}")


@story("without a cluster it says so, and succeeds")
def _(world: World) -> None:
    world.ns1.configure(HEAD).ctl("reload", "--force")
    wait_until("it is in no cluster", lambda: "is in no cluster" in world.ns1.ctl("cluster"), 10, every=0.2)
    equal(json.loads(world.ns1.ctl("--json", "cluster")), {"name": None, "nodes": [], "hooks": []}, "the JSON")


if __name__ == "__main__":
    tell(World)
