#!/usr/bin/env python3
"""Resolvers from Debian in front: unbound, BIND, PowerDNS Recursor and Knot Resolver find Fairway from the root, dnsmasq is told.

NSD is the root and the child; Fairway is what lies between. Each resolver has its quirks on: names minimised (RFC 9156),
letters in random case, cookies (RFC 7873), the client's subnet (RFC 7871), whichever of them it has. All of it is on
port 53 of loopback addresses, because that is where resolvers ask. Client subnets are told from 127.200/16 and 127.201/16.

A second Fairway is started, killed and reloaded behind them (L20): resolvers keep a SERVFAIL, and silence, for up to a minute
(PowerDNS Recursor: packetcache-servfail-ttl; unbound: infra-host-ttl), so that none of them may ever get one.
"""

import pathlib
import shutil
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Fairwayd, Process, Silence, check, equal, story, tell, wait_until  # noqa: E402
from lab.resolver import Resolver  # noqa: E402
from lab.web import WebServer  # noqa: E402
from lab.world import port_is_free  # noqa: E402
from nameservers import NSD  # noqa: E402

DNS_PORT = 53
ROOT_ZONE = """\
. 300 SOA a.root. host.root. 1 3600 600 86400 60
. 300 NS a.root.
a.root. 300 A {nsd}
example. 300 NS ns1.example.
ns1.example. 300 A {fairway}
start. 300 NS ns1.start.
ns1.start. 300 A {starting}
"""
CHILD_ZONE = """\
sub.example. 300 SOA ns.sub.example. host.example. 1 3600 600 86400 60
sub.example. 300 NS ns.sub.example.
ns.sub.example. 300 A {nsd}
host.sub.example. 300 A 192.0.2.90
"""
ZONE = """\
$TTL 300
@ SOA ns1 host 1 3600 600 86400 5
@ NS ns1
@ MX 10 mail
ns1 A {fairway}
mail A 192.0.2.25
plain A 192.0.2.1
plain AAAA 2001:db8::1
alias CNAME alias2
alias2 CNAME plain
to-service CNAME shop
to-child CNAME host.sub
*.wild A 192.0.2.7
*.wild-alias CNAME plain
a.very.deep A 192.0.2.8
old DNAME deep.new
x.deep.new A 192.0.2.9
web HTTPS 1 . alpn=h2 ipv4hint=192.0.2.1
sub NS ns.sub
ns.sub A {nsd}
""" + "".join(f"long TXT \"{n:03} {'x' * 180}\"\n" for n in range(12))
LATENCY = "".join(f"127.{net}.0.0/16,{dc},{ms}\n" for net, times in {200: (5, 90, 90), 201: (90, 5, 90)}.items()
                  for dc, ms in zip(("east", "west", "eu"), times))
CONFIG = """
dns: {listen: ["$dns"], threads: 1}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones: {example: {file: example.zone}}
clients: {latency: latency.csv}
datacenters:
  east: {region: us-east, latitude: 40.7, longitude: -74.0}
  west: {region: us-west, latitude: 37.8, longitude: -122.4}
  eu:   {region: eu-central, latitude: 50.1, longitude: 8.7}
services:
  shop.example:
    policy: {type: active_passive, order: [east, west]}
    unchecked: true
    endpoints: {east: {addresses: [192.0.2.40, "2001:db8::40"]}, west: {addresses: [198.51.100.40]}}
  example: {policy: weighted, unchecked: true, endpoints: {east: {addresses: [192.0.2.41]}}}
  "*.apps.example": {policy: weighted, unchecked: true, endpoints: {east: {addresses: [192.0.2.42]}}}
  near.example:
    policy: latency
    unchecked: true
    endpoints: {east: {addresses: [192.0.2.60]}, west: {addresses: [198.51.100.60]}, eu: {addresses: [203.0.113.60]}}
"""

# The quirks of each.
RESOLVERS = {
    "unbound": """
  module-config: "subnetcache iterator"
  send-client-subnet: {fairway}
  qname-minimisation: yes
  qname-minimisation-strict: yes
  use-caps-for-id: yes""",
    "bind": "dnssec-validation no; qname-minimization strict; send-cookie yes;",
    "pdns": "dnssec=off\nqname-minimization=yes\nedns-subnet-allow-list={fairway}\necs-add-for=0.0.0.0/0",
    "kresd": "",
}
FORWARDERS = {"dnsmasq": "server=/example/{fairway}\nserver=/start/{starting}"}
SEND_SUBNETS = ("unbound", "pdns")

