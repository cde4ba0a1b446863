#!/usr/bin/env python3
"""Real OpenTofu and lego against three name servers with etcd, a signed zone and a secondary, in a namespace without a route out."""

from __future__ import annotations

import json
import os
import pathlib
import shutil
import subprocess

from team_world import BLOG, NODES, SHOP, Denials, ThreeServers, isolate, token_of
from world import ROOT, Lab, Process, Skip, check, equal, story, tell, wait_until
from lab import conda
from lab.pki import issue
from lab.world import accepts, run

OPENTOFU, PROVIDER = "opentofu=1.11.5", "terraform-provider-restapi=3.0.0"
MAIN = """
terraform {
  required_providers {
    restapi = { source = "Mastercard/restapi" }
  }
}
variable "url" {}
variable "token" { sensitive = true }
variable "ca" {}
variable "names" { type = any }
variable "renamed" {
  type    = map(string)
  default = {}
}
provider "restapi" {
  uri          = var.url
  bearer_token = var.token
  root_ca_file = var.ca
  retries {
    max_retries = 5
  }
}
module "name" {
  source   = "%s"
  for_each = var.names
  name     = lookup(var.renamed, each.key, each.key)
  service  = lookup(each.value, "service", null)
  records  = lookup(each.value, "records", [])
}
"""


class Tofu:
    """The configuration of one team. Its only source of providers is a folder of the lab."""

    def __init__(self, world: World, team: str, domain: str, network: int) -> None:
        self.world, self.team, self.domain, self.network = world, team, domain, network
        self.home = world.lab.directory / f"tofu-{team}"
        self.home.mkdir()
        (self.home / "main.tf").write_text(MAIN % (ROOT / "packaging/terraform/name"))
        self.names: dict[str, dict[str, object]] = {}
        self.run("ns1", "init")

    def service(self, host: int) -> dict[str, object]:
        endpoints = {site: {"addresses": [f"10.{n}.{self.network}.{host}"]} for n, site in ((1, "east"), (2, "west"))}
        return {"service": {"policy": {"type": "active_passive", "order": ["east", "west"]}, "endpoints": endpoints,
                            "application": {"type": "http", "port": 8080, "path": "/healthz"}}}

    def run(self, node: str, *words: str, expect: int = 0) -> str:
        variables = {"url": self.world.api(node).url, "token": token_of(self.team), "ca": str(self.world.pki / "ca.pem"), "names": self.names}
        (self.home / "lab.auto.tfvars.json").write_text(json.dumps(variables))
        environment = {"HOME": str(self.home), "PATH": os.environ["PATH"], "TF_CLI_CONFIG_FILE": str(self.world.tofurc), "TF_INPUT": "0",
                       "TF_CLI_ARGS": "-no-color"}
        result = subprocess.run([self.world.tofu, *words], cwd=self.home, env=environment, capture_output=True, text=True, timeout=300)
        equal(result.returncode, expect, f"the status of tofu {' '.join(words)}:\n{result.stdout[-1500:]}{result.stderr[-1500:]}\n")
        return " ".join((result.stdout + result.stderr).split())

    def apply(self, node: str) -> str:
        self.world.denials.existing -= {name for name in self.world.denials.existing if name.endswith(self.domain) and name not in self.names}
        output = self.run(node, "apply", "-auto-approve")
        self.world.denials.existing |= set(self.names)
        return output

    def check_kept(self) -> None:
        for node in NODES:
            equal(self.world.api(node, self.team).names(), self.names, f"the names of {self.team} at {node}")
        self.run("ns3", "plan", "-detailed-exitcode")


class World(ThreeServers):
    def __init__(self, lab: Lab) -> None:
        if not all((ROOT / ".cache/conda" / package.replace("=", "-") / "installed").exists() for package in (OPENTOFU, PROVIDER)):
            raise Skip(f"needs {OPENTOFU} and {PROVIDER} from conda-forge")
        super().__init__(lab)
        self.tofu = conda.installed(OPENTOFU, "tofu") / "tofu"
        mirror = lab.directory / "providers"
        (program,) = conda.install(PROVIDER).glob("plugins/*/*/restapi")
        shutil.copytree(program, mirror / "registry.opentofu.org/mastercard/restapi")
        self.tofurc = lab.directory / "tofurc"
        self.tofurc.write_text(f'provider_installation {{\n  filesystem_mirror {{\n    path = "{mirror}"\n  }}\n}}\n')
        self.denials = Denials(self)
        self.teams = [Tofu(self, "shop", SHOP, 1), Tofu(self, "blog", BLOG, 2)]

    def check_kept(self) -> None:
        self.wait_whole()
        for team in self.teams:
            team.check_kept()
            for name, body in team.names.items():
                wanted = json.loads(json.dumps(body)).get("service", {}).get("endpoints", {}).get("east", {}).get("addresses", ["10.1.1.1"])
                for server in (*self.nodes.values(), self.secondary):
                    wait_until(f"{name} is answered with {wanted}", lambda s=server, n=name, w=wanted: s.addresses(n) == w, 60)
        equal(self.denials.found, set(), "the existing names that got NXDOMAIN")


