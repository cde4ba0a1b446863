#!/usr/bin/env python3
"""The hooks of packaging/runbooks/mysql on three servers, with a client that writes. With the argument `mysql`: MySQL instead of MariaDB."""

from __future__ import annotations

import re
import shutil
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from hooks_mysql_world import ACKNOWLEDGE, DEAD, ORACLE, REPLICA, SEMI, SOURCE, World
from world import check, equal, story, tell, wait_until
from lab.failing_calls import FailingCalls
from lab.runbook import markers


@story("preflight passes, changes nothing, and ignores a third site that is down", stop=True)
def _(w: World) -> None:
    w.hooks.ssh_fails("north", DEAD)
    output = w.hooks.run("preflight", "east", "west")
    w.hooks.ssh_fails("north", None)
    check(ORACLE or (re.search("^FAIRWAY_WARNING=.*can write on a replica.*app@%", output, re.M) and "plain@" not in output),
          f"the accounts that a fence locks: {output}")
    check(f"FAIRWAY_PROMOTES={w.servers['west'].address}:{w.servers['west'].port}\n" in output, f"the target: {output}")
    w.hooks.check_cut_off_forms("east", "west")
    w.hooks.check_commands("east", "west", "start")
    equal(w.stored("east") + w.stored("west"), "", "stored state")
    w.hooks.run("preflight", "east", "west", 1, "cannot log in", more="replication_password=wrong")


@story("preflight names the settings with which a power failure loses commits")
def _(w: World) -> None:
    w.sql("east", "SET GLOBAL sync_binlog = 1, GLOBAL innodb_flush_log_at_trx_commit = 1")
    for log, engine, named in ((1, 1, ""), (0, 1, "sync_binlog"), (1, 2, "innodb_flush_log_at_trx_commit"),
                               (0, 2, "sync_binlog and innodb_flush_log_at_trx_commit")):
        w.sql("west", f"SET GLOBAL sync_binlog = {log}, GLOBAL innodb_flush_log_at_trx_commit = {engine}")
        output = w.hooks.run("preflight", "east", "west")
        equal(re.findall(r"^FAIRWAY_WARNING=After a power failure, (\w+) .* Set (.*) to 1\.$", output, re.M), [("west", named)] if named else [], "warnings")
    w.sql("east", "SET GLOBAL sync_binlog = 0, GLOBAL innodb_flush_log_at_trx_commit = 2")


@story("preflight fails for filters that are not declared, a failed applier, and a machine that is not the primary's", stop=True)
def _(w: World) -> None:
    def set_filter(tables: str) -> None:
        change = (f"CHANGE REPLICATION FILTER REPLICATE_WILD_IGNORE_TABLE = ({tables and repr(tables)})" if ORACLE
                  else f"SET GLOBAL replicate_wild_ignore_table = '{tables}'")
        w.sql("west", f"STOP {REPLICA}; {change}; START {REPLICA}")

    set_filter("scratch.%")
    declared = "filters[west]='replicate_wild_ignore_table=scratch.%'"
    w.hooks.run("preflight", "east", "west", 1, declared)
    w.hooks.run("preflight", "east", "west", 1, "different replication filters", more="filters[west]=replicate_do_db=shop")
    w.hooks.run("preflight", "east", "west", more=declared)
    set_filter("")
    w.hooks.run("preflight", "north", "west", 1, "not the primary")
    w.hooks.run("preflight", "east", "west", 1, "different servers", more="address[west]=${address[north]}")

    unlogged = "SET sql_log_bin = 0; " + ("SET GLOBAL super_read_only = OFF; " if ORACLE else "")
    w.sql("west", f"{unlogged}INSERT INTO shop.orders VALUES (-999999)")
    w.sql("east", "INSERT INTO shop.orders VALUES (-999999)")
    wait_until("the applier fails", lambda: "1062" in str(w.sql("west", f"SHOW {REPLICA} STATUS")), 20, every=0.3)
    w.hooks.run("preflight", "east", "west", 1, "does not apply")
    w.sql("west", f"{unlogged}DELETE FROM shop.orders WHERE id = -999999; START {REPLICA}")
    w.settle("east", "west", "north")


