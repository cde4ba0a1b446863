#!/usr/bin/env python3
"""Follows the Cassandra guide with a real cluster and a writing client. East has three nodes, and west has one to save CPU time."""

import itertools
import json
import logging
import shlex
import sys
from typing import Any

if "--help" in sys.argv[1:]:  # before the imports, which need further packages
    print(f"usage: {sys.argv[0]}\n\n{__doc__}")
    sys.exit()

import yaml
from cassandra import AlreadyExists, ConsistencyLevel, DriverException
from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile, NoHostAvailable
from cassandra.policies import ConstantReconnectionPolicy, WhiteListRoundRobinPolicy

from active_sites import APPLICATIONS, ROUTER, ActiveSites, check_of_guide
from world import ROOT, Failure, Lab, check, equal, needs_namespaces, story, tell, wait_until
from lab import maven
from lab.cassandra_node import CassandraNode
from lab.manual import Page
from lab.network import Network, disconnect, inside
from lab.pki import authority
from lab.web import WebServer

PAGE, PASSWORD = "cassandra.md", "secret"
NODES = {"east": ["10.1.0.11", "10.1.0.12", "10.1.0.13"], "west": ["10.2.0.11"]}
EAST, WEST, BOTH = {"east"}, {"west"}, {"east", "west"}
# Cassandra divides the rate by the three other nodes. These rows then take a minute, twice as long as Fairway waits without hints.
HINT_RATE, MISSED_ROWS, ROW_BYTES = "192KiB", 100, 40_000
APPLICATION_SCHEMA = f"""
CREATE KEYSPACE feed WITH replication = {{'class': 'NetworkTopologyStrategy', 'east': 3}};
CREATE TABLE feed.posts (id int PRIMARY KEY, body text);
CREATE ROLE feed WITH LOGIN = true AND PASSWORD = '{PASSWORD}';
GRANT ALL ON KEYSPACE feed TO feed;
"""


class Client:
    """Uses one node as its coordinator, at LOCAL_QUORUM."""

    def __init__(self, address: str, user: str, password: str) -> None:
        self.address, self.login = address, PlainTextAuthProvider(user, password)
        self.session: Any = None
        self.error: Exception | None = None
        self.rows: list[Any] = []

    def connect(self) -> Any:
        profile = ExecutionProfile(WhiteListRoundRobinPolicy([self.address]), consistency_level=ConsistencyLevel.LOCAL_QUORUM)
        return Cluster([self.address], protocol_version=4, auth_provider=self.login, execution_profiles={EXEC_PROFILE_DEFAULT: profile},
                       schema_metadata_enabled=False, control_connection_timeout=10, reconnection_policy=ConstantReconnectionPolicy(1, None)).connect()

    def attempt(self, statement: str, seconds: float = 3) -> bool:
        try:
            self.session = self.session or self.connect()
            self.rows = list(self.session.execute(statement, timeout=seconds))
        except (DriverException, NoHostAvailable) as error:
            self.error = error
            return isinstance(error, AlreadyExists) or "already exists" in str(error)  # after an attempt that timed out
        return True

    def execute(self, statement: str) -> list[Any]:
        try:
            wait_until(statement[:100], lambda: self.attempt(statement, 20), 30, every=1)
        except Failure as failure:
            raise Failure(f"{failure}: {self.error}") from None
        return self.rows


class World:
    service: ActiveSites

    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        jars = maven.install("cassandra")
        logging.getLogger("cassandra").setLevel(logging.CRITICAL)
        self.lab, self.network = lab, Network(ROUTER)
        self.shell, self.sql = Page(PAGE), Page(PAGE, "sql").blocks
        authority(lab.directory)
        ring, nodes = NODES["east"] + NODES["west"], []
        for site, addresses in NODES.items():
            self.network.add(site, APPLICATIONS[site])
            with inside(site):
                WebServer(APPLICATIONS[site], 80)
            for number, address in enumerate(addresses, 1):
                self.network.add(f"{site}{number}", address)
                nodes.append(CassandraNode(lab, f"{site}{number}", jars, site, address, ring, hinted_handoff_throttle=HINT_RATE))
                nodes[-1].start()
        for node in nodes:
            node.wait_ready()
        *self.east, self.west = nodes
        self.admin = Client(ring[0], "cassandra", "cassandra")
        wait_until("the ring has formed", lambda: len(self.admin.execute("SELECT peer FROM system.peers_v2")) == len(ring) - 1, 30, every=1)
        self.clients = {site: Client(addresses[0], "feed", PASSWORD) for site, addresses in NODES.items()}
        self.keys = itertools.count()
        self.acknowledged: set[int] = set()

    def administer(self, script: str) -> None:
        for statement in script.replace("'west': 3", "'west': 1").replace("...", PASSWORD).split(";")[:-1]:
            self.admin.execute(statement)

    def follow(self, section: str, step: int) -> None:
        """West's node has every range, so nodetool runs only there."""
        self.administer(self.sql.get((section, step), ""))
        if (section, step) in self.shell.blocks:
            for program, *arguments in map(shlex.split, self.shell.commands(section, step)):
                tool = self.west.nodetool if program == "nodetool" else self.service.fairway.ctl
                tool(*arguments)

    def start_fairway(self) -> None:
        """The example's service, with the guide's check."""
        example = yaml.safe_load((ROOT / "packaging/examples/s3-s4-two-datacenters-eventual.yaml").read_text())
        store = check_of_guide(PAGE, 3)
        equal(example["checks"]["store"]["query"], store["query"], "the example's query")
        example["services"]["feed.gtm.example.com"]["endpoints"]["west"]["stateful"] = NODES["west"]
        config = {"checks": {"web": {"type": "http", "port": 80}, "store": store}, "services": example["services"]}
        self.service = ActiveSites(self.lab, config, PASSWORD, self.write)

    def write(self, site: str, size: int = 1) -> bool:
        key = next(self.keys)
        if self.clients[site].attempt(f"INSERT INTO feed.posts (id, body) VALUES ({key}, '{'x' * size}')"):
            self.acknowledged.add(key)
        return key in self.acknowledged

    def write_rows(self, site: str, count: int, size: int = 1) -> set[int]:
        """Returns the keys that were acknowledged."""
        before = set(self.acknowledged)
        for _ in range(count):
            wait_until(f"{site} accepts a write", lambda: self.write(site, size), 20, every=0.5)
        return self.acknowledged - before

    def missing(self, site: str, keys: set[int]) -> int:
        return len(keys - {row.id for row in self.clients[site].execute("SELECT id FROM feed.posts")})

    def lose_west(self) -> None:
        def convictions() -> int:
            return self.east[0].process.log.read_text().count(f"{self.west.address}:7000 is now DOWN")
        before = convictions()
        self.network.filter("west", disconnect(["west", self.west.machine]))
        self.service.wait_served(EAST)
        self.service.wait("east's coordinator considers west down", lambda: convictions() > before, 60)


