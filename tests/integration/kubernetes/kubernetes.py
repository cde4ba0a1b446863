#!/usr/bin/env python3
"""Addresses from Kubernetes, followed in a real API server: its list, its watch, its tokens and its rights.

East is configured by its address. West is what an ingress, a service or a gateway of its cluster says. The test writes their
status in place of the load balancer's controller.
"""

from __future__ import annotations

import typing

from world import HEAD, ROOT, WEB_CHECKS, ZONE, Fairwayd, check, equal, story, tell, wait_until
from lab.kubernetes import ApiServer
from lab.nginx import Nginx

EXAMPLES = ROOT / "packaging" / "examples" / "kubernetes"
WWW, API, MAIL = f"www.{ZONE}", f"api.{ZONE}", f"mail.{ZONE}"
SERVICE = """
  {name}.gtm.example.com:
    policy: {{type: active_passive, order: [west, east]}}
    application: web
    ttl: 2s
    endpoints: {{west: {{kubernetes: {what}}}, east: {{addresses: [$east]}}}}
"""
RULES = """
kubernetes:
  west: {kubeconfig: $kubeconfig}
  services: [{namespaces: [shop], names: ["*.gtm.example.com"], template: web}]
templates: {web: {policy: weighted, application: web, ttl: 2s}}
"""
CONFIG = HEAD + RULES + WEB_CHECKS + "".join(
    SERVICE.format(name=name, what=what)
    for name, what in {"www": "ingress/shop/web", "api": "service/shop/api", "mail": "gateway/mail/front"}.items())


class World:
    def __init__(self, lab: typing.Any) -> None:
        self.east, self.west = lab.address(1), [lab.address(n) for n in (2, 3, 4)]
        port = lab.free_port(self.east, *self.west)
        for address in (self.east, *self.west):
            Nginx(lab, f"web-{address}", address, port).start()
        self.cluster = ApiServer(lab, "west", 40).start()
        self.cluster.allow_gateways()
        self.cluster.kubectl("apply", "-f", EXAMPLES / "reader.yaml")
        self.cluster.has("ingress", "shop/web", self.west[0])
        self.cluster.has("service", "shop/api", self.west[1])
        self.cluster.has("gateway", "mail/front", self.west[2])
        self.token = self.cluster.home / "fairway.token"
        self.new_token()
        self.fairway = Fairwayd(lab, CONFIG, east=self.east, web_port=port,
                                kubeconfig=self.cluster.write_kubeconfig("fairway.kubeconfig", token_file="fairway.token"))
        self.fairway.start()

    def new_token(self) -> None:
        self.token.write_text(self.cluster.token("fairway", "fairway"))
        self.token.chmod(0o600)

    def answers(self, name: str, *addresses: str, within: float = 20) -> None:
        wait_until(f"{name} is {addresses}", lambda: self.fairway.addresses(name) == sorted(addresses), within)

    def alarm(self) -> str:
        """That of the cluster, and of no service."""
        return next((a["text"] for a in self.fairway.status()["alarms"] if a["id"] == "kubernetes" and not a["service"]), "")


@story("what an ingress, a service and a gateway say is answered, with no more rights than the guide gives", stop=True)
def _(world: World) -> None:
    for name, address in zip((WWW, API, MAIL), world.west):
        world.answers(name, address)
    equal(world.alarm(), "", "alarm")


@story("status, explain, the page and the metrics say where an address comes from")
def _(world: World) -> None:
    source = "ingress shop/web in west"
    equal(world.fairway.endpoint(WWW, "west")["source"], source, "source")
    for text in (world.fairway.ctl("status", WWW, "--wide"), world.fairway.ctl("explain", WWW, "--client", "192.0.2.1"), world.fairway.get(f"/service/{WWW}")):
        check(source in text, f"{source} is not in\n{text}")
    equal(world.fairway.metric("fairway_kubernetes_watched", datacenter="west"), 1, "watched")


@story("an ingress that moves is answered, and never without an address")
def _(world: World) -> None:
    with world.fairway.watch(WWW) as watch:
        for address in (world.west[1], world.west[2], world.west[0]):
            watch.until(lambda answer: address in answer.split(), 10, since=world.cluster.status("ingress", "shop/web", address))
            watch.until(address, 10)  # the old one goes a second later
    check(set(watch.answers()) <= {*world.west, *(f"{a} {b}" for a in world.west for b in world.west)}, f"{watch.answers()}")


