#!/usr/bin/env python3
"""API servers of Kubernetes that fail: none of it takes an address away, and a person is told what it is.

The server is a mock (lab/kubernetes_mock.py), and the first stories ask Debian's kubectl and the Python client whether it is a good one.
"""

from __future__ import annotations

import json
import subprocess
import sys
import time
import typing

from world import HEAD, WEB_CHECKS, ZONE, Fairwayd, check, equal, story, tell, wait_until
from lab.kubernetes_mock import Faulty
from lab.nginx import Nginx

WWW, ALL = f"www.{ZONE}", f"all.{ZONE}"
# Each fault has a cluster of its own, so that all last at the same time; the alarm of each names its cause.
CAUSES = {"401": "HTTP 401", "403": "HTTP 403", "500": "HTTP 500", "garbage": "no list of objects", "half": "within an event",
          "silence": "imeout"}
CONFIG = HEAD.replace("datacenters: {", "datacenters: {" + "".join(f"has-{fault}: {{}}, " for fault in CAUSES)) + """
kubernetes:
$clusters
""" + WEB_CHECKS + """
  www.gtm.example.com:
    policy: weighted
    application: web
    ttl: 2s
    endpoints: {west: {kubernetes: ingress/shop/web}, east: {kubernetes: ingress/shop/web}}
  all.gtm.example.com:
    policy: all
    unchecked: true
    ttl: 2s
    endpoints: {""" + ", ".join(f"has-{fault}: {{kubernetes: service/shop/front}}" for fault in CAUSES) + """}
"""


class World:
    def __init__(self, lab: typing.Any) -> None:
        self.addresses = [lab.address(n) for n in (1, 2, 3)]
        port = lab.free_port(*self.addresses)
        for address in self.addresses:
            Nginx(lab, f"web-{address}", address, port).start()
        names = ["west", "east", *(f"has-{fault}" for fault in CAUSES)]
        self.clusters = {name: Faulty(lab.address(40 + n), lab.free_port(lab.address(40 + n)), lab.directory / name)
                         for n, name in enumerate(names)}
        self.west, self.east = self.clusters["west"], self.clusters["east"]
        self.east.has("ingresses", "shop/web", self.addresses[0])
        self.west.has("ingresses", "shop/web", self.addresses[1])
        for number in range(4):
            self.west.has("ingresses", f"shop/other-{number}", "192.0.2.1")
        for number, fault in enumerate(CAUSES):
            self.clusters[f"has-{fault}"].has("services", "shop/front", f"192.0.2.{number}")
        self.fairway = Fairwayd(lab, CONFIG, web_port=port, clusters="\n".join(f"  {name}: {c.yaml}" for name, c in self.clusters.items()))

    def alarms(self) -> dict[str, str]:
        """Those of clusters, and of no service."""
        return {a["datacenter"]: a["text"] for a in self.fairway.status()["alarms"] if (a["id"], a["service"]) == ("kubernetes", "")}

    def says(self, *addresses: str, within: float = 20) -> None:
        """Each answer has one site's."""
        wait_until(f"{WWW} is {addresses}", lambda: {a for _ in range(20) for a in self.fairway.addresses(WWW)} == set(addresses), within)


@story("kubectl gets, lists and watches it", stop=True)
def _(world: World) -> None:
    west = world.west
    ask = ["kubectl", f"--server=https://{west.address}:{west.port}", f"--certificate-authority={west.home}/ca.pem",
           f"--cache-dir={west.home}/cache", "--token=a-token", "-n", "shop"]

    def kubectl(*words: str) -> str:
        return subprocess.run([*ask, *words], capture_output=True, text=True, timeout=30, check=True).stdout
    equal(kubectl("get", "ingress", "web", "-o", "jsonpath={.status.loadBalancer.ingress[0].ip}"), world.addresses[1], "get")
    equal(len(json.loads(kubectl("get", "ingress", "--chunk-size=2", "-o", "json"))["items"]), 5, "a list in pages")
    with subprocess.Popen([*ask, "get", "ingress", "--watch", "-o", "name"], stdout=subprocess.PIPE, text=True) as watch:
        try:
            assert watch.stdout
            for _ in range(5):
                watch.stdout.readline()
            west.has("ingresses", "shop/new", "192.0.2.1")
            check("new" in watch.stdout.readline(), "a watch tells what is new")
        finally:
            watch.kill()


