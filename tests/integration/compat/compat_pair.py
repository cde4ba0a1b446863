#!/usr/bin/env python3
"""Both nodes of a pair start on the state that a release has left (tests/compat/RELEASE/pair).

    compat_pair.py RELEASE

In that state `shop` and `shop-api` share a database that has failed over to west and has lost writes, `ledger` needs approval, `stock`
needs it after a failed fence, and `books` is in east. ns2 was stopped first, so ns1 is the survivor.
"""

import functools
import json
import shutil
import sys

from compat_world import (EAST, NODES, OTHER, RELEASES, SHOP, WEST, copy_configuration, copy_state, enter_namespace, names_answered, wait_for_lost_writes)
from world import WWW, Fairwayd, Lab, equal, needs_namespaces, story, tell, wait_until
from lab.web import Request, WebServer

RELEASE = RELEASES / sys.argv[1]
RECORDED = json.loads((RELEASE / "recorded" / "pair.json").read_text())
ROLES = {"shop": ("standby 4", "primary 4"), "ledger": ("off 0", "standby 3"), "stock": ("off 0", "standby 3"), "books": ("primary 3", "standby 3")}
BOOKS, LATCHED = "books.gtm.example.com", "latched.gtm.example.com"
DOWNTIME_MS = 20_000  # too long for a restart that the peer cannot have noticed


class World:
    """The databases have the roles that pair/role.sh writes to files."""

    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        self.home, self.unreachable = lab.directory, ""  # a site whose databases do not respond
        copy_configuration(RELEASE, self.home)
        shutil.copy(RELEASE / "pair" / "role.sh", self.home)
        WebServer(OTHER, 8099)
        for number, (site, address) in enumerate((("east", EAST), ("west", WEST))):
            for name, roles in ROLES.items():
                (self.home / f"{name}-{site}.role").write_text(roles[number] + "\n")
            for port in range(8080, 8085):
                WebServer(address, port, functools.partial(self.respond, site))
        self.nodes = {}
        for name, address in NODES.items():
            node = self.nodes[name] = Fairwayd(lab, (RELEASE / "pair" / "fairway.yaml").read_text().replace("NODE", name).replace("ADDRESS", address), name=f"fairwayd-{name}")
            node.dns, node.http = (address, 5353), (address, 9553)

    def role(self, name: str, site: str) -> list[str]:
        return (self.home / f"{name}-{site}.role").read_text().split()

    def respond(self, site: str, request: Request) -> None:
        if request.path == "/healthz":
            name = request.headers["Host"].partition(".")[0].partition("-")[0]
            request.reply(503 if name in ROLES and self.role(name, site)[0] == "off" else 200)
            return
        role, epoch = self.role(request.path[1:], site)
        if role != "off" and site != self.unreachable:
            request.reply(200, {"role": role, "epoch": int(epoch), "system": request.path[1:], **({"lag": 0.25} if role == "standby" else {})})

    def start(self, name: str) -> Fairwayd:
        """On the recorded state."""
        node = self.nodes[name]
        shutil.rmtree(node.state, ignore_errors=True)
        copy_state(RELEASE / "pair" / name, node.home, RECORDED["written_ms"][name] + DOWNTIME_MS)
        node.start()
        wait_until(f"{name} has probed", lambda: all(member["last"] for member in node.status()["members"]), 15, every=0.2)
        return node

    def hooks(self, name: str) -> list[str]:
        file = self.home / f"{name}.ran"
        return [line for line in file.read_text().splitlines() if not line.startswith("rejoin")] if file.exists() else []


def wait_for_answers(node: Fairwayd, *names: str) -> None:
    for name in names:
        wait_until(f"{node.name} answers {RECORDED['answers'][name]} for {name}", lambda: names_answered(node, name) == RECORDED["answers"][name], 20, every=0.2)
    wait_for_lost_writes(node, RECORDED["lost_writes"])


@story("without its peer and the other site, each node has its own records, and only the survivor serves its primary", stop=True)
def _(world: World) -> None:
    world.unreachable = "west"
    node = world.start("ns1")
    wait_for_answers(node, WWW, LATCHED, BOOKS)
    node.stop()
    world.unreachable = "east"
    node = world.start("ns2")
    wait_until("ns2 abstains", lambda: "abstains" in node.alarms(), 20, every=0.2)
    wait_for_answers(node, WWW, LATCHED)
    equal(node.addresses(SHOP), ["<SERVFAIL>"], "the answer of a node that abstains")
    node.stop()


@story("together both have the overrides, the primaries, the lost writes and the switches", stop=True)
def _(world: World) -> None:
    world.unreachable = ""
    for node in [world.start(name) for name in NODES]:
        wait_for_answers(node, *RECORDED["answers"])
        equal({o["id"]: o["reason"] for o in node.status()["overrides"]}, RECORDED["overrides"], f"overrides of {node.name}")
        for key in ("active", "followed"):
            equal({name: node.service(name)[key] for name in RECORDED[key]}, RECORDED[key], f"`{key}` of {node.name}")
        for name, switch in RECORDED["switch"].items():
            wait_until(f"{node.name} has the switch {switch}", lambda: switch.items() <= (node.service(name)["switch"] or {}).items(), 20, every=0.2)
    equal([line for name in ROLES for line in world.hooks(name)], [], "hooks that ran without an approval")


@story("the approved switches complete, and the node in their target runs the hooks")
def _(world: World) -> None:
    for name, switch in RECORDED["switch"].items():
        world.nodes["ns1"].ctl("approve", switch["id"])
        wait_until(f"{name} is served from west", lambda: all(node.addresses(name) == [WEST] for node in world.nodes.values()), 20, every=0.2)
        equal(world.hooks(name.partition(".")[0]), ["fence on ns2", "promote on ns2"], f"hooks of {name}")


enter_namespace()
tell(World)
