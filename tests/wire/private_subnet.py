#!/usr/bin/env python3
"""A private client subnet from a public source selects no address with `networks`. A PROXY header gives each query its source."""

import ipaddress
import pathlib
import socket
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Fairwayd, Lab, check, equal, story, tell  # noqa: E402
from lab.dns import parse, query, read_exactly  # noqa: E402

CONFIG = """
dns: {listen: ["$dns"], proxy_from: ["127.0.0.0/8"]}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones: {example: {nameservers: {ns1: [$dns_address]}}}
datacenters: {east: {}, west: {}}
services:
  all.example:
    policy: all
    unchecked: true
    endpoints:
      east:
        addresses:
          - 192.0.2.1
          - 2001:db8::1
          - {address: 10.1.1.1, networks: [10.0.0.0/7, 198.51.100.0/24]}
          - {address: "fd00::1", networks: ["fd00::/8"]}
      west: {addresses: [192.0.2.2, {address: 10.2.2.2, networks: [10.0.0.0/8]}]}
  geo.example:
    policy:
      type: geo
      branches:
        - {when: {networks: [10.9.0.0/16]}, policy: {type: active_passive, order: [west]}}
        - {policy: {type: active_passive, order: [east]}}
    unchecked: true
    endpoints:
      east: {addresses: [192.0.2.1]}
      west: {addresses: [192.0.2.2, {address: 10.2.2.2, networks: [10.0.0.0/8]}]}
"""
PUBLIC, INTERNAL = ["192.0.2.1", "192.0.2.2"], ["10.1.1.1", "10.2.2.2"]
STRANGER = "203.0.113.77"


class Stage:
    def __init__(self, lab: Lab) -> None:
        self.fairway = Fairwayd(lab, CONFIG)
        self.fairway.start()

    def exchange(self, source: str, subnet: str, name: str, kind: str) -> bytes:
        address = ipaddress.ip_address(source).packed
        body = address + bytes(len(address)) + bytes(4)
        header = b"\r\n\r\n\0\r\nQUIT\n\x21" + (b"\x11" if len(address) == 4 else b"\x21") + len(body).to_bytes(2, "big")
        packet = query(name, kind, subnet=subnet)
        with socket.create_connection(self.fairway.dns, 5) as s:
            s.sendall(header + body + len(packet).to_bytes(2, "big") + packet)
            return read_exactly(s, int.from_bytes(read_exactly(s, 2), "big"))

    def addresses(self, source: str, subnet: str, name: str = "all.example", kind: str = "A") -> list[str]:
        return sorted(parse(self.exchange(source, subnet, name, kind)).addresses)


@story("a public source of either family gets the public addresses for a private subnet")
def _(stage: Stage) -> None:
    for source in (STRANGER, "2001:db8:7::53", f"::ffff:{STRANGER}"):
        equal(stage.addresses(source, "10.0.0.0/24"), PUBLIC, f"from {source}")
        equal(stage.addresses(source, "fd00:1::/56", kind="AAAA"), ["2001:db8::1"], f"AAAA from {source}")


@story("a private source gets the internal ones")
def _(stage: Stage) -> None:
    for source in ("192.168.0.53", "fd00::53", "::ffff:192.168.0.53"):
        equal(stage.addresses(source, "10.0.0.0/24"), INTERNAL, f"from {source}")
        equal(stage.addresses(source, "fd00:1::/56", kind="AAAA"), ["fd00::1"], f"AAAA from {source}")


@story("a public source in one of an endpoint's `networks` gets the internal addresses of that endpoint only")
def _(stage: Stage) -> None:
    equal(stage.addresses("198.51.100.53", "10.0.0.0/24"), ["10.1.1.1", "192.0.2.2"], "A")
    equal(stage.addresses("198.51.100.53", "fd00:1::/56", kind="AAAA"), ["fd00::1"], "AAAA")


@story("the subnet still chooses the datacenter")
def _(stage: Stage) -> None:
    equal(stage.addresses(STRANGER, "10.9.1.0/24", "geo.example"), ["192.0.2.2"], "the answer")


@story("a public subnet in `networks` counts from any source, and its scope has no private subnet")
def _(stage: Stage) -> None:
    response = stage.exchange(STRANGER, "11.0.0.0/24", "all.example", "A")
    check("10.1.1.1" in parse(response).addresses, "the address of that network")
    equal(response[-4], 16, "the scope")


@story("explain names the condition for a private client")
def _(stage: Stage) -> None:
    check("through a resolver" in " ".join(stage.fairway.ctl("explain", "all.example", "--client", "10.0.0.1").split()), "the condition")


tell(Stage)