@story("OpenTofu creates the services of two teams, and a second plan is empty", stop=True)
def _(world: World) -> None:
    for team, node in zip(world.teams, NODES):
        team.names = {f"app{n}.{team.domain}": team.service(10 + n) for n in range(4)}
        team.names[team.domain] = {"records": ["60 A 10.1.1.1", '300 TXT "v=spf1 -all"']}
        team.apply(node)
    world.check_kept()
    world.snapshot()


@story("it changes them while a node restarts with an empty state directory")
def _(world: World) -> None:
    world.restart_empty("ns3")
    for team, node in zip(world.teams, NODES):
        team.names[f"app0.{team.domain}"] = team.service(20)
        team.names[f"later.{team.domain}"] = team.service(21)
        team.apply(node)
    world.check_kept()


@story("it imports and destroys while etcd has lost a member")
def _(world: World) -> None:
    world.etcd.leader().process.kill()
    for team, node in zip(world.teams, ("ns3", "ns1")):
        name = f"imported.{team.domain}"
        team.names[name] = team.service(30)
        world.api(node, team.team).put(name, team.names[name]).expect()
        team.run(node, "import", f'module.name["{name}"].restapi_object.this', f"/v1/names/{name}")
        world.denials.existing.add(name)
        del team.names[f"app1.{team.domain}"]
        check(f'"{name}"].restapi_object.this: Destroying' not in team.apply(node), "the imported name is not replaced")
    world.check_kept()


@story("nothing is lost when etcd is restored from the snapshot before these changes")
def _(world: World) -> None:
    world.restore_etcd(world.lab.directory / "snapshot.db")
    world.restart_empty("ns1")
    for team in world.teams:
        team.names[f"restored.{team.domain}"] = team.service(40)
        team.apply("ns2")
    world.check_kept()


@story("it reports a refusal, corrects drift, renames, and destroys everything")
def _(world: World) -> None:
    shop, name = world.teams[0], f"app2.{SHOP}"
    shop.names[name] = world.teams[1].service(12)
    check("outside the `networks` of the team shop" in shop.run("ns1", "apply", "-auto-approve", expect=1), "the reason of the refusal")
    shop.names[name] = shop.service(12)
    world.api("ns2").put(name, shop.service(99)).expect()
    shop.run("ns1", "plan", "-detailed-exitcode", expect=2)
    shop.apply("ns1")
    world.check_kept()
    world.denials.end()
    check(world.denials.answers > 1000 and world.denials.transferred, f"the names were watched with {world.denials.answers} queries")
    shop.run("ns1", "apply", "-auto-approve", "-var", f'renamed={{"{name}":"renamed.{SHOP}"}}')
    equal(set(world.api("ns1").names()) ^ set(shop.names), {name, f"renamed.{SHOP}"}, "the names that a new `name` changes")
    for team in world.teams:
        team.run("ns3", "destroy", "-auto-approve")
        equal(world.api("ns1", team.team).names(), {}, "the names after the destruction")


def start_pebble(world: World) -> str:
    """Returns the URL of its directory. It validates at ns2."""
    issue(world.pki, "pebble", "subjectAltName=IP:127.0.0.1")
    settings = world.lab.directory / "pebble.json"
    settings.write_text(json.dumps({"pebble": {"listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000",
                                               "certificate": str(world.pki / "pebble.pem"), "privateKey": str(world.pki / "pebble.key")}}))
    Process(world.lab, "pebble", ["pebble", "-config", settings, "-dnsserver", f"{NODES['ns2']}:53"],
            env={"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0"})
    wait_until("Pebble listens", lambda: accepts("127.0.0.1", 14000), 30)
    return "https://127.0.0.1:14000/dir"


@story("lego gets a certificate with a wildcard from Pebble, with no other name server")
def _(world: World) -> None:
    if not shutil.which("lego") or not shutil.which("pebble"):
        raise Skip("needs lego and pebble")
    home: pathlib.Path = world.lab.directory / "lego"
    ca = world.pki / "ca.pem"
    run("env", f"LEGO_CA_CERTIFICATES={ca}", f"SSL_CERT_FILE={ca}", f"HTTPREQ_ENDPOINT={world.api('ns1').url}/v1/acme", "HTTPREQ_USERNAME=lego",
        f"HTTPREQ_PASSWORD={token_of('certificates')}", "HTTPREQ_POLLING_INTERVAL=1", "lego", "--server", start_pebble(world), "--path", home,
        "--accept-tos", "--email", "shop@example.com", "--dns", "httpreq", "--dns.resolvers", f"{NODES['ns3']}:53",
        "--domains", SHOP, "--domains", f"*.{SHOP}", "run")
    check(f"DNS:*.{SHOP}" in run("openssl", "x509", "-noout", "-text", "-in", home / "certificates" / f"{SHOP}.crt"), "the certificate")
    equal([node.ask(f"_acme-challenge.{SHOP}", "TXT").rcode for node in world.nodes.values()], ["NXDOMAIN"] * 3, "the challenges afterwards")


isolate()
tell(World)
