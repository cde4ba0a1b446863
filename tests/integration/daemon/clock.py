#!/usr/bin/env python3
"""A single name server whose clock is wrong: those that it checks tell."""

import time

from world import Fairwayd, check, equal, story, tell, wait_until
from lab import Lab
from lab.web import WebServer

CONFIG = """
dns: {listen: ["$dns"]}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones: {gtm.example.com: {nameservers: {ns1: [$dns_address]}}}
datacenters: {east: {region: us-east}, west: {region: us-west}}
checks: {web: {type: http, port: $port, interval: 1s}}
services:
  www.gtm.example.com:
    policy: weighted
    application: web
    endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}}
"""
TWO_WEEKS = 14 * 86400


class World:
    def __init__(self, lab: Lab) -> None:
        addresses = [lab.address(host) for host in (1, 2)]
        port = lab.free_port(*addresses)
        self.web = [WebServer(address, port) for address in addresses]
        self.fairway = Fairwayd(lab, CONFIG, port=port, east=addresses[0], west=addresses[1]).start()

    def alarm(self) -> tuple[str, str] | None:
        return next(((a["severity"], a["text"]) for a in self.fairway.status()["alarms"] if a["id"] == "clock_wrong"), None)


@story("two weeks ahead of those that are checked: a critical alarm says so, until the clock is right")
def _(world: World) -> None:
    time.sleep(2)
    equal(world.alarm(), None, "the alarm of a clock that is right")
    for web in world.web:
        web.clock_offset = -TWO_WEEKS
    severity, text = wait_until("the alarm", world.alarm, 10)
    equal(severity, "critical", "severity")
    check("14 days ahead" in text, text)
    for web in world.web:
        web.clock_offset = 0
    wait_until("it is over", lambda: world.alarm() is None, 10)


if __name__ == "__main__":
    tell(World)
