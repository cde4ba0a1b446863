#!/usr/bin/env python3
"""The runbook's hooks for PostgreSQL, run directly against real servers while a client writes."""

import ctypes
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time

if "--help" in sys.argv[1:]:  # before the imports, which need further packages
    print(f"usage: {sys.argv[0]}\n\n{__doc__}")
    sys.exit()

from hooks_postgresql_world import AS_USER, BIN, USER, Server, World, Writer, run
from lab import Process, Skip, check, equal, story, tell, wait_until
from lab.world import accepts

SYNC = "synchronous_standby_names"
REFUSED = 113
CLONE_NEWNS = 0x20000


def own_settings(server: Server) -> set[str]:
    return {line for line in (server.data / "postgresql.auto.conf").read_text().splitlines() if not line.startswith(("#", "primary_conninfo"))}


def saved_commits(output: str) -> int:
    """Counts the commits in the WAL that a hook says it has saved."""
    found = re.search(r"from (\S+) on, is saved in (.*)", output)
    assert found, f"the hook names no copy of the WAL:\n{output}"
    check("data/" not in found[2], "the copy is outside the data directory")
    dump = subprocess.run([f"{BIN}/pg_waldump", "-p", found[2], "-s", found[1], "-r", "Transaction"], capture_output=True, text=True)
    check(f"FAIRWAY_LOST_COMMITS={dump.stdout.count('COMMIT')} {found[2].removesuffix('pg_wal')}data\n" in output, f"the hook reports their number:\n{output}")
    return dump.stdout.count("COMMIT")


def recycle_wal(server: Server) -> None:
    for _ in range(3):
        server.sql("INSERT INTO rows VALUES (0)", "SELECT pg_switch_wal()", "CHECKPOINT")


@story("preflight passes without a third site, changes nothing, and names a wrong path, login or grant")
def preflight(world: World) -> None:
    east, west = world.pair()
    before = [own_settings(east), own_settings(west), sorted(world.home.iterdir())]
    world.hook("preflight", east, west, conf="host[north]=north", TOKEN=5)
    equal(world.calls(), ["east", "west"], "remote calls")
    equal([own_settings(east), own_settings(west), sorted(world.home.iterdir())], before, "settings and files")
    world.hook("preflight", east, west, 1, "could not be started", conf="settings[west]=/missing saved_wal[east]=/missing")
    world.hook("preflight", east, west, 1, "cannot log in to west", conf="conninfo[west]+=' user=stranger'")
    world.hook("preflight", east, west, 1, "no superuser", conf="admin[east]=${conninfo[east]}")
    west.set("primary_conninfo", "")
    east.sql("ALTER SYSTEM SET synchronous_commit = local")
    east.set(SYNC, "west")
    output = world.hook("preflight", east, west)
    check(f"WARNING={SYNC} is set in east but not in west" in output and "WARNING=The standby in west does not stream" in output, output)
    world.hook("preflight", east, west, 1, "does not stream", NO_LOSS=1)
    east.sql("REVOKE EXECUTE ON FUNCTION pg_stat_file(text, boolean) FROM replicator")
    world.hook("preflight", east, west, 1, "pg_rewind needs")


@story("preflight reports a cut_off that cannot run; cut_off may be a program, and the settings may have CR LF")
def cut_off_forms(world: World) -> None:
    east, west = world.pair()
    program, marker = world.lab.directory / "power-off", "FAIRWAY_CANNOT_FENCE="
    as_program, as_function = f"unset -f cut_off; cut_off={program}", f'cut_off() {{ {program} "$1"; }}'
    world.hook("preflight", east, west, 0, marker, conf="unset -f cut_off")
    for _ in ("the program is missing", "it is not executable"):
        for conf in (as_program, as_function):
            check(f"\n{marker}" in world.hook("preflight", east, west, 0, str(program), conf=conf), "the marker begins a line")
        program.write_text(f'#!/bin/sh\necho "$@" >{world.cut}\n')
    (world.lab.directory / "off-east").touch()
    world.hook("fence", east, west, 1, "executable", conf=as_program)
    (world.lab.directory / "off-east").unlink()
    program.chmod(0o755)
    text = program.read_text()
    program.write_text(text, newline="\r\n")
    world.hook("preflight", east, west, 0, "CR LF", conf=as_program)
    program.write_text(text)
    world.windows = True
    try:
        for conf in ("", as_program, as_function):
            check(marker not in world.hook("preflight", east, west, conf=conf), f"no marker with '{conf}'")
        check(not world.cut.exists(), "preflight cuts nothing off")
        (world.lab.directory / "off-east").touch()
        world.hook("fence", east, west, 1, "cut_off failed", conf="unset -f cut_off; cut_off=/bin/false")
        check("FAIRWAY_POWERED_OFF=east" in world.hook("fence", east, west, 0, "cut off east", conf=as_program), "the marker")
        equal(world.cut.read_text(), "east\n", "the program's arguments")
        check("FAIRWAY_POWERED_OFF=east" in world.hook("fence", east, west, conf="cut_off() { exec true; }"), "the marker after a function that exits")
    finally:
        world.windows = False


