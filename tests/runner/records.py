"""What is known about a program or a step: its line in a file, and how several results combine."""

import dataclasses
import re
from collections.abc import Sequence

NO_HASH = "-"  # of a result that counts only for --failed
HEAD = ("# Written by ./tests/run --release and --search; see docs/internals/releasing.md.\n"
        "# program or step, hash, outcome, runs, failures, seconds, CPU seconds, release, commit, seed, note\n")
_LINE = re.compile(r"([^\t]+)\t(\S+)\t(passed|skipped|failed|severe)\t(\d+)\t(\d+)\t(\d+)\t(\d+)\t(\S+)\t(\S+)\t(\d+)(?:\t([^\t]*))?")


@dataclasses.dataclass(frozen=True)
class Record:
    label: str
    hash: str  # of the tree
    outcome: str = "missing"  # or passed, skipped, failed, severe
    runs: int = 0  # orders the records of a program without a clock
    failures: int = 0
    seconds: int = 0
    cpu: int = 0
    release: str = "-"  # the version in meson.build
    commit: str = "-"
    seed: int = 0  # 0: the program takes none
    note: str = ""

    @property
    def failed(self) -> bool:
        return self.outcome in ("failed", "severe")

    def line(self) -> str:
        return "\t".join(" ".join(str(field).split()) for field in dataclasses.astuple(self)).rstrip() + "\n"


def parse(line: str) -> Record | None:
    if not (found := _LINE.fullmatch(line)):
        return None
    label, tree, outcome, runs, failures, seconds, cpu, release, commit, seed, note = found.groups("")
    return Record(label, tree, outcome, int(runs), int(failures), int(seconds), int(cpu), release, commit, int(seed), note)


def standing(records: Sequence[Record]) -> Record:
    """The latest of one program counts, except that only another tree corrects a severe failure, and that a skip replaces no verdict."""
    severe = {record.hash for record in records if record.outcome == "severe"}
    counted = [record for record in records if record.outcome == "severe" or record.hash not in severe]
    best = max(counted, key=lambda record: (record.outcome != "skipped", record.runs, record.failed))
    return dataclasses.replace(best, runs=max(r.runs for r in records), failures=max(r.failures for r in records))


def is_sufficient(record: Record, optional: bool) -> bool:
    return record.outcome == "passed" or (optional and record.outcome == "skipped")
