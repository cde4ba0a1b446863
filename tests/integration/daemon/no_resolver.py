#!/usr/bin/env python3
"""IP addresses in the configuration need no resolver. The resolver here never responds, and each address is a socket of the test."""

import select
import socket

from compat_world import enter_namespace
from world import Fairwayd, Lab, check, needs_namespaces, story, tell, wait_until
from lab.pki import authority, certificate

RESOLVER = "127.0.0.53"
CONFIG = """
node: {name: ns1}
dns: {listen: ["$dns", "[::1]:5300"]}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones:
  gtm.example.com:
    nameservers: {ns1: [$dns_address]}
    transfer: {secondaries: ["$secondary"]}
datacenters: {east: {}, west: {}}
self_doubt: {references: ["tcp://$reference"]}
cluster:
  name: prod
  tls: {cert: ../ns1.pem, key: ../ns1.key, ca: ../ca.pem}
  listen: ["$own"]
  etcd: {endpoints: ["https://$etcd"]}
  nodes:
    ns1: {datacenter: east, url: "https://$own"}
    ns2: {datacenter: west, url: "https://$node"}
kubernetes:
  west: {server: "https://$kubernetes", ca: ../ca.pem, token_file: ../token}
alerts:
  alertmanager: ["http://$alertmanager"]
  webhooks: ["https://$webhook/"]
checks:
  plain: {type: http}
  secure: {type: https}
  database: {type: postgres, user: fairway, dbname: postgres, role: any}
  query: {type: prometheus, url: "http://$prometheus", query: up}
  proxied: {type: tcp, port: 9, proxy: "$proxy"}
services:
  www.gtm.example.com:
    policy: weighted
    application: {all: [plain, secure, query, proxied]}
    stateful: database
    endpoints:
      east: {addresses: [127.0.0.9], targets: {plain: ["$plain"], secure: ["$secure"], database: ["$database"]}}
  app.gtm.example.com:
    policy: weighted
    endpoints: {west: {kubernetes: service/shop/front, unchecked: true}}
  mail.gtm.example.com:
    policy: {type: active_passive, order: [east, west]}
    hooks:
      preflight: {http: "https://$hook/", timeout: 1s}
    endpoints: {east: {addresses: [127.0.0.9], unchecked: true}, west: {addresses: [127.0.0.10], unchecked: true}}
"""
USES = ("node", "etcd", "kubernetes", "alertmanager", "webhook", "hook", "reference", "plain", "secure", "database", "prometheus", "proxy",
        "secondary")


def has_input(sock: socket.socket) -> bool:
    return bool(select.select([sock], [], [], 0)[0])


class World:
    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        self.lab = lab
        lab.replace_file("/etc/resolv.conf", f"nameserver {RESOLVER}\nsearch example.test\n")
        self.resolver = socket.socket(type=socket.SOCK_DGRAM)
        self.resolver.bind((RESOLVER, 53))
        authority(lab.directory)
        certificate(lab.directory, "ns1")
        (lab.directory / "token").write_text("token\n")

    def reach_all(self, family: socket.AddressFamily, address: str) -> None:
        host = f"[{address}]" if family == socket.AF_INET6 else address
        sockets = {use: socket.create_server((address, 0), family=family) for use in USES if use != "secondary"}
        sockets["secondary"] = socket.socket(family, socket.SOCK_DGRAM)
        sockets["secondary"].bind((address, 0))
        self.node = Fairwayd(self.lab, CONFIG, name=f"fairwayd-{family.name}", own=f"{host}:9555",
                             **{use: f"{host}:{sock.getsockname()[1]}" for use, sock in sockets.items()}).start(wait=False)
        wait_until("it accepts commands", lambda: "msg=ready" in self.node.log(), 20)
        wait_until("the preflight hook is called",
                   lambda: self.node.try_ctl("preflight", "mail.gtm.example.com") and has_input(sockets["hook"]), 20, every=0.5)
        for use, sock in sockets.items():
            wait_until(f"the address of `{use}` is contacted", lambda: has_input(sock), 20)
        self.node.stop()
        check(not has_input(self.resolver), "the resolver has received a query")


@story("every IPv4 address is contacted without a query to the resolver")
def _(world: World) -> None:
    world.reach_all(socket.AF_INET, "127.0.0.8")


@story("every IPv6 address is contacted without a query to the resolver")
def _(world: World) -> None:
    world.reach_all(socket.AF_INET6, "::1")


@story("a name does reach this resolver")
def _(world: World) -> None:
    world.node.configure(CONFIG, node="ns2.example.test:9555").start(wait=False)
    wait_until("the resolver receives a query", lambda: has_input(world.resolver), 10)
    wait_until("it handles signals", lambda: world.node.log().count("msg=ready") == 2, 20)


if __name__ == "__main__":
    enter_namespace()
    tell(World)