@story("a wrong path or an old token fails the fence, and only a machine that is unreachable or hangs is cut off")
def cut_off(world: World) -> None:
    east, west = world.pair()
    world.hook("fence", east, west, 1, "not a data directory", conf="data[east]=/missing")
    world.hook("fence", east, west, 1, "Check data", conf=f"data[east]={world.home}/template")
    world.hook("fence", east, west, 1, "Check bin", conf="bin=/missing")
    world.hook("fence", east, west, 1, "status 127", conf="remote=(/missing)")
    world.hook("unfence", east, west, TOKEN=7)
    world.hook("fence", east, west, 1, "hook number 7", TOKEN=6)
    world.hook("promote", east, west, 1, "hook number 7", TOKEN=6)
    (world.lab.directory / "off-east").touch()
    world.hook("fence", east, west, 1, "planned switch", NO_LOSS=1)
    world.hook("fence", east, west, 1, "no cut_off", conf="unset -f cut_off")
    world.hook("fence", east, west, 1, "cut_off failed", conf="cut_off() { false; }")
    check(east.is_primary() and not west.is_primary() and not world.cut.exists(), "nothing has happened so far")
    world.hook("fence", east, west, 0, "cut off east")
    equal(world.calls(), ["east"], "connection attempts")
    world.hook("rejoin", east, west, REFUSED, "Nothing was changed", SECONDS_LEFT=4)
    world.cut.unlink()
    (world.lab.directory / "off-east").unlink()
    world.hook("fence", east, west, 0, "cut off east", conf=world.wrap("pg_controldata", "exec sleep 20"), SECONDS_LEFT=3)
    check(world.cut.exists(), "a machine whose disk hangs is cut off")


@story("a failover cuts off a machine whose data volume is lost or read-only, but not for a wrong path while the database serves")
def lost_volume(world: World) -> None:
    east, west = world.pair()
    world.hook("fence", east, west, 1, "not a data directory", conf="data[east]=/missing conninfo[east]+=' user=stranger'")
    check(not world.cut.exists(), "a server that rejects the login is not cut off")

    def is_cut_off(state: str) -> None:
        world.hook("fence", east, west, 1, "planned switch", NO_LOSS=1, TOKEN=1)
        world.hook("fence", east, west, 0, "cut off east", TOKEN=2)
        check(world.cut.exists(), state)
        world.cut.unlink()

    (east.data / "global").rename(east.data / "lost")
    is_cut_off("the postmaster has outlived its files")
    (east.data / "lost").rename(east.data / "global")
    east.crash()
    own = world.home / "own.conf"
    own.write_text("data_directory = '{}'\n".format(str(east.data).replace("'", "''")))
    world.hook("fence", east, west, 1, "According to", conf=f'data[east]=/mistyped settings[east]="{own}"')
    east.data.rename(world.home / "unmounted data")
    is_cut_off("the volume is not mounted")
    world.hook("preflight", east, west, 1, "not a data directory")
    (world.home / "unmounted data").rename(east.data)
    (world.home / f"{east.data.name}.fairway-token").unlink()
    try:
        run("chmod", "u-w", east.data, east.data / "postgresql.auto.conf", world.home)
        is_cut_off("the volume is read-only")
    finally:
        run("chmod", "u+w", east.data, world.home)


