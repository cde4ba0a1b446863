"""Reads tests/programs.table, whose head explains the columns."""

import dataclasses
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
TIERS = ["quick", "full", "all"]
FLAGS = {"cpu", "heavy", "alone", "online", "optional", "late-asan", "no-asan"}
FIXED_SEED = 70001  # With the same seeds in every run, a failure is a regression.


@dataclasses.dataclass(frozen=True)
class Program:
    name: str
    tier: str
    build: str  # empty: none
    seconds: int
    flags: frozenset[str]
    packages: tuple[str, ...]
    command: str
    seed: int = FIXED_SEED

    @property
    def label(self) -> str:
        """Unique among the runs of all tiers."""
        return f"{self.name} ({self.build})" if self.build else self.name

    def sanitized(self) -> "Program":
        """The same program as --full runs it."""
        return dataclasses.replace(self, build="asan") if self.build == "plain" and "no-asan" not in self.flags else self


def _words(field: str) -> tuple[str, ...]:
    return () if field == "-" else tuple(field.split(","))


def campaign(programs: list[Program], seed: int) -> list[Program]:
    """Those that draw random events, with another first seed."""
    return [dataclasses.replace(program, seed=seed) for program in programs if "$SEED" in program.command]


def read_table() -> list[Program]:
    programs: list[Program] = []
    for line in (ROOT / "tests" / "programs.table").read_text().splitlines():
        if not line.strip() or line.startswith("#"):
            continue
        name, tier, build, seconds, flags, packages, command = line.split(None, 6)
        if tier not in TIERS or not FLAGS.issuperset(_words(flags)) or any(p.name == name for p in programs):
            raise ValueError(f"tests/programs.table: {name} has an unknown tier or flag, or is listed twice")
        programs.append(Program(name, tier, "".join(_words(build)), int(seconds), frozenset(_words(flags)), _words(packages), command))
    return programs
