#!/usr/bin/env python3
"""L20: what ran yesterday starts today, whatever has become of its configuration, its disk and its version."""

import datetime
import json
import pathlib
import shutil
import sqlite3
import subprocess
import time

from world import Fairwayd, check, equal, needs_namespaces, story, tell, wait_until

CONFIG = """
dns: {listen: ["$dns"]}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones: {gtm.example.com: {nameservers: {ns1: [$dns_address]}}}
datacenters: {east: {region: us-east}, west: {region: us-west}}
services:
  www.gtm.example.com:
    policy: {type: active_passive, order: [east, west]}
    unchecked: true
    hooks: {promote: {exec: [/bin/true]}}
    endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}
"""
WWW = "www.gtm.example.com"
OWN_DISK = ["unshare", "--mount", "--propagation", "private", "sh", "-c"]


class World:
    def __init__(self, lab):
        self.lab = lab
        self.begun = time.time()
        self.first = Fairwayd(lab, CONFIG, name="first").start()

    def daemon(self, name, config=CONFIG):
        return Fairwayd(self.lab, config, name=name)


def alarm(fairway, id):
    """Its severity and text, or None."""
    return next(((a["severity"], a["text"]) for a in fairway.status()["alarms"] if a["id"] == id), None)


def raised(fairway, id):
    """Since when."""
    return next(datetime.datetime.fromisoformat(a["since"].rstrip("Z")) for a in fairway.status()["alarms"] if a["id"] == id)


def kept(fairway, number=1):
    """The copy of its configuration file."""
    return fairway.state / "served" / str(number) / str(fairway.config).lstrip("/")


def keep(fairway, text, number=1):
    """As fairwayd does with a configuration that was served for a minute."""
    copy = kept(fairway, number)
    copy.parent.mkdir(parents=True)
    copy.write_text(text)


@story("a typo: the alarm comes with the refused reload; after a crash the last good configuration is served, until the file is mended", stop=True)
def _(world):
    fairway = world.daemon("typo").start()
    good = fairway.config.read_text()
    keep(fairway, good)
    fairway.configure(CONFIG + "nonsense: true\n")
    fairway.reload(expect=1)
    severity, text = wait_until("the alarm", lambda: alarm(fairway, "configuration"), 10)
    equal(severity, "warning", "severity")
    check(str(fairway.config) in text and "nonsense" in text, f"it names the file and its error: {text}")
    time.sleep(1)
    again = datetime.datetime.now(datetime.UTC).replace(tzinfo=None)
    fairway.reload(expect=1)
    check(raised(fairway, "configuration") < again, "another refusal begins no other alarm")
    fairway.kill()
    fairway.start()
    equal(fairway.addresses(WWW), ["192.0.2.1"], "www")
    severity, text = alarm(fairway, "configuration")
    check(severity == "critical" and "nonsense" in text and "no switch starts automatically" in text, text)
    equal(fairway.ctl("failover", WWW, "--to", "west") and fairway.addresses(WWW), ["192.0.2.2"], "a person's switch")
    fairway.configure(CONFIG.replace("192.0.2.2", "192.0.2.3"))
    fairway.reload()
    wait_until("what was mended is served", lambda: fairway.addresses(WWW) == ["192.0.2.3"], 10)
    equal(alarm(fairway, "configuration"), None, "the alarm")


@story("without one that was served a configuration with errors is refused as ever")
def _(world):
    fairway = world.daemon("never", CONFIG + "nonsense: true\n")
    fairway.start(wait=False)
    fairway.process.ended_by_us = True
    equal(fairway.process.popen.wait(20), 2, "status")


@story("a hook that cannot be run keeps nothing from starting, and a critical alarm names its line")
def _(world):
    fairway = world.daemon("hookless", CONFIG.replace("/bin/true", "/nowhere/promote.sh")).start()
    severity, text = alarm(fairway, "configuration")
    equal(severity, "critical", "severity")
    check(f"{fairway.config}:" in text and "/nowhere/promote.sh" in text, f"it names the line and the program: {text}")
    equal(fairway.addresses(WWW), ["192.0.2.1"], "the answer")
    fairway.stop()


