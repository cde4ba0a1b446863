#!/usr/bin/env python3
"""Follows docs/certificates.md: certbot obtains and renews a certificate from Pebble, through the CNAMEs of `acme_zone`.

BIND has the ACME zone, and unbound is Pebble's resolver. All of them use loopback addresses only.
"""

import re
import shlex
import subprocess
import textwrap

from world import HEAD, ROOT, SHOP, ZONE, Fairwayd, Lab, Process, check, equal, story, tell, wait_until
from lab import pki
from lab.dns import ask
from lab.resolver import Resolver
from lab.world import accepts

YAML, KEYGEN, ZONE_STATEMENT, HOOK, CERTONLY, SHADOW = (
    textwrap.dedent(block) for block in re.findall(r"^ *```\w+\n(.*?)^ *```", (ROOT / "docs/certificates.md").read_text(), re.M | re.S))
SERVICES = """
services:
  shop.gtm.example.com: {use: sites}
  "*.apps.gtm.example.com": {use: sites}
templates:
  sites:
    policy: {type: active_passive, order: [east, west]}
    unchecked: true
    endpoints: {east: {addresses: [127.0.0.2]}, west: {addresses: [127.0.0.3]}}
"""
NAMED = """
options {{
    directory "{home}"; pid-file none; session-keyfile none;
    listen-on port {port} {{ 127.0.0.1; }}; listen-on-v6 {{ none; }};
    recursion no; dnssec-validation no; notify no;
}};
controls {{ }};
"""
STUBS = """
  module-config: "iterator"
  cache-max-ttl: 0
  cache-max-negative-ttl: 0
stub-zone:
  name: "gtm.example.com"
  stub-addr: {fairway[0]}@{fairway[1]}
stub-zone:
  name: "acme.example.net"
  stub-addr: 127.0.0.1@{named}
"""


def configuration(records: str = "") -> str:
    return re.sub("^zones: .*\n", lambda _: YAML + records, HEAD, flags=re.M) + SERVICES


class World:
    def __init__(self, lab: Lab) -> None:
        self.lab, self.home = lab, lab.directory
        self.fairway = Fairwayd(lab, configuration()).start()
        self.named = lab.free_port("127.0.0.1")
        self.start_named()
        resolver = Resolver(lab, "unbound", lab.address(60), STUBS.format(fairway=self.fairway.dns, named=self.named), ZONE)
        self.directory_url = self.start_pebble(f"{resolver.address}:{resolver.port}")
        hook = self.home / "acme-dns"
        hook.write_text(self.local(HOOK).replace("sleep 30", "true"))
        hook.chmod(0o755)

    def local(self, text: str) -> str:
        """The manual's text with the paths and the address of this test."""
        return re.sub("/etc/letsencrypt|/etc/bind|/var/lib/bind", str(self.home), text).replace("203.0.113.53", f"127.0.0.1 {self.named}")

    def shell(self, command: str) -> str:
        environment = {"PATH": "/usr/bin:/usr/sbin", "HOME": str(self.home), "REQUESTS_CA_BUNDLE": str(self.home / "ca.pem")}
        done = subprocess.run(["sh", "-c", command], env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300)
        check(done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}")
        return done.stdout

    def start_named(self) -> None:
        self.shell(self.local(KEYGEN))
        (self.home / "acme.example.net").write_text("$TTL 10\n@ SOA ns host 1 3600 600 86400 1\n@ NS ns\nns A 127.0.0.1\n")
        (self.home / "named.conf").write_text(NAMED.format(home=self.home, port=self.named) + self.local(ZONE_STATEMENT))
        Process(self.lab, "named", ["/usr/sbin/named", "-g", "-n", "1", "-c", self.home / "named.conf"])
        server = ("127.0.0.1", self.named)
        wait_until("BIND serves the zone", lambda: accepts(*server) and ask(server, "acme.example.net", "SOA", tcp=True).aa, 20)

    def start_pebble(self, resolver: str) -> str:
        port = self.lab.free_port("127.0.0.1")
        pki.authority(self.home)
        pki.issue(self.home, "pebble", "subjectAltName=IP:127.0.0.1")
        (self.home / "pebble.json").write_text(
            f'{{"pebble": {{"listenAddress": "127.0.0.1:{port}", "certificate": "pebble.pem", "privateKey": "pebble.key"}}}}')
        Process(self.lab, "pebble", ["pebble", "-config", "pebble.json", "-dnsserver", resolver],
                env={"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0", "PEBBLE_AUTHZREUSE": "0"})
        wait_until("Pebble listens", lambda: accepts("127.0.0.1", port), 20)
        return f"https://127.0.0.1:{port}/dir"

    def certbot(self, command: str) -> str:
        """Runs a certbot command, and returns the certificate as text."""
        home = self.home / "west"
        self.shell(command.strip() + " " + shlex.join([
            "--server", self.directory_url, "--non-interactive", "--agree-tos", "--register-unsafely-without-email",
            *(f"--{kind}-dir={home}" for kind in ("config", "work", "logs"))]))
        return self.shell(f"openssl x509 -noout -serial -ext subjectAltName -in {home}/live/{SHOP}/cert.pem")


@story("the standby obtains and renews a certificate for a service and a wildcard service", stop=True)
def _(world: World) -> None:
    first = world.certbot(world.local(CERTONLY))
    check(f"DNS:{SHOP}" in first and f"DNS:*.apps.{ZONE}" in first, first)
    check(world.certbot("certbot renew --force-renewal --no-random-sleep-on-renew") != first, "the certificate is not renewed")
    equal(ask(("127.0.0.1", world.named), f"{SHOP}.acme.example.net", "TXT").answers, [], "records after the cleanup hook")
    equal(world.fairway.addresses(f"blog.apps.{ZONE}"), ["127.0.0.2"], "a name below the wildcard")


@story("without the CNAME the same request fails")
def _(world: World) -> None:
    world.fairway.configure(re.sub(" *acme_zone: .*\n", "", configuration())).reload()
    try:
        world.certbot(world.local(CERTONLY).strip() + " --force-renewal")
    except AssertionError as failure:
        check("challenges have failed" in str(failure), str(failure))
    else:
        check(False, "Pebble has issued a certificate")


@story("check-config warns about the record that takes an address away")
def _(world: World) -> None:
    world.fairway.configure(configuration(f"    records: [{SHADOW.strip()}]\n")).reload()
    equal(world.fairway.addresses(f"blog.apps.{ZONE}"), [], "addresses")
    result = world.fairway.try_ctl("check-config", "--offline", world.fairway.config)
    check(f"blog.apps.{ZONE} has no address" in result.stderr, result.stderr)


if __name__ == "__main__":
    tell(World)
