"""Runs one schedule in network, mount, IPC and PID namespaces of its own, so that nothing of it outlives it."""

import contextlib
import os
import pathlib
import pickle
import signal
import subprocess
import sys
import time
from dataclasses import dataclass
from typing import Protocol, TypeVar

from lab import crashes
from lab.world import run

from . import processes
from .cluster_trial import ClusterTrial
from .history import History
from .pair_trial import PairTrial
from .schedule import Schedule
from .store import Store
from .trial import LIMIT, Trial

Result = TypeVar("Result", covariant=True)


class Work(Protocol[Result]):
    @property
    def logs(self) -> pathlib.Path: ...

    @property
    def limit(self) -> int:
        """Seconds after which it is killed."""

    def run(self) -> Result: ...


@dataclass(frozen=True)
class Job:
    store: type[Store]
    schedule: Schedule
    template: pathlib.Path
    programs: pathlib.Path
    hooks: pathlib.Path
    logs: pathlib.Path
    limit: int = LIMIT + 400

    def run(self) -> History:
        machines = pathlib.Path("/run/chaos")
        machines.mkdir()
        cluster = self.schedule.setup.cluster
        trial = Trial if not cluster else PairTrial if cluster.pair else ClusterTrial
        return trial(self.store(self.schedule.setup, machines, self.logs), self.schedule, self.programs, self.hooks).run(self.template)


def run_isolated(job: Work[Result]) -> tuple[Result | None, float]:
    """The result, unless the test itself failed (see test.log) or Fairway crashed, and the CPU time."""
    job.logs.mkdir()
    (job.logs / "job.pickle").write_bytes(pickle.dumps(job))
    with open(job.logs / "test.log", "w") as log:
        child = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--ipc", "--pid", "--mount-proc", "--kill-child",
                                  sys.executable, "-c", "from chaos import isolation; isolation.init()", job.logs],
                                 cwd=pathlib.Path(__file__).parents[1], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    try:
        _, child.returncode, usage = os.wait4(child.pid, 0)
    finally:
        child.kill()  # if this process is interrupted
    crashed = [log for log in job.logs.glob("*.log") if crashes.report_log(log)]
    result = job.logs / "history.pickle"
    return pickle.loads(result.read_bytes()) if result.exists() and not crashed else None, usage.ru_utime + usage.ru_stime


def init() -> None:
    """The first process of the namespace. It reaps all others, also at the end, so that their CPU time is counted."""
    if os.getpid() != 1:
        sys.exit("not in a PID namespace of its own")
    worker = os.fork()
    if not worker:
        return _work(pickle.loads(pathlib.Path(sys.argv[1], "job.pickle").read_bytes()))
    while _reap() != worker:
        pass
    while left := processes.started():
        processes.send(left, signal.SIGKILL)
        time.sleep(0.05)
        with contextlib.suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass


def _reap() -> int:
    """Waits for a process to end, and returns its id. Its name can only be read before it is reaped."""
    ended = os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)
    assert ended
    name = pathlib.Path(f"/proc/{ended.si_pid}/comm").read_text(errors="replace").strip()
    pid, status = os.waitpid(ended.si_pid, 0)
    if name.startswith("fairway"):
        crashes.report_status(name, os.waitstatus_to_exitcode(status))
    return pid


def _work(job: Work[object]) -> None:
    signal.alarm(job.limit)
    for directory in ("/run", "/dev/shm"):
        run("mount", "-t", "tmpfs", "tmpfs", directory)
    result = job.run()
    (job.logs / "history.pickle").write_bytes(pickle.dumps(result))
