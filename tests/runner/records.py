"""What is known about a program at one hash: its line in a file, and how several results combine."""

import dataclasses
import re
from collections.abc import Iterable

NO_HASH = "-"  # of a result that counts only for --failed
HEAD = "# Written by ./tests/run --release; see docs/internals/releasing.md.\n# program, hash, outcome, runs, failures, seconds, note\n"


@dataclasses.dataclass(frozen=True)
class Record:
    label: str
    hash: str
    outcome: str = "missing"  # or passed, skipped, failed, severe
    runs: int = 0  # orders the records of one hash without a clock
    failures: int = 0
    seconds: int = 0
    note: str = ""

    @property
    def failed(self) -> bool:
        return self.outcome in ("failed", "severe")

    def line(self) -> str:
        return "\t".join(" ".join(str(field).split()) for field in dataclasses.astuple(self)).rstrip() + "\n"


def parse(line: str) -> Record | None:
    found = re.fullmatch(r"([^\t]+)\t(\S+)\t(passed|skipped|failed|severe)\t(\d+)\t(\d+)\t(\d+)(?:\t([^\t]*))?", line)
    return Record(found[1], found[2], found[3], int(found[4]), int(found[5]), int(found[6]), found[7] or "") if found else None


def combined(records: Iterable[Record]) -> dict[tuple[str, str], Record]:
    """One record for each label and hash. The latest counts, except that a severe failure stays and a skip replaces no verdict."""
    known: dict[tuple[str, str], Record] = {}
    for new in records:
        old = known.setdefault((new.label, new.hash), new)
        if old is not new:
            best = max(old, new, key=lambda r: (r.outcome == "severe", r.outcome != "skipped", r.runs, r.failed))
            known[new.label, new.hash] = dataclasses.replace(best, failures=max(old.failures, new.failures))
    return known


def is_sufficient(record: Record, optional: bool) -> bool:
    return record.outcome == "passed" or (optional and record.outcome == "skipped")
