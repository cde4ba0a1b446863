#!/usr/bin/env python3
"""What the hooks of packaging/runbooks/mysql keep for an old primary: the options of replication, and the rows that only it has.

With the argument `mysql`: MySQL instead of MariaDB.
"""

from __future__ import annotations

import os
import pathlib
import re
import shutil
import socket
import subprocess

from hooks_mysql_world import DEAD, ORACLE, REPLICA, SITES, SOURCE, World
from world import ROOT, Skip, check, equal, story, tell
from lab import pki
from lab.conda import installed
from lab.world import Lab

CHANGE = "CHANGE REPLICATION SOURCE TO" if ORACLE else "CHANGE MASTER TO"
PREFIX = SOURCE.upper()


def setup(lab: Lab) -> World:
    home = lab.directory
    pki.authority(home)
    for number, site in enumerate(SITES, 1):
        pki.certificate(home, site, address=lab.address(number))
    pki.certificate(home, "replica")
    for key in home.glob("*.key"):
        key.chmod(0o644)
    w = World(lab, lambda site: f"ssl_ca={home}/ca.pem\nssl_cert={home}/{site}.pem\nssl_key={home}/{site}.key\n")
    w.hooks.settings += "replication_options=\n"
    w.sql("east", "CREATE USER certified IDENTIFIED BY 'lab' REQUIRE X509; GRANT REPLICATION SLAVE ON *.* TO certified")
    w.settle("east", "west", "north")
    return w


def change(w: World, site: str, options: str) -> None:
    """@_ stands for MASTER_ or SOURCE_."""
    w.sql(site, f"STOP {REPLICA}; {CHANGE} {options.replace('@_', PREFIX + '_')}; START {REPLICA}")


def channel(w: World, site: str) -> dict[str, str]:
    output = subprocess.run([*w.login(site, "lab"), "-E", "-e", f"SHOW {REPLICA} STATUS"], capture_output=True, text=True, check=True, timeout=30).stdout
    found = dict(re.findall(r"^ *(\w*(?:SSL|TLS|Retry|public_key)\w*): (.*)$", output, re.M))
    further = ("SELECT HEARTBEAT_INTERVAL, COMPRESSION_ALGORITHM, PRIVILEGE_CHECKS_USER, REQUIRE_ROW_FORMAT FROM performance_schema."
               "replication_connection_configuration JOIN performance_schema.replication_applier_configuration USING (CHANNEL_NAME)")
    return {**found, "further": str(w.sql(site, further if ORACLE else "SHOW GLOBAL STATUS LIKE 'Slave_heartbeat_period'"))}


def restart_replica(w: World, site: str, **settings: object) -> None:
    w.crash(site)
    w.servers[site].start(innodb_flush_log_at_trx_commit=2, **settings)


def rebuild_settings(w: World, site: str, source: str) -> str:
    spare, primary = w.lab.directory / f"spare-{site}", w.servers[source]
    spare.mkdir(exist_ok=True)
    shutil.chown(spare, primary.home.stat().st_uid)
    return (f"spare[{site}]={spare} backup[{site}]='mariadb-backup --no-defaults' backup[{source}]='mariadb-backup --no-defaults "
            f"--datadir={primary.home} --host={primary.address} --port={primary.port} --user=lab --password=lab'\n")


def rows_by_the_manual(w: World, copy: pathlib.Path) -> set[int]:
    found = re.search(rf"<!-- tested: read-{'mysql' if ORACLE else 'mariadb'} -->\n```sh\n(.*?)```", (ROOT / "docs/mysql.md").read_text(), re.S)
    assert found, "the manual has the commands"
    path = f"{installed('mysql-server', 'mysqld')}:{installed('mysql-client', 'mysql')}:" if ORACLE else ""
    script = f"set -e; trap 'kill $! 2>/dev/null; wait' ERR TERM; PATH={path}$PATH copy={copy}\n{found[1]}wait"
    result = subprocess.run([w.hooks.home / "ssh", "reader", script], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=400)
    equal(result.returncode, 0, f"{result.stdout[-500:]}{result.stderr[-2000:]}\nthe exit status of the manual's commands")
    return set(map(int, re.findall(r"^-?\d+$", result.stdout, re.M)))


