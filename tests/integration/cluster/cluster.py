#!/usr/bin/env python3
"""Three name servers in three datacenters that vote: each with its own eyes, over TLS that knows both sides."""

import re
import socket
import ssl
import time

from cluster_world import Cluster
from world import WWW, check, equal, story, tell, wait_until
from lab.pki import authority, certificate

SERVICES = """
  www.gtm.example.com:
    policy: weighted
    application: web
    endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}, eu: {addresses: [$eu]}}
"""


class World(Cluster):
    def __init__(self, lab):
        super().__init__(lab, SERVICES, certificates={"ns1": 0})  # it has ended: that is told, and no reason to refuse
        self.all = sorted(self.sites.values())

    def answers(self, node, name=WWW):
        return super().answers(node, name)


@story("each node hears the others, and says who sees what")
def _(world):
    ns1 = world.nodes["ns1"]
    # A node is connected before its first probes have ended.
    wait_until("all nodes have voted", lambda: "All nodes reach all 3 targets." in ns1.ctl("status", "--votes"), 15)
    text = ns1.ctl("status", "--votes")
    check("ns1" in text and "this node" in text and text.count("connected") >= 2, text)
    equal(world.answers("ns2"), world.all, "all sites are answered")
    check("cluster_certificate" in world.nodes["ns1"].alarms(), "the certificate that has ended is told")
    check("cluster_certificate" not in world.nodes["ns2"].alarms(), "the others have not")


@story("a site that refuses one node only stays, and an alarm names the two")
def _(world):
    ns2 = world.nodes["ns2"]
    web = world.web["east"]
    with world.nodes["ns1"].watch(WWW, every=0.05) as asked:
        web.kill()
        web.start(deny=[world.sources["ns2"]])
        wait_until("ns2 votes against it", lambda: "refused" in ns2.ctl("status", "--votes"), 10)
        time.sleep(11)  # nodes do not look at the same moment: it is told after 10 s
        alarm = next((a["text"] for a in ns2.status()["alarms"] if a["id"] == "seen_differently"), "")
        check(alarm.startswith("ns2 does not reach web "), f"the alarm: {alarm}")
        check("ns1 and ns3 do" in alarm, alarm)
    equal(sorted(asked.answers()), world.all, "answers during that time")
    for node in world.nodes:
        equal(world.answers(node), world.all, f"{node} answers all sites")
    web.kill()
    web.start()
    wait_until("all pass it again", lambda: "All nodes reach all" in ns2.ctl("status", "--votes"), 20)


@story("strangers are told nothing: no certificate, one of another authority, one without a node's name")
def _(world):
    authority(world.pki, "other")
    certificate(world.pki, "ns0", by="other")
    certificate(world.pki, "guest")
    host, port = world.places["ns3"].split(":")
    for name in (None, "ns0", "guest"):
        context = ssl.create_default_context(cafile=world.pki / "ca.pem")
        context.check_hostname = False
        if name:
            context.load_cert_chain(world.pki / f"{name}.pem", world.pki / f"{name}.key")
        with socket.create_connection((host, int(port)), timeout=10) as plain:
            try:
                with context.wrap_socket(plain) as secure:
                    said = secure.recv(100)
            except (ssl.SSLError, ConnectionError):
                said = b""
        equal(said, b"", f"what {name or 'nobody'} is told")
    check(all(n["heard"] for n in world.nodes["ns3"].status()["cluster"]["nodes"]), "the nodes go on hearing each other")


@story("the nodes serve one zone under one serial number, in whichever order they learn of a change")
def _(world):
    nodes = world.nodes

    def serials():
        return {node.ask("gtm.example.com", "SOA").answers[0].data[2] for node in nodes.values()}

    def change(order, text):
        for name in order:
            file = nodes[name].config
            file.write_text(re.sub("}(, transfer.*)?}}$", f"}}, transfer: {{allow: [127.0.0.0/8]}}, records: [{text}]}}}}", file.read_text(), count=1, flags=re.M))
            nodes[name].reload()
        return wait_until(f"one number, not {serials()}", lambda: len(serials()) == 1 and serials(), 10).pop()
    first = change(("ns1", "ns2", "ns3"), "a A 192.0.2.1")
    second = change(("ns3", "ns1", "ns2"), "a A 192.0.2.2")
    check(second > first, f"{second} after {first}")
    nodes["ns2"].stop()
    (nodes["ns2"].state / "serials").unlink(missing_ok=True)
    nodes["ns2"].start()
    world.wait_whole()
    third = change(("ns2", "ns3", "ns1"), "a A 192.0.2.3")
    check(third > second, f"{third} after {second}")


@story("an upgrade of one node changes no answer, and nobody misses its votes")
def _(world):
    ns2 = world.nodes["ns2"]
    with ns2.watch(WWW, every=0.02) as asked:
        ns2.upgrade()
        wait_until("it is heard again", lambda: all(p["heard"] for p in ns2.status()["cluster"]["nodes"]), 15)
        time.sleep(2)
    check(all(" " not in a and not a.startswith("<") for a in asked.answers()), f"answers: {asked.answers()}")
    check("node-lost" not in world.nodes["ns1"].log(), "the others have not lost it")


@story("a site that dies with its name server is left by the others, and equally")
def _(world):
    world.web["east"].freeze()
    world.nodes["ns1"].kill()
    left = sorted([world.sites["west"], world.sites["eu"]])
    for node in ("ns2", "ns3"):
        wait_until(f"{node} leaves east", lambda n=node: world.nodes[n].status()["services"][0]["endpoints"][0]["in_plan"] is False, 15)
    for node in ("ns2", "ns3"):
        equal(world.answers(node), left, f"{node} answers")
    wait_until("ns2 reports the loss of ns1", lambda: "node_lost" in world.nodes["ns2"].alarms(), 15)
    alarm = next(a["text"] for a in world.nodes["ns2"].status()["alarms"] if a["id"] == "node_lost")
    check(alarm.startswith("The name server ns1 in east is unreachable"), alarm)


if __name__ == "__main__":
    tell(World)
