#!/usr/bin/env python3
"""The procedures of docs/cluster-operations.md and the rollout of changes.md, with the pages' own commands, on one cluster from its first node on.

Throughout, www is drained in two of its three datacenters, and batch is frozen on a datacenter that has failed since. So a node
that loses one of these overrides gives another answer, and the watcher sees it.
"""

import re
import shutil
import time

from cluster_procedures_world import BATCH, ROLLOUT, World
from world import WWW, ZONE, Failure, check, equal, story, tell, wait_until

FIRST, ADD, REPLACE, REMOVE = "From one node to three", "Adding a node", "Replacing a node", "Removing a node"
ROTATE, RENAME, UPGRADE = "Rotating the CA", "Renaming a datacenter", "Upgrading node by node"
DWELL = 3  # seconds in an intermediate state: longer than the poll of etcd, a probe interval, and no_primary_hold


def on_each(world: World, section: str, step: int, names: list[str] | None = None) -> list[str]:
    outputs = []
    for name in names or world.members:
        world.edit(name)
        outputs.append(world.run(name, section, step))
    return outputs


def set_up(world: World, name: str) -> None:
    world.issue(name)
    world.edit(name)
    world.run(name, FIRST, 4)


def publish(world: World) -> None:
    world.name_servers = list(world.members)
    for output in on_each(world, FIRST, 5):
        equal(sorted(re.findall(r"NS\s+(ns\d)", output)), world.members, "the NS records")


def roll_out(world: World, name: str) -> None:
    world.edit(name, ".new")
    world.run(name, ROLLOUT, 1)
    world.run(name, ROLLOUT, 2)
    time.sleep(DWELL)


@story("from one node to three: the new nodes get the drains and the frozen answer", stop=True)
def _(world: World) -> None:
    ns1 = world.machines["ns1"]
    world.write_sites_conf("east")
    world.edit("ns1")
    ns1.start()
    wait_until("all endpoints are fit", lambda: all(e["fit"] for s in ns1.status()["services"] for e in s["endpoints"]), 20, every=0.3)
    wait_until("batch is in east", lambda: ns1.addresses(BATCH) == [world.sites["east"]], 20, every=0.1)
    ns1.ctl("drain", "--datacenter", "eu", "--reason", "power work")
    ns1.ctl("drain", "--service", WWW, "--datacenter", "east", "--reason", "new disks")
    ns1.ctl("freeze", "--service", BATCH, "--reason", "month end")
    world.targets["batch", "east"].stop()
    wait_until("batch has failed in east", lambda: not ns1.endpoint(BATCH, "east")["fit"], 20, every=0.3)
    world.watcher.add(ns1)
    with world.watcher:
        world.create_ca("prod")
        check("drained" in world.run("ns1", FIRST, 2), "status lacks the drain")
        world.members = ["ns1", "ns2", "ns3"]
        world.issue("ns1")
        on_each(world, FIRST, 3, ["ns1"])
        wait_until("ns1 raises node_lost", lambda: "node_lost" in ns1.alarms(), 20, every=0.3)
        check(not ns1.service(f"db0.{ZONE}")["automatic_failover"]["ready"], "ns1 alone promises an automatic failover")
        set_up(world, "ns2")
        set_up(world, "ns3")
        world.verify()
        publish(world)
        world.verify()
    world.fail_over()


@story("a rollout changes a check and adds a service; in between, `cluster` says that a failover needs an operator", stop=True)
def _(world: World) -> None:
    db, new = world.unused_databases[0], f"new.{ZONE}"

    def unprotected() -> list[str]:
        return [entry["example"].rstrip(".") for entry in world.cluster("ns2")["hooks"] if entry["datacenter"] == "east" and not entry["node"]]
    world.paths[db] = "/state"
    world.more_services[new] = {"policy": "weighted", "application": "web", "endpoints": {"west": {"addresses": [world.sites["west"]]}}}
    with world.watcher:
        roll_out(world, "ns1")
        equal(world.machines["ns2"].addresses(new), ["<NXDOMAIN>"], "the new service on ns2")
        wait_until("the loss of east does not depend on ns1", lambda: not unprotected(), 20, every=0.3)
        roll_out(world, "ns2")
        wait_until("the loss of east needs an operator", lambda: unprotected() == [f"{db}.{ZONE}"], 20, every=0.3)
        check("differs: checks, services" in world.machines["ns2"].ctl("cluster"), world.machines["ns2"].ctl("cluster"))
        roll_out(world, "ns3")
        world.verify()
    world.watcher.expected[new] = world.sites["west"]
    world.fail_over()


@story("two drained datacenters are renamed node by node, and a failover works halfway and afterwards", stop=True)
def _(world: World) -> None:
    world.write_sites_conf("$renamed", top="\n".join(world.page.commands(RENAME, 1)))
    world.renamed = {"east": "virginia", "eu": "dublin"}
    with world.watcher:
        roll_out(world, "ns1")
    world.fail_over()  # on ns2, with the old name
    with world.watcher:
        roll_out(world, "ns2")
    world.fail_over()  # on ns2, with the new name
    with world.watcher:
        roll_out(world, "ns3")
        world.verify()
        for name in world.members:
            overrides = str(world.machines[name].status()["overrides"])
            check("virginia" in overrides and "dublin" in overrides, f"the overrides of {name}: {overrides}")
    world.write_sites_conf("virginia")
    world.fail_over()


