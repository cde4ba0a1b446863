"""The judge's rules for the final state: one primary that clients write to (END), equal tables (TABLES), and no unexpected note (NOTE)."""

import math
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass

from .history import CLIENT, History, HookRun, Write
from .promotions import RECOVERY, REFUSED, Promotion, primary_at
from .violation import HARMLESS, NODE_DOWN, Violation

FINAL = 3.0  # the last seconds of a history show its final state


@dataclass(frozen=True)
class Note:
    """A state that no guarantee excludes, but that an operator would have to repair."""

    text: str
    expected: bool = False  # the manual predicts it for a fault of the schedule


def has_resumed(history: History) -> bool:
    return any(w.writer == CLIENT and w.acknowledged >= history.end - FINAL for w in history.writes)


def one_primary_serves(history: History, stray: list[Write]) -> Iterator[Violation]:
    if not has_resumed(history):
        offers = "".join(f"; status asks for `{command}`" for command in history.withheld)
        yield Violation("END", history.end, f"every fault has healed and the operator has run what status offers, but writes have not resumed{offers}")
    for site in sorted({w.site for w in stray if w.sent >= history.end - FINAL}):
        yield Violation("END", history.end, f"{site} accepts writes, but is not the primary that was promoted last")


def _was_hindered(history: History, run: HookRun, site: str) -> bool:
    """Whether a fault kept this hook from redirecting a standby: one of that site, of the new primary, or of the node that ran the hook."""
    return any(f.kind not in HARMLESS and (f.place in (site, run.target) or (f.place == run.node and f.kind in (*NODE_DOWN, "blind")))
               and f.overlaps(run.start - RECOVERY, run.end) for f in history.faults)


def _is_errant(history: History, promotions: list[Promotion], site: str) -> bool:
    """A failover has left it with rows that the primary lacks, and its product cannot undo them."""
    extra = history.final.get(site, frozenset()) - history.final.get(primary_at(history, promotions, math.inf), frozenset())
    return not history.rewinds and bool(extra) and any(p.old == site and p.cause != "planned" for p in promotions)


def left_behind(history: History, promotions: list[Promotion]) -> set[str]:
    """The sites that need more than a command which status offers.

    These are an old primary with errant transactions, a further standby that had a fault during a promotion, and what replicates from such a site.
    """
    behind: set[str] = set()
    promoting = [p.run for p in promotions]
    for run in sorted(history.hooks, key=lambda h: h.start):
        if run in promoting:
            behind = {site for site in history.sites if site not in (run.source, run.target) and (site in behind or _was_hindered(history, run, site))}
        if run.step == "rejoin":
            behind.discard(run.source)
            if run.status not in (0, REFUSED) and _is_errant(history, promotions, run.source):
                behind.add(run.source)
    if history.cascade and history.sites[1] in behind:
        behind.add(history.sites[2])
    return behind - {primary_at(history, promotions, math.inf)}


def _not_replicating(history: History, primary: str) -> list[str]:
    newest = max((w.row for w in history.writes if w.site == primary and w.acknowledged < history.end - FINAL), default=None)
    return [site for site in history.sites if site != primary and newest is not None and newest not in history.final.get(site, ())]


def find_notes(history: History, promotions: list[Promotion]) -> Iterator[Note]:
    behind = left_behind(history, promotions)
    for site in _not_replicating(history, primary_at(history, promotions, math.inf)):
        yield Note(f"{site} does not replicate", site in behind)
    for words in sorted({c.words for c in history.commands if c.offered and c.status == 2}):
        yield Note(f"status offered the invalid command `{' '.join(words)}`")


def notes_are_expected(history: History, notes: list[Note]) -> Iterator[Violation]:
    for note in notes:
        if not note.expected:
            yield Violation("NOTE", history.end, f"{note.text}, and no fault of the schedule explains that")


def tables_are_equal(history: History, primary: str) -> Iterator[Violation]:
    """Applies to every database that replicates. One that does not has a note."""
    if primary not in history.tables:
        yield Violation("TABLES", history.end, f"the tables of the primary {primary} cannot be read")
        return
    wanted = history.tables[primary]
    if repeated := sum(count > 1 for count in wanted.get("orders", Counter()).values()):
        yield Violation("TABLES", history.end, f"the primary {primary} has {repeated} rows of orders more than once, but each was written once")
    for site in sorted(set(history.sites) - {primary, *_not_replicating(history, primary)}):
        found = history.tables.get(site, {})
        for name in sorted({*wanted, *found}):
            if name not in wanted or name not in found:
                yield Violation("TABLES", history.end, f"only one of {site} and the primary {primary} has the table {name}")
            elif found[name] != wanted[name]:
                yield Violation("TABLES", history.end, f"compared with the primary {primary}, the table {name} in {site} lacks "
                                                       f"{(wanted[name] - found[name]).total()} rows and has {(found[name] - wanted[name]).total()} extra rows")
