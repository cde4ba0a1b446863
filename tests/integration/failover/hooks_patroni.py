#!/usr/bin/env python3
"""The hooks of packaging/runbooks/patroni on three clusters, one of them with two members, with a client that writes."""

from __future__ import annotations

import base64
import json
import os
import pathlib
import shutil
import signal
import subprocess
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from fence_scripted_agents import WORKS, ScriptedAgents
from world import check, equal, story, tell, wait_until
from lab.etcd import Etcd
from lab.failing_calls import FailingCalls
from lab.patroni import Patroni, PatroniMember
from lab.postgres import BIN, psql
from lab.runbook import Runbook, Writer, markers
from lab.world import Lab

NO_SHELL = "host=()"


class World:
    def __init__(self, lab: Lab) -> None:
        Patroni.api_login = "lab:lab"
        etcd = Etcd(lab, size=1).start()
        self.clusters = {"east": Patroni(lab, etcd, "east", 1, 30).start()}
        east = self.clusters["east"]
        self.probes = 0
        self.sql(east.members[0], "CREATE TABLE orders (id int)")
        for site, size, first in (("west", 2, 40), ("north", 1, 50)):
            self.clusters[site] = Patroni(lab, etcd, site, size, first, copies=east.members[0])
            self.clusters[site].postgres = east.postgres
            self.clusters[site].start()
        self.east, self.west, self.north = (cluster.members[0] for cluster in self.clusters.values())
        self.west2 = self.clusters["west"].members[1]
        self.hooks = Runbook(lab, "patroni", "postgres")
        self.agents = ScriptedAgents(lab)
        lines = [f"bin={east.bin} stream_port={east.postgres} curl_options=(--user lab:lab)"]
        for site, cluster in self.clusters.items():
            lines += [f"api[{site}]=http://{cluster.members[0].address}:{cluster.api} stream_host[{site}]={cluster.members[0].address}",
                      f"host[{site}]='{' '.join(member.name for member in cluster.members)}'"]
            lines += [f"data[{m.name}]={m.home}/data conninfo[{m.name}]='{m.database.conninfo()}'" for m in cluster.members]
        self.hooks.settings = "\n".join(lines)
        self.settle(self.east, self.west, self.west2, self.north)

    def sql(self, member: PatroniMember, text: str) -> list[str] | None:
        result = subprocess.run([*psql(member.database.conninfo()), "-c", text], capture_output=True, text=True, timeout=60)
        return None if result.returncode else result.stdout.splitlines()

    def writer(self, member: PatroniMember) -> Writer:
        return Writer(psql(member.database.conninfo()), "orders")

    def accepts_write(self, member: PatroniMember) -> bool:
        self.probes -= 1
        return self.sql(member, f"INSERT INTO orders VALUES ({self.probes})") is not None

    def rows(self, member: PatroniMember) -> set[int]:
        return set(map(int, self.sql(member, "SELECT id FROM orders") or []))

    def settle(self, primary: PatroniMember, *standbys: PatroniMember) -> None:
        check(self.accepts_write(primary), f"{primary.name} accepts writes")
        for member in standbys:
            wait_until(f"{member.name} has the rows of {primary.name}", lambda: self.rows(member) == self.rows(primary), 40, every=0.5)

    def has(self, member: PatroniMember, writer: Writer) -> None:
        equal(writer.acknowledged - self.rows(member), set(), f"acknowledged writes that {member.name} lacks")

    def patch(self, member: PatroniMember, **change: Any) -> None:
        url = f"http://{member.address}:{member.cluster.api}/config"
        login = {"Authorization": "Basic " + base64.b64encode(b"lab:lab").decode()}
        urllib.request.urlopen(urllib.request.Request(url, json.dumps(change).encode(), login, method="PATCH"), timeout=30).close()

    def config(self, member: PatroniMember) -> dict[str, Any]:
        member.get("/cluster")
        return member.get("/config")[1]

    def pause(self, member: PatroniMember) -> None:
        self.patch(member, pause=True)
        wait_until("the cluster is paused", lambda: member.get("/patroni")[1].get("pause"), 10, every=0.2)

    def stop_streaming(self, member: PatroniMember) -> None:
        self.patch(member, standby_cluster={"port": member.cluster.lab.free_port(self.east.address, self.west.address)})
        wait_until(f"{member.name} has stopped streaming", lambda: self.sql(member, "SELECT 1 FROM pg_stat_wal_receiver") == [], 20, every=0.3)

    def saved(self, member: PatroniMember, kind: str, row: int) -> bool:
        """Is the insertion of this row in the WAL that rejoin has saved?"""
        files = [file for directory in member.home.glob(f"data.{kind}-*") for file in directory.rglob("0" * 7 + "*")]
        return any(row.to_bytes(4, "little") in file.read_bytes() for file in files)


