#!/usr/bin/python3
"""Two nodes with empty state directories take over the records that f05b147 has left in etcd (tests/compat/f05b147/cluster)."""

import base64
import json
import time
import urllib.request

from compat_world import (EAST, NODES, OTHER, RELEASES, SHOP, WEST, Sites, copy_configuration, enter_namespace, external_dns_records, moved_to_now)
from world import WWW, Fairwayd, Lab, Process, check, equal, needs_namespaces, story, tell, wait_until
from lab.world import accepts

RELEASE = RELEASES / "f05b147"
STORED = json.loads((RELEASE / "cluster" / "etcd.json").read_text())
ETCD = f"http://{OTHER}:2379"
LATCHED = "latched.gtm.example.com"


def put(key: str, value: str) -> None:
    body = json.dumps({"key": base64.b64encode(key.encode()).decode(), "value": base64.b64encode(value.encode()).decode()})
    urllib.request.urlopen(f"{ETCD}/v3/kv/put", body.encode(), timeout=30).close()


class World:
    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        self.home = lab.directory
        copy_configuration(RELEASE, self.home)
        self.home.chmod(0o755)
        (self.home / "promoted").touch()
        Sites(self.home).east_database = {"role": "primary", "epoch": 3, "system": "s1"}  # the old primary is back; only etcd knows better
        Process(lab, "etcd", ["etcd", "--data-dir", self.home / "etcd", "--listen-client-urls", ETCD, "--advertise-client-urls", ETCD])
        wait_until("etcd listens", lambda: accepts(OTHER, 2379), 20)
        for key, text in STORED["records"].items():
            put(key, moved_to_now(text, STORED["written"], int(time.time() * 1000)))
        self.nodes = []
        for name, address in NODES.items():
            node = Fairwayd(lab, (RELEASE / "cluster" / "fairway.yaml").read_text().replace("NODE", name).replace("ADDRESS", address), name=name)
            node.dns, node.http = (address, 5353), (address, 9553)
            (node.home / "ca.pem").symlink_to("../ca.pem")
            self.nodes.append(node.start())


@story("the drain, the failover, the followed primary and the records of ExternalDNS are in force on both nodes", stop=True)
def _(world: World) -> None:
    expected = {WWW: {EAST}, LATCHED: {WEST}, SHOP: {WEST}, "published.gtm.example.com": {EAST}, "all.gtm.example.com": {EAST, WEST}}
    for node in world.nodes:
        for name, addresses in expected.items():
            wait_until(f"{node.name} answers {addresses} for {name}", lambda: {a for _ in range(40) for a in node.addresses(name)} == addresses, 20)
        equal([(o["kind"], o["reason"]) for o in node.status()["overrides"]], [("drain", "power work")], f"overrides of {node.name}")
        equal(node.service(SHOP)["followed"], {"datacenter": "west", "system": "s1", "epoch": 4}, f"primary of {node.name}")
    equal(external_dns_records(world.home), json.loads((RELEASE / "recorded" / "state.json").read_text())["external_dns"], "records of ExternalDNS")


@story("the next hook gets a higher FAIRWAY_TOKEN than the last one of the release")
def _(world: World) -> None:
    one = world.nodes[0]
    wait_until("the nodes are connected and east is healthy",
               lambda: all(n["heard"] for n in one.status()["cluster"]["nodes"]) and one.endpoint(LATCHED, "east")["fit"], 20)
    one.ctl("failover", LATCHED, "--to", "east")
    wait_until("both nodes answer east", lambda: all(node.addresses(LATCHED) == [EAST] for node in world.nodes), 20)
    token = int((world.home / "token.given").read_text())
    check(token > STORED["last token"], f"the token is {token}")


enter_namespace()
tell(World)
