#!/usr/bin/env python3
"""A healthy primary that does not let Fairway in, or is back soon: users stay with it, nothing is fenced, an alarm says so (L1a, L15).

PostgreSQL and MariaDB in two sites each, `failover: automatic` and hooks that only note that they ran. Each story takes a little longer
than `no_primary_hold`, after which a database that is really down would be left.
"""

import socket
import struct
import subprocess
import time

from world import HEAD, Fairwayd, Skip, check, equal, story, tell, wait_until
from lab.mariadb import MariaDB, PASSWORD
from lab.nginx import Nginx
from lab.postgres import HBA, Postgres

CONFIG = HEAD + """
defaults: {check: {interval: 500ms, timeout: 2s, retest: 100ms, rise: 1, hold_down: 0s}}
checks:
  web: {type: http, port: $web, path: /healthz}
  pg:  {type: postgres, port: $pg, user: fairway, dbname: postgres, password_file: pw, tls: off, max_lag: 10s}
  my:  {type: mysql, port: $my, user: fairway, password_file: pw, tls: off, max_lag: 10s, source: [$here]}
services:
  pg.gtm.example.com:
    policy: {type: active_passive, follow: primary}
    application: web
    stateful: pg
    endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}}
    failover: {mode: automatic, after: 0s}
    no_primary_hold: $hold
    hooks: {fence: {exec: [/bin/sh, -c, "echo pg fenced >> $notes"]}, promote: {exec: [/bin/sh, -c, "echo pg promoted >> $notes"]}}
  my.gtm.example.com:
    policy: {type: active_passive, follow: primary}
    application: web
    stateful: my
    endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}}
    failover: {mode: automatic, after: 0s}
    no_primary_hold: $hold
    hooks: {fence: {exec: [/bin/sh, -c, "echo my fenced >> $notes"]}, promote: {exec: [/bin/sh, -c, "echo my promoted >> $notes"]}}
"""
PG, MY = "pg.gtm.example.com", "my.gtm.example.com"
HOLD = 4  # seconds of no_primary_hold
SLOTS = 12


class World:
    def __init__(self, lab):
        self.lab = lab
        self.addresses = east, west = lab.address(1), lab.address(2)
        self.here = lab.address(54)  # where Fairway comes from
        self.no_reverse_lookup = None
        try:  # MariaDB blocks only hosts whose name it could look up
            lab.replace_file("/etc/hosts", f"127.0.0.1 localhost\n{self.here} fairway.test\n{lab.address(1)} east.test\n{lab.address(2)} west.test\n")
        except Skip as why:
            self.no_reverse_lookup = why
        webs = [Nginx(lab, site, address, self.port(lab, "web")) for site, address in (("east", east), ("west", west))]
        self.pg = Postgres(lab, "east", east, self.port(lab, "pg")).start_primary()
        self.pg.sql(f"ALTER SYSTEM SET max_connections = {SLOTS}")
        self.pg.sql(f"ALTER ROLE fairway PASSWORD '{PASSWORD}'; CREATE ROLE app LOGIN")
        self.admit()
        self.pg.process.stop()
        self.pg.restart()
        self.pg_standby = Postgres(lab, "west", west, self.port(lab, "pg")).start_standby(self.pg)
        self.my, self.my_standby = (MariaDB(lab, site, address, self.port(lab, "my"), n + 1)
                                    for n, (site, address) in enumerate((("east", east), ("west", west))))
        self.my.start(skip_name_resolve=0, max_connect_errors=3)  # who is not resolved is never blocked
        self.my_standby.start().follow(self.my)
        for web in webs:
            web.start()
        self.notes = lab.directory / "hooks"
        self.notes.touch()
        self.fairway = Fairwayd(lab, CONFIG, east=east, west=west, here=self.here, notes=self.notes, hold=f"{HOLD}s", **self.ports)
        (self.fairway.home / "pw").write_text(PASSWORD + "\n")
        self.fairway.start()

    ports = {}

    def port(self, lab, name):
        if name not in self.ports:
            self.ports[name] = lab.free_port(*self.addresses)
        return self.ports[name]

    def admit(self, fairway="scram-sha-256"):
        """How pg_hba.conf of the primary lets Fairway in."""
        lines = f"host all fairway {self.lab.network} {fairway}\nhost all app {self.lab.network} trust\n" + HBA.format(self.lab.network)
        (self.pg.home / "pg_hba.conf").write_text(lines)
        self.pg.sql("SELECT pg_reload_conf()")

    def last(self, name):
        """What Fairway saw last of the primary."""
        where = f"{self.addresses[0]}:{self.ports[name]}"
        return next(m for m in self.fairway.status()["members"] if m["check"] == name and m["target"] == where)["last"] or {}

    def begins_well(self, service, name):
        wait_until(f"the primary is seen (it is {self.last(name)})", lambda: "role=primary" in self.last(name).get("facts", ""), 30)
        wait_until("its site is answered", lambda: self.fairway.addresses(service) == [self.addresses[0]], 30)
        wait_until(f"no alarm is left ({self.fairway.alarms(service)})", lambda: not self.fairway.alarms(service), 30)

    def stays(self, service, name, reason, text, meanwhile=lambda: None):
        """Fairway sees this, and for longer than no_primary_hold nothing comes of it but an alarm."""
        def seen():
            meanwhile()  # a probe may have held the last slot
            last = self.last(name)
            return (last.get("outcome"), last.get("reason")) == ("unknown", reason) and text in last["detail"]
        with self.fairway.watch(service) as watch:
            wait_until(f"{name} sees unknown {reason} `{text}` (it is {self.last(name)})", seen, 20)
            end = time.monotonic() + HOLD + 3
            while time.monotonic() < end:
                meanwhile()
                time.sleep(0.2)
            check(seen(), f"it still is what Fairway sees: {self.last(name)}")
            wait_until("an alarm says so", lambda: self.fairway.alarms(service), 10)
        self.was_calm(service, watch)

    def was_calm(self, service, watch):
        equal(watch.answers(), [self.addresses[0]], "where users were sent")
        equal(self.notes.read_text(), "", "hooks that ran")


