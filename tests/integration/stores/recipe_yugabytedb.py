#!/usr/bin/env python3
"""The recipe for YugabyteDB against a mock master, whose responses are those of its src/yb/master/master-path-handlers.cc."""

from __future__ import annotations

import json
import time

from recipe_world import RecipeWorld
from world import Lab, story, tell

from lab.web import Request, WebServer

# HandleGetReplicationStatus writes compact JSON.
HEALTHY = b'{"leaderless_tablets":[]}'
TABLET = {"table_uuid": "0" * 32, "tablet_uuid": "1" * 32, "reason": "No valid leader reported for 30 seconds"}
# RedirectToLeader keeps the status 200 if it finds no leader, or cannot fetch the leader's page.
NO_LEADER = b"<h2>Not found (yb/master/master-path-handlers.cc): Unable to locate the leader master</h2>\n"
UNREACHABLE = b'Error retrieving leader master URL: <a href="http://master:7000">http://master:7000</a><br> Error: Network error.<br>'


class World(RecipeWorld):
    name = "master"

    def __init__(self, lab: Lab) -> None:
        self.address, self.page, self.delay = lab.address(1), HEALTHY, 0
        WebServer(self.address, 7000, self.respond)
        self.watch(lab, ["yugabytedb"], ["yugabytedb_master"], [self])

    def respond(self, request: Request) -> None:
        page = self.page
        time.sleep(self.delay)
        request.reply(200, page)


@story("a master fails without a leader, and with few or many leaderless tablets")
def _(world: World) -> None:
    leaderless = [json.dumps({"leaderless_tablets": [TABLET] * count}, separators=(",", ":")).encode() for count in (1, 2000)]
    for page in (NO_LEADER, UNREACHABLE, *leaderless):
        world.page = HEALTHY
        world.passes("yugabytedb_master", world)
        world.page = page
        world.fails("yugabytedb_master", world, "body_mismatch")


@story("a master that needs 3 s to respond passes")
def _(world: World) -> None:
    world.delay, world.page = 3, HEALTHY
    world.passes("yugabytedb_master", world)


tell(World)
