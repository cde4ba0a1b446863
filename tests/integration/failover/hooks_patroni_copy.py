#!/usr/bin/env python3
"""What the hooks for Patroni do for rows that a switch would destroy: the copy before a rewind, and unlogged tables."""

from __future__ import annotations

import pathlib
import subprocess

from world import check, equal, story, tell, wait_until
from lab.etcd import Etcd
from lab.lost_rows import read_lost_rows, reported
from lab.patroni import Patroni, PatroniMember
from lab.postgres import psql
from lab.runbook import Runbook, Writer
from lab.world import Lab

REFUSED = 113


class World:
    """Two clusters of one member. The sites take turns as the primary."""

    def __init__(self, lab: Lab) -> None:
        etcd = Etcd(lab, size=1).start()
        east = Patroni(lab, etcd, "east", 1, 30).start()
        self.sql(east.members[0], "CREATE TABLE orders (id int)")
        west = Patroni(lab, etcd, "west", 1, 40, copies=east.members[0])
        west.postgres = east.postgres
        self.lab, self.old, self.new = lab, east.members[0], west.start().members[0]
        self.hooks = Runbook(lab, "patroni", "postgres")
        self.hooks.settings = f"bin={east.bin} stream_port={east.postgres}\n" + "\n".join(
            f"api[{site}]=http://{m.api_address} stream_host[{site}]={m.address} host[{site}]={m.name} data[{site}]={m.home}/data "
            f"conninfo[{site}]='{m.database.conninfo()}'" for site, m in (("east", self.old), ("west", self.new)))
        self.replicates(self.old, self.new)

    def sql(self, member: PatroniMember, text: str) -> list[str] | None:
        result = subprocess.run([*psql(member.database.conninfo()), "-c", text], capture_output=True, text=True, timeout=60)
        return None if result.returncode else result.stdout.splitlines()

    def rows(self, member: PatroniMember) -> set[int]:
        return set(map(int, self.sql(member, "SELECT id FROM orders") or []))

    def replicates(self, primary: PatroniMember, standby: PatroniMember) -> None:
        check(self.sql(primary, "INSERT INTO orders SELECT least(min(id), -10) - 1 FROM orders") is not None, "the primary accepts writes")
        wait_until(f"{standby.name} has the rows of {primary.name}", lambda: self.rows(standby) == self.rows(primary), 60, every=0.5)

    def run(self, step: str, status: int = 0, says: str = "", more: str = "", **variables: int) -> str:
        return self.hooks.run(step, self.old.cluster.scope, self.new.cluster.scope, status, says, more, **variables)

    def diverge(self, statement: str) -> None:
        """The old primary runs a statement after the promotion, and is then fenced."""
        self.sql(self.old, "CHECKPOINT")
        self.replicates(self.old, self.new)
        self.run("promote")
        check(self.sql(self.old, statement) is not None, statement)
        self.run("fence")

    def power_cycle(self) -> set[int]:
        """The old primary is lost, and boots as a primary after the failover. Returns the rows that it has acknowledged since."""
        self.old.kill()
        self.run("promote")
        self.old.start()
        wait_until("the old primary is writable", lambda: self.sql(self.old, "SELECT pg_is_in_recovery()") == ["f"], 60, every=0.5)
        with Writer(psql(self.old.database.conninfo()), "orders") as writer:
            return writer.acknowledged

    def swap(self) -> None:
        self.replicates(self.new, self.old)
        self.old, self.new = self.new, self.old

    def copies(self) -> set[pathlib.Path]:
        return {*self.old.home.glob("data.diverged-*/data*"), *self.old.home.glob("data.replaced-*")}

    def lost_rows(self, output: str) -> set[int]:
        return read_lost_rows(reported(output)[-1][1], "orders", (self.old.address, self.old.database.port))

    def replace(self, program: str, script: str) -> str:
        """Settings with which a script runs on the machines in place of a program."""
        directory = self.lab.directory / f"replaced-{program}"
        directory.mkdir(exist_ok=True)
        (directory / program).write_text(f"#!/bin/bash\n{script}\n")
        (directory / program).chmod(0o755)
        return f'remote=(env PATH={directory}:"$PATH" "${{remote[@]}}")'

    def discards_without_room(self) -> None:
        before = self.copies()
        full = self.replace("df", "printf 'Avail\\n500000000\\n'")
        output = self.run("rejoin", 1, "stays fenced", more=full, superseded=1)
        wait_until("the old primary has its rows", lambda: self.rows(self.old) - self.rows(self.new), 30, every=0.5)
        offer = subprocess.run(["sh", "-c", output.rpartition("run: ")[2].rpartition(" (")[0]], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=240)
        check(offer.returncode == 0, offer.stdout + offer.stderr)
        equal(self.copies(), before, "the copies")
        self.swap()


