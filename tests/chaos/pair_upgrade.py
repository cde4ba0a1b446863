#!/usr/bin/env python3
"""Links two name servers of the previous release and upgrades the pair as docs/upgrading.md says, and goes back, under load. It needs root.

The primary is lost while only one node has `cluster.pair`. The judge checks the whole history, except for what only a pair promises while
the nodes are not linked.
"""

import argparse
import contextlib
import dataclasses
import math
import os
import pathlib
import shutil
import sys
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[0] = str(ROOT / "tests")
from chaos.campaign import run_campaign  # noqa: E402
from chaos.history import History  # noqa: E402
from chaos.judge import Verdict, judge  # noqa: E402
from chaos.pair_rules import hooks_run_in_target  # noqa: E402
from chaos.release import PREVIOUS, Release, obtain  # noqa: E402
from chaos.schedule import ClusterSetup, Event, Schedule, Setup  # noqa: E402
from lab import Failure, check, equal, story, tell  # noqa: E402

CALM = 8  # seconds after a move, after which the judge allows no answer to change
SETTLE = Event("settle", at=3)
GOSSIP = [Event("gossip", node="ns1"), Event("gossip", node="ns2")]
UPGRADE = [Event("new_release", at=CALM, node="ns1"), Event("new_release", node="ns2"), SETTLE]
DATABASE_LOSS = [Event("power", "primary", CALM, 60), SETTLE]
SITE_LOSS = [Event("site_loss", "primary", CALM, 30, until="late"), SETTLE]


def command(node: str, line: str) -> Event:
    return Event("command", at=1, node=node, words=tuple(line.split()))


def when(history: History, note: str) -> float:
    return next((at for at, text in history.work if text == note), math.inf)


def overrides(history: History, since: float) -> list[list[str]]:
    """Of ns1 and ns2, at the next `settle`."""
    return [text.partition(": ")[2].replace(".gtm.example.com", "").split(", ") for at, text in history.work if at > since and "has the overrides" in text][:2]


def as_pair(history: History, linked: float) -> History:
    """An override of an unlinked node has to hold on both nodes only once they are linked. Until then the judge regards its result as unknown."""
    local = [c for c in history.commands if c.words[0] in ("drain", "freeze") and c.end < linked]
    shared = {c.words[:3]: dataclasses.replace(c, start=linked, end=linked + 1) for c in local}
    return dataclasses.replace(history, commands=[*(dataclasses.replace(c, status=3) if c in local else c for c in history.commands), *shared.values()])


@contextlib.contextmanager
def carried_out(release: Release, sites: tuple[str, str], steps: list[Event], failovers: list[tuple[str, str]]) -> Iterator[History]:
    """`failovers`: the target of each, and the only node that may run its hooks. The logs are kept if a check fails."""
    events = tuple(dataclasses.replace(step, anchor="previous" if number else "") for number, step in enumerate(steps))
    schedule = Schedule(f"from-{sites[0]}", Setup(sites, reaction=math.inf, cluster=ClusterSetup(pair=True, old=True, linked=False)), events)
    outcome, = run_campaign("postgresql", [schedule], options.build.resolve(), ROOT / "packaging/runbooks", 1, True, (release.programs, release.hooks), verdict_of)
    history, verdict = outcome.history, outcome.verdict
    if not history or not verdict:
        raise Failure("the schedule could not be run")
    equal([v.text for v in verdict.violations], [], "violations")
    equal([(p.new, p.cause) for p in verdict.promotions], [(site, "automatic") for site, _ in failovers], "promotions")
    equal([(h.step, h.target, h.node) for h in history.hooks if h.step != "preflight"],
          [(step, site, node) for site, node in failovers for step in ("prepare", "fence", "promote", "rejoin")], "hooks")
    check(when(history, "ns1 is linked") < verdict.promotions[0].run.start < when(history, "ns2 is linked"), "the first failover was not in the mixed state")
    yield history
    shutil.rmtree(outcome.logs.parent)


def verdict_of(history: History) -> Verdict:
    """Unlinked nodes page separately, and ns2 runs the hooks for either datacenter. `carried_out` compares the node of every hook."""
    linked, unlinked = when(history, "ns2 is linked"), when(history, "ns1 is unlinked")
    verdict = judge(as_pair(history, linked))
    excused = [*hooks_run_in_target(history), *(v for v in verdict.violations if v.guarantee == "PAGES")]
    return dataclasses.replace(verdict, violations=[v for v in verdict.violations if v not in excused or linked < v.at < unlinked])


@story("ns2 alone fails over to west while only ns1 has the key; the upgraded pair shares its overrides, and fails over in both directions")
def _(release: Release) -> None:
    steps = [command("ns1", "drain www east --reason test"), command("ns1", "drain mail west --reason test"), command("ns2", "drain mail west --reason test"),
             command("ns2", "freeze mail --reason test"), *GOSSIP, Event("link", node="ns1"), *DATABASE_LOSS, Event("link", at=CALM, node="ns2"), SETTLE, *UPGRADE,
             command("ns1", "unfreeze mail"), command("ns2", "undrain www east"), command("ns1", "undrain mail west"), SETTLE, *SITE_LOSS, *SITE_LOSS]
    with carried_out(release, ("east", "west"), steps, [("west", "ns2"), ("east", "ns1"), ("west", "ns2")]) as history:
        equal(overrides(history, 0), [["drain:mail in west", "drain:www in east"], ["drain:mail in west", "freeze:mail"]], "overrides in the mixed state")
        equal(overrides(history, when(history, "ns2 is linked")), [["drain:mail in west", "drain:www in east", "freeze:mail"]] * 2, "overrides of the pair")
        equal(overrides(history, max(c.end for c in history.commands if c.words[0] == "undrain")), [[""]] * 2, "overrides after each was ended on one node")


@story("ns2 alone fails over to east while only ns1 has the key; on the way back ns1 runs no hook from its reload on")
def _(release: Release) -> None:
    downgrade = [Event("old_release", at=3, node="ns1"), Event("old_release", node="ns2"), SETTLE]
    steps = [*GOSSIP, Event("link", node="ns1"), *DATABASE_LOSS, Event("link", at=CALM, node="ns2"), SETTLE, *UPGRADE,
             command("ns1", "drain mail east --reason test"), *downgrade, Event("unlink", at=3, node="ns1"), *DATABASE_LOSS,
             Event("unlink", node="ns2"), Event("no_gossip", node="ns1"), Event("no_gossip", node="ns2"), SETTLE, *DATABASE_LOSS]
    with carried_out(release, ("west", "east"), steps, [("east", "ns2"), ("west", "ns2"), ("east", "ns2")]) as history:
        equal(overrides(history, when(history, "ns2 gets the old release")), [["drain:mail in east"]] * 2, "overrides after the downgrade")


parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("--build", type=pathlib.Path, default=os.environ.get("FAIRWAY_BUILD", ROOT / "build"), help="where the new fairwayd and fairwayctl are")
parser.add_argument("--old", type=pathlib.Path, help=f"where those of {PREVIOUS} are; by default they are built from git")
options = parser.parse_args()
tell(lambda lab: obtain(options.old))