def session(address, port):
    """A session of the application's with PostgreSQL, or None if there is no slot."""
    s = socket.create_connection((address, port), timeout=10)
    words = b"user\0app\0database\0postgres\0\0"
    s.sendall(struct.pack(">II", 8 + len(words), 3 << 16) + words)
    said = b""
    while not said.endswith(b"Z\0\0\0\x05I"):
        more = s.recv(4096)
        if not more or (said + more)[:1] == b"E":
            s.close()
            return None
        said += more
    return s


@story("PostgreSQL: the application has taken every slot, and is served", stop=True)
def _(world):
    world.begins_well(PG, "pg")
    held = []

    def take_all():
        while one := session(world.pg.address, world.pg.port):
            held.append(one)
    try:
        take_all()
        world.stays(PG, "pg", "not_admitted", "53300", meanwhile=take_all)
        check(len(held) >= SLOTS - 4, f"sessions that were held: {len(held)}")
    finally:
        for one in held:
            one.close()


@story("PostgreSQL: pg_hba.conf refuses Fairway's host")
def _(world):
    world.begins_well(PG, "pg")
    world.admit("reject")
    world.stays(PG, "pg", "auth_failure", "28000")
    world.admit()


@story("PostgreSQL: the password of Fairway's account has been changed")
def _(world):
    world.begins_well(PG, "pg")
    world.pg.sql("ALTER ROLE fairway PASSWORD 'another'")
    world.stays(PG, "pg", "auth_failure", "28P01")
    world.pg.sql(f"ALTER ROLE fairway PASSWORD '{PASSWORD}'")


@story("MariaDB: the host that Fairway runs on is blocked, all others are served")
def _(world):
    if world.no_reverse_lookup:
        raise world.no_reverse_lookup
    world.begins_well(MY, "my")

    def blocked():
        with socket.create_connection((world.my.address, world.my.port), timeout=10, source_address=(world.here, 0)) as s:
            return b"is blocked" in s.recv(4096)  # and else the greeting is left without an answer
    wait_until("the host is blocked", blocked, 20)
    world.stays(MY, "my", "not_admitted", "(1129)")
    world.my.sql("FLUSH HOSTS")


@story("MariaDB: Fairway's account has reached max_user_connections")
def _(world):
    world.begins_well(MY, "my")
    world.my.sql("ALTER USER fairway@'%' WITH MAX_USER_CONNECTIONS 1")
    command = ["/usr/bin/mariadb", "--no-defaults", "--protocol=tcp", "-h", world.my.address, "-P", str(world.my.port), "-u", "fairway",
               f"-p{PASSWORD}", "-e", "SELECT SLEEP(300)"]
    sleeper = None

    def holds():
        nonlocal sleeper
        if sleeper is None or sleeper.poll() is not None:
            sleeper = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        holds()
        wait_until("the one session is held", lambda: holds() or world.last("my").get("reason") == "not_admitted", 20, every=0.3)
        world.stays(MY, "my", "not_admitted", "(1226)", meanwhile=holds)
    finally:
        sleeper.kill()
        sleeper.wait()
    world.my.sql("ALTER USER fairway@'%' WITH MAX_USER_CONNECTIONS 0")


@story("PostgreSQL is restarted, and away for 10 seconds: it has no_primary_hold to come back")
def _(world):
    world.begins_well(PG, "pg")
    world.fairway.configure(CONFIG, hold="30s").reload()
    with world.fairway.watch(PG) as watch:
        world.pg.process.stop()
        wait_until("Fairway sees it", lambda: world.last("pg").get("outcome") == "fail", 10)
        time.sleep(10)
        check(world.fairway.alarms(PG), "an alarm says so")
        world.pg.restart()
        wait_until("the primary is seen again", lambda: "role=primary" in world.last("pg").get("facts", ""), 30)
        time.sleep(2)
    world.was_calm(PG, watch)


tell(World)
