#!/usr/bin/env python3
"""The stored state of every release opens whole, and the interfaces of the last one keep working.

    compat.py RELEASE [--record]

tests/compat/RELEASE has:

    config/, state/     the configuration that the release ran, and the state directory that it left (record_state.py)
    recorded/state.json what that directory holds
    pair/               the state of a pair, with recorded/pair.json; that of two nodes is for compat_pair.py
    cluster/            records of etcd, with recorded/cluster.json, for compat_cluster.py
    switches/           a stored switch at each step, for compat_switches.py

Only the last release has the files that compat_interfaces.py describes. Do not edit a record to make a test pass: somebody's program or
data would fail likewise. verdicts.py holds what checks make of a server's behavior.

--record writes the records of the interfaces. FAIRWAY_BUILD and this source tree must then be those of the release. Run it three times:
each further run keeps only what it observes too, so that nothing in the records depends on timing.
"""

import argparse
import json
import os
import shutil
import typing

from compat_interfaces import Interfaces
from compat_standbys import HALTED, LOCKED, RESTORED, VOLUME, Standbys
from compat_world import (EAST, NODES, OTHER, OWN, RELEASES, SHOP, WEST, Json, Sites, copy_configuration, copy_state, enter_namespace, external_dns_records,
                          fail_for_each, keys_of, names_answered, refuse_names, serial_of, shares_of, wait_for_lost_writes)
from world import Fairwayd, Lab, equal, story, tell, wait_until

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("release", help="a folder of tests/compat")
parser.add_argument("--record", action="store_true", help="record the interfaces of the release")
options = parser.parse_args()
RELEASE = RELEASES / options.release
IS_LAST = (RELEASE / "recorded" / "questions.json").exists()


def recorded(name: str) -> Json:
    return json.loads((RELEASE / "recorded" / f"{name}.json").read_text())


class World:
    def __init__(self, lab: Lab) -> None:
        lab.replace_file("/etc/resolv.conf", f"nameserver {OTHER}\noptions timeout:1 attempts:1\n")
        self.state = recorded("state")
        if RELEASE.name == "6220e0f":
            # A corrected result: it kept clients on a switched-off primary until the cold standby had started.
            self.state["active"][VOLUME], self.state["answers"][VOLUME] = "west", [WEST]
        self.fairway = Fairwayd(lab, (RELEASE / "config" / "fairway.yaml").read_text())
        self.fairway.dns, self.fairway.http = (OWN, 5353), (OWN, 9553)
        self.home = self.fairway.home
        copy_configuration(RELEASE, self.home)
        self.sites = Sites(self.home)
        if "cold" in self.state or "alarms" in self.state:
            self.standbys = Standbys(self.home)
        refuse_names()
        copy_state(RELEASE, self.home, self.state["written_ms"])
        if "latency_map" in self.state:  # only the copy in served/data is left
            (self.home / "map.csv").write_text("")
            os.remove(f"{self.fairway.state}/served/1{self.home}/map.csv")
        self.fairway.start()
        wait_until("every member has been probed", lambda: all(m["last"] or m["kind"] == "push" for m in self.fairway.status()["members"]), 15)
        self.replies: dict[str, Json] = {}
        if IS_LAST:
            self.interfaces = Interfaces(RELEASE, self.fairway, self.sites, self.replies, options.record)

    def command(self, name: str, *words: str) -> None:
        """Runs a command that must succeed, and keeps its reply for the comparison of the interfaces."""
        self.replies[name] = json.loads(self.fairway.ctl("--json", *words))

    def approve(self, service: str) -> None:
        self.command(f"approve {service}", "approve", self.fairway.service(service)["switch"]["id"], "--reason", "test")


