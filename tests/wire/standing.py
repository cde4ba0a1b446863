#!/usr/bin/env python3
"""NSD as the secondary of a signed zone follows failovers, drains and Kubernetes objects, also over restarts, upgrades and restores."""

import json
import pathlib
import shutil
import socket
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Fairwayd, Lab, check, equal, story, tell, wait_until  # noqa: E402
from lab.dns import ask, parse, query, read_exactly  # noqa: E402
from lab.kubernetes_mock import Faulty  # noqa: E402
from lab.nsd import NsdSecondary  # noqa: E402

CONFIG = """
dns: {listen: ["$unknown", "$dns"], threads: 1}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones:
  example:
    nameservers: {ns1: [$dns_address]}
    records: ["www 300 A 192.0.2.$www"]
    dnssec: {key: example.key}
    transfer: {secondaries: ["$secondary"]}
datacenters: {east: {}, west: {}}
kubernetes: {east: $api}
checks: {db: {type: exec, port: 5432, interval: 1s, timeout: 1s, command: [/bin/sh, -c, "cat $roles/$$FAIRWAY_DATACENTER"]}}
services:
  shop.example:
    policy: {type: active_passive, follow: primary}
    stateful: db
    endpoints: {east: {addresses: [198.51.100.1]}, west: {addresses: [198.51.100.2]}}
  both.example:
    policy: weighted
    unchecked: true
    endpoints: {east: {addresses: [198.51.100.11]}, west: {addresses: [198.51.100.12]}}
  front.example: {policy: weighted, unchecked: true, endpoints: {east: {kubernetes: service/shop/front}}}
"""
EAST, WEST, BOTH = ["198.51.100.1"], ["198.51.100.2"], ["198.51.100.11", "198.51.100.12"]


class Stage:
    def __init__(self, lab: Lab) -> None:
        self.secondary = NsdSecondary(lab)
        self.roles = lab.directory / "roles"
        self.roles.mkdir()
        self.promote("east")
        self.api = Faulty(lab.address(60), lab.free_port(lab.address(60)), lab.directory / "api")
        self.api.has("services", "shop/front", "198.51.100.21")
        self.api.fail("500")
        unknown = f"{lab.address(52)}:{lab.free_port(lab.address(52))}"  # NSD refuses a NOTIFY from this address
        self.fairway = Fairwayd(lab, CONFIG, secondary=self.secondary.address, roles=self.roles, api=self.api.yaml, www=1,
                                unknown=unknown)
        self.fairway.ctl("key", "new", "example", "--file", self.fairway.home / "example.key")
        self.secondary.start("example", self.fairway.dns)
        self.fairway.start(wait=False)  # it is not ready without its Kubernetes cluster

    def promote(self, site: str) -> None:
        for each in sorted(("east", "west"), key=lambda s: s == site):
            (self.roles / "next").write_text(json.dumps({"role": "primary" if each == site else "standby", "lag": "0s"}))
            (self.roles / "next").rename(self.roles / each)

    def copied(self, name: str) -> list[str]:
        return self.secondary.addresses(f"{name}.example")

    def wait_copied(self, name: str, addresses: list[str]) -> None:
        wait_until(f"the secondary answers {addresses} for {name}", lambda: self.copied(name) == addresses, 45)

    def serial(self) -> int:
        return int(self.fairway.ask("example", "SOA").answers[0].data[2])

    def wait_current(self) -> None:
        def current() -> bool:
            soa = ask(self.secondary.dns, "example", "SOA").answers
            return bool(soa) and soa[0].data[2] == self.serial()
        wait_until("the secondary has the current serial", current, 45)

    def transfer(self) -> tuple[str, list[str]]:
        """The rcode and the addresses of a transfer that the secondary would ask for."""
        with socket.create_connection(self.fairway.dns, 20, source_address=(self.secondary.dns[0], 0)) as s:
            packet = query("example", 252)
            s.sendall(len(packet).to_bytes(2, "big") + packet)
            answer = parse(read_exactly(s, int.from_bytes(read_exactly(s, 2), "big")))
        return answer.rcode, answer.addresses

    def change(self, www: int) -> None:
        self.fairway.configure(CONFIG, www=www).reload()


@story("a zone is withheld until its Kubernetes cluster has responded, and then has the object's addresses", stop=True)
def _(stage: Stage) -> None:
    wait_until("Fairway follows east", lambda: "msg=primary-followed" in stage.fairway.log(), 20)
    serials = stage.fairway.state / "serials"
    wait_until("the loader knows of it", lambda: serials.exists() and "shop.example" in serials.read_text(), 20)
    equal(stage.transfer()[0], "REFUSED", "a transfer")
    wait_until("the refusal is logged", lambda: "msg=transfer-refused" in stage.fairway.log(), 10)
    wait_until("the lag grows", lambda: stage.fairway.metric("fairway_secondary_lag_seconds", zone="example"), 10)
    stage.api.fail("")
    stage.wait_copied("front", ["198.51.100.21"])
    equal(stage.copied("shop"), EAST, "the primary")
    stage.api.has("services", "shop/front", "198.51.100.22")
    stage.wait_copied("front", ["198.51.100.22"])


