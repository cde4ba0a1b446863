#!/usr/bin/env python3
"""check-config --verify probes a candidate with its own files, and leaves the running configuration alone."""

import json
import os
import pwd
import shutil
import subprocess
import time
from typing import Any

from world import HEAD, SHOP, WWW, Fairwayd, Lab, Skip, check, equal, story, tell, wait_until
from lab.fairwayd import program
from lab.pki import authority, certificate, server_context
from lab.postgres import Postgres
from lab.web import Request, WebServer

CONFIG = HEAD + """
checks:
  web: {type: https, port: $port, path: /healthz, tls: {ca: ca.pem}, sni: web}
  db: {type: postgres, port: $db_port, user: lab, dbname: postgres, password_file: db.password, max_lag: 1h}
services:
  shop.gtm.example.com:
    policy: {type: active_passive, follow: primary}
    application: web
    stateful: db
    endpoints: {east: {addresses: [$east], stateful: [$east]}, west: {addresses: [$west], stateful: [$west]}}
  www.gtm.example.com:
    policy: weighted
    application: {all: [web]}
    endpoints: {east: {addresses: ["$east"]}, west: {addresses: ["$dead"]}}
"""


class World:
    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.east, self.west, self.dead, self.wrong = (lab.address(n) for n in (1, 2, 3, 4))
        self.port, db_port = lab.free_port(self.east, self.west), lab.free_port(self.east, self.west)
        self.paths: list[str] = []
        self.fairway = Fairwayd(lab, CONFIG, port=self.port, db_port=db_port, east=self.east, west=self.west, dead=self.dead)
        self.home = self.fairway.home
        authority(self.home)
        authority(self.home, "other")
        certificate(self.home, "web")
        for address in (self.east, self.west):
            WebServer(address, self.port, self.respond, tls=server_context(self.home, "web"))
        primary = Postgres(lab, "east", self.east, db_port).start_primary()
        Postgres(lab, "west", self.west, db_port).start_standby(primary)
        (self.home / "db.password").write_text(primary.passfile.read_text().rpartition(":")[2])
        self.fairway.start()
        wait_until("all targets have verdicts", lambda: all(m["passes"] >= 2 or m["fails"] >= 3 for m in self.fairway.status()["members"]), 30)

    def respond(self, request: Request) -> None:
        self.paths.append(request.path)
        if is_slow := request.path.startswith("/slow"):
            time.sleep(1)
        works = is_slow or request.path == "/healthz" or (request.path == "/stumbles" and self.paths.count(request.path) > 2)
        request.reply(200 if works else 404)

    def candidate(self, *changes: tuple[str, str]) -> str:
        text = self.fairway.config.read_text()
        for old, new in changes:
            check(old in text, f"the configuration has {old}")
            text = text.replace(old, new)
        (self.home / "new.yaml").write_text(text)
        return str(self.home / "new.yaml")

    def verify(self, status: int, *changes: tuple[str, str]) -> Any:
        result = self.fairway.try_ctl("--json", "check-config", "--verify", self.candidate(*changes))
        equal(result.returncode, status, f"the exit status for {changes}, with {result.stdout}{result.stderr}")
        return json.loads(result.stdout)["verification"]

    def wrong_address(self, address: str) -> tuple[str, str]:
        return f"addresses: [{address}]", f"addresses: [{self.wrong}]"


def places(findings: list[Any]) -> set[tuple[str, str]]:
    return {(finding["service"], finding["datacenter"]) for finding in findings}


@story("an unchanged target is not probed")
def _(w: World) -> None:
    result = w.verify(0, ("policy: weighted", "policy: weighted\n    ttl: 20s"))
    equal((result["result"], result["probed"], result["warnings"], result["changed_services"]), ("passed", 0, [], []), "the result")


