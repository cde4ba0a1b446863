#!/usr/bin/env python3
"""Teams write their names to one name server: the routes, fairwayctl apply, restarts, reloads and upgrades."""

from __future__ import annotations

import base64
import concurrent.futures
import contextlib
import http.client
import json
import threading

import jsonschema
import yaml

from team_world import API_PORT, BLOG, CHECK, EAST, ONE_SERVER, SHOP, TEAMS, WEST, OneServer, address_record, isolate, service, token_of
from world import ROOT, ZONE, check, equal, story, tell, wait_until
from lab.external_dns import ExternalDns, record

WWW, API, POOL = (f"{label}.{SHOP}" for label in ("www", "api", "pool"))


@story("a name is served when the write responds, and GET returns the body that was put")
def _(world: OneServer) -> None:
    world.shop.get(WWW).expect(404)
    body = {"records": ["60 A 10.1.1.1", '300 TXT "v=spf1 -all"']}
    written = world.shop.put(WWW, body).expect()
    equal(world.fairway.addresses(WWW), ["10.1.1.1"], "the answer")
    equal((written.json["changes"][0]["change"], written.json["pending"]), ("created", []), "the result")
    read = world.shop.get(WWW.upper() + ".").expect()
    equal((read.json, read.headers["ETag"]), (body, written.headers["ETag"]), "what is read")
    equal(world.shop.put(WWW, body).expect().json["generation"], written.json["generation"], "the generation after an equal write")


@story("a static record becomes a service without a gap, which fails over")
def _(world: OneServer) -> None:
    with world.fairway.watch(WWW, every=0.002) as watch:
        world.shop.put(WWW, service()).expect()
        watch.until(EAST, 10)
        world.applications.failing.add(EAST)
        watch.until(WEST, 15)
    equal(watch.answers(), ["10.1.1.1", EAST, WEST], "the answers")
    equal(world.fairway.service(WWW)["team"], "shop", "the team in the status")
    check(world.fairway.metric("fairway_service_ttl_seconds", service=WWW, team="shop") is not None, "the metrics have the team")
    world.applications.failing.clear()


@story("a write that would break a working endpoint is refused unless it is forced, and a dry run stores nothing")
def _(world: OneServer) -> None:
    world.shop.put(API, service()).expect()
    world.wait_answer(API, EAST)
    wrong = service(application={**CHECK, "path": "/wrong"})
    equal(world.shop.put(API, wrong).expect(409).pointers(), ["/service/endpoints/east", "/service/endpoints/west"], "the failures")
    world.shop.put(API + "?dry_run=true", wrong).expect(409)
    keys = world.shop.put(API + "?dry_run=true", service(ttl="5s")).expect().json["changes"][0]["keys"]
    equal(keys, [{"key": "service.ttl", "before": None, "after": "5s"}], "the changes of a dry run")
    equal(world.shop.get(API).json, service(), "the body after the refusals")
    check(world.shop.put(f"new.{SHOP}?dry_run=true", wrong).expect().json["warnings"], "a new service that fails is only warned of")
    world.shop.put(API + "?force=true&reason=planned", wrong).expect()
    world.shop.put(API, service()).expect()
    entry = wait_until("the history has the write", lambda: [line for line in world.fairway.log().splitlines() if "planned" in line], 5)[0]
    check("operator=shop" in entry and "previous" in entry and "/healthz" in entry, f"the token and the previous body in {entry}")
    check(f"{API} is changed" in world.fairway.ctl("history"), "the history shows it")


@story("a semicolon cuts no record short")
def _(world: OneServer) -> None:
    name = f"_dmarc.{SHOP}"
    equal(world.shop.put(name, {"records": ["300 TXT v=DMARC1; p=reject"]}).expect(400).pointers(), ["/records/0"], "the problem")
    world.shop.put(name, {"records": ['300 TXT "v=DMARC1; p=reject"']}).expect()
    world.shop.delete(name).expect()


@story("If-Match and If-None-Match are exact")
def _(world: OneServer) -> None:
    name = f"tag.{SHOP}"
    first = world.shop.put(name, address_record("10.1.1.1"), If_None_Match="*").expect().headers["ETag"]
    world.shop.put(name, address_record("10.1.1.2"), If_None_Match="*").expect(412)
    second = world.shop.put(name, address_record("10.1.1.2"), If_Match=first).expect().headers["ETag"]
    world.shop.delete(name, If_Match=first).expect(412)
    world.shop.delete(name, If_Match=second).expect()
    world.shop.delete(name).expect(404)
    equal(world.fairway.addresses(name), ["<NXDOMAIN>"], "the deleted name")


