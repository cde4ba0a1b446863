#!/usr/bin/env python3
"""Two nodes with empty state directories take over the records that a release has left in etcd (tests/compat/RELEASE/cluster).

    compat_cluster.py RELEASE
"""

import base64
import json
import sys
import time
import urllib.request

from compat_standbys import Standbys
from compat_world import (EAST, NODES, OTHER, RELEASES, SHOP, WEST, Json, Sites, copy_configuration, enter_namespace, external_dns_records,
                          fail_for_each, moved_to_now, shares_of, wait_for_lost_writes)
from world import WWW, Fairwayd, Lab, Process, check, equal, needs_namespaces, story, tell, wait_until
from lab.fields import fields_of, lost_fields
from lab.world import accepts

RELEASE = RELEASES / sys.argv[1]
STORED = json.loads((RELEASE / "cluster" / "etcd.json").read_text())
RECORDED = json.loads((RELEASE / "recorded" / "cluster.json").read_text())
ETCD = f"http://{OTHER}:2379"
HAS_EXTERNAL_DNS = any("/external-dns/" in key for key in STORED["records"])
LATCHED = "latched.gtm.example.com"


def etcd(method: str, **fields: str) -> Json:
    body = json.dumps({name: base64.b64encode(text.encode()).decode() for name, text in fields.items()})
    with urllib.request.urlopen(f"{ETCD}/v3/kv/{method}", body.encode(), timeout=30) as reply:
        return json.load(reply)


class World:
    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        self.home = lab.directory
        copy_configuration(RELEASE, self.home)
        self.home.chmod(0o755)
        (self.home / "promoted").touch()
        self.sites = Sites(self.home)
        self.sites.east_database = {"role": "primary", "epoch": 3, "system": "s1"}  # the old primary is back; only etcd knows better
        if "lost_writes" in RECORDED:
            Standbys(self.home)
        Process(lab, "etcd", ["etcd", "--data-dir", self.home / "etcd", "--listen-client-urls", ETCD, "--advertise-client-urls", ETCD])
        wait_until("etcd listens", lambda: accepts(OTHER, 2379), 20)
        for key, text in STORED["records"].items():
            etcd("put", key=key, value=moved_to_now(text, STORED["written"], int(time.time() * 1000)))
        self.nodes = []
        for name, address in NODES.items():
            node = Fairwayd(lab, (RELEASE / "cluster" / "fairway.yaml").read_text().replace("NODE", name).replace("ADDRESS", address), name=name)
            node.dns, node.http = (address, 5353), (address, 9553)
            (node.home / "ca.pem").symlink_to("../ca.pem")
            self.nodes.append(node.start())


@story("the overrides, the failover, the followed primary and the records of ExternalDNS are in force on both nodes", stop=True)
def _(world: World) -> None:
    expected = {WWW: {EAST}, LATCHED: {WEST}, SHOP: {WEST}, "all.gtm.example.com": {EAST, WEST}}
    if HAS_EXTERNAL_DNS:
        expected["published.gtm.example.com"] = {EAST}
    for node in world.nodes:
        for name, addresses in expected.items():
            wait_until(f"{node.name} answers {addresses} for {name}", lambda: {a for _ in range(40) for a in node.addresses(name)} == addresses, 20)
        equal({o["id"]: o["reason"] for o in node.status()["overrides"]}, RECORDED["overrides"], f"overrides of {node.name}")
        for name, shares in RECORDED["shares"].items():
            wait_until(f"{node.name} has the shares {shares} for {name}", lambda: shares_of(node, name) == shares, 20)
        equal(node.service(SHOP)["followed"], {"datacenter": "west", "system": "s1", "epoch": 4}, f"primary of {node.name}")
    if HAS_EXTERNAL_DNS:
        equal(external_dns_records(world.home), json.loads((RELEASE / "recorded" / "state.json").read_text())["external_dns"], "records of ExternalDNS")


if "lost_writes" in RECORDED:
    @story("both nodes report the writes that a failover of the release has lost, and neither repeats a hook")
    def _(world: World) -> None:
        for node in world.nodes:
            wait_for_lost_writes(node, RECORDED["lost_writes"])
            wait_until(f"{node.name} answers west", lambda: node.addresses(RECORDED["lost_writes"]["service"]) == [WEST], 20)
        equal([file.stem for file in world.home.glob("lost-*.input")], [], "hooks that ran a second time")


@story("the next hook gets a higher FAIRWAY_TOKEN than the last one of the release")
def _(world: World) -> None:
    one = world.nodes[0]
    wait_until("the nodes are connected and east is healthy",
               lambda: all(n["heard"] for n in one.status()["cluster"]["nodes"]) and one.endpoint(LATCHED, "east")["fit"], 20)
    one.ctl("failover", LATCHED, "--to", "east")
    wait_until("both nodes answer east", lambda: all(node.addresses(LATCHED) == [EAST] for node in world.nodes), 20)
    token = int((world.home / "token.given").read_text())
    check(token > STORED["last token"], f"the token is {token}")
    # A node of the previous release takes its next token from the lock, because `.token` stays behind.
    entry, = etcd("range", key=f"/fairway/compat/1/runbook/{LATCHED}")["kvs"]
    check(json.loads(base64.b64decode(entry["value"]))["token"] >= token, "the lock has the token")


if "commands" in RECORDED:  # only the last release has its interfaces
    @story("the record of that failover in etcd has the fields that the release wrote")
    def _(world: World) -> None:
        key = f"/fairway/compat/1/record/latch/{LATCHED}"
        # An update preserves unknown fields, so only a new record shows what this version writes.
        etcd("deleterange", key=key)
        entry, = wait_until("the record is written again", lambda: etcd("range", key=key).get("kvs"), 20)
        fail_for_each(lost_fields(fields_of(json.loads(STORED["records"][key])), fields_of(json.loads(base64.b64decode(entry["value"])))))

    @story("both nodes have one uid for an incident, page with the labels that they had, and report a zone that differs")
    def _(world: World) -> None:
        def uid(node: Fairwayd) -> str | None:
            return next((i["uid"] for i in node.status()["incidents"] if i["id"] == RECORDED["page"]["incident"]), None)

        def paged() -> bool:
            labels = {**RECORDED["page"], "incident_uid": uid(one)}
            return any(labels.items() <= alert["labels"].items() for alerts in world.sites.posts.get("/api/v2/alerts", []) for alert in alerts)

        one, two = world.nodes
        wait_until("the nodes agree on the uid", lambda: uid(one) and uid(one) == uid(two), 20, every=0.2)
        wait_until(f"a page has that uid and {RECORDED['page']}", paged, 20, every=0.2)
        wait_until("the zone differs", lambda: RECORDED["differing_records"] in [n["differing_records"] for n in one.status()["cluster"]["nodes"]], 20)

    @story("fairwayctl and the metrics report the cluster with the fields that they had")
    def _(world: World) -> None:
        fail_for_each(f"metric {metric} is gone" for metric in RECORDED["metrics"] if f"# TYPE {metric}\n" not in world.nodes[0].get("/metrics"))
        fail_for_each(f"fairwayctl --json {command}: {lost}" for command, fields in RECORDED["commands"].items()
                      for lost in lost_fields(fields, fields_of(json.loads(world.nodes[0].ctl("--json", command)))))


enter_namespace()
tell(World)