@story("a wrong address, port, path, password or CA file fails with the target and its error, and the daemon notices nothing")
def _(w: World) -> None:
    before = w.fairway.log().count("member-down"), len(w.fairway.status()["members"])
    output = w.fairway.ctl("check-config", "--verify", w.candidate(w.wrong_address(w.east)), expect=1)
    check(f"{SHOP} in east: check web of {w.wrong}:{w.port}: connection refused" in output, output)
    (w.home / "new.password").write_text("wrong\n")
    for change, error in (((f"port: {w.port}", "port: 9"), "refused"), (("/healthz", "/helthz"), "404"),
                          (("db.password", "new.password"), "auth_failure"), (("ca.pem", "other.pem"), "certificate")):
        failures = w.verify(1, change)["failures"]
        check({(SHOP, "east"), (SHOP, "west")} <= places(failures) and all(error in f["error"] for f in failures), str(failures))
    equal((w.fairway.log().count("member-down"), len(w.fairway.status()["members"])), before, "the daemon's verdicts and targets")
    equal(w.fairway.addresses(SHOP), [w.east], "the answer")


@story("a file with the same path is compared by its content")
def _(w: World) -> None:
    if os.geteuid() != 0:
        raise Skip("a mount needs root")
    shutil.copy(w.home / "ca.pem", w.home / "same.pem")
    for file, status in (("same.pem", 0), ("other.pem", 1)):
        result = subprocess.run(["unshare", "--mount", "sh", "-c", f'mount --bind {file} ca.pem && exec "$@"', "sh", program("fairwayctl"),
                                 "--socket", w.fairway.socket, "--json", "check-config", "--verify", "-"],
                                cwd=w.home, input=w.fairway.config.read_text(), capture_output=True, text=True, check=False)
        equal((result.returncode, json.loads(result.stdout)["verification"]["probed"]), (status, 4 * status), f"the status and probes with {file}")


@story("the address of the other database fails, although its check passes")
def _(w: World) -> None:
    copy = f"stateful: [{w.lab.address(5)}]"
    Postgres(w.lab, "other", w.lab.address(5), w.fairway.words["db_port"]).start_primary()
    failures = w.verify(1, (f"stateful: [{w.west}]", copy))["failures"]
    equal([f["error"] for f in failures], ["the service would have two primaries"], "the errors")


@story("swapped databases or addresses fail, and so does the removal of the primary; renames and the removal of a standby pass")
def _(w: World) -> None:
    east, west = (f"{site}: {{addresses: [{address}], stateful: [{address}]}}" for site, address in (("east", w.east), ("west", w.west)))
    for key in ("stateful", "addresses"):
        swap = (f"{key}: [{w.east}]", "@"), (f"{key}: [{w.west}]", f"{key}: [{w.east}]"), ("@", f"{key}: [{w.west}]")
        failures = w.verify(1, *swap)["failures"]
        check([f["service"] for f in failures] == [SHOP] and "fairway_verify=false" in failures[0]["error"], str(failures))
    check("clients would fail" in w.verify(1, (f"{east}, ", ""))["failures"][0]["error"], "the outage is named")
    w.verify(0, (f", {west}", ""))
    w.verify(0, ("east:", "north:"))
    w.verify(0, ("shop.gtm", "store.gtm"))


@story("an Alertmanager that does not respond and the loss of the last receiver are warnings, and other sections are unverified")
def _(w: World) -> None:
    receiver = WebServer(w.east, 0, lambda request: request.reply(200))
    working, dead = (f'alerts: {{alertmanager: ["http://{w.east}:{port}"]}}\n' for port in (receiver.port, 9))
    equal(w.verify(0, ("checks:\n", working + "checks:\n"))["warnings"], [], "the warnings")
    output = w.fairway.ctl("check-config", "--verify", w.candidate(("checks:\n", dead + "probes: {threads: 2}\nchecks:\n")))
    check(f"Warning: Alertmanager at {w.east}:9" in output and "Unverified: probes" in output and "1 warning, 1 unverified" in output, output)
    shutil.copy(w.candidate(("checks:\n", working + "checks:\n")), w.fairway.config)
    w.fairway.ctl("reload")
    check("last receiver" in w.verify(0, (working, ""))["warnings"][0]["error"], "the removal is named")


@story("a program that passes is unverified, because the daemon's sandbox may differ")
def _(w: World) -> None:
    result = w.verify(0, ("all: [web]", "all: [web, {type: exec, command: [/bin/true]}]"))
    check(all("sandbox" in f["error"] for f in result["unverified"]) and len(result["unverified"]) == 2, str(result))


