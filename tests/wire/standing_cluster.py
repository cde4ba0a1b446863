#!/usr/bin/env python3
"""NSD copies a signed zone from all three nodes of a cluster, while they decide, stop and return."""

import pathlib
import shutil
import sys
import time

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in (".", "integration")]
from cluster_world import Cluster  # noqa: E402
from lab import Lab, check, equal, story, tell, wait_until  # noqa: E402
from lab.dns import ask, exchange_tcp, parse, query  # noqa: E402
from lab.nsd import NsdSecondary  # noqa: E402

ZONE, WWW = "gtm.example.com", "www.gtm.example.com"
SERVICES = """
  www.gtm.example.com:
    policy: {type: active_passive, order: [east, west]}
    failback: manual
    application: web
    endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}}
"""


class Stage(Cluster):
    def __init__(self, lab: Lab) -> None:
        super().__init__(lab, SERVICES)
        self.secondary = NsdSecondary(lab)
        self.versions: dict[int, list[str]] = {}
        key = lab.directory / "zone.key"
        self.nodes["ns1"].ctl("key", "new", ZONE, "--file", key)
        more = ', dnssec: {{key: zone.key}}, transfer: {{secondaries: ["{}"], allow: [127.0.0.0/8]}}'.format(self.secondary.address)
        for node in self.nodes.values():
            shutil.copy(key, node.home)
            node.config.write_text(node.config.read_text().replace("]}}}\ndatacenters", "]}" + more + "}}\ndatacenters"))
            node.reload()
        self.secondary.start(ZONE, *(node.dns for node in self.nodes.values()))

    def copied(self) -> list[str]:
        """What the secondary answers. Meanwhile, every version that a node offers is compared with the others of its serial."""
        for name, node in self.nodes.items():
            records = parse(exchange_tcp(node.dns, query(ZONE, 252))).answers if node.process.alive() else []
            if records:
                addresses = [r.data for r in records if r.data in self.sites.values()]
                equal(self.versions.setdefault(records[0].data[2], addresses), addresses, f"serial {records[0].data[2]} of {name}")
        return self.secondary.addresses(WWW)

    def wait_copied(self, site: str) -> None:
        wait_until(f"the secondary answers {site}", lambda: self.copied() == [self.sites[site]], 60)

    def wait_agreed(self) -> None:
        def serials() -> set[int]:
            self.copied()
            servers = [self.secondary.dns, *(node.dns for node in self.nodes.values() if node.process.alive())]
            return {ask(server, ZONE, "SOA").answers[0].data[2] for server in servers}
        wait_until("one serial everywhere", lambda: len(serials()) == 1, 60)


@story("the nodes and the secondary agree on one serial", stop=True)
def _(stage: Stage) -> None:
    stage.wait_copied("east")
    stage.wait_agreed()


@story("a datacenter fails with its node, and the secondary follows the other two", stop=True)
def _(stage: Stage) -> None:
    stage.nodes["ns1"].kill()
    stage.web["east"].kill()
    stage.wait_copied("west")
    stage.wait_agreed()


@story("the node that missed the failover returns, and offers no version that undoes it")
def _(stage: Stage) -> None:
    known = set(stage.versions)
    stage.web["east"].start()
    stage.nodes["ns1"].start()
    wait_until("ns1 offers the zone", lambda: stage.copied() and parse(exchange_tcp(stage.nodes["ns1"].dns, query(ZONE, 252))).answers, 60)
    stage.wait_agreed()
    equal([a for serial, a in stage.versions.items() if serial not in known and a != [stage.sites["west"]]], [], "new versions without west")


@story("a failback reaches the secondary, and the serial then stays")
def _(stage: Stage) -> None:
    wait_until("east is healthy", lambda: stage.nodes["ns2"].try_ctl("failback", WWW).returncode == 0, 60)
    stage.wait_copied("east")
    stage.wait_agreed()
    known, end = len(stage.versions), time.monotonic() + 8
    wait_until("several polls have passed", lambda: stage.copied() and time.monotonic() > end, 30)
    check(len(stage.versions) <= known + 1, f"the nodes keep raising the serial: {stage.versions}")


if __name__ == "__main__":
    tell(Stage)
