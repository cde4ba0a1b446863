#!/usr/bin/env python3
"""What the hooks for PostgreSQL do for rows that a switch would destroy: the copy before a rewind, and unlogged tables.

    hooks_postgresql_copy.py [--conda] [SCENARIO]

SCENARIO is a regular expression that selects functions of this file. --conda uses PostgreSQL 17 from conda-forge.
"""

import os
import pathlib
import re
import shlex
import subprocess
import sys
from typing import Callable

if "--help" in sys.argv[1:]:  # before the imports, which need further packages
    print(f"usage: {sys.argv[0]}\n\n{__doc__}")
    sys.exit()

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from lab import Skip, check, conda, equal, postgres, story, tell, wait_until  # noqa: E402

ARGUMENTS = sys.argv[1:]
IS_17 = ARGUMENTS[:1] == ["--conda"]
if IS_17:
    if conda.missing():
        print(f"[skipped] {conda.missing()}\n[stories] 0 passed, 0 failed, 1 skipped")
        sys.exit()
    postgres.BIN = str(conda.installed("postgresql=17", "postgres"))

from hooks_postgresql_world import Server, World, Writer, run  # noqa: E402
from lab.lost_rows import read_lost_rows, reported  # noqa: E402

SCENARIO = [*ARGUMENTS[IS_17:], ""][0]
REFUSED = 113
WRITE_TEST = "BEGIN; CREATE TEMPORARY TABLE fairway_write_test AS SELECT 1; ROLLBACK"


def scenario(title: str) -> Callable[[Callable[[World], None]], object]:
    return lambda function: re.search(SCENARIO, function.__name__) and story(title)(function)


def isolate(east: Server, west: Server) -> None:
    """West receives nothing that east writes from now on."""
    west.replicates(east)
    west.link.flowing.clear()


def fail_over(world: World) -> None:
    world.east.crash()
    world.hook("fence", world.east, world.west)
    world.hook("promote", world.east, world.west)


def with_lost_row(world: World) -> tuple[Server, Server]:
    east, west = world.pair()
    isolate(east, west)
    east.sql("INSERT INTO rows VALUES (-1)")
    fail_over(world)
    return east, west


def copies(world: World) -> list[pathlib.Path]:
    return list(world.home.glob("*.diverged/*-timeline-*/data*"))


def lost_rows(output: str, standby: Server, table: str = "rows", meanwhile: str = "") -> set[int]:
    return read_lost_rows(reported(output)[-1][1], table, (standby.address, standby.port), meanwhile)


def replace_program(world: World, name: str, script: str) -> str:
    """A line for sites.conf with which a script runs in place of a system program."""
    directory = world.lab.directory / f"replaced-{name}"
    directory.mkdir(exist_ok=True)
    (directory / name).write_text(f"#!/bin/bash\n{script}\n")
    (directory / name).chmod(0o755)
    return f'remote=(env PATH={directory}:"$PATH" "${{remote[@]}}")'


@scenario("an old primary boots before its link: rejoin fences it and refuses, and then every row that it has acknowledged can be read")
def unattended(world: World) -> None:
    east, west = world.pair()
    before = Writer(east)
    west.link.flowing.clear()
    before.more()
    east.power_off()
    world.hook("fence", east, west)
    world.hook("promote", east, west)
    east.boot()
    after = Writer(east)
    # Only the machine of east lacks the route: the hook reaches west through its socket.
    no_link = f"conninfo[west]+=' port={world.lab.free_port(west.address)}'"
    for _ in range(2):
        world.hook("rejoin", east, west, REFUSED, "cannot connect to the new primary yet", conf=no_link, SUPERSEDED=1)
        check(not east.processes() and (east.data / "standby.signal").exists(), "east is fenced meanwhile")
    world.hook("rejoin", east, west, 1, "nobody", conf="conninfo[west]+=' user=nobody'")
    output = world.hook("rejoin", east, west, SUPERSEDED=1)
    east.replicates(west)
    lost = before.lost_in(west) | after.lost_in(west)
    check(lost > after.acknowledged and lost <= lost_rows(output, east), "the rows from before and after the boot")
    check(int(reported(output)[0][0]) >= len(lost), output)
    equal(len(copies(world)), 1, "copies")


