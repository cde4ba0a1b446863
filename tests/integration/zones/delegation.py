#!/usr/bin/env python3
"""check-delegation and the key commands against real servers: Knot has the zone above and is the second name server; each fault is seeded in turn."""

import contextlib
import json
import os
import socket
import struct
import threading

from world import HEAD, Fairwayd, check, equal, story, tell, wait_until
from lab.dns import Silence, ask
from lab.world import Process

ZONE = "gtm.example.com"
CONFIG = HEAD.replace("{ns1: [$dns_address]}", "{ns1: [$dns_address], ns2: [$second]}") + """
services:
  www.gtm.example.com:
    policy: weighted
    unchecked: true
    endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}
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
zone:
  - domain: {zone}
    file: "{home}/zone"
    zonefile-load: whole
    journal-content: none
"""


SOME = "@ 3600 SOA ns host 1 3600 600 86400 60\n@ 3600 NS ns\nns 3600 A 127.0.0.1\n"  # any zone


class Knot:
    def __init__(self, lab, name, host, port):
        self.lab, self.name, self.address, self.port, self.process = lab, name, lab.address(host), port, None
        self.home = lab.directory / name
        self.home.mkdir()

    def serve(self, zone, text):
        self.stop()
        (self.home / "knot.conf").write_text(KNOT.format(home=self.home, address=self.address, port=self.port, zone=zone))
        (self.home / "zone").write_text(text)
        self.process = Process(self.lab, self.name, ["/usr/sbin/knotd", "-c", self.home / "knot.conf"])
        wait_until(f"{self.name} answers\n{self.process.tail()}", lambda: self._answers(zone), 15)

    def stop(self):
        if self.process and self.process.alive():
            self.process.stop()

    def _answers(self, zone):
        with contextlib.suppress(Silence, OSError):
            return ask((self.address, self.port), zone, "SOA", timeout=0.3).rcode == "NOERROR"


class Between:
    """Passes questions on to a server over UDP alone, or without their EDNS."""

    def __init__(self, address, port, to, edns=True):
        self.to, self.edns = to, edns
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind((address, port))
        self.socket.settimeout(0.1)  # how soon it sees its end
        self.ended = False
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.thread.start()

    def close(self):
        self.ended = True
        self.thread.join()
        self.socket.close()

    def _run(self):
        while not self.ended:
            with contextlib.suppress(TimeoutError):
                question, who = self.socket.recvfrom(4096)
                with socket.socket(type=socket.SOCK_DGRAM) as there:
                    there.settimeout(2)
                    there.sendto(question if self.edns else self._plain(question), self.to)
                    self.socket.sendto(there.recv(4096), who)

    @staticmethod
    def _plain(question):
        """The question alone: what follows is the OPT record."""
        end = question.index(b"\0", 12) + 5
        return question[:10] + struct.pack("!H", 0) + question[12:end]


class World:
    def __init__(self, lab):
        self.lab = lab
        self.second = lab.address(54)
        self.fairway = Fairwayd(lab, CONFIG, second=self.second).start()
        self.port = self.fairway.dns[1]
        self.parent, self.copy = Knot(lab, "parent", 99, self.port), Knot(lab, "second", 54, self.port)
        self.first = self.fairway.dns[0]
        soa, ns = (self.fairway.ask(ZONE, kind).answers[0] for kind in ("SOA", "NS"))
        self.ttl = ns.ttl
        self.zone = (f"@ {soa.ttl} SOA {' '.join(str(field) + ('.' if i < 2 and not str(field).endswith('.') else '') for i, field in enumerate(soa.data))}\n"
                     f"@ {self.ttl} NS ns1\n@ {self.ttl} NS ns2\nns1 {self.ttl} A {self.first}\nns2 {self.ttl} A {self.second}\n")
        self.copy.serve(ZONE, self.zone)
        self.delegate()

    def delegate(self, *, servers=("ns1", "ns2"), glue=None, ttl=None, more=""):
        glue = {"ns1": self.first, "ns2": self.second} if glue is None else glue
        ttl = self.ttl if ttl is None else ttl
        self.parent.serve("example.com", SOME
                          + "".join(f"gtm {ttl} NS {server}.gtm\n" for server in servers)
                          + "".join(f"{server}.gtm {ttl} A {address}\n" for server, address in glue.items()) + more)

    def ask(self, expect):
        said = self.fairway.try_ctl("--json", "check-delegation", ZONE, "--parent", self.parent.address, "--port", self.port)
        equal(said.returncode, expect, f"exit status; {said.stdout}{said.stderr}")
        return [f"{f['severity']} {f['where']}: {f['what']}" for f in json.loads(said.stdout)["faults"]]

    def finds(self, *texts, expect=1):
        found = self.ask(expect)
        for text in texts:
            check(any(text in fault for fault in found), f"`{text}` is not among {found}")


