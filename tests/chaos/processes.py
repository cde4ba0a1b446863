"""The processes of a place: those in its network namespace. /proc shows only the PID namespace of this schedule."""

import contextlib
import os
import pathlib
import signal
import subprocess
import time
from collections.abc import Collection, Iterable

from lab.network import inside, namespace

ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C", "FAIRWAY_ABORT_ON_MISTAKE": "1"}


def spawn(place: str | None, log: pathlib.Path, *words: object, user: str | None = None, **environment: str) -> None:
    """Starts a daemon. The first process of the namespace reaps it, as init does."""
    with inside(place) if place else contextlib.nullcontext(), open(log, "a") as output:
        subprocess.run(["setsid", "--fork", *map(str, words)], stdin=subprocess.DEVNULL, stdout=output, stderr=output, cwd="/", check=True,
                       user=user, group=user, extra_groups=[], env={**ENVIRONMENT, **environment})


def started() -> list[int]:
    """All that this schedule has started. The test's own two processes are the first of the namespace."""
    return [pid for pid in (int(name) for name in os.listdir("/proc") if name.isdigit()) if pid not in (1, os.getpid())]


def find(place: str, *names: str) -> list[int]:
    """Those with one of these names, or all."""
    wanted, found = os.stat(namespace(place)).st_ino, []
    for pid in started():
        with contextlib.suppress(OSError):
            if os.stat(f"/proc/{pid}/ns/net").st_ino == wanted and (not names or pathlib.Path(f"/proc/{pid}/comm").read_text().strip() in names):
                found.append(pid)
    return found


def is_alive(pid: int) -> bool:
    return os.path.exists(f"/proc/{pid}/ns/net")  # a zombie has no namespaces


def send(pids: Iterable[int], number: int) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def kill(place: str, *names: str, spared: Collection[int] = ()) -> None:
    """Stops them first, so that none reacts to the death of another."""
    while pids := [pid for pid in find(place, *names) if pid not in spared]:
        send(pids, signal.SIGSTOP)
        send(pids, signal.SIGKILL)
        time.sleep(0.02)
