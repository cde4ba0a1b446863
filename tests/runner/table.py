"""Reads tests/programs.table, whose head explains the columns."""

import dataclasses
import datetime
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
TIERS = ["quick", "full", "gate", "search"]
FLAGS = {"cpu", "alone", "online", "optional", "late-asan"}
FIXED_SEED = 70001  # With the same seeds in every run, a failure is a regression.


@dataclasses.dataclass(frozen=True)
class Program:
    """A row of the table, with one of its builds."""
    name: str
    tier: str
    build: str  # empty: none
    seconds: int
    cores: float
    flags: frozenset[str]
    packages: tuple[str, ...]
    command: str
    seed: int = FIXED_SEED

    @property
    def label(self) -> str:
        """Unique among the runs of all tiers."""
        return f"{self.name} ({self.build})" if self.build else self.name

    @property
    def is_seeded(self) -> bool:
        return "$SEED" in self.command

    @property
    def is_of_search(self) -> bool:
        return self.tier == "search"


@dataclasses.dataclass(frozen=True)
class Row:
    program: Program  # with the first build, as the first tier and --only run it
    builds: tuple[str, ...]

    def for_full(self) -> list[Program]:
        """Nothing if --full would only repeat the first tier."""
        if "asan" in self.builds and "late-asan" not in self.program.flags:
            return [dataclasses.replace(self.program, build="asan")]
        return [] if self.program.tier == "quick" and self.program.build else [self.program]

    def for_release(self) -> list[Program]:
        """The run of the gate or the search, and that of the search with a third build."""
        own, *further = self.builds[1:] or self.builds
        return [dataclasses.replace(self.program, build=own), *(dataclasses.replace(self.program, build=build, tier="search") for build in further)]


def _words(field: str) -> tuple[str, ...]:
    return () if field == "-" else tuple(field.split(","))


def seed_of_today() -> int:
    return int(datetime.date.today().strftime("%Y%m%d")) * 10_000  # leaves 10,000 seeds for each day


def campaign(programs: list[Program], seed: int) -> list[Program]:
    """Those that draw random events, with another first seed."""
    return [dataclasses.replace(program, seed=seed) for program in programs if program.is_seeded]


def read_table() -> list[Row]:
    rows: dict[str, Row] = {}
    for line in (ROOT / "tests" / "programs.table").read_text().splitlines():
        if not line.strip() or line.startswith("#"):
            continue
        name, tier, build, seconds, cores, flags, packages, command = line.split(None, 7)
        if tier not in TIERS or not FLAGS.issuperset(_words(flags)) or name in rows:
            raise ValueError(f"tests/programs.table: {name} has an unknown tier or flag, or is listed twice")
        builds = ("",) if build == "-" else tuple(build.split("/"))
        rows[name] = Row(Program(name, tier, builds[0], int(seconds), float(cores), frozenset(_words(flags)), _words(packages), command), builds)
    return list(rows.values())


def for_release(rows: list[Row]) -> list[Program]:
    """The gate and the search, which together are --all."""
    return [program for row in rows for program in row.for_release()]
