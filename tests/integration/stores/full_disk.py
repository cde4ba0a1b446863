#!/usr/bin/env python3
"""The postgres check against a primary whose disk fills up, or that blocks its query."""

import contextlib
import ctypes
import shutil
import subprocess
from typing import Any

from world import HEAD, SHOP, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.pki import authority, issue
from lab.postgres import Postgres

CLONE_NEWNS = 0x20000
CONFIG = HEAD + f"""
checks:
  db: {{type: postgres, port: $port, user: fairway, dbname: postgres, max_lag: 10s, timeout: 10s}}
  reads: {{type: postgres, port: $port, user: fairway, dbname: postgres, max_lag: 10s, timeout: 10s, role: any}}
  port: {{type: tcp, port: $port}}
services:
  a-reader.gtm.example.com: {{policy: weighted, stateful: reads, endpoints: {{east: {{addresses: [$east]}}, west: {{addresses: [$west]}}}}}}
  {SHOP}:
    policy: {{type: active_passive, follow: primary}}
    application: port
    stateful: db
    failover: {{mode: automatic, after: 0s}}
    no_primary_hold: 5s
    hooks: {{fence: {{exec: [/bin/false]}}, promote: {{exec: [/bin/false]}}}}
    endpoints: {{east: {{addresses: [$east]}}, west: {{addresses: [$west]}}}}
"""


class World:
    def __init__(self, lab: Lab) -> None:
        check(ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0, "this test needs a mount namespace, so that its mount ends with it")
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
        east, west = lab.address(1), lab.address(2)
        port = lab.free_port(east, west)
        self.disk = lab.directory / "east"
        self.disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=150m,mode=755", "none", self.disk], check=True)
        lab.at_close.append(lambda: subprocess.run(["umount", "--lazy", self.disk], check=False))
        self.east = Postgres(lab, "east", east, port).start_primary()
        self.west = Postgres(lab, "west", west, port).start_standby(self.east)
        self.fairway = Fairwayd(lab, CONFIG, port=port, east=east, west=west).start()

    def probes(self) -> list[dict[str, Any]]:
        """Those of the databases."""
        return [m for m in self.fairway.status()["members"] if m["check"] != "port"]

    def result(self) -> tuple[str, ...]:
        """The outcome and the reason of the primary's latest probe."""
        last = next(m["last"] for m in self.probes() if m["datacenter"] == "east")
        return (last["outcome"], last["reason"]) if last else ()

    def alarm(self, name: str) -> str:
        return next((alarm["text"] for alarm in self.fairway.status()["alarms"] if alarm["id"] == name), "")


@story("without `write_test` in the file, a full disk raises cannot_commit, and starts no failover")
def _(world: World) -> None:
    wait_until("the primary has passed", lambda: all(m["passes"] >= 2 for m in world.probes()), 30)
    equal(len(world.probes()), 2, "the probes, which the services with and without `follow` share")
    equal(world.alarm("cannot_commit") + world.alarm("incomplete_check"), "", "the alarms of a healthy primary")
    with contextlib.suppress(OSError), open(world.disk / "filler", "wb", buffering=0) as filler:
        while True:
            filler.write(bytes(1 << 16))
    text = wait_until("the alarm is raised", lambda: world.alarm("cannot_commit"), 70, every=0.5)
    check("its disk is full" in text and world.fairway.service(SHOP)["switch"] is None, text)


@story("a reload that changes the check does not end the alarm")
def _(world: World) -> None:
    world.fairway.configure(CONFIG.replace("timeout: 10s", "timeout: 9s"))
    world.fairway.ctl("reload")
    wait_until("the new check has passed twice", lambda: all(m["passes"] >= 2 for m in world.probes()), 30)
    check(world.alarm("cannot_commit") != "" and "cannot-commit-over" not in world.fairway.log(), "the alarm has ended")


@story("with room again the alarm ends, and a user without the privilege is a note, or a warning if the file asks for the test")
def _(world: World) -> None:
    (world.disk / "filler").unlink()
    world.east.sql("REVOKE TEMPORARY ON DATABASE postgres FROM PUBLIC")
    wait_until("the status has the note", lambda: "would go unseen" in world.fairway.ctl("status"), 60, every=1)
    wait_until("the alarm ends", lambda: not world.alarm("cannot_commit"), 10)
    equal(world.alarm("incomplete_check"), "", "the warning")
    world.fairway.configure(CONFIG.replace("timeout: 10s", "write_test: true")).reload()
    text = wait_until("the warning is raised", lambda: world.alarm("incomplete_check"), 60, every=0.5)
    check("permission denied" in text, text)


@story("the test runs only while a service follows the primary, and not with `write_test: false`")
def _(world: World) -> None:
    def tests_after(config: str) -> int:
        """Each test is denied, and so logged. No earlier result is remembered for this database."""
        world.fairway.configure(config.replace("dbname: postgres", "dbname: other, interval: 200ms")).reload()
        passes = world.probes()[0]["passes"]
        wait_until("the check passes", lambda: world.probes()[0]["passes"] >= passes + 3, 15)
        return int(world.east.process.log.read_text().count('temporary tables in database "other"'))

    world.east.sql("CREATE DATABASE other")
    world.east.sql("REVOKE TEMPORARY ON DATABASE other FROM PUBLIC")
    equal(tests_after(CONFIG.replace("timeout: 10s", "write_test: false, timeout: 10s")), 0, "tests with `write_test: false`")
    equal(tests_after(CONFIG[:CONFIG.index(f"  {SHOP}:")]), 0, "tests without `follow`")
    check(tests_after(CONFIG) > 0, "a reload that adds `follow` starts the test")


@story("a `ca` without a `mode` gives no password to a server that it does not vouch for")
def _(world: World) -> None:
    directory = world.fairway.home
    authority(directory)
    issue(directory, "foreign", by=None)
    for name in ("foreign.pem", "foreign.key"):
        shutil.chown(shutil.copy(directory / name, world.east.home), world.east.user)
    for setting in ("ssl_cert_file = 'foreign.pem'", "ssl_key_file = 'foreign.key'", "ssl = on"):
        world.east.sql(f"ALTER SYSTEM SET {setting}")
    world.east.sql("SELECT pg_reload_conf()")
    # The last two have the same stored key. Under `prefer`, libpq logs in again without TLS.
    for tls, result in (("{ca: foreign.pem}", "pass"), ("{ca: ca.pem, mode: prefer}", "pass"), ("{ca: ca.pem}", "bad_certificate")):
        world.fairway.configure(CONFIG.replace("timeout: 10s", f"tls: {tls}")).reload()
        wait_until(f"the result with {tls} is {result}", lambda wanted=result: wanted in world.result(), 15)


@story("probes whose query waits for a lock leave no sessions behind")
def _(world: World) -> None:
    world.fairway.configure(CONFIG.replace("timeout: 10s", "interval: 1s, timeout: 500ms"))
    world.fairway.ctl("reload")
    sessions = world.east.sql("""BEGIN; LOCK pg_stat_wal_receiver; DO $$ BEGIN PERFORM pg_sleep(15); END $$;
                                 SELECT count(*) FROM pg_locks WHERE NOT granted; COMMIT""")
    check(1 <= int(next(line for line in sessions if line.isdigit())) <= 7, f"the sessions that wait: {sessions}")


tell(World)
