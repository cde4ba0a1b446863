"""Keeps results: all of this machine in .cache/results, and those of a release in a file that is committed."""

import os
import shutil
import sys

from . import tree
from .inputs import Inputs, hash_of, overrides, uses_whole_tree
from .records import HEAD, NO_HASH, Record, combined, parse
from .results import Result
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


class Store:
    """Create it before the builds, because it hashes the tree as it is then."""

    def __init__(self, records: list[Record]) -> None:
        self._known = combined(records)
        self._digests = tree.digests()
        self._inputs = Inputs(self._digests, tree.read)
        self._clean = tree.uncommitted() == []
        self._hashes: dict[Program, str] = {}
        self._changed: set[str] = set()

    def record_of(self, program: Program) -> Record:
        if program not in self._hashes:
            self._hashes[program] = hash_of(program, self._inputs.of(program), self._digests)
        key = program.label, self._hashes[program]
        return self._known.get(key, Record(*key))

    def changed(self) -> set[str]:
        """The files that were seen to change during this run."""
        self._changed |= {name for name, _ in self._digests.items() ^ tree.digests().items()}
        return self._changed

    def _hash_applies(self, program: Program) -> bool:
        if not self._digests or overrides(os.environ) or (uses_whole_tree(program) and not self._clean):
            return False
        return not self.changed() & self._inputs.of(program)

    def add(self, result: Result) -> None:
        program = result.program
        before = self.record_of(program) if result.ran and self._hash_applies(program) else Record(program.label, NO_HASH)
        outcome = "severe" if result.severe else "failed" if result.failed else "skipped" if result.skipped else "passed"
        note = result.why or min(result.skipped, default=before.note if before.failures else "")
        record = Record(before.label, before.hash, outcome, before.runs + 1, before.failures + bool(result.failed), round(result.seconds), note[:200])
        with open(ROOT / LOCAL, "a") as file:
            file.write(record.line())
        self._known = combined([*self._known.values(), record])

    def write_released(self, programs: list[Program]) -> None:
        """Severe failures of other hashes stay, because a revert brings a hash back."""
        records = {*map(self.record_of, programs), *(r for r in released_records() if r.outcome == "severe")}
        draft = ROOT / ".cache" / f"release.results.{os.getpid()}"
        draft.parent.mkdir(exist_ok=True)
        draft.write_text(HEAD + "".join(sorted(r.line() for r in combined(records).values() if r.runs)))
        shutil.move(draft, ROOT / tree.RESULTS)
