"""Keeps the results of this checkout in .cache/results."""

import dataclasses

from . import tree
from .records import NO_RELEASE, Record, parse, standing
from .results import Result
from .table import ROOT, Program

FILE = ROOT / ".cache/results"  # only appended to, so that several runners can share it


def _read() -> list[Record]:
    return list(filter(None, map(parse, FILE.read_text(errors="replace").splitlines()))) if FILE.exists() else []


def failed_before() -> set[str]:
    """Includes the programs whose build has failed."""
    return {label for label, record in {record.label: record for record in _read()}.items() if record.outcome not in ("passed", "skipped")}


class Store:
    """A result of --release or --search counts for the version in meson.build. Any other serves only --failed."""

    def __init__(self, counts: bool) -> None:
        self.commit, self._release = tree.commit(), tree.release() if counts else NO_RELEASE
        self._records = [record for record in _read() if counts and record.release == self._release]
        self.changed = ""  # what was seen to change during this run

    def history_of(self, program: Program) -> list[Record]:
        return [record for record in self._records if record.label == program.label]

    def record_of(self, program: Program) -> Record:
        return standing(self.history_of(program) or [Record(program.label)])

    def seeded(self, program: Program, seed: int) -> Program:
        """Gives a program of the search its first seed. After a failure it keeps that one, so that no new seed hides the fault."""
        record = self.record_of(program)
        return dataclasses.replace(program, seed=record.seed if record.failed else seed) if program.is_of_search else program

    def add(self, result: Result) -> None:
        if self._release != NO_RELEASE and not self.changed:
            self.changed = "the commit" if tree.commit() != self.commit else min(tree.uncommitted() or [""])
        program, release = result.program, NO_RELEASE if self.changed else self._release
        record = Record(program.label, result.outcome, release, self.commit, program.seed if program.is_seeded else 0,
                        round(result.seconds), round(result.cpu), result.note or result.why or min(result.skipped, default=""))
        FILE.parent.mkdir(exist_ok=True)
        with open(FILE, "a") as file:
            file.write(record.line())
        if release != NO_RELEASE:
            self._records.append(record)
