#!/usr/bin/env python3
"""The documented verdicts: a table of a check, what a server does, and the answer that clients get.

In each row a service prefers east, and west is healthy throughout. East is healthy at first, and then behaves as the row says. A row that
the previous release satisfied changes only with the manual, and with a line in docs/upgrading.md.
"""

import contextlib
import dataclasses
import json
import os
import select
import socket
import subprocess
import threading
import typing

from world import HEAD, ZONE, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.fairwayd import ControlSocket, program

Server = typing.Callable[[socket.socket], object]


def talks(greeting: str, reply: str) -> Server:
    def serve(connection: socket.socket) -> None:
        connection.sendall(greeting.encode())
        if connection.recv(4096):
            connection.sendall(reply.encode())
    return serve


def http(status: int, body: str = "") -> Server:
    return talks("", f"HTTP/1.1 {status} X\r\nContent-Length: {len(body)}\r\n\r\n{body}")


def strict_pop3(greeting: str) -> Server:
    def serve(connection: socket.socket) -> None:
        if not select.select([connection], [], [], 0.2)[0]:  # a client that speaks first is dropped
            talks(greeting, "-ERR\r\n")(connection)
    return serve


def smtp(reply: str) -> Server:
    return talks("220-mail.example.com\r\n220 ESMTP\r\n", reply + "\r\n")


@dataclasses.dataclass
class Row:
    name: str
    tier: str
    check: str
    healthy: Server | str  # a text is a shell command, which an exec check runs
    then: Server | str
    answer: str


APPLICATION, DATABASE = "application", "stateful"
EXEC = "type: exec"
ROWS = [
    Row("status-503", APPLICATION, "type: http", http(200), http(503), "west"),
    Row("status-204", APPLICATION, "type: http", http(200), http(204), "east"),
    Row("status-429", APPLICATION, "type: http", http(200), http(429), "west"),
    Row("redirect", APPLICATION, "type: http", http(200), http(302), "west"),
    Row("body", APPLICATION, "type: http, body: alive", http(200, "is alive"), http(200, "dead"), "west"),
    Row("body-line-end", APPLICATION, r'type: http, body: "state 1\n"', http(200, "state 1\n"), http(200, "state 13\n"), "west"),
    Row("regex-line-end", APPLICATION, r'type: http, body_regex: "state 1\n"', http(200, "state 1\n"), http(200, "state 13\n"), "west"),
    Row("expect-line-end", APPLICATION, r'type: tcp, send: "\n", expect: "1\n"', talks("", "1\n"), talks("", "13\n"), "west"),
    Row("greeting", APPLICATION, r'type: tcp, send: "QUIT\r\n", expect: "220 "', smtp("221 Bye"), talks("421 Busy\r\n", "221 Bye\r\n"), "west"),
    Row("starttls", APPLICATION, r'type: tcp, send: "STARTTLS\r\n", expect: "220 2.0.0"', smtp("220 2.0.0 Ready"), smtp("454 No TLS"), "west"),
    Row("imap-reply", APPLICATION, r'type: tcp, send: "a NOOP\r\n", expect: "* OK idle"', talks("* OK IMAP\r\n", "* OK idle\r\n"),
        talks("* OK IMAP\r\n", "* BYE\r\n"), "west"),
    Row("pop3", APPLICATION, r'type: tcp, expect: "+OK", send: "QUIT\r\n"', strict_pop3("+OK\r\n"), strict_pop3("-ERR\r\n"), "west"),
    Row("no-greeting", APPLICATION, r'type: tcp, send: "STATE\r\n", expect: "220"', talks("", "220\r\n"), talks("", "500\r\n"), "west"),
    Row("program-fails", APPLICATION, EXEC, "true", "exit 1", "west"),
    Row("program-killed", APPLICATION, EXEC, "true", "exec timeout -s KILL 0.1 sleep 20", "west"),
    Row("vault-standby", DATABASE, "type: http, status: 200", http(200), http(429), "west"),
    Row("named-default-status", DATABASE, "type: http, status: 200-299", http(200), http(403), "west"),
    Row("accepted-429", DATABASE, "type: http, status: [200, 429], body: unsealed", http(429, "unsealed"), http(429, "locked"), "west"),
    Row("database-503", DATABASE, "type: http", http(200), http(503), "west"),
    Row("database-refuses-login", DATABASE, "type: http", http(200), http(401), "east"),  # L1a
    Row("database-program-crashes", DATABASE, EXEC + ", max_lag: 1m", """echo '{"role": "standby", "lag": 0}'""", "kill -SEGV $$", "west"),
    Row("database-program-missing", DATABASE, EXEC, "true", "no-such-client", "east"),  # L1a
]
TOKENS = {"east": "e" * 32, "west": "w" * 32}
CONFIG = HEAD + """
defaults: {check: {interval: 1s, timeout: 6s, fall: 2, rise: 1, hold_down: 0s}}
clients: {latency: map.csv, networks: {192.0.2.0/24: {continent: EMEA}}}
templates:
  pair: {policy: {type: active_passive, order: [east, west]}, failover: automatic, endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}}}
checks:
  says: {type: push, ttl: 1h, fall: 1, tokens: {east: east.token, west: west.token}}
$checks
services:
  near.gtm.example.com: {use: pair, policy: latency, unchecked: true}
  continent.gtm.example.com:
    use: pair
    unchecked: true
    policy: {type: geo, branches: [{when: {continent: EMEA}, policy: {type: active_passive, order: [west]}}, {policy: {type: active_passive, order: [east]}}]}
  reported.gtm.example.com: {use: pair, application: says}
  drained.gtm.example.com: {use: pair, unchecked: true}
  approved.gtm.example.com: {use: pair, application: status-503, failover: approval}
$services
"""


