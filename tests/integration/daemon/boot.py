#!/usr/bin/env python3
"""A start on a machine whose addresses or data files are not as they were."""

from __future__ import annotations

import socket
import subprocess

from compat_world import enter_namespace
from latency_world import CITIES_HEAD, NAME, Steering, branches, record_at, service
from world import Fairwayd, Lab, check, equal, needs_namespaces, story, tell, wait_until
from lab import dns, mmdb

MAP = "prefix,datacenter,milliseconds\n30.0.0.0/16,sin,5\n30.0.0.0/16,nyc,90\n"
CLIENT, GERMAN = "30.0.0.0/24", "31.0.0.0/24"
GEO = "geo.gtm.example.com"
STRICT = branches(("country: DE", "fra")).replace("{when:", "{strict: true, when:")
WITH_FILES = "clients: {latency: map.csv, geoip: [where.mmdb]}\nservices:\n" + service() + service(GEO, STRICT)
DATABASE = {"31.0.0.0/16": record_at("fra", "DE")}


class World:
    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        self.lab = lab

    def with_files(self, name: str) -> Steering:
        fairway = Steering(self.lab, name, WITH_FILES, {"where.mmdb": DATABASE})
        (fairway.home / "map.csv").write_text(MAP)
        return fairway


def alarm(fairway: Fairwayd, kind: str) -> tuple[str, str]:
    found: tuple[str, str] = wait_until(f"the alarm {kind}", lambda: next(
        ((a["severity"], a["text"]) for a in fairway.status()["alarms"] if a["id"] == kind), None), 20, every=0.2)
    return found


def keep(fairway: Fairwayd, number: int, text: str) -> None:
    """Stores a configuration as one that has been served."""
    copy = fairway.state / "served" / str(number) / str(fairway.config).lstrip("/")
    copy.parent.mkdir(parents=True)
    copy.write_text(text)


def await_copy(fairway: Fairwayd, file: str) -> None:
    own = fairway.home / file
    copy = fairway.state / "served" / "data" / str(own).lstrip("/")
    wait_until(f"{file} is copied", lambda: copy.exists() and copy.read_bytes() == own.read_bytes(), 20)


@story("a DNS address that is assigned after the start is served, and a critical alarm names it until then")
def _(world: World) -> None:
    late = ("192.0.2.53", "2001:db8::53")
    fairway = Steering(world.lab, "late", "services:\n" + service())
    keep(fairway, 1, fairway.config.read_text().partition("services:")[0])
    fairway.configure(CITIES_HEAD.replace('"$dns"', '"192.0.2.53:53", "[2001:db8::53]:53"') + "services:\n" + service()).start()
    severity, text = alarm(fairway, "listen_address")
    check(severity == "critical" and all(address in text for address in late), text)
    for address in late:
        subprocess.run(["ip", "address", "add", address, "dev", "lo"], check=True)
    wait_until("the alarm is resolved", lambda: not fairway.alarms(), 20)
    equal([dns.ask((address, 53), NAME, tcp=tcp).addresses for address in late for tcp in (False, True)], [["192.0.2.1"]] * 4, "the answers")
    fairway.stop()


@story("a missing address of http.listen is a warning, and DNS is served")
def _(world: World) -> None:
    fairway = Steering(world.lab, "page", "")
    fairway.configure(CITIES_HEAD.replace('"$http"', '["$http", "192.0.2.80:9553"]') + "services:\n" + service()).start()
    severity, text = alarm(fairway, "listen_address")
    check(severity == "warning" and "192.0.2.80 of http.listen" in text, text)
    equal(fairway.site(None), "nyc", "the answer")
    fairway.stop()


@story("a port that is in use selects an older configuration only for a file that has not been served")
def _(world: World) -> None:
    for served in (False, True):
        fairway = Steering(world.lab, f"busy-{served}", "services:\n" + service())
        text = fairway.config.read_text()
        keep(fairway, 2, text.replace("%s:%d" % fairway.dns, "127.0.0.1:5353"))
        if served:
            keep(fairway, 1, text)
        with socket.create_server(fairway.dns):
            fairway.start(wait=not served)
            if served:
                equal(fairway.process.popen.wait(20), 1, "the exit status")
                fairway.process.ended_by_us = True
            else:
                check("address in use" in alarm(fairway, "configuration")[1], "the alarm has the cause")
                fairway.stop()


@story("a damaged data file is replaced by its last good copy at a reload, an upgrade and a start")
def _(world: World) -> None:
    fairway = world.with_files("damaged").start()
    (fairway.home / "map.csv").write_text(MAP.replace("sin", "sto"))
    fairway.await_site(CLIENT, "sto")
    await_copy(fairway, "map.csv")
    await_copy(fairway, "where.mmdb")
    (fairway.home / "map.csv").write_text(MAP[:-8])
    (fairway.home / "where.mmdb").unlink()
    equal(fairway.try_ctl("check-config", "--offline", fairway.config).returncode != 0, True, "check-config fails")
    for event in (fairway.reload, lambda: fairway.upgrade().wait(60), lambda: (fairway.stop(), fairway.start())):
        event()
        equal((fairway.site(CLIENT), fairway.site(GERMAN, GEO)), ("sto", "fra"), "the answers")
        equal(alarm(fairway, "data_file")[0], "warning", "the severity")
        equal(list(fairway.alarms()), ["data_file"], "the alarms")
    (fairway.home / "other.csv").write_text(MAP[:-8])
    fairway.configure(CITIES_HEAD + WITH_FILES.replace("map.csv", "other.csv")).reload(expect=1)
    fairway.configure(CITIES_HEAD + WITH_FILES).reload()
    (fairway.home / "map.csv").write_text(MAP)
    mmdb.write(fairway.home / "where.mmdb", DATABASE)
    fairway.await_site(CLIENT, "sin")
    wait_until("the alarm is resolved", lambda: not fairway.alarms(), 20)
    fairway.stop()


@story("without a copy the daemon runs without the file, which is critical if a strict branch needs it")
def _(world: World) -> None:
    for file, severity in (("map.csv", "warning"), ("where.mmdb", "critical")):
        fairway = world.with_files(f"without-{file}")
        (fairway.home / file).write_text("30.0.0.0/16,sin")
        fairway.start()
        found, text = alarm(fairway, "data_file")
        check(found == severity and f"runs without {fairway.home / file}" in text, text)
        equal((fairway.site(CLIENT) == "sin", fairway.site(GERMAN, GEO) == "fra"), (file != "map.csv", file != "where.mmdb"), "the files in use")
        fairway.stop()


@story("a restored database is used while the map is still missing")
def _(world: World) -> None:
    fairway = Steering(world.lab, "restored", WITH_FILES).start()
    equal(alarm(fairway, "data_file")[0], "critical", "the severity without both files")
    mmdb.write(fairway.home / "where.mmdb", DATABASE)
    fairway.await_site(GERMAN, "fra", GEO)
    wait_until("the alarm is a warning about the map", lambda: "where.mmdb" not in alarm(fairway, "data_file")[1], 20)
    equal(alarm(fairway, "data_file")[0], "warning", "the severity")
    fairway.stop()


@story("rows of an unknown datacenter get one warning, and the others apply")
def _(world: World) -> None:
    fairway = world.with_files("unknown")
    (fairway.home / "map.csv").write_text(MAP + "30.0.0.0/16,lhr,1\n30.1.0.0/16,lhr,1\n")
    equal(len([warning for warning in fairway.warnings() if "lhr" in warning]), 1, "warnings")
    equal(fairway.start().site(CLIENT), "sin", "the answer")
    fairway.stop()


enter_namespace()
tell(World)