@story("the old primary gets the options of a channel without TLS, and the settings override them", stop=True)
def _(w: World) -> None:
    change(w, "west", "@_SSL = 0, @_CONNECT_RETRY = 3, @_HEARTBEAT_PERIOD = 7")
    w.settle("east", "west")
    before = channel(w, "west")
    w.hooks.run("preflight", "east", "west")
    w.hooks.switch_over("east", "west")
    equal(channel(w, "east"), before, "the channel of east")
    w.hooks.switch_over("west", "east", f"replication_options={PREFIX}_CONNECT_RETRY=1")
    equal(channel(w, "west"), {**before, "Connect_Retry": "1"}, "the channel of west")
    w.settle("east", "west", "north")


@story("preflight fails if the next channel would not be encrypted", stop=True)
def _(w: World) -> None:
    change(w, "west", "@_SSL = 1")
    w.settle("east", "west")
    w.hooks.run("preflight", "east", "west")
    w.hooks.run("preflight", "east", "west", 1, f"has {PREFIX}_SSL now, and would lose it", f"replication_options='{SOURCE}_connect_retry=1,{SOURCE}_ssl = 0'")
    w.sql("east", f"{CHANGE} {PREFIX}_HOST = '{w.servers['west'].address}', {PREFIX}_SSL = 0{', SOURCE_AUTO_POSITION = 1' * ORACLE}")
    w.hooks.run("preflight", "east", "west", 1, "from an earlier channel")
    w.sql("east", f"RESET {REPLICA} ALL")
    if not ORACLE:  # MySQL never falls back to clear text.
        restart_replica(w, "west", ssl=0)
        w.hooks.run("preflight", "east", "west", 1, "enable TLS on the server of west")
        restart_replica(w, "west")
    w.settle("east", "west")


@story("preflight fails if the next channel could not verify the certificate, or lacks a file", stop=True)
def _(w: World) -> None:
    home = w.lab.directory
    change(w, "west", f"@_SSL = 1, @_SSL_CA = '{home}/ca.pem', @_SSL_VERIFY_SERVER_CERT = 1, "
           f"@_SSL_CERT = '{home}/replica.pem', @_SSL_KEY = '{home}/replica.key'")
    w.settle("east", "west")
    w.hooks.run("preflight", "east", "west", more="replication_user=certified")
    w.hooks.run("preflight", "east", "west", 1, "VERIFY_SERVER_CERT now", f"replication_options={PREFIX}_SSL_VERIFY_SERVER_CERT=0")
    w.hooks.run("preflight", "east", "west", 1, "needs /missing.pem", f"replication_options=\"{PREFIX}_SSL_CERT='/missing.pem'\"")
    restart_replica(w, "west", ssl_cert=home / "north.pem", ssl_key=home / "north.key")
    w.hooks.run("preflight", "east", "west", 1, f"east: lab cannot log in to {w.servers['west'].address}")
    restart_replica(w, "west")
    w.settle("east", "west")


@story("TLS that was turned on since the last switch survives a switchover and a restart, and a third site keeps its own options", stop=True)
def _(w: World) -> None:
    if ORACLE:
        change(w, "west", "@_COMPRESSION_ALGORITHMS = 'zlib', @_TLS_VERSION = 'TLSv1.3', PRIVILEGE_CHECKS_USER = lab, REQUIRE_ROW_FORMAT = 1")
        w.hooks.run("preflight", "east", "west")
        w.hooks.run("preflight", "east", "west", 1, "needs the account", "replication_options=PRIVILEGE_CHECKS_USER=nobody")
    before = channel(w, "west"), channel(w, "north")
    for step in ("fence", "promote", "promote"):
        w.hooks.run(step, "east", "west", no_loss=1)
    restart_replica(w, "west")
    w.hooks.run("rejoin", "east", "west", more="replication_user=certified")
    equal((channel(w, "east"), channel(w, "north")), before, "the channels of east and north")
    w.settle("west", "east", "north")


