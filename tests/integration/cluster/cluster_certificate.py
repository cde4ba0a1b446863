#!/usr/bin/env python3
"""A node's own certificate: what check-config, a reload, an upgrade and a start do with an unusable one."""

import os
import pathlib
import socket
import subprocess
import time

from cluster_world import Cluster
from world import WWW, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.etcd import Etcd
from lab.fairwayd import SANITIZERS, program
from lab.hook_log import HookLog
from lab.pki import authority, issue, openssl

SERVICES = """
  www.gtm.example.com:
    policy: {type: active_passive, order: [east, eu, west]}
    application: web
    failback: manual
    hooks:
      prepare: {exec: ["$hook"], timeout: 20s}
      after_failover: {exec: ["$hook"], timeout: 20s}
    endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}, eu: {addresses: [$eu]}}
"""


def alarm(node: Fairwayd, name: str) -> str:
    return next((a["text"] for a in node.status()["alarms"] if a["id"] == name), "")


class World(Cluster):
    """The tests replace the files of ns3, which is never a TLS client, and is first in line for the hooks."""

    def __init__(self, lab: Lab) -> None:
        member = Etcd(lab, size=1, first=30).start().members[0]
        self.hooks = HookLog(lab, takes=0.2)
        super().__init__(lab, SERVICES, etcd=f'etcd: {{endpoints: ["http://{member.address}:{member.port}"]}}', hook=self.hooks.program)
        self.ns3 = self.nodes["ns3"]
        self.cert, self.key, self.ca = (self.pki / name for name in ("ns3.pem", "ns3.key", "ca.pem"))
        self.good = {file: file.read_bytes() for file in (self.cert, self.key, self.ca)}
        authority(self.pki, "other")
        self.issue("subjectAltName=DNS:intermediate", "basicConstraints=critical,CA:true", name="intermediate")

    def issue(self, *extensions: str, name: str = "ns3", subject: str = "", by: str = "ca", days: int = 90) -> None:
        issue(self.pki, name, *extensions, subject=f"/CN={subject or name}", by=by, days=days)

    def append(self, file: pathlib.Path, name: str) -> None:
        file.write_bytes(file.read_bytes() + (self.pki / name).read_bytes())

    def restore(self) -> None:
        for file, content in self.good.items():
            file.write_bytes(content)

    def refused(self, file: pathlib.Path, cause: str) -> None:
        for said in (self.ns3.ctl("check-config", "--offline", self.ns3.config, expect=2), self.ns3.reload(expect=1)):
            check(any(f"{file}: error: cluster.tls: " in line and cause in line for line in said.splitlines()), f"{file.name}, {cause}: {said}")
        self.restore()

    def accepted(self) -> None:
        self.ns3.ctl("check-config", self.ns3.config)
        self.ns3.reload()
        equal(alarm(self.ns3, "cluster_link"), "", "the alarm")
        self.restore()

    def check_option(self) -> int:
        return subprocess.run([program("fairwayd"), "--config", self.ns3.config, "--check"], capture_output=True, timeout=60,
                              env={**os.environ, **SANITIZERS}).returncode

    def restart(self) -> None:
        self.ns3.stop()
        self.ns3.start()

    def connected(self) -> list[str]:
        return [n["name"] for n in self.ns3.status()["cluster"]["nodes"] if n["heard"] and n["name"] != "ns3"]


@story("check-config and a reload refuse a wrong key, name, CA or use, and name the file and the cause")
def _(world: World) -> None:
    world.key.write_bytes((world.pki / "ns1.key").read_bytes())
    world.refused(world.key, "belongs to another certificate")
    openssl("pkey", "-in", world.pki / "ns1.key", "-aes128", "-passout", "pass:word", "-out", world.key)
    world.refused(world.key, "passphrase")
    world.cert.write_text("")
    world.refused(world.cert, "no certificate in PEM")
    world.ca.write_text("")
    world.refused(world.ca, "no certificate in PEM")
    world.issue("subjectAltName=DNS:ns3.example.net")
    world.refused(world.cert, "subjectAltName=DNS:ns3")
    world.issue("subjectAltName=DNS:ns1")
    world.refused(world.cert, "the certificate of ns1, but `node.name` is ns3")
    for issuer in ("other", "intermediate"):
        world.issue("subjectAltName=DNS:ns3", by=issuer)
        world.refused(world.cert, f"cannot be verified with the CA file {world.ca}")
    for has, lacks in (("serverAuth", "client"), ("clientAuth", "server")):
        world.issue("subjectAltName=DNS:ns3", f"extendedKeyUsage={has}")
        world.refused(world.cert, f"use as a TLS {lacks},")
    world.wait_whole()


