#!/usr/bin/env python3
"""A signed zone behind everybody who validates: delv, unbound, Knot Resolver and PowerDNS Recursor, all from Debian.

NSD is the root, which is signed, too, and has our DS record; and it is two children of ours, of which one is signed. So each
answer has its whole chain of trust, from the root's key on.
"""

import itertools
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Fairwayd, Process, check, equal, story, tell, wait_until  # noqa: E402
from lab.dns import ask  # noqa: E402
from lab.resolver import Resolver  # noqa: E402
from lab.world import port_is_free  # noqa: E402
from nameservers import NSD  # noqa: E402

DNS_PORT = 53
ROOT_ZONE = """\
. 300 SOA a.root. host.root. 1 3600 600 86400 60
. 300 NS a.root.
a.root. 300 A {nsd}
example. 300 NS ns1.example.
example. 300 NS ns2.example.
ns1.example. 300 A {fairway}
ns2.example. 300 A {second}
"""
CHILD_ZONE = """\
{zone}. 300 SOA ns.{zone}. host.example. 1 3600 600 86400 60
{zone}. 300 NS ns.{zone}.
ns.{zone}. 300 A {nsd}
host.{zone}. 300 A 192.0.2.90
old.{zone}. 300 DNAME new.{zone}.
"""
ZONE = """\
$TTL 300
@ SOA ns1 Host 1 3600 600 86400 3
@ NS ns1
@ NS ns2
@ MX 10 Mail
@ CAA 0 issue "ca.test"
ns1 A {fairway}
ns2 A {second}
mail A 192.0.2.25
plain A 192.0.2.1
plain AAAA 2001:db8::1
alias CNAME Alias2
alias2 CNAME plain
to-service CNAME shop
to-child CNAME host.sub
*.wild A 192.0.2.7
x.under.wild TXT "here"
*.wild-alias CNAME plain
a.very.deep A 192.0.2.8
old DNAME Deep.new
x.deep.new A 192.0.2.9
web HTTPS 1 shop alpn=h2 ipv4hint=192.0.2.40
_sip._tcp SRV 1 2 5060 Plain
nap NAPTR 10 20 "s" "SIP+D2U" "" _sip._tcp
sub NS ns.sub
ns.sub A {nsd}
safe NS ns.safe
ns.safe A {nsd}
""" + "".join(f"long TXT \"{n:03} {'x' * 180}\"\n" for n in range(12))
CONFIG = """
dns: {listen: ["$dns"], threads: 1}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones: {example: {file: example.zone, dnssec: {key: example.key}}}
clients: {latency: latency.csv}
datacenters:
  east: {region: us-east, latitude: 40.7, longitude: -74.0}
  west: {region: us-west, latitude: 37.8, longitude: -122.4}
  eu:   {region: eu-central, latitude: 50.1, longitude: 8.7}
services:
  shop.example:
    policy: {type: active_passive, order: [east, west]}
    unchecked: true
    ttl: {min: 1s, max: 10s}
    failback: auto
    endpoints: {east: {addresses: [192.0.2.40, "2001:db8::40"]}, west: {addresses: [198.51.100.40]}}
  drawn.example:
    policy: weighted
    unchecked: true
    ttl: 1s
    endpoints: {east: {addresses: [192.0.2.41, "2001:db8::41"]}, west: {addresses: [198.51.100.41]}}
  near.example:
    policy: latency
    unchecked: true
    endpoints: {east: {addresses: [192.0.2.60]}, west: {addresses: [198.51.100.60]}, eu: {addresses: [203.0.113.60]}}
  all.example:
    policy: all
    unchecked: true
    ttl: 1s
    endpoints: {east: {addresses: [192.0.2.61, 192.0.2.62]}, west: {addresses: [198.51.100.61]}}
  geo.example:
    policy: geo
    unchecked: true
    endpoints: {east: {addresses: [192.0.2.63]}, eu: {addresses: [203.0.113.63, "2001:db8::63"]}}
  named.example:
    policy: {type: active_passive, order: [east, west]}
    unchecked: true
    ttl: 1s
    failback: auto
    endpoints: {east: {cname: plain.example.}, west: {addresses: [198.51.100.64]}}
  apart.example:
    policy: weighted
    families: independent
    unchecked: true
    endpoints: {east: {addresses: [192.0.2.65, "2001:db8::65"]}, west: {addresses: [198.51.100.65, "2001:db8:1::65"]}}
  pool.example:
    policy: weighted
    unchecked: true
    ttl: 1s
    endpoints:
      east: {select: weighted, addresses: [192.0.2.68, {address: 192.0.2.69, weight: 2}, "2001:db8::68", "2001:db8::69"]}
      west: {select: order, addresses: [198.51.100.68, 198.51.100.69, "2001:db8:1::68"]}
  inside.example:
    policy: {type: active_passive, order: [east, west]}
    unchecked: true
    endpoints: {east: {addresses: [192.0.2.70, {address: "fd00::70", networks: [10.0.0.0/8]}]}, west: {addresses: [198.51.100.70]}}
  strict.example:
    policy:
      type: geo
      branches:
        - {when: {networks: [127.0.0.0/8]}, strict: true, policy: {type: active_passive, order: [eu]}}
        - {policy: weighted}
    families: independent
    unchecked: true
    endpoints:
      east: {addresses: [192.0.2.71, "2001:db8::71"]}
      west: {addresses: [198.51.100.71, "2001:db8::71"]}
      eu: {addresses: [203.0.113.71]}
  example: {policy: weighted, unchecked: true, ttl: 1s, endpoints: {east: {addresses: [192.0.2.66]}, west: {addresses: [198.51.100.66]}}}
  "*.apps.example": {policy: weighted, unchecked: true, ttl: 1s, endpoints: {east: {addresses: [192.0.2.67]}, west: {addresses: [198.51.100.67]}}}
"""

