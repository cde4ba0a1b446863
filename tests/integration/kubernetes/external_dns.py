#!/usr/bin/env python3
"""Records that ExternalDNS sets by its webhook provider: which endpoints they make, and what is refused."""

from __future__ import annotations

import collections
import http.client
import json
import ssl
import threading
import time
import typing

import yaml

from world import HEAD, ROOT, WEB_CHECKS, ZONE, Fairwayd, Silence, check, equal, story, tell, wait_until, within_points
from lab.external_dns import MEDIA, Ended, ExternalDns, Soft, record
from lab.nginx import Nginx
from lab.pki import authority, certificate

TOKENS = {"east": "east-0123456789abcdef012", "west": "west-0123456789abcdef012"}
SHOP, API = f"shop.{ZONE}", f"api.{ZONE}"
CONFIG = HEAD.replace('control: {socket: "$socket"}', """
control:
  socket: "$socket"
  listen: ["$remote"]
  tls: {cert: "$pki/localhost.pem", key: "$pki/localhost.key"}
  tokens: "$pki/control.tokens"
""") + """
kubernetes:
  east: {external_dns_token_file: "$pki/east.token"}
  west: {external_dns_token_file: "$pki/west.token"}
  services: [{namespaces: [shop], names: ["*.gtm.example.com"], template: web}]
templates: {web: {policy: weighted, application: web, ttl: 2s}}
""" + WEB_CHECKS + """
  open.gtm.example.com: {kubernetes: join, policy: weighted, application: web, ttl: 2s, endpoints: {west: {addresses: [$own]}}}
  own.gtm.example.com: {policy: weighted, application: web, ttl: 2s, endpoints: {west: {addresses: [$own]}}}
"""


class World:
    def __init__(self, lab: typing.Any) -> None:
        self.east, self.west, self.other, self.own = (lab.address(n) for n in range(1, 5))
        port = lab.free_port(self.east, self.west, self.other, self.own)
        self.web = {address: Nginx(lab, f"web-{address}", address, port).start() for address in (self.east, self.west, self.other, self.own)}
        self.closed = lab.address(5)  # nobody listens there
        self.pki = lab.directory / "pki"
        self.pki.mkdir()
        authority(self.pki)
        certificate(self.pki, "localhost")
        for name, text in {**{f"{site}.token": token for site, token in TOKENS.items()}, "control.tokens": f"ann ann-{TOKENS['east']}"}.items():
            (self.pki / name).write_text(text + "\n")
            (self.pki / name).chmod(0o600)
        self.port = lab.free_port("127.0.0.1")
        self.fairway = Fairwayd(lab, CONFIG, own=self.own, web_port=port, pki=self.pki, remote=f"127.0.0.1:{self.port}").start()
        self.dns = {site: ExternalDns(self.connect, site, token, old=site == "west") for site, token in TOKENS.items()}

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPSConnection("localhost", self.port, timeout=15, context=ssl.create_default_context(cafile=self.pki / "ca.pem"))

    def answers(self, name: str, *addresses: str, within: float = 15) -> None:
        def found() -> bool:
            try:
                return {a for _ in range(20) for a in self.fairway.addresses(name)} == set(addresses)
            except Silence:  # a service that has just joined is not decided yet
                return False
        wait_until(f"{name} is {addresses}", found, within)

    def alarm(self) -> str:
        return next((a["text"] for a in self.fairway.status()["alarms"] if a["id"] == "kubernetes" and not a["service"]), "")


@story("a record makes the endpoint of its datacenter, and is given back so that the next round has nothing to do", stop=True)
def _(world: World) -> None:
    east = world.dns["east"]
    east.wants = [record(SHOP, world.east, ttl=60, identifier="one", weight="3", colour="red"), record(API, world.other)]
    equal(east.round(), 2, "changes")
    world.answers(SHOP, world.east)
    world.answers(API, world.other)
    for _ in range(3):
        equal(east.round(), 0, "changes when nothing has changed")
    equal({r["recordType"] for r in east.records()}, {"A", "TXT"}, "types")


