#!/usr/bin/env python3
"""No option is dropped in silence: a dry run changes nothing, and an option that does not apply is refused or warned of."""

from __future__ import annotations

import json
import re

from world import HEAD, SHOP, WWW, WWW_SERVICE, ZONE, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.web import WebServer

TIMING = "interval: 300ms, timeout: 2s, rise: 2, hold_down: 1s"
CONFIG = HEAD + f"""
checks:
  web: {{type: http, port: $port, {TIMING}}}
  db: {{type: exec, command: [$home/role], max_lag: 10s, {TIMING}}}
services:
  {SHOP}:
    policy: {{type: active_passive, follow: primary}}
    failover: approval
    ttl: 1s
    application: web
    stateful: db
    hooks: {{fence: {{exec: [$home/fence]}}, promote: {{exec: [$home/promote]}}, unfence: {{exec: [$home/unfence]}}}}
    endpoints: {{east: {{addresses: [$east]}}, west: {{addresses: [$west]}}}}
""" + WWW_SERVICE + "    tags: [web]\n"
PROGRAMS = {
    "role": """if [ -e primary.$FAIRWAY_DATACENTER ]; then echo '{"role": "primary"}'; else echo '{"role": "standby", "lag": "0s"}'; fi""",
    "fence": "echo fence >> hooks.log\nrm -f primary.$FAIRWAY_FROM",
    "promote": "echo promote >> hooks.log\n[ ! -e fails ] || exit 1\ntouch primary.$FAIRWAY_TO",
    "unfence": "echo unfence >> hooks.log\ntouch primary.$FAIRWAY_FROM"}


class World:
    def __init__(self, lab: Lab) -> None:
        self.addresses = {"east": lab.address(1), "west": lab.address(2)}
        port = lab.free_port(*self.addresses.values())
        for address in self.addresses.values():
            WebServer(address, port)
        self.fairway = Fairwayd(lab, "")
        self.home = self.fairway.home
        for name, text in PROGRAMS.items():
            (self.home / name).write_text(f"#!/bin/sh\ncd {self.home}\n{text}\n")
            (self.home / name).chmod(0o755)
        for name in ("primary.east", "hooks.log", "fails"):
            (self.home / name).touch()
        self.fairway.configure(CONFIG, home=self.home, port=port, **self.addresses).start()
        wait_until("www is healthy", lambda: all(e["fit"] for e in self.fairway.service(WWW)["endpoints"]), 20)
        self.wait_accepted("switch shop --to west --dry-run")

    def wait_accepted(self, line: str) -> None:
        wait_until(f"`{line}` is accepted", lambda: self.fairway.try_ctl(*line.split()).returncode == 0, 20, every=0.2)

    def switch(self) -> tuple[str, str] | None:
        switch = self.fairway.service(SHOP)["switch"]
        return (switch["id"], switch["step"]) if switch else None

    def state(self) -> list[object]:
        """What a command can change."""
        status = self.fairway.status()
        services = [(s["active"], s["last_switch"]) for s in status["services"]]
        return [status["overrides"], status["drill"], services, self.switch(), (self.home / "hooks.log").read_text()]

    def options(self, command: str) -> list[str]:
        return re.findall(r"^  (--[a-z-]+)", self.fairway.ctl(command, "--help"), re.M)


@story("--dry-run changes nothing, with each other option of each command that has it", stop=True)
def _(world: World) -> None:
    fairway = world.fairway
    commands = re.findall(r"^  ([a-z][a-z-]+) ", fairway.ctl("--help"), re.M)
    commands.remove("apply")  # see team_names.py
    options = {command: found for command in commands if "--dry-run" in (found := world.options(command))}
    values = {"--datacenter": "west", "--service": WWW, "--tag": "web", "--reason": "test", "--for": "1h", "--share": "30%",
              "--address": world.addresses["west"], "--over": "10m", "--to": "west"}
    accepted: set[tuple[str, str]] = set()

    def preview(*lines: str) -> None:
        before = world.state()
        for words in map(str.split, lines):
            for option in options[words[0]]:
                added = [] if option in [*words, "--dry-run"] else [option, *values.get(option, "").split()]
                if fairway.try_ctl(*words, *added, "--dry-run").returncode == 0:
                    accepted.add((words[0], option))
                equal(world.state(), before, f"the state after {' '.join(words + added)} --dry-run")

    fairway.ctl("weight", "www", "east=60", "--reason", "test")
    preview("drain --datacenter west", "drain www west", "drain --datacenter west --service www", "weight www east=10", "weight www --reset",
            "switch shop --to west", "failover shop --to west")
    fairway.ctl("weight", "www", "--reset")

    fairway.ctl("switch", "shop", "--to", "west", expect=4)
    switch = fairway.service(SHOP)["switch"]["id"]
    equal((world.home / "hooks.log").read_text().split(), ["fence", "promote"], "the hooks before the failure")
    preview("switch shop --abort", "switch shop --to west", f"approve {switch}", "approve shop")
    (world.home / "fails").unlink()
    fairway.ctl("approve", switch, "--wait")
    equal(fairway.addresses(SHOP), [world.addresses["west"]], "the answer after the approval")

    (world.home / "primary.east").touch()
    world.wait_accepted("failover shop --to east --accept-claim --dry-run")
    preview("failover shop --to east --accept-claim")
    (world.home / "primary.east").unlink()

    # A dry run that is refused for another cause proves nothing, and a new command or option needs a line above.
    refused = {(command, option) for command in options for option in options[command]} - accepted
    equal(refused, {("switch", "--abort"), ("approve", "--datacenter")}, "what was never accepted")  # see approve_datacenter.py


