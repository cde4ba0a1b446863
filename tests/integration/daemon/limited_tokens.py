#!/usr/bin/env python3
"""Tokens of remote control that are limited to commands, to services, or to reading."""

from __future__ import annotations

import http.client
import json
import ssl

import yaml

from world import HEAD, ROOT, WWW, Fairwayd, Lab, check, equal, story, tell
from lab.pki import issue

API, CART, PAY = (f"{label}.gtm.example.com" for label in ("api", "cart", "pay"))
ENDPOINTS = "unchecked: true, endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}"
CONFIG = HEAD.replace('socket: "$socket"', 'socket: "$socket", listen: ["$remote"], tls: {cert: own.pem, key: own.key}, tokens: control.tokens') + f"""
groups: {{checkout: {{services: [{CART}, {PAY}]}}}}
services:
  {WWW}: {{policy: weighted, {ENDPOINTS}}}
  {API}: {{policy: weighted, {ENDPOINTS}}}
  {CART}: {{policy: active_passive, {ENDPOINTS}}}
  {PAY}: {{policy: active_passive, {ENDPOINTS}}}
  near.gtm.example.com: {{policy: latency, {ENDPOINTS}}}
"""
LIMITS = {"admin": "", "viewer": "read-only", "deploy": f"commands=weight services={WWW.upper()}.", "rum": "commands=latency",
          "team": f"services={WWW},{CART}"}
POSTS = [path for path, methods in yaml.safe_load((ROOT / "packaging/openapi/fairway.yaml").read_text())["paths"].items()
         if "post" in methods and "{" not in path and methods["post"]["tags"] != ["teams"]]  # team_guards.py has those of teams


def token_of(name: str) -> str:
    return name + "-0123456789abcdef0123"


class World:
    def __init__(self, lab: Lab) -> None:
        self.port = lab.free_port("127.0.0.1")
        self.fairway = Fairwayd(lab, CONFIG, remote=f"127.0.0.1:{self.port}")
        issue(self.fairway.home, "own", "subjectAltName=DNS:localhost", subject="/CN=localhost", by=None)
        self.write_tokens(LIMITS)
        self.fairway.start()

    def write_tokens(self, limits: dict[str, str]) -> None:
        file = self.fairway.home / "control.tokens"
        file.touch(mode=0o600)
        file.write_text("".join(f"{name} {token_of(name)} {limit}\n" for name, limit in limits.items()))

    def status(self, name: str, path: str, **body: object) -> int:
        """Of a POST if there is a body, else of a GET."""
        connection = http.client.HTTPSConnection("localhost", self.port, timeout=20,
                                                 context=ssl.create_default_context(cafile=self.fairway.home / "own.pem"))
        try:
            connection.request("POST" if body else "GET", path, json.dumps(body) if body else None, {"Authorization": f"Bearer {token_of(name)}"})
            return connection.getresponse().status
        finally:
            connection.close()

    def weigh(self, name: str, service: str, **more: object) -> int:
        return self.status(name, "/v1/weight", service=service, weights={"east": 9, "west": 1}, reason="canary", **more)


@story("a token that is limited to commands is refused on every other route of the API")
def _(world: World) -> None:
    check(len(POSTS) > 20, f"the routes {POSTS}")
    remote = set(POSTS) - {"/v1/baseline"}  # It is served only on the control socket.
    for name, permitted in (("viewer", set()), ("rum", {"/v1/latency"}), ("deploy", {"/v1/weight", "/v1/reset-weight"}), ("admin", remote)):
        equal({path for path in POSTS if world.status(name, path, unknown_field=1) != 403}, permitted, f"the routes of {name}")
        equal(world.status(name, "/v1/status"), 200, f"reading as {name}")


@story("a token that is limited to services reaches no other one, by whatever scope")
def _(world: World) -> None:
    equal([world.weigh("deploy", WWW), world.weigh("deploy", API), world.weigh("admin", API)], [200, 403, 200], "weights")
    for scope in ({"datacenter": "east"}, {"service": API}, {"service": CART, "datacenter": "west"}, {"address": "192.0.2.1"}):
        equal(world.status("team", "/v1/drain", reason="work", **scope), 403, f"a drain of {scope}")
    equal([world.status("team", "/v1/freeze", reason="all"), world.status("team", "/v1/reload", force=False),
           world.status("team", "/v1/failover", service=CART, to="west"), world.status("team", "/v1/approve", id="any")], [403] * 4, "others")
    equal(world.status("team", "/v1/drain", service=WWW, datacenter="west", reason="work"), 200, "a drain of its own service")
    equal(sorted(o["kind"] for o in world.fairway.status()["overrides"]), ["drain", "weight", "weight"], "the overrides")
    check("this token is limited" in world.fairway.ctl("history"), "history has the refusals")


@story("a pipeline cannot pass a freeze")
def _(world: World) -> None:
    world.fairway.ctl("freeze", "--reason", "incident")
    equal([world.weigh("deploy", WWW), world.weigh("deploy", WWW, while_frozen=True), world.weigh("admin", WWW, while_frozen=True)],
          [409, 403, 200], "weights during a freeze")
    world.fairway.ctl("unfreeze")


@story("a wrong limit refuses the reload without showing the token, and a new limit applies after one")
def _(world: World) -> None:
    for limit, cause in (("commands=wieght", "weight"), ("commands=", "empty"), ("services=www", "full domain name"), ("readonly", "read-only"),
                         (f"commands=latency services={WWW}", "all services"), ("read-only commands=drain", "twice"), (token_of("bob"), "NAME TOKEN")):
        world.write_tokens(LIMITS | {"deploy": limit})
        told = " ".join(world.fairway.reload(expect=1).split())
        check(cause in told and "0123456789" not in told, f"{limit}: {told}")
    equal(world.weigh("deploy", WWW), 200, "the old limits")
    world.write_tokens(LIMITS | {"deploy": "read-only"})
    world.fairway.reload()
    equal(world.weigh("deploy", WWW), 403, "the new limits")


tell(World)