@story("status, explain and the page say where the address comes from")
def _(world: World) -> None:
    for text in (world.fairway.ctl("status", SHOP, "--wide"), world.fairway.ctl("explain", SHOP, "--client", "192.0.2.1"), world.fairway.get(f"/service/{SHOP}")):
        check("ExternalDNS in east" in text, text)


@story("two clusters that publish one name are two endpoints, and each deletes its own")
def _(world: World) -> None:
    west = world.dns["west"]
    west.wants = [record(SHOP, world.west)]
    equal(west.round(), 1, "changes")
    world.answers(SHOP, world.east, world.west)
    share = collections.Counter(world.fairway.addresses(SHOP)[0] for _ in range(1000))
    within_points(share, {world.east: 75, world.west: 25}, 8, "weights 3 and 1")
    equal(world.dns["east"].round(), 0, "changes in east")
    west.wants = []
    equal(west.round(), 1, "changes")
    world.answers(SHOP, world.east)
    equal(west.records(), [], "records of west")
    equal(len(world.dns["east"].records()), 4, "records of east")
    equal(world.alarm(), "", "alarm")


@story("another address is answered once its check passes, and the old one until then")
def _(world: World) -> None:
    east = world.dns["east"]
    with world.fairway.watch(SHOP) as watch:
        east.wants[0]["targets"] = [world.west]
        equal(east.round(), 1, "changes")
        watch.until(world.west, 10)
        east.wants[0]["targets"] = [world.east]
        equal(east.round(), 1, "changes")
        watch.until(world.east, 10)
    check(set(watch.answers()) <= {world.east, world.west, " ".join(sorted((world.east, world.west)))}, f"{watch.answers()}")


@story("names are read as people write them: another case, a dot at the end, letters outside of ASCII, and a wildcard")
def _(world: World) -> None:
    east, before = world.dns["east"], list(world.dns["east"].wants)
    names = {f"Big.{ZONE.upper()}": f"big.{ZONE}", f"dot.{ZONE}.": f"dot.{ZONE}", f"bücher.{ZONE}": f"xn--bcher-kva.{ZONE}", f"*.apps.{ZONE}": f"any.apps.{ZONE}"}
    east.wants = before + [record(name, world.east) for name in names]
    equal(east.round(), len(names), "changes")
    for asked in names.values():
        world.answers(asked, world.east)
    equal(east.round(), 0, "changes when nothing has changed")
    east.wants = before


@story("a name that is deleted goes at once if its check fails, and else it is answered, with an alarm")
def _(world: World) -> None:
    east = world.dns["east"]
    left = [r for r in east.records() if r["recordType"] == "A" and r["dnsName"] not in (SHOP, API)]
    for r in left:
        east.apply({"delete": [r, {**r, "dnsName": f"a-{r['dnsName']}", "recordType": "TXT"}]})
    equal(len(east.records()), 4, "records")
    wait_until("an alarm about the service", lambda: "kubernetes" in world.fairway.alarms(f"big.{ZONE}"), 10)
    world.answers(f"big.{ZONE}", world.east, within=2)
    equal(world.alarm(), "", "alarm of the cluster")
    changes = [record(f"down.{ZONE}", world.closed)]
    east.apply({"create": changes})
    world.answers(f"down.{ZONE}", world.closed)
    east.apply({"delete": changes})
    world.answers(f"down.{ZONE}", "<NXDOMAIN>")


