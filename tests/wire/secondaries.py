#!/usr/bin/env python3
"""Other name servers take our zones: BIND, Knot and NSD, all from Debian, as secondaries.

One zone is signed and needs a TSIG key, the other one is neither signed nor asks for a key.
"""

import pathlib
import re
import shutil
import socket
import struct
import subprocess
import sys
import time
import typing

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Failure, Fairwayd, Lab, Process, Silence, check, equal, story, tell, wait_until  # noqa: E402
from lab.dns import Answer, ask, query, read_exactly  # noqa: E402

SECRET = "c2VjcmV0IG9mIG5vdGhpbmcgYnV0IHRoaXMgdGVzdA=="
KEY = 'key "transfer.test" {\n\talgorithm hmac-sha256;\n\tsecret "%s";\n};\n'
STATIC = """\
$TTL 300
@ NS ns1
@ MX 10 Mail
@ CAA 0 issue "ca.test"
ns1 A 192.0.2.53
mail A 192.0.2.25
plain A 192.0.2.1
plain AAAA 2001:db8::1
alias CNAME Alias2
alias2 CNAME plain
*.wild A 192.0.2.7
x.under.wild TXT "here"
*.wild-alias CNAME plain
a.very.deep A 192.0.2.8
old DNAME Deep.new
x.deep.new A 192.0.2.9
_sip._tcp SRV 1 2 5060 Plain
nap NAPTR 10 20 "s" "SIP+D2U" "" _sip._tcp
web HTTPS 1 . alpn=h2 ipv4hint=192.0.2.90
safe NS ns.safe
safe DS 4711 13 2 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
ns.safe A 192.0.2.80
""" + "".join(f"long TXT \"{n:03} {'x' * 180}\"\n" for n in range(12))
NAMES = ["", "ns1", "mail", "plain", "alias", "x.wild", "x.y.wild", "wild", "x.under.wild", "y.under.wild", "b.wild-alias", "very.deep",
         "a.very.deep", "x.old", "y.old", "old", "_sip._tcp", "_tcp", "nap", "web", "safe", "long", "nowhere", "x.plain", "zzz"]
TYPES = ["A", "AAAA", "TXT", "MX", "NS", "SOA", "DS", "DNSKEY", "HTTPS", "SRV", "NAPTR", "CNAME", "CAA"]
CONFIG = """
dns: {listen: ["$dns"], threads: 1}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones:
  example:
    file: example.zone
    dnssec: {key: example.key}
    transfer: {secondaries: [$secondaries], key: transfer.key}
  plain.test:
    file: example.zone
    transfer: {secondaries: [$secondaries], allow: ["$guest/32"]}
datacenters: {east: {region: us-east}, west: {region: us-west}}
services:
""" + "".join(f"""\
  first.{zone}:
    policy: {{type: active_passive, order: [west, east]}}
    unchecked: true
    endpoints: {{east: {{addresses: [192.0.2.40, "2001:db8::40"]}}, west: {{addresses: [198.51.100.40]}}}}
  drawn.{zone}:
    policy: weighted
    unchecked: true
    endpoints: {{east: {{addresses: [192.0.2.41]}}, west: {{addresses: [198.51.100.41]}}}}
  all.{zone}:
    policy: all
    unchecked: true
    endpoints: {{east: {{addresses: [192.0.2.61, 192.0.2.62]}}, west: {{addresses: [198.51.100.61]}}}}
  named.{zone}:
    policy: {{type: active_passive, order: [east, west]}}
    unchecked: true
    endpoints: {{east: {{cname: plain.example.}}, west: {{addresses: [198.51.100.64]}}}}
""" for zone in ("example", "plain.test"))
ZONES = ("example", "plain.test")