class World:
    def __init__(self, lab: Lab) -> None:
        self.sites = {"east": lab.address(1), "west": lab.address(2)}
        self.changed = lab.directory / "changed"  # once it exists, east behaves as the rows say
        checks = [f"  {row.name}: {{{row.check}, {self.target_of(lab, row)}}}" for row in ROWS]
        services = [f"  {row.name}.{ZONE}: {{use: pair, {row.tier}: {row.name}}}" for row in ROWS]
        self.fairway = Fairwayd(lab, CONFIG, **self.sites, checks="\n".join(checks), services="\n".join(services))
        (self.fairway.home / "map.csv").write_text("203.0.113.0/24,\teast,\t70\n203.0.113.0/24,\twest,\t18\n")
        for site, token in TOKENS.items():
            (self.fairway.home / f"{site}.token").write_text(token)
        self.fairway.start()

    def target_of(self, lab: Lab, row: Row) -> str:
        """Starts the servers of a row, and returns the keys that lead a check to them."""
        if isinstance(row.healthy, str):
            script = lab.directory / f"{row.name}.sh"
            script.write_text(f'if [ -e {self.changed} ] && [ "$FAIRWAY_DATACENTER" = east ]; then {row.then}; else {row.healthy}; fi\n')
            return f"command: [/bin/sh, {script}]"
        port = lab.free_port(*self.sites.values())
        for site, address in self.sites.items():
            threading.Thread(target=self.serve, args=(socket.create_server((address, port), backlog=128), row, site), daemon=True).start()
        return f"port: {port}"

    def serve(self, listener: socket.socket, row: Row, site: str) -> None:
        while True:
            with contextlib.suppress(OSError), listener.accept()[0] as connection:
                typing.cast(Server, row.then if site == "east" and self.changed.exists() else row.healthy)(connection)

    def site(self, name: str, **how: object) -> str:
        addresses = self.fairway.ask(f"{name}.{ZONE}", **how).addresses
        return "+".join(site for site, address in self.sites.items() if address in addresses)

    def last_probe(self, row: Row) -> dict[str, str]:
        return next(m["last"] for m in self.fairway.status()["members"] if (m["check"], m["datacenter"]) == (row.name, "east"))

    def report(self, site: str, body: object) -> int:
        connection = ControlSocket(self.fairway.socket)
        connection.request("POST", "/v1/push/says", json.dumps(body), {"Authorization": f"Bearer {TOKENS[site]}"})
        return connection.getresponse().status


@story("every healthy server passes its check", stop=True)
def _(world: World) -> None:
    for name in [row.name for row in ROWS] + ["approved"]:
        wait_until(f"{name} is healthy in both sites, and served from east",
                   lambda: all(e["fit"] for e in world.fairway.service(f"{name}.{ZONE}")["endpoints"]) and world.site(name) == "east", 20, every=0.2)
    world.changed.touch()


for row in ROWS:
    @story(f"{row.name}: clients are sent to {row.answer}")
    def _(world: World, row: Row = row) -> None:
        if row.answer == "west":
            wait_until("it fails over", lambda: world.site(row.name) == "west", 20)
            wait_until("status shows the failure", lambda: world.last_probe(row)["outcome"] == "fail", 20)  # it may be older than the answer
            return
        probes = set()  # more than `fall`; the first may have begun before the change
        wait_until("east is probed again", lambda: probes.add(world.last_probe(row)["ended"]) or len(probes) > 4, 20, every=0.3)
        equal(world.site(row.name), "east", "the answer")


@story("a latency map may have tabs around its commas, and a continent may be a private word")
def _(world: World) -> None:
    equal(world.site("near", subnet="203.0.113.0/24"), "west", "by latency")
    equal([world.site("continent", subnet=network) for network in ("192.0.2.0/24", "198.51.100.0/24")], ["west", "east"], "by continent")
    world.fairway.reload()


@story("a report needs one known field, and may have unknown ones")
def _(world: World) -> None:
    equal([world.report(site, {"weight": 1}) for site in TOKENS], [200, 200], "statuses")
    wait_until("east serves", lambda: world.site("reported") == "east", 10)
    equal(world.report("east", {"status": "down"}), 400, "unknown fields alone")
    equal(world.report("east", {"weight": 0, "host": "app-3"}), 200, "a known field and an unknown one")
    wait_until("west serves", lambda: world.site("reported") == "west", 10)


@story("a long reason is truncated between two characters")
def _(world: World) -> None:
    world.fairway.ctl("drain", "--service", f"drained.{ZONE}", "--datacenter", "east", "--reason", "\u00e4" * 1200)
    wait_until("west serves", lambda: world.site("drained") == "west", 10)
    equal(world.fairway.status()["overrides"][0]["reason"], "\u00e4" * 498 + "...", "the reason")


@story("a script that has a terminal and keeps the output approves without a prompt")
def _(world: World) -> None:
    switch = wait_until("a switch needs approval", lambda: world.fairway.service(f"approved.{ZONE}")["switch"], 20)
    _, terminal = os.openpty()
    subprocess.run([program("fairwayctl"), "--socket", world.fairway.socket, "approve", switch["id"]], stdin=terminal, stderr=terminal,
                   stdout=subprocess.PIPE, timeout=60, check=True)
    wait_until("west serves", lambda: world.site("approved") == "west", 10)
    check("\nfairway_dns_tcp_connections " in world.fairway.get("/metrics"), "the gauge of TCP connections is missing")


tell(World)