@story("preflight passes and changes nothing; a local cause fails it and the fence, and cuts nothing off", stop=True)
def _(w: World) -> None:
    before = w.config(w.east), w.config(w.west)
    w.hooks.run("preflight", "east", "west", more="api[north]=http://${stream_host[north]}:1")
    w.hooks.check_cut_off_forms("east", "west")
    w.hooks.run("preflight", "east", "west", says="has to be rejoined by hand", more=NO_SHELL)
    incomplete = w.hooks.home / "without-pg_basebackup"
    incomplete.mkdir()
    for name in set(os.listdir(BIN)) - {"pg_basebackup"}:
        (incomplete / name).symlink_to(f"{BIN}/{name}")
    w.hooks.run("preflight", "east", "west", 1, "pg_basebackup is missing", more=f"bin={incomplete}")
    without_jq = w.hooks.home / "without-jq"
    without_jq.mkdir()
    (without_jq / "curl").symlink_to(str(shutil.which("curl")))
    for step in ("preflight", "fence"):
        w.hooks.run(step, "east", "west", 1, "jq is missing", more=f"PATH={without_jq}")
    w.hooks.run("fence", "east", "west", 1, "jq cannot read", more="jq() { return 2; }")
    for more in ("data[west2]=/nonexistent", "replication=user=nobody", "curl_options=()"):
        w.hooks.run("preflight", "east", "west", 1, more=more)
    for more in ("curl_options=(--user lab:wrong)", "api[east]=${api[east]/http/https}", "curl() { return 127; }",
                 f"{NO_SHELL}; api[east]=${{api[east]%:*}}:1", "data[east1]=/nonexistent; api[east]=${api[east]%:*}:1"):
        w.hooks.run("fence", "east", "west", 1, more=more)
    w.hooks.ssh_fails("east1", "Host key verification failed.")
    w.hooks.run("fence", "east", "west", 1, "Host key", more="api[east]=${api[east]%:*}:1")
    w.hooks.ssh_fails("east1", "kex_exchange_identification: Connection closed by remote host")
    w.hooks.run("fence", "east", "west", 1, "closed by", more="api[east]=${api[east]%:*}:1", seconds_left=22)
    w.hooks.ssh_fails("east1", None)
    w.hooks.run("rejoin", "east", "west", 1, "not a primary", superseded=1)
    w.hooks.run("promote", "east", "west", 113, "not fenced", no_loss=1)
    equal((w.config(w.east), w.config(w.west)), before, "the configurations")
    check(not w.hooks.was_cut_off() and w.accepts_write(w.east), "east is untouched")


@story("keys of the same name elsewhere in the configuration do not hide a primary from the fence", stop=True)
def _(w: World) -> None:
    w.patch(w.east, notes={"pause": True, "standby_cluster": {"restore_command": "false"}, "fairway_token": 99})
    w.hooks.run("preflight", "east", "west")
    w.hooks.run("fence", "east", "west", more=NO_SHELL, no_loss=1, token=1)
    check(not w.accepts_write(w.east), "east is fenced")
    w.hooks.run("unfence", "east", "west", more=NO_SHELL, token=2)
    w.hooks.run("fence", "east", "west", 1, "hook number 2", more=NO_SHELL, token=1)
    w.patch(w.east, notes=None)
    w.settle(w.east, w.west, w.west2, w.north)


