"""What the tests of teams share: a network namespace without a route out, a client of the API, and three name servers with etcd."""

from __future__ import annotations

import dataclasses
import http.client
import json
import os
import pathlib
import shutil
import ssl
import sys
import threading
import typing

from world import ZONE, Fairwayd, Lab, Silence, Skip, ask, equal, needs_namespaces, wait_until
from lab.etcd import Etcd
from lab.nsd import NsdSecondary
from lab.pki import authority, certificate, issue
from lab.web import Request, WebServer
from lab.world import run

SHOP, BLOG = f"shop.{ZONE}", f"blog.{ZONE}"
EAST, WEST = "10.1.1.10", "10.2.1.10"  # of the team shop
WEB_PORT, API_PORT = 8080, 9554
CHECK = {"type": "http", "port": WEB_PORT, "path": "/healthz"}
TEAMS = f"""
teams:
  shop: {{names: [{SHOP}], networks: {{east: [10.1.1.0/24], west: [10.2.1.0/24]}}, templates: [web]}}
  blog: {{names: [{BLOG}], networks: {{east: [10.1.2.0/24], west: [10.2.2.0/24]}}}}
"""
TEMPLATES = f"""
templates:
  web: {{policy: weighted, application: {{type: http, port: {WEB_PORT}, path: /healthz}}}}
  private: {{policy: weighted, application: {{type: http, port: {WEB_PORT}, headers: {{Authorization: secret}}}}}}
"""
TOKENS = {"admin": "", "viewer": "read-only", "shop": "team=shop", "blog": "team=blog", "server": "team=shop commands=addresses",
          "certificates": "team=shop commands=acme"}
Json = typing.Any


def isolate() -> None:
    """Runs this program again in namespaces of its own. All of 10.0.0.0/8 is local there."""
    if "--help" in sys.argv[1:]:
        return
    if os.environ.get("FAIRWAY_TEAMS_ISOLATED") != str(os.getpid()):
        try:
            needs_namespaces()
        except Skip:
            return  # require_isolation() reports it
        os.environ["FAIRWAY_TEAMS_ISOLATED"] = str(os.getpid())
        os.execvp("unshare", ["unshare", "--net", "--mount", sys.executable, "-B", *sys.argv])
    run("ip", "link", "set", "lo", "up")
    run("ip", "address", "add", "10.0.0.1/8", "dev", "lo")
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]


def require_isolation(lab: Lab, resolver: str) -> None:
    """Also makes `resolver` the only one of this namespace."""
    if os.environ.get("FAIRWAY_TEAMS_ISOLATED") != str(os.getpid()):
        raise Skip("needs root and namespaces")
    equal(run("ip", "route", "show", "default").strip(), "", "the route out")
    file = lab.directory / "resolv.conf"
    file.write_text(f"nameserver {resolver}\n")
    run("mount", "--bind", file, "/etc/resolv.conf")


def token_of(name: str) -> str:
    return name + "-0123456789abcdef0123"


def service(east: str = EAST, west: str = WEST, **more: Json) -> Json:
    endpoints = {"east": {"addresses": [east]}, "west": {"addresses": [west]}}
    return {"service": {"policy": "active_passive", "application": CHECK, "endpoints": endpoints, **more}}


def address_record(address: str) -> Json:
    return {"records": [f"60 A {address}"]}


@dataclasses.dataclass
class Reply:
    status: int
    text: str
    headers: http.client.HTTPMessage

    @property
    def json(self) -> Json:
        return json.loads(self.text)

    def expect(self, status: int = 200) -> Reply:
        equal(self.status, status, f"the status of {self.text}")
        return self

    def pointers(self) -> list[str]:
        return sorted(problem["pointer"] for problem in self.json["problems"])


