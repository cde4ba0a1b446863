#!/usr/bin/python3
"""The runner's verdicts, and that the table lists every test program."""

import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Lab, Skip, check, equal, story, tell  # noqa: E402
from runner import tree  # noqa: E402
from runner.inputs import Inputs  # noqa: E402
from runner.results import judge  # noqa: E402
from runner.schedule import command_of, has_room  # noqa: E402
from runner.severity import severe_failure  # noqa: E402
from runner.table import FIXED_SEED, ROOT, Program, campaign, read_table  # noqa: E402


@story("every test program has a row in the table")
def _(lab: Lab) -> None:
    commands = " ".join(program.command for program in read_table())
    scripts = [str(file.relative_to(ROOT)) for file in (ROOT / "tests").rglob("*.py") if re.search(r"^\s*tell\(\w*\)", file.read_text(), re.M)]
    units = [f"/{name}_test" for name in re.findall(r"^  '(\w+)': \{$", (ROOT / "tests" / "unit" / "meson.build").read_text(), re.M)]
    check(len(scripts) > 60 and len(units) > 5, f"found only {len(scripts)} scripts and {len(units)} unit test programs")
    equal([name for name in scripts + units if name not in commands and not name.startswith("tests/lab/")], [], "programs without a row")


@story("every test source is compiled")
def _(lab: Lab) -> None:
    for folder in (ROOT / "tests" / "unit", ROOT / "tests" / "sim"):
        listed = (folder / "meson.build").read_text()
        equal([str(file) for file in folder.rglob("*.cpp") if f"'{file.relative_to(folder)}'" not in listed], [], "sources that meson.build lacks")


@story("a crash, an empty run and a skip under CI fail; an optional skip is counted")
def _(lab: Lab) -> None:
    def verdict(output: str, failure: str = "", strict: bool = False, flag: str = "cpu") -> tuple[int, int, int]:
        result = judge(Program("a", "quick", "", 1, frozenset([flag]), (), ""), output, failure, strict)
        return result.passed, result.failed, len(result.skipped)
    skip = "[skipped] a case: needs root\n[stories] 2 passed, 0 failed, 1 skipped"
    equal(verdict("[doctest] test cases:  7 |  7 passed | 0 failed | 90 skipped"), (7, 0, 0), "doctest with a filter")
    equal(verdict("[doctest] test cases:  0 |  0 passed | 0 failed | 90 skipped"), (0, 1, 0), "a filter that matches nothing")
    equal(verdict("[stories] 2 passed, 0 failed", "exit status 1"), (2, 1, 0), "a crash at the end")
    equal(verdict(skip), (2, 0, 1), "a skip")
    equal(verdict(skip, strict=True), (2, 1, 1), "a skip under CI")
    equal(verdict(skip, strict=True, flag="optional"), (2, 0, 1), "an optional skip under CI")


@story("heavy programs leave less room for others, except for those that only compute")
def _(lab: Lab) -> None:
    def starts(*flags: str) -> bool:
        *running, last = (Program("a", "all", "", 1, frozenset([flag]), (), "") for flag in flags)
        return has_room(last, running, isolated=True)
    equal([starts(*["heavy"] * count) for count in (3, 4)], [True, False], "heavy programs")
    equal([starts(*[""] * count) for count in (8, 9)], [True, False], "ordinary programs")
    equal([starts(*["heavy"] * 3, flag) for flag in ("", "cpu")], [False, True], "beside three heavy programs")
    check(not starts("alone", "cpu"), "a program starts beside one that runs alone")


@story("the tiers use fixed seeds, and a campaign runs only the seeded programs on its own")
def _(lab: Lab) -> None:
    def seeds(programs: list[Program]) -> list[str]:
        return [word for program in programs if program.name == "sim-pair-long" for word in command_of(program) if "_FIRST=" in word]
    table = read_table()
    equal(seeds(table), [f"FAIRWAY_SWARM_FIRST={FIXED_SEED}"], "the seed of --all")
    equal(seeds(campaign(table, 5)), ["FAIRWAY_SWARM_FIRST=5"], "the seed of a campaign")
    equal([program.name for program in campaign(table, 5) if program.tier != "all"], [], "programs of the first tiers in a campaign")


@story("sanitizer reports, crashes and breaches of G1 to G4 are severe, and other failures are not")
def _(lab: Lab) -> None:
    breaches = ["FAILED G3, postgresql 12: east accepted", "FAILED G2: west lacks writes", "swarm --pair 7 --events 0: G4: shop answers east",
                "TEST CASE:  G1, G6: a planned switch", "  logged: G3: east accepts writes"]
    crashes = ["==7==ERROR: LeakSanitizer: detected memory leaks", "WARNING: ThreadSanitizer: data race", "a.cpp:3:9: runtime error: shift",
               "a.cpp:3: FATAL ERROR: test case CRASHED: SIGABRT"]
    others = ["FAILED G6, postgresql 12: no write", "40\tG3: a hook runs alone", "ok      a fence violates G3", "panic: runtime error: index"]
    lines = breaches + crashes + others
    for status, severe in ((1, breaches + crashes), (0, crashes)):
        equal([n for n, line in enumerate(lines) if bool(severe_failure(line, status)) != (line in severe)], [], f"misjudged lines at status {status}")
    equal([status for status in (1, -6, -9, -11, -15, 134, 143) if severe_failure("", status)], [-6, -11, 134], "crashes")


@story("a program depends on the product and on the tests, data and pages that it uses")
def _(lab: Lab) -> None:
    if not (files := tree.digests()):
        raise Skip("needs a git checkout")
    inputs, programs = Inputs(files, tree.read), {program.name: program for program in read_table()}
    uses = {"checks": ["tests/integration/grpc_health.py", "tests/lab/gateways.yaml", "tests/runner/builds.py", "packaging/version", "meson.build"],
            "cluster-procedures": ["docs/cluster-operations.md"], "routing-examples": ["tests/packaging/markdown_pages.py", "docs/traffic.md"],
            "compat-f05b147": [name for name in files if name.startswith("tests/compat/")], "chaos-mariadb": ["tests/chaos/mariadb.py", "tests/chaos/ssh"],
            "unit-policies": ["docs/alarms.md", "tests/join.py"], "sim-transcripts": ["docs/incidents.md", "tests/sim/pager/site-loss.pair.txt"]}
    unrelated = {"tests/integration/zookeeper.py", "docs/internals/releasing.md", "tests/programs.table"}
    for name, used in uses.items():
        equal(inputs.of(programs[name]) & {*used, *unrelated}, set(used), f"inputs of {name}")
    check("docs/internals/releasing.md" in inputs.of(programs["documents"]), "documents reads every page")
    for name in ("lint", "package", "debian13", "tour", "separate-sources"):
        equal(set(files) - inputs.of(programs[name]), set(), f"files that {name} does not depend on")


tell()