@story("what a command cannot honor is refused before anything is sent")
def _(world: World) -> None:
    world.fairway.socket, socket = world.home / "no-daemon.sock", world.fairway.socket
    try:
        world.fairway.ctl("switch", SHOP, "--abort", expect=3)
        world.fairway.ctl("freeze", "--reason", "--force was a mistake", expect=3)
        for words, named in ((["switch", SHOP, "--abort", "--force", "--dry-run"], "--dry-run"),
                             (["weight", WWW, "--reset", "--over", "1m"], "--over"), (["weight", WWW, "east=1", "--reset"], "WEIGHTS"),
                             (["freeze", SHOP, "--service", WWW, "--reason", "test"], "--service"),
                             (["drain", "--datacenter", "west", "--service", "", "--reason", "test"], "--service"),
                             (["drain", "--datacenter", "west", "--reason", "--dry-run"], "missing"),
                             (["freeze", "--reason", "--dry-run"], "missing"), (["freeze", "--reason", "-h"], "missing"),
                             (["what-if", "--lose", "--wide"], "missing"), (["unfreeze", "--token-file", "--dry-run"], "missing"),
                             (["freeze", "", "--reason", "test"], "empty")):
            said = world.fairway.ctl(*words, expect=2)
            check(named in said, f"the refusal of {words} names {named}: {said}")
    finally:
        world.fairway.socket = socket


@story("a harmless option that does not apply gets a warning, and the command runs")
def _(world: World) -> None:
    key = f"{ZONE} --file {world.home}/zone.key"
    for line, ignored in (("force up www west --reason test --for 1h", ""), ("force off www west --for 1h --this-node", "--for --this-node"),
                          ("maintenance www west --reason test", ""), ("maintenance www west --end --for 1h --force", "--for --force"),
                          (f"freeze www --service {WWW} --reason test", ""), ("unfreeze www", ""),
                          ("drill status west --reason test", "DATACENTER --reason"), ("status www --votes", "NAME"),
                          ("zone --client 192.0.2.1", "--client"), ("latency --reason test", "--reason"),
                          ("check-config other.yaml --keys", "FILE"), (f"explain www --config {world.fairway.config} --type MX", "--type"),
                          (f"key new {key} --port 53", "--port"), (f"key status {key} --algorithm p256 --json", "--algorithm --json"),
                          ("version --token-file token", "--token-file")):
        result = world.fairway.try_ctl(*line.split())
        equal((result.returncode, set(re.findall(r"Warning: (\S+) has no effect", result.stderr))), (0, set(ignored.split())), line)
    equal(world.fairway.status()["overrides"], [], "the overrides")
    for words in (("switch", "www", "--to", "west", "--force"), ("switch", "shop", "--abort", "--to", "west"),
                  ("approve", "no:such", "--dry-run", "--wait"), ("drill", "abort", "--with-hooks"), ("undrain", "west", "--reason", "")):
        check("has no effect" in world.fairway.ctl(*words, expect=1), f"the warning of {words}")


@story("the API refuses a dry run that it cannot honor, and options in the URL")
def _(world: World) -> None:
    drain = {"service": WWW, "datacenter": "west", "reason": "test"}
    measurements = [{"prefix": "192.0.2.0/24", "datacenter": "east", "rtt_ms": 10}]
    for path, body in (("abort", {"service": SHOP, "dry_run": True}), ("reload", {"dry_run": True}),
                       ("latency", {"measurements": measurements, "dry_run": True}), ("drain?dry_run=true", drain), ("drain?dryRun=All", drain)):
        status, text = world.fairway.control("POST", f"/v1/{path}", json.dumps(body))
        equal((status, "dry" in text), (400, True), f"{path}: {text}")
    equal(world.fairway.status()["overrides"], [], "the overrides")
    equal(world.fairway.control("POST", "/v1/drain?pipeline=7", json.dumps(drain))[0], 200, "a parameter that is no option")
    check("force has no effect" in world.fairway.control("POST", "/v1/reload", '{"force": "true"}')[1], "the warning of a reload")


tell(World)