BIND = """
include "{home}/key";
options {{
  directory "{home}"; pid-file none; session-keyfile none; managed-keys-directory "{home}";
  listen-on port {port} {{ {address}; }}; listen-on-v6 {{ none; }};
  recursion no; dnssec-validation no; notify no; minimal-responses yes; transfer-source {address}; query-source address {address};
}};
controls {{ }};
zone "example" {{ type secondary; primaries {{ {fairway} port {fairway_port} key transfer.test; }}; file "example.db"; }};
zone "plain.test" {{ type secondary; primaries {{ {fairway} port {fairway_port}; }}; file "plain.db"; }};
"""
KNOT = """
server:
  rundir: "{home}"
  listen: {address}@{port}
  udp-workers: 1
  tcp-workers: 1
  background-workers: 1
database:
  storage: "{home}"
log:
  - target: stderr
    any: info
key:
  - id: transfer.test
    algorithm: hmac-sha256
    secret: {secret}
remote:
  - id: signed
    address: {fairway}@{fairway_port}
    via: {address}
    key: transfer.test
  - id: plain
    address: {fairway}@{fairway_port}
    via: {address}
acl:
  - id: notify-signed
    address: {fairway}
    key: transfer.test
    action: notify
  - id: notify-plain
    address: {fairway}
    action: notify
zone:
  - domain: example
    storage: "{home}"
    master: signed
    acl: notify-signed
  - domain: plain.test
    storage: "{home}"
    master: plain
    acl: notify-plain
"""
NSD = """
server:
  ip-address: {address}@{port}
  username: ""
  zonesdir: "{home}"
  database: ""
  pidfile: "{home}/nsd.pid"
  xfrdfile: "{home}/xfrd.state"
  xfrdir: "{home}"
  zonelistfile: "{home}/zone.list"
  server-count: 1
  minimal-responses: yes
  verbosity: 2
remote-control:
  control-enable: no
key:
  name: transfer.test
  algorithm: hmac-sha256
  secret: "{secret}"
zone:
  name: example
  zonefile: example.db
  request-xfr: {fairway}@{fairway_port} transfer.test
  allow-notify: {fairway} transfer.test
  outgoing-interface: {address}
zone:
  name: plain.test
  zonefile: plain.db
  request-xfr: {fairway}@{fairway_port} NOKEY
  allow-notify: {fairway} NOKEY
  outgoing-interface: {address}
"""
PROGRAMS: dict[str, tuple[str, typing.Callable[[pathlib.Path], list[object]]]] = {
    "bind": (BIND, lambda home: ["/usr/sbin/named", "-f", "-g", "-n", 1, "-c", home / "conf"]),
    "knot": (KNOT, lambda home: ["/usr/sbin/knotd", "-c", home / "conf"]),
    "nsd": (NSD, lambda home: ["/usr/sbin/nsd", "-d", "-c", home / "conf"]),
}
Server = tuple[str, int]


def run(*command: object, expect: int = 0) -> str:
    done = subprocess.run([str(c) for c in command], capture_output=True, text=True)
    check(done.returncode == expect, f"{' '.join(map(str, command))}: {done.returncode}, {done.stderr}{done.stdout}")
    return done.stdout


class Secondary:
    def __init__(self, lab: Lab, program: str, server: Server, fairway: Fairwayd) -> None:
        text, command = PROGRAMS[program]
        home = lab.directory / program
        home.mkdir()
        self.program, self.server = program, server
        (home / "key").write_text(KEY % SECRET)
        (home / "conf").write_text(text.format(home=home, address=server[0], port=server[1], secret=SECRET, fairway=fairway.dns[0],
                                               fairway_port=fairway.dns[1]))
        self.process = Process(lab, program, command(home))

    def ask(self, name: str, kind: str = "A") -> Answer:
        try:
            return ask(self.server, name, kind, tcp=True)
        except Silence:  # A server may reset its connections while it loads a zone.
            return ask(self.server, name, kind, tcp=True)

    def serial(self, zone: str) -> int | None:
        check(self.process.alive(), f"{self.program} ended:\n{self.process.tail()}")
        return serial(self.server, zone)


def serial(server: Server, zone: str) -> int | None:
    try:
        answer = ask(server, zone, "SOA", timeout=1)
    except (Silence, OSError):
        return None
    return answer.answers[0].data[2] if answer.answers else None


def told(home: pathlib.Path, server: Server, zone: str) -> list[str]:
    """What dig shows of every name and type: the status, and the records of the answer."""
    batch = home / "questions"
    batch.write_text("".join(f"{name}{'.' if name else ''}{zone}. {kind}\n" for name in NAMES for kind in TYPES))
    said = run("dig", f"@{server[0]}", "-p", server[1], "+tcp", "+norecurse", "+dnssec", "+noall", "+comments", "+answer", "+nosplit", "-f", batch)
    answers = []
    for one in said.split(";; ->>HEADER<<-")[1:]:
        status = re.search("status: ([A-Z]+)", one)
        records = [" ".join(line.lower().split()) for line in one.splitlines()[1:] if line and not line.startswith(";")]
        answers.append(f"{status and status[1]} {sorted(records)}")
    return answers


class Stage:
    def __init__(self, lab: Lab, fairway: Fairwayd, secondaries: list[Secondary]) -> None:
        self.lab, self.fairway, self.secondaries = lab, fairway, secondaries

    def wait(self, above: int = 0, within: float = 30) -> None:
        """Until all have what we have, and that is above a number."""
        for zone in ZONES:
            for s in self.secondaries:
                try:
                    wait_until(f"{s.program} has {zone} as we have it",
                               lambda: (serial(self.fairway.dns, zone) or 0) > above and s.serial(zone) == serial(self.fairway.dns, zone), within)
                except Failure as late:
                    raise Failure(f"{late}, {serial(self.fairway.dns, zone)}, and not {s.serial(zone)}\n{s.process.tail()}") from None

    def dig(self, *arguments: object, zone: str = "example", key: str = "transfer.key", by: int = 57) -> str:
        server, port = self.fairway.dns
        with_key = ["-k", self.fairway.home / key] if key else []
        return subprocess.run([str(a) for a in ["dig", f"@{server}", "-p", port, "-b", self.lab.address(by), "+norecurse", *with_key, zone, *arguments]],
                              capture_output=True, text=True).stdout