class Api:
    """Remote control of one name server, with one token."""

    def __init__(self, address: str, ca: pathlib.Path, token: str) -> None:
        self.address, self.token, self.url = address, token_of(token), f"https://{address}:{API_PORT}"
        self.tls = ssl.create_default_context(cafile=ca)

    def request(self, method: str, path: str, body: Json = None, **headers: str) -> Reply:
        connection = http.client.HTTPSConnection(self.address, API_PORT, timeout=90, context=self.tls)
        try:
            connection.request(method, path, body if body is None or isinstance(body, bytes) else json.dumps(body),
                               {"Authorization": f"Bearer {self.token}", **{k.replace("_", "-"): v for k, v in headers.items()}})
            reply = connection.getresponse()
            return Reply(reply.status, reply.read().decode(), reply.headers)
        finally:
            connection.close()

    def put(self, name: str, body: Json = None, **headers: str) -> Reply:
        return self.request("PUT", f"/v1/names/{name}", body, **headers)

    def get(self, name: str) -> Reply:
        return self.request("GET", f"/v1/names/{name}")

    def delete(self, name: str, **headers: str) -> Reply:
        return self.request("DELETE", f"/v1/names/{name}", **headers)

    def names(self) -> Json:
        return self.request("GET", "/v1/names").expect().json["names"]


class Applications:
    """One HTTP server for all addresses of the namespace. It notes each address that is probed."""

    def __init__(self) -> None:
        self.failing: set[str] = set()
        self.probed: set[str] = set()
        self.secrets: set[str] = set()
        self.server = WebServer("0.0.0.0", WEB_PORT, self.respond)

    def respond(self, request: Request) -> None:
        address = request.connection.getsockname()[0]
        self.probed.add(address)
        self.secrets.update(request.headers.get_all("Authorization", []))
        request.reply(500 if address in self.failing or request.path == "/wrong" else 200)


def make_credentials(lab: Lab, *addresses: str) -> pathlib.Path:
    """The folder with the CA, the certificate of remote control and the tokens."""
    pki = lab.directory / "pki"
    pki.mkdir()
    authority(pki)
    issue(pki, "api", "subjectAltName=" + ",".join(f"IP:{address}" for address in addresses))
    (pki / "control.tokens").touch(mode=0o600)
    (pki / "control.tokens").write_text("".join(f"{name} {token_of(name)} {limit}\n" for name, limit in TOKENS.items()))
    for name in TOKENS:
        (pki / f"{name}.token").write_text(token_of(name) + "\n")
    return pki


CONTROL = f"""
http: {{listen: "$http"}}
control:
  socket: "$socket"
  listen: ["$own:{API_PORT}"]
  tls: {{cert: "$pki/api.pem", key: "$pki/api.key"}}
  tokens: "$pki/control.tokens"
  per_client: 64
state: {{directory: "$state"}}
datacenters: {{east: {{}}, west: {{}}, eu: {{}}}}
"""
ONE_SERVER = CONTROL + f"""
dns: {{listen: ["$dns", "127.0.0.1:53"]}}
zones: {{{ZONE}: {{nameservers: {{ns1: [$own]}}, records: ["legacy.shop 60 A 10.9.0.1"]}}}}
""" + TEMPLATES


class OneServer:
    ADDRESS = "10.1.1.53"  # inside the networks of the team shop

    def __init__(self, lab: Lab, more: str = TEAMS) -> None:
        require_isolation(lab, "127.0.0.1")
        self.lab, self.applications, self.pki = lab, Applications(), make_credentials(lab, self.ADDRESS)
        self.fairway = Fairwayd(lab, ONE_SERVER + more, own=self.ADDRESS, pki=self.pki).start()
        self.shop, self.blog, self.admin = self.api("shop"), self.api("blog"), self.api("admin")

    def api(self, token: str) -> Api:
        return Api(self.ADDRESS, self.pki / "ca.pem", token)

    def remote(self, token: str) -> list[object]:
        """The options of fairwayctl."""
        return ["--url", self.shop.url, "--token-file", self.pki / f"{token}.token", "--ca-file", self.pki / "ca.pem"]

    def wait_answer(self, name: str, *addresses: str) -> None:
        wait_until(f"{name} is answered with {addresses}", lambda: self.fairway.addresses(name) == list(addresses), 15)


