#!/usr/bin/python3
"""The etcd client against a real etcd: a restore with authentication, the limits of the gateway, and the end of the alarm."""

import json
import pathlib
import shutil
import subprocess
import urllib.request

from world import HEAD, WWW, Fairwayd, Lab, Process, story, tell, wait_until
from lab.pki import authority, certificate, issue

ALONE = HEAD + """
node: {name: ns1}
services:
  www.gtm.example.com:
    policy: weighted
    endpoints: {east: {addresses: [192.0.2.1], unchecked: true}, west: {addresses: [192.0.2.2], unchecked: true}}
"""
CONFIG = ALONE + """
cluster:
  name: prod
  tls: {cert: ../ns1.pem, key: ../ns1.key, ca: ../ca.pem}
  listen: ["$own"]
  nodes:
    ns1: {datacenter: east, url: "https://$own"}
  $etcd
"""
LOGIN = "user: root, password_file: ../etcd.pw"


class Server:
    """One member that is started with a configuration file."""

    def __init__(self, lab: Lab, name: str, scheme: str = "http", **settings: object) -> None:
        address = lab.address(30)
        self.lab, self.name, self.data = lab, name, lab.directory / name
        self.url, self.peer = f"{scheme}://{address}:{lab.free_port(address)}", f"http://{address}:{lab.free_port(address)}"
        self.file = lab.directory / f"{name}.json"
        self.file.write_text(json.dumps({
            "name": name, "data-dir": str(self.data), "listen-client-urls": self.url, "advertise-client-urls": self.url,
            "listen-peer-urls": self.peer, "initial-advertise-peer-urls": self.peer, "initial-cluster": f"{name}={self.peer}",
            "heartbeat-interval": 50, "election-timeout": 500, "bcrypt-cost": 4, "enable-grpc-gateway": True, **settings}))
        self.flags = ["--cacert", "ca.pem", "--cert", "etcd.pem", "--key", "etcd.key"] if scheme == "https" else []
        self.start()

    def start(self) -> None:
        self.process = Process(self.lab, self.name, ["/usr/bin/etcd", "--config-file", self.file])
        wait_until(f"{self.name} responds", lambda: self.etcdctl("get", "x", check=False).returncode == 0, 20, every=0.3)

    def etcdctl(self, *words: str | pathlib.Path, check: bool = True) -> "subprocess.CompletedProcess[str]":
        return subprocess.run(["etcdctl", "--endpoints", self.url, "--dial-timeout", "20s", "--command-timeout", "20s", *self.flags, *words],
                              cwd=self.lab.directory, capture_output=True, text=True, check=check)

    def require_login(self) -> None:
        for command in ("user add root:word", "role add root", "user grant-role root root", "auth enable"):
            self.etcdctl(*command.split())
        self.flags += ["--user", "root:word"]

    def restore(self, backup: pathlib.Path) -> None:
        self.process.kill()
        shutil.rmtree(self.data)
        self.etcdctl("snapshot", "restore", backup, "--name", self.name, "--data-dir", self.data,
                     "--initial-cluster", f"{self.name}={self.peer}", "--initial-advertise-peer-urls", self.peer)
        self.start()


class World:
    def __init__(self, lab: Lab) -> None:
        self.lab, home = lab, lab.directory
        authority(home)
        certificate(home, "ns1")
        certificate(home, "etcd", address=lab.address(30))
        (home / "etcd.pw").write_text("word\n")
        self.plain = Server(lab, "plain")
        for _ in range(300):  # a token contains the Raft index, which must stay above that of the restored member
            urllib.request.urlopen(f"{self.plain.url}/v3/kv/put", b'{"key": "eA==", "value": "eA=="}', timeout=30).close()
        self.node = Fairwayd(lab, CONFIG, own=f"{lab.address(11)}:{lab.free_port(lab.address(11))}", etcd="").start()

    def use(self, *urls: str, more: str = "") -> None:
        self.node.configure(CONFIG, etcd=f"etcd: {{endpoints: {json.dumps(urls)}{', ' + more if more else ''}}}").reload()

    def alarm(self) -> str:
        return next((a["text"] for a in self.node.status()["alarms"] if a["id"] == "shared_records"), "")

    def wait_alarm(self, *parts: str) -> None:
        wait_until(f"the alarm has {parts}", lambda: all(part in self.alarm() for part in parts), 10, every=0.1)


@story("the alarm quotes etcd, also if another member is unreachable, and says that a login is required", stop=True)
def _(world: World) -> None:
    world.plain.require_login()
    address = world.lab.address(31)
    world.use(world.plain.url, f"http://{address}:{world.lab.free_port(address)}")
    world.wait_alarm("etcdserver: user name is empty", "`password_file`")


@story("a restored etcd blocks on the old token: the client logs in again, and writes its records again")
def _(world: World) -> None:
    def has_drain() -> bool:
        return "after the backup" in world.plain.etcdctl("get", "--prefix", "/fairway/").stdout
    backup = world.lab.directory / "backup"
    world.plain.etcdctl("snapshot", "save", backup)
    world.use(world.plain.url, more=LOGIN)
    world.node.ctl("drain", WWW, "west", "--reason", "after the backup")
    wait_until("etcd has the drain", has_drain, 10, every=0.3)
    world.plain.restore(backup)
    wait_until("etcd has the drain again", has_drain, 30, every=1)
    wait_until("the alarm ends", lambda: not world.alarm(), 15, every=0.1)
    world.plain.process.stop()


@story("the alarm explains that the gateway refuses a common name, and ends when a reload removes etcd")
def _(world: World) -> None:
    files = {"cert-file": "etcd.pem", "key-file": "etcd.key", "trusted-ca-file": "ca.pem", "client-cert-auth": True}
    server = Server(world.lab, "tls", "https", **{"client-transport-security": files})
    server.require_login()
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
    server = Server(world.lab, "closed", "http", **{"enable-grpc-gateway": False})
    world.use(server.url)
    world.wait_alarm("404 page not found", "enable-grpc-gateway: true")
    world.node.configure(ALONE).reload()
    wait_until("all alarms of the daemon end", lambda: not world.node.alarms(service=""), 5)


if __name__ == "__main__":
    tell(World)
