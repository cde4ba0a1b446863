"""tests/run --release: runs the programs that have no pass for their hash, and says whether the commit is fit for release."""

import math
import os
import time

from . import tree
from .inputs import overrides
from .records import Record, is_sufficient
from .results import Result
from .schedule import Schedule
from .store import Store, all_records, released_records
from .table import Program


def refusal() -> str:
    changed = tree.uncommitted()
    if changed is None:
        return "--release needs a git checkout, and `git status` fails here"
    if changed:
        return "--release refuses a dirty tree. Commit or remove: " + ", ".join(changed[:10])
    if names := overrides(os.environ):
        return "--release refuses variables that change the tests. Unset: " + ", ".join(names)
    return ""


def report(records: dict[Program, Record]) -> bool:
    """Returns whether nothing is missing. The last line counts programs, and a missing one as failed."""
    lacking = [p for p, record in records.items() if not is_sufficient(record, "optional" in p.flags)]
    skipped = [p for p, record in records.items() if record.outcome == "skipped" and p not in lacking]
    for program, record in sorted(records.items(), key=lambda item: (item[1].runs > 0, item[1].failed)):
        if program in lacking or program in skipped:
            print(f"{record.outcome}{' (optional)' if program in skipped else ''}: {record.label}{': ' if record.note else ''}{record.note}")
        elif record.failures:
            print(f"flaky: {record.label}: failed {record.failures} of {record.runs} runs: {record.note}")
    print(f"Not fit for release: {len(lacking)} of {len(records)} programs have no pass." if lacking else "Fit for release.")
    print(f"{len(records) - len(lacking) - len(skipped)} passed, {len(lacking)} failed, {len(skipped)} skipped", flush=True)
    return not lacking


def check(programs: list[Program]) -> bool:
    store = Store(released_records())
    return report({program: store.record_of(program) for program in programs})


class Release:
    def __init__(self, programs: list[Program], origin: float, minutes: float | None) -> None:
        """`programs`: all that need a pass. `origin`: when the run began, by time.monotonic()."""
        self._programs, self._origin = programs, origin
        self._deadline = math.inf if minutes is None else origin + 60 * minutes
        self._store = Store(all_records())
        self._results: dict[Program, Result] = {}

    def run(self, chosen: list[Program]) -> bool:
        self._store.write_released(self._programs)
        due = [p for p in chosen if not self._record(p).failed and not is_sufficient(self._record(p), "optional" in p.flags)]
        for batch in self._batches(due):
            self._run(batch)
        for program in sorted((p for p in chosen if self._record(p).outcome == "failed"), key=lambda p: self._record(p).failures):
            if self._has_time():
                print(f"Repeating {program.label} alone.", flush=True)
                self._run([program])
        print(f"\nThe results are in {tree.RESULTS}. Commit it to continue on another machine, and before you tag.")
        if changed := self._store.changed():
            print(f"Not fit for release: {min(changed)} changed during the run.\n0 passed, 1 failed, 0 skipped")
            return False
        return report({program: self._record(program) for program in self._programs})

    def _record(self, program: Program) -> Record:
        record = self._store.record_of(program)
        reused_in_ci = os.environ.get("CI") == "true" and not self._has_run(program) and record.outcome != "severe"
        return Record(record.label, record.hash) if reused_in_ci else record

    def _has_run(self, program: Program) -> bool:
        return program in self._results and self._results[program].ran

    def _batches(self, programs: list[Program]) -> list[list[Program]]:
        """With a time limit one build at a time, so that the time is not spent on builds that no program gets to use."""
        if self._deadline == math.inf:
            return [programs]
        return [[p for p in programs if p.build == build] for build in dict.fromkeys(p.build for p in programs)]

    def _has_time(self) -> bool:
        """The limit applies once a program has passed or failed, so that every run makes progress."""
        return time.monotonic() < self._deadline or not any(r.ran and (r.failed or not r.skipped) for r in self._results.values())

    def _run(self, programs: list[Program]) -> None:
        if programs and self._has_time():
            schedule = Schedule(programs, self._origin, self._ended)
            if all(map(self._has_run, programs)):
                schedule.skip_steps()
            schedule.run(builds_first=True, has_time=self._has_time)

    def _ended(self, result: Result) -> None:
        self._results[result.program] = result
        self._store.add(result)
        self._store.write_released(self._programs)
