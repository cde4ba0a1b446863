"""tests/run --release and --search: run the programs that have no pass, and give the verdict of the gate or the search."""

import collections
import math
import os
import time

from . import tree
from .builds import steps_for
from .records import Record, is_sufficient
from .results import Phase, Result, print_costs
from .schedule import Schedule
from .store import Store, overrides
from .table import Program

Records = dict[Program, Record]


def refusal(option: str) -> str:
    changed = tree.uncommitted()
    if changed is None:
        return f"{option} needs a git checkout, and `git status` fails here"
    if changed:
        return f"{option} refuses a dirty tree. Commit or remove: " + ", ".join(changed[:10])
    if names := overrides(os.environ):
        return f"{option} refuses variables that change the tests. Unset: " + ", ".join(names)
    return ""


def _lacking(records: Records) -> list[Program]:
    return [program for program, record in records.items() if not is_sufficient(record, "optional" in program.flags)]


def _report(records: Records, remarks: list[str], yes: str, no: str) -> bool:
    """Returns whether nothing is missing. The last line counts programs, and a missing one as failed."""
    lacking = _lacking(records)
    skipped = [p for p, record in records.items() if record.outcome == "skipped" and p not in lacking]
    for program, record in sorted(records.items(), key=lambda item: (item[1].runs > 0, item[1].failed)):
        if program in lacking or program in skipped:
            print(f"{record.outcome}{' (optional)' if program in skipped else ''}: {record.label}{': ' if record.note else ''}{record.note}")
        elif record.failures:
            print(f"flaky: {record.label}: failed {record.failures} of {record.runs} runs: {record.note}")
    print(*remarks, f"{no}: {len(lacking)} of {len(records)} programs have no pass." if lacking else f"{yes}.", sep="\n")
    print(f"{len(records) - len(lacking) - len(skipped)} passed, {len(lacking)} failed, {len(skipped)} skipped", flush=True)
    return not lacking


def report(records: Records, of_search: bool) -> bool:
    """`records` has the gate and the search. Of the search, only a severe failure blocks the release."""
    gate, search = ({p: record for p, record in records.items() if p.is_of_search == wanted} for wanted in (False, True))
    if of_search:
        commits = collections.Counter(record.commit for record in search.values() if record.runs)
        parts = [f"{count} programs ran on commit {commit}." for commit, count in commits.most_common()]
        return _report(search, parts, "The search is complete", "The search is incomplete")
    severe = {p: record for p, record in search.items() if record.outcome == "severe"}
    progress = f"The search has passed {len(search) - len(_lacking(search))} of its {len(search)} programs."
    return _report(gate | severe, [progress], "Fit for release", "Not fit for release")


class Release:
    def __init__(self, programs: list[Program], store: Store, origin: float, minutes: float | None) -> None:
        """`programs`: all of the gate and the search. `origin`: when the run began, by time.monotonic()."""
        self._programs, self._store, self._origin = programs, store, origin
        self._deadline = math.inf if minutes is None else origin + 60 * minutes
        self._steps = [step.name for step in steps_for(programs)]
        self._results: list[Result] = []
        self._phases: dict[str, Phase] = {}

    def run(self, chosen: list[Program], of_search: bool) -> bool:
        self._store.write_released(self._programs, self._steps)
        for batch in self._batches([p for p in chosen if self._is_due(p)]):
            self._run(batch)
        for program in sorted((p for p in chosen if self._record(p).outcome == "failed"), key=lambda p: self._record(p).failures):
            if self._has_time():
                print(f"Repeating {program.label} alone.", flush=True)
                self._run([program], "repetitions")
        self._store.write_released(self._programs, self._steps)
        print_costs(self._results, self._phases, time.monotonic() - self._origin)
        print(f"The results are in {tree.RESULTS}. Commit it to continue on another machine, and before you tag.")
        if changed := self._store.changed():
            print(f"No verdict: {min(changed)} changed during the run.\n0 passed, 1 failed, 0 skipped")
            return False
        return report({program: self._record(program) for program in self._programs}, of_search)

    def _is_due(self, program: Program) -> bool:
        """A failure of this tree is repeated alone or not at all. One of an earlier tree may have been corrected."""
        record = self._record(program)
        return record.hash != self._store.hash if record.failed else not is_sufficient(record, "optional" in program.flags)

    def _record(self, program: Program) -> Record:
        record = self._store.record_of(program)
        reused_in_ci = os.environ.get("CI") == "true" and not self._has_run(program) and record.outcome != "severe"
        return Record(record.label, record.hash) if reused_in_ci else record

    def _has_run(self, program: Program) -> bool:
        return any(result.ran and result.program.label == program.label for result in self._results)

    def _batches(self, programs: list[Program]) -> list[list[Program]]:
        """With a time limit one build at a time, so that the time is not spent on builds that no program gets to use."""
        if self._deadline == math.inf:
            return [programs]
        return [[p for p in programs if p.build == build] for build in dict.fromkeys(p.build for p in programs)]

    def _has_time(self) -> bool:
        """The limit applies once a program has passed or failed, so that every run makes progress."""
        return time.monotonic() < self._deadline or not any(r.ran and (r.failed or not r.skipped) for r in self._results)

    def _run(self, programs: list[Program], phase: str = "") -> None:
        """`phase`: the one name under which its costs are reported."""
        if programs and self._has_time():
            schedule = Schedule(programs, self._origin, self._ended, self._store.add_step)
            if all(map(self._has_run, programs)):
                schedule.skip_steps()
            schedule.run(in_phases=True, has_time=self._has_time)
            for name, cost in schedule.phases.items():
                self._phases.setdefault(phase or name, Phase(cost.begin, cost.begin, 0)).include(cost)

    def _ended(self, result: Result) -> None:
        self._results.append(result)
        self._store.add(result)
        self._store.write_released(self._programs, self._steps)
