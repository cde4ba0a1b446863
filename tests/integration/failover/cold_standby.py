#!/usr/bin/env python3
"""A site that has only backups: its application is down until a hook has restored one, and that hook reports its progress."""

from __future__ import annotations

import re
import time

from world import HEAD, SHOP, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.web import Request, WebServer

TIMING = "interval: 300ms, timeout: 2s, rise: 2"
CONFIG = HEAD + f"""
checks:
  web: {{type: http, port: $port, hold_down: 10m, {TIMING}}}
  data: {{type: exec, command: [$home/data], max_lag: 26h, hold_down: 1s, {TIMING}}}
  archive: {{type: exec, command: [$home/archive], max_lag: 1h, hold_down: 1s, {TIMING}}}
services:
  {SHOP}:
    policy: {{type: active_passive, follow: primary}}
    standby: {{mode: backup, start_timeout: $start_timeout}}
    no_primary_hold: 5s
    application: web
    stateful: {{all: [data, {{check: archive, required: false}}]}}
    hooks: {{fence: {{exec: [$home/fence]}}, promote: {{exec: [$home/promote], timeout: 2m}}}}
    endpoints: {{east: {{addresses: [$east]}}, west: {{addresses: [$west]}}}}
"""
PROGRAMS = {
    "data": """[ ! -e dead.$FAIRWAY_DATACENTER ] || exit 1
if [ -e primary.$FAIRWAY_DATACENTER ]; then echo '{"role": "primary"}'; else echo '{"role": "standby", "lag": "3h"}'; fi""",
    "archive": "cat archive.json",
    "fence": "rm -f primary.$FAIRWAY_FROM serves.$FAIRWAY_FROM",
    "promote": """seq -f 'FAIRWAY_PROGRESS=restored %g of 800 files (50%%)' 400
while [ -e slow ]; do sleep 0.1; done
if [ -e full ]; then echo 'the disk is full'; seq -f 'FAIRWAY_PROGRESS=removed %g files' 400; exit 1; fi
touch primary.$FAIRWAY_TO"""}


class World:
    def __init__(self, lab: Lab) -> None:
        self.addresses = {"east": lab.address(1), "west": lab.address(2)}
        port = lab.free_port(*self.addresses.values())
        self.fairway = Fairwayd(lab, "")
        self.home = self.fairway.home
        for name, text in PROGRAMS.items():
            (self.home / name).write_text(f"#!/bin/sh\ncd {self.home}\n{text}\n")
            (self.home / name).chmod(0o755)
        self.archive('{"lag": "5m"}')
        self.touch("primary.east", "serves.east")
        for site, address in self.addresses.items():
            self.serve(site, address, port)
        self.fairway.configure(CONFIG, home=self.home, port=port, start_timeout="2m", **self.addresses)
        self.fairway.start()

    def serve(self, site: str, address: str, port: int) -> None:
        def respond(request: Request) -> None:
            request.reply(200 if (self.home / f"serves.{site}").exists() else 503)
        WebServer(address, port, respond)

    def touch(self, *names: str) -> None:
        for name in names:
            (self.home / name).touch()

    def archive(self, report: str) -> None:
        (self.home / "archive.new").write_text(report)
        (self.home / "archive.new").replace(self.home / "archive.json")

    def answers(self, site: str) -> bool:
        return bool(self.fairway.addresses(SHOP) == [self.addresses[site]])

    def shows(self, words: str, *arguments: str) -> bool:
        return words in " ".join(self.fairway.try_ctl("status", *arguments).stdout.split())

    def alarm(self, name: str) -> str:
        return "".join(a["text"] for a in self.fairway.status()["alarms"] if a["id"] == name)

    def waiting_switch(self) -> dict[str, str] | None:
        switch = self.fairway.service(SHOP)["switch"]
        return switch if switch and switch["step"] == "awaiting approval" else None


