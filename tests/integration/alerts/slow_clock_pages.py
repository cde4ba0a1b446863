#!/usr/bin/env python3
"""A name server whose clock is behind still pages. Alertmanager takes an alert whose `endsAt` has passed as resolved."""

import pathlib

from world import HEAD, WWW, Fairwayd, Lab, equal, story, tell, wait_until
from lab.alertmanager import SHIPPED, Alertmanager, Pager
from lab.web import WebServer

CONFIG = HEAD + f"""
checks: {{web: {{type: tcp, port: $port, hold_down: 1s, rise: 1}}}}
services: {{{WWW}: {{policy: all, application: web, endpoints: {{east: {{addresses: [$east]}}}}}}}}
alerts: {{alertmanager: ["http://$alertmanager"]}}
"""


class World:
    def __init__(self, lab: Lab) -> None:
        self.pager, self.east = Pager(), lab.address(1)
        self.port = lab.free_port(self.east)
        alertmanager = Alertmanager(lab, "alertmanager", (SHIPPED / "alertmanager.yml").read_text().replace("http://127.0.0.1:9099/", self.pager.url))
        Fairwayd(lab, CONFIG, east=self.east, port=self.port, alertmanager=alertmanager.address).start(wait=False, env={
            "LD_PRELOAD": str(next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))),
            "FAKETIME": "-1h", "FAKETIME_DONT_FAKE_MONOTONIC": "1", "NO_FAKE_STAT": "1"})

    def expect(self, *statuses: str) -> None:
        wait_until(f"the pager has received {statuses}", lambda: len(self.pager.messages) >= len(statuses), 60, every=0.2)
        equal(tuple(message["status"] for message in self.pager.messages), statuses, "the messages")


@story("a service that is down pages from a clock that is an hour behind", stop=True)
def _(world: World) -> None:
    world.expect("firing")


@story("its recovery resolves the page")
def _(world: World) -> None:
    WebServer(world.east, world.port)
    world.expect("firing", "resolved")


tell(World)
