#!/usr/bin/env python3
"""A node of a cluster that cannot watch Kubernetes does not transfer its outdated zone while another node can."""

import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Fairwayd, Lab, equal, story, tell, wait_until  # noqa: E402
from lab.dns import exchange_tcp, parse, query  # noqa: E402
from lab.kubernetes_mock import Faulty  # noqa: E402
from lab.pki import authority, certificate  # noqa: E402

CONFIG = """
node: {name: $me}
dns: {listen: ["$listen"], threads: 1}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones: {example: {nameservers: {ns1: [192.0.2.53]}, transfer: {allow: [127.0.0.0/8]}}}
datacenters: {east: {}, west: {}}
kubernetes: {east: $api}
self_doubt: {references: ["tcp://$http"]}
cluster:
  name: prod
  tls: {cert: "$pki/$me.pem", key: "$pki/$me.key", ca: "$pki/ca.pem"}
  listen: ["$own"]
  no_quorum: hold
  nodes:
    ns1: {datacenter: east, url: "https://$ns1"}
    ns2: {datacenter: west, url: "https://$ns2"}
services:
  shop.example: {policy: weighted, unchecked: true, endpoints: {east: {kubernetes: service/shop/front}}}
"""
OLD, NEW = "198.51.100.1", "198.51.100.2"


class Stage:
    """Each node has a mock of its own, so that the API server can refuse one of them."""

    def __init__(self, lab: Lab) -> None:
        pki = lab.directory / "pki"
        pki.mkdir()
        authority(pki)
        addresses = {f"ns{n}": lab.address(10 + n) for n in (1, 2)}
        links = {name: f"{address}:{lab.free_port(address)}" for name, address in addresses.items()}
        self.apis: list[Faulty] = []
        self.nodes: list[Fairwayd] = []
        for name, address in addresses.items():
            certificate(pki, name)
            self.apis.append(Faulty(address, lab.free_port(address), lab.directory / f"api-{name}"))
            self.apis[-1].has("services", "shop/front", OLD)
            port = lab.free_port(address)
            self.nodes.append(Fairwayd(lab, CONFIG, name=name, me=name, listen=f"{address}:{port}", own=links[name], pki=pki,
                                       api=self.apis[-1].yaml, **links))
            self.nodes[-1].dns = (address, port)
        self.ns1, self.ns2 = self.nodes


def offered(node: Fairwayd) -> list[str]:
    """The addresses in its transfer."""
    return parse(exchange_tcp(node.dns, query("example", 252))).addresses


def expect_only_ns1(stage: Stage) -> None:
    """Watches for longer than a node that has connected needs to offer its zone."""
    end = time.monotonic() + 4
    while time.monotonic() < end:
        equal((NEW in offered(stage.ns1), offered(stage.ns2)), (True, []), "what the nodes offer")
        time.sleep(0.2)


@story("a node whose token is refused withholds the zone, also after a restart", stop=True)
def _(stage: Stage) -> None:
    for node in stage.nodes:
        node.start()
    wait_until("both offer the zone", lambda: all(OLD in offered(node) for node in stage.nodes), 30)
    stage.apis[1].fail("401")
    wait_until("ns2 withholds the zone", lambda: not offered(stage.ns2), 20)
    for api in stage.apis:
        api.has("services", "shop/front", NEW)
    wait_until("ns1 offers the new address", lambda: NEW in offered(stage.ns1), 20)
    stage.ns2.stop()
    stage.ns2.start()
    wait_until("ns2 is connected", lambda: all(node["heard"] for node in stage.ns2.status()["cluster"]["nodes"]), 30)
    expect_only_ns1(stage)


@story("the node with the newer objects keeps the zone when the API server refuses both")
def _(stage: Stage) -> None:
    stage.apis[0].fail("401")
    wait_until("ns1 cannot watch", lambda: "kubernetes" in stage.ns1.alarms(), 20)
    expect_only_ns1(stage)


@story("a node that can watch again offers the zone, and only with the new address")
def _(stage: Stage) -> None:
    stage.apis[1].fail("")
    wait_until("ns2 offers the zone", lambda: offered(stage.ns2), 60)
    equal(set(offered(stage.ns2)) & {OLD, NEW}, {NEW}, "the addresses")


if __name__ == "__main__":
    tell(Stage)