@story("a cluster that is gone changes no answer, nor does a restart meanwhile; an alarm names it and the cause")
def _(world: World) -> None:
    with world.fairway.watch(WWW, API, MAIL) as watch:
        world.cluster.process.kill()
        wait_until("the alarm", world.alarm, 50)
        check("west" in world.alarm() and "connect" in world.alarm(), world.alarm())
        equal(world.fairway.metric("fairway_kubernetes_watched", datacenter="west"), 0, "watched")
    for name in (WWW, API, MAIL):
        equal(len(watch.answers(name)), 1, f"answers of {name}")
    world.fairway.kill()
    world.fairway.start()
    for name, address in zip((WWW, API, MAIL), world.west):
        world.answers(name, address, within=5)


@story("a token that ends is an alarm, and a new one in its file is used without a reload")
def _(world: World) -> None:
    world.cluster.start()
    wait_until("the cluster is watched again", lambda: not world.alarm(), 40)
    world.cluster.kubectl("delete", "serviceaccount", "fairway", "-n", "fairway")  # and with it its tokens
    world.cluster.process.kill()
    world.cluster.start()
    wait_until("the alarm says 401", lambda: "401" in world.alarm(), 40)
    world.answers(WWW, world.west[0], within=0)
    world.cluster.kubectl("apply", "-f", EXAMPLES / "reader.yaml")
    world.new_token()
    wait_until("the new token is used", lambda: not world.alarm(), 40)
    world.cluster.status("ingress", "shop/web", world.west[1])
    world.answers(WWW, world.west[1], within=3)


@story("an object that is deleted is left for another site, and returns with it")
def _(world: World) -> None:
    world.cluster.delete("ingress", "shop/web")
    world.answers(WWW, world.east, within=5)
    check("kubernetes" in world.fairway.alarms(WWW), "an alarm")
    world.cluster.has("ingress", "shop/web", world.west[0])
    wait_until("west is fit again", lambda: world.fairway.endpoint(WWW, "west")["fit"], 60)


@story("objects that are suddenly missing in a list stay until a person confirms that they are deleted")
def _(world: World) -> None:
    world.fairway.stop()
    world.cluster.delete("service", "shop/api")
    world.fairway.start()
    wait_until("the alarm", lambda: "kubernetes accept west" in world.alarm(), 20)
    world.answers(API, world.west[1], within=5)
    check("shop/api" in world.fairway.ctl("kubernetes", "accept", "west"), "what was accepted")
    world.answers(API, world.east, within=5)
    equal(world.alarm(), "", "alarm")
    world.fairway.ctl("kubernetes", "accept", "west", expect=1)
    world.fairway.ctl("kubernetes", "accept", "east", expect=1)


@story("an annotated object joins a service that the rules allow, and no other, also after a restart without the cluster")
def _(world: World) -> None:
    new, other = f"new.{ZONE}", f"other.{ZONE}"
    for place, name in {"shop/new": new, "mail/other": other}.items():
        world.cluster.create("service", place, {"fairway.io/service": name})
        world.cluster.status("service", place, world.west[2])
    world.answers(new, world.west[2])
    equal(world.fairway.addresses(other), ["<NXDOMAIN>"], "a namespace without a rule")
    world.fairway.wait_stored(new, "west", [world.west[2]])
    wait_until("the join is stored", lambda: new in (world.fairway.state / "kubernetes.yaml").read_text(), 20)
    world.cluster.process.kill()
    world.fairway.kill()
    world.fairway.start()
    world.answers(new, world.west[2], within=5)  # although nobody says who has joined
    world.cluster.start()
    world.cluster.create("service", "shop/new", {"fairway.io/service": f"newer.{ZONE}"})
    world.answers(f"newer.{ZONE}", world.west[2], within=40)
    equal(world.fairway.addresses(new), ["<NXDOMAIN>"], "the name before")


@story("the API server takes the guide's deployment of ExternalDNS")
def _(world: World) -> None:
    world.cluster.kubectl("create", "namespace", "external-dns")
    world.cluster.kubectl("apply", "-f", EXAMPLES / "external-dns.yaml")


tell(World)
