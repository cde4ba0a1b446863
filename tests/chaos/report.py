"""What the chaos test prints: a line for each schedule, a timeline for a violation, and the counts."""

import collections
import itertools
import math
import pathlib
import time
from collections.abc import Iterator
from dataclasses import dataclass

from .history import History
from .judge import Verdict
from .loss_rules import seconds_of
from .schedule import Schedule
from .violation import NODE_DOWN


@dataclass
class Outcome:
    schedule: Schedule
    logs: pathlib.Path
    history: History | None  # None: the test itself failed
    verdict: Verdict | None
    seconds: float
    cpu: float

    @property
    def guarantees(self) -> list[str]:
        return sorted({v.guarantee for v in self.verdict.violations}) if self.verdict else []

    @property
    def failed(self) -> bool:
        return not self.verdict or bool(self.verdict.violations)


def describe(store: str, outcome: Outcome) -> str:
    schedule, verdict, history = outcome.schedule, outcome.verdict, outcome.history
    head = f"{store} {schedule.name}: {schedule.setup} | {' '.join(map(str, schedule.events))}"
    if not verdict or not history:
        return f"{head} | ERROR\nFAILED the test itself; logs: {outcome.logs}\n  " + "\n  ".join((outcome.logs / "test.log").read_text().splitlines()[-8:])
    promotions = ", ".join(f"{p.old}>{p.new} {p.cause}" for p in verdict.promotions) or "no promotion"
    result = f"VIOLATES {' '.join(outcome.guarantees)}" if verdict.violations else "ok"
    applied = "".join(f", {rule} applied" for rule, count in (("G6", verdict.promises), ("SWITCH", verdict.switchovers), ("RESUME", verdict.interruptions),
                                                              ("G10", verdict.stops)) if count)
    unfenced = ", unfenced" if any(h.step == "unfence" and h.status == 0 for h in history.hooks) else ""
    line = (f"{head} | {promotions}{unfenced}{applied} | {_pages(history, verdict)} | "
            f"{verdict.acknowledged} acknowledged, {verdict.lost} lost, {verdict.stray} on a replaced primary, "
            f"longest gap {verdict.longest_gap:.1f} s | {outcome.seconds:.0f} s, {outcome.cpu:.1f} s CPU | {'; '.join([result, *verdict.notes])}")
    if not verdict.violations:
        return line
    found = [f"FAILED {v.guarantee}, {store} {schedule.name}: {v.text}" for v in verdict.violations]
    return "\n".join([line, *found, f"  logs: {outcome.logs}", timeline(history, verdict)])


def _pages(history: History, verdict: Verdict) -> str:
    delays = f", G7 after {' and '.join(f'{delay:.0f}' for delay in verdict.page_delays)} s" if verdict.page_delays else ""
    return f"{sum(bool(p.severity) for p in history.pages)} pages, {sum(not p.severity for p in history.pages)} resolutions{delays}"


def timeline(history: History, verdict: Verdict) -> str:
    entries = sorted((entry for entry in _entries(history, verdict) if entry[0] < math.inf), key=lambda entry: entry[0])
    return "\n".join(f"  {time.strftime('%T', time.gmtime(at))} {at - history.start:6.2f}  {text[:300]}" for at, text in entries)


def _entries(history: History, verdict: Verdict) -> Iterator[tuple[float, str]]:
    for f in history.faults:
        yield f.start, f"fault begins: {f.kind} {f'{f.machine} {f.site}'.strip()}"
        yield f.end, f"fault ends: {f.kind} {f'{f.machine} {f.site}'.strip()}"
    for h in history.hooks:
        yield h.start, f"hook {h.name} {h.source}>{h.target} begins ({h.switch}{', no loss' if h.no_loss else ''}{f', token {h.token}' if h.token else ''})"
        yield h.end, f"hook {h.name} {'was killed' if h.status is None else f'exits with {h.status}'} {h.last_line}"
    for c in history.commands:
        yield c.start, f"fairwayctl {' '.join(c.words)}{f' on {c.node}' if c.node else ''}{' (offered)' if c.offered else ''}"
        yield c.end, f"fairwayctl {c.words[0]} exits with {c.status}: {c.last_line}"
    for (node, service), samples in itertools.groupby(sorted(history.samples, key=lambda s: (s.node, s.service, s.asked)), lambda s: (s.node, s.service)):
        for site, run in itertools.groupby(samples, lambda s: s.site):
            if (at := next(run).asked) > history.start:
                yield at, f"{node} answers {service} with {site or 'nothing'}"
    yield from history.work
    yield from ((p.at, f"pager: {p.severity or 'resolved'} {p.summary}") for p in history.pages)
    for r in history.requests:
        yield r.start, "status asks for approval"
        yield r.end, "status no longer asks for approval"
    for sites, answers in itertools.groupby([] if history.samples else history.answers, lambda a: a.sites):
        yield next(answers).at, f"DNS answers {' '.join(sites) or 'nothing'}"
    for writer, site in {(w.writer, w.site) for w in history.writes}:
        times = [-math.inf, *(w.acknowledged for w in history.writes if (w.writer, w.site) == (writer, site)), math.inf]
        name = "the local writer" if writer == site else "the client"
        for last, first in ((a, b) for a, b in itertools.pairwise(times) if b - a > 1):
            yield first, f"{name} writes to {site}"
            if -math.inf < last < history.end - 1:
                yield last, f"{name} writes to {site} for the last time"
    for p in verdict.promotions:
        yield p.handover, f"{p.cause} promotion of {p.new}: {len(p.lost)} writes ({seconds_of(p.lost):.1f} s) are lost"
    yield from ((p.at, f"status: automatic failover is {'ready' if p.ready else 'not ready'} {' '.join(p.nodes)}") for p in history.promises)
    yield from ((a, f"the machine stalls for {b - a:.1f} s") for a, b in history.stalls if b - a > 1)
    yield from ((v.at, f"VIOLATION of {v.guarantee}: {v.text}") for v in verdict.violations)
    yield history.end, "the end" + "".join(f"; status offers `{command}`" for command in history.withheld)