@story("a primary that boots before its link is fenced and retried, and the manual's steps read every row that it alone has acknowledged", stop=True)
def _(w: World) -> None:
    west, east = w.servers["west"], w.servers["east"]
    more = "" if ORACLE else rebuild_settings(w, "west", "east")
    with w.writer("west", "plain") as job:
        for site in ("east", "north"):
            w.sql(site, f"STOP {REPLICA} IO_THREAD")
            job.progress()
        w.crash("west")
        w.hooks.ssh_fails("west", DEAD)
        for step in ("fence", "promote"):
            w.hooks.run(step, "west", "east")
        w.settle("east", "north")
        w.hooks.ssh_fails("west", None)
        w.start("west")
        job.progress()
        with socket.create_server((east.address, 0)) as mute:
            for port in (w.lab.free_port(east.address), mute.getsockname()[1]):
                output = w.hooks.run("rejoin", "west", "east", 113, "cannot reach", f"{more}port[east]={port}", superseded=1)
                check("FAIRWAY_LOST_COMMITS" not in output and not w.accepts_write("west"), f"west is fenced, and keeps its data:\n{output}")
    lost = job.acknowledged - w.rows("east")
    check(len(lost) >= 10, "rows from before and after the boot are lost")
    if ORACLE:
        w.hooks.run("rejoin", "west", "east", 1, "keep its data directory", superseded=1)
        west.process.stop(within=60)
        copy = west.home.rename(west.home.with_name("aside"))
    else:
        found = re.search(r"^FAIRWAY_LOST_COMMITS=(\d+) (/.*)$", w.hooks.run("rejoin", "west", "east", more=more, superseded=1), re.M)
        assert found and int(found[1]) >= len(lost), f"the hook counts {len(lost)} lost rows: {found}"
        copy = pathlib.Path(found[2])
    equal(lost - rows_by_the_manual(w, copy), set(), "acknowledged rows that neither the primary nor the copy has")
    w.settle("east", *(["north"] if ORACLE else ["north", "west"]))


@story("the loss of either site during rejoin is a refusal, unless there are lost commits to report", stop=True)
def _(w: World) -> None:
    w.sql("north", f"STOP {REPLICA}")
    w.hooks.run("rejoin", "north", "east", 113, "unreachable", w.hooks.lost_before("become_replica"))
    w.hooks.ssh_fails("north", None)
    w.hooks.run("rejoin", "north", "east", 113, "east: the machine is unreachable", w.hooks.lost_before("await_history"))
    w.hooks.ssh_fails("east", None)
    w.hooks.run("rejoin", "north", "east")
    w.settle("east", "north")
    if ORACLE:
        return
    more = rebuild_settings(w, "north", "east")
    w.sql("north", "STOP SLAVE; INSERT INTO shop.orders VALUES (-776)")
    w.hooks.run("rejoin", "north", "east", 1, "FAIRWAY_LOST_COMMITS=1", more + w.hooks.lost_before("replace_data"))
    w.hooks.ssh_fails("north", None)
    w.hooks.run("rejoin", "north", "east", says="was rebuilt", more=more)
    w.settle("east", "north")


@story("a replica that is rebuilt keeps its own options", stop=True)
def _(w: World) -> None:
    if ORACLE:
        return
    change(w, "north", "@_SSL = 1, @_CONNECT_RETRY = 2")
    before, more = channel(w, "north"), rebuild_settings(w, "north", "east")
    w.sql("north", "STOP SLAVE; INSERT INTO shop.orders VALUES (-777)")
    w.hooks.run("rejoin", "north", "east", says="was rebuilt", more=more)
    equal(channel(w, "north"), before, "the channel of north")
    w.settle("east", "north")


@story("without room for the old data, a server with errant transactions stays whole and fenced")
def _(w: World) -> None:
    if ORACLE:
        return
    if os.geteuid() != 0:
        raise Skip("needs root to mount a file system")
    more, spare = rebuild_settings(w, "west", "east"), w.lab.directory / "spare-west"
    w.sql("west", "STOP SLAVE; INSERT INTO shop.orders VALUES (-778)")
    with open(w.servers["west"].home / "ballast", "wb") as ballast:
        os.posix_fallocate(ballast.fileno(), 0, 200 << 20)
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size=200m,uid={spare.stat().st_uid}", "spare", spare], check=True)
    try:
        w.hooks.run("rejoin", "west", "east", 1, "make room there", more)
        check(-778 in w.rows("west"), "west has the row")
        check(not w.accepts_write("west") and not any(spare.glob("diverged-*")), "west is fenced, and nothing was moved")
    finally:
        subprocess.run(["umount", "--lazy", spare], check=True)


tell(setup)
