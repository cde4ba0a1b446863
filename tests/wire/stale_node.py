#!/usr/bin/env python3
"""Nodes of a cluster with different zones or keys: what NSD gets from them as their secondary, and what they report."""

import pathlib
import shutil
import socket
import sys
import time
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Fairwayd, Lab, check, equal, story, tell, wait_until  # noqa: E402
from lab.dns import exchange_tcp, parse, query  # noqa: E402
from lab.nsd import NsdSecondary  # noqa: E402
from lab.pki import authority, certificate  # noqa: E402

CONFIG = """
node: {name: $me}
dns: {listen: ["$listen"], threads: 1}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones:
  example:
    nameservers: {ns1: [192.0.2.53], ns2: [198.51.100.53]}
    records: ["www 300 A 192.0.2.$www"]
    dnssec: {key: zone.key}
    transfer: {secondaries: ["$secondary"], allow: [127.0.0.0/8]}
datacenters: {east: {}, west: {}, north: {}}
cluster:
  name: prod
  tls: {cert: "$pki/$me.pem", key: "$pki/$me.key", ca: "$pki/ca.pem"}
  listen: ["$own"]
  no_quorum: hold
  nodes:
    ns1: {datacenter: east, url: "https://$ns1"}
    ns2: {datacenter: west, url: "https://$ns2"}
    $third
$references
services:
  shop.example:
    policy: {type: active_passive, order: [east, west]}
    unchecked: true
    endpoints: {east: {addresses: [198.51.100.1]}, west: {addresses: [198.51.100.2]}}
  both.example:
    policy: all
    unchecked: true
    endpoints: {east: {addresses: [198.51.100.11]}, west: {addresses: [198.51.100.12]}}
"""
EAST, WEST = "198.51.100.1", "198.51.100.2"
SETTLED = 5  # seconds in which a node that has connected would have offered its zone, and the secondary fetched it


class Stage:
    """The secondary has only ns1 and ns2 as its primaries."""

    def __init__(self, lab: Lab) -> None:
        self.secondary = NsdSecondary(lab)
        pki = lab.directory / "pki"
        pki.mkdir()
        authority(pki)
        addresses = {f"ns{n}": lab.address(10 + n) for n in (1, 2, 3)}
        self.links = {name: f"{address}:{lab.free_port(address)}" for name, address in addresses.items()}
        nodes = []
        for name, address in addresses.items():
            certificate(pki, name)
            port = lab.free_port(address)
            nodes.append(Fairwayd(lab, CONFIG, name=name, me=name, listen=f"{address}:{port}", own=self.links[name], pki=pki, www=1,
                                  secondary=self.secondary.address, third=self.third("full"), references="", **self.links))
            nodes[-1].dns = (address, port)
        self.nodes = self.ns1, self.ns2, self.ns3 = nodes
        self.ns1.ctl("key", "new", "example", "--file", self.ns1.home / "zone.key")
        for node in nodes[1:]:
            shutil.copy(self.ns1.home / "zone.key", node.home)
        self.secondary.start("example", self.ns1.dns, self.ns2.dns)
        # Two locations need a reference. This one times out, because one connection fills its queue.
        self.reference = socket.create_server((lab.address(9), 0), backlog=0)
        self.queued = socket.create_connection(self.reference.getsockname())

    def third(self, role: str) -> str:
        return f'ns3: {{datacenter: north, url: "https://{self.links["ns3"]}", role: {role}}}'

    def wait_copied(self, name: str, address: str) -> None:
        wait_until(f"the secondary answers {address} for {name}", lambda: self.secondary.addresses(f"{name}.example") == [address], 45)

    def expect_kept(self, stale: Fairwayd, www: int) -> None:
        def kept() -> None:
            equal(self.secondary.addresses("www.example"), [f"192.0.2.{www}"], "the secondary's answer")
            equal(offered(stale), [], f"what {stale.name} offers")
        throughout(SETTLED, kept)


def throughout(seconds: float, verify: Callable[[], None]) -> None:
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        verify()
        time.sleep(0.2)


def offered(node: Fairwayd) -> list[str]:
    """The addresses in its transfer."""
    return parse(exchange_tcp(node.dns, query("example", 252))).addresses


def wait_connected(*nodes: Fairwayd) -> None:
    names = [node.name for node in nodes]
    for node in nodes:
        wait_until(f"{node.name} is connected to {names}",
                   lambda: [n["name"] for n in node.status()["cluster"]["nodes"] if n["heard"] and not n["stopped"]] == names, 30)


def change(www: int, *nodes: Fairwayd) -> None:
    for node in nodes:
        node.configure(CONFIG, www=www).reload()


def zone_alarms(node: Fairwayd) -> list[str]:
    return sorted({alarm for alarm in node.alarms() if alarm.startswith(("zone", "keys", "transfer", "secondary", "signatures"))})


@story("the secondary gets the zone of the cluster", stop=True)
def _(stage: Stage) -> None:
    for node in stage.nodes:
        node.start()
    wait_connected(*stage.nodes)
    stage.wait_copied("www", "192.0.2.1")
    check("depend on this one" not in stage.ns1.ctl("--json", "check-config", stage.ns1.config), "a cluster is warned of")


@story("a node that returns with old files withholds its zone, and `cluster` shows the difference", stop=True)
def _(stage: Stage) -> None:
    stage.ns1.kill()
    change(2, stage.ns2, stage.ns3)
    stage.wait_copied("www", "192.0.2.2")
    stage.ns1.start()
    wait_connected(*stage.nodes)
    stage.expect_kept(stage.ns1, 2)
    check("records of example" in stage.ns2.ctl("cluster"), stage.ns2.ctl("cluster"))
    equal(zone_alarms(stage.ns1), [], "alarms within the time of a rollout")
    equal(stage.ns1.metric("fairway_secondary_lag_seconds", zone="example") < 2, True, "ns1 reports no lag of its own")


