#!/usr/bin/env python3
"""The etcd client against a real etcd: a restore with authentication, the limits of the gateway, and the end of the alarm."""

import json
import ssl

from world import HEAD, WWW, Fairwayd, Lab, story, tell, wait_until
from lab.etcd import Etcd
from lab.pki import authority, certificate, issue
from lab.world import accepts

ALONE = HEAD + """
node: {name: ns1}
services:
  www.gtm.example.com:
    policy: weighted
    endpoints: {east: {addresses: [192.0.2.1], unchecked: true}, west: {addresses: [192.0.2.2], unchecked: true}}
"""
CONFIG = ALONE + """
self_doubt: {references: ["tcp://$http"]}
cluster:
  name: prod
  tls: {cert: ../ns1.pem, key: ../ns1.key, ca: ../ca.pem}
  listen: ["$own"]
  nodes:
    ns1: {datacenter: east, url: "https://$own"}
  $etcd
"""
LOGIN = "user: root, password_file: ../etcd.pw"


class World:
    def __init__(self, lab: Lab) -> None:
        self.lab, home = lab, lab.directory
        authority(home)
        certificate(home, "ns1")
        certificate(home, "etcd", address=lab.address(30))
        (home / "etcd.pw").write_text("word\n")
        self.etcd = Etcd(lab, size=1, first=28).start()
        self.plain = self.etcd.members[0]
        for _ in range(300):  # a token contains the Raft index, which must stay above that of the restored member
            self.etcd.put("x", "x")
        self.node = Fairwayd(lab, CONFIG, own=f"{lab.address(11)}:{lab.free_port(lab.address(11))}", etcd="").start()

    def use(self, *urls: str, more: str = "") -> None:
        self.node.configure(CONFIG, etcd=f"etcd: {{endpoints: {json.dumps(urls)}{', ' + more if more else ''}}}").reload()

    def alarm(self) -> str:
        return next((a["text"] for a in self.node.status()["alarms"] if a["id"] == "shared_records"), "")

    def wait_alarm(self, *parts: str) -> None:
        wait_until(f"the alarm has {parts}", lambda: all(part in self.alarm() for part in parts), 10, every=0.1)


@story("the alarm quotes etcd, also if another member is unreachable, and says that a login is required", stop=True)
def _(world: World) -> None:
    world.etcd.require_login("word")
    address = world.lab.address(32)
    world.use(world.plain.url, f"http://{address}:{world.lab.free_port(address)}")
    world.wait_alarm("etcdserver: user name is empty", "`password_file`")


@story("a restored etcd blocks on the old token: the client logs in again, and writes its records again")
def _(world: World) -> None:
    def has_drain() -> bool:
        return "after the backup" in world.plain.etcdctl("get", "--prefix", "/fairway/")
    backup = world.lab.directory / "backup"
    world.plain.etcdctl("snapshot", "save", backup)
    world.use(world.plain.url, more=LOGIN)
    world.node.ctl("drain", WWW, "west", "--reason", "after the backup")
    wait_until("etcd has the drain", has_drain, 10, every=0.3)
    world.plain.process.kill()
    world.plain.restore(backup)
    world.etcd.start()
    wait_until("etcd has the drain again", has_drain, 30, every=1)
    wait_until("the alarm ends", lambda: not world.alarm(), 15, every=0.1)
    world.plain.process.stop()


@story("the alarm explains that the gateway refuses a common name, and ends when a reload removes etcd")
def _(world: World) -> None:
    ca, cert, key = (world.lab.directory / name for name in ("ca.pem", "etcd.pem", "etcd.key"))
    etcd = Etcd(world.lab, size=1, first=29, options=["--cert-file", cert, "--key-file", key, "--trusted-ca-file", ca, "--client-cert-auth"])
    etcd.tls = ssl.create_default_context(cafile=ca)
    etcd.tls.load_cert_chain(cert, key)
    etcd.start().require_login("word")
    server = etcd.members[0]
    world.use(server.url, more=f"cert: ../ns1.pem, key: ../ns1.key, {LOGIN}")
    world.wait_alarm("CommonName of client sending a request against gateway", "use one without a common name")
    issue(world.lab.directory, "client", subject="/O=fairway")
    world.use(server.url, more=f"cert: ../client.pem, key: ../client.key, {LOGIN}")
    wait_until("the advice works", lambda: not world.alarm(), 10, every=0.1)
    server.process.kill()
    world.wait_alarm(server.url)
    world.node.configure(CONFIG, etcd="").reload()
    wait_until("the alarm ends", lambda: not world.alarm(), 5)


@story("the alarm explains that the gateway is off, and no alarm stays when a reload removes the cluster")
def _(world: World) -> None:
    server = Etcd(world.lab, size=1, first=30, options=["--enable-grpc-gateway=false"]).members[0].start()
    wait_until("etcd listens", lambda: accepts(server.address, server.port), 20)
    world.use(server.url)
    world.wait_alarm("404 page not found", "enable-grpc-gateway: true")
    world.node.configure(ALONE).reload()
    wait_until("all alarms of the daemon end", lambda: not world.node.alarms(service=""), 5)


if __name__ == "__main__":
    tell(World)