ROWS = [  # name, type, rcode, addresses or number of records in the answer
    ("plain", "A", "NOERROR", ["192.0.2.1"]),
    ("plain", "AAAA", "NOERROR", ["2001:db8::1"]),
    ("plain", "MX", "NOERROR", 0),
    ("alias", "A", "NOERROR", ["192.0.2.1"]),
    ("nowhere", "A", "NXDOMAIN", 0),
    ("x.plain", "A", "NXDOMAIN", 0),
    ("very.deep", "A", "NOERROR", 0),
    ("a.very.deep", "A", "NOERROR", ["192.0.2.8"]),
    ("b.c.wild", "A", "NOERROR", ["192.0.2.7"]),
    ("b.wild-alias", "A", "NOERROR", ["192.0.2.1"]),
    ("x.old", "A", "NOERROR", ["192.0.2.9"]),
    ("host.sub", "A", "NOERROR", ["192.0.2.90"]),
    ("nowhere.sub", "A", "NXDOMAIN", 0),
    ("to-child", "A", "NOERROR", ["192.0.2.90"]),
    ("shop", "A", "NOERROR", ["192.0.2.40"]),
    ("shop", "AAAA", "NOERROR", ["2001:db8::40"]),
    ("shop", "TXT", "NOERROR", 0),
    ("to-service", "A", "NOERROR", ["192.0.2.40"]),
    ("", "A", "NOERROR", ["192.0.2.41"]),
    ("", "MX", "NOERROR", 1),
    ("a.b.apps", "A", "NOERROR", ["192.0.2.42"]),
    ("web", "HTTPS", "NOERROR", 1),
    ("long", "TXT", "NOERROR", 12),
]


def told(program):
    @story(f"{program} resolves static, dynamic, wildcard, delegated and renamed names, its quirks on")
    def _(stage):
        resolver = stage(program)
        for name, kind, rcode, expected in ROWS:
            answer = resolver.ask(f"{name}.example" if name else "example", kind)
            equal(answer.rcode, rcode, f"{program}: {name} {kind}")
            if isinstance(expected, list):
                equal(answer.addresses, expected, f"{program}: {name} {kind}")
            else:
                equal(len(answer.answers), expected, f"{program}: records of {name} {kind}")
        shop = next(r for r in resolver.ask("shop.example").answers if r.kind == "A")
        check(shop.ttl <= 10, f"{program}: {shop.ttl} s of the service's 10 s are left")
        if program in SEND_SUBNETS:
            for client, nearest in (("127.200.1.1", "192.0.2.60"), ("127.201.1.1", "198.51.100.60"), ("127.200.9.1", "192.0.2.60")):
                equal(resolver.ask("near.example", source=client).addresses, [nearest], f"{program}: near {client}")
        print(f"  {program}: {len(ROWS)} names and types{', nearest by client subnet' if program in SEND_SUBNETS else ''}")


for each in RESOLVERS:
    told(each)


# ---------------------------------------------------------------- starts, restarts and reloads behind them

STARTING = """
dns: {listen: ["$dns"], threads: 1}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones: {start: {nameservers: {ns1: [$dns_address]}, records: [$records]}}
datacenters: {east: {region: e}, west: {region: w}}
checks: {page: {type: http, port: $port, interval: 10s}}
services:
"""
SERVICE = """
  "{name}.start":
    policy: {{type: active_passive, order: [east, west]}}
    application: page
    ttl: 1s
    endpoints: {{east: {{addresses: [$east]}}, west: {{addresses: [$west]}}}}
"""


class Page(WebServer):
    """Says 200 to whoever asks, `after` so many seconds."""

    def __init__(self, address, port):
        self.after = 0
        super().__init__(address, port, lambda request: (time.sleep(self.after), request.reply()))


