#!/usr/bin/env python3
"""`approve --datacenter` with the failovers of cloned databases, across a restart of the name server."""

import contextlib
import json
import os
import pty
import subprocess
from collections.abc import Callable

from world import HEAD, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.fairwayd import program

WEST = "192.0.2.2"
# The databases have one system identifier and different positions. `books` has two services, `mail` has no working
# application in west once east is lost, and the primary of `wiki` is in west.
POSITIONS = {"shop": 1000, "books": 2000, "mail": 3000, "wiki": 4000}
SERVICES = {"shop": "shop", "books": "books", "books-api": "books", "mail": "mail", "wiki": "wiki"}
SERVICE = """
  {name}.gtm.example.com:
    policy: {{type: active_passive, follow: primary}}
    failover: approval
    application: {{type: exec, command: [./web, {database}]}}
    stateful: {{type: exec, command: [./db, {database}, "{position}"], max_lag: 10s}}
    hooks: {{fence: {{exec: [./fence, {database}]}}, promote: {{exec: [./promote, {database}]}}}}
    endpoints: {{east: {{addresses: [192.0.2.1]}}, west: {{addresses: [192.0.2.2]}}}}"""
CONFIG = HEAD + """
self_doubt: {references: ["tcp://$http"]}
defaults: {check: {interval: 1s, rise: 1, hold_down: 0s}}
services:""" + "".join(SERVICE.format(name=n, database=d, position=POSITIONS[d]) for n, d in SERVICES.items()) + "\n"
LOST = """[ ! -e lost.$FAIRWAY_DATACENTER ] || exec echo '{"outcome": "unreachable"}'\n"""
PROGRAMS = {
    "web": LOST + """[ ! -e broken.$1.$FAIRWAY_DATACENTER ] || exec echo '{"outcome": "fail"}'; echo '{}'""",
    "db": LOST + """if [ -e primary.$1.$FAIRWAY_DATACENTER ]; then role='"primary"'; else role='"standby", "lag": "0s"'; fi
printf '{"role": %s, "system": "7", "position": %s}\\n' "$role" $2""",
    "fence": "echo fence $1 >> hooks; rm -f primary.$1.$FAIRWAY_FROM",
    "promote": "echo promote $1 >> hooks; touch primary.$1.$FAIRWAY_TO"}


class World:
    def __init__(self, lab: Lab) -> None:
        self.fairway = Fairwayd(lab, CONFIG)
        self.home = self.fairway.home
        for name, text in PROGRAMS.items():
            (self.home / name).write_text(f"#!/bin/sh\ncd {self.home}\n{text}\n")
            (self.home / name).chmod(0o755)
        for name in ("primary.shop.east", "primary.books.east", "primary.mail.east", "primary.wiki.west", "hooks"):
            (self.home / name).touch()
        self.fairway.start()

    def requests(self) -> dict[str, str]:
        """The IDs of the switches that need approval, by the first label of their service."""
        switches = {s["name"].split(".")[0]: s["switch"] for s in self.fairway.status()["services"]}
        return {name: s["id"] for name, s in switches.items() if s and s["step"] == "awaiting approval"}

    def served_from_west(self) -> set[str]:
        return {name for name in SERVICES if self.fairway.addresses(f"{name}.gtm.example.com") == [WEST]}

    def hooks(self) -> list[str]:
        return sorted((self.home / "hooks").read_text().splitlines())

    def approve_east(self, *options: str, expect: int = 0) -> str:
        return str(self.fairway.ctl("approve", "--datacenter", "east", *options, expect=expect))

    def approve_on_terminal(self, answer: Callable[[str], str]) -> tuple[int, str]:
        """`answer` gets what was printed up to the question. Returns the exit status and what was printed afterwards."""
        ours, theirs = pty.openpty()
        with subprocess.Popen([program("fairwayctl"), "--socket", self.fairway.socket, "approve", "--datacenter", "east", "--wait"],
                              stdin=theirs, stdout=theirs, stderr=theirs, start_new_session=True) as asked:
            os.close(theirs)
            said = b""
            while not said.endswith(b"(yes or no) "):
                said += os.read(ours, 4096)
            os.write(ours, answer(said.decode()).encode() + b"\n")
            said = b""
            with contextlib.suppress(OSError):  # The end of the program closes the terminal.
                while more := os.read(ours, 4096):
                    said += more
        os.close(ours)
        return asked.returncode, said.decode()


