#!/usr/bin/env python3
"""The recipe volume-replication with a real Prometheus, which scrapes a mock exporter in each of two datacenters."""

from __future__ import annotations

import json
import pathlib
import re
import threading
import time

from world import HEAD, ROOT, Failure, Fairwayd, Lab, Process, equal, story, tell, wait_until

from lab.web import Request, WebServer

SITES = ("east", "west")
DRBD, RBD = "drbd_out_of_sync", "rbd_mirror_age"


def drbd(role: str, out_of_sync: int, connection: str = "Connected", disk: str = "UpToDate") -> str:
    """As src/plugin/prometheus.rs of drbd-reactor with `enums = true`. The bytes are those of this node's bitmap for its peer."""
    enums = (("drbd_resource_role", role, ("Primary", "Secondary")), ("drbd_device_state", disk, ("UpToDate", "Inconsistent")),
             ("drbd_connection_state", connection, ("Connected", "Connecting", "StandAlone")))
    states = "".join(f'{metric}{{name="db",{metric}="{name}"}} {int(name == state)}\n' for metric, state, names in enums for name in names)
    return states + f'drbd_peerdevice_outofsync_bytes{{name="db",conn_name="peer",peer_node_id="1",volume="0"}} {out_of_sync}\n'


def rbd(age: int | None) -> str:
    """The counters of Ceph's src/tools/rbd_mirror/Types.h. Those of an image belong to its replayer, so a primary has none."""
    image = "" if age is None else f'ceph_rbd_mirror_snapshot_image_local_timestamp{{image="db",pool="rbd"}} {time.time() - age}\n'
    return "ceph_rbd_mirror_snapshot_snapshots 12\n" + image


def scraped_recipe(lab: Lab, name: str, interval: str, exporters: dict[str, WebServer]) -> pathlib.Path:
    """Starts a Prometheus, and returns a copy of the recipe that queries it."""
    targets = [{"targets": ["{}:{}".format(*server.server_address)], "labels": {"datacenter": site}} for site, server in exporters.items()]
    settings, recipe = lab.directory / f"{name}.yml", lab.directory / f"{name}-recipe.yaml"
    settings.write_text(json.dumps({"global": {"scrape_interval": interval}, "scrape_configs": [{"job_name": "volumes", "static_configs": targets}]}))
    listen = f"{lab.address(3)}:{lab.free_port(lab.address(3))}"
    Process(lab, name, ["prometheus", f"--config.file={settings}", f"--web.listen-address={listen}", f"--storage.tsdb.path={lab.directory}/{name}"])
    recipe.write_text((ROOT / "packaging/recipes/volume-replication.yaml").read_text().replace("prometheus:9090", listen))
    return recipe


class ColdStandby:
    """A service with automatic failover, the default intervals, and scrapes every 15 s."""

    def __init__(self, lab: Lab, name: str) -> None:
        self.cut_off, self.armed, self.promoted = threading.Event(), False, lab.directory / f"{name}.promoted"
        self.application = WebServer(lab.address(1))
        exporters = {"east": WebServer(lab.address(1), 0, self.export_east), "west": WebServer(lab.address(2), 0, self.export_west)}
        self.fairway = Fairwayd(lab, HEAD + f"""
include: [{scraped_recipe(lab, name, "15s", exporters)}]
node: {{name: ns1, runbook: true}}
self_doubt: {{references: ["tcp://{lab.address(3)}:{WebServer(lab.address(3)).port}"]}}
defaults: {{check: {{rise: 1, hold_down: 0s}}}}
checks: {{web: {{type: http, port: {self.application.port}}}}}
services:
  shop.gtm.example.com:
    policy: {{type: active_passive, follow: primary}}
    standby: cold
    failover: {{mode: automatic, after: 0s}}
    hooks: {{fence: {{exec: [/bin/sleep, "30"]}}, promote: {{exec: [/usr/bin/touch, {self.promoted}]}}}}
    application: web
    stateful: {DRBD}
    endpoints: {{east: {{addresses: [{lab.address(1)}]}}, west: {{addresses: [{lab.address(2)}]}}}}
""", name=f"fairwayd-{name}").start()

    def export_east(self, request: Request) -> None:
        if self.cut_off.is_set():
            time.sleep(15)  # The scrape times out.
        else:
            request.reply(200, drbd("Primary", 0).encode())

    def export_west(self, request: Request) -> None:
        if self.armed:
            self.cut_off.set()
        request.reply(200, drbd("Secondary", 0, "Connecting" if self.armed else "Connected").encode())

    def is_ready(self) -> bool:
        return self.fairway.metric("fairway_service_automatic_failover_ready") == 1

    def cut_off_east(self) -> None:
        """Ends the replication and the scrapes of east at the worst time: just before a scrape of west."""
        wait_until("automatic failover is ready", self.is_ready, 60, every=0.5)
        self.armed = True
        wait_until("west is scraped", self.cut_off.is_set, 20)


