#!/usr/bin/env python3
"""A team's token is not trusted. All addresses are local to a network namespace without a route out."""

from __future__ import annotations

import collections
import concurrent.futures
import json

from team_world import BLOG, CHECK, EAST, ONE_SERVER, SHOP, TEAMS, OneServer, address_record, isolate, service
from world import ZONE, Lab, check, equal, story, tell

WWW, STORE = f"www.{SHOP}", f"store.{SHOP}"
OUTSIDE = "10.9.9.9"
FILES = f"""
groups: {{pair: {{services: [{STORE}, other.{ZONE}]}}}}
services:
  {STORE}: {{policy: active_passive, unchecked: true, endpoints: {{east: {{addresses: [10.8.0.1]}}, west: {{addresses: [10.8.0.2]}}}}}}
  other.{ZONE}: {{policy: active_passive, unchecked: true, endpoints: {{east: {{addresses: [10.8.0.1]}}, west: {{addresses: [10.8.0.2]}}}}}}
"""


def setup(lab: Lab) -> OneServer:
    return OneServer(lab, TEAMS + FILES)


@story("it cannot touch another name")
def _(world: OneServer) -> None:
    world.blog.put(f"www.{BLOG}", address_record("10.1.2.1")).expect()
    for name in (f"www.{BLOG}", ZONE, f"*.{ZONE}", f"ns1.{ZONE}", f"x{SHOP}", f"www.{BLOG}?team=blog"):
        equal([world.shop.put(name, address_record(EAST)).status, world.shop.delete(name).status, world.shop.get(name).status], [403] * 3, name)
    both = {"names": {WWW: address_record(EAST), f"www.{BLOG}": address_record(EAST)}}
    equal(world.shop.request("POST", "/v1/names", both).expect(403).pointers(), [f"/names/www.{BLOG}"], "the problems of a list")
    equal((world.fairway.addresses(WWW), world.fairway.addresses(f"www.{BLOG}")), (["<NXDOMAIN>"], ["10.1.2.1"]), "the answers")
    world.api("viewer").put(WWW, address_record(EAST)).expect(403)
    world.api("unknown").put(WWW, address_record(EAST)).expect(401)
    equal(world.fairway.http_status("/v1/names?team=blog"), 404, "the status without a token")


@story("it can drain only its own services, and none that moves another")
def _(world: OneServer) -> None:
    world.shop.put(WWW, service()).expect()

    def drain(token: str, **scope: object) -> int:
        return world.api(token).request("POST", "/v1/drain", {"datacenter": "west", "reason": "test", **scope}).status

    equal([drain("shop"), drain("shop", tag="shop"), drain("shop", service=STORE), drain("blog", service=WWW), drain("server", service=WWW)],
          [403] * 5, "the refusals")
    equal(drain("shop", service=WWW), 200, "its own service")
    for route in ("reload", "upgrade", "freeze", "compare", "failover", "force", "maintenance", "latency"):
        world.shop.request("POST", f"/v1/{route}", {"service": WWW}).expect(403)


@story("it cannot run a program, read a file or use a secret that was not granted")
def _(world: OneServer) -> None:
    marker = world.lab.directory / "marker"
    touch = ["/usr/bin/touch", str(marker)]
    for more, pointer in (({"application": {"type": "exec", "command": touch}}, "/service/application/type"),
                          ({"application": {"any": [CHECK, {"type": "exec", "command": touch}]}}, "/service/application/any/1/type"),
                          ({"hooks": {"preflight": {"exec": touch}}}, "/service/hooks"),
                          ({"application": {**CHECK, "type": "https", "tls": {"ca": str(marker)}}}, "/service/application/tls/ca"),
                          ({"application": {**CHECK, "proxy": f"{OUTSIDE}:8080"}}, "/service/application/proxy"),
                          ({"application": {**CHECK, "interval": "100ms"}}, "/service/application/interval"),
                          ({"application": "web"}, "/service/application"), ({"use": "private"}, "/service/use")):
        equal(world.shop.put(WWW + "?force=true", service(**more)).expect(403).pointers(), [pointer], f"the problems of {more}")
    world.blog.put(f"app.{BLOG}", {"service": {"use": "web", "endpoints": {"east": {"addresses": ["10.1.2.1"]}}}}).expect(403)
    world.shop.put(WWW, service(application={**CHECK, "host": "a\r\nAuthorization: x"})).expect(400)
    equal((marker.exists(), world.applications.secrets), (False, set()), "the marker and the secrets that were sent")