@story("apply writes a file whole or not at all, names its lines, and takes the export of names")
def _(world: OneServer) -> None:
    file = world.lab.directory / "blog.yaml"
    text = (f"services:\n  www.{BLOG}:\n    policy: weighted\n    unchecked: true\n    ttl: 5s\n    endpoints:\n      west:\n        addresses:\n"
            f"          - 10.2.2.1\nrecords:\n  www.{BLOG}:\n    - '300 TXT \"a: b\"'\n  {BLOG}:\n    - 60 A 10.1.2.1\n")
    file.write_text(text.replace("5s", "soon").replace("60 A", "60 NS ns.example.net. #"))
    refusal = world.fairway.ctl(*world.remote("blog"), "apply", file, expect=1)
    check(f"{file}:5:10: error" in refusal and f"{file}:14:7: error" in refusal, f"both lines in {refusal}")
    equal(world.blog.names(), {}, "the names after the refusal")
    file.write_bytes(b"\xef\xbb\xbf" + text.replace("\n", "\r\n").encode())
    check("would change 2 names" in world.fairway.ctl(*world.remote("blog"), "apply", file, "--dry-run"), "the dry run")
    check("Changed 2 names" in world.fairway.ctl(*world.remote("blog"), "apply", file), "the write")
    world.wait_answer(f"www.{BLOG}", "10.2.2.1")
    file.write_text(world.fairway.ctl("names", "--team", "blog"))
    check("No name differs" in world.fairway.ctl("apply", file, "--team", "blog", "--prune"), "the export is the same")
    file.write_text("services: {}\n")
    check("2 of the team's 2 names" in world.fairway.ctl("apply", file, "--team", "blog", "--prune", expect=1), "an emptied file")
    world.fairway.ctl("apply", file, "--team", "blog", "--prune", "--force", "--hand-over", "--reason", "test", "--dry-run")
    equal(len(world.blog.names()), 2, "the names after a dry run")
    world.fairway.ctl("apply", file, "--team", "blog", "--prune", "--force")
    equal(world.blog.names(), {}, "the names after a forced prune")
    check(WWW in world.shop.names(), "the other team keeps its names")


@story("servers register in a service, and a write of the service keeps them")
def _(world: OneServer) -> None:
    server = world.api("server")
    body = {"service": {"use": "web", "policy": {"type": "active_passive", "order": ["east", "west"]}, "endpoints": {"east": {}, "west": {}}}}
    server.put(f"{POOL}/addresses/10.2.1.21").expect(404)
    world.shop.put(POOL, body).expect()
    equal(world.fairway.addresses(POOL), ["<SERVFAIL>"], "a service without servers")
    server.put(f"{POOL}/addresses/10.2.1.21").expect()
    world.wait_answer(POOL, "10.2.1.21")
    server.put(f"{POOL}/addresses/10.2.1.22").expect()
    world.shop.put(POOL, {"service": {**body["service"], "ttl": "3s"}}).expect()
    wait_until("both are answered", lambda: sorted(world.fairway.addresses(POOL)) == ["10.2.1.21", "10.2.1.22"], 10)
    server.delete(f"{POOL}/addresses/10.2.1.21").expect()
    world.wait_answer(POOL, "10.2.1.22")
    server.delete(f"{POOL}/addresses/10.2.1.22").expect(409)
    server.put(POOL, body).expect(403)
    equal(world.shop.request("GET", "/v1/names").json["addresses"], {POOL: ["10.2.1.22"]}, "the registered addresses")


@story("challenges are added and removed one by one, with the token as a Basic password")
def _(world: OneServer) -> None:
    name = f"_acme-challenge.{WWW}"
    basic = "Basic " + base64.b64encode(f"any:{token_of('certificates')}".encode()).decode()

    def call(route: str, value: str, fqdn: str = name) -> int:
        return world.shop.request("POST", f"/v1/acme/{route}", {"fqdn": fqdn + ".", "value": value}, Authorization=basic).status

    equal([call("present", "one"), call("present", "two"), call("cleanup", "one"), call("cleanup", "one")], [200] * 4, "the statuses")
    equal([r.data for r in world.fairway.ask(name, "TXT").answers], [b"\3two"], "the values")
    equal([call("present", "x", WWW), call("present", 'a" "b'), call("present", "x", f"_acme-challenge.{BLOG}")], [400, 400, 403], "refusals")
    check(name not in world.shop.names(), "a challenge is no name of the list")