@story("with real ssh, an unknown host key, a refused key or a closed port cuts nothing off, but a timeout does")
def real_ssh(world: World) -> None:
    if not (shutil.which("ssh") and os.path.exists("/usr/sbin/sshd")):
        raise Skip("needs openssh-client and openssh-server")
    east, west = world.pair()
    home, address = world.home, east.address
    port = world.lab.free_port(address)
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", home / "host_key")
    key = world.lab.directory / "key"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)

    def fence(status: int, last: str, to_port: int = port, timeout: int = 30, **variables: int) -> None:
        options = f"-q -F none -i {key} -p {to_port} -o BatchMode=yes -o IdentitiesOnly=yes -o ConnectTimeout={timeout} -o UserKnownHostsFile={home}/known"
        world.hook("fence", east, west, status, last, conf=f"remote=(ssh {options}) host[east]={USER.pw_name}@{address}", **variables)

    fence(1, "Connection refused", SECONDS_LEFT=22)
    (home / "sshd.conf").write_text(f"ListenAddress {address}:{port}\nHostKey {home}/host_key\nAuthorizedKeysFile {home}/authorized\n"
                                    f"StrictModes no\nPidFile none\nPasswordAuthentication no\nBanner {home}/banner\n")
    (home / "banner").write_text("Connection to this system is monitored, and idle sessions are timed out.\n" * 10 + "No newline follows.")
    sshd = Process(world.lab, "sshd", ["/usr/sbin/sshd", "-D", "-e", "-f", home / "sshd.conf"], user=USER.pw_name)
    wait_until("sshd listens", lambda: accepts(address, port), 10)
    fence(1, "Host key verification failed")
    (home / "known").write_text(f"[{address}]:{port} {(home / 'host_key.pub').read_text()}")
    fence(1, "Permission denied")
    check(east.is_primary() and not world.cut.exists(), "nothing has happened so far")
    with socket.create_server((address, 0), backlog=0) as mute:
        for _ in ("the greeting times out", "the queue is full, so the connection times out"):
            fence(0, "cut off east", mute.getsockname()[1], timeout=1)
    # A machine that shuts down closes the connection, and then no longer responds.
    with socket.create_server((address, 0)) as stopping:
        threading.Thread(target=lambda: stopping.accept()[0].close(), daemon=True).start()
        fence(0, "cut off east", stopping.getsockname()[1], timeout=2, SECONDS_LEFT=60)
    shutil.copy(f"{key}.pub", home / "authorized")
    fence(0, "stopped and fenced")
    sshd.stop()


@story("a switchover to a standby with delayed and paused replay loses nothing, and slots move with the primary")
def switchover(world: World) -> None:
    world.clear(world.east, world.west)
    east = world.east.create()
    east.sql("SELECT pg_create_physical_replication_slot('for_west', true)")
    west = world.west.create(east, primary_slot_name="for_west", recovery_min_apply_delay="1h")
    west.sql("SELECT pg_wal_replay_pause()")
    writer = Writer(east)
    world.hook("promote", east, west, REFUSED, "not fenced", NO_LOSS=1)
    world.switch_over(east, west)
    for step in ("promote", "rejoin"):
        world.hook(step, east, west, NO_LOSS=1)
    equal(writer.lost_in(west), set(), "lost writes")
    east.replicates(west)
    equal(west.sql("SELECT slot_name FROM pg_replication_slots WHERE active"), ["east"], "slots of west")
    equal(east.sql("SELECT slot_name FROM pg_replication_slots"), [], "slots of east")
    check("fairway" not in str(own_settings(east) | own_settings(west)), "no temporary setting is left")
    world.hook("rejoin", west, east, 1, "not a running primary", SUPERSEDED=1)
    check(west.is_primary(), "swapped arguments harm nothing")


@story("a rejoin that cannot start the old primary leaves the new one alone, and a second run completes it")
def failed_rejoin(world: World) -> None:
    east, west = world.pair()
    writer = Writer(east)
    for step in ("fence", "promote"):
        world.hook(step, east, west, NO_LOSS=1)
    world.hook("rejoin", east, west, 1, conf="start_command[east]=false")
    check(west.is_primary() and not east.processes(), "west is the only primary")
    equal(writer.lost_in(west), set(), "lost writes")
    world.hook("rejoin", east, west, SUPERSEDED=1)
    east.replicates(west)


@story("preflight names the target, and fails for a standby that cannot replay or a machine that is not the primary's")
def data_path(world: World) -> None:
    east, west = world.pair()
    output = world.hook("preflight", east, west)
    check(f"FAIRWAY_PROMOTES={west.address}:{west.port}\n" in output and not re.search("WARNING=(?!Only cut_off|.*no boot fence)", output), output)
    world.hook("preflight", west, east, 1, "not the primary")
    world.hook("preflight", east, west, 1, "different servers", conf="conninfo[west]=${conninfo[east]}")
    world.hook("preflight", east, west, 1, "different servers", conf="conninfo[east]=${conninfo[west]}")

    def restart(server: Server, locks: int) -> None:
        server.sql(f"ALTER SYSTEM SET max_locks_per_transaction = {locks}")
        server.crash()
        server.boot()

    restart(east, 80)
    wait_until("replay pauses", lambda: west.value("SELECT pg_is_wal_replay_paused()") == "True", 20)
    check("FAIRWAY_PROMOTES=" in world.hook("preflight", east, west, 1, "max_locks_per_transaction is 64 here and 80"), "the target is named")
    world.hook("promote", east, west, REFUSED, "max_locks_per_transaction")
    restart(west, 90)
    check("FAIRWAY_WARNING=west: max_locks_per_transaction is 90" in world.hook("preflight", east, west), "east could not rejoin")


