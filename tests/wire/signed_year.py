#!/usr/bin/env python3
"""A seeded year in the life of a signed zone: Fairway's and its secondary's answers validate at every step.

fairwayd runs under libfaketime, NSD is the secondary, and dnspython validates from the DS record on, as of the true
time. Usage: signed_year.py [FIRST_SEED [SEEDS [DAYS]]]
"""

import os
import pathlib
import random
import sys
import time
from collections.abc import Callable
from typing import Any

import dns.dnssec
import dns.exception
import dns.message
import dns.name
import dns.query
import dns.rcode
import dns.rdata
import dns.rdatatype

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Failure, Fairwayd, Lab, Process, Skip, check, story, tell, wait_until  # noqa: E402
from lab.fairwayd import program  # noqa: E402
from nameservers import NSD  # noqa: E402

HOUR, DAY = 3600, 86400
ZONE = dns.name.from_text("example")
CONFIG = """
dns: {listen: ["$dns"], threads: 1}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones:
  example:
    nameservers: {ns1: [$dns_address]}
    records: ["www 300 A $www"]
    transfer: {secondaries: ["$secondary"]}
    $dnssec
datacenters: {east: {}, west: {}}
services:
  shop.example:
    policy: {type: active_passive, order: [east, west]}
    unchecked: true
    failback: manual
    endpoints: {east: {addresses: [192.0.2.1, "2001:db8::1"]}, west: {addresses: [192.0.2.2]}}
"""
SECONDARY = """
server:
  xfrd-reload-timeout: 0
zone:
  name: example
  request-xfr: AXFR {primary}@{port} NOKEY
  allow-notify: 127.0.0.0/8 NOKEY
  outgoing-interface: {address}
"""
QUESTIONS = (("", "SOA"), ("www", "A"), ("shop", "A"), ("shop", "AAAA"), ("shop", "TXT"), ("nowhere", "A"))
SHOP = {"east": "192.0.2.1", "west": "192.0.2.2"}
# What is left of the signatures once Fairway has caught up with the time.
OWN_MARGIN, SECONDARY_MARGIN = 23 * HOUR, 7 * DAY

Server = tuple[str, int]


def ask(server: Server, name: str, kind: str) -> Any:
    question = dns.message.make_query(dns.name.from_text(name, ZONE), kind, want_dnssec=True)
    return dns.query.udp(question, server[0], port=server[1], timeout=5)


def signed_sets(response: Any) -> list[tuple[Any, Any]]:
    """Each record set of a response with its signatures, which may be None."""
    sets = response.answer or response.authority
    signatures = {(s.name, s.covers): s for s in sets if s.rdtype == dns.rdatatype.RRSIG}
    return [(s, signatures.get((s.name, s.rdtype))) for s in sets if s.rdtype != dns.rdatatype.RRSIG]


def check_denial(response: Any) -> None:
    name, kind = response.question[0].name, dns.rdatatype.to_text(response.question[0].rdtype)
    proofs = [(s.name, s[0]) for s in response.authority if s.rdtype == dns.rdatatype.NSEC]
    if response.rcode() == dns.rcode.NXDOMAIN:
        proved = any(owner < name and (name < nsec.next or nsec.next == ZONE) for owner, nsec in proofs)
    else:
        proved = any(owner == name and kind not in nsec.to_text().split()[1:] for owner, nsec in proofs)
    check(proved, f"no proof in\n{response}")


def validate(server: Server, ds: Any, times: list[float]) -> None:
    """Raises Failure unless all answers of the server are valid at each of the times."""
    keys = signed_sets(ask(server, "", "DNSKEY"))
    check(len(keys) == 1 and keys[0][0].rdtype == dns.rdatatype.DNSKEY, f"{server} has no DNSKEY records")
    trusted = keys[0][0].copy()
    for key in keys[0][0]:
        if dns.dnssec.make_ds(ZONE, key, "SHA256") != ds:
            trusted.remove(key)
    work = [(keys[0], trusted)] + [(s, trusted) for s in signed_sets(ask(server, "", "CDS")) if s[0].rdtype == dns.rdatatype.CDS]
    for name, kind in QUESTIONS:
        response = ask(server, name, kind)
        if not response.answer:
            check_denial(response)
        work += [(signed, keys[0][0]) for signed in signed_sets(response)]
    for (records, signatures), by in work:
        check(signatures is not None, f"{server} has no signature for {records}")
        for now in set(times):
            try:
                dns.dnssec.validate(records, signatures, {ZONE: by}, now=now)
            except dns.dnssec.ValidationFailure as problem:
                raise Failure(f"{server} at {time.ctime(now)}: {problem}\n{records}\n{signatures}") from None


