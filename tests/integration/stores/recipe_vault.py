#!/usr/bin/env python3
"""The Vault recipe against three servers with integrated storage."""

from recipe_world import HOST, RecipeWorld
from stores_world import fact
from world import Lab, equal, story, tell, wait_until
from lab import pki
from lab.vault import Vault


class World(RecipeWorld):
    key = token = ""

    def __init__(self, lab: Lab) -> None:
        pki.authority(lab.directory)
        self.servers = [Vault(lab, f"vault{n}", lab.address(n), HOST, [lab.address(1)] if n > 1 else []) for n in (1, 2, 3)]
        for server in self.servers:
            server.start()
        self.watch(lab, ["vault"], ["vault", "vault_active"], self.servers, f"type: https, tls: {{ca: {lab.directory}/ca.pem}}")

    def active(self) -> Vault:
        server: Vault = wait_until("a server is active", lambda: next(
            (s for s in self.servers if s.call("GET", "sys/health")[0] == 200), None), 60, every=0.5)
        return server

    def roles_are_reported(self, servers: list[Vault]) -> None:
        active = self.active()
        self.passes("vault", active, "role=primary")
        self.passes("vault_active", active)
        for server in servers:
            if server is not active:
                self.passes("vault", server, "role=standby")
                self.fails("vault_active", server, "not_admitted")

    def fails_with(self, server: Vault, status: int) -> None:
        wait_until(f"{server.name} reports {status}", lambda: server.call("GET", "sys/health")[0] == status, 60, every=0.5)
        for name in ("vault", "vault_active"):
            self.fails(name, server, "wrong_status")

    def kill_all_but(self, last: Vault) -> None:
        for server in self.servers:
            if server is not last:
                server.process.kill()

    def restart(self) -> None:
        for server in self.servers:
            if not server.process.alive():
                server.start()
                self.fails_with(server, 503)
                server.unseal(self.key)
        self.roles_are_reported(self.servers)


@story("a server that is not initialized fails")
def _(world: World) -> None:
    world.fails_with(world.servers[0], 501)


@story("the active server is the primary, and the others are standbys of the same cluster", stop=True)
def _(world: World) -> None:
    _, secrets = world.servers[0].call("PUT", "sys/init", {"secret_shares": 1, "secret_threshold": 1})
    world.key, world.token = secrets["keys"][0], secrets["root_token"]
    for server in world.servers:
        server.unseal(world.key)
    world.roles_are_reported(world.servers)
    equal({fact(world.member("vault", s), "system") for s in world.servers}, {world.active().call("GET", "sys/health")[1]["cluster_id"]},
          "cluster ids")

    def voters() -> int:
        _, reply = world.active().call("GET", "sys/storage/raft/configuration", token=world.token)
        return sum(server["voter"] for server in reply["data"]["config"]["servers"])
    wait_until("all servers vote", lambda: voters() == 3, 60, every=1)


@story("the active server is sealed: it fails, and a standby becomes the primary", stop=True)
def _(world: World) -> None:
    old = world.active()
    equal(old.call("PUT", "sys/seal", token=world.token)[0], 204, "sealing")
    world.fails_with(old, 503)
    world.roles_are_reported([server for server in world.servers if server is not old])


@story("without a quorum, the formerly active server fails, although its status is that of a standby", stop=True)
def _(world: World) -> None:
    last = world.active()
    world.kill_all_but(last)
    world.fails("vault", last, "body_mismatch")
    world.fails("vault_active", last, "not_admitted")
    equal(last.call("GET", "sys/health")[0], 429, "the status")


@story("restarted servers fail until they are unsealed; then all pass again", stop=True)
def _(world: World) -> None:
    world.restart()


@story("a standby that has lost all other servers fails, until they return")
def _(world: World) -> None:
    active = world.active()
    last = next(server for server in world.servers if server is not active)
    world.kill_all_but(last)
    wait_until("the standby fails", lambda: world.member("vault", last)["verdict"] == "unready", 60, every=0.2)
    world.restart()


tell(World)
