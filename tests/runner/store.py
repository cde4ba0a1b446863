"""Keeps results: all of this machine in .cache/results, and those of a release in a file that is committed."""

import dataclasses
import datetime
import os
import shutil
import sys
from collections.abc import Mapping

from . import tree
from .records import HEAD, NO_HASH, Record, parse, standing
from .results import Result, StepResult
from .table import ROOT, Program

LOCAL = ".cache/results"  # only appended to, so that several runners can share it


def released_records() -> list[Record]:
    records = []
    for number, line in enumerate(tree.read(tree.RESULTS).splitlines(), 1):
        if record := parse(line):
            records.append(record)
        elif line and not line.startswith("#"):
            sys.exit(f"{tree.RESULTS}:{number}: this is not a result. After a merge conflict, keep the lines of both sides.")
    return records


def all_records() -> list[Record]:
    return [*released_records(), *filter(None, map(parse, tree.read(LOCAL).splitlines()))]


def failed_before() -> set[str]:
    return {label for label, record in {record.label: record for record in all_records()}.items() if record.failed}


def overrides(environment: Mapping[str, str]) -> list[str]:
    """The variables that can change what a program checks."""
    tools = {"CXX", "CPPFLAGS", "CXXFLAGS", "LDFLAGS", "DEB_BUILD_OPTIONS", "LD_PRELOAD", "LSAN_OPTIONS", "PYTHONOPTIMIZE"}
    return sorted({name for name in environment if name.startswith("FAIRWAY_") or name in tools} - {"FAIRWAY_ABORT_ON_MISTAKE"})


def seed_of_today() -> int:
    return int(datetime.date.today().strftime("%Y%m%d")) * 10_000  # leaves 10,000 seeds for each day


class Store:
    """A result of the gate counts for the hash of the tree, and one of the search for the release.

    Create it before the builds, because it hashes the tree as it is then.
    """

    def __init__(self, records: list[Record], counts: bool = True) -> None:
        """Without `counts`, new results serve only --failed."""
        self._records = [record for record in records if record.hash != NO_HASH]
        self._digests = tree.digests()
        self.hash, self.release, self._commit = tree.hash_of(self._digests), tree.release(), tree.commit()
        self._counts = counts and tree.uncommitted() == [] and not overrides(os.environ)
        self._changed: set[str] = set()

    def record_of(self, program: Program) -> Record:
        return self._standing(program.label, program.is_of_search)

    def _standing(self, label: str, of_search: bool = False) -> Record:
        own = [r for r in self._records if r.label == label and (r.release == self.release if of_search else r.hash == self.hash)]
        return standing(own) if own else Record(label, self.hash)

    def seeded(self, programs: list[Program], search: list[Program], seed: int | None) -> list[Program]:
        """Gives those of the search their first seed. A program that has run keeps its own, so that no new seed hides its failure."""
        earlier = [record.seed for record in map(self.record_of, search) if record.seed]
        seed = seed or next(iter(earlier), seed_of_today())
        return [dataclasses.replace(p, seed=self.record_of(p).seed or seed) if p.is_of_search and p.is_seeded else p for p in programs]

    def changed(self) -> set[str]:
        """The files that were seen to change during this run."""
        self._changed |= {name for name, _ in self._digests.items() ^ tree.digests().items()}
        return self._changed

    def add(self, result: Result) -> None:
        program, counts = result.program, result.ran and self._counts and not self.changed()
        before = self.record_of(program) if counts else Record(program.label, NO_HASH)
        outcome = "severe" if result.severe else "failed" if result.failed else "skipped" if result.skipped else "passed"
        note = result.note or min(result.skipped, default=before.note if before.failures else "")
        self._append(Record(program.label, self.hash if counts else NO_HASH, outcome, before.runs + 1, before.failures + bool(result.failed),
                            round(result.seconds), round(result.cpu), self.release, self._commit, program.seed if program.is_seeded else 0, note))

    def add_step(self, result: StepResult) -> None:
        """Its times add up, because a build that is continued or repeated does only what is left."""
        counts = self._counts and not self.changed()
        before = self._standing(result.name) if counts else Record(result.name, NO_HASH)
        self._append(Record(result.name, before.hash, "failed" if result.note else "passed", before.runs + 1, before.failures + bool(result.note),
                            before.seconds + round(result.seconds), before.cpu + round(result.cpu), self.release, self._commit, 0, result.note))

    def _append(self, record: Record) -> None:
        with open(ROOT / LOCAL, "a") as file:
            file.write(record.line())
        if record.hash != NO_HASH:
            self._records.append(record)

    def write_released(self, programs: list[Program], steps: list[str]) -> None:
        """Severe failures of other hashes stay, because a revert brings a hash back."""
        records = {*map(self.record_of, programs), *map(self._standing, steps), *(r for r in released_records() if r.outcome == "severe")}
        draft = ROOT / ".cache" / f"release.results.{os.getpid()}"
        draft.parent.mkdir(exist_ok=True)
        draft.write_text(HEAD + "".join(sorted(record.line() for record in records if record.runs)))
        shutil.move(draft, ROOT / tree.RESULTS)
