"""Starts each step and each program as soon as what it needs is ready and there is room for it."""

import os
import re
import shlex
import sys
import tempfile
import time
from collections.abc import Callable

from lab.world import PATIENCE

from .builds import PACKAGE, Step, directory_of, needs_of, steps_for
from .processes import LOW_PRIORITY, OWN_NETWORK, Child, can_isolate, tmpdir_in_memory
from .results import Phase, Result, failures_in, first_failing_line, judge, minutes
from .severity import severe_failure
from .table import ROOT, Program

CORES = len(os.sched_getaffinity(0))
# The labs' cores in the table are averages, and the rest of the machine is for their peaks. Lower this if the stalls that a run prints grow.
LAB_CORES = 0.75 * CORES
PHASES = ("computing", "labs", "alone")
# Their labs run beside the compiler, whose output can delay an fsync for so long that fairwayd reports its disk as failed.
TIERS_IN_MEMORY = ("quick", "full")
STEP_LIMIT = 7200  # seconds
SANITIZER_OPTIONS = {
    "ASAN_OPTIONS": "detect_leaks=1:detect_stack_use_after_return=1:strict_string_checks=1:allow_addr2line=1",
    "UBSAN_OPTIONS": "print_stacktrace=1:halt_on_error=1",
    "TSAN_OPTIONS": f"second_deadlock_stack=1:halt_on_error=1:suppressions={ROOT}/tests/tsan.supp",
}


def command_of(program: Program) -> list[str]:
    words = [word.replace("$BUILD", directory_of(program.build)).replace("$SEED", str(program.seed)) for word in shlex.split(program.command)]
    python = [] if words[0] == "/usr/bin/python3" else [sys.executable, "-B"]  # Ceph's modules exist only for Debian's Python.
    return ["env", *(part for word in words for part in ([*python, word] if word.endswith(".py") else [word]))]


def environment_of(program: Program) -> dict[str, str]:
    env = SANITIZER_OPTIONS | {"PYTHONUNBUFFERED": "1", "PYTHONDONTWRITEBYTECODE": "1", "FAIRWAY_ABORT_ON_MISTAKE": "1"}
    if program.build == "package":
        env["FAIRWAY_DEB"] = str(next((ROOT / PACKAGE).glob("*.deb")))
    return env | ({"FAIRWAY_BUILD": str(ROOT / directory_of(program.build))} if program.build else {})


def phase_of(program: Program) -> str:
    return "alone" if "alone" in program.flags else "computing" if "cpu" in program.flags else "labs"


def longest_first(programs: list[Program]) -> list[Program]:
    return sorted(programs, key=lambda p: -p.seconds)


def has_room(program: Program, running: list[Program], isolated: bool) -> bool:
    """Programs that only compute have a low priority, and are counted apart from the labs."""
    if "alone" in map(phase_of, (program, *running)):
        return not running
    rivals = [other for other in running if phase_of(other) == phase_of(program)]
    if phase_of(program) == "computing" or not isolated:
        return len(rivals) < CORES
    return not rivals or round(sum(p.cores for p in (program, *rivals)), 2) <= LAB_CORES


