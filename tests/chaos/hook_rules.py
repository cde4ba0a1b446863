"""The judge's rules for the hooks of a cluster: tokens grow (G3), and no hook runs without a cause (G8)."""

import itertools
import math
from collections.abc import Iterator

from .history import Command, History, HookRun
from .promotions import Promotion, asks_for_switch, target_of
from .violation import SLACK, VISIBLE, Violation, concerns, long_stalls


def _runs(history: History) -> list[HookRun]:
    return sorted((h for h in history.hooks if h.step != "preflight"), key=lambda h: h.start)


def tokens_grow(history: History) -> Iterator[Violation]:
    for first, second in itertools.pairwise(_runs(history)):
        if (second.token or 0) <= (first.token or 0):
            yield Violation("G3", second.start, f"the hook {second.name} got the token {second.token}, after {first.token} for {first.name}")


def hooks_have_cause(history: History, promotions: list[Promotion]) -> Iterator[Violation]:
    for run in _runs(history):
        if objection := _objection(history, promotions, run):
            yield Violation("G8", run.start, f"the hook {run.name} ran for {run.source}>{run.target}, although {objection}")


def _objection(history: History, promotions: list[Promotion], run: HookRun) -> str:
    last = next((p for p in reversed(promotions) if p.run.start < run.start), None)
    primary, since = (last.new, last.run.start) if last else (history.sites[0], -math.inf)
    earlier = [h for h in _runs(history) if since <= h.start < run.start]
    done = [h for h in earlier if _is_settled(history, h)]
    rolled_back = max((h.end for h in done if h.step == "unfence"), default=since)
    if run.step == "rejoin":
        if run.source == primary or not any(h.step == "promote" for h in earlier):
            return f"{run.source} had not been replaced"
        return f"{run.source} had rejoined" if any(h.step == "rejoin" and h.source == run.source for h in done) else ""
    if run.step == "unfence":
        return "" if any(h.step == "fence" and h.start >= rolled_back for h in earlier) else "nothing was fenced"
    if run.target == primary:
        return f"{primary} was the primary" if not last or any(h.step == "promote" and h.target == primary for h in done) else ""
    if _has_failed(history, run, rolled_back):
        return ""
    requests = _requests(history, run, rolled_back)
    if not requests:
        return "nothing had failed and nobody had asked for it"
    return "" if any(c.status not in (1, 2) or c.end > run.start - 1 for c in requests) else "the command had reported that it moved nothing"


def _is_settled(history: History, run: HookRun) -> bool:
    """It has succeeded, and its node has had the chance to tell the cluster. Otherwise it may run again."""
    start, end = run.start, run.end + SLACK
    hindered = any(f.overlaps(start, end) and (f.machine == run.node or f.kind in ("etcd_power", "etcd_restore", "partition")) for f in history.faults)
    replaced = any(c.words[0] == "upgrade" and c.node == run.node and c.start < end and c.end > start for c in history.commands)
    return run.status == 0 and not hindered and not replaced


def _has_failed(history: History, run: HookRun, since: float) -> bool:
    return (any(f.kind in VISIBLE and f.overlaps(since - SLACK, run.start) for f in history.faults)
            or any(start < run.start and end > since for start, end in long_stalls(history)))


def _requests(history: History, run: HookRun, since: float) -> list[Command]:
    """An approval is none, because the operator approves whatever status offers."""
    return [c for c in history.commands if c.start < run.start and c.end > since and concerns(c, "shop")
            and (target_of(history, c) == run.target if asks_for_switch(c) else c.words[0] == "drain" and run.source in c.words)]