@story("a failed program does not mean that replication has no filters, or is asynchronous", stop=True)
def _(w: World) -> None:
    calls = FailingCalls(w.hooks.home, ["awk", "timeout"])
    w.hooks.run("preflight", "east", "west", 1, "cannot read the replication filters", more=calls.settings("east awk filters:*"))
    w.hooks.run("promote", "east", "west", 1, "semi-synchronous", more=calls.settings("west * semi_variable:*"), no_loss=1)


@story("a local cause fails the fence and cuts nothing off")
def _(w: World) -> None:
    for more in ('client[east]+=x', "data[east]=/nonexistent", "server[east]=/nonexistent", "remote=(/nonexistent)", "client[east]=/nonexistent",
                 'server[east]=${server[west]}', 'client[east]=${client[west]}'):
        w.hooks.run("fence", "east", "west", 1, more=more)
    address = w.servers["east"].address
    closed = w.lab.free_port(address)
    w.hooks.run("fence", "east", "west", 1, "Connection refused", more=f"remote=(ssh -q -F none -p {closed}) host[east]={address}", seconds_left=22)
    w.hooks.run("fence", "east", "west", 1, "standard input", more=f"remote=(bash -c '{w.hooks.home}/ssh \"$@\" </dev/null' -)")
    w.hooks.ssh_fails("east", "Host key verification failed.")
    w.hooks.run("fence", "east", "west", 1, "Host key")
    w.hooks.ssh_fails("east", DEAD)
    w.hooks.run("fence", "east", "west", 1, "planned switch", no_loss=1)
    w.hooks.ssh_fails("east", None)
    check(not w.hooks.was_cut_off() and w.accepts_write("east"), "east is untouched")


@story("rejoin with swapped arguments, and promote without a fence, harm nothing")
def _(w: World) -> None:
    w.hooks.run("rejoin", "east", "west", 1, "not a primary", superseded=1)
    w.hooks.run("promote", "east", "west", 113, "not fenced", no_loss=1)
    w.settle("east", "west", "north")


@story("the fence stops privileged accounts too, holds after a restart, and unfence lifts it", stop=True)
def _(w: World) -> None:
    users = ("app", "indirect", "caller", "plain")
    with w.writer("east") as writer:
        w.hooks.interrupt("fence", "east", "west", lambda: "role=fenced" in w.stored("east"))
        w.hooks.run("fence", "east", "west", token=5)
        equal([user for user in users if w.accepts_write("east", user)], [], "accounts that write through the fence")
        w.crash("east")
        w.start("east")
        equal([user for user in users if w.accepts_write("east", user)], [], "accounts that write after a restart")
        w.hooks.run("unfence", "east", "west", 1, "number 4 does nothing", token=4)
        w.hooks.ssh_fails("west", DEAD)
        w.hooks.run("unfence", "east", "west", 1, "stays fenced")
        w.hooks.run("unfence", "east", "west", more="FAIRWAY_POWERED_OFF=west")
        w.hooks.ssh_fails("west", None)
        writer.progress()
    equal([user for user in users if not w.accepts_write("east", user)], [], "accounts that cannot write")
    w.hooks.run("unfence", "east", "west")
    w.has("east", writer)


@story("unfence uses all of its time to start the server", stop=True)
def _(w: World) -> None:
    w.hooks.run("fence", "east", "west")
    w.crash("east")
    w.hooks.run("unfence", "east", "west", more='start[east]="sleep 2; ${start[east]}"', seconds_left=22)
    w.settle("east", "west", "north")


