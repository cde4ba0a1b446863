#!/usr/bin/python3
"""Proves that the chaos test finds real faults: those of release f05b147, alone and in a cluster, and a Fairway that never fails over.

    tests/chaos/proof.py [BUILD]    BUILD has the programs of f05b147; without it they are built from git

A seed does not fix the timing, so each guarantee has several seeds, of which one must show the violation.
"""

import pathlib
import shlex
import shutil
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[0] = str(ROOT / "tests")
from chaos.campaign import find_program, run_campaign  # noqa: E402
from chaos.release import RELEASE, Release, obtain  # noqa: E402
from chaos.schedule import ClusterSetup, Event, Schedule, Setup, draw  # noqa: E402
from lab import check, story, tell  # noqa: E402

SEEDS = {"G1": ("postgresql", (34, 2683)), "G3": ("postgresql", (12, 24, 36)), "G4": ("patroni", (21, 40))}
# Its probes have to fail 100 times, so it promises a failover and does not notice the loss of a site.
NEVER_FAILS_OVER = """#!/bin/sh
sed -i 's/"rise": 2/"fall": 100, &/' "$2" && exec {fairwayd} "$@"
"""


def finds(guarantee: str, store: str, schedules: list[Schedule], programs: pathlib.Path, hooks: pathlib.Path, saying: str = "") -> None:
    outcomes = run_campaign(store, schedules, programs, hooks, len(schedules))
    violations = [v for outcome in outcomes if outcome.verdict for v in outcome.verdict.violations]
    check(any(v.guarantee == guarantee and saying in v.text for v in violations), f"no schedule violates {guarantee} {saying}")
    for directory in {outcome.logs.parent for outcome in outcomes}:
        shutil.rmtree(directory)


def add_story(guarantee: str, store: str, seeds: tuple[int, ...]) -> None:
    @story(f"{RELEASE} violates {guarantee}")
    def _(release: Release) -> None:
        finds(guarantee, store, [draw(store, seed, states=False) for seed in seeds], release.programs, release.hooks)


for name, (store_name, its_seeds) in SEEDS.items():
    add_story(name, store_name, its_seeds)


@story(f"{RELEASE} violates G2")
def _(release: Release) -> None:
    """After a restart it measured the lag from its first sample, so a standby that was far behind looked current."""
    schedules = [Schedule(f"forgotten-lag-{at}", Setup(), (Event("stall", "standby", 0, 25), Event("kill", at=9, lasts=0.3), Event("power", "primary", at, 25)))
                 for at in (11, 11.5, 12)]
    finds("G2", "postgresql", schedules, release.programs, release.hooks)


def add_cluster_story(fault: str, guarantee: str, saying: str, cluster: ClusterSetup, *events: Event) -> None:
    """`saying`: words that the violation must have."""
    @story(f"a cluster of {RELEASE} violates {guarantee}: {fault}")
    def _(release: Release) -> None:
        schedules = [Schedule(f"{fault.replace(' ', '-')}-{attempt}", Setup(cluster=cluster), events) for attempt in (1, 2)]
        finds(guarantee, "postgresql", schedules, release.programs, release.hooks, saying)


LOSS = Event("site_loss", "primary", 10, 30)
add_cluster_story("a switch is replayed", "G8", "nobody had asked", ClusterSetup(),
                  Event("switchover", "standby"), Event("node_power", "", 0, 90, "prepare", "hook", "back"), Event("switchover", "standby", 2, anchor="rejoined"))
add_cluster_story("one vote fences", "G5", "", ClusterSetup(), Event("change_check", lasts=40, node="ns2"), Event("blind", "primary", 3, 17, node="ns2"))
add_cluster_story("ready without a node", "G6", "", ClusterSetup(), Event("node_power", lasts=30, node="ns3", until="moved"), LOSS)
add_cluster_story("ready without etcd", "G6", "", ClusterSetup(), Event("etcd_cut", lasts=30, node="ns2", until="moved"), LOSS)
add_cluster_story("a drain is lost", "G8", "in spite of", ClusterSetup(),
                  Event("drain_www", "primary"), Event("rename", "primary", 4, 2, "previous", "ns2"), Event("node_wipe", "", 0, 0.5, "previous", "ns3"))
add_cluster_story("two hooks at once", "G3", "began while", ClusterSetup(prepare=12),
                  Event("add_service", lasts=40, node="ns2"), Event("switchover", "standby", 4), Event("isolate", "", 0, 14, "prepare", "hook"))


@story("a Fairway that never fails over violates G6")
def _(release: Release) -> None:
    programs = release.directory / "never"
    programs.mkdir()
    shutil.copy(find_program(release.programs, "fairwayctl"), programs)
    (programs / "fairwayd").write_text(NEVER_FAILS_OVER.format(fairwayd=shlex.quote(str(find_program(release.programs, "fairwayd")))))
    (programs / "fairwayd").chmod(0o755)
    finds("G6", "postgresql", [Schedule("never-fails-over", Setup(), (Event("power", "primary", 0, 25),))], programs, release.hooks)


tell(lambda lab: obtain(lab, pathlib.Path(sys.argv[1]) if sys.argv[1:] else None))
