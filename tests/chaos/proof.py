#!/usr/bin/python3
"""Proves that the chaos test finds real faults: those of release f05b147, and a Fairway that never fails over.

    tests/chaos/proof.py [BUILD]    BUILD has the programs of f05b147; without it they are built from git

A seed does not fix the timing, so each guarantee has several seeds, of which one must show the violation.
"""

import dataclasses
import pathlib
import shlex
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[0] = str(ROOT / "tests")
from chaos.campaign import find_program, run_campaign  # noqa: E402
from chaos.schedule import Event, Schedule, Setup, draw  # noqa: E402
from lab import Lab, check, needs_namespaces, needs_root, story, tell  # noqa: E402

RELEASE = "f05b147"
SEEDS = {"G1": ("postgresql", (34, 2683)), "G3": ("postgresql", (12, 24, 36)), "G4": ("patroni", (21, 40))}
# Its probes have to fail 100 times, so it promises a failover and does not notice the loss of a site.
NEVER_FAILS_OVER = """#!/bin/sh
sed -i 's/"rise": 2/"fall": 100, &/' "$2" && exec {fairwayd} "$@"
"""


@dataclasses.dataclass
class Release:
    programs: pathlib.Path
    hooks: pathlib.Path
    directory: pathlib.Path


def prepare(lab: Lab) -> Release:
    needs_root()
    needs_namespaces()
    source = lab.directory / RELEASE
    source.mkdir()
    archive = subprocess.run(["git", "-C", ROOT, "archive", RELEASE], check=True, stdout=subprocess.PIPE).stdout
    subprocess.run(["tar", "-x", "-C", source], input=archive, check=True)
    build = pathlib.Path(sys.argv[1]).resolve() if sys.argv[1:] else source / "build"
    if not sys.argv[1:]:
        subprocess.run(["meson", "setup", build, source, "-Doptimization=0", "-Ddebug=false", "-Dunity=on", "-Dunity_size=16"], check=True)
        subprocess.run(["meson", "compile", "-C", build, "fairwayd:executable", "fairwayctl:executable"], check=True)
    return Release(build, source / "packaging/examples/runbook", lab.directory)


def finds(guarantee: str, store: str, schedules: list[Schedule], programs: pathlib.Path, hooks: pathlib.Path) -> None:
    outcomes = run_campaign(store, schedules, programs, hooks, len(schedules))
    check(any(guarantee in outcome.guarantees for outcome in outcomes), f"no schedule violates {guarantee}")
    for directory in {outcome.logs.parent for outcome in outcomes}:
        shutil.rmtree(directory)


def add_story(guarantee: str, store: str, seeds: tuple[int, ...]) -> None:
    @story(f"{RELEASE} violates {guarantee}")
    def _(release: Release) -> None:
        finds(guarantee, store, [draw(store, seed) for seed in seeds], release.programs, release.hooks)


for name, (store_name, its_seeds) in SEEDS.items():
    add_story(name, store_name, its_seeds)


@story(f"{RELEASE} violates G2")
def _(release: Release) -> None:
    """After a restart it measured the lag from its first sample, so a standby that was far behind looked current."""
    schedules = [Schedule(f"forgotten-lag-{at}", Setup(), (Event("stall", "standby", 0, 25), Event("kill", at=9, lasts=0.3), Event("power", "primary", at, 25)))
                 for at in (11, 11.5, 12)]
    finds("G2", "postgresql", schedules, release.programs, release.hooks)


@story("a Fairway that never fails over violates G6")
def _(release: Release) -> None:
    programs = release.directory / "never"
    programs.mkdir()
    shutil.copy(find_program(release.programs, "fairwayctl"), programs)
    (programs / "fairwayd").write_text(NEVER_FAILS_OVER.format(fairwayd=shlex.quote(str(find_program(release.programs, "fairwayd")))))
    (programs / "fairwayd").chmod(0o755)
    finds("G6", "postgresql", [Schedule("never-fails-over", Setup(), (Event("power", "primary", 0, 25),))], programs, release.hooks)


tell(prepare)