@story("the fence of a failover refuses writes and waits up to 10 s for the remaining ones to arrive, and unfence keeps them", stop=True)
def _(w: World) -> None:
    east = w.servers["east"]

    def connect_west_to(port: int) -> None:
        w.sql("west", f"STOP {REPLICA}; CHANGE {'REPLICATION SOURCE' if ORACLE else 'MASTER'} TO {SOURCE}_port = {port}; START {REPLICA}")

    def fence(*expected: str, **variables: int) -> bool:
        """Whether it has waited in vain."""
        start = time.monotonic()
        output = w.hooks.run("fence", "east", "west", 0, "", "", **variables)
        check(time.monotonic() - start < 40 and not w.hooks.was_cut_off(), f"the fence ends in time, and cuts nothing off: {output}")
        equal(markers(output, "east"), list(expected), f"{output}\nthe markers")
        in_vain = "may not have received" in output
        check(not in_vain or time.monotonic() - start > 8, f"the fence uses its time: {output}")
        return in_vain

    connect_west_to(w.lab.free_port(east.address))
    with w.writer("east") as writer:
        check(fence("STOPPED_PRIMARY"), "west keeps trying to connect")
        check(not fence(no_loss=1), "a switchover waits in promote")
        w.crash("east")
        check(not fence(), "east is dead")
        w.hooks.run("unfence", "east", "west")
        writer.progress()
    w.has("east", writer)
    connect_west_to(east.port)
    w.settle("east", "west")

    w.sql("west", f"STOP {REPLICA} SQL_THREAD")
    w.signal("west", signal.SIGSTOP)
    with w.writer("east"), ThreadPoolExecutor() as pool:
        running = pool.submit(fence, "STOPPED_PRIMARY", "DELIVERED")
        wait_until("east refuses writes", lambda: not w.accepts_write("east", "plain"), 20, every=0.3)
        time.sleep(2)
        waits = not running.done()
        w.signal("west", signal.SIGCONT)
        check(waits and not running.result(), "the fence waits until the relay log has everything")
    check(not fence(), "east is fenced already")
    w.hooks.run("unfence", "east", "west")
    loses_connection = f'unset -f cut_off; drop() {{ {w.hooks.home}/ssh "$@" | sed "/is read-only/,\\$d"; }}; remote=(drop)'
    output = w.hooks.run("fence", "east", "west", 1, more=loses_connection)
    equal((markers(output, "east"), w.accepts_write("east", "plain")), (["STOPPED_PRIMARY"], False), f"{output}\na fence that fails at its end")
    w.hooks.run("unfence", "east", "west")
    w.settle("east", "west")


@story("a planned switch to a replica that lacks writes is refused and rolled back", stop=True)
def _(w: World) -> None:
    w.sql("west", f"STOP {REPLICA} IO_THREAD")
    with w.writer("east") as writer:
        w.hooks.run("preflight", "east", "west", 1, "does not replicate", no_loss=1)
        w.hooks.run("fence", "east", "west", no_loss=1)
        w.hooks.run("promote", "east", "west", 113, "lacks transactions", no_loss=1, seconds_left=35)
        w.hooks.run("unfence", "east", "west")
        writer.progress()
    w.settle("east", "west", "north")


@story("a planned switch that is killed twice loses nothing, and both other sites follow", stop=True)
def _(w: World) -> None:
    with w.writer("east", "plain") as writer:
        w.hooks.interrupt("fence", "east", "west", lambda: "role=fenced" in w.stored("east"), no_loss=1)
        w.hooks.run("fence", "east", "west", no_loss=1)
        w.hooks.interrupt("promote", "east", "west", lambda: "role=promoting" in w.stored("west"), no_loss=1)
        w.hooks.run("unfence", "east", "west", 1, "stays fenced")
        for step in ("promote", "rejoin") * 2:
            w.hooks.run(step, "east", "west", no_loss=1)
    w.has("west", writer)
    check(w.accepts_write("west") and not w.accepts_write("east", "plain"), "only west accepts writes")
    w.settle("west", "east", "north")