@story("BIND, Knot and NSD take a signed zone with a key and a plain one without, and give every static answer as Fairway does", stop=True)
def _(stage: Stage) -> None:
    stage.wait()
    for zone in ZONES:
        ours = told(stage.fairway.home, stage.fairway.dns, zone)
        equal(len(ours), len(NAMES) * len(TYPES), "answers")
        for s in stage.secondaries:
            theirs = told(stage.fairway.home, s.server, zone)
            questions = [f"{name} {kind}" for name in NAMES for kind in TYPES]
            equal([(q, a, b) for q, a, b in zip(questions, ours, theirs) if a != b], [], f"what {s.program} answers otherwise in {zone}")
    print(f"  {len(NAMES) * len(TYPES)} names and types of {len(ZONES)} zones at {len(stage.secondaries)} secondaries")


@story("a service has all its addresses there where they can be answered together, else those of the first in order")
def _(stage: Stage) -> None:
    for zone in ZONES:
        for s in stage.secondaries:
            found = {name: s.ask(f"{name}.{zone}").addresses for name in ("first", "drawn", "all")}
            equal(found, {"first": ["198.51.100.40"], "drawn": ["192.0.2.41", "198.51.100.41"], "all": ["192.0.2.61", "192.0.2.62", "198.51.100.61"]},
                  f"{zone} at {s.program}")
            equal([r.data.rstrip(".") for r in s.ask(f"named.{zone}", "CNAME").answers], ["plain.example"], "the service that is a name")
        equal([len(s.ask(f"first.{zone}", "AAAA").addresses) for s in stage.secondaries], [0] * 3,
              "AAAA of a service whose first datacenter has none, signed or not")


@story("ldns-verify-zone finds no error in the signed transfer")
def _(stage: Stage) -> None:
    listed = stage.fairway.home / "listed"
    listed.write_text(stage.dig("AXFR", "+nocomments", "+nocmd", "+nostats", "+onesoa"))
    listed.write_text("\n".join(line for line in listed.read_text().splitlines() if "\tTSIG\t" not in line) + "\n")
    check(listed.read_text().count("RRSIG") > 40, listed.read_text()[:500])
    print("  " + run("ldns-verify-zone", listed).strip())


@story("who is not listed, has no key or a wrong one gets no zone")
def _(stage: Stage) -> None:
    home = stage.fairway.home
    (home / "wrong.key").write_text(KEY % SECRET.replace("c2", "d3"))
    (home / "strange.key").write_text((KEY % SECRET).replace("transfer.test", "strange.test"))
    for expected, found in (("Transfer failed", stage.dig("AXFR", by=99)), ("Transfer failed", stage.dig("AXFR", key="")),
                            ("BADSIG", stage.dig("SOA", key="wrong.key")), ("BADKEY", stage.dig("SOA", key="strange.key")),
                            ("Transfer failed", stage.dig("AXFR", key="wrong.key")), ("Transfer failed", stage.dig("AXFR", zone="plain.test", key="", by=98))):
        check(expected in found and "plain" not in found.replace("plain.test", ""), f"expected {expected}: {found}")
    for kind in (252, 251):
        equal(ask(stage.fairway.dns, "example", kind, tcp=True).rcode, "REFUSED", f"type {kind} of a stranger")
    check("198.51.100.40" in stage.dig("AXFR", zone="plain.test", key="", by=97), "a network that is allowed gets the zone that needs no key")


@story("signed questions get signed answers, by UDP and TCP, also where they are cut off")
def _(stage: Stage) -> None:
    for arguments in (["plain.example", "A"], ["plain.example", "A", "+tcp"], ["nowhere.example", "A", "+dnssec"], ["long.example", "TXT", "+ignore"]):
        found = stage.dig(*arguments[1:], zone=arguments[0])
        check("TSIG" in found and "NOERROR" in found and "Couldn't verify" not in found and "WARNING" not in found, found)


@story("IXFR is answered with the whole zone, and with the SOA record to who has the newest")
def _(stage: Stage) -> None:
    now = serial(stage.fairway.dns, "example") or 0
    check("plain.example" in stage.dig(f"IXFR={now - 1}"), "the whole zone")
    for arguments in ([f"IXFR={now}"], [f"IXFR={now - 1}", "+notcp"]):
        records = [line for line in stage.dig(*arguments).splitlines() if line and not line.startswith(";") and "TSIG" not in line]
        check(len(records) == 1 and "SOA" in records[0], f"{arguments}: {records}")


