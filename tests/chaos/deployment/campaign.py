"""Runs the scenario of a deployment for each seed, judges it, and keeps the logs of one that fails."""

import os
import pathlib
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Callable

from lab import Skip

from ..history import History
from ..isolation import run_isolated
from ..report import exceptions_line, stalls_line, timeline
from ..violation import Violation
from . import packages
from .machine import control_group
from .rules import judge_deployment
from .scenario import Job
from .variants import VARIANTS

Plan = Callable[..., Job]  # a job that lacks only `tree`, `group` and `logs`
Reporter = Callable[[Job, History, list[Violation], str], bool]


def report(job: Job, history: History, unmet: list[Violation], cost: str) -> bool:
    """Whether it has passed."""
    variant = VARIANTS[job.name]
    verdict = judge_deployment(job.layout(), history, unmet)
    failures = [f"{v.guarantee}: {v.text}" for v in verdict.violations if not any(known.explains(v) for known in variant.expected)]
    failures += [f"an expected failure did not occur; remove it from variants.py: {known.reason}" for known in variant.expected
                 if not any(map(known.explains, verdict.violations))]
    promotions = ", ".join(f"{p.old}>{p.new} {p.cause}" for p in verdict.promotions) or "no promotion"
    print(f"{job.title}: {promotions} | {sum(bool(p.severity) for p in history.pages)} pages | {verdict.acknowledged} acknowledged, "
          f"{verdict.lost} lost, longest gap {verdict.longest_gap:.1f} s | {cost} | {'; '.join(['FAILED' if failures else 'ok', *verdict.notes])}")
    print(f"  G10 applied {verdict.stops} times; {exceptions_line([verdict])}")
    for known in variant.expected:
        print(f"  expected failure of {known.rule}: {known.reason}")
    (job.logs / "timeline.txt").write_text(timeline(history, verdict) + "\n")
    if failures:
        print("".join(f"FAILED {failure}\n" for failure in failures) + timeline(history, verdict))
    return not failures


def _run_one(plan: Plan, tree: pathlib.Path, logs: pathlib.Path, reporter: Reporter) -> bool:
    begin = time.monotonic()
    with control_group(f"{logs.parent.name}-{logs.name}") as group:
        job = plan(tree=tree, group=group, logs=logs)
        result, cpu = run_isolated(job)
    if not result:
        print(f"FAILED {job.title} could not be run:\n  " + "\n  ".join((logs / "test.log").read_text().splitlines()[-25:]))
        return False
    history, unmet = result
    print(stalls_line([history]))
    return reporter(job, history, unmet, f"{time.monotonic() - begin:.0f} s, {cpu:.0f} s CPU")


def run_deployment(name: str, plans: dict[str, Plan], build: pathlib.Path, package: pathlib.Path | None, keep: bool,
                   reporter: Reporter = report) -> list[bool]:
    """Whether each has passed. The keys of `plans` name the folders of the logs."""
    if not shutil.which("systemd-nspawn"):
        raise Skip("needs systemd-nspawn")
    os.umask(0o022)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that the control group is removed
    home, passed = pathlib.Path(tempfile.mkdtemp(prefix=f"fairway-chaos-{name}.")), []
    try:
        packages.provide(package, build, home / "package")
        for label, plan in plans.items():
            passed.append(_run_one(plan, home / "package", home / label, reporter))
            if passed[-1] and not keep:
                shutil.rmtree(home / label)
        return passed
    finally:
        shutil.rmtree(home / "package", ignore_errors=True)
        if any(home.iterdir()):
            print(f"logs: {home}")
        else:
            home.rmdir()