@story("a cold standby raises no alarm, and each check has its lag and its limit as a metric", stop=True)
def _(world: World) -> None:
    wait_until("west is cold and down", lambda: (e := world.fairway.endpoint(SHOP, "west"))["cold"] and e["application"] == "unready", 20)
    check(world.answers("east"), "east is answered")
    equal(world.fairway.alarms(), [], "the alarms")
    equal([world.fairway.metric(f"fairway_check_{name}_seconds", datacenter="west", check=of)
           for of in ("data", "archive") for name in ("lag", "max_lag")], [3 * 3600, 26 * 3600, 300, 3600], "the metrics")


@story("an optional check reports data that are too old, and its missing result is not blamed on this machine")
def _(world: World) -> None:
    world.archive('{"lag": "2h"}')
    wait_until("the alarm", lambda: "2h old" in world.alarm("lag_exceeded"), 20, every=0.1)
    world.archive('{"outcome": "unknown", "detail": "the login was rejected"}')
    text = wait_until("the alarm", lambda: world.alarm("own_fault"), 20, every=0.1)
    check("the login was rejected" in text and "this machine" not in text, text)
    world.archive('{"lag": "5m"}')
    wait_until("no alarm", lambda: not world.fairway.alarms(), 20, every=0.1)


@story("a restore needs approval with the age of the backup, and status shows its progress", stop=True)
def _(world: World) -> None:
    (world.home / "serves.east").unlink()
    world.touch("dead.east", "slow", "full")
    switch = wait_until("an approval is needed", world.waiting_switch, 30, every=0.1)
    check("newest backup in west is 3h" in " ".join(world.fairway.ctl("approve", switch["id"], "--dry-run").split()), "the data loss")
    world.fairway.ctl("approve", switch["id"])
    wait_until("the progress", lambda: world.shows("restored 400 of 800 files"), 30, every=0.2)
    check(world.shows("restored 400 of 800 files", SHOP), "the status of the service has the progress")
    check("restored" not in world.fairway.get("/v1/status").replace("restored:", ""), "strangers see no output of a hook")
    for path in ("/", f"/service/{SHOP}"):
        wait_until(f"{path} has the percentage", lambda: re.search(r"The promote hook, running since .*?: 50%", world.fairway.get(path)), 10, every=0.2)
        check("800 files" not in world.fairway.get(path), "the status page has the output of a hook")
    (world.home / "slow").unlink()
    switch = wait_until("the hook has failed", world.waiting_switch, 30, every=0.1)
    equal((switch["failure"], switch["progress_text"]), ("the promote hook failed: exit status 1: the disk is full", ""), "the switch")
    (world.home / "full").unlink()
    world.fairway.ctl("approve", switch["id"])


@story("the answer waits for the application, also across a restart, and not for its hold-down", stop=True)
def _(world: World) -> None:
    wait_until("west starts", lambda: world.alarm("not_started"), 30, every=0.1)
    world.fairway.stop()
    world.fairway.start()
    until = time.monotonic() + 1
    while time.monotonic() < until:
        check(world.answers("east"), "the answer stays")
        time.sleep(0.1)
    world.touch("serves.west")
    wait_until("west is answered", lambda: world.answers("west"), 20, every=0.1)


@story("a switchover leads back without an approval, and fails if the application does not start")
def _(world: World) -> None:
    (world.home / "dead.east").unlink()
    world.fairway.configure(CONFIG, start_timeout="2s")
    world.fairway.reload()
    wait_until("east is a cold standby", lambda: not world.fairway.alarms(), 30, every=0.1)
    told = " ".join(world.fairway.ctl("failback", SHOP, expect=1).split())
    check("has not started within 2s" in told, told)
    equal([a["severity"] for a in world.fairway.status()["alarms"] if a["id"] == "not_started"], ["critical"], "the alarm")
    world.touch("serves.east")
    wait_until("no alarm", lambda: not world.fairway.alarms() and world.answers("east"), 30, every=0.1)


tell(World)
