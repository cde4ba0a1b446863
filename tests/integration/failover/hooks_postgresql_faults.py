#!/usr/bin/env python3
"""Fails each call from which a PostgreSQL hook decides or reports, in turn. The hook has to fail, or its result has to be true.

    hooks_postgresql_faults.py [SCENARIO [CALL]]     regular expressions that select functions of this file, and calls
"""

import dataclasses
import pathlib
import re
import shlex
import sys
from typing import Any, Callable

if "--help" in sys.argv[1:]:  # before the imports, which need further packages
    print(f"usage: {sys.argv[0]}\n\n{__doc__}")
    sys.exit()

from hooks_postgresql_world import BIN, Server, World, run
from lab import Failure, check, equal, story, tell, wait_until
from lab.failing_calls import FailingCalls

SCENARIO, CALL = [*sys.argv[1:], "", ""][:2]
# The test of a commit runs psql through `timeout`.
PROGRAMS = [*(f"{BIN}/{name}" for name in ("psql", "postgres", "pg_controldata", "pg_ctl", "pg_isready", "pg_rewind", "pg_waldump")),
            "awk", "base64", "cat", "find", "grep", "readlink", "realpath", "stat", "timeout"]
# More than the attempts of a call, but a hook that waits for a condition need not wait for its timeout.
TIMES = 4
SYNC = "synchronous_standby_names"
REFUSED, LOST, MARK = 113, 5, 1234567891


@dataclasses.dataclass
class Trial:
    """A hook from east to west. The judge gets its exit status and its output."""

    hook: str
    judge: Callable[[int, str], None]
    status: int = 0  # without a failure
    conf: str = ""
    variables: dict[str, Any] = dataclasses.field(default_factory=dict)
    is_repeatable: bool = False

    def run(self, world: World, failure: str) -> tuple[int, str]:
        process = world.begin(self.hook, world.east, world.west, f"{self.conf}\n{failure}", **self.variables)
        output = process.communicate(timeout=150)[0]
        return process.returncode, output


def fail_each_call(world: World, prepare: Callable[[World], Trial]) -> None:
    calls, trial = FailingCalls(world.lab.directory, PROGRAMS), prepare(world)
    status, output = trial.run(world, calls.settings())
    equal(status, trial.status, f"{output}\nthe exit status without a failure")
    trial.judge(status, output)
    check(calls.calls() and "unknown" not in output, f"the run without a failure:\n{output}")
    selected, failed, problems = [call for call in calls.calls() if re.search(CALL, call)], 0, []
    for call in selected:
        trial = trial if trial.is_repeatable else prepare(world)
        status, output = trial.run(world, calls.settings(call, TIMES))
        failed += calls.has_failed()
        try:
            trial.judge(status, output)
        except Failure as problem:
            problems.append(f"{call}: {problem}\nexit status {status}:\n{output}")
    print(f"        {failed} of {len(selected)} calls have failed", flush=True)
    check(not problems, "\n".join(problems))
    check(failed >= 0.7 * len(selected), "the calls keep their names")  # some depend on timing


def scenario(title: str) -> Callable[[Callable[[World], None]], object]:
    return lambda function: re.search(SCENARIO, function.__name__) and story(title)(function)


def each_call(title: str) -> Callable[[Callable[[World], Trial]], object]:
    return lambda prepare: re.search(SCENARIO, prepare.__name__) and story(title)(lambda world: fail_each_call(world, prepare))


def crashed_pair(world: World, lost: int, switches_segment: bool = False) -> tuple[Server, Server]:
    """East has crashed with so many commits that west lacks. Its next segments are allocated, and all zeros."""
    east, west = world.pair(wal_keep_size="64MB")
    if switches_segment:
        east.sql("INSERT INTO rows VALUES (0)", "SELECT pg_switch_wal()")
    position = east.value("SELECT pg_current_wal_flush_lsn()")
    wait_until("west has all WAL", lambda: west.value(f"SELECT pg_last_wal_receive_lsn() >= '{position}'") == "True", 20)
    if lost:
        west.link.flowing.clear()
        east.sql(*[f"INSERT INTO rows VALUES ({MARK - 1})"] * (lost - 1), "SELECT pg_switch_wal()", f"INSERT INTO rows VALUES ({MARK})")
    east.crash()
    last = max((east.data / "pg_wal").glob("0" * 7 + "?" * 17))
    # With so many, a directory in the order of a hash nearly always lists one of them first.
    run("truncate", "--size=1M", *(last.with_name(f"{int(last.name, 16) + n:024X}") for n in range(1, 31)))
    return east, west


def has_mark(directory: pathlib.Path) -> bool:
    return any(MARK.to_bytes(4, "little") in file.read_bytes() for file in directory.glob("0" * 7 + "?" * 17))


def rejoin_trial(world: World, lost: int, switches_segment: bool = False) -> Trial:
    east, west = crashed_pair(world, lost, switches_segment)
    west.sql("SELECT pg_promote()", "ALTER SYSTEM SET primary_slot_name = west", "SELECT pg_reload_conf()")

    def judge(status: int, output: str) -> None:
        counts = re.findall(r"^FAIRWAY_LOST_COMMITS=(\S*)", output, re.M)
        copies = list(world.home.glob("*.diverged/*/pg_wal"))
        check(set(counts) <= {str(lost), "unknown"}, f"{lost} commits are lost, and the hook reports {counts}")
        check("unknown" not in counts or copies, "the WAL is saved if the count is unknown")
        check(not lost or any(map(has_mark, [*copies, east.data / "pg_wal"])), "the last lost write still exists")
        check(status != REFUSED or not lost or has_mark(east.data / "pg_wal"), "a refusal has rewound nothing")
        if status == 0:
            check(not lost or any(world.home.glob("*.diverged/*/data/global/pg_control")), "the data directory is copied")
            check(counts and (not lost or any(map(has_mark, copies))), "the lost writes are reported and saved")
            equal(east.value("SHOW primary_slot_name"), "east", "the slot")
            east.replicates(west)
    return Trial("rejoin", judge)