@story("the responses are as the OpenAPI file describes them")
def _(world: OneServer) -> None:
    api = yaml.safe_load((ROOT / "packaging/openapi/fairway.yaml").read_text().replace("type: string, nullable: true", "type: [string, 'null']"))
    for name, reply in (("TeamNames", world.shop.request("GET", "/v1/names")), ("TeamName", world.shop.get(API)),
                        ("TeamWritten", world.shop.put(API + "?dry_run", service(ttl="5s"))), ("TeamRefused", world.shop.put(API, service(ttl=0.5)))):
        schema = {**api["components"]["schemas"][name], "additionalProperties": False}
        jsonschema.Draft7Validator(schema, resolver=jsonschema.RefResolver.from_schema(api)).validate(reply.json)


@story("check-config compares a candidate with the names of the teams")
def _(world: OneServer) -> None:
    world.fairway.ctl("check-config", world.fairway.config, "--verify")
    world.fairway.configure(ONE_SERVER + TEAMS.replace("templates: [web]", "templates: []"))
    result = world.fairway.try_ctl("check-config", world.fairway.config)
    world.fairway.configure(ONE_SERVER + TEAMS)
    check("that teams have stored: " + POOL in " ".join((result.stdout + result.stderr).split()), f"the loss in {result}")


@story("a frozen service takes no write, and a drain outlives one")
def _(world: OneServer) -> None:
    world.shop.request("POST", "/v1/drain", {"service": API, "datacenter": "east", "reason": "deploy"}).expect()
    world.shop.put(API, service(ttl="7s")).expect()
    world.wait_answer(API, WEST)
    world.fairway.ctl("freeze", "--reason", "incident")
    check("frozen" in world.shop.put(API, service(ttl="8s")).expect(409).text, "the reason")
    world.shop.delete(API).expect(409)
    world.fairway.ctl("unfreeze")


@story("a write may not remove the endpoint that a drain or a failure has left")
def _(world: OneServer) -> None:
    name = f"last.{SHOP}"
    only_east = service()
    del only_east["service"]["endpoints"]["west"]
    world.shop.put(name, service()).expect()
    world.wait_answer(name, EAST)
    world.fairway.ctl("drain", "east", "--service", name, "--reason", "repair")
    for query in ("", "?dry_run=true"):
        check("last working endpoint" in world.shop.put(name + query, only_east).expect(409).text, "the reason under a drain")
    world.wait_answer(name, WEST)
    world.applications.failing.add(EAST)
    try:
        world.fairway.ctl("undrain", "east", "--service", name)
        check("last working endpoint" in world.shop.put(name, only_east).expect(409).text, "the reason during a failure")
        world.shop.put(name + "?force=true", only_east).expect()
    finally:
        world.applications.failing.clear()
    world.shop.delete(name).expect()


@story("names survive kill -9, and a damaged file gives SERVFAIL and an alarm until it is restored")
def _(world: OneServer) -> None:
    name, file = f"kept.{SHOP}", world.fairway.state / "teams" / "shop.names"
    world.shop.put(name, address_record("10.1.1.3")).expect()
    world.fairway.kill()
    good = file.read_text()
    file.write_text(good[:good.rindex("name\t")])
    world.fairway.start(wait=False)
    wait_until("it runs", lambda: world.fairway.http_status("/readyz") == 503, 20)
    equal(world.fairway.addresses(name), ["<SERVFAIL>"], "the answer without a copy")
    equal((world.shop.get(name).status, world.shop.put(name, address_record("10.1.1.4")).status), (503, 503), "a read and a write")
    file.write_text(good)
    world.wait_answer(name, "10.1.1.3")
    world.fairway.wait_ready()


@story("a full disk refuses the write, and changes nothing")
def _(world: OneServer) -> None:
    obstacle = world.fairway.state / "teams" / "shop.names.new"
    obstacle.symlink_to("/dev/full")
    world.shop.put(f"full.{SHOP}", address_record("10.1.1.3")).expect(503)
    obstacle.unlink()
    equal(world.fairway.addresses(f"full.{SHOP}"), ["<NXDOMAIN>"], "the refused name")
    wait_until("the alarm has ended", lambda: "team_names" not in world.fairway.alarms(), 10)


