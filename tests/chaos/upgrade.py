#!/usr/bin/env python3
"""Upgrades a cluster or a pair from the previous release, one node at a time and under load, with a failover and a switchover in the mixed state. It needs root.

Each node has the hooks of its own release. A drain and a freeze are given at the start, and must hold to the end.
"""

import argparse
import math
import os
import pathlib
import shutil
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[0] = str(ROOT / "tests")
from chaos.campaign import run_campaign  # noqa: E402
from chaos.release import PREVIOUS, Release, obtain  # noqa: E402
from chaos.schedule import ClusterSetup, Event, Schedule, Setup  # noqa: E402
from lab import Failure, check, equal, story, tell  # noqa: E402

CALM = 8  # seconds after a move, after which the judge allows no answer to change


def upgrades(nodes: tuple[str, ...], at: float) -> list[Event]:
    return [Event("new_release", at=1 if number else at, anchor="previous", node=node) for number, node in enumerate(nodes)]


def upgrade(release: Release, first: tuple[str, ...], last: tuple[str, ...]) -> None:
    """The node in the target datacenter runs the hooks: ns2 those of the failover to west, and ns1 those of the switchover back."""
    events = (Event("drain_www", "primary", node="ns2" if options.pair else "ns3"), Event("freeze_mail", anchor="previous", node="ns1"), *upgrades(first, CALM),
              Event("site_loss", "primary", 5, 60, "previous"), Event("wait", lasts=120, anchor="previous", until="rejoined"),
              Event("switchover", "standby", 2, anchor="previous"), Event("wait", lasts=120, anchor="previous", until="back"), *upgrades(last, CALM))
    # The operator does not follow the advice of status to end the freeze.
    cluster = ClusterSetup(etcd_auth=not options.pair, old=True, pair=options.pair)
    setup = Setup(reaction=math.inf, write_test=options.write_test, cluster=cluster)
    schedule = Schedule(f"{'-'.join(first)}-first", setup, events)
    outcome, = run_campaign("postgresql", [schedule], options.build.resolve(), ROOT / "packaging/runbooks", 1, True, (release.programs, release.hooks))
    history, verdict = outcome.history, outcome.verdict
    if not history or not verdict:
        raise Failure("the schedule could not be run")
    equal([v.text for v in verdict.violations], [], "violations")
    equal([(p.new, p.cause, p.run.node) for p in verdict.promotions], [("west", "automatic", "ns2"), ("east", "planned", "ns1")], "promotions")
    equal(verdict.overrides, 2, "overrides that were judged")
    check(not any(c.words[0] in ("undrain", "unfreeze") for c in history.commands), "the operator has ended an override")
    upgraded = {c.node: c for c in history.commands if c.words == ("upgrade",) and c.status == 0}
    equal(list(upgraded), [*first, *last], "upgraded nodes")
    check(all(upgraded[first[-1]].end < p.run.start < upgraded[last[0]].start for p in verdict.promotions), "a promotion was not in the mixed state")
    shutil.rmtree(outcome.logs.parent)


parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("--pair", action="store_true", help="a pair instead of three nodes")
parser.add_argument("--write-test", action="store_true", help="the check has `write_test: true`; otherwise only the new nodes run the write test")
parser.add_argument("--build", type=pathlib.Path, default=os.environ.get("FAIRWAY_BUILD", ROOT / "build"), help="where the new fairwayd and fairwayctl are")
parser.add_argument("--old", type=pathlib.Path, help="where those of the previous release are; by default they are built from git")
options = parser.parse_args()
OTHERS = ("ns1",) if options.pair else ("ns1", "ns3")


@story(f"the last node of {PREVIOUS} runs the failover")
def _(release: Release) -> None:
    upgrade(release, OTHERS[::-1], ("ns2",))


@story(f"the first node that is upgraded from {PREVIOUS} runs the failover")
def _(release: Release) -> None:
    upgrade(release, ("ns2",), OTHERS)


tell(lambda lab: obtain(options.old))