@story("it cannot have an address outside its networks probed, directly or through an alias")
def _(world: OneServer) -> None:
    for address in (OUTSIDE, "10.2.1.1", "10.1.2.1", "127.0.0.1", OneServer.ADDRESS, f"::ffff:{EAST}"):
        equal(world.shop.put(WWW, service(east=address)).expect(403).pointers(), ["/service/endpoints/east/addresses"], address)
    world.shop.put(f"{WWW}/addresses/{OUTSIDE}").expect(403)
    target, front = f"target.{SHOP}", f"front.{SHOP}"
    world.shop.put(WWW, service(endpoints={"east": {"cname": target + "."}})).expect(403)
    world.shop.put(target, {"records": [f"1 A {a}" for a in (OUTSIDE, "127.0.0.1", OneServer.ADDRESS, "10.1.1.77")]}).expect()
    world.shop.put(front, service(endpoints={"east": {"alias": target + "."}})).expect()
    world.wait_answer(front, "10.1.1.77")
    world.shop.put(target, {"records": [f"1 A {OUTSIDE}", "1 A 10.1.1.78"]}).expect()
    world.wait_answer(front, "10.1.1.78")
    check(OUTSIDE not in json.dumps(world.fairway.status()), "the status does not show the address")
    equal(world.applications.probed, {EAST, "10.2.1.10", "10.1.1.77", "10.1.1.78"}, "all addresses that were ever probed")
    world.fairway.configure(ONE_SERVER + TEAMS.replace("10.1.1.0/24", "10.1.1.0/26") + FILES).reload()
    targets = {member["target"] for member in world.fairway.status()["members"]}
    equal(targets, {f"{EAST}:8080", "10.2.1.10:8080"}, "the targets after the networks have been narrowed")


@story("bad input gets all its problems at once, and changes nothing")
def _(world: OneServer) -> None:
    generation = world.shop.request("GET", "/v1/names").json["generation"]
    body = {**service(ttl="soon", polcy="all", application={**CHECK, "port": 0}), "records": ["60 A 10.1.1.1", "60 MX x", 5], "more": 1}
    equal(world.shop.put(WWW, body).expect(400).pointers(),
          ["/more", "/records/0", "/records/1", "/records/2", "/service/application/port", "/service/polcy", "/service/ttl"], "the places")
    for text in (b"", b"[]", b"{}", b'{"records":', b'{"records":["60 A 10.1.1.1"],"records":[]}', b'{"records":["60 TXT \xff"]}',
                 b'{"records":["60 TXT a\\nother 60 A 10.1.1.1"]}', b'{"records":["$INCLUDE /dev/null"]}', b"[" * 5000):
        world.shop.put(WWW, text).expect(400)
    for record in ("60 NS ns.example.net.", "60 DNAME example.net.", "60 TYPE2 \\# 1 00", "60 DS 1 13 2 " + "00" * 32):
        world.shop.put(f"sub.{SHOP}", {"records": [record]}).expect(403)
    world.shop.put(WWW, {"records": ["60 TXT " + "a" * 20_000]}).expect(413)
    world.shop.request("POST", "/v1/names", b" " * (2 << 20)).expect(413)
    world.shop.put(WWW + "?dry-run=true", service()).expect(400)
    world.shop.put(WWW + "?dry_run=yes", service()).expect(400)
    many = {"names": {f"n{n}.{SHOP}": address_record(EAST) for n in range(501)}}
    check("its limit is 500" in world.shop.request("POST", "/v1/names", many).expect(409).text, "the limit of names")
    wide = service(endpoints={"east": {"addresses": [f"10.1.1.{n}" for n in range(1, 51)]}})
    many = {"names": {f"n{n}.{SHOP}": wide for n in range(10)}}
    check("targets, and its limit is 500" in world.shop.request("POST", "/v1/names", many).expect(409).text, "the limit of targets")
    equal(world.shop.request("GET", "/v1/names").json["generation"], generation, "the generation")


@story("one team's flood is refused, and another team still writes")
def _(world: OneServer) -> None:
    padded = json.dumps(address_record(EAST)).encode() + b" " * 16_000  # It counts as five requests.
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        flood = [pool.submit(world.shop.put, f"flood.{SHOP}", padded) for _ in range(200)]
        others = [world.blog.put(f"n{n}.{BLOG}", address_record("10.1.2.1")).status for n in range(10)]
    statuses = collections.Counter(reply.result().status for reply in flood)
    equal((set(statuses), others), ({200, 429}, [200] * 10), f"the statuses, of which the flood has {statuses}")
    drain = {"service": WWW, "datacenter": "west", "reason": "flood"}
    equal({world.shop.request("POST", "/v1/drain", drain).status for _ in range(100)}, {200, 429}, "the statuses of commands")
    world.admin.request("POST", "/v1/drain", drain).expect()


isolate()
tell(setup)