@story("an upgrade loses no acknowledged write")
def _(world: OneServer) -> None:
    acknowledged: list[str] = []
    done = threading.Event()

    def write(name: str) -> None:
        with contextlib.suppress(OSError):
            if world.blog.put(name, address_record("10.1.2.1")).status == 200:
                acknowledged.append(name)

    def keep_writing() -> None:
        """A write begins every 10 ms, even while earlier ones wait."""
        with concurrent.futures.ThreadPoolExecutor(20) as pool:
            for number in range(200):
                if not done.wait(0.01):
                    pool.submit(write, f"n{number}.{BLOG}")

    writer = threading.Thread(target=keep_writing)
    writer.start()
    wait_until("writes succeed", lambda: acknowledged, 10)
    world.fairway.upgrade()
    done.set()
    writer.join()
    world.blog.put(f"after.{BLOG}", address_record("10.1.2.1")).expect()
    equal(set(acknowledged) - set(world.blog.names()), set(), "the lost names")


@story("a reload that would invalidate stored names lists them, and needs --force")
def _(world: OneServer) -> None:
    fairway = world.fairway
    for changed, name in ((TEAMS.replace("templates: [web]", "templates: []"), POOL), (TEAMS.replace("10.1.1.0/24", "10.1.1.128/25"), API),
                          (TEAMS.replace("blog:", "news:"), BLOG), ("", BLOG)):
        refusal = fairway.configure(ONE_SERVER + changed).reload(expect=1)
        check(name in refusal and "--force" in refusal, f"{name} in {refusal}")
    fairway.configure(ONE_SERVER + TEAMS.replace("templates: [web]", "templates: []")).ctl("reload", "--force")
    equal(fairway.addresses(POOL), ["<SERVFAIL>"], "the name that is left out")
    check("team_names" in fairway.alarms(), "the alarm")
    fairway.reload()
    fairway.configure(ONE_SERVER + TEAMS).reload()
    world.wait_answer(POOL, "10.2.1.22")
    check("team_names" not in fairway.alarms(), "the alarm has ended")


@story("the files win, and an operator hands a service over without a gap")
def _(world: OneServer) -> None:
    name = f"old.{SHOP}"
    world.fairway.configure(ONE_SERVER + TEAMS + f"services: {{{name}: {json.dumps(service()['service'])}}}").reload()
    world.wait_answer(name, EAST)
    equal(world.fairway.service(name)["team"], "shop", "the team of a service in the files")
    for taken in (name, f"legacy.{SHOP}"):
        world.shop.put(taken, service()).expect(409)
    world.shop.put(name + "?hand_over=true", service()).expect(403)
    with world.fairway.watch(name, every=0.002) as watch:
        world.admin.put(name + "?hand_over=true", service(ttl="4s")).expect()
        equal(world.fairway.ask(name).answers[0].ttl, 10, "the TTL of the files")
        world.fairway.configure(ONE_SERVER + TEAMS).reload()
        wait_until("the team's service answers", lambda: world.fairway.ask(name).answers[0].ttl == 4, 10)
    equal(watch.answers(), [EAST], "the answers")
    world.fairway.configure(ONE_SERVER + TEAMS + f"services: {{{name}: {json.dumps(service()['service'])}}}")
    check(name in world.fairway.reload(expect=1), "a reload that takes the name back is refused")


@story("joins of Kubernetes and writes of teams keep each other's names")
def _(world: OneServer) -> None:
    joined, token = f"app.k8s.{ZONE}", world.pki / "external-dns.token"
    token.touch(mode=0o600)
    token.write_text(token_of("external-dns"))
    rules = f"kubernetes: {{east: {{external_dns_token_file: {token}}}, services: [{{names: ['*.k8s.{ZONE}'], template: web}}]}}\n"
    world.fairway.configure(ONE_SERVER + TEAMS + rules).reload()
    external = ExternalDns(lambda: http.client.HTTPSConnection(world.ADDRESS, API_PORT, context=world.shop.tls), "east", token_of("external-dns"))
    with world.fairway.watch(POOL, f"kept.{SHOP}", every=0.002) as watch:
        external.wants = [record(joined, "10.7.0.1")]
        external.round()
        world.wait_answer(joined, "10.7.0.1")
        world.shop.put(f"beside.{SHOP}", service()).expect()
        equal(world.fairway.addresses(joined), ["10.7.0.1"], "the joined name after a write")
        external.wants.append(record("other." + joined, "10.7.0.2"))
        external.round()
        world.wait_answer("other." + joined, "10.7.0.2")
        world.wait_answer(f"beside.{SHOP}", EAST)
    equal([watch.answers(name) for name in watch.names], [["10.2.1.22"], ["10.1.1.3"]], "the answers of the team's names")


isolate()
tell(OneServer)
