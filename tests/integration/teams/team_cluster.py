#!/usr/bin/env python3
"""Teams on three name servers with etcd: no acknowledged write is lost, and no existing name gets NXDOMAIN."""

from __future__ import annotations

import concurrent.futures
import json
import shutil
import time

from team_world import CLUSTER, EAST, NODES, SHOP, TEAMS, Denials, ThreeServers, address_record, isolate, service
from world import ZONE, Lab, check, equal, story, tell, wait_until
from lab.relay import Relay
from lab.world import run

WWW, COUNTER, POOL = (f"{label}.{SHOP}" for label in ("www", "counter", "pool"))


class World(ThreeServers):
    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self.denials = Denials(self)
        self.acknowledged: dict[str, object] = {}

    def write(self, node: str, label: str, watched: bool = True) -> str:
        """Repeats the write while the nodes refuse it."""
        name, body = f"{label}.{SHOP}", address_record("10.1.1.1")
        wait_until(f"{node} takes {name}", lambda: self.api(node).put(name, body).status == 200, 30, every=0.3)
        self.acknowledged[name] = body
        if watched:
            self.denials.existing.add(name)
        return name

    def check_all_kept(self) -> None:
        self.wait_whole()
        for node in NODES:
            stored = self.api(node).names()
            equal({name for name, body in self.acknowledged.items() if stored.get(name) != body}, set(), f"the writes that {node} has lost")
        for name in self.acknowledged:
            for server in (*self.nodes.values(), self.secondary):
                wait_until(f"{name} is answered", lambda s=server, n=name: s.addresses(n) == ["10.1.1.1"], 30)
        equal(self.denials.found, set(), "the existing names that got NXDOMAIN")

    def offers_transfer(self, node: str) -> bool:
        return "SOA" in run("dig", "-b", self.secondary.dns[0], f"@{NODES[node]}", ZONE, "AXFR", "+tries=1")


@story("all nodes serve a name when the write responds, and the secondary follows", stop=True)
def _(world: World) -> None:
    for node in NODES:
        name = f"from-{node}.{SHOP}"
        written = world.api(node).put(name, address_record("10.1.1.1")).expect()
        equal([server.addresses(name) for server in world.nodes.values()], [["10.1.1.1"]] * 3, "the answers")
        equal((written.json["pending"], written.headers["Fairway-Pending"]), ([], None), "the pending nodes")
        world.write(node, f"from-{node}")
    world.api("ns1").put(WWW, service()).expect()
    world.denials.existing.add(WWW)
    for server in (*world.nodes.values(), world.secondary):
        wait_until("the service is answered", lambda s=server: s.addresses(WWW) == [EAST], 20)
    check("RRSIG" in run("dig", f"@{NODES['ns2']}", WWW, "+dnssec"), "the answer is signed")
    check(f"{WWW} is created" in world.nodes["ns3"].ctl("history"), "another node has the write in its history")
    world.check_all_kept()


@story("twenty concurrent writers of one team lose nothing")
def _(world: World) -> None:
    world.api("ns1").put(COUNTER, {"records": ["60 TXT 0"]}).expect()
    world.api("ns1").put(POOL, {"service": {"use": "web", "endpoints": {"east": {}}}}).expect()

    def writer(number: int) -> None:
        api = world.api(list(NODES)[number % 3])
        for name in (f"w{number}-{n}.{SHOP}" for n in range(3)):
            api.put(name, address_record("10.1.1.1")).expect()
            world.acknowledged[name] = address_record("10.1.1.1")
        api.put(f"{POOL}/addresses/10.1.1.{100 + number}").expect()

        def increment() -> bool:
            read = api.get(COUNTER).expect()
            status = api.put(COUNTER, {"records": [f"60 TXT {int(read.json['records'][0].split()[2]) + 1}"]}, If_Match=read.headers["ETag"]).status
            check(status in (200, 412), f"the status {status}")
            return status == 200
        wait_until("the counter is incremented", increment, 60)

    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        list(pool.map(writer, range(20)))
    for node in NODES:
        equal(world.api(node).get(COUNTER).json, {"records": ["60 TXT 20"]}, f"the counter at {node}")
        equal(len(world.api(node).request("GET", "/v1/names").json["addresses"][POOL]), 20, f"the registered addresses at {node}")
    world.check_all_kept()


@story("a node that is far from etcd waits for its turn while another one keeps writing")
def _(world: World) -> None:
    far, member = world.nodes["ns1"], world.etcd.members[0]
    endpoints, route = far.words["etcd"], Relay((member.address, member.port), delay=0.3)
    far.configure(CLUSTER + TEAMS, etcd=json.dumps([route.url])).reload()
    name = world.write("ns1", "far", watched=False)
    with concurrent.futures.ThreadPoolExecutor(14) as pool:
        writes = []
        for number in range(40):  # For 8 s, because a write gives up after 6 s of an outage.
            writes.append(pool.submit(world.api("ns2").put, f"busy.{SHOP}", {"records": [f"60 TXT {number}"]}))
            if number == 2:
                writes.append(pool.submit(world.api("ns1").delete, name))
            time.sleep(0.2)
        writes = [write for write in writes if not write.cancel()]  # The backlog of a slow machine would outlast the 30 s of a write.
    del world.acknowledged[name]
    far.configure(CLUSTER + TEAMS, etcd=endpoints).reload()
    for write in writes:
        write.result().expect()
    world.check_all_kept()