def lost_state(world: World) -> typing.Iterator[str]:
    """Compares what this version has read from the state directory with what the release had stored there."""
    status, was = world.fairway.status(), world.state
    services = {service["name"]: service for service in status["services"]}

    def different(what: str, before: Json, now: Json) -> typing.Iterator[str]:
        if before != now:
            yield f"{what} was {json.dumps(before)} and is {json.dumps(now)}"

    if status["generation"] < was["generation"]:
        yield f"the generation went back from {was['generation']} to {status['generation']}"
    overrides = {override["id"]: override for override in status["overrides"]}
    for override in was["overrides"]:
        yield from different(f"override {override['id']}", override, {key: overrides.get(override["id"], {}).get(key) for key in override})
    for key in ("active", "followed"):
        for name, value in was[key].items():
            yield from different(f"{name}: `{key}`", value, services[name][key])
    for name, switch in was["switches"].items():
        yield from different(f"{name}: the switch", switch, {key: (services[name]["switch"] or {}).get(key) for key in switch})
    networks = {network["network"]: network["sites"] for network in json.loads(world.fairway.get("/v1/latency"))["networks"]}
    for network, sites in was["round_trips"].items():
        yield from different(f"round trips of {network}", sites, {s["datacenter"]: round(s["mean_ms"]) for s in networks.get(network, [])})
    for name, answer in was["answers"].items():
        yield from different(f"answer of {name}", answer, names_answered(world.fairway, name))
    for name, shares in was.get("shares", {}).items():
        yield from different(f"shares of {name}", shares, shares_of(world.fairway, name))
    for client, shares in was.get("latency_map", {}).items():
        yield from different(f"shares of {client} by the latency map", shares, shares_of(world.fairway, "near.gtm.example.com", client))
    for name, cold in was.get("cold", {}).items():
        yield from different(f"cold endpoints of {name}", cold, {e["datacenter"]: e["cold"] for e in services[name]["endpoints"]})
    for name, preflights in was.get("preflights", {}).items():
        yield from different(f"preflights of {name}", preflights, [{key: p.get(key) for key in preflights[0]} for p in services[name]["preflights"]])
    for name, ready in was.get("failover_ready", {}).items():
        yield from different(f"{name}: `automatic_failover.ready`", ready, services[name]["automatic_failover"]["ready"])
    raised = [[alarm["id"], alarm["service"]] for alarm in status["alarms"]]
    yield from (f"alarm {alarm[0]} of {alarm[1]} is gone" for alarm in was.get("alarms", []) if alarm not in raised)
    if "hook_output" in was:
        if was["hook_output"] not in json.dumps(status):
            yield "the stored output of a hook is gone from the status"
        yield from (f"{path} shows the stored output of a hook without a login" for path in ("/", "/v1/status", "/v1/history?limit=1000", "/metrics")
                    if was["hook_output"] in world.fairway.get(path))
    for zone, serial in was.get("serials", {}).items():
        yield from different(f"serial of {zone}", serial, serial_of(zone))
    for zone, keys in was.get("keys", {}).items():
        yield from different(f"keys of {zone}", keys, keys_of(zone))
    if "external_dns" in was:
        yield from different("records of ExternalDNS", was["external_dns"], external_dns_records(world.home))
    if "incidents" in was:
        report = json.loads(world.fairway.ctl("--json", "report", "--since", "2h"))
        yield from (f"incident {uid} is gone" for uid in was["incidents"] if all(uid != i["id"] for i in report["incidents"]))
        for name, uid in was["open_incidents"].items():
            yield from different(f"uid of the incident {name}", uid, next((i["uid"] for i in status["incidents"] if i["id"] == name), None))
        outages = {service["name"]: service["last_outage"] for service in report["services"]}
        for name, outage in was["outages"].items():
            yield from different(f"outage of {name}", outage, {key: (outages.get(name) or {}).get(key) for key in outage})
    yield from lost_history(world, was["history"])
    for file in world.fairway.state.glob("*corrupt*"):
        yield f"{file.name} was set aside"
    yield from (alarm["text"] for alarm in status["alarms"] if alarm["id"] == "state_set_aside")


def lost_history(world: World, was: list[Json]) -> typing.Iterator[str]:
    entries = {entry["number"]: entry for entry in json.loads(world.fairway.get("/v1/history?limit=1000"))["entries"]}
    for before in was:
        now = {key: entries.get(before["number"], {}).get(key) for key in before}
        if now != before:
            yield f"history entry {before['number']} was {json.dumps(before)} and is {json.dumps(now)}"


@story("the state directory of the release opens whole", stop=True)
def _(world: World) -> None:
    wait_until("the stored switch waits for approval", lambda: (world.fairway.service(SHOP)["switch"] or {}).get("step") == "awaiting approval", 10)
    fail_for_each(lost_state(world))


if "lost_writes" in recorded("state"):
    @story("the stored lost writes are reported, and those of a machine that the release has powered off once it rejoins")
    def _(world: World) -> None:
        lost = world.state["lost_writes"]
        wait_for_lost_writes(world.fairway, lost)
        wait_until("a page reports the power-off", lambda: "powered off" in json.dumps(world.sites.posts.get("/api/v2/alerts")), 20, every=0.2)
        world.standbys.set_roles("halted", east="unknown")
        wait_for_lost_writes(world.fairway, {**lost, "service": HALTED, "path": "/srv/halted.before"})

    @story("a database that returns with the probe error that the release has stored is healthy again")
    def _(world: World) -> None:
        wait_until("both sites are answered", lambda: world.fairway.addresses(LOCKED) == [EAST, WEST], 20, every=0.2)


if IS_LAST:
    @story("every question has the status, the exit code and the fields that it had")
    def _(world: World) -> None:
        world.interfaces.wait_for_first_alerts()
        shutil.copy(RELEASE / "config" / "map.csv", world.home)
        fail_for_each(world.interfaces.lost_answers("questions"))


if "alarms" in recorded("state"):
    @story("the stored failure of a promotion ends by an operator's command, and no hook runs again")
    def _(world: World) -> None:
        service, = (service for alarm, service in world.state["alarms"] if alarm == "promote_failed")
        world.command("switch --abort --force", "switch", service, "--abort", "--force")
        wait_until("its alarm has ended", lambda: "promote_failed" not in world.fairway.alarms(), 10)
        equal([file.stem for file in world.home.glob(f"{service.partition('.')[0]}-*.input")], [], "hooks that ran a second time")