@story("a zone whose key file is gone: the others are answered, and it is, too, without signatures, until the file is back")
def _(world):
    signed = CONFIG.replace("[$dns_address]}}}", "[$dns_address]}, dnssec: {key: gtm.key}}, other.test: {nameservers: {ns1: [$dns_address]}}}")
    fairway = world.daemon("keyless", signed)
    key = fairway.home / "gtm.key"
    fairway.ctl("key", "new", "gtm.example.com", "--file", key)
    fairway.start()
    signatures = lambda: sum(r.kind == "RRSIG" for r in fairway.ask(WWW, do=True).answers)
    equal(signatures(), 1, "signatures")
    fairway.stop()
    key.rename(key.with_suffix(".away"))
    fairway.start()
    equal((fairway.addresses(WWW), signatures()), (["192.0.2.1"], 0), "www without its key")
    equal(fairway.addresses("ns1.other.test"), [fairway.dns[0]], "the other zone")
    severity, text = alarm(fairway, "configuration")
    check(severity == "critical" and str(key) in text and "fairwayctl reload" in text, text)
    fairway.reload(expect=1)
    equal(fairway.addresses(WWW), ["192.0.2.1"], "www after a refused reload")
    key.with_suffix(".away").rename(key)
    fairway.reload()
    equal(signatures(), 1, "signatures with the key")
    equal(alarm(fairway, "configuration"), None, "the alarm")


@story("three crashes within a minute go back one configuration, and an orderly end forgets them")
def _(world):
    fairway = world.daemon("crashes")
    keep(fairway, fairway.config.read_text().replace("192.0.2.1]", "192.0.2.9]"))
    for _ in range(3):
        fairway.start()
        equal(fairway.addresses(WWW), ["192.0.2.1"], "www")
        fairway.kill()
    fairway.start()
    equal(fairway.addresses(WWW), ["192.0.2.9"], "www as it was before")
    check("3 times" in alarm(fairway, "configuration")[1], "the alarm says why")
    fairway.stop()
    fairway.start()
    equal(fairway.addresses(WWW), ["192.0.2.1"], "www after an orderly restart")


def start_on(fairway, prepare):
    """Starts it where its state lies in a file system of its own, after `prepare` ($0: the state directory)."""
    fairway.start(by=[*OWN_DISK, f'mkdir -p "$0" && mount -t tmpfs -o size=4m tmpfs "$0" && cp -r "$1"/. "$0" && {prepare} && shift && exec "$@"',
                      fairway.state, fairway.home / "saved"])


@story("a disk that is full or read-only: it starts, knows what it knew, answers, and says so")
def _(world):
    needs_namespaces()
    for name, prepare, cure in (("full", '{ dd if=/dev/zero of="$0/ballast" bs=4k 2>/dev/null || true; }', ["rm", "ballast"]),
                                ("readonly", 'mount -o remount,ro "$0"', ["mount", "-o", "remount,rw", "."])):
        fairway = world.daemon(name).start()
        fairway.ctl("drain", "--service", WWW, "--datacenter", "east", "--reason", "before")
        fairway.stop()
        shutil.copytree(fairway.state, fairway.home / "saved")
        start_on(fairway, prepare)
        equal(fairway.addresses(WWW), ["192.0.2.2"], f"{name}: www, whose east is drained")
        severity, text = wait_until(f"{name}: the alarm", lambda: alarm(fairway, "store"), 20)
        equal(severity, "critical", "severity")
        subprocess.run(["nsenter", "-t", str(fairway.process.pid), "-m", "sh", "-c", 'cd "$0" && exec "$@"', fairway.state, *cure], check=True, timeout=20)
        wait_until(f"{name}: it recovers by itself", lambda: "store" not in fairway.alarms(), 30)
        fairway.ctl("drain", "--service", WWW, "--datacenter", "east", "--reason", "after")


@story("on a slow disk, failover returns only when the new answer is served")
def _(world):
    syncs = "fsync,fdatasync"
    # fairwayctl polls every 300 ms, which is after the end of the hook and before that of the following write.
    fairway = world.daemon("slow", CONFIG.replace("/bin/true", "/bin/sleep, '0.2'")).start()
    fairway.stop()
    fairway.start(by=["strace", "-Dfqq", "-o/dev/null", f"--trace={syncs}", f"--inject={syncs}:delay_enter=200ms"])
    for site, address in (("west", "192.0.2.2"), ("east", "192.0.2.1")) * 2:
        fairway.ctl("failover", WWW, "--to", site)
        equal(fairway.addresses(WWW), [address], f"www after the failover to {site}")
    fairway.kill()  # LeakSanitizer cannot check a traced process.