@scenario("without pg_waldump, rejoin saves the WAL and completes, whether or not writes are lost")
def without_waldump(world: World) -> None:
    for lost in (LOST, 0):
        trial = rejoin_trial(world, lost)
        status, output = trial.run(world, world.wrap("pg_waldump", "exit 1"))
        check(status == 0 and "FAIRWAY_LOST_COMMITS=unknown /" in output, output)
        trial.judge(status, output)


@scenario("WAL that ends with its segment has no lost commits, and one failure of pg_waldump does not change that")
def segment_boundary(world: World) -> None:
    trial = rejoin_trial(world, 0, switches_segment=True)
    status, output = trial.run(world, FailingCalls(world.lab.directory, PROGRAMS).settings("east pg_waldump *", 1))
    check(status == 0 and "FAIRWAY_LOST_COMMITS=0" in output, output)
    trial.judge(status, output)


@scenario("a promoted database that is read-only is no refusal, and no reason to relax synchronous replication")
def read_only(world: World) -> None:
    west = synchronous_target(world, default_transaction_read_only="on")
    for _ in range(2):
        world.hook("promote", world.east, west, 1, "default_transaction_read_only is on")
    equal((west.is_primary(), west.value(f"SHOW {SYNC}")), (True, "north"), "the new primary")


@each_call("rejoin reports the lost commits or that their number is unknown, and saves them")
def rejoin_with_loss(world: World) -> Trial:
    return rejoin_trial(world, LOST)


@each_call("a switchover promotes no standby that lacks writes")
def promote_with_loss(world: World) -> Trial:
    east, west = crashed_pair(world, LOST)
    world.hook("fence", east, west)
    return Trial("promote", lambda status, _: check(status != 0 and not west.is_primary(), "west is still a standby"), REFUSED,
                 variables={"NO_LOSS": 1, "SECONDS_LEFT": 20}, is_repeatable=True)


def synchronous_target(world: World, **settings: str) -> Server:
    """East is lost, and north can confirm the commits of west."""
    world.clear(*world.servers)
    world.west.create(world.east.create(), synchronous_standby_names="north", **settings)
    world.north.create(world.west)
    world.east.power_off()
    return world.west


@each_call("promote refuses only before the promotion, keeps WAL, and stays synchronous beside a standby that confirms")
def promote(world: World) -> Trial:
    west = synchronous_target(world)

    def judge(status: int, output: str) -> None:
        check(status != REFUSED or not west.is_primary(), "the target of a refusal is a standby")
        equal(west.value(f"SHOW {SYNC}"), "north", SYNC)
        if status == 0:
            equal((west.is_primary(), west.value("SHOW wal_keep_size")), (True, "1GB"), "the new primary")
            world.north.replicates(west)
    return Trial("promote", judge)


@each_call("a fence that succeeds has stopped the primary, and a failed program gets no running primary cut off")
def fence(world: World) -> Trial:
    world.clear(world.east, world.west)
    east = world.east.create()

    def judge(status: int, output: str) -> None:
        check(status != 0 or (not east.processes() and (east.data / "standby.signal").exists()), "east is fenced")
    return Trial("fence", judge)


@each_call("the fence of a wrong data directory never succeeds")
def fence_wrong_data(world: World) -> Trial:
    world.clear(world.east, world.west)
    world.east.create()
    run("cp", "-a", world.home / "template", world.west.data)
    return Trial("fence", lambda status, _: equal(status, 1, "the exit status"), 1, f"data[east]={shlex.quote(str(world.west.data))}",
                 is_repeatable=True)


@each_call("an unfence that succeeds leaves a primary")
def unfence(world: World) -> Trial:
    east, west = world.pair()
    world.hook("fence", east, west)
    return Trial("unfence", lambda status, _: check(status != 0 or east.is_primary(), "east is the primary"))


@each_call("unfence makes no second primary")
def unfence_after_promotion(world: World) -> Trial:
    east, west = crashed_pair(world, 0)
    west.sql("SELECT pg_promote()")
    return Trial("unfence", lambda status, _: check(status != 0 and not east.processes(), "east stays stopped"), 1, is_repeatable=True)


@each_call("the preflight of a switchover never passes for a standby that does not stream")
def preflight_without_stream(world: World) -> Trial:
    _, west = world.pair()
    west.set("primary_conninfo", "")
    wait_until("west does not stream", lambda: not west.sql("SELECT 1 FROM pg_stat_wal_receiver"), 10)
    return Trial("preflight", lambda status, _: equal(status, 1, "the exit status"), 1, variables={"NO_LOSS": 1}, is_repeatable=True)


@each_call("a preflight that passes has exactly the warnings that apply")
def preflight(world: World) -> Trial:
    east, west = world.pair(max_connections="200")
    east.sql("SELECT pg_create_physical_replication_slot('west')", "SELECT pg_create_physical_replication_slot('other')")
    west.set("primary_slot_name", "west")
    east.set(SYNC, "west")

    def judge(status: int, output: str) -> None:
        warnings = re.findall(r"^FAIRWAY_WARNING=(?!.*the volume|Only cut_off|.*no boot fence).*", output, re.M)
        expected = ("max_connections is 200", "is set in east but not in west", "slots of east: other.")
        check(status != 0 or (len(warnings) == len(expected) and all(text in output for text in expected)), "the warnings")
    return Trial("preflight", judge, is_repeatable=True)


tell(World)