@story("after the setup, a datacenter without replicas gets no clients", stop=True)
def _(world: World) -> None:
    world.follow("Setup", 1)
    world.administer(world.sql["Setup", 2].replace(", 'west': 3", "") + APPLICATION_SCHEMA)
    world.start_fairway()
    world.service.wait_healthy(EAST)


@story("a new datacenter gets clients only when it has been rebuilt", stop=True)
def _(world: World) -> None:
    rows = world.write_rows("east", 20)
    world.follow("Adding a datacenter", 1)
    world.service.stays(EAST, 15)
    equal(world.missing("west", rows), len(rows), "rows that west lacks before the rebuild")
    world.follow("Adding a datacenter", 2)
    world.follow("Adding a datacenter", 3)
    world.service.wait_healthy(BOTH)
    equal(world.missing("west", rows), 0, "rows that west lacks")


@story("check-config warns of the account cassandra")
def _(world: World) -> None:
    fairway = world.service.fairway
    candidate = fairway.home / "candidate.yaml"
    candidate.write_text(fairway.config.read_text().replace("user: fairway", "user: cassandra"))
    before, after = (fairway.try_ctl("check-config", "--offline", file).stderr for file in (fairway.config, candidate))
    equal(after.count("warning:"), before.count("warning:") + 1, after)


@story("a datacenter that has lost power returns without an operator, once it has the writes that it missed")
def _(world: World) -> None:
    service = world.service
    world.lose_west()
    world.west.process.kill()
    rows = world.write_rows("east", MISSED_ROWS, ROW_BYTES)
    pages = service.incidents("critical")
    world.network.filter("west", [])
    world.west.start()
    alarms: set[str] = set()

    def returned() -> bool:
        alarms.update(service.fairway.alarms(service.name))
        return "west" in service.served()
    service.wait("west gets clients", returned, 200)
    equal(world.missing("west", rows), 0, "rows that west lacks when it gets clients")
    check("catching_up" in alarms, f"the wait raises a warning: {alarms}")
    service.wait("the warning ends", lambda: "catching_up" not in service.fairway.alarms(), 10)
    equal(pages, [], "critical incidents while east worked")


@story("after an outage longer than the hint window, the drain keeps clients away until the repair")
def _(world: World) -> None:
    world.east[0].nodetool("setmaxhintwindow", "1")
    world.lose_west()
    rows = world.write_rows("east", 20)
    world.follow("After a long outage", 1)
    world.network.filter("west", [])
    world.service.stays(EAST, 45)
    lacking = world.missing("west", rows)
    world.follow("After a long outage", 2)
    world.follow("After a long outage", 3)
    world.service.wait_healthy(BOTH)
    equal(lacking, len(rows), "rows that west lacked before the repair")
    written = set(world.acknowledged)
    wait_until("both have every acknowledged row", lambda: not any(world.missing(site, written) for site in BOTH), 5, every=1)
    equal(world.shell.unused, set(), "steps of the guide that did not run")


@story("with one of three nodes dead, a datacenter keeps its clients, and an alarm names the node")
def _(world: World) -> None:
    node = world.east[2]
    node.process.kill()
    world.service.stays(BOTH, 15)
    world.write_rows("east", 3)
    world.service.wait("an alarm names the node", lambda: node.address in json.dumps(world.service.fairway.status()["alarms"]), 5)


@story("with two nodes dead, it rejects writes and loses its clients")
def _(world: World) -> None:
    world.east[1].process.kill()
    world.service.wait_served(WEST)
    check(not world.write("east"), "east rejects writes")
    world.write_rows("west", 3)
    equal(world.service.incidents("critical"), [], "critical incidents")


tell(World)
