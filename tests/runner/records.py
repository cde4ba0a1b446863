"""The result of one run of a program: its line in a file, and how several results combine."""

import dataclasses
import re
from collections.abc import Sequence

NO_RELEASE = "-"  # of a result that counts only for --failed
_LINE = re.compile(r"([^\t]+)\t(missing|passed|skipped|failed|severe)\t(\S+)\t(\S+)\t(\d+)\t(\d+)\t(\d+)(?:\t([^\t]*))?")


@dataclasses.dataclass(frozen=True)
class Record:
    label: str
    outcome: str = "missing"  # it has not run; or passed, skipped, failed, severe
    release: str = NO_RELEASE  # the version in meson.build
    commit: str = "-"
    seed: int = 0  # 0: the program takes none
    seconds: int = 0
    cpu: int = 0
    note: str = ""

    @property
    def failed(self) -> bool:
        return self.outcome in ("failed", "severe")

    def line(self) -> str:
        return "\t".join(" ".join(str(field).split()) for field in dataclasses.astuple(self)).rstrip() + "\n"


def parse(line: str) -> Record | None:
    if not (found := _LINE.fullmatch(line)):
        return None
    label, outcome, release, commit, seed, seconds, cpu, note = found.groups("")
    return Record(label, outcome, release, commit, int(seed), int(seconds), int(cpu), note)


def standing(records: Sequence[Record]) -> Record:
    """The one that counts among those of a program, oldest first. A failure stands until a commit passes on which it has never failed."""
    faulty = {record.commit for record in records if record.failed}
    failures: list[Record] = []
    for record in records:
        if record.failed:
            failures.append(record)
        elif record.outcome == "passed" and record.commit not in faulty:
            failures.clear()
    return max(reversed(failures), key=lambda record: record.outcome == "severe", default=records[-1])