NAMES = ["", "ns1", "mail", "plain", "alias", "to-service", "to-child", "x.wild", "x.y.wild", "wild", "under.wild", "x.under.wild",
         "y.under.wild", "b.wild-alias", "very.deep", "a.very.deep", "b.very.deep", "x.old", "y.old", "old", "web", "_sip._tcp", "_tcp", "nap",
         "sub", "host.sub", "nowhere.sub", "safe", "host.safe", "nowhere.safe", "x.old.safe", "long", "nowhere", "x.plain", "0", "zzz",
         "shop", "x.shop", "drawn", "near", "all", "geo", "named", "apart", "pool", "inside", "strict", "a.b.apps", "apps", "*.apps", "*.wild"]
TYPES = ["A", "AAAA", "TXT", "MX", "NS", "SOA", "DS", "DNSKEY", "HTTPS", "SRV", "NAPTR", "CNAME", "CAA"]
BY_CHANCE = (("drawn", "AAAA"), ("geo", "AAAA"))  # only one of the drawn datacenters has IPv6
UNSIGNED = re.compile(r"(.*\.)?sub$")  # what lies in a child that is not signed

UNBOUND = """
  trust-anchor: "{ds}"
  module-config: "validator iterator"
  val-log-level: 2
  aggressive-nsec: yes
  harden-algo-downgrade: yes
  harden-below-nxdomain: yes
  qname-minimisation: yes
"""
VALIDATORS = {  # software and settings
    "unbound": ("unbound", UNBOUND),
    "forgetful": ("unbound", UNBOUND + "  cache-max-ttl: 0\n  cache-max-negative-ttl: 0"),
    "pdns": ("pdns", "dnssec=validate\ndnssec-log-bogus=yes\nlua-config-file={lua}"),
    "kresd": ("kresd", "trust_anchors.add([[{ds}]])\nmodules.unload('ta_update')\nmodules.unload('ta_signal_query')"),
}


