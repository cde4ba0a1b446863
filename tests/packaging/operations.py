#!/usr/bin/env python3
"""docs/metrics.md agrees with a real scrape, and docs/api.md with the OpenAPI description and with a running daemon."""

import grp
import json
import os
import re
import subprocess
import textwrap

import yaml

from packages import HEAD, PACKAGING, ROOT, Fairwayd, check, equal, story, tell, wait_until
from lab.fairwayd import SANITIZERS, program

API = (ROOT / "docs" / "api.md").read_text()
SERVICES = """
checks: {port: {type: tcp, port: 9}}
services:
  www.gtm.example.com: {policy: weighted, unchecked: true, endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}}
  down.gtm.example.com: {policy: active_passive, application: port, endpoints: {east: {addresses: [$nobody]}, west: {addresses: [$nobody]}}}
"""


def blocks(language: str) -> list[str]:
    return [textwrap.dedent(block) for block in re.findall(rf"```{language}\n(.*?) *```", API, re.S)]


class World:
    def __init__(self, lab) -> None:
        self.lab = lab
        self.host = lab.address(53)
        self.remote = f"{self.host}:{lab.free_port(self.host)}"
        control = yaml.safe_load(blocks("yaml")[0])["control"] | {"listen": [self.remote], "socket": "$socket"}
        head = re.sub(r"^control:.*\n(?: .*\n)*", "", HEAD, flags=re.M)
        self.fairway = Fairwayd(lab, f"control: {json.dumps(control)}\n{head}{SERVICES}", nobody=lab.address(9))
        self.shell("openssl req")
        self.fairway.start()

    def command(self, marker: str) -> list[str]:
        """The example that contains `marker`, with this test's paths and addresses."""
        script, = [block for block in blocks("sh") if marker in block]
        for old, new in {"/run/fairway/control.sock": self.fairway.socket, "/etc/fairway": self.fairway.home,
                         "ns1.example.com:9554": self.remote, "DNS:ns1.example.com": f"IP:{self.host}",
                         "chgrp fairway": f"chgrp {grp.getgrgid(os.getgid()).gr_name}", "fairwayctl ": f"{program('fairwayctl')} "}.items():
            script = script.replace(old, str(new))
        return ["bash", "-e", "-o", "pipefail", "-c", script]

    def shell(self, marker: str) -> str:
        result = subprocess.run(self.command(marker), cwd=self.fairway.home, capture_output=True, text=True, timeout=60,
                                env={**os.environ, **SANITIZERS, "no_proxy": "*"})
        equal(result.returncode, 0, f"{marker}: {result.stdout}{result.stderr}")
        return result.stdout


@story("api.md lists the routes of the OpenAPI description, with their summaries and permissions")
def _(world: World) -> None:
    paths = yaml.safe_load((PACKAGING / "openapi" / "fairway.yaml").read_text())["paths"]
    described = {f"{method.upper()} {path}": operation["summary"] for path in paths for method, operation in paths[path].items()}
    listed = dict(re.findall(r"^\| `([A-Z]+ /\S*)` \|(?: `\S+` \|)? (.*) \|$", API, re.M))
    equal(set(listed.items()) ^ set(described.items()), set(), "routes that differ")
    commands = re.findall(r'\{"([a-z-]+)", "[a-z -]+", "([a-z-]+)",', (ROOT / "policies" / "commands.cpp").read_text())
    others = re.findall(r'\{"([a-z-]+)", "([a-z-]+)"\}', (ROOT / "policies" / "permissions.cpp").read_text())
    permissions = dict(commands + others)
    for route in ("external-dns", "names", "addresses", "acme"):  # not in the table of commands
        del permissions[route]
    equal(dict(re.findall(r"^\| `POST /v1/(\S+)` \| `(\S+)` \|", API, re.M)), permissions, "permissions")


@story("the requests of api.md work")
def _(world: World) -> None:
    wait_until("www is served", lambda: "www.gtm.example.com serving" in world.shell("/v1/status"), 20)
    check("www.gtm.example.com in east is drained until" in world.shell("/v1/drain"), "the drain")
    check(json.loads(world.shell("/v1/undrain"))["accepted"], "the end of the drain")
    wait_until("both commands are in the history", lambda: world.shell("/v1/history").count("drain") == 2, 20)
    first = world.shell("/v1/weight")
    check("from east 50%, west 50% to east 90%, west 10%" in first, first)
    equal(world.shell("/v1/weight"), first, "a repetition with the same Idempotency-Key")
    check("deploy" in world.shell("--token-file"), "the status names the token")
    *bash, script = world.command("/v1/events")
    with subprocess.Popen([*bash, f"exec {script.strip()} --max-time 30"], stdout=subprocess.PIPE, text=True,
                          env={**os.environ, "no_proxy": "*"}) as stream:
        stream.stdout.readline()  # the stream is open
        world.shell("/v1/drain")
        seen = any('"change":"plan-changed"' in line for line in stream.stdout)
        stream.terminate()
    check(seen, "the stream reports the drain")


@story("metrics.md has every metric of a scrape, with its type, labels and help text")
def _(world: World) -> None:
    rows = re.findall(r"^\| `(\w+)` \| (gauge|counter|histogram) \| (.*) \| (.*) \|$", (ROOT / "docs" / "metrics.md").read_text(), re.M)
    documented = {name: (kind, set(re.findall(r"\w+", labels)), meaning.replace("`", "")) for name, kind, labels, meaning in rows}
    wait_until("an incident pages", lambda: "fairway_incident_page{" in world.fairway.get("/metrics"), 60)
    families = re.findall(r"^# HELP (\w+) (.*)\n# TYPE \w+ (\w+)\n((?:[^#].*\n)*)", world.fairway.get("/metrics"), re.M)
    check(len(families) > 50, f"only {len(families)} metrics were scraped")
    optional = {"fairway_alarm": {"planned"}, "fairway_override_age_seconds": {"address"}}
    for name, meaning, kind, series in families:
        labels = set(re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', series)) - {"le"} | optional.get(name, set())
        equal(documented.get(name), (kind, labels, meaning), name)


tell(World)