@story("they accept an expired certificate, a common name alone, an intermediate CA in either file, and several CAs")
def _(world: World) -> None:
    world.issue("subjectAltName=DNS:ns3", "extendedKeyUsage=serverAuth,clientAuth", days=0)
    time.sleep(1.1)  # now it has expired
    world.accepted()
    world.issue()
    world.accepted()
    for file in (world.cert, world.ca):
        world.issue("subjectAltName=DNS:ns3", by="intermediate")
        world.append(file, "intermediate.pem")
        world.accepted()
    world.issue("subjectAltName=DNS:ns3", by="other")
    world.append(world.ca, "other.pem")
    world.accepted()
    world.ns3.reload()


@story("a certificate that lacks only a use that this node never needs keeps the link over an upgrade, with an alarm")
def _(world: World) -> None:
    world.issue("subjectAltName=DNS:ns3", "extendedKeyUsage=serverAuth")
    equal(world.check_option(), 0, "fairwayd --check")
    world.ns3.upgrade().wait()
    world.wait_whole()
    wait_until("the alarm names the use", lambda: "use as a TLS client" in alarm(world.ns3, "cluster_link"), 5)
    world.restore()


@story("an upgrade that would lose the link is refused")
def _(world: World) -> None:
    world.key.write_bytes((world.pki / "ns1.key").read_bytes())
    equal(world.check_option(), 2, "fairwayd --check")
    said = world.ns3.ctl("upgrade", expect=1)
    check("belongs to another certificate" in said, said)
    world.wait_whole()
    world.restore()


@story("after a start with a missing key the node serves DNS, and a reload with the key enables the link")
def _(world: World) -> None:
    world.key.unlink()
    world.restart()
    wait_until("the alarm names the file", lambda: f"{world.key} cannot be read" in alarm(world.ns3, "cluster_link"), 5)
    wait_until("it serves DNS", lambda: world.ns3.addresses(WWW) == [world.sites["east"]], 10)
    world.restore()
    world.ns3.reload()
    world.wait_whole()
    wait_until("the alarm ends", lambda: not alarm(world.ns3, "cluster_link"), 5)


@story("a reload that cannot bind the port raises an alarm, and the next reload binds it")
def _(world: World) -> None:
    before = world.ns3.config.read_text()
    address = world.sources["ns3"]
    port = world.lab.free_port(address)
    world.ns3.config.write_text(before.replace(f'listen: ["{world.places["ns3"]}"]', f'listen: ["{world.places["ns3"]}", "{address}:{port}"]'))
    with socket.create_server((address, port)):
        world.ns3.reload()
        wait_until("the alarm names the port", lambda: f"{address}:{port}" in alarm(world.ns3, "cluster"), 5)
        wait_until("it counts no other node", lambda: not world.connected(), 10)
    world.ns3.reload()
    world.wait_whole()
    wait_until("the alarm ends", lambda: not alarm(world.ns3, "cluster"), 5)


@story("a node whose link is disabled starts no hooks, although no other node does; after a reload the failover runs")
def _(world: World) -> None:
    world.key.write_bytes((world.pki / "ns1.key").read_bytes())
    for node in world.nodes.values():
        node.kill()
    world.ns3.start()
    wait_until("the alarm names the cause", lambda: "belongs to another certificate" in alarm(world.ns3, "cluster_link"), 5)
    check("is disabled" in alarm(world.ns3, "cluster_link"), alarm(world.ns3, "cluster_link"))
    wait_until("it serves DNS", lambda: world.ns3.addresses(WWW) == [world.sites["east"]] and world.ns3.endpoint(WWW, "east")["fit"], 10)
    world.web["east"].kill()
    wait_until("it decides", lambda: "approval" in world.ns3.alarms(WWW) or world.hooks.runs(), 30, every=0.1)
    equal(world.hooks.runs(), [], "the hooks")
    world.restore()
    world.ns3.reload()
    world.nodes["ns1"].start()  # it completes a majority, and runs no hooks because it is in east
    wait_until("the hooks have run", world.hooks.is_quiet, 30)
    wait_until("ns3 has run them", lambda: "msg=hook " in world.ns3.log(), 10)


if __name__ == "__main__":
    tell(World)