class Schedule:
    def __init__(self, programs: list[Program], origin: float, keep: Callable[[Result], None]) -> None:
        """`programs` start in their order. `origin`: when the run began, by time.monotonic(). `keep` gets each result when its program ends."""
        self._keep = keep
        self.origin = origin
        self.results: list[Result] = []
        self.phases: dict[str, Phase] = {}
        self._steps = steps_for(programs)
        self._programs = list(programs)
        self._running: dict[Child, Step | Program] = {}
        self._done: set[str] = set()
        self._broken: set[str] = set()
        self._isolated = False
        self._mount_point = tempfile.TemporaryDirectory(prefix="")  # short, because the path of a socket has at most 107 bytes
        self._said = time.monotonic()

    def run(self, in_phases: bool = False, has_time: Callable[[], bool] = lambda: True) -> None:
        """With `in_phases`, the builds and each of PHASES end before the next begins. When the time is over, nothing more starts."""
        try:
            while self._steps or self._programs or self._running:
                if not has_time():
                    self._steps, self._programs = [], []
                self._start_steps()
                self._start_programs(self._current_phase() if in_phases else self._programs)
                time.sleep(0.1)
                for child in [child for child in self._running if child.ended()]:
                    job = self._running.pop(child)
                    self._step_ended(job, child) if isinstance(job, Step) else self._program_ended(job, child)
                if time.monotonic() - self._said > 30:
                    self._say_progress()
        finally:
            for child in self._running:
                child.stop()
            self._mount_point.cleanup()

    def _is_building(self) -> bool:
        return bool(self._steps) or any(isinstance(job, Step) for job in self._running.values())

    def _current_phase(self) -> list[Program]:
        """Its programs that have not started."""
        if self._is_building():
            return []
        left = {phase_of(job) for job in (*self._programs, *self._running.values()) if isinstance(job, Program)}
        return [program for program in self._programs if phase_of(program) == min(left, key=PHASES.index)]

    def _add(self, result: Result) -> None:
        self._keep(result)
        self.results.append(result)

    def _start_steps(self) -> None:
        busy = {job.lane for job in self._running.values() if isinstance(job, Step)}
        for step in list(self._steps):
            if step.needs & self._broken:
                self._steps.remove(step)
                self._broken.add(step.name)
            elif step.lane not in busy and step.needs <= self._done:
                self._steps.remove(step)
                self._running[Child(step.name, step.command, STEP_LIMIT, step.env)] = step
            busy.add(step.lane)

    def _start_programs(self, due: list[Program]) -> None:
        for program in list(due):
            if broken := needs_of(program) & self._broken:
                self._programs.remove(program)
                self._add(Result(program, failed=1, ran=False, why=f"not run, because `{min(broken)}` failed"))
            elif needs_of(program) <= self._done and self._has_room(program):
                self._programs.remove(program)
                self._running[self._start(program)] = program

    def _start(self, program: Program) -> Child:
        limit = (100 + 3 * program.seconds) * PATIENCE
        command = self._isolation_of(program) + command_of(program)
        if "cpu" in program.flags:  # its wall time depends on what runs beside it, so the limit applies to the CPU time of each process
            return Child(program.label, [*LOW_PRIORITY, "prlimit", f"--cpu={limit:.0f}", *command], STEP_LIMIT, environment_of(program))
        return Child(program.label, command, limit, environment_of(program))

    def _isolation_of(self, program: Program) -> list[str]:
        if not self._isolated or "online" in program.flags:
            return []
        return OWN_NETWORK + (tmpdir_in_memory(self._mount_point.name) if program.tier in TIERS_IN_MEMORY else [])

    def _has_room(self, program: Program) -> bool:
        if "alone" in program.flags and self._is_building():
            return False
        return has_room(program, [job for job in self._running.values() if isinstance(job, Program)], self._isolated)

    def _step_ended(self, step: Step, child: Child) -> None:
        self._count(step.name, child)
        (self._broken if child.failure else self._done).add(step.name)
        self._say(f"{'FAILED' if child.failure else 'done':7} {step.name} ({child.seconds:.0f} s, CPU {child.cpu:.0f} s)")
        if child.failure:
            child.keep_log()
            self._show(child, [line for line in child.output().splitlines() if re.search("error:|FAILED|ERROR", line)][:20])
        elif step.name == "packages":
            self._isolated = can_isolate(self._mount_point.name)
            if not self._isolated:
                self._say(f"No network namespaces here: {CORES} programs run at a time.")

    def _program_ended(self, program: Program, child: Child) -> None:
        self._count(phase_of(program), child)
        severe = severe_failure(child.output(), child.status)
        result = judge(program, child.output(), severe or child.failure, os.environ.get("CI") == "true")
        result.severe, result.seconds, result.cpu = bool(severe), child.seconds, child.cpu
        if result.failed:
            result.note = self._keep_failure(child, result.why)
        self._add(result)
        mark = "FAILED" if result.failed else "ok" if result.passed else "skipped"
        self._say(f"{mark:7} {program.label:34} {result.passed:4} passed {result.failed:3} failed {child.seconds:6.0f} s, CPU {child.cpu:4.0f} s")
        if result.failed:
            failures = failures_in(child.output())
            result.first_failure = tuple(failures[:7])
            self._show(child, [result.why, *failures])

    def _keep_failure(self, child: Child, why: str) -> str:
        """Keeps the log, and returns the note of the result."""
        line = first_failing_line(child.output())
        return f"{why}{f': {line}' if line and why not in line else ''} ({child.keep_log()})"

    def _count(self, name: str, child: Child) -> None:
        begin = child.begun - self.origin
        self.phases.setdefault(name, Phase(begin, begin, 0)).include(Phase(begin, begin + child.seconds, child.cpu))

    def _show(self, child: Child, first: list[str]) -> None:
        lines = [*first, f"The end of {child.log.relative_to(ROOT)}:", *child.output().splitlines()[-15:]]
        print("\n".join("      | " + line[:400] for line in lines), flush=True)

    def _say_progress(self) -> None:
        names = []
        for child, job in self._running.items():
            progress = re.findall(r"^\[\d+/\d+\]", child.output(), re.M) if isinstance(job, Step) else []
            names.append(" ".join([job.name, *progress[-1:]]))
        self._say("running " + ", ".join(names))

    def _say(self, text: str) -> None:
        self._said = time.monotonic()
        print(f"[{minutes(self._said - self.origin)}] {text}", flush=True)