@story("the Python client gets, lists and watches it, and understands its refusals", stop=True)
def _(world: World) -> None:
    sys.path.sort(key=lambda place: place.endswith("integration/kubernetes"))  # kubernetes.py beside this file is not the library
    from kubernetes import client, watch
    east = world.east
    settings = client.Configuration(host=east.url)
    settings.ssl_ca_cert, settings.proxy = str(east.home / "ca.pem"), None
    core, networking = client.CoreV1Api(client.ApiClient(settings)), client.NetworkingV1Api(client.ApiClient(settings))
    equal(networking.read_namespaced_ingress("web", "shop").status.load_balancer.ingress[0].ip, world.addresses[0], "get")
    for name in "abc":
        east.has("services", f"shop/{name}", "192.0.2.1")
    first = core.list_service_for_all_namespaces(limit=2)
    last = core.list_service_for_all_namespaces(limit=2, _continue=first.metadata._continue)
    equal([[s.metadata.name for s in page.items] for page in (first, last)], [["a", "b"], ["c"]], "pages")

    def events() -> typing.Iterator[dict[str, typing.Any]]:
        return watch.Watch().stream(core.list_service_for_all_namespaces, resource_version=last.metadata.resource_version, timeout_seconds=20)
    east.has("services", "shop/d")
    east.has("services", "shop/a", "192.0.2.2")
    east.delete("services", "shop/b")
    equal([(e["type"], e["object"].metadata.name) for _, e in zip(range(3), events())], [("ADDED", "d"), ("MODIFIED", "a"), ("DELETED", "b")], "events")
    for fault, status in {"401": 401, "403": 403, "500": 500, "410": 410, "gone": 410}.items():
        east.fail(fault)
        try:
            check(False, f"{fault}: the client has read {list(events())}")
        except client.ApiException as refusal:
            equal(refusal.status, status, fault)
    east.fail("")


@story("two clusters that have one object of a name are two endpoints", stop=True)
def _(world: World) -> None:
    world.fairway.start()
    world.says(*world.addresses[:2])


@story("401, 403, 500, garbage, half a line and silence change no answer, and the alarm names the cluster and the cause")
def _(world: World) -> None:
    answer = sorted(f"192.0.2.{number}" for number in range(len(CAUSES)))
    wait_until("all are answered", lambda: world.fairway.addresses(ALL) == answer, 20)
    with world.fairway.watch(ALL) as watch:
        for fault in CAUSES:
            world.clusters[f"has-{fault}"].fail(fault)
        for fault, told in CAUSES.items():
            wait_until(f"{fault}: the alarm says {told}", lambda fault=fault, told=told: told in world.alarms().get(f"has-{fault}", ""), 60)
            check(f"in has-{fault}" in world.alarms()[f"has-{fault}"], "the alarm names the cluster")
    equal({tuple(sorted(a.split())) for a in watch.answers()}, {tuple(answer)}, "answers")
    equal(set(world.alarms()), {f"has-{fault}" for fault in CAUSES}, "clusters with an alarm")
    for fault in CAUSES:
        world.clusters[f"has-{fault}"].fail("")
    wait_until("the alarms end", lambda: not world.alarms(), 60)


@story("a history that is too old, as HTTP and as an event, is one new list each, with growing pauses, and loses nothing")
def _(world: World) -> None:
    for fault, address in (("410", world.addresses[2]), ("gone", world.addresses[1])):
        begun = time.monotonic()
        world.west.fail(fault)
        lists = wait_until("three lists", lambda begun=begun: len(world.west.lists(begun)) > 2 and world.west.lists(begun), 40)
        check(lists[2] - lists[1] > 1.5 * (lists[1] - lists[0]), f"lists at {lists}")
        world.west.has("ingresses", "shop/web", address)  # which no watch tells
        world.west.fail("")
        world.says(world.addresses[0], address)


@story("a cluster that suddenly has nothing takes nothing away, until a person says that it is so")
def _(world: World) -> None:
    begun = time.monotonic()
    world.west.forget("ingresses")
    world.west.fail("gone")
    wait_until("a new list", lambda: world.west.lists(begun), 20)
    world.west.fail("")
    wait_until("the alarm", lambda: "fairwayctl kubernetes accept west" in world.alarms().get("west", ""), 30)
    equal(world.fairway.metric("fairway_kubernetes_missing", datacenter="west"), 6, "missing")
    world.says(*world.addresses[:2], within=1)
    world.fairway.ctl("kubernetes", "accept", "west")
    world.says(world.addresses[0], within=5)
    equal(world.alarms(), {}, "alarms")


@story("the last one that is deleted is answered as long as its check passes, with a critical alarm")
def _(world: World) -> None:
    world.east.delete("ingresses", "shop/web")
    wait_until("the alarm", lambda: any(a["id"] == "kubernetes" and a["severity"] == "critical" for a in world.fairway.status()["alarms"]), 10)
    world.says(world.addresses[0], within=1)


tell(World)