def eventually(what: str, attempt: Callable[[], None]) -> None:
    problems: list[Exception] = []

    def succeeds() -> bool:
        try:
            attempt()
        except (Failure, dns.exception.Timeout, OSError) as problem:
            problems.append(problem)
            return False
        return True
    try:
        wait_until(what, succeeds, 15, every=0.15)
    except Failure:
        raise Failure(f"{what}: {problems[-1]}") from None


class Year:
    """libfaketime either moves both clocks of a process, so that time passes, or steps its wall clock alone."""

    def __init__(self, lab: Lab, seed: int) -> None:
        self.lab, self.random = lab, random.Random(seed)
        self.elapsed = 0  # the true time minus the machine's
        self.error = 0  # Fairway's wall clock minus the true time
        self.wall_only = False
        self.algorithm = self.random.choice(["p256", "ed25519"])
        self.site, self.keys_made, self.roll_step = "east", 0, 0
        address = lab.address(54)
        self.secondary = (address, lab.free_port(address))
        self.fairway = Fairwayd(lab, CONFIG, name=f"fairwayd{seed}", www="192.0.2.80", dnssec="",
                                secondary=f"{address}:{self.secondary[1]}")
        self.set_clock()
        self.start()
        self.nsd = self.start_secondary(lab.directory / f"nsd{seed}")
        self.elapsed += HOUR  # so the first fallback is to a configuration without `dnssec`
        self.set_clock()
        wait_until("a copy of the configuration", (self.fairway.state / "served" / "1").exists, 30)
        self.keys = [self.new_key()]
        self.fairway.configure(CONFIG, dnssec="dnssec: {key: zone.key}")
        self.publish_keys("active")
        self.ds = self.requested_ds()
        self.settle()

    def start_secondary(self, home: pathlib.Path) -> Process:
        home.mkdir()
        address, port = self.secondary
        (home / "conf").write_text(NSD.format(home=home, address=address, port=port) +
                                   SECONDARY.format(primary=self.fairway.dns[0], port=self.fairway.dns[1], address=address))
        return Process(self.lab, home.name, ["/usr/sbin/nsd", "-d", "-c", home / "conf"])

    def now(self) -> float:
        return time.time() + self.elapsed

    def set_clock(self) -> None:
        draft = self.fairway.home / "clock.new"
        draft.write_text(f"{self.elapsed + self.error:+d}\n")
        draft.rename(self.fairway.home / "clock")

    def start(self) -> None:
        for file in self.fairway.state.glob("*"):  # the kernel dates them by the machine's clock
            os.utime(file, (self.now(), self.now()))
        self.fairway.start(env={
            "LD_PRELOAD": str(next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))),
            "FAKETIME_TIMESTAMP_FILE": str(self.fairway.home / "clock"), "FAKETIME_NO_CACHE": "1", "NO_FAKE_STAT": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": str(int(self.wall_only))})

    def use_clocks(self, wall_only: bool) -> None:
        if wall_only != self.wall_only:
            self.wall_only = wall_only
            self.restart()
            self.verify()

    def new_key(self) -> str:
        self.keys_made += 1
        file = self.fairway.home / f"{self.keys_made}.key"
        self.fairway.ctl("key", "new", "example", "--file", file, "--algorithm", self.algorithm)
        text = file.read_text()
        return text[text.index("-----BEGIN"):]

    def publish_keys(self, *states: str, head: str = "") -> None:
        file = self.fairway.home / "zone.key"
        file.touch(0o600)
        file.write_text(head + "".join(f"state: {state}\n{key}" for state, key in zip(states, self.keys)))
        self.fairway.reload()
        wait_until("the keys are served", lambda: sum(len(s) for s in ask(self.fairway.dns, "", "DNSKEY").answer
                                                      if s.rdtype == dns.rdatatype.DNSKEY) == len(states), 10)

    def requested_ds(self) -> Any:
        cds = signed_sets(ask(self.fairway.dns, "", "CDS"))[0][0][0]
        return dns.rdata.from_text("IN", "DS", cds.to_text())

    # Checks

    def verify(self) -> None:
        for server in (self.fairway.dns, self.secondary):
            validate(server, self.ds, [self.now()])

    def settle(self) -> None:
        """Waits until both servers have the same version, and signatures that last."""
        def settled() -> None:
            self.fairway.control("GET", "/v1/status")  # wakes the event loop, whose timers are overdue
            for name, kind in (("", "SOA"), ("www", "A")):
                own, copy = (signed_sets(ask(server, name, kind))[:1] for server in (self.fairway.dns, self.secondary))
                check([s[0] for s in own] == [s[0] for s in copy], f"the secondary has {copy}, and Fairway {own}")
            validate(self.fairway.dns, self.ds, [self.now(), self.now() + OWN_MARGIN])
            validate(self.secondary, self.ds, [self.now(), self.now() + SECONDARY_MARGIN])
        eventually("both servers catch up", settled)

    def expect_site(self, server: Server) -> None:
        def answered() -> None:
            found = ask(server, "shop", "A").answer[0][0].to_text()
            check(found == SHOP[self.site], f"{server} answers {found}")
        eventually(f"shop is in {self.site}", answered)

    def advance(self, seconds: int) -> None:
        """No process runs during the jump, so the answers have to be valid at once only within the margins."""
        self.elapsed += seconds
        self.set_clock()
        for server, margin in ((self.fairway.dns, OWN_MARGIN), (self.secondary, SECONDARY_MARGIN)):
            if seconds < margin - HOUR:
                validate(server, self.ds, [self.now()])
        self.settle()

    # Events

    def time_passes(self) -> None:
        self.use_clocks(wall_only=False)
        self.advance(self.random.randint(HOUR, 20 * HOUR))
        self.advance(self.random.randint(2 * DAY, 16 * DAY))
        self.expect_site(self.secondary)

    def resume(self) -> None:
        self.use_clocks(wall_only=True)
        self.advance(self.random.randint(4 * DAY, 20 * DAY))

    def wrong_clock(self) -> None:
        self.use_clocks(wall_only=True)
        self.error = self.random.choice([-400 * DAY, -20 * DAY, -3 * HOUR, 20 * DAY, 400 * DAY])
        self.set_clock()
        self.reload()
        self.verify()
        self.settle()
        self.error = 0
        self.set_clock()

    def boot_in_1970(self) -> None:
        self.fairway.stop()
        self.wall_only, self.error = True, 30 - int(self.now())
        self.set_clock()
        self.start()
        self.verify()
        self.settle()
        self.error = 0
        self.set_clock()

    def reload(self) -> None:
        self.fairway.configure(CONFIG, www=f"192.0.2.{self.random.randint(100, 250)}").reload()

    def restart(self) -> None:
        self.fairway.stop()
        self.start()

    def crash(self) -> None:
        self.fairway.process.kill()
        self.start()

    def fallback(self) -> None:
        self.fairway.stop()
        self.fairway.configure(CONFIG + "misspelled: true\n")
        self.start()
        self.verify()
        self.settle()
        self.reload()

    def failover(self) -> None:
        self.site = "west" if self.site == "east" else "east"
        self.fairway.ctl("failover", "shop", "--to", self.site)
        self.expect_site(self.fairway.dns)

    def rollover(self) -> None:
        """The next step, with the key file as `fairwayctl key roll` writes it."""
        if self.roll_step == 0:
            self.keys.append(self.new_key())
            self.publish_keys("active", "published")
        elif self.roll_step == 1:
            self.publish_keys("retired", "active")
        elif self.roll_step == 2:
            self.old_tag, self.ds = self.ds.key_tag, self.requested_ds()
        else:
            del self.keys[0]
            self.publish_keys("active", head=f"# released: {self.old_tag}\n")
        self.roll_step = (self.roll_step + 1) % 4

    def live(self, days: int) -> None:
        """Each round has every kind of event, in a random order."""
        events, steps = [self.fallback], 0
        while events:
            for event in events:
                print(f"  day {self.elapsed / DAY:5.1f}: {event.__name__}", flush=True)
                event()
                if event not in (self.time_passes, self.resume):
                    self.verify()
                    self.settle()
                self.expect_site(self.fairway.dns)
                alarms = set(self.fairway.alarms()) & {"signatures", "zone_key"}
                check(not alarms, f"alarms: {alarms}")
                steps += 1
            events = [] if self.elapsed >= days * DAY else [
                self.resume, self.wrong_clock, self.boot_in_1970, self.reload, self.restart, self.crash, self.fallback,
                self.failover, *[self.rollover] * 4, *[self.time_passes] * 3]
            self.random.shuffle(events)
        print(f"  {steps} steps in {self.elapsed // DAY} days, with {self.keys_made} keys")


def add_story(seed: int, days: int) -> None:
    @story(f"seed {seed}: all answers validate until day {days}")
    def _(lab: Lab) -> None:
        if b"__asan_init" in program("fairwayd").read_bytes():
            raise Skip("libfaketime and AddressSanitizer both replace the clock functions")
        year = Year(lab, seed)
        year.live(days)
        year.fairway.stop()
        year.nsd.stop()


if __name__ == "__main__":
    given = [int(word) for word in sys.argv[1:]]
    first, seeds, length = given + [1, 1, 365][len(given):]
    for number in range(first, first + seeds):
        add_story(number, length)
    tell()