def run(*command, cwd=None):
    done = subprocess.run([str(c) for c in command], cwd=cwd, capture_output=True, text=True)
    check(done.returncode == 0, f"{' '.join(map(str, command))}: {done.stderr}{done.stdout}")
    return done.stdout


def sign(home, zone, text, key=None):
    """The zone signed by BIND's tools, with a new key if none is given; (its file, its DS record, the key's name)."""
    plain = home / (zone or "root")
    plain.write_text(text)
    key = key or run("dnssec-keygen", "-K", home, "-a", "ECDSAP256SHA256", "-f", "KSK", "-n", "ZONE", zone or ".").strip()
    run("dnssec-signzone", "-z", "-K", home, "-S", "-o", zone or ".", "-f", f"{plain}.signed", plain, home / key, cwd=home)
    return f"{plain}.signed", run("dnssec-dsfromkey", "-2", home / f"{key}.key").strip(), key


def validator(lab, program, host, nsd, anchor, name=None):
    """A resolver whose answers have the AD flag if it has validated them."""
    software, settings = VALIDATORS[program]
    lua = lab.directory / f"{name or program}.lua"
    lua.write_text(f'clearTA(".")\naddTA(".", "{" ".join(anchor.split()[3:])}")\n')
    return Resolver(lab, software, lab.address(host), settings.format(ds=anchor, lua=lua), "example", root=nsd, name=name or program,
                    ad=True, edns=1232, timeout=5)


def absolute(name):
    return f"{name}.example" if name else "example"


def validated(program):
    @story(f"{program} validates every name and type, and takes for unsigned only what lies in an unsigned child")
    def _(stage):
        resolver = stage(program)
        faults = []
        for name, kind in itertools.product(NAMES, TYPES):
            answer = resolver.ask(absolute(name), kind)
            plain = stage.fairway.ask(absolute(name), kind, tcp=True)
            below = UNSIGNED.match(name) and not (name == "sub" and kind == "DS")
            ends_below = name == "to-child" and kind != "CNAME"  # what is said of an alias into an unsigned zone differs
            if program == "unbound" and ".old" in name and kind == "CNAME":
                continue  # unbound 1.17 cannot tell it of any server: x.old.safe is NSD's
            if answer.rcode == "SERVFAIL" or (not ends_below and answer.ad == bool(below)):
                faults.append(f"{name} {kind}: {answer}, {'' if answer.ad else 'not '}validated")
            elif plain.aa and not below and (name, kind) not in (("", "DS"), *BY_CHANCE) and \
                    [r.kind for r in plain.answers][:1] != ["CNAME"] and len(plain.answers) != len(answer.answers):
                faults.append(f"{name} {kind}: {answer} of {plain}")
        equal(faults, [], f"{program}\n{resolver.process.tail() if faults else ''}")
        print(f"  {program}: {len(NAMES) * len(TYPES)} names and types")


for each in ("unbound", "pdns", "kresd"):
    validated(each)


@story("delv takes our answers for fully validated, from the zone's own key on")
def _(stage):
    server, port = stage.fairway.dns
    for name, kind in itertools.product(("", "plain", "x.y.wild", "alias", "x.old", "shop", "all", "a.b.apps", "nowhere", "very.deep"),
                                        ("A", "AAAA", "TXT")):
        said = run("delv", f"@{server}", "-p", port, "-a", stage.own_anchor, "+root=example", absolute(name) + ".", kind)
        check("fully validated" in said, f"{name} {kind}: {said}")


@story("every address that an endpoint selects is answered alone, and validates")
def _(stage):
    server, port = stage.fairway.dns
    wanted, seen = {"192.0.2.68", "192.0.2.69", "198.51.100.68"}, set()
    for _ in range(150):
        said = run("delv", f"@{server}", "-p", port, "-a", stage.own_anchor, "+root=example", "pool.example.", "A")
        addresses = re.findall(r"IN\s+A\s+(\S+)", said)
        check("fully validated" in said and len(addresses) == 1, said)
        seen.update(addresses)
        if seen == wanted:
            break
    equal(seen, wanted, "the addresses")