@story("a paused cluster refuses a planned switch; a failover's fence resumes and demotes it, and unfence undoes that", stop=True)
def _(w: World) -> None:
    w.pause(w.east)
    with w.writer(w.east) as writer:
        for step in ("preflight", "fence"):
            w.hooks.run(step, "east", "west", 1, "paused", more=NO_SHELL, no_loss=1)
        output = w.hooks.run("fence", "east", "west", more=NO_SHELL)
        check(not w.accepts_write(w.east), "east is fenced")
        equal(markers(output, "east"), ["STOPPED_PRIMARY", "DELIVERED"], f"{output}\nthe markers")
        equal(markers(w.hooks.run("fence", "east", "west"), "east"), [], "the markers for a fenced cluster")
        w.hooks.run("unfence", "east", "west", more=NO_SHELL + "; api[west]=${api[west]%:*}:1 FAIRWAY_POWERED_OFF=west")
        writer.progress()
    w.has(w.east, writer)
    w.settle(w.east, w.west, w.west2, w.north)


@story("a fence that fails after the demotion reports the stopped primary", stop=True)
def _(w: World) -> None:
    w.hooks.ssh_fails("east1", "postgres@east1: Permission denied (publickey).")
    output = w.hooks.run("fence", "east", "west", 1, "Permission denied")
    w.hooks.ssh_fails("east1", None)
    equal((markers(output, "east"), w.accepts_write(w.east)), (["STOPPED_PRIMARY"], False), f"{output}\nthe markers, and a write")
    w.hooks.run("unfence", "east", "west")
    w.settle(w.east, w.west, w.west2, w.north)


@story("a planned switch to a cluster that lacks writes is refused and rolled back", stop=True)
def _(w: World) -> None:
    w.stop_streaming(w.west)
    with w.writer(w.east) as writer:
        w.hooks.run("fence", "east", "west", no_loss=1)
        w.hooks.run("promote", "east", "west", 113, "writes could be lost", no_loss=1, seconds_left=38)
        w.hooks.run("unfence", "east", "west")
        writer.progress()
    w.patch(w.west, standby_cluster={"port": w.east.cluster.postgres})
    w.settle(w.east, w.west, w.west2, w.north)


@story("the fence of a failover refuses writes and waits up to 10 s for the remaining ones to arrive, and unfence keeps them", stop=True)
def _(w: World) -> None:
    w.patch(w.east, slots={"for_west": {"type": "physical"}})
    w.patch(w.west, standby_cluster={"primary_slot_name": "for_west"})
    w.stop_streaming(w.west)
    with w.writer(w.east) as writer, ThreadPoolExecutor() as pool:
        start = time.monotonic()
        output = w.hooks.run("fence", "east", "west", says="west has not received all WAL", seconds_left=60)
        equal(markers(output, "east"), ["STOPPED_PRIMARY"], "the markers")
        check(8 < time.monotonic() - start < 40 and not w.hooks.was_cut_off(), "the fence waits, and cuts nothing off")
        w.hooks.run("unfence", "east", "west")
        equal(w.config(w.west)["standby_cluster"].get("primary_slot_name"), "for_west", "the slot")
        writer.progress()
        fence = pool.submit(w.hooks.run, "fence", "east", "west", more=NO_SHELL)
        wait_until("the fence waits", lambda: "fairway_slot" in w.config(w.west), 30, every=0.3)
        check(not w.accepts_write(w.east), "east refuses writes")
        w.patch(w.west, standby_cluster={"port": w.east.cluster.postgres})
        fence.result()
    wait_until("west has all writes, in spite of its slot", lambda: writer.acknowledged <= w.rows(w.west), 30, every=0.5)
    check("not received" not in w.hooks.run("fence", "east", "west"), "the fence sees that")
    w.hooks.run("unfence", "east", "west")
    w.patch(w.west, standby_cluster={"primary_slot_name": None})
    w.patch(w.east, slots=None)
    w.settle(w.east, w.west, w.west2, w.north)