@story("what no rule allows is never sent, and the log says once which record and why")
def _(world: World) -> None:
    east, before = world.dns["east"], list(world.dns["east"].wants)
    wrong = {"no rule": record(f"mail.{ZONE}", world.east, resource="ingress/mail/web"), "kubernetes: join": record(f"own.{ZONE}", world.east),
             "A, AAAA and CNAME": record(f"mx.{ZONE}", "10 mail.example.com", kind="MX")}
    east.wants = before + [*wrong.values(), record("shop.example.org", world.east), record(f"open.{ZONE}", world.east)]
    equal([east.round() for _ in range(3)], [1, 0, 0], "changes")
    world.answers(f"open.{ZONE}", world.own, world.east)
    world.answers(f"own.{ZONE}", world.own)
    for why, r in wrong.items():
        told = [line for line in world.fairway.log().splitlines() if "record-ignored" in line and r["dnsName"] in line]
        check(len(told) == 1 and why in told[0], f"{why}: {told}")
    east.wants = before
    equal(east.round(), 1, "changes")


@story("who has no token of this datacenter learns and changes nothing; an operator may look")
def _(world: World) -> None:
    body = json.dumps({"create": [record(f"bad.{ZONE}", world.east)]})
    for token in ("", "x", TOKENS["west"], TOKENS["east"][:-1]):
        stranger = ExternalDns(world.connect, "east", token)
        for method, path in (("GET", ""), ("GET", "/records"), ("POST", "/records"), ("POST", "/adjustendpoints"), ("GET", "/nothing")):
            equal(stranger.call(method, path, body if method == "POST" else None, Content_Type=MEDIA)[0], 401, f"{method} {path} with {token!r}")
        equal(stranger.call("POST", "/records", b" " * 100_000, Content_Type=MEDIA)[0], 413, "a long text of a stranger")
    equal(ExternalDns(world.connect, "nowhere", TOKENS["east"]).call("GET", "/records")[0], 401, "another datacenter")
    operator = ExternalDns(world.connect, "east")
    equal(operator.call("GET", "/records", Authorization=f"Bearer ann-{TOKENS['east']}")[0], 200, "an operator")
    equal(world.fairway.http_status("/v1/external-dns/east/records"), 404, "at http.listen")
    equal(len(world.dns["east"].records()), 4, "records")


@story("another version, half a text, a text that is too long and what is no list are refused, and change nothing")
def _(world: World) -> None:
    east, whole = world.dns["east"], json.dumps({"create": [record(f"bad.{ZONE}", world.east)]})
    other = MEDIA.replace("version=1", "version=2")
    described = yaml.safe_load((ROOT / "packaging" / "openapi" / "fairway.yaml").read_text())["paths"]
    for expected, method, path, text, headers in (
            (406, "GET", "", None, {"Accept": other}), (406, "GET", "/records", None, {"Accept": "text/html"}),
            (415, "POST", "/records", whole, {"Content_Type": other}), (415, "POST", "/records", whole, {"Content_Type": "application/json"}),
            (400, "POST", "/records", whole[:-9], {"Content_Type": MEDIA}), (400, "POST", "/records", "[]", {"Content_Type": MEDIA}),
            (400, "POST", "/records", "[" * 100_000, {"Content_Type": MEDIA}), (400, "POST", "/adjustendpoints", "{}", {"Content_Type": MEDIA}),
            (413, "POST", "/records", " " * (9 << 20), {"Content_Type": MEDIA}), (404, "POST", "/applychanges", whole, {"Content_Type": MEDIA})):
        status, _, said = east.call(method, path, text, **headers)
        equal(status, expected, f"{method} {path} {headers}: {said}")
        if operations := described.get("/v1/external-dns/{datacenter}" + path):
            check(str(status) in operations[method.lower()]["responses"], f"{method} {path}: {status} is not described")
    equal(east.round(), 0, "changes")


@story("what was taken is on disk: kill -9 right behind the answer loses nothing, and the same changes twice do no harm")
def _(world: World) -> None:
    east, name = world.dns["east"], f"late.{ZONE}"
    changes = {"create": [record(name, world.closed)]}
    for _ in range(2):
        east.apply(changes)
        world.fairway.kill()
        world.fairway.start()
        equal([r["targets"] for r in east.records() if r["dnsName"] == name], [[world.closed]], "the record")
    world.answers(name, world.closed)
    world.answers(SHOP, world.east, within=2)
    east.apply({"delete": changes["create"]})
    world.answers(name, "<NXDOMAIN>")