@story("an IPv6 address that a client must not get is denied to it, and other clients still get it")
def _(stage):
    for name, address in (("inside", "fd00::70"), ("strict", "2001:db8::71")):
        equal(stage.fairway.ask(absolute(name), "AAAA", subnet="10.1.0.0/24").addresses, [address], name)
        for program in ("unbound", "pdns", "kresd"):
            answer = stage(program).ask(absolute(name), "AAAA")
            equal((answer.rcode, answer.ad, answer.addresses), ("NOERROR", True, []), f"{name} at {program}")


@story("a drawn datacenter without IPv6 has none, and the denial of another type does not take it from the other one")
def _(stage):
    said = stage.fairway.try_ctl("check-config", "--offline", stage.fairway.config)
    equal(re.findall(r"(?i)only some datacenters of (\S+)", said.stdout + said.stderr), ["drawn.example"], "the warning about DNSViz")
    seen = {program: set() for program in ("unbound", "pdns", "kresd")}

    def both_are_seen():
        for program, name, kind in itertools.product(seen, ("drawn", "drawn0"), ("HTTPS", "A", "AAAA")):
            answer = stage(program).ask(absolute(name), kind)
            check(answer.ad, f"{name} {kind} at {program}: {answer}")
            if (name, kind) == ("drawn", "AAAA"):
                seen[program].add(bool(answer.addresses))
        return all(len(outcomes) == 2 for outcomes in seen.values())
    wait_until("each resolver has answered with and without IPv6", both_are_seen, 150, every=0.3)


def digs(fairway, questions, section="+answer"):
    """Records as in a zone file, with their signatures."""
    batch = fairway.home / "questions"
    batch.write_text("".join(f"{name} {kind}\n" for name, kind in questions))
    said = run("dig", f"@{fairway.dns[0]}", "-p", fairway.dns[1], "+tcp", "+dnssec", "+noall", section, "+nosplit", "-f", batch)
    return [line for line in said.splitlines() if line and not line.startswith(";")]


@story("ldns-verify-zone finds no error in what the chain of NSEC records lists")
def _(stage):
    name, questions, records = "example.", [], []
    while name != "example." or not questions:
        # At a delegation the child is asked for its own; what we say of it shows where the name behind it is denied.
        found = digs(stage.fairway, [(name, "NSEC")]) or digs(stage.fairway, [(name.replace(".", "0.", 1), "A")], "+authority")
        nsec = next(line for line in found if line.split()[3] == "NSEC" and line.split()[0] == name).split()
        types = [kind for kind in nsec[5:] if kind not in ("RRSIG", "NSEC")]
        if "NS" in types and name != "example.":
            types.remove("NS")
            records.append(f"{name} 300 IN NS ns.{name}")
        questions += [(name, kind) for kind in types]
        records += [line for line in found if line.split()[0] == name and "NSEC" in line.split()[3:5]]
        name = nsec[4]
    records += digs(stage.fairway, questions)
    listed = stage.fairway.home / "listed"
    listed.write_text("\n".join(dict.fromkeys(records)) + "\n")
    print("  " + run("ldns-verify-zone", listed).strip())
    check(len(questions) >= 40, f"only {len(questions)} sets are listed")


@story("dnsviz finds nothing to warn of, from the root's key on, at both name servers")
def _(stage):
    probe, anchor = stage.fairway.home / "probe", stage.fairway.home / "anchor"
    anchor.write_text(stage.anchor + "\n")
    names = [absolute(name) for name in ("plain", "alias", "x.y.wild", "very.deep", "x.old", "web", "long", "shop", "pool", "all", "a.b.apps",
                                         "nowhere", "x.plain")]
    run("dnsviz", "probe", "-4", "-A", "-E", "-a", ".", "-x", f".:a.root={stage.nsd}", "-x",
        f"example:ns1.example={stage.fairway.dns[0]},ns2.example={stage.second.dns[0]}", "-o", probe, *names)
    good = run("dnsviz", "grok", "-P", "-t", anchor, "-r", probe, "-l", "info")
    check(good.count('"VALID"') > 2 * len(names), f"only {good.count('VALID')} valid signatures were seen")
    found = run("dnsviz", "grok", "-P", "-t", anchor, "-r", probe, "-l", "warning")
    equal(found.strip(), "", "what dnsviz has found")
    print(f"  {good.count('VALID')} valid signatures")