@story("with the REST API alone, a planned switch that is killed twice loses nothing, and both other sites follow", stop=True)
def _(w: World) -> None:
    with w.writer(w.east) as writer:
        w.hooks.interrupt("fence", "east", "west", lambda: "standby_cluster" in w.config(w.east), more=NO_SHELL, no_loss=1)
        w.hooks.run("fence", "east", "west", more=NO_SHELL, no_loss=1)
        w.hooks.interrupt("promote", "east", "west", lambda: "standby_cluster" not in w.config(w.west), more=NO_SHELL, no_loss=1)
        w.hooks.run("unfence", "east", "west", 1, "stays fenced", more=NO_SHELL)
        for step in ("promote", "rejoin") * 2:
            w.hooks.run(step, "east", "west", more=NO_SHELL, no_loss=1)
    w.has(w.west, writer)
    w.settle(w.west, w.west2, w.east, w.north)
    equal(w.config(w.north)["standby_cluster"]["host"], w.west.address, "the source of north")


@story("a switch there and back restores the whole standby_cluster section, and each slot where the primary keeps it", stop=True)
def _(w: World) -> None:
    w.patch(w.west, slots={"for_east": {"type": "physical"}, "for_north": {"type": "physical"}})
    w.patch(w.east, standby_cluster={"primary_slot_name": "for_east", "restore_command": "exit 1", "create_replica_methods": ["basebackup"]})
    w.patch(w.north, standby_cluster={"primary_slot_name": "for_north"})
    in_use = "SELECT count(*) FROM pg_replication_slots WHERE active AND slot_name LIKE 'for%'"
    wait_until("the slots are used", lambda: w.sql(w.west, in_use) == ["2"], 60, every=0.5)
    before = [w.config(member)["standby_cluster"] for member in (w.east, w.north)]
    w.hooks.run("preflight", "west", "east", says="FAIRWAY_WARNING=A switch does not move the permanent slot for_north")
    check("FAIRWAY_WARNING=The standby cluster of west has permanent slots" in w.hooks.switch_over("west", "east"), "rejoin warns of the slots")
    w.settle(w.east, w.west, w.north)
    w.hooks.switch_over("east", "west")
    equal([w.config(member)["standby_cluster"] for member in (w.east, w.north)], before, "the sections")
    wait_until("the slots are used again", lambda: w.sql(w.west, in_use) == ["2"], 60, every=0.5)
    for member in (w.east, w.north):
        w.patch(member, standby_cluster={"primary_slot_name": None, "restore_command": None})
    w.patch(w.west, slots=None)
    w.settle(w.west, w.west2, w.east, w.north)


@story("divergent WAL of every member is saved before the rewind; synchronous_mode is relaxed and restored", stop=True)
def _(w: World) -> None:
    w.north.kill()
    w.patch(w.east, synchronous_mode=True, synchronous_mode_strict=True)
    w.stop_streaming(w.east)
    w.sql(w.west, "INSERT INTO orders VALUES (1234567891)")
    w.settle(w.west, w.west2)
    w.hooks.run("fence", "west", "east")
    # The response is lost after Patroni has accepted the promotion, which is no refusal.
    w.hooks.run("promote", "west", "east", 1, "may have begun", more='curl() { command curl "$@" && [[ $* != *PATCH* ]]; }', seconds_left=60)
    w.hooks.run("promote", "west", "east", says="FAIRWAY_WARNING=")
    w.hooks.run("promote", "west", "east", says="FAIRWAY_WARNING=")
    check(w.accepts_write(w.east) and not w.accepts_write(w.west), "only east commits")
    w.hooks.run("rejoin", "west", "east", 1, "stays fenced", more=NO_SHELL)
    check(1234567891 in w.rows(w.west), "Patroni has not rewound west")
    for member in (w.east, w.west, w.west2):
        key = member.home / "data/server.key"
        key.write_text(member.name)
        os.chown(key, key.parent.stat().st_uid, -1)
        key.chmod(0o400)
    failing = FailingCalls(w.hooks.home, ["head", f"{w.west.cluster.bin}/pg_waldump"]).settings(f"{w.west2.name} *")
    output = w.hooks.run("rejoin", "west", "east", says=f"FAIRWAY_LOST_COMMITS=2 {w.west.home}/data.diverged-", more=failing)  # with that of settle()
    check(f"FAIRWAY_LOST_COMMITS=unknown {w.west2.home}/data.diverged-" in output, f"the count of a member whose programs fail:\n{output}")
    equal((w.west.home / "data.read-only/server.key").read_text(), w.west.name, "the saved key")
    check(w.saved(w.west, "diverged", 1234567891) and w.saved(w.west2, "diverged", 1234567891), "the lost write is saved")
    equal(w.sql(w.east, "SHOW synchronous_standby_names"), ["*"], "synchronous replication")
    w.settle(w.east, w.west, w.west2)
    w.patch(w.east, synchronous_mode=False)