@story("while nothing can be stored, or read, the answer is one that ExternalDNS tries again; DNS answers go on")
def _(world: World) -> None:
    east, file = world.dns["east"], world.fairway.state / "external-dns.east.json"
    before, text, in_the_way = list(east.wants), file.read_text(), world.fairway.state / "external-dns.east.json.new"
    in_the_way.mkdir()
    east.wants = [*before, record(f"new.{ZONE}", world.east)]
    fails(east)
    equal(len(east.records()), 4, "records")
    in_the_way.rmdir()
    world.fairway.stop()
    file.write_text(text[:-20])
    world.fairway.start()
    fails(east)
    wait_until("the alarm names the file", lambda: file.name in world.alarm(), 10)
    world.answers(SHOP, world.east)
    file.write_text(text)
    equal(east.round(), 1, "changes")
    world.answers(f"new.{ZONE}", world.east)
    wait_until("the alarm is over", lambda: not world.alarm(), 10)


def fails(dns: ExternalDns) -> None:
    try:
        dns.round()
    except Soft:
        return
    check(False, "ExternalDNS was told that all is well")


@story("records that go all at once are answered until a person confirms it, and those that come back are well")
def _(world: World) -> None:
    east, before = world.dns["east"], list(world.dns["east"].wants)
    east.wants = []
    equal(east.round(), 3, "changes")
    wait_until("the alarm", lambda: "kubernetes accept east" in world.alarm(), 10)
    check(SHOP in world.alarm(), world.alarm())
    equal(east.records(), [], "what ExternalDNS is told")
    world.answers(SHOP, world.east, within=0)
    east.wants = before[:1]
    equal(east.round(), 1, "changes")
    check(API in world.fairway.ctl("kubernetes", "accept", "east"), "what was accepted")
    world.answers(API, world.other, within=2)  # its check passes, and no other site has it
    world.web[world.other].kill()
    world.answers(API, "<NXDOMAIN>")
    world.answers(SHOP, world.east, within=0)
    wait_until("the alarm is over", lambda: not world.alarm(), 10)


@story("an upgrade under way loses no record")
def _(world: World) -> None:
    east = world.dns["east"]
    upgrade = threading.Thread(target=world.fairway.upgrade)
    upgrade.start()
    names = []
    while upgrade.is_alive() or len(names) < 3:
        names.append(f"n{len(names)}.{ZONE}")
        try:
            east.apply({"create": [record(names[-1], world.east)]})
        except (Soft, Ended, OSError):
            names.pop()
        time.sleep(0.2)
    upgrade.join()
    equal({r["dnsName"] for r in east.records()} >= set(names), True, "all are there")
    world.answers(names[-1], world.east)


@story("the example of the guide is loaded, and check-config says what is missing")
def _(world: World) -> None:
    example = world.pki / "example.yaml"
    example.write_text((ROOT / "packaging/examples/kubernetes/fairway-external-dns.yaml").read_text().replace("/etc/fairway", str(world.pki)))
    for name, like in {"ns1.pem": "localhost.pem", "ns1.key": "localhost.key", "east-dns.token": "east.token", "west-dns.token": "west.token"}.items():
        (world.pki / name).write_text((world.pki / like).read_text())
        (world.pki / name).chmod(0o600)
    world.fairway.ctl("check-config", example)

    def warned() -> str:
        return world.fairway.try_ctl("check-config", world.fairway.config).stderr
    check("nowhere" not in warned(), warned())
    world.fairway.configure(CONFIG.replace('listen: ["$remote"]', "listen: []"))
    check("has nowhere to send its records" in warned(), "without control.listen")


tell(World)