@story("a low limit of open files fails no target")
def _(w: World) -> None:
    checks = ", ".join(f"{{type: https, port: {w.port}, path: /slow/{n}, tls: {{ca: ca.pem}}, sni: web}}" for n in range(60))
    candidate = w.candidate(("all: [web]", f"all: [web, {checks}]"))
    result = subprocess.run(["prlimit", "--nofile=64:64", program("fairwayctl"), "--socket", w.fairway.socket, "--json", "check-config", "--verify", candidate],
                            capture_output=True, text=True, check=False)
    equal((result.returncode, json.loads(result.stdout)["verification"]["failures"]), (0, []), "the status and the failures")


@story("a lost probe is no verdict, and a long interval delays none")
def _(w: World) -> None:
    equal(w.verify(0, ("/healthz", "/stumbles, interval: 5m"))["probed"], 4, "the probed targets")
    w.verify(1, ("db.password", "new.password, interval: 5m"))


@story("a new service that fails, and an endpoint that already fails, are warnings")
def _(w: World) -> None:
    service = f"  new.gtm.example.com: {{policy: weighted, application: web, endpoints: {{east: {{addresses: [{w.wrong}]}}}}}}\n"
    result = w.verify(0, ("services:\n", "services:\n" + service), (f'"{w.dead}"', w.lab.address(6)))
    equal(places(result["warnings"]), {("new.gtm.example.com", "east"), (WWW, "west")}, "the warnings")
    equal(result["changed_services"], ["new.gtm.example.com", WWW], "the changed services")


@story("an address that already fails elsewhere does not excuse an endpoint, and neither does a new name of its datacenter")
def _(w: World) -> None:
    equal(places(w.verify(1, (f"addresses: [{w.west}]", f"addresses: [{w.dead}]"))["failures"]), {(SHOP, "west")}, "the failures")
    equal(places(w.verify(1, (f'"{w.east}"', w.wrong), ("east:", "north:"))["failures"]), {(WWW, "north")}, "the failures")


@story("push checks, cold standbys and drained endpoints are unverified")
def _(w: World) -> None:
    for site in ("east", "west"):
        (w.home / f"{site}.token").write_text(site * 10)
    push = w.verify(0, ("checks:\n", "checks:\n  says: {type: push, tokens: {east: east.token, west: west.token}}\n"), ("all: [web]", "all: [web, says]"))
    equal((places(push["unverified"]), push["probed"]), ({(WWW, "east"), (WWW, "west")}, 0), "a push check")
    hooks = "\n    standby: cold\n    failover: approval\n    hooks: {fence: {exec: [/bin/false]}, promote: {exec: [/bin/false]}}"
    cold = ("stateful: db", "stateful: db" + hooks)
    unverified = w.verify(0, cold, w.wrong_address(w.west))["unverified"]
    equal(places(unverified), {(SHOP, "west"), ("", "")}, "a cold standby")
    equal([finding["target"] for finding in unverified if not finding["service"]], ["hooks"], "its new hooks")
    w.verify(1, cold, w.wrong_address(w.east))
    w.fairway.ctl("drain", "--service", SHOP, "--datacenter", "west", "--reason", "test")
    equal(places(w.verify(0, w.wrong_address(w.west))["unverified"]), {(SHOP, "west")}, "a drained endpoint")


@story("without a daemon nothing is verified")
def _(w: World) -> None:
    w.fairway.ctl("check-config", "--verify", "--offline", w.candidate(), expect=2)
    w.fairway.stop()
    equal(w.verify(3)["result"], "no_daemon", "the result")


@story("root runs the program of a candidate as the daemon's user")
def _(w: World) -> None:
    if os.geteuid() != 0:
        raise Skip("another user needs root")
    user = pwd.getpwnam("nobody")
    service = f"services: {{{WWW}: {{policy: weighted, application: own, endpoints: {{east: {{addresses: [{w.east}]}}}}}}}}\n"
    config = HEAD + "checks: {own: {type: exec, command: [/bin/sh, -c, '$script']}}\n" + service
    fairway = Fairwayd(w.lab, config, name="fairwayd-user", script="true")
    os.chown(fairway.home, user.pw_uid, user.pw_gid)
    fairway.start(by=("setpriv", f"--reuid={user.pw_uid}", f"--regid={user.pw_gid}", "--clear-groups"))
    output = fairway.configure(config, script="echo user $(id -ru); false").ctl("check-config", "--verify", fairway.config, expect=1)
    check(f"user {user.pw_uid}" in output, output)


tell(World)
