"""Child processes whose output goes to a log below .cache/logs."""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time

from .table import ROOT

# Linux shares the cores out among sessions first (sched(7), autogroup), and a nice value counts only within one.
LOW_PRIORITY = ["sh", "-c", '{ echo 19 > /proc/self/autogroup; } 2>/dev/null; exec nice -n 19 "$@"', "sh"]
OWN_NETWORK = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]


def tmpdir_in_memory(mount_point: str) -> list[str]:
    """Runs the command that follows with a tmpfs as its TMPDIR. No other command sees it, and it is freed with its last process."""
    return ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs tmpfs "$0" && TMPDIR=$0 exec "$@"', mount_point]


def can_isolate(mount_point: str) -> bool:
    command = [*OWN_NETWORK, *tmpdir_in_memory(mount_point), "true"]
    return subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL).returncode == 0


class Child:
    """A command in a session of its own, with a time limit in seconds."""

    def __init__(self, name: str, command: list[str], limit: float, env: dict[str, str]) -> None:
        self.log = ROOT / ".cache" / "logs" / (re.sub(r"\W+", "-", name).strip("-") + ".log")
        self.log.parent.mkdir(parents=True, exist_ok=True)
        self.limit, self.begun, self.seconds, self.cpu = limit, time.monotonic(), 0.0, 0.0
        self.failure = ""  # why it did not succeed
        with open(self.log, "w") as out:
            self._process = subprocess.Popen(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=out, stderr=out, env=os.environ | env,
                                             start_new_session=True)

    def ended(self) -> bool:
        """Call it until it is true."""
        self.seconds = time.monotonic() - self.begun
        pid, status, usage = os.wait4(self._process.pid, os.WNOHANG)
        if pid:
            self._process.returncode = code = os.waitstatus_to_exitcode(status)
            self.cpu, self.failure = usage.ru_utime + usage.ru_stime, f"exit status {code}" if code else ""
        elif self.seconds - self._starved() > self.limit:
            self.stop()
            self.failure = f"timeout after {self.limit:.0f} s"
        return self._process.returncode is not None

    @property
    def status(self) -> int | None:
        return self._process.returncode

    def _starved(self) -> float:
        """Seconds for which the process has waited for a core."""
        with contextlib.suppress(OSError, IndexError):
            return int(pathlib.Path(f"/proc/{self._process.pid}/schedstat").read_text().split()[1]) / 1e9
        return 0

    def stop(self) -> None:
        """A lab needs some seconds to stop its servers."""
        with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
            os.killpg(self._process.pid, signal.SIGTERM)
            self._process.wait(30)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._process.pid, signal.SIGKILL)
        self._process.wait()

    def keep_log(self) -> pathlib.Path:
        """Copies the log to a name that no later run overwrites, and returns that relative to the source tree."""
        folder = self.log.parent / "failed"
        folder.mkdir(exist_ok=True)
        copy = folder / f"{self.log.stem}.{time.strftime('%Y%m%dT%H%M%S', time.gmtime())}.{self._process.pid}.log"
        shutil.copy(self.log, copy)
        return copy.relative_to(ROOT)

    def output(self) -> str:
        return self.log.read_text(errors="replace")
