#!/usr/bin/python3
"""The recipe volume-replication with a real Prometheus, which scrapes a mock exporter in each of two datacenters."""

from __future__ import annotations

import json
import time

from world import HEAD, ROOT, Failure, Fairwayd, Lab, Process, story, tell, wait_until

from lab.web import WebServer

SITES = ("east", "west")
DRBD, RBD = "drbd_out_of_sync", "rbd_mirror_age"


def drbd(role: str, out_of_sync: int) -> str:
    """As src/plugin/prometheus.rs of drbd-reactor with `enums = true`. The bytes are those of this node's bitmap for its peer."""
    roles = "".join(f'drbd_resource_role{{name="db",drbd_resource_role="{name}"}} {int(name == role)}\n' for name in ("Primary", "Secondary"))
    return roles + f'drbd_peerdevice_outofsync_bytes{{name="db",conn_name="peer",peer_node_id="1",volume="0"}} {out_of_sync}\n'


def rbd(age: int | None) -> str:
    """The counters of Ceph's src/tools/rbd_mirror/Types.h. Those of an image belong to its replayer, so a primary has none."""
    image = "" if age is None else f'ceph_rbd_mirror_snapshot_image_local_timestamp{{image="db",pool="rbd"}} {time.time() - age}\n'
    return "ceph_rbd_mirror_snapshot_snapshots 12\n" + image


class World:
    def __init__(self, lab: Lab) -> None:
        self.metrics = dict.fromkeys(SITES, "")
        addresses = {site: lab.address(number) for number, site in enumerate(SITES, 1)}
        ports = {site: WebServer(addresses[site], 0, lambda request, site=site: request.reply(200, self.metrics[site].encode())).port for site in SITES}
        targets = [{"targets": [f"{addresses[site]}:{ports[site]}"], "labels": {"datacenter": site}} for site in SITES]
        settings, recipe = lab.directory / "prometheus.yml", lab.directory / "recipe.yaml"
        settings.write_text(json.dumps({"global": {"scrape_interval": "1s"}, "scrape_configs": [{"job_name": "volumes", "static_configs": targets}]}))
        listen = f"{lab.address(3)}:{lab.free_port(lab.address(3))}"
        Process(lab, "prometheus", ["prometheus", f"--config.file={settings}", f"--web.listen-address={listen}", f"--storage.tsdb.path={lab.directory}/tsdb"])
        recipe.write_text((ROOT / "packaging/recipes/volume-replication.yaml").read_text().replace("prometheus:9090", listen))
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
    world.expect(DRBD, east="pass primary", west="pass standby")
    world.metrics.update(east=drbd("Primary", 4096))
    world.expect(DRBD, east="pass primary", west="fail")
    world.metrics.update(east="")
    world.expect(DRBD, east="unknown", west="fail")
    world.metrics.update(east=drbd("Secondary", 8192), west=drbd("Primary", 8192))  # during a resynchronization both have the bitmap
    world.expect(DRBD, east="fail", west="pass primary")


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