@story("a delegation in order has no faults", stop=True)
def _(world):
    equal(world.ask(0), [], "faults")


@story("what the zone above has wrong is found: no delegation, a missing server, no glue, other glue, a DS, another TTL")
def _(world):
    world.delegate(servers=(), glue={})
    world.finds("does not delegate")
    world.delegate(servers=("ns1",), glue={"ns1": world.first})
    world.finds("one name server", "its NS records are")
    world.delegate(glue={"ns1": world.first})
    world.finds("ns2.gtm.example.com. is within the zone and has no glue")
    world.delegate(glue={"ns1": world.first, "ns2": world.lab.address(55)})
    world.finds(f"is at {world.second} in the zone", "no response over UDP")
    world.delegate(more=f"gtm 3600 DS 12345 13 2 {'AB' * 32}\n")
    world.finds("has a DS record")
    world.delegate(ttl=world.ttl + 60)
    world.finds("TTL", expect=0)
    world.delegate()


@story("what a name server has wrong is found: silence, no zone, no TCP, no EDNS, another serial")
def _(world):
    world.copy.stop()
    world.finds(f"error ns2.gtm.example.com. {world.second}: no response over UDP")
    world.copy.serve("elsewhere.test", SOME)
    world.finds("not authoritative")
    world.copy.stop()
    behind = Knot(world.lab, "behind", 56, world.port)
    behind.serve(ZONE, world.zone)
    for edns, text in ((True, "no response over TCP"), (False, "without EDNS")):
        between = Between(world.second, world.port, (behind.address, behind.port), edns)
        try:
            world.finds(text)
        finally:
            between.close()
    soa, rest = world.zone.split("\n", 1)
    fields = soa.split()
    fields[5] = str(int(fields[5]) + 1)
    world.copy.serve(ZONE, " ".join(fields) + "\n" + rest)
    world.finds("serials differ", expect=0)


@story("what secondaries cannot follow is a warning")
def _(world):
    world.fairway.configure(CONFIG.replace("[$second]}", "[$second]}, transfer: {allow: [127.0.0.1/32]}")).reload()
    world.finds("warning the secondaries: ", f"ignore the weights of www.{ZONE}", expect=0)


# The example key of RFC 6605 section 6.1, as BIND stores it.
BIND_PRIVATE = "Private-key-format: v1.2\nAlgorithm: 13 (ECDSAP256SHA256)\nPrivateKey: GU6SnQ/Ou+xC5RumuIUIuJZteXT2z0O/ok1s38Et6mQ=\n"
BIND_DNSKEY = "@ 3600 DNSKEY 257 3 13 GojIhhXUN/u4v54ZQqGSnyhWJwaubCvTmeexv7bR6edbkrSqQpF64cYbcB7wNcP+e+MAnLr+Wi9xMWyQLc8NAA=="


