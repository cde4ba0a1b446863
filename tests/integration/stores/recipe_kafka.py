#!/usr/bin/env python3
"""Follows the Kafka guide with one real cluster in three datacenters. Each has a broker, and an application whose health page writes."""

import itertools
import shlex
import shutil
import sys
import threading
import time
from typing import Any

if "--help" in sys.argv[1:]:  # before the imports, which need further packages
    print(f"usage: {sys.argv[0]}\n\n{__doc__}")
    sys.exit()

import yaml
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, ConfigResource, NewTopic

from active_sites import APPLICATIONS, ROUTER, ActiveSites, check_of_guide
from world import Lab, check, equal, needs_namespaces, story, tell
from lab import maven
from lab.kafka_node import PASSWORD, KafkaNode
from lab.manual import Page
from lab.network import Network, disconnect, inside, partition
from lab.pki import authority
from lab.web import WebServer

PAGE = "kafka.md"
BROKERS = {"east": "10.1.0.11", "west": "10.2.0.11", "north": "10.3.0.11"}
ALL = set(BROKERS)
PARTITIONS = 3
HEALTHY_FOR = 20  # seconds after an acknowledged write, as in the guide


class Application:
    """Create it inside its machine. `results` has, for each order of a client, when it was sent and whether it was acknowledged."""

    def __init__(self, site: str, client: dict[str, object]) -> None:
        self.producer = Producer({**client, "acks": "all", "message.timeout.ms": 5000, "request.timeout.ms": 4000, "socket.timeout.ms": 5000,
                                  "socket.connection.setup.timeout.ms": 5000, "topic.metadata.refresh.interval.ms": 3000})
        self.healthy_until = 0.0
        self.results: list[tuple[float, bool]] = []
        self.partitions = itertools.cycle(range(PARTITIONS))
        WebServer(APPLICATIONS[site], 80, lambda request: request.reply(200 if time.monotonic() < self.healthy_until else 503))
        threading.Thread(target=self.send_heartbeats, daemon=True).start()

    def send_heartbeats(self) -> None:
        for number in itertools.cycle(range(PARTITIONS)):
            self.producer.produce("health", b"", partition=number, on_delivery=self.on_heartbeat)
            time.sleep(1)
            self.producer.poll(0)

    def on_heartbeat(self, error: object, _: object) -> None:
        if error is None:
            self.healthy_until = time.monotonic() + HEALTHY_FOR

    def order(self) -> None:
        sent = time.monotonic()
        self.producer.produce("orders", b"", partition=next(self.partitions), on_delivery=lambda error, _: self.results.append((sent, error is None)))


class World:
    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        jars = maven.install("kafka")
        self.lab, self.network = lab, Network(ROUTER)
        authority(lab.directory)
        for site, address in BROKERS.items():
            self.network.add(site, address, APPLICATIONS[site])
        self.brokers = {site: KafkaNode(lab, site, jars, address, list(BROKERS.values())) for site, address in BROKERS.items()}
        for broker in self.brokers.values():
            broker.start()
        for broker in self.brokers.values():
            broker.wait_ready()
        self.client = {"bootstrap.servers": ",".join(broker.trusted for broker in self.brokers.values()), "log_level": 0}
        # The loss of any broker makes some partitions of `ledger` unwritable.
        self.administer("create_topics", NewTopic("ledger", PARTITIONS, 2), *(NewTopic(name, PARTITIONS, 3) for name in ("orders", "payments", "health")))
        east = self.brokers["east"]
        for command in Page(PAGE).commands("Setup", 1):
            east.run_tool("org.apache.kafka.tools.AclCommand", *shlex.split(command.replace("BROKER:9092", east.trusted))[1:])
        self.applications = {}
        for site in BROKERS:
            with inside(site):
                self.applications[site] = Application(site, self.client)
        self.service = ActiveSites(lab, self.config(), PASSWORD, self.write)

    def administer(self, method: str, *items: object) -> None:
        admin = AdminClient(self.client)
        for result in getattr(admin, method)(list(items)).values():
            result.result()

    def set_minimum(self, replicas: int) -> None:
        self.administer("alter_configs", ConfigResource("topic", "orders", {"min.insync.replicas": str(replicas)}))

    def config(self) -> dict[str, Any]:
        return {**yaml.safe_load(Page(PAGE, "yaml").blocks["One cluster in three datacenters", 0]), "checks": {"kafka": check_of_guide(PAGE, 2)}}

    def ledger(self) -> ActiveSites:
        """A service that depends on the check alone: each endpoint lists only its own broker, and no health page writes."""
        config = self.config()
        config["checks"]["kafka"]["topics"] = ["ledger"]
        config["services"] = {"ledger.gtm.example.com": {
            "policy": "weighted", "application": {"type": "tcp", "port": 80}, "stateful": "kafka",
            "endpoints": {site: {"addresses": [APPLICATIONS[site]], "stateful": [address]} for site, address in BROKERS.items()}}}
        return ActiveSites(self.lab, config, PASSWORD, self.write)

    def write(self, site: str) -> None:
        self.applications[site].order()

    def wait_for_orders(self, sites: set[str], succeed: bool = True) -> None:
        """Waits until the client's latest orders in each of these datacenters, one for each partition, have this result."""
        begin = time.monotonic()

        def latest(site: str) -> list[bool]:
            return [acknowledged for sent, acknowledged in sorted(self.applications[site].results) if sent > begin][-PARTITIONS:]
        self.service.wait(f"orders {'succeed' if succeed else 'fail'} in {sorted(sites)}",
                          lambda: all(latest(site) == [succeed] * PARTITIONS for site in sites), 40)

    def forget_outages(self) -> None:
        """Waits for the recovery, and deletes the state, because flap damping would delay the next return by ten minutes."""
        self.service.wait_healthy(ALL)
        self.service.fairway.stop()
        shutil.rmtree(self.service.fairway.state)
        self.service.fairway.start()
        self.service.wait_healthy(ALL)

    def site(self, active_controller: bool) -> str:
        return next(site for site, broker in self.brokers.items() if broker.is_active_controller() == active_controller)


