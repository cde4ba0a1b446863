#!/usr/bin/env python3
"""Proves that the chaos test demands success: each broken hook fails a schedule that the shipped hooks pass (`run --fixed short`). It needs root.

The broken hooks are wrappers around the shipped ones for PostgreSQL. Another wrapper keeps fairwayd from failing over. $FAIRWAY_BUILD has the programs.
"""

import contextlib
import io
import os
import pathlib
import shlex
import shutil
import sys
import tempfile
import textwrap
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[0] = str(ROOT / "tests")
from chaos.campaign import find_program, run_campaign  # noqa: E402
from chaos.name_server import HOOK_TIMEOUTS  # noqa: E402
from chaos.report import Outcome, describe  # noqa: E402
from chaos.schedule import FIXED, SHORT_NAMES, Event, Schedule, Setup  # noqa: E402
from lab import Lab, check, needs_namespaces, needs_root, story, tell  # noqa: E402

STORE = "postgresql"
SHIPPED = ROOT / "packaging/runbooks" / STORE
BUILD = pathlib.Path(os.environ.get("FAIRWAY_BUILD", ROOT / "build")).resolve()
# Its probes have to fail 100 times, so it promises a failover and does not notice the loss of a site.
NEVER_FAILS_OVER = """#!/bin/sh
sed -i 's/"rise": 2/"fall": 100, &/' "$2" && exec {fairwayd} "$@"
"""


@dataclass(frozen=True)
class Defect:
    name: str
    step: str
    prelude: str  # shell commands that run before the shipped hook
    schedule: str
    violations: tuple[tuple[str, str], ...]  # each rule that must be violated, and words that its violation must have


DEFECTS = (  # the slowest first
    Defect("a promote that stalls for 40 s", "promote", "sleep 40", "short-power-loss", (("G6", "no write succeeded"),)),
    Defect("a rejoin that always fails", "rejoin", "exit 1", "short-partition", (("END", "east accepts writes"), ("NOTE", "east does not replicate"))),
    Defect("a promote that skips its proof", "promote", "unset FAIRWAY_NO_LOSS", "short-unproven-switchover", (("G1", "the planned switch from east to west lost"),)),
    Defect("a fence that does nothing", "fence", "exit 0", "short-partition", (("G3", "east accepted"),)),
    Defect("a fence that does nothing", "fence", "exit 0", "short-switchover", (("SWITCH", "did not move the primary"),)),
)


def run_with(defect: Defect, hooks: pathlib.Path) -> Outcome:
    (hooks / STORE).mkdir(parents=True)
    for step in HOOK_TIMEOUTS:
        wrapper, shipped = hooks / STORE / f"{step}.sh", shlex.quote(str(SHIPPED / f"{step}.sh"))
        wrapper.write_text(f'#!/bin/sh\n{defect.prelude if step == defect.step else ""}\nexec {shipped} "$@"\n')
        wrapper.chmod(0o755)
    return run_campaign(STORE, [FIXED[defect.schedule]], BUILD, hooks, 1, keep=True)[0]


def run_all(lab: Lab) -> dict[Defect, Outcome]:
    needs_root()
    needs_namespaces()
    # A campaign prints its violations as failures.
    with contextlib.redirect_stdout(io.StringIO()), ThreadPoolExecutor(2) as pool:
        return dict(zip(DEFECTS, pool.map(run_with, DEFECTS, (lab.directory / f"hooks-{number}" for number in range(len(DEFECTS))))))


def expect_violations(outcome: Outcome, violations: tuple[tuple[str, str], ...]) -> None:
    found = outcome.verdict.violations if outcome.verdict else []
    quoted = textwrap.indent(describe(STORE, outcome), "    > ")  # so that tests/run does not take a provoked breach for a real one
    for rule, words in violations:
        check(any(v.guarantee == rule and words in v.text for v in found), f"no violation of {rule} has \"{words}\"; logs: {outcome.logs}\n{quoted}")
    print(describe(STORE, outcome).splitlines()[0])
    shutil.rmtree(outcome.logs.parent)


def add_story(defect: Defect) -> None:
    @story(f"{defect.name} violates {' and '.join(rule for rule, _ in defect.violations)} in {defect.schedule}")
    def _(outcomes: dict[Defect, Outcome]) -> None:
        check(defect.schedule in SHORT_NAMES, "the shipped hooks are not tested with this schedule")
        expect_violations(outcomes[defect], defect.violations)


for each in DEFECTS:
    add_story(each)


@story("a Fairway that never fails over violates G6")
def _(outcomes: dict[Defect, Outcome]) -> None:
    schedule = Schedule("never-fails-over", Setup(), (Event("power", "primary", 0, 25),))
    with tempfile.TemporaryDirectory() as directory, contextlib.redirect_stdout(io.StringIO()):
        programs = pathlib.Path(directory)
        shutil.copy(find_program(BUILD, "fairwayctl"), programs)
        (programs / "fairwayd").write_text(NEVER_FAILS_OVER.format(fairwayd=shlex.quote(str(find_program(BUILD, "fairwayd")))))
        (programs / "fairwayd").chmod(0o755)
        outcome, = run_campaign(STORE, [schedule], programs, SHIPPED.parent, 1, keep=True)
    expect_violations(outcome, (("G6", ""),))


tell(run_all)
