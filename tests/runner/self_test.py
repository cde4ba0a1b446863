#!/usr/bin/env python3
"""The runner's verdicts, and that the table lists every test program."""

import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Lab, check, equal, story, tell  # noqa: E402
from runner.builds import releases_of  # noqa: E402
from runner.results import first_failing_line, judge  # noqa: E402
from runner.schedule import CORES, LAB_CORES, command_of, has_room  # noqa: E402
from runner.severity import severe_failure  # noqa: E402
from runner.table import FIXED_SEED, ROOT, Program, campaign, for_release, read_table  # noqa: E402

ALL = for_release(read_table())


@story("every test program has a row in the table")
def _(lab: Lab) -> None:
    commands = " ".join(program.command for program in ALL)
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
        result = judge(Program("a", "quick", "", 1, 1, frozenset([flag]), (), ""), output, failure, strict)
        return result.passed, result.failed, len(result.skipped)
    skip = "[skipped] a case: needs root\n[stories] 2 passed, 0 failed, 1 skipped"
    equal(verdict("[doctest] test cases:  7 |  7 passed | 0 failed | 90 skipped"), (7, 0, 0), "doctest with a filter")
    equal(verdict("[doctest] test cases:  0 |  0 passed | 0 failed | 90 skipped"), (0, 1, 0), "a filter that matches nothing")
    equal(verdict("[stories] 2 passed, 0 failed", "exit status 1"), (2, 1, 0), "a crash at the end")
    equal(verdict(skip), (2, 0, 1), "a skip")
    equal(verdict(skip, strict=True), (2, 1, 1), "a skip under CI")
    equal(verdict(skip, strict=True, flag="optional"), (2, 0, 1), "an optional skip under CI")


@story("labs start while their cores fit, and programs that only compute are counted apart")
def _(lab: Lab) -> None:
    def starts(*programs: float | str) -> bool:
        """A lab is given by its share of the labs' cores, and any other program by its flag."""
        *running, last = (Program("a", "gate", "", 1, 1.0, frozenset([p]), (), "") if isinstance(p, str)
                          else Program("a", "gate", "", 1, p * LAB_CORES, frozenset(), (), "") for p in programs)
        return has_room(last, running, isolated=True)
    equal([starts(*[0.2] * count) for count in (5, 6)], [True, False], "equal labs")
    equal([starts(0.6, 0.2, share) for share in (0.2, 0.4)], [True, False], "different labs")
    check(starts(2), "a lab that needs more than all cores never starts")
    equal([starts(1, *["cpu"] * count) for count in (CORES, CORES + 1)], [True, False], "computing programs beside labs")
    equal([starts("alone", "cpu"), starts(0.2, "alone")], [False, False], "beside a program that runs alone")


@story("the gate has four builds, and only two of its programs run alone")
def _(lab: Lab) -> None:
    gate = [program for program in ALL if not program.is_of_search]
    equal({program.build for program in gate} - {""}, {"package", "asan", "plain"}, "builds of this tree")
    equal(len({commit for program in gate for commit in releases_of(program)}), 1, "earlier releases")
    equal([program.name for program in gate if "alone" in program.flags], ["faults", "tour"], "programs that run alone")
    equal({program.build for program in gate if program.name.startswith(("deployment-", "compat-", "walkthrough"))}, {"package"}, "builds of deployments")
    equal(len({program.label for program in ALL}), len(ALL), "distinct labels")


@story("the gate uses fixed seeds, and a campaign runs only the seeded programs on its own")
def _(lab: Lab) -> None:
    def seeds(programs: list[Program]) -> list[str]:
        return [command_of(program)[-1] for program in programs if program.name == "deployment-web"]
    equal(seeds(ALL), [str(FIXED_SEED)], "the seed of the gate")
    equal(seeds(campaign(ALL, 5)), ["5"], "the seed of a campaign")
    equal([program.name for program in campaign(ALL, 5) if program.tier in ("quick", "full")], [], "programs of the first tiers in a campaign")


@story("the cause of a failure is its first report, and the stalls of a program's labs add up")
def _(lab: Lab) -> None:
    outputs = {"ok a\nFAILED  b (1 s)\n    no answer\n    File x\nFAILED  c\n[stories] 1 passed": "FAILED b (1 s) no answer",
               "a.cpp:3: ERROR: CHECK( a ) is NOT correct!\n[doctest] Status: FAILURE!": "a.cpp:3: ERROR: CHECK( a ) is NOT correct!",
               "swarm --pair 7: G4: east\n8 pairs; 1 failed": "swarm --pair 7: G4: east", "[1/2] a\na.cpp:1:2: error: b\nninja: stopped": "a.cpp:1:2: error: b",
               "Traceback\n  File x\nKeyError: 'a'\n": "KeyError: 'a'", "": ""}
    equal({output: first_failing_line(output) for output in outputs}, outputs, "first lines")
    equal(judge(ALL[0], "[stalls] 1.5 s\nok\n[stalls] 2.0 s\n", "", False).stalls, 3.5, "stalls")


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


tell()
