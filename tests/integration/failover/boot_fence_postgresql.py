#!/usr/bin/env python3
"""The boot fence of PostgreSQL, run as its systemd drop-in runs it. tests/chaos/unattended_return.py tests it under systemd."""

import contextlib
import fcntl
import os
import signal
import subprocess
import time
from collections.abc import Iterator

from hooks_postgresql_world import AS_USER, BIN, SCHEMA, SCRIPTS, Server, World, run
from lab import check, equal, story, tell
from lab.postgres import initialize

LIMIT = 5  # seconds for which the script waits for an answer


def begin(world: World, server: Server, *arguments: str, conf: str = "") -> "subprocess.Popen[str]":
    settings, script = world.lab.directory / "boot.conf", world.home / f"{server.name}.boot-fence"
    settings.write_text(world.configuration + conf)
    environment = {"PATH": os.environ["PATH"], "FAIRWAY_POSTGRESQL": str(settings)}
    script.write_bytes(subprocess.run([SCRIPTS / "boot-fence.sh", server.name], env=environment, stdout=subprocess.PIPE, check=True, timeout=30).stdout)
    return subprocess.Popen([*AS_USER, "bash", script, *arguments], cwd="/", stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def output_of(script: "subprocess.Popen[str]", status: int = 0) -> str:
    output = script.communicate(timeout=60)[0]
    equal(script.returncode, status, f"{output}\nexit status")
    return output


def boots_writable(world: World, server: Server) -> bool:
    output_of(begin(world, server))
    server.boot()
    return server.is_primary()


def failed_over(world: World) -> tuple[Server, Server]:
    """East has lost its power with a row that west lacks."""
    east, west = world.pair()
    west.link.flowing.clear()
    east.sql("INSERT INTO rows VALUES (-1)")
    east.power_off()
    world.hook("promote", east, west)
    return east, west


@contextlib.contextmanager
def frozen(server: Server) -> Iterator[None]:
    os.kill(server.postmaster(), signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(server.postmaster(), signal.SIGCONT)


@story("a replaced primary stores the fence of the hooks, also if a third server is down and the new primary answers late; rejoin continues")
def _(world: World) -> None:
    east, west = failed_over(world)
    stored = east.data / "postgresql.auto.conf"
    before = stored.read_text()
    (world.lab.directory / "off-east").unlink()
    world.hook("fence", east, west)
    of_the_hook = stored.read_text()
    stored.write_text(before)
    (east.data / "standby.signal").unlink()

    west.crash()
    script = begin(world, east, conf=f"host[north]=north conninfo[north]='host={world.north.address} port={world.port}'\n")
    time.sleep(1)
    west.boot()
    check("has replaced this database" in (output := output_of(script)), output)
    equal(stored.read_text(), of_the_hook, "the stored settings")
    east.boot()
    check(not east.is_primary() and -1 in east.rows(), "east is read-only, and has its last row")
    check("FAIRWAY_LOST_COMMITS=1 " in (output := world.hook("rejoin", east, west)), output)
    east.replicates(west)


@story("without an answer the old primary starts writable after 5 s, and the new primary is not fenced by it")
def _(world: World) -> None:
    east, west = failed_over(world)
    with frozen(west):
        start = time.monotonic()
        output = output_of(begin(world, east))
        check(LIMIT - 1 < time.monotonic() - start < 2 * LIMIT and "cannot query west: it does not respond" in output, output)
    east.boot()
    east.sql("INSERT INTO rows VALUES (-2)")
    west.crash()
    check(boots_writable(world, west), "west is the primary")


@story("a standby, a fenced server, a running one, a recovery and a start by a hook ask nobody")
def _(world: World) -> None:
    east, west = failed_over(world)
    for name in ("standby.signal", "recovery.signal"):
        (east.data / name).touch()
        equal(output_of(begin(world, east)), "", f"the output with {name}")
        (east.data / name).unlink()
    lock = os.open(east.data, os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    equal(output_of(begin(world, east)), "", "the output while a hook runs")
    os.close(lock)
    east.boot()
    equal(output_of(begin(world, east)), "", "the output while the server runs")
    check(east.is_primary(), "east was left alone")


@story("a standby, a primary on the same timeline and a primary of another system prove nothing")
def _(world: World) -> None:
    east, west = world.pair()
    east.crash()
    check(boots_writable(world, east), "east is the primary beside its standby")
    east.crash()
    west.crash()
    (west.data / "standby.signal").unlink()
    west.boot()
    check(boots_writable(world, east), "east is the primary beside one on its timeline")

    east, west = failed_over(world)
    initialize(other := world.home / "other data", SCHEMA, "-A", "trust", "--wal-segsize=1")
    run("cp", east.data / "postgresql.auto.conf", other)
    east.data.rename(world.home / "old data")
    other.rename(east.data)
    check(boots_writable(world, east), "east is the primary beside one of another system")


@story("the check for preflight names a server that it cannot query, and declines another database")
def _(world: World) -> None:
    east, west = world.pair()
    equal(output_of(begin(world, east, "--check", "east", str(east.data))), "", "the output")
    output_of(begin(world, east, "--check", "west", str(east.data)), 3)
    output_of(begin(world, east, "--check", "east", BIN), 3)
    output = output_of(begin(world, east, "--check", "east", str(east.data), conf="conninfo[west]+=' user=nobody'\n"), 1)
    check("cannot query west" in output and '"nobody" does not exist' in output, output)
    check("FAIRWAY_WARNING=west has no boot fence" in (output := world.hook("preflight", east, west)), output)


tell(World)