@story("a node with another key, and a node that the secondary does not know, raise alarms within a minute", stop=True)
def _(stage: Stage) -> None:
    key = stage.ns1.home / "zone.key"
    stage.ns1.stop()
    shutil.rmtree(stage.ns1.state)
    key.unlink()
    stage.ns1.ctl("key", "new", "example", "--file", key)
    stage.ns1.configure(CONFIG, www=2).start()
    wait_connected(*stage.nodes)
    stage.expect_kept(stage.ns1, 2)
    check("keys of example" in stage.ns2.ctl("cluster"), stage.ns2.ctl("cluster"))
    for node, wanted in zip(stage.nodes, (["keys_differ"], ["keys_differ"], ["keys_differ", "secondary_refuses"])):
        wait_until(f"{node.name} has the alarms {wanted}", lambda: zone_alarms(node) == wanted, 60)
    shutil.copy(stage.ns2.home / "zone.key", key)
    stage.ns1.reload()
    wait_until("ns1 offers the zone again, and the alarm ends", lambda: offered(stage.ns1) and not zone_alarms(stage.ns2), 20)


@story("no override with --this-node enters a transfer")
def _(stage: Stage) -> None:
    stage.ns1.ctl("drain", "east", "--this-node", "--reason", "test")
    wait_until("ns1 answers west", lambda: stage.ns1.addresses("shop.example") == [WEST], 20)
    throughout(3, lambda: check({EAST, "198.51.100.11"} <= set(offered(stage.ns1)), f"ns1 offers {offered(stage.ns1)}"))
    stage.ns1.ctl("freeze", "--this-node", "--reason", "test")
    wait_until("ns1 leaves the zone to the others", lambda: not offered(stage.ns1), 20)
    stage.wait_copied("shop", EAST)
    stage.ns1.ctl("unfreeze")
    stage.ns1.ctl("undrain", "east")
    wait_until("ns1 offers the zone again", lambda: EAST in offered(stage.ns1), 45)


@story("an isolated node withholds its zone")
def _(stage: Stage) -> None:
    stage.ns2.kill()
    stage.ns3.kill()
    wait_until("ns1 withholds the zone", lambda: not offered(stage.ns1), 45)
    check("cut_off" in stage.ns1.alarms(), "it is not isolated")


@story("a witness needs no key, and has no vote on the zone", stop=True)
def _(stage: Stage) -> None:
    stage.ns1.kill()
    (stage.ns3.home / "zone.key").unlink()
    for node in stage.nodes:
        node.configure(CONFIG, third=stage.third("witness"))
    stage.ns2.start()
    stage.ns3.start()
    stage.ns3.reload()
    wait_connected(stage.ns2, stage.ns3)
    change(3, stage.ns2)
    stage.wait_copied("www", "192.0.2.3")
    stage.ns1.start()
    wait_connected(*stage.nodes)
    stage.expect_kept(stage.ns1, 3)
    equal(zone_alarms(stage.ns3) + [a for a in stage.ns3.alarms() if a == "configuration"], [], "alarms of the witness")


@story("of two nodes, the one that has offered last keeps the zone over restarts and further changes", stop=True)
def _(stage: Stage) -> None:
    stage.ns3.stop()
    references = 'self_doubt: {references: ["tcp://%s:%d"]}' % stage.reference.getsockname()
    for node in (stage.ns1, stage.ns2):
        node.configure(CONFIG, third="", references=references).reload()
    for node in (stage.ns2, stage.ns1):
        node.stop()
        node.start()
        wait_connected(stage.ns1, stage.ns2)
        stage.expect_kept(stage.ns1, 3)
    change(4, stage.ns2)
    stage.wait_copied("www", "192.0.2.4")


@story("the survivor of two does not revert the zone by itself, and passes a failover on")
def _(stage: Stage) -> None:
    stage.ns2.kill()
    wait_until("ns1 offers the zone", lambda: offered(stage.ns1), 30)
    throughout(SETTLED, lambda: equal(stage.secondary.addresses("www.example"), ["192.0.2.4"], "the secondary's answer"))
    wait_until("ns1 reaches nobody", lambda: "cut_off" in stage.ns1.alarms(), 30)
    stage.ns1.ctl("drain", "east", "--reason", "it is lost")
    stage.wait_copied("shop", WEST)


@story("the secondary gets the newer records back when their node returns", stop=True)
def _(stage: Stage) -> None:
    stage.wait_copied("www", "192.0.2.2")
    stage.ns2.start()
    stage.wait_copied("www", "192.0.2.4")
    stage.wait_copied("shop", WEST)


@story("a node that has missed several serials, and starts alone, passes a failover on")
def _(stage: Stage) -> None:
    stage.ns2.ctl("undrain", "east")
    wait_until("ns1 knows that the drain has ended", lambda: not stage.ns1.status()["overrides"], 20)
    stage.ns1.stop()
    for www in (5, 6, 7):
        change(www, stage.ns2)
        stage.wait_copied("www", f"192.0.2.{www}")
    stage.ns2.kill()
    stage.ns1.configure(CONFIG, www=7).start()
    stage.ns1.ctl("drain", "west", "--force", "--reason", "it is lost")
    stage.wait_copied("both", "198.51.100.11")


if __name__ == "__main__":
    tell(Stage)
