#!/usr/bin/env python3
"""Three name servers that share an etcd of three members: the runbook on one of them at a time, and records that all have."""

import json
import pathlib
import re
import time

from cluster_world import NODES, Cluster
from world import WWW, check, equal, story, tell, wait_until
from lab.etcd import Etcd, EtcdMember
from lab.hook_log import HookLog

SERVICES = """
  www.gtm.example.com:
    policy: {type: active_passive, order: [east, west, eu]}
    application: web
    failback: manual
    hooks:
      prepare: {exec: ["$hook"], timeout: 6s}
      after_failover: {exec: ["$hook"], timeout: 6s}
    endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}, eu: {addresses: [$eu]}}
  app.gtm.example.com:
    policy: weighted
    application: web
    endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}, eu: {addresses: [$eu]}}
"""
APP = "app.gtm.example.com"


class World(Cluster):
    def __init__(self, lab):
        self.etcd = Etcd(lab, first=30).start()
        members = ", ".join(f'"http://{m.address}:{m.port}"' for m in self.etcd.members)
        self.hooks = HookLog(lab)
        super().__init__(lab, SERVICES, etcd=f"etcd: {{endpoints: [{members}]}}", hook=self.hooks.program)

    def all_answer(self, name: str, sites: list[str], nodes=tuple(NODES), within: float = 10) -> None:
        wanted = sorted(self.sites[s] for s in sites)
        for node in nodes:
            wait_until(f"{node} answers {' and '.join(sites)}", lambda n=node: self.answers(n, name) == wanted, within, every=0.2)


@story("a failover runs its hooks on one name server, outside of the site that is left")
def _(world):
    world.all_answer(WWW, ["east"])
    world.web["east"].kill()
    world.all_answer(WWW, ["west"], within=25)
    wait_until("both hooks have run", world.hooks.is_quiet, 10)
    equal([r["step"] for r in world.hooks.runs()], ["prepare", "after_failover"], "the hooks")
    equal(world.hooks.runs()[0]["left"], "6", "FAIRWAY_SECONDS_LEFT")
    world.hooks.check_one_at_a_time()
    check("prepare" not in world.nodes["ns1"].ctl("history", "--kind", "hook"), "ns1 in east has run none")
    world.web["east"].start()


@story("without the etcd answers go on and drains hold everywhere; a hook waits until it answers again")
def _(world):
    before = len(world.hooks.runs())
    world.all_answer(APP, ["east", "west", "eu"], within=20)
    with world.nodes["ns3"].watch(APP, every=0.02) as asked:
        for member in world.etcd.members:
            member.process.freeze()
        wait_until("it is told", lambda: "shared_records" in world.nodes["ns1"].alarms(), 20)
        world.nodes["ns1"].ctl("drain", "--datacenter", "eu", "--reason", "test")
        world.all_answer(APP, ["east", "west"], within=5)
        world.web["west"].kill()
        wait_until("ns1 asks a person", lambda: "approval" in world.nodes["ns1"].alarms(WWW), 30)
        alarm = next(a["text"] for a in world.nodes["ns1"].status()["alarms"] if a["id"] == "approval")
        check("--without-cluster" in alarm, alarm)
        time.sleep(3)
        equal(len(world.hooks.runs()), before, "hooks without the etcd")
        for member in world.etcd.members:
            member.process.thaw()
        world.all_answer(WWW, ["east"], within=40)
    check(all(re.fullmatch(r"[0-9.]+", a) for a in asked.answers()), f"answers: {asked.answers()}")
    wait_until("the last hook has ended", world.hooks.is_quiet, 20)
    world.hooks.check_one_at_a_time()
    world.nodes["ns2"].ctl("undrain", "--datacenter", "eu")
    world.web["west"].start()


@story("a command about a switch goes to the node that runs its hooks, from wherever it is given")
def _(world):
    wait_until("the drain has ended on ns1", lambda: world.nodes["ns1"].endpoint(WWW, "eu")["fit"], 10)
    said = world.nodes["ns1"].ctl("failover", WWW, "--to", "eu")
    check("on ns3" in said, f"what ns1 says: {said}")
    world.all_answer(WWW, ["eu"])
    wait_until("the last hook has ended", world.hooks.is_quiet, 20)
    world.hooks.check_one_at_a_time()


@story("the name server dies while its hook runs: another one goes on with the same switch, never beside it")
def _(world):
    before = len(world.hooks.runs())
    world.web["eu"].kill()
    wait_until("a hook runs", lambda: len(world.hooks.runs()) > before, 20)
    world.nodes["ns1"].kill()  # it stands in east, where the service goes
    world.all_answer(WWW, ["east"], nodes=["ns2", "ns3"], within=60)
    wait_until("the last hook has ended", world.hooks.is_quiet, 20)
    runs = world.hooks.runs()[before:]
    equal({r["id"] for r in runs}, {runs[0]["id"]}, "one switch")
    equal([r["step"] for r in runs], ["prepare", "prepare", "after_failover"], "its hooks")
    world.hooks.check_one_at_a_time()
    world.nodes["ns1"].start()
    world.web["eu"].start()
    world.wait_whole()
    world.all_answer(WWW, ["east"])


@story("each name server watches the records, also when its member of the etcd has died")
def _(world: World) -> None:
    def watches(member: EtcdMember) -> float:
        return member.metric("etcd_debugging_mvcc_watcher_total")
    wait_until("three watches", lambda: sum(map(watches, world.etcd.members)) == 3, 20, every=0.3)
    *others, busiest = sorted(world.etcd.members, key=watches)
    busiest.process.kill()
    wait_until("three watches on the other members", lambda: sum(map(watches, others)) == 3, 30, every=0.3)

    def events() -> float:
        return sum(member.metric("etcd_debugging_mvcc_events_total") for member in others)
    before = events()
    wait_until("the etcd has a leader", world.etcd.leader, 20)
    others[0].put("/fairway/prod/1/record/latch/" + WWW, json.dumps({"service": WWW, "datacenter": "west", "moves": 100}))
    world.all_answer(WWW, ["west"])
    check(events() >= before + 3, "the etcd has told all three")
    busiest.start()


@story("name servers that start again without a disk of their own find the drain in the etcd")
def _(world):
    world.nodes["ns3"].ctl("drain", "--datacenter", "eu", "--reason", "a longer piece of work")
    time.sleep(5)
    for node in world.nodes.values():
        node.kill()
    ns2 = world.nodes["ns2"]
    for file in pathlib.Path(ns2.state).glob("state.db*"):
        file.unlink()
    ns2.start()
    wait_until("it knows the drain", lambda: [o["reason"] for o in ns2.status()["overrides"]] == ["a longer piece of work"], 15)
    wait_until("it holds", lambda: world.sites["eu"] not in world.answers("ns2", APP), 10)


if __name__ == "__main__":
    tell(World)