@story("a write succeeds when etcd loses its leader, and names a node that does not respond")
def _(world: World) -> None:
    leader = world.etcd.leader()
    leader.process.kill()
    for node in NODES:
        world.api(node).put(f"elected-{node}.{SHOP}", address_record("10.1.1.1")).expect()
    leader.start()
    world.nodes["ns3"].process.freeze()
    written = world.api("ns1").put(f"pending.{SHOP}", address_record("10.1.1.1")).expect()
    world.nodes["ns3"].process.thaw()
    equal(written.headers["Fairway-Pending"], "ns3", "the pending node")
    world.acknowledged[f"pending.{SHOP}"] = address_record("10.1.1.1")
    world.check_all_kept()


@story("the writes that wait for a frozen etcd are all refused with that cause")
def _(world: World) -> None:
    for member in world.etcd.members:
        member.process.freeze()
    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        replies = list(pool.map(lambda number: world.api("ns1").put(f"frozen-{number}.{SHOP}", address_record(EAST)), range(10)))
    for member in world.etcd.members:
        member.process.thaw()
    world.write("ns1", "thawed")
    equal([reply.text for reply in replies if reply.status != 503 or "etcd" not in reply.text], [], "the other responses")
    world.check_all_kept()


@story("without etcd, answers and reads go on, and nodes with an old copy or none deny no name")
def _(world: World) -> None:
    world.nodes["ns2"].stop()
    missed = world.write("ns1", "missed")
    world.stop_etcd()
    world.api("ns1").get(missed).expect()
    equal((world.api("ns1").get(f"none.{SHOP}").status, world.api("ns1").put(f"none.{SHOP}", address_record(EAST)).status), (503, 503), "the statuses")
    world.nodes["ns2"].start()
    world.restart_empty("ns3")
    wait_until("ns3 runs", lambda: world.nodes["ns3"].http_status("/readyz") == 503, 20)
    for node in ("ns2", "ns3"):
        wait_until(f"{node} raises the alarm", lambda n=node: "team_copy" in world.nodes[n].alarms(), 30, every=0.5)
    equal([world.nodes[node].addresses(missed) for node in NODES], [["10.1.1.1"], ["<SERVFAIL>"], ["<SERVFAIL>"]], "the name that ns2 has missed")
    equal([world.nodes[node].addresses(WWW) for node in NODES], [[EAST], [EAST], ["<SERVFAIL>"]], "an older name")
    equal([world.offers_transfer(node) for node in NODES], [True, False, False], "the offers of a transfer")
    equal(world.nodes["ns3"].http_status("/readyz"), 503, "the readiness of ns3")
    world.etcd.start()
    world.check_all_kept()


@story("etcd is restored from an older snapshot while a node starts empty, and later is emptied")
def _(world: World) -> None:
    snapshot = world.snapshot()
    deleted = f"w0-0.{SHOP}"
    world.api("ns1").delete(deleted).expect()
    del world.acknowledged[deleted]
    for node in NODES:
        world.write(node, f"after-snapshot-{node}")
    world.stop_etcd()
    for node in ("ns1", "ns2"):
        world.nodes[node].process.freeze()
    world.restore_etcd(snapshot)
    world.restart_empty("ns3")
    wait_until("ns3 runs", lambda: world.nodes["ns3"].http_status("/readyz") == 503, 20)
    equal(world.nodes["ns3"].addresses(f"after-snapshot-ns1.{SHOP}"), ["<SERVFAIL>"], "the answer before the comparison")
    for node in ("ns1", "ns2"):
        world.nodes[node].process.thaw()
    world.write("ns3", "after-restore")
    world.check_all_kept()
    check(deleted not in world.api("ns3").names(), "the deletion is kept, too")
    world.stop_etcd()
    for member in world.etcd.members:
        shutil.rmtree(member.home)
    world.etcd.start()
    world.write("ns2", "after-loss")
    world.check_all_kept()
    equal([alarm for node in world.nodes.values() for alarm in node.alarms() if alarm.startswith("team")], [], "the alarms")


@story("a copy that has diverged is set aside with an alarm")
def _(world: World) -> None:
    snapshot = world.snapshot()
    for node in ("ns2", "ns3"):
        shutil.copytree(world.nodes[node].state / "teams", world.lab.directory / f"backup-{node}")
    lone = f"lone.{SHOP}"
    world.api("ns1").put(lone, address_record("10.1.1.1")).expect()
    for server in world.nodes.values():
        server.stop()
    world.restore_etcd(snapshot)
    for node in ("ns2", "ns3"):
        shutil.copytree(world.lab.directory / f"backup-{node}", world.nodes[node].state / "teams", dirs_exist_ok=True)
        world.nodes[node].start(wait=False)
    for node in ("ns2", "ns3"):
        world.nodes[node].wait_ready()
    world.write("ns2", "other-line")
    world.nodes["ns1"].start()
    world.check_all_kept()
    wait_until("ns1 raises the alarm", lambda: "team_names" in world.nodes["ns1"].alarms(), 10)
    (file,) = (world.nodes["ns1"].state / "teams").glob("*.diverged")
    check(lone in file.read_text(), "the file has the write")
    file.unlink()
    wait_until("the alarm ends", lambda: "team_names" not in world.nodes["ns1"].alarms(), 10)


@story("writes wait for a node that lacks the team, which then gets its names")
def _(world: World) -> None:
    world.denials.end()
    world.nodes["ns3"].configure(CLUSTER).ctl("reload", "--force")
    check("ns3 does not have the team" in world.api("ns1").put(f"late.{SHOP}", address_record(EAST)).expect(503).text, "the reason")
    shutil.rmtree(world.nodes["ns3"].state / "teams")
    world.nodes["ns3"].configure(CLUSTER + TEAMS).reload()
    world.write("ns1", "late")
    world.check_all_kept()
    check(world.denials.answers > 1000 and world.denials.transferred, f"the names were watched with {world.denials.answers} queries")


isolate()
tell(World)