@story("rows in unlogged tables stop only a switchover, until the line that preflight offers accepts their loss")
def _(w: World) -> None:
    w.sql(w.old, "CREATE UNLOGGED TABLE carts AS SELECT 1")
    w.run("preflight", says="FAIRWAY_WARNING=A switchover from east1 would stop")
    offer = w.run("preflight", 1, "'postgres.public.carts'", no_loss=1).rpartition("with: ")[2]
    w.run("preflight", more=offer, no_loss=1)
    w.sql(w.old, "DELETE FROM carts")
    w.run("preflight", no_loss=1)


@story("rejoin refuses while the link is down and while the copy is incomplete, and then the lost row can be read from one copy", stop=True)
def _(w: World) -> None:
    w.diverge("INSERT INTO orders VALUES (-1)")
    w.run("rejoin", REFUSED, "cannot connect to the new primary yet", more=f"stream_port={w.lab.free_port(w.new.address)}")
    slow = w.replace("cp", '[[ $* == *--parents* ]] || exec /bin/cp "$@"; /bin/cp "${@:1:$# / 2}"; sleep 60')
    w.run("rejoin", REFUSED, "remain to be copied", more=slow, seconds_left=30)
    output = w.run("rejoin", says="FAIRWAY_LOST_COMMITS=1 ")
    equal((w.lost_rows(output), len(w.copies())), ({-1}, 1), "the lost rows, and the copies")
    w.swap()


@story("ANALYZE causes no copy", stop=True)
def _(w: World) -> None:
    w.diverge("ANALYZE")
    w.run("rejoin", says="FAIRWAY_LOST_COMMITS=0 ")
    equal(w.copies(), set(), "the copies")
    w.swap()


@story("without room for a copy the cluster stays fenced, and the command that the hook offers discards the rows", stop=True)
def _(w: World) -> None:
    w.diverge("INSERT INTO orders VALUES (-2)")
    w.discards_without_room()


@story("a cluster that boots as a primary gets a fresh copy, and every row that it has acknowledged can be read from the old one", stop=True)
def _(w: World) -> None:
    acknowledged = w.power_cycle()
    w.run("rejoin", REFUSED, "cannot connect", more=f"stream_port={w.lab.free_port(w.new.address)}", superseded=1)
    check(w.sql(w.old, "INSERT INTO orders VALUES (0)") is None, "the old cluster is fenced meanwhile")
    output = w.run("rejoin", superseded=1)
    check(acknowledged <= w.lost_rows(output) and len(w.copies()) == 1, output)
    w.swap()


@story("without room for a fresh copy the cluster stays fenced, and the command that the hook offers makes room")
def _(w: World) -> None:
    w.power_cycle()
    w.discards_without_room()


@story("the loss of either site during rejoin is a refusal, and the next run reports the lost row")
def _(w: World) -> None:
    w.diverge("INSERT INTO orders VALUES (-3)")
    brief_loss = f'curl() {{ [[ $* != *{w.new.api_address}/history* ]] || return 7; command curl "$@"; }}'
    w.run("rejoin", REFUSED, "/history", more=brief_loss)
    w.run("rejoin", REFUSED, "unreachable", more=w.hooks.lost_before("make_writable", f"kill -STOP {w.old.process.pid}"))
    w.old.kill()
    w.hooks.ssh_fails(w.old.name, None)
    w.old.start()
    equal(w.lost_rows(w.run("rejoin", says="FAIRWAY_LOST_COMMITS=1 ")), {-3}, "the lost rows")
    w.swap()


tell(World)
