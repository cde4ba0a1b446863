#!/usr/bin/env python3
"""Three name servers that share the records of ExternalDNS by an etcd: whichever is told, all have them."""

from __future__ import annotations

import typing

from cluster_world import NODES, Cluster
from world import ZONE, check, equal, story, tell, wait_until
from lab.etcd import Etcd
from lab.external_dns import ExternalDns, Soft, record
from lab.fairwayd import ControlSocket

SHOP = f"shop.{ZONE}"
RULES = """
  www.gtm.example.com: {policy: weighted, application: web, endpoints: {west: {addresses: [$west]}}}
templates: {web: {policy: weighted, application: web, ttl: 2s}}
kubernetes:
  east: {external_dns_token_file: "$pki/ca.pem"}  # over the control socket nobody needs a token
  services: [{names: ["*.gtm.example.com"], template: web}]
"""


class World(Cluster):
    def __init__(self, lab: typing.Any) -> None:
        self.etcd = Etcd(lab, first=30).start()
        members = ", ".join(f'"http://{m.address}:{m.port}"' for m in self.etcd.members)
        super().__init__(lab, RULES, etcd=f"etcd: {{endpoints: [{members}]}}")
        self.dns = {name: ExternalDns(lambda n=node: ControlSocket(n.socket), "east") for name, node in self.nodes.items()}

    def all_answer(self, *sites: str, within: float = 15) -> None:
        wanted = sorted(self.sites[s] for s in sites)
        for node in NODES:
            wait_until(f"{node} answers {sites}", lambda n=node: self.nodes[n].addresses(SHOP) == wanted, within, every=0.2)

    def wants(self, *records: dict[str, typing.Any]) -> None:
        for dns in self.dns.values():
            dns.wants = list(records)


@story("what one name server was told is answered by all, and each gives the same records", stop=True)
def _(world: World) -> None:
    world.wants(record(SHOP, world.sites["east"]))
    equal(world.dns["ns1"].round(), 1, "changes")
    equal([dns.round() for dns in world.dns.values()], [0, 0, 0], "changes at the others")
    world.all_answer("east")
    world.wants(record(SHOP, world.sites["eu"]))
    equal(world.dns["ns3"].round(), 1, "changes")
    equal([dns.round() for dns in world.dns.values()], [0, 0, 0], "changes at the others")
    world.all_answer("eu")


@story("while the etcd does not answer nothing is taken, and nothing is said that is not known; DNS goes on")
def _(world: World) -> None:
    for member in world.etcd.members:
        member.process.freeze()
    world.wants(record(SHOP, world.sites["east"]))
    for dns in world.dns.values():
        for ask in (dns.records, dns.round, lambda d=dns: d.apply({"create": dns.wants})):
            try:
                ask()
            except Soft:
                continue
            check(False, "it was answered that all is well")
    world.all_answer("eu", within=2)
    for member in world.etcd.members:
        member.process.thaw()

    def taken() -> bool:
        try:
            return world.dns["ns2"].round() == 1
        except Soft:
            return False
    wait_until("the etcd answers again", taken, 30)
    world.all_answer("east")


@story("a name server that was away has what the others were told meanwhile, also without its disk")
def _(world: World) -> None:
    ns1 = world.nodes["ns1"]
    ns1.kill()
    (ns1.state / "external-dns.east.json").unlink()
    world.wants(record(SHOP, world.sites["eu"]))
    equal(world.dns["ns2"].round(), 1, "changes")
    ns1.start()
    world.all_answer("eu")
    equal(world.dns["ns1"].round(), 0, "changes")


@story("without an etcd check-config says that each name server needs an ExternalDNS")
def _(world: World) -> None:
    ns1 = world.nodes["ns1"]
    told = "Each name server needs an ExternalDNS of its own in east"
    check(told not in ns1.try_ctl("check-config", ns1.config).stderr, "with an etcd")
    ns1.config.write_text(ns1.config.read_text().replace("  etcd: ", "  # "))
    check(told in ns1.try_ctl("check-config", ns1.config).stderr, "without one")


tell(World)