@scenario("a link that fails during the rewind is a refusal, and the next run reports the same copy")
def link_fails(world: World) -> None:
    east, west = with_lost_row(world)
    mark = shlex.quote(str(world.home / "data link is down"))
    conf = world.wrap("pg_rewind", f'[[ $* == *--dry-run ]] && exec $real "$@"; touch {mark}; exit 1')
    probe = world.lab.directory / "bin/pg_isready"
    real = probe.resolve()
    probe.unlink()
    probe.write_text(f'#!/bin/bash\n[ ! -e {mark} ] || exit 2\nexec {real} "$@"\n')
    probe.chmod(0o755)
    world.hook("rejoin", east, west, REFUSED, "cannot connect", conf=conf)
    equal(lost_rows(world.hook("rejoin", east, west), east), {-1}, "the lost rows")
    equal(len(copies(world)), 1, "copies")


@scenario("a connection that is lost during rejoin is a refusal, and the next run reports the rows of a rewind that went on unseen")
def connection_lost(world: World) -> None:
    east, west = with_lost_row(world)
    ssh = world.lab.directory / "ssh-that-breaks"
    ssh.write_text("""#!/bin/sh\n"$@" | awk '/^@doing saving/ { status = 255 } !status { print } END { exit status }'\n""")
    ssh.chmod(0o755)
    world.hook("rejoin", east, west, REFUSED, "stopped responding", conf=f'remote=({ssh} "${{remote[@]}}")')
    east.replicates(west)
    equal(lost_rows(world.hook("rejoin", east, west), east), {-1}, "the lost rows")
    check("FAIRWAY_LOST_COMMITS" not in world.hook("rejoin", east, west), "they are reported once")


@scenario("the copy has its own tablespaces and WAL, and when it runs it neither archives, nor replicates, nor accepts writes")
def own_files(world: World) -> None:
    world.clear(world.east, world.west)
    archive = world.home / "archived-data"
    run("mkdir", archive)
    east = world.east.create(wal_level="logical", max_prepared_transactions="5", archive_mode="on", archive_command=f"cp %p {archive}/%f")
    west = world.west.create(east, max_prepared_transactions="5", allow_in_place_tablespaces="on")
    east.sql("SET allow_in_place_tablespaces = on", "CREATE TABLESPACE space LOCATION ''", "CREATE TABLE far (id int) TABLESPACE space",
             "INSERT INTO far VALUES (1)", "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')", "CHECKPOINT")
    isolate(east, west)
    east.sql("INSERT INTO far VALUES (-1)", "BEGIN", "INSERT INTO rows VALUES (-2)", "PREPARE TRANSACTION 'order'")
    west.sql("CHECKPOINT")
    # Two servers on one machine cannot create a tablespace with the same location, so the links are made afterwards.
    for server in (east, west):
        server.crash()
        for inside in (*server.data.glob("pg_tblspc/*"), server.data / "pg_wal"):
            outside = world.home / f"{server.name}-{inside.name}-data"
            run("mv", "-T", inside, outside)
            run("ln", "-s", outside, inside)
    west.boot()
    fail_over(world)
    output = world.hook("rejoin", east, west)
    count, copy = reported(output)[0]
    equal((count, [path for path in copy.rglob("*") if path.is_symlink()]), ("2", []), "the count, and the links in the copy")
    archived = set(archive.iterdir())
    harmless = """psql -XAtq -p 5499 postgres -c 'CREATE TABLE new ()' -c "SELECT -3 FROM pg_prepared_xacts, pg_switch_wal()" 2>/dev/null"""
    equal(lost_rows(output, east, "far", f"{harmless}; psql -XAtq -p 5499 postgres -c \"SELECT -4 FROM pg_class WHERE relname = 'new'\""),
          {-1, -3}, "the lost row, and the prepared transaction")
    equal((set(archive.iterdir()), east.sql("SELECT id FROM far")), (archived, ["1"]), "the archive and the standby")
    east.replicates(west)