@story("preflight warns of unarchived WAL and of slots that stay behind, and rejoin of inactive slots")
def slots_and_archive(world: World) -> None:
    world.clear(*world.servers)
    east = world.east.create(wal_level="logical", archive_mode="on", archive_command="false")
    east.sql(*(f"SELECT pg_create_physical_replication_slot('{slot}', true)" for slot in ("for_west", "for_north", "for_backup")))
    west = world.west.create(east, primary_slot_name="for_west", wal_level="logical")
    world.north.create(east, primary_slot_name="for_north")
    east.sql("SELECT pg_create_logical_replication_slot('feed', 'pgoutput')", "SELECT pg_switch_wal()")
    output = world.hook("preflight", east, west)
    check(re.search(r"^FAIRWAY_WARNING=\d+ WAL files in east wait for the archive", output, re.M), output)
    equal(set(re.findall(r"for_\w+|feed", output)), {"for_backup", "feed"}, "the slots that preflight names")
    east.set("archive_command", "true")
    world.hook("fence", east, west, NO_LOSS=1)
    world.hook("promote", east, west, NO_LOSS=1)
    output = world.hook("rejoin", east, west)
    equal(set(re.findall(r"for_\w+|feed", output.partition("FAIRWAY_WARNING=")[2])), {"for_backup", "feed"}, "the slots that rejoin names")


@story("preflight warns of unlogged tables, and of a standby that would not archive")
def lost_in_a_switch(world: World) -> None:
    world.clear(*world.servers)
    east = world.east.create(archive_mode="on", archive_command="true")
    west = world.west.create(east, archive_mode="on", archive_command="")
    east.sql("CREATE UNLOGGED TABLE sessions AS SELECT 1")
    output = world.hook("preflight", east, west)
    check("FAIRWAY_WARNING=A switchover from east would stop, because unlogged tables have rows" in output, output)
    check("not in west, so a switch turns them off: archive_command." in output, output)
    east.sql("ALTER TABLE sessions SET LOGGED")
    west.set("archive_command", "true")
    output = world.hook("preflight", east, west)
    check("unlogged" not in output and "turns them off" not in output, output)


@story("promote ends a query that blocks replay, and leaves idle sessions alone")
def blocked_replay(world: World) -> None:
    east, west = world.pair(max_standby_streaming_delay="-1", max_standby_archive_delay="-1")
    report, idle = west.connect(), west.connect()
    report.query("BEGIN")
    report.query("SELECT count(*) FROM rows")
    east.sql("ALTER TABLE rows ADD note text")
    writer = Writer(east)
    world.hook("fence", east, west, NO_LOSS=1)
    check("replay was blocked" in world.hook("promote", east, west, NO_LOSS=1, SECONDS_LEFT=40), "it reports the sessions")
    equal(writer.lost_in(west), set(), "lost writes")
    idle.query("SELECT 1")


@story("a server that a hook starts logs where it did before, and a Debian cluster is started with pg_ctlcluster")
def logs(world: World) -> None:
    east, west = world.pair()
    log = world.home / "east's data.log"
    (east.data / "startup.log").rename(log)
    world.hook("fence", east, west)
    log.write_text("")
    world.hook("unfence", east, west)
    check("ready to accept connections" in log.read_text() and not (east.data / "startup.log").exists(), "the log is the earlier one")

    # pg_ctlcluster refuses the quote in the other paths.
    world.hook("fence", east, west)
    root, data = world.home / "clusters-data", world.home / "plain-data"
    cluster = root / pathlib.Path(BIN).parent.name / "shop"
    run("mkdir", "-p", cluster)
    east.data.rename(data)
    (cluster / "postgresql.conf").write_text(f"data_directory = '{data}'\nhba_file = '{data}/pg_hba.conf'\nexternal_pid_file = '{root}/pid'\n"
                                             f"shared_buffers = 2MB\ndynamic_shared_memory_type = mmap\nunix_socket_directories = '{root}'\n")
    (cluster / "log").symlink_to(root / "cluster.log")
    run("sed", "-i", "/^unix_socket_directories/d", data / "postgresql.auto.conf")
    east.data, before = data, east.data
    try:
        world.hook("unfence", east, west, conf=f"export PG_CLUSTER_CONF_ROOT={root}; data[east]={data} settings[east]={cluster}/postgresql.conf")
        check("ready to accept connections" in (root / "cluster.log").read_text(), "the log is the cluster's")
    finally:
        east.crash()
        east.data = before