class World:
    def __init__(self, lab: Lab) -> None:
        self.lab, self.metrics = lab, dict.fromkeys(SITES, "")
        addresses = {site: lab.address(number) for number, site in enumerate(SITES, 1)}
        exporters = {site: WebServer(addresses[site], 0, lambda request, site=site: request.reply(200, self.metrics[site].encode())) for site in SITES}
        recipe = scraped_recipe(lab, "prometheus", "1s", exporters)
        self.fairway = Fairwayd(lab, HEAD + f"""
include: [{recipe}]
defaults: {{check: {{interval: 500ms, rise: 2, hold_down: 0s}}}}
services:
  store.gtm.example.com:
    policy: weighted
    stateful: {{all: [{DRBD}, {RBD}]}}
    endpoints: {{east: {{addresses: [{addresses["east"]}]}}, west: {{addresses: [{addresses["west"]}]}}}}
""").start()

    def expect(self, check: str, **wanted: str) -> None:
        """For each datacenter: the outcome, the role if there is one, and `lag` if one is reported."""
        seen: dict[str, str] = {}

        def matches() -> bool:
            for member in self.fairway.status()["members"]:
                if member["check"] == check and member["last"]:
                    facts = dict(fact.split("=", 1) for fact in member["last"]["facts"].split())
                    seen[member["datacenter"]] = " ".join(filter(None, [member["last"]["outcome"], facts.get("role"), "lag" * ("lag" in facts)]))
            return seen == wanted
        try:
            wait_until("", matches, 40, every=0.3)
        except Failure:
            raise Failure(f"{check}: expected {wanted}; seen {seen}") from None


@story("DRBD: the copy fails while it is behind, also after the loss of the primary, and the primary passes")
def _(world: World) -> None:
    world.metrics.update(east=drbd("Primary", 0), west=drbd("Secondary", 0))
    world.expect(DRBD, east="pass primary", west="pass standby lag")
    world.metrics.update(east=drbd("Primary", 4096))
    world.expect(DRBD, east="pass primary", west="fail")
    world.metrics.update(east="")
    world.expect(DRBD, east="unknown", west="fail")
    world.metrics.update(east=drbd("Secondary", 8192), west=drbd("Primary", 8192))  # during a resynchronization both have the bitmap
    world.expect(DRBD, east="fail", west="pass primary")


@story("DRBD: a copy fails if it is StandAlone or Inconsistent, and its lag becomes unknown without a connection")
def _(world: World) -> None:
    for fault in ({"connection": "StandAlone"}, {"disk": "Inconsistent"}):
        world.metrics.update(east=drbd("Primary", 0), west=drbd("Secondary", 0))
        world.expect(DRBD, east="pass primary", west="pass standby lag")
        world.metrics.update(west=drbd("Secondary", 0, **fault))
        world.expect(DRBD, east="pass primary", west="fail")
    world.metrics.update(east=drbd("Secondary", 0, "Connecting"), west=drbd("Primary", 0, "Connecting"))
    world.expect(DRBD, east="pass standby", west="pass primary")


@story("DRBD: a power loss fails over unattended, with scrapes every 15 s and a slow fence")
def _(world: World) -> None:
    service = ColdStandby(world.lab, "power-loss")
    service.cut_off_east()
    service.application.stop()
    wait_until("west is promoted", service.promoted.exists, 60, every=0.5)


@story("DRBD: a copy that was cut off long before the loss of the primary needs approval")
def _(world: World) -> None:
    service = ColdStandby(world.lab, "stale-copy")
    service.cut_off_east()
    wait_until("west reports its age", lambda: re.search(r"lag=[1-9]", json.dumps(service.fairway.status()["members"])), 10, every=0.5)
    time.sleep(45)  # East continues to accept writes.
    service.application.stop()
    wait_until("approval is requested", lambda: any(alarm.startswith("approval") for alarm in service.fairway.alarms()), 15, every=0.5)
    equal(service.promoted.exists(), False, "west is promoted")


@story("RBD: the datacenter that replays is the standby, and a stopped replay makes no primary")
def _(world: World) -> None:
    world.metrics.update(east=rbd(None), west=rbd(40))
    world.expect(RBD, east="pass primary", west="pass standby lag")
    world.metrics.update(west=rbd(None))
    world.expect(RBD, east="pass", west="pass")
    world.metrics.update(east=rbd(40))
    world.expect(RBD, east="pass standby lag", west="pass primary")
    world.metrics.update(west="")
    world.expect(RBD, east="pass standby lag", west="unknown")


tell(World)
