#!/usr/bin/env python3
"""A joined service with a database sends no client to the standby while the primary's object is merely unknown."""

from __future__ import annotations

import shutil
import time

from world import HEAD, SHOP, Fairwayd, Silence, check, story, tell, wait_until
from lab import Lab
from lab.kubernetes_mock import Faulty
from lab.web import Request, WebServer

CONFIG = HEAD + """
kubernetes:
  east: $east
  west: $west
  services: [{names: ["*.gtm.example.com"], template: shop}]
templates:
  shop:
    policy: {type: active_passive, order: [east, west]}
    failover: approval
    application: {type: http, port: $port}
    stateful: {type: http, port: $port, interval: 5s, timeout: 4s, max_lag: 10s, facts: {role: {at: /role}, lag: {at: /lag}}}
    endpoints: {east: {stateful: [$primary]}, west: {stateful: [$standby]}}
"""


class World:
    """The server of each datacenter stands for its application and its database."""

    def __init__(self, lab: Lab) -> None:
        self.east, self.west = (Faulty(lab.address(40 + n), lab.free_port(lab.address(40 + n)), lab.directory / name)
                                for n, name in enumerate(("east", "west")))
        self.primary, self.standby = lab.address(1), lab.address(2)
        port = lab.free_port(self.primary, self.standby)
        self.primary_delay = 0.0
        self.servers = [WebServer(self.primary, port, self.respond_as_primary),
                        WebServer(self.standby, port, lambda request: request.reply(200, {"role": "standby", "lag": 0}))]
        self.fairway = Fairwayd(lab, CONFIG, east=self.east.yaml, west=self.west.yaml, port=port, primary=self.primary, standby=self.standby).start()

    def respond_as_primary(self, request: Request) -> None:
        time.sleep(self.primary_delay)
        request.reply(200, {"role": "primary", "lag": 0})

    def answer(self) -> list[str]:
        try:
            found: list[str] = self.fairway.addresses(SHOP)
        except Silence:  # queries are held while the service is undecided
            return []
        check(self.standby not in found, "a client was sent to the standby")
        return found

    def refuses_for(self, seconds: float) -> None:
        wait_until("the service exists", lambda: self.answer() == ["<SERVFAIL>"], 20, every=0.2)
        end = time.monotonic() + seconds
        wait_until("the time has passed", lambda: self.answer() is not None and time.monotonic() >= end, seconds + 5, every=0.2)


def joins(cluster: Faulty, address: str) -> None:
    cluster.has("ingresses", "shop/web", address, more={"annotations": {"fairway.io/service": SHOP}})


@story("deployed beside the standby first, the service is served once it is deployed beside the primary", stop=True)
def _(world: World) -> None:
    joins(world.west, world.standby)
    world.refuses_for(15)  # a standby would be served after 10 s
    joins(world.east, world.primary)
    wait_until("east is served", lambda: world.answer() == [world.primary], 30, every=0.2)


@story("with a new volume, and without the API server beside the primary, a name server does not serve the standby")
def _(world: World) -> None:
    world.fairway.stop()
    shutil.rmtree(world.fairway.state)
    world.east.fail("500")
    world.primary_delay = 2.5  # longer than queries are held
    world.fairway.start(wait=False)
    world.refuses_for(35)  # the cluster is awaited for 30 s


tell(World)