@story("after a power loss the relay log is applied, a replica that is ahead is used, and the old primary rejoins", stop=True)
def _(w: World) -> None:
    w.sql("east", f"STOP {REPLICA} SQL_THREAD")
    with w.writer("west") as writer:
        writer.progress()
        w.sql("east", f"STOP {REPLICA} IO_THREAD")
        writer.progress()
    w.settle("west", "north")
    w.crash("west")
    home = w.servers["west"].home
    (w.lab.directory / "own.cnf").write_text(f"[mysqld]\ndatadir={home}\n")
    w.hooks.run("fence", "west", "east", 1, "correct data[west]", more="data[west]=/mistyped server[west]=${server[west]/west.cnf/own.cnf}")
    unmounted = home.rename(home.with_name("unmounted"))
    w.hooks.run("fence", "west", "east", 1, "planned switch", no_loss=1)
    w.hooks.run("fence", "west", "east", says="check its volume")
    check(w.hooks.was_cut_off(), "a machine without its data volume is cut off")
    unmounted.rename(home)
    w.hooks.shuts_down("west")
    w.hooks.run("fence", "west", "east", more=w.hooks.cut_off_program())
    check(w.hooks.was_cut_off(), "west is cut off")
    with w.session("north", "lab", "FLUSH TABLES WITH READ LOCK"):  # as a dump does
        w.hooks.run("promote", "west", "east", says="north replicates from east")
    w.has("east", writer)
    w.settle("east", "north")
    w.hooks.run("rejoin", "west", "east", 113, seconds_left=32)
    w.hooks.run("rejoin", "east", "west", 113, "unreachable", superseded=1)
    w.hooks.ssh_fails("west", None)
    w.hooks.run("rejoin", "east", "west", 113, "does not run", superseded=1)
    w.start("west")
    w.hooks.run("rejoin", "east", "west", 1, "does not continue")
    w.hooks.interrupt("rejoin", "west", "east", lambda: "role=replica" in w.stored("west"))
    w.hooks.run("rejoin", "west", "east")
    w.settle("east", "west", "north")


@story("a commit that waits for a replica is not acknowledged by the fence; semi-synchronous replication is relaxed and restored", stop=True)
def _(w: World) -> None:
    w.sql("north", f"STOP {REPLICA}")
    w.hooks.ssh_fails("north", DEAD)
    w.sql("west", f"SET GLOBAL {ACKNOWLEDGE} = ON; STOP {REPLICA}; START {REPLICA}")
    w.sql("east", f"SET GLOBAL {SEMI} = ON")
    with w.writer("east") as writer:
        w.signal("west", signal.SIGSTOP)
        wait_until("a commit waits", lambda: "semi-sync" in str(w.sql("east", "SHOW PROCESSLIST")).lower(), 10, every=0.2)
        acknowledged = set(writer.acknowledged)
        output = w.hooks.run("fence", "east", "west")
        equal(writer.acknowledged, acknowledged, "acknowledged writes")
        w.signal("west", signal.SIGCONT)
    check(not w.hooks.was_cut_off(), "nothing is cut off")
    if "east is stopped" in output:
        w.await_end("east")
    w.sql("west", f"SET GLOBAL {SEMI} = ON")  # as with the same option file on all servers
    w.hooks.run("promote", "east", "west", says="FAIRWAY_WARNING=")
    w.hooks.run("promote", "east", "west", says="FAIRWAY_WARNING=")
    w.has("west", writer)
    check(w.accepts_write("west"), "west commits")
    w.hooks.run("rejoin", "east", "west", superseded=1)
    equal(w.sql("west", f"SELECT @@{SEMI} + 0") + w.sql("east", f"SELECT @@{ACKNOWLEDGE} + 0"), ["1", "1"], "semi-synchronous replication")
    w.hooks.ssh_fails("north", None)
    w.hooks.run("rejoin", "north", "west")
    w.settle("west", "east", "north")


@story("a hung primary is killed and starts fenced; a third site keeps commits semi-synchronous", stop=True)
def _(w: World) -> None:
    w.signal("west", signal.SIGSTOP)
    equal(markers(w.hooks.run("fence", "west", "east", says="stopped"), "west"), [], "the markers")
    w.await_end("west")
    check("FAIRWAY_WARNING" not in w.hooks.run("promote", "west", "east"), "nothing is relaxed")
    equal(w.sql("east", f"SELECT @@{SEMI} + 0"), ["1"], "semi-synchronous replication")
    w.start("west")
    check(not w.accepts_write("west") and not w.hooks.was_cut_off(), "west is fenced, and was not cut off")
    output = w.hooks.run("rejoin", "west", "east")
    w.settle("east", "west", "north")
    check(ORACLE or re.search("^FAIRWAY_WARNING=.*unlocked.*caller@%", output, re.M), f"the unlocked accounts: {output}")
    subprocess.run([*w.login("west", "app"), "-e", "SELECT COUNT(*) FROM shop.orders"], check=True, capture_output=True, timeout=30)


