"""Counts the cases of programs, and prints the summary."""

import dataclasses
import re

from .table import Program


@dataclasses.dataclass
class Result:
    program: Program
    passed: int = 0
    failed: int = 0
    skipped: frozenset[str] = frozenset()  # "name of the case: why"
    why: str = ""
    severe: bool = False
    seconds: float = 0
    cpu: float = 0
    stalls: float = 0  # seconds for which its harness got no CPU, which the judges excuse
    note: str = ""  # of a failure: its first line, and where its log is kept
    ran: bool = True  # false: a step that it needs has failed
    first_failure: tuple[str, ...] = ()  # repeated in the summary, because the end of a long log is often all that is kept

    @property
    def outcome(self) -> str:
        return "missing" if not self.ran else "severe" if self.severe else "failed" if self.failed else "skipped" if self.skipped else "passed"


def judge(program: Program, output: str, failure: str, strict: bool) -> Result:
    """A case is a doctest case or a story of tests/lab; a program that counts none is one. `strict`: a skip is a failure."""
    counts = re.findall(r"\[doctest\] test cases:\s*\d+ \|\s*(\d+) passed \|\s*(\d+) failed", output)
    counts += re.findall(r"^\[stories\] (\d+) passed, (\d+) failed", output, re.M)
    result = Result(program, sum(int(p) for p, _ in counts), sum(int(f) for _, f in counts),
                    frozenset(re.findall(r"^\[skipped\] (.*)", output, re.M)), failure)
    result.stalls = sum(map(float, re.findall(r"^\[stalls\] ([\d.]+) s", output, re.M)))
    if not counts and not failure:
        result.passed = 1
    if not result.why and not result.passed and not result.skipped:
        result.why = "it ran no test"
    if not result.why and result.skipped and strict and "optional" not in program.flags:
        result.why = "CI=true allows no skipped test: " + min(result.skipped)
    if result.why:
        result.failed = max(result.failed, 1)
    return result


def failures_in(output: str) -> list[str]:
    """The first lines of each report of a failed case or of a sanitizer."""
    reports = re.findall(r"^(?:FAILED .*|.*(?:ERROR|WARNING: ThreadSanitizer|runtime error):.*)(?:\n +.*){0,15}", output, re.M)
    return [line for report in reports[:8] for line in report.splitlines()]


def first_failing_line(output: str) -> str:
    """With the line below it, which has the reason. Without a report of a failure, the last line."""
    lines = failures_in(output)[:2] or re.findall(r"^(?:swarm .*|.*error: .*)", output, re.M)[:1] or output.strip().splitlines()[-1:]
    return " ".join(" ".join(lines).split())[:300]


def minutes(seconds: float) -> str:
    return f"{int(seconds) // 60:3}:{int(seconds) % 60:02}"


@dataclasses.dataclass
class Phase:
    begin: float
    end: float
    cpu: float

    def include(self, other: "Phase") -> None:
        self.begin, self.end, self.cpu = min(self.begin, other.begin), max(self.end, other.end), self.cpu + other.cpu


def print_costs(results: list[Result], phases: dict[str, Phase], total: float) -> None:
    print(f"\n{'phase':22}   begin     end    wall     CPU")
    for name, p in phases.items():
        print(f"{name:22}  {minutes(p.begin)}  {minutes(p.end)}  {minutes(p.end - p.begin)}  {minutes(p.cpu)}")
    print(f"{'total':22}  {minutes(0)}  {minutes(total)}  {minutes(total)}  {minutes(sum(p.cpu for p in phases.values()))}\n")
    if worst := max((r for r in results if r.stalls), key=lambda r: r.stalls, default=None):
        print(f"The machine stalled the labs for {sum(r.stalls for r in results):.0f} s in all, and {worst.program.name} for {worst.stalls:.0f} s.\n")


def summarize(results: list[Result]) -> bool:
    """Returns whether the run has passed."""
    skipped = sorted({(case, r.program.build) for r in results for case in r.skipped})  # each part of a doctest program reports all
    for case, _ in skipped:
        print(f"skipped: {case}")
    for r in results:
        if r.failed:
            print(f"failed: {r.program.label}: {r.note or r.why}")
            for line in r.first_failure:
                print("      | " + line[:1000])
    passed, failed = sum(r.passed for r in results), sum(r.failed for r in results)
    if failed:
        print("To run only these again: ./tests/run --failed")
    print(f"{passed} passed, {failed} failed, {len(skipped)} skipped", flush=True)
    return not failed