@story("a switchover away from a full disk loses nothing, and the old primary rejoins once it has room")
def full_disk(world: World, restarted: bool = False) -> None:
    if ctypes.CDLL(None).unshare(CLONE_NEWNS):
        raise Skip("needs a mount namespace")
    world.clear()
    east, disk = world.east, world.home / "disk"
    disk.mkdir(exist_ok=True)
    subprocess.run(["sh", "-c", 'mount --make-rprivate / && mount -t tmpfs -o size=40m,mode=777 none "$0"', disk], check=True)
    world.east = world.servers[0] = small = Server(world, "east", 1, home=disk)
    try:
        west = world.pair()[1]
        writer = Writer(small)
        subprocess.run(["dd", "if=/dev/zero", f"of={disk}/filler", "bs=4k"], capture_output=True)
        check("cannot write postgresql.auto.conf" in world.hook("fence", small, west, NO_LOSS=1), "the disk is full")
        if restarted:
            (disk / "filler").unlink()
            small.boot()
        world.hook("promote", small, west, NO_LOSS=1)
        equal(writer.lost_in(west), set(), "lost writes")
        (disk / "filler").unlink(missing_ok=True)
        world.hook("rejoin", small, west)
        small.replicates(west)
    finally:
        small.crash()
        world.east = world.servers[0] = east
        subprocess.run(["umount", "--lazy", disk], check=True)


@story("a primary that was fenced on a full disk is still known as one after its service manager has restarted it")
def full_disk_and_restart(world: World) -> None:
    full_disk(world, restarted=True)


@story("a stalled standby blocks the fast shutdown and is not promoted, and unfence rolls the switchover back")
def rollback(world: World) -> None:
    east, west = world.pair()
    before = own_settings(east)
    writer = Writer(east)
    west.link.flowing.clear()
    writer.more()
    # The standby's connection times out during the shutdown, which is shorter than waiting for the hook's limit.
    east.set("wal_sender_timeout", "2s")
    world.hook("fence", east, west, NO_LOSS=1, SECONDS_LEFT=21)
    output = world.hook("promote", east, west, REFUSED, NO_LOSS=1, SECONDS_LEFT=26)
    world.hook("unfence", east, west)
    check("lacks WAL" in output and not west.is_primary(), f"west is refused:\n{output}")
    equal(writer.lost_in(east), set(), "lost writes")
    equal(own_settings(east) - {"wal_sender_timeout = '2s'"}, before, "settings of east")
    west.link.flowing.set()
    west.replicates(east)


@story("the fence ends a hung postmaster and its backends, holds at boot despite a stale primary_conninfo, and can be undone")
def hung(world: World) -> None:
    world.clear(world.east, world.west)
    east = world.east.create(primary_conninfo=world.west.conninfo.replace("'", "''"), restore_command="false")
    west = world.west.create(east)
    writer, postmaster = Writer(east), east.postmaster()
    os.kill(postmaster, signal.SIGSTOP)
    writer.more()
    world.hook("fence", east, west)
    equal(east.processes(), [], "processes of east")
    os.waitpid(postmaster, 0)  # as init would
    east.boot()
    equal([east.value(f"SHOW {name}") for name in ("transaction_read_only", "primary_conninfo", "restore_command")], ["on", "", ""], "east at boot")
    (world.lab.directory / "off-west").touch()
    world.hook("unfence", east, west, 1, "two primaries")
    world.hook("unfence", east, west, 1, "two primaries", POWERED_OFF="east")
    world.hook("unfence", east, west, 0, "accepts writes", POWERED_OFF="west")
    (world.lab.directory / "off-west").unlink()
    world.hook("unfence", east, west)
    equal(writer.lost_in(east), set(), "lost writes")
    east.shows("restore_command", "false")
    west.replicates(east)


@story("the fence of a failover refuses writes, and waits for the remaining ones to reach the standby")
def remaining_writes(world: World) -> None:
    east, west = world.pair()
    writer = Writer(east)
    west.link.flowing.clear()
    writer.more()
    fence = world.begin("fence", east, west)
    wait_until("east refuses writes", lambda: not writer.thread.is_alive() and not east.is_primary(), 20)
    time.sleep(4)
    check(fence.poll() is None and east.processes(), "the server is still sending")
    west.link.flowing.set()
    output = fence.communicate(timeout=60)[0]
    check(fence.returncode == 0 and "still sending WAL" in output and "ending its processes" not in output, output)
    world.hook("promote", east, west)
    equal(writer.lost_in(west), set(), "lost writes")