@story("what a newer version wrote costs what is not known, and nothing else; an upgrade finds it again", stop=True)
def _(world):
    fairway = world.daemon("back").start()
    fairway.ctl("failover", WWW, "--to", "west")
    fairway.ctl("drain", "--service", WWW, "--datacenter", "east", "--reason", "known")
    fairway.stop()
    db = sqlite3.connect(fairway.state / "state.db")
    record = json.loads(db.execute("SELECT record FROM services").fetchone()[0])
    record["answer"], record["last_good"] = {"a form": "of tomorrow"}, ["west"]
    db.execute("UPDATE services SET record=?", (json.dumps(record),))
    override = json.loads(db.execute("SELECT record FROM overrides").fetchone()[0])
    db.execute("INSERT INTO overrides(id, record) VALUES('o9', ?)", (json.dumps({**override, "id": "o9", "kind": "quarantine"}),))
    db.execute("ALTER TABLE services ADD COLUMN more TEXT")
    db.execute("PRAGMA user_version=7")
    db.commit()
    db.close()
    fairway.start()
    equal(fairway.addresses(WWW), ["192.0.2.2"], "www stays where it was moved")
    equal([o["reason"] for o in fairway.status()["overrides"]], ["known"], "overrides")
    check("msg=state-set-aside" in fairway.log() and "o9" in fairway.log(), "the log names what is not known")
    for _ in range(2):  # the second start finds it only in the table `aside`
        severity, text = alarm(fairway, "state_set_aside")
        check(severity == "critical" and "o9" in text and "o9" in fairway.ctl("status"), text)
        fairway.try_ctl("undrain", "--service", WWW, "--datacenter", "east")
        fairway.stop()
        fairway.start()
    fairway.stop()
    db = sqlite3.connect(fairway.state / "state.db")
    aside = dict(db.execute("SELECT key, record FROM aside").fetchall())
    equal(json.loads(aside["o9"])["kind"], "quarantine", "what was not known")
    equal(db.execute("PRAGMA user_version").fetchone()[0], 7, "the newer version's number")
    # The newer version is back, which knows the word: played with one that this version knows.
    db.execute("UPDATE aside SET record=replace(record, 'quarantine', 'drain') WHERE key='o9'")
    db.commit()
    db.close()
    fairway.start()
    equal([o["id"] for o in fairway.status()["overrides"]], ["o9"], "overrides after the upgrade")
    equal(alarm(fairway, "state_set_aside"), None, "the alarm after the upgrade")


@story("state.db copied alone from a running daemon has the newest decision")
def _(world):
    fairway = world.first
    fairway.ctl("drain", "--service", WWW, "--datacenter", "east", "--reason", "copied")
    copy = world.daemon("copy")
    copy.state.mkdir()

    def whole():
        shutil.copy(fairway.state / "state.db", copy.state / "state.db")
        with sqlite3.connect(copy.state / "state.db") as db:
            return db.execute("SELECT count(*) FROM overrides").fetchone()[0] == 1
    wait_until("a copy has it", whole, 10)
    for companion in copy.state.glob("state.db-*"):
        companion.unlink()
    copy.start()
    equal(copy.addresses(WWW), ["192.0.2.2"], "www of the new machine")


@story("after a minute a configuration is kept, for its owner alone, without what is secret in files of its own", stop=True)
def _(world):
    fairway = world.first
    copy = kept(fairway)
    wait_until("it is kept", copy.exists, 75)
    check(copy.stat().st_mtime - world.begun > 59, "not before it has proved good")
    equal(copy.read_text(), fairway.config.read_text(), "the copy")
    equal(copy.stat().st_mode & 0o777, 0o600, "its mode")
    equal([p for p in pathlib.Path(fairway.state / "served" / "1").rglob("*") if p.is_file()], [copy], "files")


tell(World)
