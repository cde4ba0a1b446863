#!/usr/bin/env python3
"""The examples of the manual's routing pages give the answers that the pages describe.

Each runs as printed, with its own addresses in a network namespace, and with HTTPS servers that the machine trusts.
"""

from __future__ import annotations

import collections
import contextlib
import subprocess
import sys
import time
import typing

import yaml

from compat_world import enter_namespace
from world import HEAD, ROOT, WWW, Fairwayd, Lab, check, equal, needs_namespaces, story, tell, wait_until
from lab import pki
from lab.web import Request, WebServer

sys.path.insert(0, str(ROOT / "tests" / "packaging"))
from markdown_pages import Page  # noqa: E402

FIRST, SECOND, THIRD = "192.0.2.10", "198.51.100.10", "203.0.113.10"
PAY = ("192.0.2.11", "198.51.100.11")
REFERENCE, PROMETHEUS = "203.0.113.9", "203.0.113.90"
CLOUD_NAMES = {FIRST: "shop-east.example.net", SECOND: "shop-west.example.net"}
PAGES = ("traffic.md", "latency.md", "releases.md")


class World:
    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        self.lab = lab
        self.failing: set[str] = set()
        self.own_names: dict[str, str] = {}  # the servers that accept only one host name
        self.untested = [block.text for page in PAGES for block in Page(ROOT / "docs" / page).blocks
                         if block.language == "yaml" and "services:" in block.text and "zones:" in block.text]
        pki.authority(lab.directory)
        pki.issue(lab.directory, "site", "subjectAltName=DNS:*.gtm.example.com,DNS:www.example.com,DNS:*.example.net")
        lab.replace_file("/etc/ssl/certs/ca-certificates.crt", (lab.directory / "ca.pem").read_text())
        lab.replace_file("/etc/hosts", f"{PROMETHEUS} prometheus.example.com\n" + "".join(f"{a} {name}\n" for a, name in CLOUD_NAMES.items()))
        for address in (FIRST, SECOND, THIRD, *PAY, REFERENCE, PROMETHEUS):
            subprocess.run(["ip", "address", "add", address, "dev", "lo"], check=True)
        for address in (FIRST, SECOND, THIRD, *PAY):
            WebServer(address, 443, self.health, tls=pki.server_context(lab.directory, "site"))

    def health(self, request: Request) -> None:
        address, host = request.connection.getsockname()[0], request.headers["Host"]
        request.reply(404 if self.own_names.get(address, host) != host else 503 if address in self.failing else 200)

    @contextlib.contextmanager
    def example(self, word: str) -> typing.Iterator[Fairwayd]:
        """Runs the one example that has this word, with the test's own listeners and state."""
        text, = (text for text in self.untested if word in text)
        self.untested.remove(text)
        self.failing.clear()
        fairway = Fairwayd(self.lab, HEAD, name=f"fairwayd{len(self.untested)}")
        own = yaml.safe_load(fairway.config.read_text())
        fairway.config.write_text(yaml.safe_dump(yaml.safe_load(text) | {key: own[key] for key in ("dns", "http", "control", "state")}, sort_keys=False))
        fairway.start()
        wait_until("all web servers pass", lambda: all(
            (m["last"] or {}).get("outcome") == "pass" for m in fairway.status()["members"] if m["check"] == "web"), 20, every=0.2)
        yield fairway
        fairway.stop()


def share(fairway: Fairwayd, address: str) -> float:
    answers = collections.Counter(fairway.ask(WWW, subnet=f"30.{n // 256}.{n % 256}.0/24").addresses[0] for n in range(1000))
    return answers[address] / 1000


def answers(fairway: Fairwayd, expected: str, subnet: str | None = None, name: str = WWW) -> None:
    wait_until(f"{subnet or name} gets {expected}", lambda: fairway.ask(name, subnet=subnet).addresses == [expected], 20, every=0.1)


@story("weights divide the answers")
def _(world: World) -> None:
    with world.example("shed_above") as fairway:
        wait_until("east has 70 %", lambda: abs(share(fairway, FIRST) - 0.7) < 0.05, 20)


@story("a German client stays in Europe when both European sites are down")
def _(world: World) -> None:
    with world.example("strict: true") as fairway:
        answers(fairway, SECOND, "10.1.0.0/24")
        world.failing.add(SECOND)
        answers(fairway, FIRST, "10.1.0.0/24")
        world.failing.add(FIRST)
        answers(fairway, THIRD, "10.2.0.0/24")
        time.sleep(1)
        check(fairway.ask(WWW, subnet="10.1.0.0/24").addresses in ([FIRST], [SECOND]), "the client has left Europe")


@story("the services of a group move together")
def _(world: World) -> None:
    with world.example("groups:") as fairway:
        answers(fairway, FIRST, name="shop.gtm.example.com")
        world.failing.add(PAY[0])
        answers(fairway, PAY[1], name="pay.gtm.example.com")
        answers(fairway, SECOND, name="shop.gtm.example.com")


@story("each cloud region is probed by its own name, and the maintenance page is left as soon as one works")
def _(world: World) -> None:
    world.own_names = CLOUD_NAMES
    with world.example("maintenance.example.net") as fairway:
        def sites() -> list[str]:
            return [e["datacenter"] for e in fairway.status()["services"][0]["endpoints"] if e["share"] > 0]
        wait_until("both regions are answered", lambda: sites() == ["east", "west"], 10)
        world.failing |= {FIRST, SECOND}
        wait_until("the page is answered", lambda: sites() == ["cdn"], 10)
        world.failing.remove(SECOND)
        wait_until("west is answered", lambda: sites() == ["west"], 15)
        equal([m["verdict"] for m in fairway.status()["members"] if m["check"] == "web"], ["unready"] * 2, "verdicts")
    world.own_names = {}


@story("each network gets the nearest site")
def _(world: World) -> None:
    with world.example("# Berlin") as fairway:
        for subnet, address in (("10.1.0.0/24", FIRST), ("10.2.0.0/24", SECOND), ("10.3.0.0/24", THIRD)):
            answers(fairway, address, subnet)


@story("green gets no clients until its weight is raised")
def _(world: World) -> None:
    with world.example("policy: sticky") as fairway:
        equal(share(fairway, SECOND), 0, "the share of green")
        fairway.ctl("weight", "www", "blue=90", "green=10", "--reason", "canary")
        wait_until("green has 10 %", lambda: abs(share(fairway, SECOND) - 0.1) < 0.04, 20)


@story("every example has been run")
def _(world: World) -> None:
    equal(world.untested, [], "examples without a test")


enter_namespace()
tell(World)