@story("with the guide's grants, all datacenters get clients, and no alarm is raised", stop=True)
def _(world: World) -> None:
    world.service.wait_healthy(ALL)
    world.wait_for_orders(ALL)
    world.service.wait("no alarm is raised", lambda: not world.service.fairway.alarms(world.service.name), 20)


@story("a wrong password raises an alarm and moves no client, and the correct one needs no reload")
def _(world: World) -> None:
    service = world.service
    before = set(service.fairway.alarms())
    service.password_file.write_text("wrong")
    try:
        service.wait("an alarm is raised", lambda: set(service.fairway.alarms()) - before, 20)
        service.stays(ALL, 5)
        equal(service.incidents("critical"), [], "critical incidents")
    finally:
        service.password_file.write_text(PASSWORD)
    service.wait("the alarm ends", lambda: set(service.fairway.alarms()) <= before, 20)


@story("the shutdown of a broker moves no client, and does not page")
def _(world: World) -> None:
    world.brokers["north"].shut_down()
    world.service.stays(ALL, HEALTHY_FOR + 5)
    world.wait_for_orders(ALL)
    equal(world.service.incidents("critical"), [], "critical incidents")


@story("a min.insync.replicas that is raised meanwhile rejects all orders, and pages")
def _(world: World) -> None:
    try:
        world.set_minimum(3)
        world.wait_for_orders(ALL, succeed=False)
        world.service.wait("an incident is critical", lambda: world.service.incidents("critical"), 10)
    finally:
        world.brokers["north"].start()
        world.set_minimum(2)


@story("an isolated datacenter gets no clients, even if only its stale metadata look healthy")
def _(world: World) -> None:
    world.forget_outages()
    ledger = world.ledger()
    ledger.wait_healthy(ALL)
    isolated = world.site(active_controller=False)
    others = ALL - {isolated}

    def dropped() -> bool:
        return "has continued without it" in str(ledger.fairway.status())
    world.network.filter("isolation", partition([isolated], others))
    try:
        world.service.wait_served(others)
        world.wait_for_orders(others)
        ledger.wait("the broker is known to be isolated", dropped, 10)
        ledger.wait_served(others, 10)
        ledger.stays(others, 10)
        check(ledger.incidents("critical"), "the unwritable partitions page")
    finally:
        world.network.filter("isolation", [])
        ledger.fairway.stop()


@story("clients write through the loss of the datacenter with the active controller, and it returns without an operator")
def _(world: World) -> None:
    world.forget_outages()
    lost = world.site(active_controller=True)
    world.network.filter("power", disconnect([lost]))
    world.brokers[lost].process.kill()
    world.service.wait_served(ALL - {lost})
    world.wait_for_orders(ALL - {lost})
    world.service.stays(ALL - {lost}, 10)
    equal(world.service.incidents("critical"), [], "critical incidents while two datacenters work")
    world.network.filter("power", [])
    world.brokers[lost].start()
    world.service.wait_healthy(ALL)
    world.wait_for_orders(ALL)


tell(World)