@story("if the remaining writes do not arrive, the fence ends in time and cuts nothing off, and unfence keeps them")
def turn_back(world: World) -> None:
    east, west = world.pair()
    for timeout, least, most in ((60, 9, 30), (15, 0, 15)):
        writer = Writer(east)
        west.link.flowing.clear()
        writer.more()
        start = time.monotonic()
        world.hook("fence", east, west, 0, "stopped and fenced", SECONDS_LEFT=timeout)
        check(least < time.monotonic() - start < most, f"the fence took {time.monotonic() - start:.1f} s")
        world.hook("unfence", east, west, 0, "accepts writes")
        equal(writer.lost_in(east), set(), "lost writes")
        west.link.flowing.set()
        west.replicates(east)


@story("the fence does not wait for the archive, or for the remaining writes of a hung or dead primary")
def no_wait(world: World) -> None:
    def is_fenced_at_once(state: str) -> None:
        check("still sending WAL" not in world.hook("fence", east, west, 0, "fenced"), f"{state}: the fence does not wait")

    world.clear(world.east, world.west)
    east = world.east.create(archive_mode="on", archive_command="cd / && sleep 15")
    west = world.west.create(east)
    is_fenced_at_once("the archive hangs")
    east, west = world.pair()
    west.link.flowing.clear()
    os.kill(east.postmaster(), signal.SIGSTOP)
    is_fenced_at_once("hung")
    is_fenced_at_once("dead")


def replace_and_recycle(world: World, diverges: bool, **west_settings: str) -> tuple[Server, Server]:
    """West is promoted, and removes the WAL that east needs."""
    east, west = world.pair(**west_settings)
    if diverges:
        west.link.flowing.clear()
        east.sql("INSERT INTO rows VALUES (-1)")
        east.crash()
    world.hook("fence", east, west)
    world.hook("promote", east, west, conf="keep_wal_mb=0")

    def has_recycled() -> bool:
        recycle_wal(west)
        return not (west.data / "pg_wal" / first).exists()

    first = west.sql("SELECT pg_walfile_name(pg_current_wal_lsn() + 2 * 1024 * 1024)")[0]
    wait_until("west has removed WAL", has_recycled, 30)
    return east, west


@story("a rejoin that lacks WAL fails without waiting for its timeout, also after a rewind, and its command for a new copy works")
def missing_wal(world: World) -> None:
    for diverges in (False, True):
        east, west = replace_and_recycle(world, diverges)
        output = world.hook("rejoin", east, west, 1, "needs WAL that west has removed", SECONDS_LEFT=45)
        check(not diverges or saved_commits(output) == 1, "the lost write is saved")
    command = re.search(r"pg_basebackup .*(?= \(then)", output)
    assert command, output
    old = east.data.rename(world.home / "old data")
    run("bash", "-c", f"{BIN}/{command[0]} --no-sync")
    run("cp", *old.glob("*.conf"), east.data)
    world.hook("rejoin", east, west)
    east.replicates(west)


@story("a rejoin that lacks WAL on the primary waits for a slow archive")
def archived_wal(world: World) -> None:
    archive = world.home / "archived-data"
    east, west = replace_and_recycle(world, False, archive_mode="on", archive_command=f"install -D %p {archive}/%f")
    with east.file.open("a") as file:
        file.write(f"\nrestore_command = 'test -e {archive}/%f && case %f in *.history) ;; *) ! mkdir {archive}/once || sleep 10 ;; esac && cp {archive}/%f %p'\n")
    world.hook("rejoin", east, west)
    east.replicates(west)


@story("the final position of a crashed primary is read from its WAL, also after it has started as a standby")
def final_position(world: World) -> None:
    east, west = world.pair()
    writer = Writer(east)
    west.link.flowing.clear()
    writer.more()
    east.crash()
    world.hook("fence", east, west)
    world.hook("promote", east, west, REFUSED, "lacks WAL", NO_LOSS=1, SECONDS_LEFT=13)
    east.boot()
    west.link.flowing.set()  # a fenced server still sends its WAL
    world.hook("promote", east, west, NO_LOSS=1)
    equal(writer.lost_in(west), set(), "lost writes")
    world.hook("unfence", east, west, 1, "two primaries")
    world.hook("unfence", east, west, 1, "two primaries", POWERED_OFF="west")
    world.hook("rejoin", east, west)
    east.replicates(west)


