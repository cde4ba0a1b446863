"""The judge's rule for the answers at the end: G9."""

import itertools
import math
from collections.abc import Iterator

from .history import Command, History, Sample
from .promotions import REFUSED
from .violation import Violation, long_stalls


def _scope(command: Command) -> tuple[str, ...]:
    return command.words[1:command.words.index("--reason")] if "--reason" in command.words else command.words[1:]


def override_ended(history: History, override: Command) -> float:
    return min((c.end for c in history.commands if c.words[0] == f"un{override.words[0]}" and _scope(c) == _scope(override) and c.status == 0
                and c.start > override.start), default=math.inf)


def has_healed(history: History) -> bool:
    """Every fault has healed, and every drain or freeze that may have been accepted has been ended."""
    overrides = [c for c in history.commands if c.words[0] in ("drain", "freeze") and c.status != 1]
    return all(f.end < math.inf for f in history.faults) and all(override_ended(history, o) < math.inf for o in overrides)


def flapped(history: History) -> set[str]:
    """The sites whose application may have failed twice. They stay out of rotation for 10 minutes, which is longer than a schedule."""
    def failures(site: str) -> int:
        errors = [at for at, place in history.failures if place == site]  # three of them, 250 ms apart, are a verdict
        gaps = [(a, b) for a, b in itertools.pairwise(history.passes.get(site, [])) if b > history.start
                and (b - a > 1.5 * history.timing.interval or (b - a > 0.5 and sum(a < at < b for at in errors) >= 3))]
        # A node in a partitioned site loses all other sites, and the other nodes' probes hide that gap.
        # The partition of a pair includes the fault `public` of each site.
        faults = [f for f in history.faults if not (history.is_pair and f.kind == "partition")]
        hidden = [f for f in faults if (f.kind in ("power", "partition", "blind", "public") and f.site == site) or (f.kind == "partition" and history.machines)]
        separate = sum(not any(f.overlaps(a, b) for f in hidden) for a, b in gaps)
        return max(len(gaps), len(hidden) + separate)
    return {site for site in history.sites if failures(site) > 1}


def left_to_repair(history: History) -> set[str]:
    """The sites whose last rejoin hook has failed. It is not retried, and their application may need its database."""
    last = {run.source: run for run in history.hooks if run.step == "rejoin"}
    return {site for site, run in last.items() if run.status and run.status < 128 and run.status != REFUSED}


def displaced(history: History, answers: list[Sample], primary: str) -> Iterator[tuple[Sample, str]]:
    """The answers that differ from those at the start, each with the expected one. shop is expected at its primary, which may have moved."""
    before, excused = {s.service: s.site for s in history.before}, flapped(history) | left_to_repair(history)
    for s in answers:
        expected = primary if s.service == "shop" else before[s.service]
        missing = set(expected.split("+")) - set(s.site.split("+"))
        flaps = s.service != "shop" and s.site and missing and missing <= excused
        if s.site != expected and not flaps:
            yield s, expected


def traffic_returns(history: History, primary: str) -> Iterator[Violation]:
    for s, expected in displaced(history, history.after, primary) if has_healed(history) else ():
        stalled = any(start < s.asked < end + history.timing.detection for start, end in long_stalls(history))
        if s.service == "shop" or not stalled:
            yield Violation("G9", s.asked, f"everything has healed, but {s.node} answers {s.service} with {s.site or 'nothing'} instead of {expected}")