@story("a PostgreSQL whose Patroni is stopped is fenced through the shell only, and stays fenced when Patroni starts", stop=True)
def _(w: World) -> None:
    w.pause(w.east)
    w.east.process.stop(within=30)
    for statement in ("ALTER SYSTEM SET wal_sender_timeout = '60s'", "SELECT pg_reload_conf()"):
        w.sql(w.east, statement)
    with w.writer(w.east) as writer:
        w.hooks.run("fence", "east", "west", 1, "PostgreSQL runs", more=NO_SHELL)
        writer.progress()
        receiver = int((w.sql(w.west, "SELECT pid FROM pg_stat_wal_receiver") or [])[0])
        os.kill(receiver, signal.SIGSTOP)
        start = time.monotonic()
        writer.progress()
        output = w.hooks.run("fence", "east", "west", says="pg_control.fenced")
        os.kill(receiver, signal.SIGCONT)
        equal(markers(output, "east"), ["STOPPED_PRIMARY"], "the markers")
        check(time.monotonic() - start > 9, "the fence waits for the WAL sender")
    w.east.start()
    wait_until("Patroni answers", lambda: w.config(w.east), 30, every=0.3)
    w.patch(w.east, pause=None)
    wait_until("Patroni gives up", lambda: "system ID is invalid" in w.east.process.tail(), 20, every=0.3)
    check(not w.accepts_write(w.east) and not w.hooks.was_cut_off(), "east is fenced, and was not cut off")
    w.hooks.run("unfence", "east", "west")
    w.has(w.east, writer)
    w.settle(w.east, w.west, w.west2)


@story("a cluster that returns before its power switch keeps its power, and the fence through the shell sees the last writes arrive", stop=True)
def _(w: World) -> None:
    w.pause(w.east)
    w.east.process.stop(within=30)
    w.hooks.ssh_fails("east1", "ssh: connect to host east1 port 22: No route to host")
    w.agents.reset()
    agent = w.agents.agent("a", WORKS, more=f"query=sleep 3; rm -f {w.hooks.home}/error-east1")
    with w.writer(w.east) as writer:
        output = w.hooks.run("fence", "east", "west", says="pg_control.fenced", more=f"unset -f cut_off\n{agent}")
    equal((w.agents.orders(), markers(output, "east")), ({}, ["STOPPED_PRIMARY", "DELIVERED"]), f"{output}\nthe orders and the markers")
    w.east.start()
    wait_until("Patroni answers", lambda: w.config(w.east), 30, every=0.3)
    w.patch(w.east, pause=None)
    w.hooks.run("unfence", "east", "west")
    w.has(w.east, writer)
    w.settle(w.east, w.west, w.west2)


@story("a hung PostgreSQL whose Patroni answers is killed through the shell, within the recommended timeout", stop=True)
def _(w: World) -> None:
    postmaster = w.east.postmaster()
    for pid in [postmaster, *map(int, pathlib.Path(f"/proc/{postmaster}/task/{postmaster}/children").read_text().split())]:
        os.kill(pid, signal.SIGSTOP)
    equal(markers(w.hooks.run("fence", "east", "west", says="stopped PostgreSQL", seconds_left=60), "east"), [], "the markers")
    check(not w.accepts_write(w.east) and not w.hooks.was_cut_off(), "east is fenced, and was not cut off")
    w.hooks.run("unfence", "east", "west")
    w.settle(w.east, w.west, w.west2)


