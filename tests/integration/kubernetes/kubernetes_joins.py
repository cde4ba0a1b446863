#!/usr/bin/env python3
"""Objects of a Kubernetes cluster that have joined services: how they are drained, and how they leave."""

from __future__ import annotations

import typing

from world import HEAD, WEB_CHECKS, ZONE, Fairwayd, equal, story, tell, wait_until
from lab.kubernetes import ApiServer
from lab.nginx import Nginx

ALONE, BOTH, LATE = f"alone.{ZONE}", f"both.{ZONE}", f"late.{ZONE}"
CONFIG = HEAD + """
kubernetes:
  west: {kubeconfig: $kubeconfig}
  services: [{names: ["*.gtm.example.com"], template: web}]
templates: {web: {policy: all, application: web, ttl: 2s}}
""" + WEB_CHECKS + """
  both.gtm.example.com:
    use: web
    kubernetes: join
    endpoints: {east: {addresses: [$east]}}
"""


class World:
    def __init__(self, lab: typing.Any) -> None:
        self.east, self.west, self.other = (lab.address(n) for n in (1, 2, 3))
        port = lab.free_port(self.east, self.west, self.other)
        self.webs = {address: Nginx(lab, f"web-{address}", address, port) for address in (self.east, self.west, self.other)}
        for web in self.webs.values():
            web.start()
        self.cluster = ApiServer(lab, "west", 40).start()
        self.joins("shop/both", BOTH, self.west)
        self.joins("shop/alone", ALONE, self.other)
        self.fairway = Fairwayd(lab, CONFIG, east=self.east, web_port=port, kubeconfig=self.cluster.kubeconfig)
        self.fairway.start()

    def joins(self, place: str, service: str, address: str) -> None:
        self.cluster.create("service", place, {"fairway.io/service": service})
        self.cluster.status("service", place, address)

    def annotate(self, place: str, *words: str) -> None:
        space, name = place.split("/")
        self.cluster.kubectl("annotate", "service", name, "-n", space, "--overwrite", *words)

    def answers(self, name: str, *addresses: str, within: float = 20) -> None:
        wait_until(f"{name} is {addresses}", lambda: self.fairway.addresses(name) == sorted(addresses), within)

    def alarm(self, identifier: str) -> str:
        return next((a["text"] for a in self.fairway.status()["alarms"] if a["id"] == identifier), "")


@story("an annotation takes an object out of the answers, and back", stop=True)
def _(world: World) -> None:
    world.answers(BOTH, world.east, world.west)
    world.answers(ALONE, world.other)
    world.annotate("shop/both", "fairway.io/drain=true")
    world.answers(BOTH, world.east, within=5)
    world.annotate("shop/both", "fairway.io/drain-")
    world.answers(BOTH, world.east, world.west, within=5)


@story("an object that is deleted leaves a service that has another endpoint at once")
def _(world: World) -> None:
    world.cluster.delete("service", "shop/both")
    world.answers(BOTH, world.east, within=5)
    wait_until("it is no endpoint", lambda: "west" not in str(world.fairway.service(BOTH)["endpoints"]), 20)


@story("the address of a deleted object is answered while nothing else is there and its check passes")
def _(world: World) -> None:
    world.cluster.delete("service", "shop/alone")
    wait_until("an alarm", lambda: "kubernetes" in world.fairway.alarms(ALONE), 10)
    equal(world.fairway.addresses(ALONE), [world.other], "answer")
    world.webs[world.other].kill()
    wait_until("the service is gone", lambda: world.fairway.addresses(ALONE) == ["<NXDOMAIN>"], 30)


@story("an object joins the configuration in force, whatever is on disk")
def _(world: World) -> None:
    world.fairway.config.write_text("services: [half of an edit")
    world.joins("shop/late", LATE, world.west)
    world.answers(LATE, world.west)
    equal(world.alarm("kubernetes_joins"), "", "alarm")


@story("an operator confirms a deletion, and the name and its alarm go")
def _(world: World) -> None:
    world.cluster.delete("service", "shop/late")
    wait_until("an alarm", lambda: "kubernetes accept west" in world.alarm("kubernetes"), 10)
    equal(world.fairway.addresses(LATE), [world.west], "answer")
    world.fairway.ctl("kubernetes", "accept", "west")
    world.answers(LATE, "<NXDOMAIN>")
    wait_until("no alarm", lambda: not world.alarm("kubernetes") and not world.alarm("kubernetes_joins"), 10)


tell(World)