@story("transfers are logged, NOTIFY finds the address that the secondary accepts, and its lag is exported")
def _(stage: Stage) -> None:
    wait_until("the lag is 0", lambda: stage.fairway.metric("fairway_secondary_lag_seconds", zone="example") == 0, 45)
    equal(stage.fairway.metric("fairway_secondary_reachable", zone="example"), 1, "reachable")
    log = stage.fairway.log()
    check("msg=transfer-sent" in log and "msg=secondary-told" in log and "msg=secondary-refuses" not in log, log)


@story("check-config names the service that a secondary cannot follow, and a SOA expire that outlasts the signatures")
def _(stage: Stage) -> None:
    def warnings(text: str, about: str = "") -> str:
        file = stage.fairway.home / "other.yaml"
        file.write_text(text)
        done = stage.fairway.try_ctl("check-config", "--offline", file)
        return "\n".join(line for line in (done.stdout + done.stderr).splitlines() if "secondar" in line and about in line)
    text = stage.fairway.config.read_text()
    said = warnings(text)
    check("weights of both.example" in said and "shop.example" not in said and "expire" not in said, said)
    check(warnings(text, "depend on this one name server"), "no warning that the secondary has one primary")
    check("SOA expire" in warnings(text.replace("    dnssec:", "    soa: {expire: 14d}\n    dnssec:")), "no warning of 14 days")
    equal(stage.fairway.ask("example", "SOA").answers[0].data[5], 7 * 86400, "the default expire")


@story("the secondary follows the primary for a few signatures, and no version after a restart has the old one")
def _(stage: Stage) -> None:
    signed = stage.fairway.metric("fairway_dns_signatures_total")
    stage.promote("west")
    stage.wait_copied("shop", WEST)
    check(stage.fairway.metric("fairway_dns_signatures_total") - signed <= 4, "the zone was signed again")
    before = stage.serial()
    stage.api.fail("500")
    stage.fairway.stop()
    stage.fairway.start()
    rcode, addresses = stage.transfer()
    check(rcode == "NOERROR" and WEST[0] in addresses and EAST[0] not in addresses and "198.51.100.22" in addresses, f"{rcode} {addresses}")
    check(stage.serial() > before, "new signatures have a new serial")
    stage.wait_current()
    stage.api.fail("")


@story("a drain stays over a reload and an upgrade, and its end reaches the secondary")
def _(stage: Stage) -> None:
    fairway = stage.fairway
    fairway.ctl("drain", "--service", "both.example", "--datacenter", "east", "--reason", "works")
    stage.wait_copied("both", BOTH[1:])
    stage.change(www=2)
    check(BOTH[0] not in stage.transfer()[1], "the drained address after a reload")
    before = stage.serial()
    fairway.upgrade()
    check(BOTH[0] not in stage.transfer()[1] and stage.serial() > before, "the zone after an upgrade")
    fairway.ctl("undrain", "--service", "both.example", "--datacenter", "east")
    stage.wait_copied("both", BOTH)
    equal((stage.copied("www"), stage.copied("shop")), (["192.0.2.2"], WEST), "the other names")


@story("after a restore Fairway moves past the secondary's serial, also if that equals its own")
def _(stage: Stage) -> None:
    fairway, backup = stage.fairway, stage.fairway.home / "backup"
    for changes, www in ((3, 98), (1, 99)):
        shutil.copy(fairway.state / "serials", backup)
        for n in range(changes):
            stage.change(www=10 + n)
        stage.wait_current()
        fairway.stop()
        shutil.copy(backup, fairway.state / "serials")
        fairway.configure(CONFIG, www=www).start()
        stage.wait_copied("www", [f"192.0.2.{www}"])
        check("msg=secondary-ahead" in fairway.log(), fairway.log())


@story("a zone whose key is lost keeps its serial and is not transferred, until the key is back")
def _(stage: Stage) -> None:
    fairway, key = stage.fairway, stage.fairway.home / "example.key"
    before = stage.serial()
    fairway.stop()
    key.rename(key.with_suffix(".away"))
    shutil.rmtree(fairway.state / "served", ignore_errors=True)
    fairway.configure(CONFIG, www=100).start()
    equal((stage.transfer()[0], stage.serial()), ("REFUSED", before), "the transfer and the serial")
    key.with_suffix(".away").rename(key)
    fairway.reload()
    stage.wait_copied("www", ["192.0.2.100"])


if __name__ == "__main__":
    tell(Stage)
