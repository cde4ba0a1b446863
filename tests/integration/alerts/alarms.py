#!/usr/bin/env python3
"""The beginning and the end of an alarm reach the webhook, the history and the log once."""

import datetime
import json
from typing import Any

from world import Fairwayd, check, equal, story, tell, wait_until
from lab import Lab
from lab.pki import issue
from lab.web import Request, WebServer

CONFIG = """
dns: {listen: ["$dns"]}
http: {listen: "$http"}
control: {socket: "$socket", listen: ["$remote"], tls: {cert: own.pem, key: own.key}, tokens: control.tokens}
state: {directory: "$state"}
alerts: {webhooks: ["http://$east:$port/hook"]}
zones: {gtm.example.com: {nameservers: {ns1: [$dns_address]}}}
datacenters: {east: {region: us-east}, west: {region: us-west}}
checks: {web: {type: http, port: $port, interval: 1s}}
$rules
services:
  www.gtm.example.com:
    policy: weighted
    application: web
    endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}}
"""
CLEARED = ("alarm-cleared", "info")


class World:
    def __init__(self, lab: Lab) -> None:
        east, west = lab.address(1), lab.address(2)
        port = lab.free_port(east, west)
        self.transitions: list[dict[str, Any]] = []
        self.servers = [WebServer(address, port, self.respond) for address in (east, west)]
        self.fairway = Fairwayd(lab, CONFIG, port=port, east=east, west=west, rules="", remote=f"127.0.0.1:{lab.free_port('127.0.0.1')}")
        tokens = self.fairway.home / "control.tokens"
        tokens.touch(mode=0o600)
        tokens.write_text("ann ann-0123456789abcdef0123\n")
        self.certificate(days=90)
        self.fairway.start()

    def certificate(self, days: int) -> None:
        issue(self.fairway.home, "own", subject="/CN=localhost", by=None, days=days)

    def respond(self, request: Request) -> None:
        """The probed web servers are the webhook's receiver as well."""
        if request.command == "POST":
            self.transitions += json.loads(request.body)["transitions"]
        request.reply()

    def posted(self, alarm: str) -> list[tuple[str, str]]:
        return [(t["change"], t["severity"]) for t in self.transitions if t["subject"] == alarm]

    def history(self, alarm: str) -> list[tuple[str, str]]:
        entries = json.loads(self.fairway.ctl("--json", "history", "--kind", "transition", "--limit", "1000"))["entries"]
        return [(e["what"], e["record"]["severity"]) for e in reversed(entries) if e["record"]["subject"] == alarm]

    def expect(self, alarm: str, *transitions: tuple[str, str]) -> None:
        """Waits without reading the status, which would make the daemon review its alarms."""
        for name, read in (("the webhook", self.posted), ("the history", self.history)):
            wait_until(f"{name} has {transitions} of {alarm}", lambda: len(read(alarm)) >= len(transitions), 20, every=0.2)
            equal(read(alarm), list(transitions), f"{alarm} in {name}")


@story("state_gone: the log has its released message and no second line")
def _(world: World) -> None:
    file = world.fairway.state / "state.db"
    aside = file.rename(file.with_name("aside"))
    world.expect("state_gone", ("alarm-raised", "critical"))
    aside.rename(file)
    world.expect("state_gone", ("alarm-raised", "critical"), CLEARED)
    wait_until("the end is logged", lambda: "msg=alarm-cleared" in world.fairway.log(), 10)
    equal([world.fairway.log().count(f"msg={message} ") for message in ("state-gone", "alarm-raised")], [1, 0], "lines in the log")


@story("clock_wrong and remote_certificate: neither a reload, an upgrade nor a restart reports them again")
def _(world: World) -> None:
    fairway = world.fairway
    raised = {"clock_wrong": ("alarm-raised", "critical"), "remote_certificate": ("alarm-raised", "warning")}
    for server in world.servers:
        server.clock_offset = -14 * 86400
    world.certificate(days=3)
    fairway.reload()
    for alarm, transition in raised.items():
        world.expect(alarm, transition)
        wait_until(f"{alarm} is logged", lambda: f"subject={alarm} " in fairway.log(), 10)
    for step in (fairway.reload, fairway.upgrade, lambda: (fairway.stop(), fairway.start())):
        step()
        wait_until("both alarms are shown", lambda: raised.keys() <= set(fairway.alarms()), 20, every=0.2)
    for server in world.servers:
        server.clock_offset = 0
    world.certificate(days=90)
    fairway.reload()
    for alarm, transition in raised.items():
        world.expect(alarm, transition, CLEARED)


@story("an alarm that begins without any transition, such as a hold window, is found by the periodic review")
def _(world: World) -> None:
    now = datetime.datetime.now(datetime.timezone.utc)
    window = "-".join((now + datetime.timedelta(hours=offset)).strftime("%a %H:%M") for offset in (-1, 1))
    world.fairway.configure(CONFIG, rules=f"rules: {{hold_windows: [{{when: '{window}'}}]}}").reload()
    world.expect("hold_window", ("alarm-raised", "info"))
    world.fairway.configure(CONFIG, rules="").reload()
    world.expect("hold_window", ("alarm-raised", "info"), CLEARED)
    check("hold_window" not in world.fairway.alarms(), "the status agrees")


@story("the status of a frozen service states the fault of its site once, and what the freeze does")
def _(world: World) -> None:
    fairway = world.fairway
    fairway.ctl("freeze", "--reason", "audit")
    world.servers[1].stop()
    wait_until("west is unhealthy", lambda: "endpoint_unfit" in fairway.alarms(), 20, every=0.2)
    status = fairway.ctl("status", "www")
    for words in ("connection refused", "A freeze keeps the traffic there"):
        equal(" ".join(status.split()).count(words), 1, f"{words!r} in:\n{status}")


@story("the overview quotes a freeze before it offers to end it")
def _(world: World) -> None:
    status = " ".join(world.fairway.ctl("status").split())
    check("(audit" in status[:status.index("fairwayctl unfreeze")], status)


if __name__ == "__main__":
    tell(World)