@story("a change is told at once and taken, and the serial number counts up; what is no change is none")
def _(stage: Stage) -> None:
    before = {zone: serial(stage.fairway.dns, zone) or 0 for zone in ZONES}
    stage.fairway.reload()
    equal({zone: serial(stage.fairway.dns, zone) for zone in ZONES}, before, "serials after a reload without a change")
    zone_file = stage.fairway.home / "example.zone"
    zone_file.write_text(zone_file.read_text() + "fresh A 192.0.2.99\n")
    begun = time.monotonic()
    stage.fairway.reload()
    stage.wait(above=max(before.values()), within=10)
    for s in stage.secondaries:
        equal(s.ask("fresh.example").addresses, ["192.0.2.99"], s.program)
    print(f"  all have it after {time.monotonic() - begun:.1f} s")
    equal({zone: serial(stage.fairway.dns, zone) for zone in ZONES}, {zone: n + 1 for zone, n in before.items()}, "serials")


@story("a restart raises only the serial of a signed zone; without the state directory and the time the secondaries know it")
def _(stage: Stage) -> None:
    fairway = stage.fairway
    signed, plain = (serial(fairway.dns, zone) or 0 for zone in ZONES)
    fairway.stop()
    fairway.start()
    equal([serial(fairway.dns, zone) for zone in ZONES], [signed + 1, plain], "the serials after a restart")
    far = 3_000_000_000  # as if the clock had been years ahead
    zone_file = fairway.home / "example.zone"
    text = zone_file.read_text()
    zone_file.write_text(text.replace("@ 300 SOA ns1 hostmaster 0", f"@ 300 SOA ns1 hostmaster {far}"))
    fairway.reload()
    stage.wait(above=far - 1)
    fairway.stop()
    shutil.rmtree(fairway.state)
    zone_file.write_text(text + "lost A 192.0.2.98\n")
    fairway.start()
    stage.wait(above=far)
    for s in stage.secondaries:
        equal(s.ask("lost.example").addresses, ["192.0.2.98"], s.program)


@story("ten transfers that nobody reads stop no other answer over TCP, and end")
def _(stage: Stage) -> None:
    fairway = stage.fairway
    zone_file = fairway.home / "example.zone"
    zone_file.write_text(zone_file.read_text() + "".join(f"n{n} A 192.0.2.5\n" for n in range(20_000)))
    fairway.reload()
    slow = []
    for _ in range(10):
        s = socket.socket()
        s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        s.bind((stage.lab.address(97), 0))
        s.connect(fairway.dns)
        packet = query("plain.test", 252)
        s.sendall(struct.pack("!H", len(packet)) + packet)
        check(len(read_exactly(s, 2)) == 2, "it has begun")
        slow.append(s)
    times = []
    for _ in range(200):
        begun = time.monotonic()
        equal(ask(fairway.dns, "plain.example", "A", tcp=True).addresses, ["192.0.2.1"], "an answer meanwhile")
        times.append(time.monotonic() - begun)
    print(f"  answers meanwhile took {sorted(times)[100] * 1000:.1f} ms, the slowest {max(times) * 1000:.1f} ms")
    check(sorted(times)[190] < 0.1, f"19 in 20 within 0.1 s: {sorted(times)[190]}")
    begun = time.monotonic()
    said = stage.dig("AXFR", "+noall", "+stats", "+answer")
    check(said.count("192.0.2.5") >= 20_000, "the whole zone to who reads it")
    print(f"  20,000 signed names went in {time.monotonic() - begun:.1f} s")
    for s in slow:
        s.close()


def setup(lab: Lab) -> Stage:
    addresses = ("127.0.0.1", lab.address(57), lab.address(58))  # BIND listens where an interface has the address
    servers = [(address, lab.free_port(address)) for address in addresses]
    fairway = Fairwayd(lab, CONFIG, secondaries=", ".join(f'"{a}:{p}"' for a, p in servers), guest=lab.address(97))
    (fairway.home / "example.zone").write_text("@ 300 SOA ns1 hostmaster 0 3600 600 86400 3\n" + STATIC)
    (fairway.home / "transfer.key").write_text(KEY % SECRET)
    (fairway.home / "transfer.key").chmod(0o600)
    fairway.ctl("key", "new", "example", "--file", fairway.home / "example.key")
    fairway.start()
    return Stage(lab, fairway, [Secondary(lab, program, server, fairway) for program, server in zip(PROGRAMS, servers)])


if __name__ == "__main__":
    tell(setup)