@story("1,000 changes of what services answer while unbound validates what two name servers say: no SERVFAIL")
def _(stage):
    resolver, ended, said, faults = stage("forgetful"), threading.Event(), {}, set()  # which asks us each time
    names = [(absolute(name), kind) for name in ("shop", "drawn", "all", "named", "apart", "a.b.apps", "") for kind in ("A", "AAAA", "TXT")]

    def look():
        for name, kind in itertools.cycle(names):
            if ended.is_set():
                return
            answer = resolver.ask(name, kind)
            said[answer.rcode] = said.get(answer.rcode, 0) + 1
            if answer.rcode != "NOERROR" or not answer.ad:
                faults.add(f"{name} {kind}: {answer}")
            time.sleep(0.002)  # the changes need this interpreter, too

    watcher = threading.Thread(target=look)
    watcher.start()
    made = stage.fairway.metric("fairway_dns_signatures_total")

    def changes():
        return stage.fairway.metric("fairway_transitions_total", change="plan_changed")
    before = changes()
    for number in range(500):
        if changes() - before >= 1000:
            break
        for word, body in (("drain", {"datacenter": ("east", "west")[number % 2], "reason": "test"}),
                           ("undrain", {"datacenter": ("east", "west")[number % 2]})):
            for fairway in (stage.fairway, stage.second):
                status, text = fairway.control("POST", f"/v1/{word}", json.dumps(body))
                check(status == 200, text)
            time.sleep(0.01)
            # At least one query beside each change, however fast the machine is.
            wait_until("unbound is asked", lambda asked=sum(said.values()): sum(said.values()) > asked or not watcher.is_alive(), 10, every=0.001)
    ended.set()
    watcher.join()
    made = stage.fairway.metric("fairway_dns_signatures_total") - made
    print(f"  {changes() - before:.0f} changes by {number} drains and as many ends of them; {said}; {made:.0f} signatures were made meanwhile")
    check(changes() - before >= 1000 and said["NOERROR"] >= 2 * number, f"only {said}")
    equal(faults, set(), f"what unbound did not validate\n{resolver.process.tail()}")


@story("a family that is out is proved to be out, and is back within the negative TTL, also where denials are used again")
def _(stage):
    resolver = stage("unbound")
    servers = (stage.fairway, stage.second)

    def told(word, **body):
        for fairway in servers:
            status, text = fairway.control("POST", f"/v1/{word}", json.dumps({"datacenter": "east"} | body))
            check(status == 200, text)

    def addresses(kind):
        answer = resolver.ask("shop.example", kind)
        check(answer.rcode == "NOERROR" and answer.ad, f"{kind}: {answer}")
        return answer.addresses
    told("drain", reason="test")
    wait_until("AAAA is out", lambda: not addresses("AAAA"), 70, every=0.2)
    told("undrain")
    began = time.monotonic()
    wait_until("AAAA is back", lambda: addresses("AAAA"), 3 + 2, every=0.1)
    print(f"  back after {time.monotonic() - began:.1f} s, with a negative TTL of 3 s")


