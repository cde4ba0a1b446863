#!/usr/bin/env python3
"""The Consul recipe against three servers and a client agent."""

from recipe_world import RecipeWorld
from world import Lab, check, equal, story, tell, wait_until
from lab.consul import Consul

CHECKS = ("consul", "consul_servers")


class World(RecipeWorld):
    def __init__(self, lab: Lab) -> None:
        addresses = [lab.address(n) for n in (1, 2, 3, 4)]
        self.agents = [Consul(lab, f"consul{n}", address, addresses[:3]) for n, address in enumerate(addresses)]
        for agent in self.agents:
            agent.start()
        self.watch(lab, ["consul"], CHECKS, self.agents)

    def running(self) -> list[Consul]:
        return [agent for agent in self.agents if agent.process.alive()]

    def leader(self) -> Consul:
        leader: Consul = wait_until("a server leads", lambda: next((a for a in self.running() if a.leads()), None), 60, every=0.2)
        return leader

    def all_pass(self) -> None:
        for agent in self.running():
            wait_until(f"{agent.name} accepts a write", lambda: agent.call("PUT", "/v1/kv/test", 1) == 200, 60, every=0.5)
            for name in CHECKS:
                self.passes(name, agent)


@story("servers and client agents pass while there is a leader", stop=True)
def _(world: World) -> None:
    world.all_pass()


@story("the leader dies: the others pass, although autopilot reports an unhealthy server", stop=True)
def _(world: World) -> None:
    old = world.leader()
    old.process.kill()
    world.fails("consul", old, "refused")
    new = world.leader()
    wait_until("autopilot reports 429", lambda: world.member("consul_servers", new)["last"]["detail"] == "HTTP 429", 30, every=0.2)
    world.all_pass()


@story("without a quorum, the former leader and the client agent fail")
def _(world: World) -> None:
    leader = world.leader()
    next(agent for agent in world.running() if agent is not leader).process.kill()
    equal(len(world.running()), 2, "running agents")
    for agent in world.running():
        world.fails("consul", agent, "body_mismatch")
        world.fails("consul_servers", agent, "timeout_first_byte")
    check(leader.call("PUT", "/v1/kv/test", 1) != 200, "a write succeeded without a quorum")


@story("all pass again when the servers return")
def _(world: World) -> None:
    for agent in world.agents:
        if not agent.process.alive():
            agent.start()
    world.all_pass()


tell(World)
