#!/usr/bin/python3
"""Two machines with one node.name, and the events that must not be mistaken for that. Each machine is a network namespace."""

import os
import subprocess
import time

from compat_world import enter_namespace
from world import HEAD, Fairwayd, Lab, Process, check, equal, needs_namespaces, story, tell, wait_until
from lab.pki import authority, certificate

CONFIG = HEAD + """
node: {name: $me}
cluster:
  name: prod
  no_quorum: hold
  tls: {cert: "$pki/$me.pem", key: "$pki/$me.key", ca: "$pki/ca.pem"}
  nodes:
    ns1: {datacenter: east, url: "https://10.9.0.1:9555"}
    ns2: {datacenter: west, url: "https://$ns2:9555"}
"""
ROUTER = "10.9.0.254"


def run(*commands: str, by: tuple[str, ...] = ()) -> None:
    for command in commands:
        subprocess.run([*by, *command.split()], check=True)


class Machine(Fairwayd):
    def __init__(self, lab: Lab, number: int, node: str) -> None:
        self.ip, self.link = f"10.9.0.{number}", f"machine{number}"
        pid = Process(lab, self.link, ["unshare", "--net", "sleep", "infinity"]).pid
        wait_until("the namespace exists", lambda: os.readlink(f"/proc/{pid}/ns/net") != os.readlink("/proc/self/ns/net"), 5)
        self.enter = ("nsenter", f"--net=/proc/{pid}/ns/net")
        run(f"ip link add {self.link} type veth peer name eth0 netns {pid}", f"ip link set {self.link} up",
            f"ip route add {self.ip} dev {self.link} src {ROUTER}", f"ip -6 addr add fd00:{number}::fe/64 dev {self.link} nodad")
        run("ip link set lo up", "ip link set eth0 up", f"ip addr add {self.ip} dev eth0", f"ip route add default via {ROUTER} dev eth0 onlink",
            f"ip -6 addr add fd00:{number}::1/64 dev eth0 nodad", f"ip -6 route add default via fd00:{number}::fe", by=self.enter)
        super().__init__(lab, CONFIG, name=f"fairwayd-{number}", me=node, pki=lab.directory, ns2="10.9.0.2", dns=f"{self.ip}:53",
                         http=f"{self.ip}:9553")
        self.http = (self.ip, 9553)

    def boot(self) -> None:
        self.start(by=self.enter)

    def lose_power(self) -> None:
        """No packet closes its connections."""
        run(f"ip route replace blackhole {self.ip}")
        run("ip route replace blackhole default", by=self.enter)
        self.kill()

    def restore_routes(self) -> None:
        run(f"ip route replace {self.ip} dev {self.link} src {ROUTER}")
        run(f"ip route replace default via {ROUTER} dev eth0 onlink", by=self.enter)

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
        for setting in ("ipv4/ip_forward", "ipv6/conf/all/forwarding"):
            with open(f"/proc/sys/net/{setting}", "w") as file:
                file.write("1")
        run(f"ip addr add {ROUTER} dev lo")
        authority(lab.directory)
        for node in ("ns1", "ns2"):
            certificate(lab.directory, node)
        self.ns1, self.ns2, self.second_ns1, self.second_ns2 = (Machine(lab, n, node) for n, node in enumerate(("ns1", "ns2") * 2, 1))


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
    world.ns1.restore_routes()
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
    enter_namespace()
    tell(World)