def key(world: World, what: str, *more: object, file: str = "zone.key", expect: int = 0) -> str:
    port = () if "--port" in more else ("--port", world.port)
    return world.fairway.ctl("key", what, ZONE, "--file", world.fairway.home / file, "--parent", world.parent.address, *port, *more, expect=expect)


def ds_of(world: World, file: str) -> str:
    return " ".join(key(world, "status", file=file).splitlines()[1].split()[-4:])


def sign(world: World, more: str = "") -> None:
    """Fairway becomes the only name server, and signs the zone."""
    world.fairway.configure(CONFIG.replace(", ns2: [$second]}", "}, dnssec: {key: zone.key, cds: false}, acme_zone: acme.test" + more)).reload()


def delegate_signed(world: World, *ds: str, ttl: int = 3600) -> None:
    world.delegate(servers=("ns1",), glue={"ns1": world.first}, more="".join(f"gtm {ttl} DS {d}\n" for d in ds))


@story("a key of BIND is converted, and a DS record whose key is published but signs nothing is an error", stop=True)
def _(world):
    for name in ("55648", "55647"):  # the second is the tag of the same key without the SEP flag
        (world.fairway.home / f"K{ZONE}.+013+{name}.private").write_text(BIND_PRIVATE)
    ksk, zsk = (f"K{ZONE}.+013+{name}.private" for name in ("55648", "55647"))
    check("--from" in key(world, "status", file=ksk, expect=2), "the message names the conversion")
    check("not a key signing key" in key(world, "new", "--from", world.fairway.home / zsk, file="old.key", expect=2), "a ZSK is refused")
    key(world, "new", "--from", world.fairway.home / ksk, file="old.key")
    key(world, "new", "--algorithm", "ed25519")
    old, new = ds_of(world, "old.key"), ds_of(world, "zone.key")
    sign(world, f", records: ['{BIND_DNSKEY}']")
    delegate_signed(world, old)
    world.finds(f"no key of a DS record signs its DNSKEY records, so validating resolvers return SERVFAIL. Add the DS record {new}")
    delegate_signed(world, old, new)
    world.ask(0)
    equal(world.fairway.ask(ZONE, 59).answers, [], "CDS records")
    equal(len(world.fairway.ask(f"_acme-challenge.www.{ZONE}", "TXT", do=True).answers), 2, "a challenge CNAME and its signature")


@story("the key commands refuse numbers that are out of range, and leave the file alone")
def _(world):
    before = (world.fairway.home / "zone.key").read_text()
    for option, value in (("--port", 99999), ("--port", 0), ("--longest-ttl", -1), ("--longest-ttl", 2 ** 32)):
        key(world, "roll", option, value, expect=2)
    equal((world.fairway.home / "zone.key").read_text(), before, "the key file")


@story("a rollover keeps the file's owner, mode, link and algorithm, stores the DS TTL, and waits for every address")
def _(world):
    link, file = world.fairway.home / "zone.key", world.fairway.home / "real.key"
    link.rename(file)
    link.symlink_to(file.name)
    file.chmod(0o640)
    if os.geteuid() == 0:
        os.chown(file, 0, 65534)
    before = file.stat()
    delegate_signed(world, ds_of(world, "zone.key"), ttl=172800)
    key(world, "roll")
    after = file.stat()
    equal((link.is_symlink(), after.st_mode, after.st_uid, after.st_gid), (True, before.st_mode, before.st_uid, before.st_gid), "the file")
    equal(key(world, "status").count("Ed25519"), 2, "keys with the same algorithm")
    check("# ds-ttl: 172800\n" in file.read_text(), "the DS TTL is stored")
    silent = world.lab.address(57)
    sign(world, f", records: [ns1 3600 A {silent}]")  # the parent has no glue for it
    check(f"{silent} does not respond" in key(world, "roll", expect=4), "it waits for the second address")
    sign(world)
    check("All name servers serve the new key" in key(world, "roll", expect=4), "it goes on without CDS records")


if __name__ == "__main__":
    tell(World)