@scenario("write tests, VACUUM and ANALYZE cause no copy, but a transaction that has written before the fork does")
def maintenance(world: World) -> None:
    for has_written in (False, True):
        east, west = world.pair()
        east.sql("CREATE TABLE old AS SELECT generate_series(1, 5000) id", "DELETE FROM old WHERE id > 100", "CHECKPOINT")
        if has_written:
            session = east.connect()
            session.query("BEGIN; INSERT INTO rows VALUES (-1)")
            east.sql("SELECT pg_switch_wal()", "CHECKPOINT")
        isolate(east, west)
        east.sql(WRITE_TEST, "VACUUM old", "ANALYZE", "SELECT pg_logical_emit_message(true, 'fairway', '')")
        if has_written:
            session.query("ANALYZE old; COMMIT")
        fail_over(world)
        output = world.hook("rejoin", east, west)
        equal((reported(output)[0][0], len(copies(world))), (str(int(has_written)), int(has_written)), f"{output}\nthe count and the copies")
        check("rewound" in output, output)
    equal(lost_rows(output, east), {-1}, "the lost rows")


@scenario("commits that cannot be counted get a copy")
def unknown(world: World) -> None:
    east, west = with_lost_row(world)
    output = world.hook("rejoin", east, west, conf=world.wrap("pg_waldump", "exit 1"))
    equal((reported(output)[0][0], lost_rows(output, east)), ("unknown", {-1}), "the count and the rows")


@scenario("a copy that runs out of time is continued, also after the server has run, and a copy that hangs is a failure")
def resumed(world: World) -> None:
    east, west = with_lost_row(world)
    # It copies the first half of the files, and hangs in the middle of the next one.
    slow = replace_program(world, "cp", """[[ $* == *--parents* ]] || exec /bin/cp "$@"
        /bin/cp "${@:1:$# / 2}"; next=${*:$# / 2 + 1:1}; head -c 10 "$next" >"$6/$next"; sleep 60""")
    world.hook("rejoin", east, west, REFUSED, "remain to be copied", conf=slow, SECONDS_LEFT=14)
    copied = {path: path.stat().st_ctime_ns for path in copies(world)[0].glob("base/*/*") if path.stat().st_size > 10}
    hanging = replace_program(world, "cp", '[[ $* == *--parents* ]] || exec /bin/cp "$@"; sleep 60')
    world.hook("rejoin", east, west, 1, "makes no progress", conf=hanging, SECONDS_LEFT=12)
    east.boot()
    output = world.hook("rejoin", east, west)
    kept = [path for path, time in copied.items() if pathlib.Path(str(path).replace("data.partial", "data")).stat().st_ctime_ns == time]
    check(len(kept) > 0.8 * len(copied) > 10, f"{len(kept)} of {len(copied)} files were not copied again")
    equal((lost_rows(output, east), len(copies(world))), ({-1}, 1), "the lost rows, and the copies")


@scenario("a fork has one copy however often rejoin fails, unless the server has written again")
def once(world: World) -> None:
    east, west = with_lost_row(world)
    for _ in range(2):
        world.hook("rejoin", east, west, 1, "cannot rewind", conf=world.wrap("pg_rewind", "exit 1"))
    equal(len(copies(world)), 1, "copies")
    (east.data / "standby.signal").unlink()
    east.boot()
    east.sql("INSERT INTO rows VALUES (-2)")
    equal(lost_rows(world.hook("rejoin", east, west), east), {-1, -2}, "the lost rows")
    equal(len(copies(world)), 2, "copies")


