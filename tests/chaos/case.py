"""Hand-made histories for the tests of the judge."""

import math
from collections import Counter
from typing import TypeVar

from lab import equal

from .history import CLIENT, SHORT, Answer, Command, Fault, History, HookRun, Interruption, Page, Promise, Read, Request, Sample, Write
from .judge import Verdict, judge
from .promotions import find_promotions, is_rightful, primary_at

Self = TypeVar("Self", bound="Case")
END = 60


class Case:
    """A history from 0 to `end` s with the short timing: G2 allows 6 s, and G6 13 s plus at most 20 s of hooks."""

    def __init__(self, *sites: str, synchronous: bool = False, end: float = END) -> None:
        self.history = History(sites or ("east", "west"), SHORT, synchronous, end=end)

    def writes(self: Self, site: str, start: float, end: float, writer: str = CLIENT) -> Self:
        """Ten a second. The client was given that site by DNS."""
        for tenth in range(round(start * 10), round(end * 10)):
            self.history.writes.append(Write(len(self.history.writes), writer, site, tenth / 10, tenth / 10 + 0.01))
            if writer == CLIENT:
                self.history.answers.append(Answer(tenth / 10, (site,)))
        return self

    def hook(self: Self, step: str, start: float, end: float, status: int | None = 0, source: str = "east", target: str = "west", no_loss: bool = False) -> Self:
        self.history.hooks.append(HookRun(step, f"to-{target}", source, target, start, end, status, no_loss))
        return self

    def fault(self: Self, kind: str, site: str, start: float, end: float) -> Self:
        self.history.faults.append(Fault(kind, site, start, end))
        return self

    def interrupted(self: Self, start: float, end: float) -> Self:
        """East has lost its uplink."""
        self.history.interruptions.append(Interruption(start, end))
        return self.fault("partition", "east", start, end).fault("stall", "east", start, end)

    def command(self: Self, line: str, start: float, end: float, status: int = 0) -> Self:
        self.history.commands.append(Command(tuple(line.split()), start, end, status, offered=line.startswith("approve")))
        return self

    def approves(self: Self, at: float, status: str, dry_run: str) -> Self:
        """The operator has read these two texts."""
        self.command("approve to-west", at, at + 0.1).history.commands[-1].shown = status, dry_run
        return self

    def takes_over(self: Self, at: float, has_until: float = END, until: float = END, site: str = "west") -> Self:
        """The site begins to accept writes. Of the earlier ones it has those sent before `has_until`."""
        rows = frozenset(w.row for w in self.history.writes if w.sent < min(at, has_until))
        self.history.reads.append(Read(site, at + 0.05, rows))
        self.writes(site, at, until)
        self.history.final[site] = rows | {w.row for w in self.history.writes if w.site == site}
        return self

    def stops_replicating(self: Self, site: str) -> Self:
        self.history.final[site] = frozenset()
        return self

    def promised(self: Self, at: float, ready: bool = True) -> Self:
        self.history.promises.append(Promise(at, ready))
        return self

    def paged(self: Self, at: float, severity: str = "critical", group: str = "one", service: str = "shop", approve: bool = False) -> Self:
        """An empty severity is a resolution."""
        self.history.pages.append(Page(at, group, severity, (service,), approve))
        return self

    def needs_approval(self: Self, start: float, end: float) -> Self:
        self.history.requests.append(Request(start, end))
        return self

    def ends_with(self: Self, service: str, site: str, before: str = "east") -> Self:
        self.history.before.append(Sample("ns", service, before, 0, 0))
        self.history.after.append(Sample("ns", service, site, self.history.end, self.history.end))
        return self

    def _complete_tables(self) -> None:
        """Unless a test has stated otherwise, the primary has kept its writes and every standby has the primary's rows."""
        history, promotions = self.history, find_promotions(self.history)
        primary, lost = primary_at(history, promotions, math.inf), {w for p in promotions for w in p.lost}
        rows = history.final.get(primary, frozenset(w.row for w in history.writes if w not in lost and is_rightful(history, promotions, w)))
        if promotions[1:] and promotions[-2].new in history.final and primary not in history.final:  # it has been replaced since `takes_over`
            history.final[promotions[-2].new] = rows
        for site in history.sites:
            history.tables.setdefault(site, {"orders": Counter((row,) for row in history.final.setdefault(site, rows))})

    def is_found(self, expected: str, what: str) -> Verdict:
        self._complete_tables()
        self.history.answers.sort(key=lambda answer: answer.at)
        verdict = judge(self.history)
        equal(" ".join(sorted({v.guarantee for v in verdict.violations})), expected, what)
        return verdict