@story("a commit that waits for a standby is not acknowledged by the fence; synchronous replication is relaxed until the rejoin")
def synchronous(world: World) -> None:
    east, west = world.pair(synchronous_standby_names="east")
    east.set(SYNC, "west")
    east.set("work_mem", "3MB")
    before = [own_settings(east), own_settings(west)]
    writer = Writer(east)
    west.link.flowing.clear()
    wait_until("a commit waits", lambda: east.value("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'"), 10)
    check("did not shut down in time" in world.hook("fence", east, west), "the walsender blocks the shutdown")
    for _ in range(2):
        world.hook("promote", east, west, 0, "FAIRWAY_WARNING=Synchronous replication is relaxed")
    equal(writer.lost_in(west), set(), "lost writes")
    west.sql("ALTER SYSTEM SET work_mem = '5MB'", "ALTER SYSTEM RESET work_mem")  # rewrites the file that has the hooks' notes
    recycle_wal(west)
    world.hook("rejoin", east, west, 1, "stays fenced", conf="saved_wal[east]=/dev/null/wal")
    check(not east.processes() and (east.data / "standby.signal").exists(), "east stays fenced")
    check(saved_commits(world.hook("rejoin", east, west)) >= 1, "the waiting commit is saved")
    equal([own_settings(east), own_settings(west)], before, "settings")
    equal(west.sql("SELECT sync_state FROM pg_stat_replication"), ["sync"], "east as a standby")
    east.replicates(west)


@story("an old primary that boots after a power loss is fenced and rewound, also if the rewind is interrupted")
def power_loss(world: World) -> None:
    east, west = world.pair(synchronous_standby_names="west")  # as in a copy of a primary that waits for west
    east.sql("CHECKPOINT", "INSERT INTO rows VALUES (0)", "SELECT pg_switch_wal()")
    west.replicates(east)
    writer = Writer(east)
    west.link.flowing.clear()
    writer.more()
    east.power_off()
    world.hook("fence", east, west, 0, "cut off east")
    world.hook("promote", east, west)
    lost = writer.lost_in(west)
    east.boot()  # its checkpoint recycles the segment of the last common checkpoint
    world.hook("rejoin", west, east, 1, "does not continue")
    world.hook("promote", west, east, 1, "nothing proves", NO_LOSS=1)
    check(east.is_primary() and west.is_primary(), "swapped arguments harm nothing")
    # The rewind is cut short after it has changed all files but the last two.
    interrupted = world.wrap("pg_rewind", """[[ $* == *--dry-run ]] && exec $real "$@"
        cp "$2/global/pg_control" "$2.control"; $real "$@"; mv "$2.control" "$2/global/pg_control"; rm "$2/backup_label"; exit 1""")
    check(saved_commits(world.hook("rejoin", east, west, 1, "pg_rewind failed", conf=interrupted)) >= len(lost) > 0, "the lost writes are saved")
    start = subprocess.run([*AS_USER, f"{BIN}/postgres", "-D", east.data], capture_output=True, text=True, cwd="/", timeout=30)
    check("invalid permissions" in start.stderr, f"a half-rewound server does not start: {start.stderr}")
    world.hook("rejoin", east, west)
    east.replicates(west)
    equal(west.sql("SELECT sync_state FROM pg_stat_replication"), ["sync"], "east as a standby")


@story("read-only files do not stop a rewind, and one that has failed halfway is continued")
def read_only_files(world: World) -> None:
    east, west = world.pair()
    for server in (east, west):
        run("sh", "-c", 'cd "$0" && umask 277 && echo "$1" >server.key && echo >notes', server.data, server.name)
        (server.data / "root.key").write_text(server.name)  # of another user, if the test runs as root
    east.sql("CHECKPOINT", "INSERT INTO rows VALUES (0)", "SELECT pg_switch_wal()")
    west.replicates(east)
    world.hook("promote", east, west)
    east.sql("INSERT INTO rows VALUES (-1)")
    # It leaves the files empty that it has not yet received.
    failing = world.wrap("pg_rewind", """[[ $* == *--dry-run ]] && exec $real "$@"
        [[ $(find "$2" -type f ! -writable) ]] || { truncate -s 0 "$2"/pg_wal/0*; chmod 400 "$2/notes"; echo halfway; }; exit 1""")
    world.hook("rejoin", east, west, 1, "halfway", conf=failing)
    world.hook("rejoin", east, west)
    east.replicates(west)
    equal([((east.data / name).read_text().strip(), (east.data / name).stat().st_mode & 0o777) for name in ("server.key", "root.key")],
          [("east", 0o400), ("east", 0o600)], "the keys of east")


@story("a base backup whose recovery has not begun is not taken for a primary")
def starting_copy(world: World) -> None:
    east, west = world.pair()
    run("touch", west.data / "backup_label")
    starting = world.wrap("pg_controldata", """$real "$@" | sed 's/in archive recovery/in production/'""")
    check("fenced" not in world.hook("rejoin", west, east, conf=starting, SUPERSEDED=1), "west is left running")


