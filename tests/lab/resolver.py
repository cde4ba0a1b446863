"""Debian's recursive resolvers, configured to stay within the lab."""

from __future__ import annotations

import typing

from .dns import Answer, Silence, ask
from .world import Failure, Lab, Process, wait_until

UNBOUND = """
server:
  directory: "{home}"
  chroot: ""
  username: ""
  pidfile: "{home}/pid"
  use-syslog: no
  interface: {address}@{port}
  access-control: {network} allow
  do-not-query-localhost: no
  do-ip6: no
  num-threads: 1
  root-hints: "{home}/hints"
{settings}
remote-control:
  control-enable: no
"""
BIND = """
options {{
  directory "{home}";
  pid-file "{home}/pid";
  session-keyfile "{home}/key";
  listen-on port {port} {{ {address}; }};
  listen-on-v6 {{ none; }};
  recursion yes;
  allow-recursion {{ {network}; }};
  empty-zones-enable no;
{settings}
}};
controls {{ }};
zone "." {{ type hint; file "{home}/hints"; }};
"""
PDNS = """
daemon=no
setuid=
config-dir={home}
socket-dir={home}
local-address={address}
local-port={port}
allow-from={network}
dont-query=
hint-file={home}/hints
threads=1
pdns-distributes-queries=no
disable-syslog=yes
security-poll-suffix=
{settings}
"""
KRESD = """
net.listen('{address}', {port}, {{ kind = 'dns' }})
net.ipv6 = false
trust_anchors.remove('.')
cache.open(10 * MB, 'lmdb://{home}/cache')
{settings}
modules.load('hints > iterate')
hints.root({{ ['a.root.'] = {{ '{root}' }} }})
policy.add(policy.all(policy.FLAGS({{ 'ALLOW_LOCAL' }})))
"""
DNSMASQ = """
no-daemon
no-resolv
no-hosts
pid-file=
bind-interfaces
except-interface=nothing
listen-address={address}
port={port}
{settings}
"""
SOFTWARE = {
    "unbound": (UNBOUND, ["/usr/sbin/unbound", "-d", "-c", "{conf}"]),
    "bind": (BIND, ["/usr/sbin/named", "-g", "-n", "1", "-c", "{conf}"]),
    "pdns": (PDNS, ["/usr/sbin/pdns_recursor", "--config-dir={home}"]),
    "kresd": (KRESD, ["/usr/sbin/kresd", "-n", "-c", "/usr/lib/x86_64-linux-gnu/knot-resolver/distro-preconfig.lua", "-c", "{conf}", "{home}"]),
    "dnsmasq": (DNSMASQ, ["/usr/sbin/dnsmasq", "--conf-file={conf}"]),
}


class Resolver:
    """One of SOFTWARE, ready when it resolves the SOA record of `zone`. `settings` are further lines of its configuration.

    `root` is the address of the root name server. `flags` are added to every query, as in dns.query().
    """

    def __init__(self, lab: Lab, software: str, address: str, settings: str, zone: str, *, root: str = "", port: int = 0,
                 name: str = "", **flags: typing.Any) -> None:
        self.address, self.port, self.flags = address, port or lab.free_port(address), flags
        template, command = SOFTWARE[software]
        root = root or address  # never the root servers of the Internet
        home = lab.directory / (name or software)
        home.mkdir()
        conf = home / "recursor.conf"  # PowerDNS requires this name
        conf.write_text(template.format(home=home, address=address, port=self.port, network=lab.network, root=root, settings=settings))
        (home / "hints").write_text(f". 3600 NS a.root.\na.root. 3600 A {root}\n")
        self.process = Process(lab, name or software, [word.format(home=home, conf=conf) for word in command])
        try:
            wait_until(f"{software} resolves {zone}", lambda: self._resolves(zone), 20, every=0.1)
        except Failure:
            print(self.process.tail())
            raise

    def ask(self, name: str, kind: str = "A", **how: typing.Any) -> Answer:
        """Takes the arguments of dns.ask(), and repeats a truncated query over TCP."""
        how = {"rd": True, **self.flags, **how}
        answer = ask((self.address, self.port), name, kind, **how)
        return ask((self.address, self.port), name, kind, **{**how, "tcp": True}) if answer.tc else answer

    def _resolves(self, zone: str) -> bool:
        if not self.process.alive():
            raise Failure(f"{self.process.name} exited")
        try:
            return self.ask(zone, "SOA", timeout=1).rcode == "NOERROR"
        except (Silence, OSError):
            return False
