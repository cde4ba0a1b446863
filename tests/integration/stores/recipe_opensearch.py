#!/usr/bin/env python3
"""The OpenSearch recipe against a cluster manager and a data node.

The Elasticsearch recipe runs beside it. That tests its pattern, but not Elasticsearch.
"""

import time

from recipe_world import RecipeWorld
from world import Lab, equal, story, tell, wait_until
from lab.opensearch import WATERMARKS, OpenSearch

CHECKS = ("opensearch_writable", "elasticsearch_writable")
HEALTH_CHECKS = ("opensearch", "elasticsearch")


class World(RecipeWorld):
    def __init__(self, lab: Lab) -> None:
        self.manager, self.data = self.nodes = [OpenSearch(lab, name, lab.address(n), lab.address(1))
                                                for n, name in enumerate(("manager", "data"), 1)]
        for node in self.nodes:
            node.start()
        self.becomes("green", self.data)
        self.watch(lab, HEALTH_CHECKS, CHECKS + HEALTH_CHECKS, self.nodes, "type: http")

    def becomes(self, health: str, node: OpenSearch) -> None:
        wait_until(f"{node.name} reports {health}", lambda: node.health() == health, 120, every=0.5)

    def change(self, method: str, path: str, body: object = None) -> None:
        status, reply = self.manager.call(method, path, body)
        equal(status, 200, f"{method} {path}: {reply}")

    def write(self) -> int:
        return self.manager.call("POST", "/orders/_doc", {"item": 1})[0]

    def all_pass(self) -> None:
        """Also waits for a probe that began after the call, so that an earlier result does not count."""
        for name in CHECKS + HEALTH_CHECKS:
            for node in self.nodes:
                self.passes(name, node, "quorum=yes", "system=lab")
        time.sleep(2)
        for name in CHECKS + HEALTH_CHECKS:
            for node in self.nodes:
                self.passes(name, node)

    def all_fail(self, checks: tuple[str, ...], node: OpenSearch) -> None:
        for name in checks:
            self.fails(name, node, "body_mismatch")


@story("a green cluster passes", stop=True)
def _(world: World) -> None:
    world.change("PUT", "/orders", {"settings": {"number_of_replicas": 0, "routing.allocation.require._name": "data"}})
    equal(world.write(), 201, "a write")
    world.all_pass()


@story("a yellow cluster passes, also with a closed index and one that an operator made read-only")
def _(world: World) -> None:
    for index in ("archive", "closed"):
        world.change("PUT", f"/{index}", {"settings": {"number_of_replicas": 2}})
    world.change("PUT", "/archive/_settings", {"index.blocks.write": True})
    world.change("POST", "/closed/_close?wait_for_active_shards=1")
    world.becomes("yellow", world.manager)
    world.all_pass()


@story("a full disk blocks writes and fails the check, although the cluster is not red; it passes when there is room again")
def _(world: World) -> None:
    world.change("PUT", "/_cluster/settings", {"transient": dict.fromkeys(WATERMARKS, "1000pb")})  # required free space
    wait_until("writes are blocked", lambda: world.write() == 429, 60, every=0.5)
    equal(world.manager.health(), "yellow", "cluster health")
    for node in world.nodes:
        world.all_fail(CHECKS, node)
    world.change("PUT", "/_cluster/settings", {"transient": dict.fromkeys(WATERMARKS)})
    wait_until("writes succeed", lambda: world.write() == 201, 60, every=0.5)
    world.all_pass()


@story("the flood-stage block of one index fails the check without any cluster block, and so does a read-only cluster")
def _(world: World) -> None:
    # Without the disk monitor, which would remove the block.
    world.change("PUT", "/_cluster/settings", {"transient": {"cluster.routing.allocation.disk.threshold_enabled": False}})
    for value in (True, None):
        world.change("PUT", "/orders/_settings", {"index.blocks.read_only_allow_delete": value})
        world.all_fail(CHECKS, world.data) if value else world.all_pass()
    for value in (True, None):
        world.change("PUT", "/_cluster/settings", {"transient": {"cluster.blocks.read_only": value}})
        world.all_fail(CHECKS, world.data) if value else world.all_pass()


@story("a new index that no node can hold makes the cluster red, and fails the check")
def _(world: World) -> None:
    world.change("PUT", "/homeless?wait_for_active_shards=0", {"settings": {"routing.allocation.require._name": "none"}})
    world.becomes("red", world.manager)
    world.all_fail(CHECKS + HEALTH_CHECKS, world.manager)
    world.change("DELETE", "/homeless")
    world.all_pass()


@story("the only copy of a shard is lost: the cluster is red and fails, until the node returns")
def _(world: World) -> None:
    world.data.process.kill()
    world.becomes("red", world.manager)
    world.all_fail(CHECKS + HEALTH_CHECKS, world.manager)
    world.data.start()
    world.becomes("yellow", world.data)
    world.all_pass()


@story("a node without a cluster manager fails, until the manager returns")
def _(world: World) -> None:
    world.manager.process.kill()
    world.all_fail(CHECKS, world.data)
    for name in HEALTH_CHECKS:
        world.fails(name, world.data, "wrong_status")
    world.manager.start()
    world.becomes("yellow", world.data)
    world.all_pass()


tell(World)