@story("rejoin refuses while the new primary is down, so that Fairway retries it")
def new_primary_down(world: World) -> None:
    east, west = world.pair()
    east.power_off()
    world.hook("promote", east, west)
    east.boot()
    west.crash()
    world.hook("rejoin", east, west, REFUSED, "does not run", SUPERSEDED=1)
    check(east.is_primary(), "nothing was changed")
    west.boot()
    world.hook("rejoin", east, west, SUPERSEDED=1)
    east.replicates(west)


@story("a third standby that is ahead is rewound and follows with its slot, and a quorum is lowered only as far as needed")
def third_ahead(world: World) -> None:
    world.clear(*world.servers)
    east = world.east.create()
    east.sql("SELECT pg_create_physical_replication_slot('for_north', true)")
    west = world.west.create(east, synchronous_standby_names="ANY 2 (east, north)")
    north = world.north.create(east, primary_slot_name="for_north")
    west.link.flowing.clear()
    east.sql("INSERT INTO rows VALUES (-1)")
    north.replicates(east)
    east.power_off()
    world.hook("promote", east, west, 0, "FAIRWAY_WARNING=")
    west.shows(SYNC, "")
    east.boot()
    output = world.hook("rejoin", east, west, SUPERSEDED=1)
    check(saved_commits(output[output.index("the WAL that only north had"):]) == 2, "what only north had is saved")
    west.shows(SYNC, "ANY 2 (east, north)")
    north.replicates(west)
    east.replicates(west)
    west.set(SYNC, "")
    east.set(SYNC, "ANY 1 (west, north)")
    world.hook("fence", west, east, NO_LOSS=1)
    check("WARNING" not in world.hook("promote", west, east, NO_LOSS=1), "nothing is relaxed while north can confirm")
    north.replicates(east)
    east.set(SYNC, "ANY 2 (west, north)")
    world.hook("promote", west, east, 0, "FAIRWAY_WARNING=")
    east.shows(SYNC, "ANY 1 (west, north)")


@story("a cascading standby keeps its upstream server, and a third site that is down stops no switch")
def cascade(world: World) -> None:
    world.clear(*world.servers)
    east = world.east.create()
    west = world.west.create(east)
    north = world.north.create(west)
    upstream = north.value("SHOW primary_conninfo")
    world.switch_over(east, west)
    north.replicates(west)
    equal(north.value("SHOW primary_conninfo"), upstream, "primary_conninfo of north")
    north.power_off()
    check("rejoin.sh north east" in world.switch_over(west, east), "the hook names the next step")
    north.boot()
    world.hook("rejoin", north, east)
    north.replicates(east)


@story("each hook may be killed and run again, and a promotion that is under way is never rolled back")
def killed(world: World) -> None:
    east, west = world.pair()
    writer = Writer(east)

    def kill(step: str, when: pathlib.Path, exists: bool = True) -> None:
        process = world.begin(step, east, west, NO_LOSS=1)
        wait_until(f"{step} has got as far as {when.name}", lambda: when.exists() == exists, 20, every=0.005)
        os.killpg(process.pid, signal.SIGKILL)
        process.communicate()

    kill("fence", east.data / "standby.signal")
    kill("unfence", east.data / "standby.signal", exists=False)
    world.hook("unfence", east, west)
    second = Writer(east)
    kill("fence", east.data / "standby.signal")
    world.hook("fence", east, west, NO_LOSS=1)
    startup = int(west.sql("SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'")[0])
    os.kill(startup, signal.SIGSTOP)
    world.hook("promote", east, west, 1, "has not completed", conf=world.wrap("pg_ctl", 'exec $real "$@" -W'), SECONDS_LEFT=7)
    world.hook("unfence", east, west, 1, "being promoted")
    os.kill(startup, signal.SIGCONT)
    world.hook("promote", east, west, NO_LOSS=1)
    kill("rejoin", east.data / "postmaster.pid")
    world.hook("rejoin", east, west)
    equal(writer.lost_in(west) | second.lost_in(west), set(), "lost writes")
    east.replicates(west)


@story("rejoin fails if the server does not stream")
def no_stream(world: World) -> None:
    east, west = world.east, world.west
    west.sql("ALTER ROLE replicator NOREPLICATION", "SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
    wait_until("east has lost its connection", lambda: not east.value("SELECT 1 FROM pg_stat_wal_receiver WHERE status = 'streaming'"), 10)
    world.hook("rejoin", east, west, 1, "does not stream", SECONDS_LEFT=15)


tell(World)