NODES = {"ns1": "10.1.0.53", "ns2": "10.2.0.53", "ns3": "10.3.0.53"}
CLUSTER = CONTROL + f"""
node: {{name: $me}}
dns: {{listen: ["$dns"]}}
zones:
  {ZONE}:
    nameservers: {{ns1: [10.1.0.53], ns2: [10.2.0.53], ns3: [10.3.0.53]}}
    dnssec: {{key: "$pki/zone.key"}}
    transfer: {{secondaries: ["$secondary"]}}
cluster:
  name: prod
  tls: {{cert: "$pki/$me.pem", key: "$pki/$me.key", ca: "$pki/ca.pem"}}
  listen: ["$own:9555"]
  etcd: {{endpoints: $etcd}}
  nodes:
    ns1: {{datacenter: east, url: "https://10.1.0.53:9555"}}
    ns2: {{datacenter: west, url: "https://10.2.0.53:9555"}}
    ns3: {{datacenter: eu, url: "https://10.3.0.53:9555"}}
""" + TEMPLATES


class ThreeServers:
    """With three members of etcd, a signed zone, and NSD as its secondary."""

    def __init__(self, lab: Lab, more: str = TEAMS) -> None:
        require_isolation(lab, NODES["ns1"])
        self.lab, self.applications, self.pki = lab, Applications(), make_credentials(lab, *NODES.values())
        self.etcd, self.secondary = Etcd(lab).start(), NsdSecondary(lab)
        self.nodes: dict[str, Fairwayd] = {}
        for name, address in NODES.items():
            certificate(self.pki, name)
            node = Fairwayd(lab, "", name=f"fairwayd-{name}", me=name, own=address, pki=self.pki, secondary=self.secondary.address,
                            etcd=json.dumps([member.url for member in self.etcd.members]))
            node.dns = (address, 53)
            self.nodes[name] = node.configure(CLUSTER + more, dns=f"{address}:53")
        self.nodes["ns1"].ctl("key", "new", ZONE, "--file", self.pki / "zone.key")
        for node in self.nodes.values():
            node.start(wait=False)
        self.wait_whole()
        self.secondary.start(ZONE, *(node.dns for node in self.nodes.values()))

    def api(self, node: str, token: str = "shop") -> Api:
        return Api(NODES[node], self.pki / "ca.pem", token)

    def wait_whole(self) -> None:
        for name, node in self.nodes.items():
            node.wait_ready(60)
            wait_until(f"{name} reaches all nodes", lambda n=node: all(p["heard"] for p in n.status()["cluster"]["nodes"]), 20, every=0.2)
        for name in self.nodes:
            wait_until(f"{name} has compared its copy", lambda n=name: self.api(n).get(f"none.{SHOP}").status == 404, 30, every=0.2)

    def restart_empty(self, name: str) -> None:
        self.nodes[name].kill()
        shutil.rmtree(self.nodes[name].state)
        self.nodes[name].start(wait=False)

    def snapshot(self) -> pathlib.Path:
        file = self.lab.directory / "snapshot.db"
        wait_until("etcd has a leader", self.etcd.leader, 30).etcdctl("snapshot", "save", file)
        return file

    def stop_etcd(self) -> None:
        for member in self.etcd.members:
            if member.process.alive():
                member.process.kill()

    def restore_etcd(self, snapshot: pathlib.Path) -> None:
        self.stop_etcd()
        for member in self.etcd.members:
            member.restore(snapshot)
        self.etcd.start()


class Denials:
    """Keeps querying the nodes and the secondary for the names in `existing`, and notes each NXDOMAIN.

    The secondary gets a name a little later, so its denials count once it has answered that name.
    """

    def __init__(self, world: ThreeServers) -> None:
        self.servers = {**{name: node.dns for name, node in world.nodes.items()}, "secondary": world.secondary.dns}
        self.existing: set[str] = set()
        self.found: set[tuple[str, str]] = set()
        self.transferred: set[str] = set()
        self.answers = 0
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self) -> None:
        while not self.ended.wait(0.02):
            for name in list(self.existing):
                for server, address in self.servers.items():
                    self.query(server, address, name)

    def query(self, server: str, address: tuple[str, int], name: str) -> None:
        existed = name in self.existing
        try:
            rcode = ask(address, name, timeout=0.2).rcode
        except (Silence, OSError):
            return
        self.answers += 1
        if server == "secondary" and rcode == "NOERROR":
            self.transferred.add(name)
        if rcode == "NXDOMAIN" and existed and name in self.existing and (server != "secondary" or name in self.transferred):
            self.found.add((server, name))

    def end(self) -> None:
        self.ended.set()
        self.thread.join()