@story("a hung cluster is cut off; when it boots and makes a timeline of the same number, rejoin copies it anew", stop=True)
def _(w: World) -> None:
    postmaster = w.east.postmaster()
    w.east.process.freeze()
    os.kill(postmaster, signal.SIGSTOP)
    w.hooks.run("fence", "east", "west", 1, "planned switch", more=NO_SHELL, no_loss=1)
    check(not w.hooks.was_cut_off(), "a planned switch cuts nothing off")
    w.hooks.run("fence", "east", "west", more=NO_SHELL)
    check(w.hooks.was_cut_off(), "east is cut off")
    os.kill(postmaster, signal.SIGCONT)
    w.east.kill()
    w.hooks.run("fence", "east", "west", says="check its volume", more="data[east1]=/nonexistent")
    check(w.hooks.was_cut_off(), "a machine without its data volume is cut off")
    script = w.hooks.home / "machine.sh"
    script.write_text(script.read_text().replace("/etc/patroni/", f"{w.hooks.home}/"))
    (w.hooks.home / "config.yml").write_text(f"postgresql:\n  data_dir: '{w.east.home}/data'\n")
    w.hooks.run("fence", "east", "west", 1, "correct data", more="data[east1]=/mistyped")
    w.hooks.shuts_down("east1")
    w.hooks.run("fence", "east", "west", more=w.hooks.cut_off_program())
    check(w.hooks.was_cut_off(), "the dead site is cut off")
    w.hooks.run("promote", "east", "west")
    w.hooks.run("rejoin", "east", "west", 113, superseded=1, seconds_left=32)
    w.hooks.run("rejoin", "west", "east", 113, "Patroni of east does not answer", superseded=1)
    w.hooks.ssh_fails("east1", None)
    w.east.start()
    wait_until("east is a primary again", lambda: w.sql(w.east, "INSERT INTO orders VALUES (1234567892)") is not None, 60, every=0.5)
    equal(w.east.get("/patroni")[1]["timeline"], w.west.get("/patroni")[1]["timeline"], "the timeline")
    w.hooks.run("rejoin", "west", "east", 1, "does not continue")
    w.hooks.run("rejoin", "east", "west", 1, "does not continue")
    w.hooks.interrupt("rejoin", "east", "west", (w.east.home / "data.fairway-copy.complete").exists, superseded=1)
    w.hooks.run("rejoin", "east", "west", superseded=1)
    check(w.saved(w.east, "diverged", 1234567892), "the lost write is saved")
    w.settle(w.west, w.west2, w.east)


@story("a third site that missed two switches rejoins")
def _(w: World) -> None:
    w.north.start()
    w.hooks.run("rejoin", "north", "west")
    w.settle(w.west, w.north)


@story("a rejoin that lacks WAL fails without waiting for its timeout, and its command for a new copy works")
def _(w: World) -> None:
    def has_recycled() -> bool:
        for statement in ("INSERT INTO orders VALUES (0)", "SELECT pg_switch_wal()", "CHECKPOINT"):
            w.sql(w.west, statement)
        return not (w.west.home / "data/pg_wal" / needed).exists()

    w.stop_streaming(w.north)
    needed = (w.sql(w.west, "SELECT pg_walfile_name(pg_current_wal_lsn() + 1)") or [])[0]
    w.patch(w.west, postgresql={"parameters": {"wal_keep_size": "16MB"}})
    wait_until("west has removed WAL", has_recycled, 90, every=0.3)
    w.patch(w.north, standby_cluster={"port": w.west.cluster.postgres})
    output = w.hooks.run("rejoin", "north", "west", 1, "rejoin.sh --new-copy north west", seconds_left=60)
    copy = subprocess.run(output.rpartition(": ")[2].split(), env={**os.environ, w.hooks.variable: str(w.hooks.home / "test.conf")},
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=240)
    check(copy.returncode == 0 and any(w.north.home.glob("data.replaced-*")), f"north keeps its old data: {copy.stdout}{copy.stderr}")
    w.settle(w.west, w.west2, w.north)


@story("if the leader dies during the fence of a switchover, the way out that unfence offers works")
def _(w: World) -> None:
    rows = w.rows(w.west)
    w.hooks.run("fence", "west", "north", no_loss=1)
    w.west.kill()
    w.hooks.run("promote", "west", "north", 113, "final position is unknown", no_loss=1)
    w.hooks.run("unfence", "west", "north", 1, "fairwayctl failover SERVICE --to north")
    w.hooks.run("fence", "west", "north")
    w.hooks.run("promote", "west", "north")
    check(w.accepts_write(w.north) and rows <= w.rows(w.north), "north is the primary, and has the earlier rows")
    check(not w.accepts_write(w.west2), "the other member of west accepts writes")


tell(World)
