#!/usr/bin/env python3
"""Gives the judge of the deployment active-active a correct record, and one that breaks each rule."""

import pathlib
import sys
from dataclasses import replace

sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])
from chaos.active.judge import judge  # noqa: E402
from chaos.active.record import Event, Record, Write  # noqa: E402
from chaos.history import Page  # noqa: E402
from lab import equal, story, tell  # noqa: E402

EVENT = Event("loss", 5, faults=[10], repaired=70, nearest=80, end=100)


def record(errors: range = range(10, 45), stall: range = range(10, 20), event: Event = EVENT) -> Record:
    """With one write a second of each kind."""
    def writes(first: int, failing: range) -> list[Write]:
        return [Write(first + at, "east", "east", at, at, "TimeoutError()" if at in failing else "") for at in range(100)]

    return Record([], [event], writes(0, errors), writes(100, stall), {"east": set(range(200)), "west": set(range(200))})


def broken(run: Record, *pages: Page) -> list[str]:
    return [violation.guarantee for violation in judge(replace(run, pages=list(pages)))]


def critical(at: float, revision: int = 1) -> Page:
    return Page(at, "page", "critical", ("shop",), revisions=(("prod", "uid", revision),))


@story("errors end within 25 s of the end of a stall, or of a fault that causes none")
def _(_: None) -> None:
    equal(broken(record()), [], "in time")
    equal(broken(record(range(10, 47))), ["RESUME"], "late")
    equal(broken(record(range(10, 35), range(0))), [], "in time without a stall")
    equal(broken(record(range(10, 37), range(0))), ["RESUME"], "late without a stall")
    equal(broken(record(range(75, 76))), ["RESUME"], "at the return of the site")


@story("every member has every acknowledged write")
def _(_: None) -> None:
    run = record()
    run.rows["west"].remove(15)
    equal(broken(run), [], "a failed write is missing")
    run.rows["west"].remove(50)
    equal(broken(run), ["G2"], "an acknowledged write is missing")


@story("planned work causes no error and no page")
def _(_: None) -> None:
    planned = replace(EVENT, planned=True)
    equal(broken(record(range(12, 13), event=planned)), ["RESUME"], "an error during a stall")
    equal(broken(record(range(0), event=planned), Page(30, "page", "warning")), ["PAGES"], "a warning")


@story("in planned work, a write may time out only while Galera pauses all commits for a change of its members")
def _(_: None) -> None:
    planned, pause = replace(EVENT, planned=True), range(10, 13)
    equal(broken(record(range(12, 13), pause, planned)), [], "a timeout during the pause")
    equal(broken(record(range(14, 15), pause, planned)), ["RESUME"], "a timeout after it")
    refused = record(range(12, 13), pause, planned)
    refused.writes[12] = replace(refused.writes[12], error="ConnectionRefusedError()")
    equal(broken(refused), ["RESUME"], "another error during it")


@story("clients return to their nearest site within ten minutes")
def _(_: None) -> None:
    equal(broken(record(event=replace(EVENT, nearest=680))), [], "with a cached answer")
    equal(broken(record(event=replace(EVENT, nearest=690))), ["G9"], "late")


@story("a critical page needs failing writes, and an outage needs a critical page")
def _(_: None) -> None:
    outage = record(event=replace(EVENT, outage=True))
    equal(broken(outage), ["PAGES"], "no page")
    equal(broken(outage, critical(30), critical(60)), [], "a repeated page")
    equal(broken(outage, critical(30), critical(60, revision=2)), ["PAGES"], "a new page after the errors")


tell(lambda lab: None)
