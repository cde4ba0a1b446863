#!/usr/bin/env python3
"""The output of hooks that 0.1.0 and 0.2.0 stored has no marks. Operators get it, and the unauthenticated web server never shows it.

Each scenario takes the recorded databases of a release, and adds failed hooks in the words of that release.
With OLD_FAIRWAYD, that program is the later release that appends to them.
"""

import contextlib
import json
import os
import pathlib
import sqlite3
import time
import urllib.error

from world import HEAD, Fairwayd, Lab, check, equal, needs_namespaces, story, tell, wait_until
from lab.fairwayd import program

RECORDS = pathlib.Path(__file__).resolve().parents[2] / "compat"
RELEASES = ("f21e6b5", "f05b147", "056eac3")
SHOP = "shop.gtm.example.com"
SECRET = "hunter2"
OUTPUT = f"exit status 1: password={SECRET}"
PATHS = ("/", "/timeline", "/timeline?kind=transition", f"/service/{SHOP}", "/datacenter/east", "/datacenter/west", "/status", "/v1/status", "/metrics",
         "/v1/history?limit=1000", f"/v1/explain?name={SHOP}", "/v1/what-if?lose=west", "/v1/incidents")
CONFIG = HEAD + f"""
checks:
  db: {{type: exec, command: [$database], interval: 500ms}}
services:
  {SHOP}:
    policy: {{type: active_passive, follow: primary}}
    failover: approval
    stateful: db
    hooks:
      fence: {{exec: [/bin/true]}}
      promote: {{exec: [/bin/true]}}
      rejoin: {{exec: [/bin/true]}}
    endpoints: {{east: {{addresses: [192.0.2.1]}}, west: {{addresses: [192.0.2.2]}}}}
"""
DATABASE = """#!/bin/sh
[ "$FAIRWAY_DATACENTER" = west ] && echo '{"role": "standby", "epoch": 3, "system": "s1", "lag": 0.25}'
"""


def copy_database(release: str, file: pathlib.Path) -> sqlite3.Connection:
    file.write_bytes((RECORDS / release / "state" / file.name).read_bytes())
    return sqlite3.connect(file, isolation_level=None)


def add_to_journal(db: sqlite3.Connection, now: int) -> None:
    db.execute("UPDATE entries SET at = ?", (now,))  # or they would expire
    step = json.loads(db.execute("SELECT record FROM entries WHERE what = 'switch-step'").fetchone()[0])
    reasons = [f"the {words}: {OUTPUT}" for words in ("fence hook failed", "promote hook is not known to have ended",
                                                      "prepare hook failed and was not required", "promote hook warns")]
    entries = [(0, "switch-step", json.dumps(step | {"service": SHOP, "reason": reason, "evidence": [reason]}), "") for reason in reasons]
    entries.append((2, "fence", json.dumps({"service": SHOP}), json.dumps({"ok": False, "detail": OUTPUT, "took_ms": 3})))
    db.executemany(f"INSERT INTO entries(kind, at, what, service, datacenter, who, origin, record, result)"
                   f" VALUES(?, {now}, ?, '{SHOP}', 'west', '', '', ?, ?)", entries)


def add_to_state(db: sqlite3.Connection, release: str, now: int) -> None:
    record = json.loads(db.execute("SELECT record FROM services WHERE name = ?", (SHOP,)).fetchone()[0])
    record["running"] |= {"resume": "fence", "fence_begun": True, "approved": True, "started": now, "step_since": now,
                          "failure": f"the fence hook failed: {OUTPUT}"}
    if release == "056eac3":
        record |= {"relaxed": OUTPUT, "relaxed_since": now, "preflights": [{"datacenter": "west", "ended": now, "failure": OUTPUT}]}
    db.execute("UPDATE services SET record = ? WHERE name = ?", (json.dumps(record), SHOP))


def old_daemon(lab: Lab, release: str, name: str) -> Fairwayd:
    database = lab.directory / "database"
    database.write_text(DATABASE)
    database.chmod(0o755)
    fairway = Fairwayd(lab, CONFIG, name=f"{name}-{release}", database=database)
    fairway.state.mkdir()
    now = int(time.time() * 1000)
    with contextlib.closing(copy_database(release, fairway.state / "journal.db")) as db:
        add_to_journal(db, now)
    with contextlib.closing(copy_database(release, fairway.state / "state.db")) as db:
        add_to_state(db, release, now)
    return fairway


def start(fairway: Fairwayd, *by: object) -> Fairwayd:
    """Without a primary, it would be ready only after 10 s."""
    fairway.start(wait=False, by=by)
    wait_until("it responds", lambda: fairway.http_status("/v1/status") == 200, 20)
    return fairway


def public_text(fairway: Fairwayd, path: str) -> str:
    try:
        return str(fairway.get(path))
    except urllib.error.HTTPError as error:
        return error.read().decode()


def check_hidden(fairway: Fairwayd) -> None:
    wait_until("it has probed", lambda: all(member["last"] for member in fairway.status()["members"]), 15)
    check(SECRET in fairway.control("GET", "/v1/status")[1], f"{fairway.name}: the status for operators lacks the output")
    check("fence hook failed" in fairway.get(f"/service/{SHOP}"), f"{fairway.name}: the page lacks the failure")
    history = "/v1/history?limit=1000"
    check(fairway.control("GET", history)[1].count(OUTPUT) >= 9, f"{fairway.name}: the history for operators lacks the output")
    check("the promote hook warns" in fairway.get(history), f"{fairway.name}: the public history lacks the entries")
    equal([path for path in PATHS if SECRET in public_text(fairway, path)], [], f"{fairway.name}: the pages that show the output")
    fairway.stop()


@story("the databases of an old release")
def _(lab: Lab) -> None:
    for release in RELEASES:
        check_hidden(start(old_daemon(lab, release, "direct")))


@story("a later release has appended to them, and hands over")
def _(lab: Lab) -> None:
    for release in RELEASES:
        fairway = old_daemon(lab, release, "appended")
        fairway.program = fairway.home / "fairwayd"
        fairway.program.symlink_to(os.environ.get("OLD_FAIRWAYD") or program("fairwayd"))
        start(fairway)
        fairway.ctl("drain", "--service", SHOP, "--datacenter", "west", "--force", "--reason", "a later entry")
        fairway.program.unlink()
        fairway.program.symlink_to(program("fairwayd"))
        fairway.upgrade()
        check_hidden(fairway)


@story("they are on a read-only disk")
def _(lab: Lab) -> None:
    needs_namespaces()
    mount = 'mount --bind "$0" "$0" && mount -o remount,bind,ro "$0" && exec "$@"'
    for release in RELEASES:
        for journal_mode in ("DELETE", "WAL"):
            fairway = old_daemon(lab, release, f"read-only-{journal_mode}")
            with contextlib.closing(sqlite3.connect(fairway.state / "journal.db")) as db:
                db.execute(f"PRAGMA journal_mode={journal_mode}")
            start(fairway, "unshare", "--mount", "sh", "-c", mount, fairway.state)
            check_hidden(fairway)


tell()
