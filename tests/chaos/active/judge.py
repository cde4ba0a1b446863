"""The rules for a run of the deployment active-active. They are pure functions of its record."""

import itertools
from collections.abc import Iterator

from ..history import Page
from ..violation import Violation
from .record import Event, Record, Write

ERRORS_END = 25  # seconds after the store can commit again
TTL = 10
RETURN = 600 + TTL + 5  # G9's ten minutes, a cached answer, and the intervals of the probes and the client
STALL = 2        # each member gets two direct writes a second, so a longer gap means that the store cannot commit
PAUSE = 5        # Galera may stop all commits for about 3 s when a member rejoins
PAGE_DELAY = 12  # Alertmanager's group_interval, and its wait for two peers


def stalls(record: Record) -> list[tuple[float, float]]:
    """The spans in which no member committed."""
    commits = sorted(write.end for write in record.direct_writes if not write.error)
    return [(last, following) for last, following in itertools.pairwise(commits) if following - last > STALL]


def errors_in(record: Record, start: float, end: float) -> list[Write]:
    """By the time of the error, because a fault also breaks the writes that began just before it."""
    return [write for write in record.writes if write.error and start <= write.end <= end]


def pages_in(record: Record, event: Event) -> list[Page]:
    return [page for page in record.pages if page.severity and event.start <= page.at <= event.end]


def lost_writes(record: Record) -> Iterator[Violation]:
    acknowledged = {write.id: write.end for write in record.writes + record.direct_writes if not write.error}
    for site, rows in record.rows.items():
        if lost := acknowledged.keys() - rows:
            yield Violation("G2", acknowledged[min(lost)], f"{site} lacks {len(lost)} acknowledged writes, such as {min(lost)}")


def is_excused(record: Record, event: Event, write: Write) -> bool:
    """If a fault does not stall the store, the time counts from the fault. No answer helps a client while all members pause."""
    if event.planned:
        return write.error.startswith("TimeoutError") and any(start <= write.end <= end <= start + PAUSE for start, end in stalls(record))
    return any(start <= write.end <= end + ERRORS_END for start, end in stalls(record) + [(fault, fault) for fault in event.faults])


def late_errors(record: Record, event: Event) -> Iterator[Violation]:
    if late := [write for write in errors_in(record, event.start, event.end) if not is_excused(record, event, write)]:
        yield Violation("RESUME", late[0].end, f"{event.name}: {len(late)} writes failed that had to succeed, first {late[0]}")


def late_return(event: Event) -> Iterator[Violation]:
    if event.nearest > event.repaired + RETURN:
        yield Violation("G9", event.repaired, f"{event.name}: a client did not get its nearest site within {RETURN} s")


def wrong_pages(record: Record, event: Event) -> Iterator[Violation]:
    pages = pages_in(record, event)
    if event.planned and pages:
        yield Violation("PAGES", pages[0].at, f"{event.name}: planned work paged: {pages[0].summary}")
    if event.outage and not any(page.severity == "critical" and page.services for page in pages):
        yield Violation("PAGES", event.start, f"{event.name}: no critical page named the service")


def false_pages(record: Record) -> Iterator[Violation]:
    """A message that repeats a revision raises nothing: the Alertmanagers do not deduplicate during a partition."""
    raised = set()
    for page in (page for page in record.pages if page.severity == "critical"):
        identity = (page.group, frozenset(page.revisions))
        if identity not in raised and not errors_in(record, page.at - PAGE_DELAY, page.at):
            yield Violation("PAGES", page.at, f"a critical page was raised while all writes succeeded: {page.summary}")
        raised.add(identity)


def judge(record: Record) -> list[Violation]:
    violations = [*lost_writes(record), *false_pages(record)]
    for event in record.events:
        violations += [*late_errors(record, event), *late_return(event), *wrong_pages(record, event)]
    return violations
