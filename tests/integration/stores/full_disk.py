#!/usr/bin/python3
"""The postgres check against a primary whose disk fills up, or that blocks its query."""

import contextlib
import ctypes
import subprocess

from world import HEAD, SHOP, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.postgres import Postgres

CLONE_NEWNS = 0x20000
CONFIG = HEAD + f"""
checks:
  db: {{type: postgres, port: $port, user: fairway, dbname: postgres, max_lag: 10s, write_test: true, timeout: 10s}}
services:
  {SHOP}:
    policy: {{type: active_passive, follow: primary}}
    stateful: db
    failover: automatic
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

    def alarm(self, name: str) -> str:
        return next((alarm["text"] for alarm in self.fairway.status()["alarms"] if alarm["id"] == name), "")


@story("a full disk raises cannot_commit, and starts no failover")
def _(world: World) -> None:
    wait_until("the primary has passed", lambda: all(m["passes"] >= 2 for m in world.fairway.status()["members"]), 30)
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
    wait_until("the new check has passed twice", lambda: all(m["passes"] >= 2 for m in world.fairway.status()["members"]), 30)
    check(world.alarm("cannot_commit") != "" and "cannot-commit-over" not in world.fairway.log(), "the alarm has ended")


@story("with room again the alarm ends, and a user without the privilege is a warning")
def _(world: World) -> None:
    (world.disk / "filler").unlink()
    world.east.sql("REVOKE TEMPORARY ON DATABASE postgres FROM PUBLIC")
    text = wait_until("the warning is raised", lambda: world.alarm("incomplete_check"), 60, every=0.5)
    check("permission denied" in text, text)
    wait_until("the alarm ends", lambda: not world.alarm("cannot_commit"), 10)


@story("probes whose query waits for a lock leave no sessions behind")
def _(world: World) -> None:
    world.fairway.configure(CONFIG.replace("timeout: 10s", "interval: 1s, timeout: 500ms"))
    world.fairway.ctl("reload")
    sessions = world.east.sql("""BEGIN; LOCK pg_stat_wal_receiver; DO $$ BEGIN PERFORM pg_sleep(15); END $$;
                                 SELECT count(*) FROM pg_locks WHERE NOT granted; COMMIT""")
    check(1 <= int(next(line for line in sessions if line.isdigit())) <= 7, f"the sessions that wait: {sessions}")


tell(World)