@story("each clone requests approval when east is lost, and still does after a restart", stop=True)
def _(world: World) -> None:
    wait_until("the clones are told apart", lambda: all(
        "mail" not in (r := world.fairway.try_ctl("switch", name, "--to", "west", "--dry-run")).stdout and r.returncode == 0
        for name in ("shop", "books")), 30, every=0.5)
    check("No failover from east" in world.approve_east("--yes", expect=1), "nothing is pending")
    (world.home / "lost.east").touch()
    wait_until("all need approval", lambda: {"shop", "mail"} < set(world.requests()), 30, every=0.2)
    (world.home / "broken.mail.west").touch()
    world.fairway.stop()
    world.fairway.start()
    wait_until("the application of mail fails in west", lambda: world.fairway.endpoint("mail.gtm.example.com", "west")["application"] == "unready", 20)
    check({"shop", "mail"} < set(world.requests()), str(world.requests()))


@story("it approves nothing for another datacenter, with a risk option, with an ID, or without confirmation")
def _(world: World) -> None:
    check("did you mean `east`" in world.fairway.ctl("approve", "--datacenter", "eats", "--yes", expect=2), "a typing error")
    world.fairway.ctl("approve", "--datacenter", "", "--yes", expect=2)
    world.fairway.ctl("approve", "--datacenter", "west", "--yes", expect=1)
    for option in ("--accept-two-primaries", "--accept-unknown", "--accept-unhealthy", "--without-cluster", world.requests()["shop"]):
        world.approve_east("--yes", option, expect=2)
    check("add --yes" in world.approve_east(expect=2), "no terminal")
    equal(world.hooks(), [], "hooks")


@story("a dry run lists the possible loss of each")
def _(world: World) -> None:
    requests = world.requests().values()
    listed = world.approve_east("--dry-run").split("If you approve ")[1:]
    equal([text.split(":\n")[0] for text in listed], sorted(requests), "the listed switches")
    check(all("The replication lag of 192.0.2.2 is unknown" in text for text in listed), str(listed))
    equal(len(json.loads(world.fairway.ctl("--json", "approve", "--datacenter", "east", "--dry-run"))["results"]), len(requests), "results")
    equal(world.hooks(), [], "hooks")


@story("on a terminal it asks after the list, and no means no")
def _(world: World) -> None:
    def decline(listed: str) -> str:
        equal(listed.count("If you approve"), len(world.requests()), "the listed switches")
        return "no"

    equal(world.approve_on_terminal(decline)[0], 1, "status")
    equal(world.hooks(), [], "hooks")


@story("it skips a failover that was approved meanwhile, and leaves one that needs a further risk to be accepted", stop=True)
def _(world: World) -> None:
    shop, mail = world.requests()["shop"], world.requests()["mail"]

    def approve_shop_first(_listed: str) -> str:
        world.fairway.ctl("approve", shop)
        return "yes"

    status, said = world.approve_on_terminal(approve_shop_first)
    equal(status, 1, "status")
    check(f"fairwayctl approve {mail} --accept-unhealthy" in said and said.count("was not approved") == 1, said)
    check(f"{shop} no longer needs approval" in said, said)
    wait_until("they are served from west", lambda: world.served_from_west() == set(SERVICES) - {"mail"}, 20)
    equal(world.hooks(), ["fence books", "fence shop", "promote books", "promote shop"], "hooks")
    equal(world.requests(), {"mail": mail}, "requests")


@story("the exit status is 0 if all were approved")
def _(world: World) -> None:
    (world.home / "broken.mail.west").unlink()
    wait_until("the application of mail passes in west", lambda: world.fairway.endpoint("mail.gtm.example.com", "west")["application"] == "ready", 20)
    result = json.loads(world.fairway.ctl("--json", "approve", "--datacenter", "east", "--yes", "--wait", "--reason", "east is lost"))
    equal((result["accepted"], len(result["results"])), (True, 1), "the result")
    equal(world.served_from_west(), set(SERVICES), "served from west")


tell(World)