@story("a node that is replaced after the rename has the drains from its first answer on", stop=True)
def _(world: World) -> None:
    ns2 = world.machines["ns2"]
    with world.watcher:
        world.watcher.remove(ns2)
        equal(ns2.stop(), 0, "exit status")
        shutil.rmtree(ns2.state)
        wait_until("no node would run the hooks for the primaries' datacenter",
                   lambda: {entry["node"] for entry in world.cluster("ns3")["hooks"] if entry["datacenter"] == "virginia"} == {None}, 20, every=0.3)
        time.sleep(DWELL)
        set_up(world, "ns2")
        world.verify()
    world.fail_over()


@story("a fourth node is added", stop=True)
def _(world: World) -> None:
    with world.watcher:
        world.members.append("ns4")
        for name in world.members[:-1]:
            on_each(world, ADD, 2, [name])
            time.sleep(DWELL)
        set_up(world, "ns4")
        world.verify()
        publish(world)
        world.verify()
    world.fail_over()


@story("the node that has run the hooks is removed", stop=True)
def _(world: World) -> None:
    with world.watcher:
        world.name_servers.remove("ns2")
        on_each(world, REMOVE, 1)
        world.run("ns2", REMOVE, 2)
        world.members.remove("ns2")
        for name in world.members:
            on_each(world, REMOVE, 3, [name])
            time.sleep(DWELL)
        world.verify()
    world.fail_over()


@story("the CA is rotated, and in every step a node with the new files can connect to those with the old ones", stop=True)
def _(world: World) -> None:
    def losses() -> list[int]:
        return [world.machines[name].log().count("msg=node-lost") for name in world.members]
    before = losses()
    with world.watcher:
        world.create_ca("prod-2")
        for name in world.members:
            world.issue(name)
        first, *others = world.members
        for step in (2, 3, 4):
            world.run(first, ROTATE, step)
            world.machines[first].upgrade().wait()  # new connections, because a reload keeps the old ones
            world.verify()
            on_each(world, ROTATE, step, others)
        for name in world.members:
            world.run(name, ROTATE, 5)
            world.verify()
            equal((world.machines[name].home / "cluster-ca.pem").read_text(), (world.ca / "cluster-ca.pem").read_text(), f"the CAs of {name}")
    equal(losses(), before, "lost connections")
    world.fail_over()


@story("the nodes are upgraded one at a time", stop=True)
def _(world: World) -> None:
    with world.watcher:
        for name in world.members:
            world.run(name, UPGRADE, 2)
            for other in set(world.members) - {name}:
                wait_until(f"{other} shows {name}", lambda: re.search(f"^{name} .* connected ", world.run(other, UPGRADE, 3), re.M), 20, every=0.3)
        world.verify()
    world.fail_over()


@story("the etcd member of a lost machine is replaced", stop=True)
def _(world: World) -> None:
    first, _, lost = world.etcd.members
    with world.watcher:
        world.replace_etcd_member(REPLACE, 6)
        wait_until("the new member has the records", lambda: lost.under("/fairway/").keys() == first.under("/fairway/").keys() != set(), 30, every=0.5)
        world.verify()


@story("etcd is restored from a snapshot that lacks a failover and a drain, and has an override that has ended", stop=True)
def _(world: World) -> None:
    ns1, members, new = world.machines["ns1"], world.etcd.members, f"new.{ZONE}"

    def overrides() -> set[frozenset[str]]:
        return {frozenset(o["reason"] for o in world.machines[name].status()["overrides"]) for name in world.members}
    lasting = overrides().pop()
    ns1.ctl("force", "up", "--service", new, "--datacenter", "west", "--reason", "before the snapshot")
    wait_until("etcd has the override", lambda: "before the snapshot" in str(members[0].under("/fairway/")), 10, every=0.3)
    world.run_on_etcd(members[0], 1)
    ns1.ctl("force", "off", "--service", new, "--datacenter", "west")
    ns1.ctl("drain", "--service", WWW, "--datacenter", "dublin", "--reason", "after the snapshot")
    world.fail_over()
    with world.watcher:
        for member in members:
            world.run_on_etcd(member, 2)
        wait_until("ns1 raises shared_records", lambda: "shared_records" in ns1.alarms(), 20, every=0.3)
        for step in (3, 4):
            for member in members:
                world.run_on_etcd(member, step)
        wait_until("etcd has a leader", world.etcd.leader, 30, every=0.3)
        world.verify()
        wait_until("etcd has the newer drain", lambda: "after the snapshot" in world.run_on_etcd(members[0], 5), 30, every=1)
        time.sleep(DWELL)
        equal(overrides(), {lasting | {"after the snapshot"}}, "the overrides")
    world.fail_over()


@story("the watcher fails for a drain that ends, a node that stops answering, and a hook")
def _(world: World) -> None:
    ns1, ns3 = world.machines["ns1"], world.machines["ns3"]
    try:
        with world.watcher:
            ns1.ctl("undrain", "--service", WWW, "--datacenter", "virginia")
            wait_until("the watcher sees it", lambda: world.watcher.faults, 20)
            world.fail_over()
            ns3.stop()
    except Failure as failure:
        for part in (f"answered {world.sites['east']} for {WWW}", f"{ns3.name} answered <silence>", "a hook ran: fence"):
            check(part in str(failure), f"'{part}' is missing: {failure}")
    else:
        raise Failure("the watcher has noticed nothing")


@story("every command of the page has run")
def _(world: World) -> None:
    # Those that replace a node need whole machines: tests/chaos/deployment/replacement.py runs them. Only a lost link makes a node abstain.
    equal({place for place in world.page.unused if place[0] not in (REPLACE, "When a node abstains")}, set(), "steps that have not run")


if __name__ == "__main__":
    tell(World)