@story("promote ends a session whose lock blocks the applier, in a switchover and in a failover", stop=True)
def _(w: World) -> None:
    for old, new, variables in (("east", "west", {"no_loss": 1}), ("west", "east", {})):
        with subprocess.Popen([*w.login(new, "plain"), "-NB", "--unbuffered"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as report:
            assert report.stdin and report.stdout
            print("BEGIN; SELECT COUNT(*) FROM shop.orders;", file=report.stdin, flush=True)
            report.stdout.readline()
            w.sql(old, f"ALTER TABLE shop.orders COMMENT = '{old}'")
            wait_until("the applier is blocked", lambda: "metadata lock" in str(w.sql(new, "SHOW PROCESSLIST")), 20, every=0.3)
            w.hooks.run("fence", old, new, **variables)
            if not variables:
                w.hooks.ssh_fails(old, DEAD)
            w.hooks.run("promote", old, new, **variables)
            w.hooks.ssh_fails(old, None)
        w.hooks.run("rejoin", old, new)
        w.settle(new, old, "north")


@story("promote ends a session whose row locks block the applier, in a switchover and in a failover", stop=True)
def _(w: World) -> None:
    for old, new, variables in (("east", "west", {"no_loss": 1}), ("west", "east", {})):
        with w.session(new, "plain", "BEGIN; SELECT COUNT(*) INTO @n FROM shop.orders LOCK IN SHARE MODE"):
            w.settle(old, "north")
            check(w.rows(new) != w.rows(old), "the applier is blocked")
            w.hooks.run("fence", old, new, **variables)
            if not variables:
                w.hooks.ssh_fails(old, DEAD)
            w.hooks.run("promote", old, new, **variables)
            w.hooks.ssh_fails(old, None)
        w.hooks.run("rejoin", old, new)
        w.settle(new, old, "north")


@story("promote warns against a restart if the relay log is not applied", stop=True)
def _(w: World) -> None:
    w.sql("west", f"SET sql_log_bin = 0; SET GLOBAL {'super_' * ORACLE}read_only = OFF; INSERT INTO shop.orders VALUES (-555)")
    w.sql("east", "INSERT INTO shop.orders VALUES (-555)")
    w.settle("east", "north")
    wait_until("the applier fails", lambda: "Duplicate" in str(w.sql("west", f"SHOW {REPLICA} STATUS")) or ORACLE, 20, every=0.3)
    w.hooks.run("promote", "east", "west", 113, "a restart may discard the relay log", seconds_left=35)
    w.sql("west", f"SET sql_log_bin = 0; DELETE FROM shop.orders WHERE id = -555; SET GLOBAL {'super_' * ORACLE}read_only = ON; START {REPLICA}")
    w.settle("east", "west", "north")


@story("unfence and promote end a dump that has the global read lock; a repeated promote ends no session", stop=True)
def _(w: World) -> None:
    w.hooks.run("fence", "east", "west")
    with w.session("east", "lab", "FLUSH LOCAL TABLES WITH READ LOCK"):
        w.hooks.run("unfence", "east", "west")
    w.settle("east", "west", "north")
    with w.session("west", "lab", "FLUSH LOCAL TABLES WITH READ LOCK"):
        w.hooks.run("fence", "east", "west")
        w.hooks.run("promote", "east", "west")
        check(w.accepts_write("west"), "west commits")
    with w.session("west", "plain", "DO 0") as number:
        w.hooks.run("promote", "east", "west")
        check(number in w.sql("west", "SELECT ID FROM information_schema.PROCESSLIST"), "the application keeps its session")
    equal(w.sql("west", "SELECT @@event_scheduler"), ["ON" if ORACLE else "OFF"], "the default of the event scheduler")
    w.hooks.run("rejoin", "east", "west")
    w.settle("west", "east", "north")


@story("promote starts a configured event scheduler that restore-replica has turned off", stop=True)
def _(w: World) -> None:
    file = w.lab.directory / "east.cnf"
    file.write_text(file.read_text().replace("!include", "event_scheduler=ON\n!include"))
    (w.servers["east"].home / "fairway.cnf").write_text("[mysqld]\nread_only = ON\nevent_scheduler = OFF\n")
    w.sql("east", "SET GLOBAL event_scheduler = OFF")
    w.hooks.switch_over("west", "east")
    equal([w.sql(site, "SELECT @@event_scheduler") for site in ("east", "west")], [["ON"], ["OFF"]], "the event schedulers of east and west")
    w.settle("east", "west", "north")


@story("a server with errant transactions stays fenced and keeps them")
def _(w: World) -> None:
    w.sql("east", f"SET GLOBAL {SEMI} = OFF")
    w.hooks.run("promote", "east", "west")
    check(w.accepts_write("east"), "east, which nobody fenced, accepts a write")
    errant = w.probes
    w.settle("west", "north")
    w.hooks.run("rejoin", "east", "west", 1, "does not continue")
    w.hooks.run("rejoin", "east", "west", 1, "errant", superseded=1)
    check(errant in w.rows("east") and not w.accepts_write("east"), "east is fenced and has the row")


@story("a server that is restored from mariadb-backup accepts no write and starts at the backup's position, or rejoin refuses")
def _(w: World) -> None:
    if ORACLE:
        return
    east, west = w.servers["east"], w.servers["west"]
    w.sql("west", "CREATE TABLE shop.accounts (balance int); INSERT INTO shop.accounts VALUES (0)")
    for _ in range(5):
        w.sql("west", "SET SESSION binlog_format = STATEMENT; UPDATE shop.accounts SET balance = balance + 100")
    backup = w.lab.directory / "backup"
    for options in (["--backup", f"--datadir={west.home}", f"--host={west.address}", f"--port={west.port}", "--user=lab", "--password=lab"], ["--prepare"]):
        subprocess.run(["mariadb-backup", "--no-defaults", f"--target-dir={backup}", *options], check=True, capture_output=True, timeout=180)
    w.sql("west", "UPDATE shop.accounts SET balance = balance + 1")

    w.crash("east")
    old = east.home.rename(east.home.with_name("replaced"))
    subprocess.run(["mariadb-backup", "--no-defaults", "--copy-back", f"--target-dir={backup}", f"--datadir={east.home}"], check=True, capture_output=True)
    for name in ("fairway.cnf", "fairway.sql"):
        shutil.copy(old / name, east.home)
    hidden = [file.rename(backup / f"hidden-{file.name}") for file in east.home.glob("*backup*info")]
    subprocess.run(["chown", "-R", f"--reference={old}", east.home], check=True)
    w.start("east")
    equal([user for user in ("app", "caller", "plain") if w.accepts_write("east", user)], [], "accounts that write to the restored server")
    w.hooks.run("rejoin", "east", "west", 1, "position is unknown")
    for file in hidden:
        file.rename(east.home / file.name.removeprefix("hidden-")).chmod(0o644)
    w.hooks.run("rejoin", "east", "west", says="the position of its backup")
    w.settle("west", "east")
    equal(w.sql("east", "SELECT balance FROM shop.accounts"), ["501"], "the balance")
    w.hooks.run("rejoin", "east", "west", says="already")


@story("with `backup` and `spare`, rejoin rebuilds a server that has errant transactions, and keeps its old data")
def _(w: World) -> None:
    if ORACLE:
        return
    east, west = w.servers["east"], w.servers["west"]
    spare = east.home.with_name("spare room")
    more = (f"spare[east]='{spare}' backup[east]='mariadb-backup --no-defaults'\n"
            f"backup[west]='mariadb-backup --no-defaults --datadir={west.home} --host={west.address} --port={west.port} --user=lab --password=lab'\n")
    w.hooks.run("preflight", "west", "east", says="could not be rebuilt. east: spare[east] must be a directory", more=more)
    spare.mkdir()
    shutil.chown(spare, east.home.stat().st_uid)
    w.hooks.run("preflight", "west", "east", says="FAIRWAY_WARNING=It is unknown whether backup[east]", more=more + "backup[east]='nice mariadb-backup'")
    check("rebuilt" not in w.hooks.run("preflight", "west", "east", more=more), "preflight accepts the directory")
    w.sql("east", "STOP SLAVE; INSERT INTO shop.orders VALUES (-777)")

    w.hooks.run("rejoin", "east", "west", 1, "could not be copied", more=more + 'backup[west]+=wrong')
    check(-777 in w.rows("east") and not w.accepts_write("east") and not any((spare / "incoming").iterdir()), "a failed copy changes nothing")
    with w.writer("west") as writer:
        w.hooks.run("rejoin", "east", "west", says=f"FAIRWAY_LOST_COMMITS=1 {spare}/diverged-", more=more)
        writer.progress()
    w.settle("west", "east")
    w.has("east", writer)
    check(-777 not in w.rows("east") and not w.accepts_write("east", "plain"), "east is a read-only copy of west")
    saved = subprocess.run(["mariadb-binlog", "--no-defaults", "-v", *sorted(spare.glob("diverged-*/binlog.0*[0-9]"))], capture_output=True, check=True)
    check(b"-777" in saved.stdout, "the old binary log has the errant row")


@story("options that the server rejects fail preflight, and no output has the password")
def _(w: World) -> None:
    wrong = "replication_password='hidden word' replication_options=NO_SUCH_OPTION=5"
    w.hooks.run("preflight", "west", "north", 1, "rejects replication_options", more="replication_options=NO_SUCH_OPTION=5")
    w.sql("north", f"STOP {REPLICA}")
    output = w.hooks.run("rejoin", "north", "west", 1, "NO_SUCH_OPTION", more=wrong)
    check("hidden" not in output, output)
    w.hooks.run("rejoin", "north", "west")


@story("a rejoin that lacks a binary log fails without waiting for its timeout, and names the command for a new copy")
def _(w: World) -> None:
    if ORACLE:  # Only MariaDB's east was rebuilt, so no replica would be left to confirm a commit.
        w.sql("west", f"SET GLOBAL {SEMI} = OFF")
    w.sql("north", f"STOP {REPLICA}")
    w.sql("west", "DROP DATABASE IF EXISTS missed; FLUSH LOCAL BINARY LOGS")
    newest = w.sql("west", "SHOW BINARY LOGS")[-1].split()[0]
    wait_until("west has purged its log", lambda: len(w.sql("west", f"PURGE BINARY LOGS TO '{newest}'; SHOW BINARY LOGS")) == 1, 30, every=0.5)
    start = time.monotonic()
    w.hooks.run("rejoin", "north", "west", 1, "mysqldump --all-databases" if ORACLE else "mariadb-backup --backup")
    check(time.monotonic() - start < 60, "it has not waited for the stream")
    # North has missed no data, so the position of a new copy is enough.
    position = "".join(w.sql("west", "SELECT @@gtid_executed" if ORACLE else "SELECT @@gtid_binlog_pos"))
    adopt = f"gtid_purged = CONCAT('+', GTID_SUBTRACT('{position}', @@gtid_executed))" if ORACLE else f"gtid_slave_pos = '{position}'"
    w.sql("north", f"STOP {REPLICA}; SET GLOBAL {adopt}")
    w.hooks.run("rejoin", "north", "west")
    w.settle("west", "north")


@story("a delayed replica of MariaDB is promoted with its whole relay log, and one of MySQL is not ready")
def _(w: World) -> None:
    w.sql("north", f"STOP {REPLICA}; CHANGE {'REPLICATION SOURCE' if ORACLE else 'MASTER'} TO {SOURCE}_delay = 3600; START {REPLICA}")
    if ORACLE:
        w.hooks.run("preflight", "west", "north", 1, "remove SOURCE_DELAY")
        return
    w.hooks.run("preflight", "west", "north", 0, "north is delayed")
    w.hooks.run("preflight", "west", "north", 1, "before a switchover", no_loss=1)
    w.sql("west", "INSERT INTO shop.orders VALUES (-888)")
    wait_until("the applier waits", lambda: "_DELAY seconds" in str(w.sql("north", "SHOW SLAVE STATUS")), 20, every=0.3)
    w.crash("west")
    w.hooks.ssh_fails("east", DEAD)
    w.hooks.run("promote", "west", "north")
    check(-888 in w.rows("north") and w.accepts_write("north"), "north has the delayed row, and accepts writes")


tell(World)
