"""tests/run --release and --search: run the programs that have no pass, and give the verdict of the gate or the search."""

import collections
import math
import os
import random
import time

from . import tree
from .results import Phase, Result, print_costs
from .schedule import Schedule, longest_first, phase_of
from .store import Store
from .table import Program

# These can change what a program checks, as can those that begin with FAIRWAY_.
OVERRIDES = {"CXX", "CPPFLAGS", "CXXFLAGS", "LDFLAGS", "DEB_BUILD_OPTIONS", "LD_PRELOAD", "LSAN_OPTIONS", "PYTHONOPTIMIZE"}


def refusal(option: str) -> str:
    changed = tree.uncommitted()
    if changed is None:
        return f"{option} needs a git checkout, and `git status` fails here"
    if changed:
        return f"{option} refuses a dirty tree. Commit or remove: " + ", ".join(changed[:10])
    if names := sorted({name for name in os.environ if name.startswith("FAIRWAY_") or name in OVERRIDES} - {"FAIRWAY_ABORT_ON_MISTAKE"}):
        return f"{option} refuses variables that change the tests. Unset: " + ", ".join(names)
    return ""


def has_passed(store: Store, program: Program) -> bool:
    outcome = store.record_of(program).outcome
    return outcome == "passed" or (outcome == "skipped" and "optional" in program.flags)


def is_due(store: Store, program: Program) -> bool:
    """A failure on this commit is final. One on an earlier commit may have been corrected."""
    return not has_passed(store, program) and not any(record.failed and record.commit == store.commit for record in store.history_of(program))


def batches(programs: list[Program], seed: int | None) -> list[list[Program]]:
    """For a run with a time limit, which must not spend its time on builds that no program gets to use.

    A batch has one build and one phase, so that any program can be the first. `seed` shuffles the programs, and with them the batches.
    """
    groups = collections.defaultdict(list)
    for program in longest_first(programs) if seed is None else random.Random(seed).sample(programs, len(programs)):
        groups[program.build, phase_of(program)].append(program)
    return list(groups.values())


def _remark(store: Store, program: Program) -> str:
    """Nothing for a program that has always passed."""
    record, history = store.record_of(program), store.history_of(program)
    if record.failed:
        is_flaky = any(other.outcome == "passed" and other.commit == record.commit for other in history)
        return f"{record.outcome}{' (flaky)' * is_flaky}: {record.label}: on commit {record.commit}: {record.note}"
    if record.outcome != "passed":
        return f"{record.outcome}{' (optional)' * has_passed(store, program)}: {record.label}{': ' if record.note else ''}{record.note}"
    return next((f"repeated: {record.label}: failed on commit {other.commit}: {other.note}" for other in reversed(history) if other.failed), "")


def report(store: Store, programs: list[Program], title: str) -> bool:
    """Returns whether all have passed. The last line counts programs, and a missing one as failed."""
    records = {program: store.record_of(program) for program in programs}
    for program in sorted(programs, key=lambda p: (records[p].outcome != "missing", records[p].failed)):
        if remark := _remark(store, program):
            print(remark)
    passes = collections.Counter(record.commit for record in records.values() if record.outcome == "passed")
    for commit, count in passes.most_common():
        print(f"{count} programs passed on commit {commit}.")
    lacking = sum(not has_passed(store, program) for program in programs)
    print(f"{title} has not passed: {lacking} of {len(programs)} programs have no pass." if lacking else f"{title} has passed.")
    print(f"{passes.total()} passed, {lacking} failed, {len(programs) - passes.total() - lacking} skipped", flush=True)
    return not lacking


class Release:
    def __init__(self, store: Store, origin: float, minutes: float | None) -> None:
        """`origin`: when the run began, by time.monotonic()."""
        self._store, self._origin = store, origin
        self._deadline = math.inf if minutes is None else origin + 60 * minutes
        self._results: list[Result] = []

    def run(self, programs: list[Program], seed: int | None) -> None:
        """`seed` chooses the order under a time limit."""
        phases: dict[str, Phase] = {}
        for batch in [longest_first(programs)] if self._deadline == math.inf else batches(programs, seed):
            if batch and self._has_time():
                schedule = Schedule(batch, self._origin, self._ended)
                schedule.run(in_phases=True, has_time=self._has_time)
                for name, cost in schedule.phases.items():
                    phases.setdefault(name, Phase(cost.begin, cost.begin, 0)).include(cost)
        print_costs(self._results, phases, time.monotonic() - self._origin)

    def _has_time(self) -> bool:
        """The limit applies once a program has passed or failed, so that every run makes progress."""
        return time.monotonic() < self._deadline or all(result.outcome in ("missing", "skipped") for result in self._results)

    def _ended(self, result: Result) -> None:
        self._results.append(result)
        self._store.add(result)