def _cluster_summary(outcomes: list[Outcome]) -> Iterator[str]:
    clusters = [(o.history, o.verdict) for o in outcomes if o.history and o.verdict and o.history.machines]
    if clusters:
        struck = collections.Counter(h.step for history, _ in clusters for h in history.hooks
                                     if h.step != "preflight" and history.faults_during(h.start, min(h.end, history.end) + 1, NODE_DOWN, h.node))
        yield (f"{sum(v.overrides for _, v in clusters)} drains and freezes had to hold, and answers had to stay for {sum(v.calm for _, v in clusters):.0f} s; "
               f"a node went down during: {', '.join(f'{count} {step}' for step, count in sorted(struck.items())) or 'no hook'}")


def stalls_line(histories: list[History]) -> str:
    """The judges excuse these seconds, so tests/run adds them up."""
    return f"[stalls] {sum(end - start for history in histories for start, end in history.stalls):.1f} s"


def exceptions_line(verdicts: list[Verdict]) -> str:
    counts = sum((verdict.exceptions for verdict in verdicts), collections.Counter[str]())
    return "exceptions: " + ("; ".join(f"{exception} ({count})" for exception, count in sorted(counts.items())) or "none")


def summary(store: str, outcomes: list[Outcome]) -> str:
    verdicts = [o.verdict for o in outcomes if o.verdict]
    causes = collections.Counter(p.cause for v in verdicts for p in v.promotions)
    violated = collections.Counter(guarantee for o in outcomes for guarantee in o.guarantees)
    delays = [delay for v in verdicts for delay in v.page_delays]
    pages = [sum(bool(p.severity) for p in o.history.pages) for o in outcomes if o.history]
    failed = [o.schedule.name for o in outcomes if o.failed]
    return "\n".join([
        f"{store}: {len(outcomes)} schedules, {sum(bool(v.promotions) for v in verdicts)} with a promotion "
        f"({causes['automatic']} automatic, {causes['approved']} approved, {causes['planned']} planned); "
        f"G6 applied {sum(v.promises for v in verdicts)} times, SWITCH {sum(v.switchovers for v in verdicts)} times, "
        f"RESUME {sum(v.interruptions for v in verdicts)} times, and G10 {sum(v.stops for v in verdicts)} times",
        exceptions_line(verdicts),
        f"{sum(v.acknowledged for v in verdicts)} writes acknowledged, {sum(v.lost for v in verdicts)} lost, {sum(v.stray for v in verdicts)} on a replaced primary",
        f"{sum(pages)} pages, at most {max(pages, default=0)} in a schedule; G7 applied {len(delays)} times, and the slowest page took {max(delays, default=0):.0f} s; "
        f"G9 applied {sum(v.healed for v in verdicts)} times",
        *_cluster_summary(outcomes),
        f"{sum(bool(v.notes) for v in verdicts)} leave something to repair, {len(outcomes) - len(verdicts)} could not be run",
        "violations: " + (", ".join(f"{guarantee} in {count}" for guarantee, count in sorted(violated.items())) or "none")
        + (f"; failed: {' '.join(failed)}" if failed else ""),
        f"a schedule took {sum(o.seconds for o in outcomes) / len(outcomes):.0f} s and {sum(o.cpu for o in outcomes) / len(outcomes):.1f} s of CPU time on average"])
