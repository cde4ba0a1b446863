"""Runs schedules side by side, judges them, and keeps the logs of those that fail."""

import importlib
import os
import pathlib
import shutil
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from lab import Failure
from lab.world import ROOT

from . import pager
from .history import History
from .isolation import Job, run_isolated
from .judge import Verdict, judge
from .node import OLD
from .report import Outcome, describe, stalls_line, timeline
from .schedule import Schedule
from .store import Store

STAGGER = 1.5  # seconds between two starts, which cost most of a schedule's CPU time


def run_campaign(store_name: str, schedules: list[Schedule], build: pathlib.Path, hooks: pathlib.Path, jobs: int, keep: bool = False,
                 old: tuple[pathlib.Path, pathlib.Path] | None = None, verdict_of: Callable[[History], Verdict] = judge) -> list[Outcome]:
    """`old`: the build and the hooks with which the nodes begin in a schedule that upgrades them."""
    store: type[Store] = getattr(importlib.import_module(f"chaos.{store_name}"), store_name.title())  # each needs another client library
    os.umask(0o022)
    home = pathlib.Path(tempfile.mkdtemp(prefix=f"fairway-chaos-{store_name}."))
    home.chmod(0o755)
    common, turn = home / "common", threading.Lock()

    def run_one(schedule: Schedule) -> Outcome:
        with turn:
            time.sleep(STAGGER if schedule is not schedules[0] else 0)
        logs, begin = home / schedule.name, time.monotonic()
        history, cpu = run_isolated(Job(store, schedule, common / "template", common, common / "hooks" / store.runbook, logs))
        outcome = Outcome(schedule, logs, history, verdict_of(history) if history else None, time.monotonic() - begin, cpu)
        if history and outcome.verdict:
            (logs / "timeline.txt").write_text(timeline(history, outcome.verdict) + "\n")
        print(describe(store_name, outcome) + "\n", end="", flush=True)
        if not outcome.failed and not keep:
            shutil.rmtree(logs)
        return outcome

    pool = ThreadPoolExecutor(jobs)
    try:
        _install(store, common, build, hooks)
        shutil.copy(ROOT / "packaging" / "prometheus" / pager.CONFIGURATION, common)
        if old:
            _install(store, common / OLD, *old)
        (common / "template").mkdir()
        shutil.chown(common / "template", store.user, store.user)
        store.make_template(common / "template")
        outcomes = list(pool.map(run_one, schedules))
        print(stalls_line([outcome.history for outcome in outcomes if outcome.history]))
        return outcomes
    finally:
        pool.shutdown(cancel_futures=True)
        shutil.rmtree(common)
        if any(home.iterdir()):
            print(f"logs: {home}")
        else:
            home.rmdir()


def find_program(build: pathlib.Path, name: str) -> pathlib.Path:
    for place in (build / "daemon", build / "daemon" / "ctl", build):
        if (place / name).is_file():
            return place / name
    raise Failure(f"{name} is not built in {build}")


def _install(store: type[Store], common: pathlib.Path, build: pathlib.Path, hooks: pathlib.Path) -> None:
    """Programs and hooks are copied, so that work on them does not change a run that has begun."""
    common.mkdir()
    for name in ("fairwayd", "fairwayctl"):
        shutil.copy(find_program(build, name), common)
    if not (hooks / store.runbook / "promote.sh").exists():
        raise Failure(f"{hooks} has no {store.runbook}/promote.sh")
    shutil.copytree(hooks, common / "hooks")