@scenario("without room the database stays fenced with its rows, and the command that the hook offers discards them")
def no_room(world: World) -> None:
    if os.geteuid() != 0:
        raise Skip("needs a mount namespace")
    east, west = with_lost_row(world)
    disk = world.lab.directory / "disk"
    disk.mkdir()
    # The copy would fit, but the work after it would not.
    mount = f'mount -t tmpfs -o size=500m,mode=777 none {disk} && exec "$@"'
    small = f'saved_wal[east]={disk}/saved; remote=(unshare --mount sh -c {shlex.quote(mount)} - "${{remote[@]}}")'
    output = world.hook("rejoin", east, west, 1, "stays fenced", conf=small)
    check("FAIRWAY_LOST_COMMITS=1\n" in output, output)
    east.boot()
    check(-1 in east.rows() and not east.is_primary(), "east is fenced, and has the row")
    offer = subprocess.run(["sh", "-c", output.rpartition("run: ")[2].rpartition(" (")[0]], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
    check(offer.returncode == 0, offer.stdout + offer.stderr)
    east.replicates(west)


@scenario("promote leaves a diverged third standby alone, and rejoin keeps its rows")
def third_site(world: World) -> None:
    world.clear(*world.servers)
    east = world.east.create()
    west, north = world.west.create(east), world.north.create(east)
    isolate(east, west)
    east.sql("INSERT INTO rows VALUES (-1)")
    north.replicates(east)
    lost = north.rows() - west.rows()
    east.power_off()
    check("run: rejoin.sh north west" in world.hook("promote", east, west) and -1 in north.rows(), "north is unchanged")
    equal(lost_rows(world.hook("rejoin", north, west), north), lost, "the lost rows")
    north.replicates(west)


@scenario("rows in unlogged tables stop only a switchover, until the line that preflight offers accepts their loss")
def unlogged(world: World) -> None:
    east, west = world.pair()
    name = '"it\'s $(a) [b]"'
    east.sql(f"CREATE DATABASE {name} TEMPLATE postgres", "CREATE UNLOGGED TABLE carts (id int PRIMARY KEY)", "INSERT INTO carts VALUES (1)",
             "DELETE FROM carts")
    west.replicates(east)
    check("unlogged" not in world.hook("preflight", east, west, NO_LOSS=1), "an empty table loses nothing")
    east.sql("INSERT INTO carts VALUES (1)")
    run("env", f"PGDATABASE={name[1:-1]}", f"{postgres.BIN}/psql", "-X", "-h", east.address, "-p", east.port, "-c", f"CREATE UNLOGGED TABLE {name} AS SELECT 1")
    check("FAIRWAY_WARNING=A switchover from east would stop" in world.hook("preflight", east, west), "the hourly run only warns")
    offer = world.hook("preflight", east, west, 1, "'postgres.public.carts'", NO_LOSS=1).rpartition("with: ")[2]
    world.hook("preflight", east, west, 1, "$(a) [b]", conf="discard_unlogged=('postgres.*')", NO_LOSS=1)
    for accepted in (offer, "discard_unlogged=('*')"):
        check("unlogged" not in world.hook("preflight", east, west, conf=accepted, NO_LOSS=1), accepted)
    east.sql(f"ALTER DATABASE {name} ALLOW_CONNECTIONS false")
    world.hook("preflight", east, west, 1, "cannot be read", conf=offer, NO_LOSS=1)
    east.sql(f"DROP DATABASE {name}")
    wait_until("west streams", lambda: west.streams_from(east), 10)
    fail_over(world)


def synchronized_slots(world: World) -> None:
    world.clear(world.east, world.west)
    east = world.east.create(wal_level="logical")
    east.sql("SELECT pg_create_physical_replication_slot('for_west', true)")
    west = world.west.create(east, wal_level="logical", primary_slot_name="for_west", hot_standby_feedback="on", sync_replication_slots="on")
    west.set("primary_conninfo", f"{west.value('SHOW primary_conninfo')} dbname=postgres")
    east.sql(*(f"SELECT pg_create_logical_replication_slot('{name}', 'pgoutput', failover => {name == 'moves'})" for name in ("moves", "stays")))
    wait_until("the slot is synchronized", lambda: west.value("SELECT 1 FROM pg_replication_slots WHERE synced AND NOT temporary"), 60)
    check("slots of east: stays." in (output := world.hook("preflight", east, west)), output)
    west.set("sync_replication_slots", "off")
    check(re.search("slots of east: .*moves", output := world.hook("preflight", east, west)), output)


if IS_17:
    scenario("preflight does not warn of a slot while the target synchronizes it")(synchronized_slots)

tell(World)
