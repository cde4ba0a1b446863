#!/usr/bin/env python3
"""Kubernetes from day to day: kubeconfigs as programs write them, objects that replace each other, clusters that come and go.

The API servers are mocks (lab/kubernetes_mock.py), so these stories need nothing that Debian lacks.
"""

from __future__ import annotations

import base64
import json
import shutil
import typing

from world import HEAD, ROOT, ZONE, Fairwayd, Silence, check, equal, story, tell, wait_until
from lab.kubernetes_mock import Faulty
from lab.pki import certificate

EXAMPLES = ROOT / "packaging" / "examples" / "kubernetes"
SHOP, WWW = f"shop.{ZONE}", f"www.{ZONE}"
CONFIG = HEAD.replace("datacenters: {", "datacenters: {north: {}, ") + """
kubernetes:
  east: $east
  $west
  north: {kubeconfig: $north}
  services: [{clusters: [east, west], names: ["*.gtm.example.com"], template: web}]
templates: {web: {policy: all, unchecked: true, ttl: 2s}}
services:
  www.gtm.example.com: {use: web, endpoints: {north: {kubernetes: ingress/shop/web}}}
"""


class World:
    def __init__(self, lab: typing.Any) -> None:
        self.east, self.west, self.north = (Faulty(lab.address(40 + n), lab.free_port(lab.address(40 + n)), lab.directory / name)
                                            for n, name in enumerate(("east", "west", "north")))
        self.north.has("ingresses", "shop/web", "192.0.2.30", "2001:db8::30")
        self.certify("first")
        self.kubeconfig = self.north.home / "kubeconfig"
        self.write_kubeconfig({"server": self.north.url, "certificate-authority": "ca.pem"}, {})
        self.fairway = Fairwayd(lab, CONFIG, east=self.east.yaml, west=f"west: {self.west.yaml}", north=self.kubeconfig).start()

    def certify(self, name: str) -> None:
        home = self.north.home
        certificate(home, name)
        for ending in ("pem", "key"):
            (home / f"{name}.{ending}").replace(home / f"client.{ending}")

    def write_kubeconfig(self, cluster: dict[str, object], user: dict[str, object]) -> None:
        self.kubeconfig.write_text(json.dumps({
            "current-context": "a", "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}], "clusters": [{"name": "a", "cluster": cluster}],
            "users": [{"name": "a", "user": {"client-certificate": "client.pem", "client-key": "client.key", **user}}]}))

    def answers(self, name: str, *addresses: str, kind: str = "A") -> None:
        def found() -> bool:
            try:
                return self.fairway.addresses(name, kind) == sorted(addresses)
            except Silence:  # a service that has just joined is not decided yet
                return False
        wait_until(f"{name} is {addresses}", found, 15)

    def notices(self) -> str:
        return self.fairway.try_ctl("check-config", self.fairway.config).stderr


def joins(cluster: Faulty, place: str, *addresses: str, service: str = SHOP) -> None:
    cluster.has("services", place, *addresses, more={"annotations": {"fairway.io/service": service}})


@story("clusters without gateways are followed, with addresses of both families", stop=True)
def _(world: World) -> None:
    joins(world.east, "shop/old", "192.0.2.10")
    joins(world.west, "shop/old", "192.0.2.20")
    world.answers(WWW, "2001:db8::30", kind="AAAA")
    world.answers(SHOP, "192.0.2.10", "192.0.2.20")


@story("a client certificate that is renewed is shown at the next request")
def _(world: World) -> None:
    world.certify("second")
    world.north.fail("")  # the watches end in order, and their connections stay open
    wait_until("the new certificate", lambda: "second" in world.north.clients, 15)


@story("a kubeconfig may have a name for the certificate, a slash behind the server, broken base64 and keys that are null")
def _(world: World) -> None:
    north = world.north
    certificate(north.home, "localhost")
    north.tls.load_cert_chain(north.home / "localhost.pem", north.home / "localhost.key")
    world.write_kubeconfig({"server": north.url + "/", "tls-server-name": "localhost", "proxy-url": None,
                            "certificate-authority-data": base64.encodebytes((north.home / "ca.pem").read_bytes()).decode()},
                           {"exec": None, "username": "", "client-key-data": ""})
    world.fairway.reload()
    north.has("ingresses", "shop/web", "192.0.2.31")
    world.answers(WWW, "192.0.2.31")
    check(not any("//" in path for _, path in north.asked), "a path has two slashes")