@story("a key that is wrong or missing refuses the reload, and the zone stays as it is served; nothing tells what the file holds")
def _(stage):
    fairway = stage.fairway
    key = fairway.home / "example.key"
    good = key.read_text()
    secret = good.splitlines()[1]
    before = fairway.ask("example", "DNSKEY", do=True).answers
    for text, mode, why in ((None, 0o600, "No such file"), (good[:60], 0o600, "not complete"), (good, 0o644, "chmod o="),
                            (good.replace(secret[:20], secret[20:40]), 0o600, "no private key"), ("state: off\n" + good, 0o600, "must be")):
        key.unlink(missing_ok=True)
        if text is not None:
            key.write_text(text)
            key.chmod(mode)
        said = fairway.reload(expect=1)
        check(why in said, said)
        equal(fairway.ask("example", "DNSKEY", do=True).answers, before, f"DNSKEY after {why}")
    key.write_text(good)
    key.chmod(0o600)
    fairway.reload()
    equal(fairway.ask("example", "DNSKEY", do=True).answers, before, "DNSKEY after a good reload: the signature is kept")
    status = fairway.control("GET", "/v1/status")[1]
    kept = b"".join(file.read_bytes() for file in fairway.state.rglob("*") if file.is_file())
    for half in (secret[:32], secret[32:]):
        check(half not in fairway.log() and half not in status and half.encode() not in kept, "the key is told or kept")


@story("fairwayctl key leads to another key and to an unsigned zone, and unbound validates all the way, with what it holds and afresh")
def _(stage):
    key, names = stage.fairway.home / "example.key", [("plain", "A"), ("shop", "A"), ("nowhere", "A"), ("", "DNSKEY")]
    resolvers = [stage.fresh()]

    def validated(wanted=True):
        for resolver in resolvers:
            for name, kind in names:
                answer = resolver.ask(absolute(name), kind)
                check(answer.rcode in ("NOERROR", "NXDOMAIN") and answer.ad == wanted,
                      f"{name} {kind}: {answer}, validated: {answer.ad}\n{resolver.process.tail()}")

    def ctl(what, expect):
        said = stage.fairway.try_ctl("key", what, "example", "--file", key, "--parent", stage.nsd)
        equal(said.returncode, expect, f"exit status of key {what}; {said.stdout}{said.stderr}")
        check(key.stat().st_mode & 0o077 == 0, "the file of keys is readable by others")
        return said.stdout

    def copy():
        """One name server after the other has the new file."""
        stage.fairway.reload()
        validated()
        shutil.copy(key, stage.second.home / "example.key")
        stage.second.reload()
        resolvers.append(stage.fresh())
        validated()

    def wait():
        """As after two days: what was seen is older, and no resolver holds anything."""
        text = key.read_text()
        check("seen: " in text, "since when it waits is in the file")
        key.write_text(re.sub("^seen: .*$", "seen: 2020-01-01T00:00:00Z", text, flags=re.M))
        for resolver in resolvers:
            resolver.process.stop()
        resolvers[:] = [stage.fresh()]
        validated()

    def wished():
        return [r.data for r in stage.fairway.ask("example", 59).answers]

    old = wished()
    ctl("roll", 0)
    check("does not serve the keys" in ctl("roll", 4), "it waits for the name servers")
    copy()
    ctl("roll", 4)
    wait()
    ctl("roll", 0)
    copy()
    check(wished() != old, "the CDS record is that of the new key")
    check("has the DS record" in ctl("roll", 4), "it waits for the zone above")
    stage.delegate(wished())
    validated()
    ctl("roll", 4)
    wait()
    ctl("roll", 0)
    copy()
    equal(stage.fairway.ctl("key", "status", "example", "--file", key).count("ECDSA"), 1, "keys")

    ctl("remove", 0)
    copy()
    equal(wished(), [bytes(5)], "CDS")
    stage.delegate([])
    ctl("remove", 4)
    validated()
    resolvers[:] = [stage.fresh()]
    validated(wanted=False)
    key.write_text(re.sub("^seen: .*$", "seen: 2020-01-01T00:00:00Z", key.read_text(), flags=re.M))
    check("remove `dnssec`" in ctl("remove", 0), "the last step")