class Starting:
    """The Fairway that is started and reloaded, two sites with a page each, and all the resolvers."""

    def __init__(self, lab, address, stage):
        self.east, self.west = lab.address(71), lab.address(72)
        port = lab.free_port(self.east, self.west)
        self.pages = [Page(self.east, port), Page(self.west, port)]
        self.fairway = Fairwayd(lab, "", name="fairwayd-starting")
        self.fairway.dns = (address, DNS_PORT)
        self.fairway.words |= {"dns": f"{address}:{DNS_PORT}", "dns_address": address, "port": port, "east": self.east, "west": self.west}
        self.resolvers = {program: stage(program) for program in RESOLVERS | FORWARDERS}

    def configure(self, services, records=()):
        self.fairway.configure(STARTING + "".join(SERVICE.format(name=name) for name in services),
                               records=", ".join(f'"{name} 1 A {self.east}"' for name in records))

    def starts(self, pages_after):
        """For the first time: without any memory. Returns once it listens, long before anything is decided."""
        if self.fairway.process:
            self.fairway.kill()
        shutil.rmtree(self.fairway.state, ignore_errors=True)
        for page in self.pages:
            page.after = pages_after
        self.fairway.start(wait=False)

        def listens():
            try:
                return self.fairway.ask("start", "SOA", timeout=0.2).rcode == "NOERROR"
            except (Silence, OSError):
                return False
        wait_until("it listens", listens, 20, every=0.005)

    def ask_all(self, name, seconds=0):
        """Through all resolvers at once, over and over for so long; {resolver: what it said}."""
        said = {program: set() for program in self.resolvers}
        end = time.monotonic() + seconds

        def ask(program, resolver):
            number = 0
            while number == 0 or time.monotonic() < end:
                try:
                    answer = resolver.ask(name.format(f"{program}{number}"), timeout=10)
                    said[program].add(" ".join(answer.addresses) if answer.rcode == "NOERROR" else answer.rcode)
                except (Silence, OSError):
                    said[program].add("silence")
                number += 1
                time.sleep(0.02)
        threads = [threading.Thread(target=ask, args=each) for each in self.resolvers.items()]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        return said

    def expect(self, said, what):
        for program, answers in said.items():
            equal(answers, {self.east}, f"{program}, {what}")


@story("L20: behind every resolver a name is answered from the first moment of a start on, never by SERVFAIL or silence")
def _(stage):
    starting = stage.starting()
    starting.configure(["*.shop"])
    for what, after in (("pages that answer at once", 0), ("pages that take 0.6 s", 0.6), ("pages that say nothing", 60),
                        ("once more", 0.3)):
        starting.starts(after)
        starting.expect(starting.ask_all("{}.shop.start"), what)


@story("L20: behind every resolver a reload that makes a service of a record is noticed by nobody")
def _(stage):
    starting = stage.starting()
    names = [f"www{program}0" for program in starting.resolvers]
    starting.configure(["*.shop"], names)
    starting.starts(0)
    starting.fairway.wait_ready()
    starting.expect(starting.ask_all("www{}.start"), "as records")
    starting.pages[0].after = 1.5  # west passes long before east
    starting.configure(["*.shop", *names])
    reload = threading.Thread(target=starting.fairway.reload)
    reload.start()
    end = time.monotonic() + 4
    while time.monotonic() < end:
        starting.expect(starting.ask_all("www{}.start"), "after the reload")
    reload.join()


class Stage:
    def __init__(self, lab, fairway_at, nsd_at, starting_at):
        self.lab, self.places, self.known, self.started = lab, (fairway_at, nsd_at, starting_at), {}, None

    def __call__(self, program):
        if program not in self.known:
            fairway, nsd, starting = self.places
            # BIND listens only on an address that an interface has.
            address = "127.0.0.1" if program == "bind" else self.lab.address(60 + len(self.known))
            settings = (RESOLVERS | FORWARDERS)[program].format(fairway=fairway, starting=starting)
            self.known[program] = Resolver(self.lab, program, address, settings, "example", root=nsd, edns=1232, timeout=5, source="127.0.0.1")
        return self.known[program]

    def starting(self):
        self.started = self.started or Starting(self.lab, self.places[2], self)
        return self.started


def setup(lab):
    fairway_at, nsd_at, starting_at = lab.address(53), lab.address(54), lab.address(55)
    for address in (fairway_at, nsd_at, starting_at):
        check(port_is_free(address, DNS_PORT), f"port {DNS_PORT} of {address} cannot be had (who is not root needs CAP_NET_BIND_SERVICE)")
    fairway = Fairwayd(lab, CONFIG, dns=f"{fairway_at}:{DNS_PORT}")
    fairway.dns = (fairway_at, DNS_PORT)
    (fairway.home / "example.zone").write_text(ZONE.format(fairway=fairway_at, nsd=nsd_at))
    (fairway.home / "latency.csv").write_text(LATENCY)
    fairway.start()
    home = lab.directory / "nsd"
    home.mkdir()
    for name, text in (("root", ROOT_ZONE), ("sub", CHILD_ZONE)):
        (home / name).write_text(text.format(fairway=fairway_at, nsd=nsd_at, starting=starting_at))
    (home / "conf").write_text(NSD.format(home=home, address=nsd_at, port=DNS_PORT) +
                               'zone:\n  name: "."\n  zonefile: root\nzone:\n  name: sub.example\n  zonefile: sub\n')
    Process(lab, "nsd", ["/usr/sbin/nsd", "-d", "-c", home / "conf"])
    return Stage(lab, fairway_at, nsd_at, starting_at)


tell(setup)