@story("a drain annotation on an object that the file names is reported as ignored, until it is removed")
def _(world: World) -> None:
    world.north.has("ingresses", "shop/web", "192.0.2.31", more={"annotations": {"fairway.io/drain": "true"}})
    wait_until("status reports it", lambda: f"fairway.io/drain is ignored for {WWW}" in world.fairway.ctl("status"), 15, every=0.5)
    world.fairway.reload()
    equal(world.fairway.log().count(f"fairway.io/drain is ignored for {WWW}"), 1, "lines in the log")
    world.answers(WWW, "192.0.2.31")
    world.north.has("ingresses", "shop/web", "192.0.2.31", more={"annotations": {"fairway.io/drain": "false"}})
    wait_until("status no longer reports it", lambda: not world.fairway.status().get("ignored"), 15, every=0.2)


@story("a second object for one service waits until the first is deleted, and then follows it without a gap")
def _(world: World) -> None:
    with world.fairway.watch(SHOP) as watch:
        joins(world.east, "shop/a-pending")
        joins(world.east, "shop/new", "192.0.2.11")
        joins(world.east, "shop/two", "192.0.2.12", service=f'"{SHOP}", {WWW}')
        wait_until("a notice", lambda: "single host name" in world.notices(), 15)
        equal(world.notices().count("already, at service shop/old in east"), 2, "objects that wait")
        world.east.delete("services", "shop/old")
        world.answers(SHOP, "192.0.2.11", "192.0.2.20")
    check(all("192.0.2.10" in a or "192.0.2.11" in a for a in watch.answers()), f"{watch.answers()}")
    check("there is no service shop/old" not in world.fairway.log().lower(), "east was left for a moment")


@story("a cluster that is taken out of the configuration takes only its own endpoints with it")
def _(world: World) -> None:
    world.fairway.configure(CONFIG, west="").reload()
    world.answers(SHOP, "192.0.2.11")


@story("the alarm about a kind of objects ends when no endpoint needs that kind any more")
def _(world: World) -> None:
    world.north.has("services", "shop/web", "192.0.2.32")
    world.north.refused.add("ingresses")
    world.north.fail("")
    wait_until("the alarm", lambda: "kubernetes" in world.fairway.alarms(), 15)
    world.fairway.configure(CONFIG.replace("ingress/", "service/")).reload()
    world.answers(WWW, "192.0.2.32")
    wait_until("the alarm ends", lambda: "kubernetes" not in world.fairway.alarms(), 15)


@story("the example of the guide is loaded, and check-config finds what is wrong with a kubeconfig")
def _(world: World) -> None:
    home = world.east.home
    example = (EXAMPLES / "fairway.yaml").read_text().replace("/etc/fairway", str(home))
    for site in ("east", "west"):
        shutil.copy(home / "token", home / f"{site}.token")
        shutil.copy(home / "ca.pem", home / f"{site}-ca.pem")
    kubeconfig, file = home / "east.kubeconfig", home / "example.yaml"
    file.write_text(example)
    right = (EXAMPLES / "east.kubeconfig").read_text()
    for text, told in {
            right: "",
            right.replace("current-context: east", "current-context: eats"): "there is no context `eats` (did you mean `east`?)",
            right.replace("{tokenFile: east.token}", "{exec: {command: aws}}"): "`exec` is not supported",
            right.replace("east.token", "gone.token"): "gone.token` cannot be read",
            right.replace("https://", "http://"): "must be https://HOST:PORT",
            "": "no `current-context`"}.items():
        kubeconfig.write_text(text)
        kubeconfig.chmod(0o600)
        said = world.fairway.ctl("check-config", file, expect=2 if told else 0)
        check(told.lower() in said.lower(), f"{told!r} is not in\n{said}")
    kubeconfig.unlink()
    check("east.kubeconfig` cannot be read" in world.fairway.ctl("check-config", file, expect=2), "a kubeconfig that is gone")


tell(World)
