#!/usr/bin/env python3
"""Two machines with one node.name, and the events that must not be mistaken for that. Each machine is a network namespace."""

import time

from world import HEAD, Fairwayd, Lab, check, equal, needs_namespaces, story, tell, wait_until
from lab.network import Network, disconnect, inside
from lab.pki import authority, certificate

CONFIG = HEAD + """
node: {name: $me}
self_doubt: {references: ["tcp://$http"]}
cluster:
  name: prod
  no_quorum: hold
  tls: {cert: "$pki/$me.pem", key: "$pki/$me.key", ca: "$pki/ca.pem"}
  nodes:
    ns1: {datacenter: east, url: "https://10.9.0.1:9555"}
    ns2: {datacenter: west, url: "https://$ns2:9555"}
"""
ROUTER = "10.9.0.254"


class Machine(Fairwayd):
    def __init__(self, lab: Lab, network: Network, number: int, node: str) -> None:
        self.network, self.ip, self.machine = network, f"10.9.0.{number}", f"machine{number}"
        network.add(self.machine, self.ip, f"fd00:{number}::1")
        super().__init__(lab, CONFIG, name=f"fairwayd-{number}", me=node, pki=lab.directory, ns2="10.9.0.2", dns=f"{self.ip}:53",
                         http=f"{self.ip}:9553")
        self.http = (self.ip, 9553)

    def boot(self) -> None:
        with inside(self.machine):
            self.start()

    def lose_power(self) -> None:
        """No packet closes its connections."""
        self.network.filter(self.machine, disconnect([self.machine]))
        self.kill()

    def reconnect(self) -> None:
        self.network.filter(self.machine, [])

    def duplicates(self) -> dict[str, str]:
        return {a["id"]: a["text"] for a in self.status()["alarms"] if a["id"].startswith("duplicate_name_")}

    def wait_connected(self) -> None:
        wait_until(f"{self.name} is connected", lambda: all(n["heard"] for n in self.status()["cluster"]["nodes"]), 15)

    def wait_alarm(self, node: str, one: "Machine", other: "Machine") -> None:
        text = wait_until(f"{self.name} raises the alarm", lambda: self.duplicates().get(f"duplicate_name_{node}"), 15, every=0.2)
        check(f"{one.ip} and {other.ip}" in text and node in text, text)


class World:
    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        network = Network(ROUTER)
        authority(lab.directory)
        for node in ("ns1", "ns2"):
            certificate(lab.directory, node)
        self.ns1, self.ns2, self.second_ns1, self.second_ns2 = (Machine(lab, network, n, node) for n, node in enumerate(("ns1", "ns2") * 2, 1))


@story("a node that is alone, restarts, upgrades, changes the address family or moves raises no alarm", stop=True)
def _(world: World) -> None:
    ns1, ns2, moved = world.ns1, world.ns2, world.second_ns1
    ns2.boot()
    time.sleep(9)  # long enough for the alarm, if the node mistook itself for another one
    ns1.boot()
    ns1.wait_connected()
    for node in (ns1, ns2, ns1):
        node.upgrade().wait()
        ns1.wait_connected()
    ns1.kill()
    ns1.configure(CONFIG, ns2="[fd00:2::1]").boot()
    ns1.wait_connected()
    ns1.stop()
    ns1.configure(CONFIG, ns2="10.9.0.2").boot()
    ns1.wait_connected()
    ns1.lose_power()
    moved.boot()
    moved.wait_connected()
    time.sleep(3)  # alarms are reviewed every 2 s
    equal([node.name for node in (ns1, ns2, moved) if "cluster-problem" in node.log()], [], "nodes that have logged the alarm")


@story("two machines that connect under one name: both of them and the other node name the two addresses")
def _(world: World) -> None:
    world.ns1.reconnect()
    world.ns1.boot()
    for node in (world.ns2, world.ns1, world.second_ns1):
        node.wait_alarm("ns1", world.ns1, world.second_ns1)
    check("cluster-problem" in world.ns2.log(), "the alarm is logged")


@story("the alarm ends when one of them stops")
def _(world: World) -> None:
    world.second_ns1.stop()
    wait_until("the alarms end", lambda: not world.ns1.duplicates() and not world.ns2.duplicates(), 15, every=0.2)
    world.ns1.wait_connected()


@story("a second machine that no node connects to is found, too")
def _(world: World) -> None:
    world.second_ns2.boot()
    for node in (world.ns2, world.second_ns2):
        node.wait_alarm("ns2", world.ns2, world.second_ns2)
    world.ns1.wait_connected()


@story("a reload that removes the cluster ends its alarms")
def _(world: World) -> None:
    wait_until("it has alarms", lambda: {"duplicate_name_ns2", "node_lost"} <= set(world.second_ns2.alarms()), 20, every=0.2)
    world.second_ns2.configure(HEAD).reload()
    wait_until("all alarms end", lambda: not world.second_ns2.alarms(), 5)


if __name__ == "__main__":
    tell(World)