if "cold" in recorded("state"):
    def wait_served(world: World, name: str, address: str) -> None:
        wait_until(f"{name} is served from {address}", lambda: world.fairway.addresses(name) == [address] and not world.fairway.service(name)["switch"], 20)

    @story("the promoted cold standby is served once its application starts, and the restore once it is approved")
    def _(world: World) -> None:
        world.standbys.running |= {(VOLUME, "west"), (RESTORED, "west")}
        wait_served(world, VOLUME, WEST)
        equal([step for step in ("fence", "promote") if (world.home / f"volume-{step}.input").exists()], [], "hooks that ran a second time")
        equal(world.standbys.role("restored", "west"), "standby", "the role of west before the restore is approved")
        world.approve(RESTORED)
        wait_served(world, RESTORED, WEST)

    @story("the old primary of the stored failover rejoins at the second attempt, and takes the service back")
    def _(world: World) -> None:
        fairway, home = world.fairway, world.home
        world.standbys.set_roles("volume", east="unknown")
        wait_until("the failed rejoin is alerted", lambda: "FairwayRejoin" in json.dumps(world.sites.posts), 20, every=0.2)
        (home / "volume-rejoin.fails").rename(home / "volume-rejoin.waits")
        world.command("rejoin", "rejoin", VOLUME, "--reason", "test")
        wait_until("the rejoin reports its progress", lambda: "40%" in (fairway.service(VOLUME)["rejoin_progress"] or ""), 10)
        (home / "volume-rejoin.waits").rename(home / "volume-promote.waits")
        wait_until("east can take over", lambda: fairway.try_ctl("switch", VOLUME, "--to", "east", "--dry-run").returncode == 0, 20, every=0.5)
        world.command("switch", "switch", VOLUME, "--to", "east", "--no-wait", "--reason", "test")
        wait_until("the promotion reports its progress", lambda: "40%" in (fairway.service(VOLUME)["switch"] or {}).get("progress_text", ""), 20)
        world.standbys.running ^= {(VOLUME, "west"), (VOLUME, "east")}
        (home / "volume-promote.waits").unlink()
        wait_served(world, VOLUME, EAST)


@story("the stored switch is approved and runs its hooks")
def _(world: World) -> None:
    world.approve(SHOP)
    wait_until("the standby has taken over", lambda: world.fairway.addresses(SHOP) == [WEST] and "/hook" in world.sites.posts, 15)
    equal([step for step in ("fence", "promote") if not (world.home / f"{step}.input").exists()], [], "hooks that did not run")


if IS_LAST:
    @story("the commands that follow a failover have the fields that they had, and hooks and checks receive what they received")
    def _(world: World) -> None:
        fail_for_each([*world.interfaces.lost_answers("afterwards"), *world.interfaces.lost_inputs()])

    @story("metrics, log messages, events and notifications keep their names, fields and words")
    def _(world: World) -> None:
        fail_for_each(world.interfaces.lost_outputs())

    @story("options, configuration keys, examples, recipes and deployments are accepted as they were")
    def _(world: World) -> None:
        fail_for_each(world.interfaces.lost_syntax())

    @story("exit statuses are what they were")
    def _(world: World) -> None:
        fail_for_each(world.interfaces.lost_exit_statuses())


if (RELEASE / "state" / "served").exists():
    @story("the last good configuration of the release is served when the file is refused")
    def _(world: World) -> None:
        world.fairway.stop()
        world.fairway.config.write_text("state: {directory: state}\nnonsense: true\n")
        world.fairway.start()
        wait_until("its services are answered", lambda: names_answered(world.fairway, "joined.gtm.example.com") == world.state["answers"]["joined.gtm.example.com"], 15)


if (RELEASE / "pair" / "state").exists():
    @story("the survivor of a pair starts without its peer, and does not abstain")
    def _(world: World) -> None:
        was, node = recorded("pair"), Fairwayd(world.fairway.lab, "", name="fairwayd-ns2")
        node.dns, node.http = (NODES["ns2"], 5353), (NODES["ns2"], 9553)
        copy_configuration(RELEASE, node.home)
        copy_state(RELEASE / "pair", node.home, was["written_ms"])
        node.configure((RELEASE / "pair" / "fairway.yaml").read_text()).start()
        wait_until("it has probed its database", lambda: all(member["last"] for member in node.status()["members"]), 15)
        wait_until(f"it answers {was['answer']}", lambda: node.addresses(SHOP) == was["answer"], 15, every=0.2)
        equal(node.service(SHOP)["followed"], was["followed"], "the followed primary")
        equal(node.status()["cluster"]["pair"], was["pair"], "`cluster.pair` of the status")


enter_namespace()
tell(World)