class Root:
    """The zone above ours, signed, with our DS record."""

    def __init__(self, home, text):
        self.home, self.text, self.key = home, text, None

    def sign(self, cds):
        """`cds` is the data of our CDS records."""
        records = [f"example. 300 DS {d[0] << 8 | d[1]} {d[2]} {d[3]} {d[4:].hex()}\n" for d in cds]
        file, self.anchor, self.key = sign(self.home, "", self.text + "".join(records), self.key)
        return file


class Stage:
    def __init__(self, lab, fairway, second, nsd, root, own_anchor, server):
        self.lab, self.fairway, self.second, self.nsd, self.root, self.known = lab, fairway, second, nsd, root, {}
        self.anchor, self.own_anchor, self.server, self.numbers = root.anchor, own_anchor, server, itertools.count(80)

    def fresh(self):
        number = next(self.numbers)
        return validator(self.lab, "unbound", number, self.nsd, self.anchor, f"unbound{number}")

    def delegate(self, cds):
        self.root.sign(cds)
        os.kill(self.server.pid, signal.SIGHUP)
        wait_until("the root has them", lambda: [r.data for r in ask((self.nsd, DNS_PORT), "example", "DS").answers] == cds, 10)

    def __call__(self, program):
        if program not in self.known:
            self.known[program] = validator(self.lab, program, 60 + len(self.known), self.nsd, self.anchor)
        return self.known[program]


def start_fairway(lab, address, name, key, files):
    fairway = Fairwayd(lab, CONFIG, name=name, dns=f"{address}:{DNS_PORT}")
    fairway.dns = (address, DNS_PORT)
    for file, text in files.items():
        (fairway.home / file).write_text(text)
    shutil.copy(key, fairway.home / "example.key")  # with its mode
    return fairway.start()


def setup(lab):
    fairway_at, nsd_at, second_at = (lab.address(host) for host in (53, 54, 55))
    for address in (fairway_at, nsd_at, second_at):
        check(port_is_free(address, DNS_PORT), f"port {DNS_PORT} of {address} cannot be had (who is not root needs CAP_NET_BIND_SERVICE)")
    home = lab.directory / "nsd"
    home.mkdir()
    children = {zone: CHILD_ZONE.format(zone=zone, nsd=nsd_at) for zone in ("sub.example", "safe.example")}
    (home / "sub.example").write_text(children["sub.example"])
    safe, safe_ds, _ = sign(home, "safe.example", children["safe.example"])

    key = lab.directory / "example.key"
    run("openssl", "genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", key)
    os.chmod(key, 0o600)
    files = {"example.zone": ZONE.format(fairway=fairway_at, second=second_at, nsd=nsd_at) + safe_ds + "\n",
             "latency.csv": "".join(f"127.0.0.0/8,{dc},{ms}\n" for dc, ms in (("east", 5), ("west", 90), ("eu", 90)))}
    fairway, second = (start_fairway(lab, address, name, key, files) for address, name in ((fairway_at, "first"), (second_at, "second")))

    cds = next(r for r in fairway.ask("example", 59).answers).data
    ds = f"{cds[0] << 8 | cds[1]} {cds[2]} {cds[3]}"
    own_anchor = lab.directory / "own.anchor"
    own_anchor.write_text(f'trust-anchors {{ example. static-ds {ds} "{cds[4:].hex()}"; }};\n')
    root = Root(home, ROOT_ZONE.format(fairway=fairway_at, second=second_at, nsd=nsd_at))
    zones = {".": root.sign([cds]), "sub.example": home / "sub.example", "safe.example": safe}
    (home / "conf").write_text(NSD.format(home=home, address=nsd_at, port=DNS_PORT) +
                               "".join(f'zone:\n  name: "{name}"\n  zonefile: "{file}"\n' for name, file in zones.items()))
    server = Process(lab, "nsd", ["/usr/sbin/nsd", "-d", "-c", home / "conf"])
    return Stage(lab, fairway, second, nsd_at, root, own_anchor, server)


if __name__ == "__main__":
    tell(setup)
