"""The fairwayd of this machine, through the JSON output of fairwayctl and through systemd."""

from __future__ import annotations

import contextlib
import json
import pathlib

from . import decisions
from .decisions import Json
from .files import DIRECTORY, MAIN
from .process import Failure, attempt, run, wait_out

PROGRAM = "/usr/bin/fairwayctl"
REASON = ("--reason", "rollout by Ansible")
# The socket is found as the unit and the package find it.
WITH_SOCKET = ("sh", "-c", 'if [ -r /etc/default/fairway ]; then set -a; . /etc/default/fairway; fi; exec "$@"', "sh")
TIMEOUT = 200  # above that of fairwayctl for an upgrade
VERIFY_TIMEOUT = 900  # a verdict takes several probes, of up to a minute each


def _document(text: str) -> Json:
    try:
        return json.loads(text)
    except ValueError:
        return {}


def query(*words: str) -> Json:
    """Empty while the daemon does not respond."""
    result = attempt(*WITH_SOCKET, PROGRAM, "--json", *words)
    return {} if result.returncode else _document(result.stdout)


def command(*words: str, timeout: float = TIMEOUT) -> None:
    result = attempt(*WITH_SOCKET, PROGRAM, "--json", *words, timeout=timeout)
    if result.returncode:
        response = _document(result.stdout)
        reasons = [response["message"], *response["details"]] if response.get("accepted") is False else [result.stderr.strip()]
        raise Failure(f"`fairwayctl {words[0]}` failed: {' | '.join(reasons).rstrip('.')}.")


def check_config(file: pathlib.Path = DIRECTORY / MAIN, program: str = PROGRAM, wrapper: tuple[str, ...] = (), verify: bool = False) -> Json:
    options = ["--verify"] if verify else []
    result = attempt(*wrapper, *WITH_SOCKET, program, "--json", "check-config", *options, str(file), timeout=VERIFY_TIMEOUT if options else TIMEOUT)
    report = _document(result.stdout)
    if "accepted" not in report:
        raise Failure(f"check-config could not be run: {result.stderr.strip()}")
    return report


def send_test_page() -> Json:
    result = attempt(*WITH_SOCKET, PROGRAM, "--json", "test-page", timeout=TIMEOUT)
    report = _document(result.stdout)
    if "result" not in report:
        raise Failure(f"`fairwayctl test-page` failed: {(report.get('error') or result.stderr).strip().rstrip('.')}.")
    return report


def is_new() -> bool:
    """Whether it has never been configured."""
    live, shipped = DIRECTORY / MAIN, pathlib.Path("/usr/share/fairway", MAIN)
    return live.exists() and shipped.exists() and live.read_bytes() == shipped.read_bytes() and not query("zone").get("zones")


def is_active() -> bool:
    return attempt("systemctl", "is-active", "--quiet", "fairwayd").returncode == 0


def is_outdated() -> bool:
    """Whether another version runs than is installed."""
    return query("version").get("version") != run("fairwayd", "--version").split()[-1]


def activate(how: str, force: bool = False) -> None:
    if how == decisions.START:
        run("systemctl", "restart", "fairwayd", timeout=TIMEOUT)
    elif how:
        command(how, *REASON, *(["--force"] if force and how == decisions.RELOAD else []))


def stop() -> None:
    run("systemctl", "stop", "fairwayd")


def _running_hooks(pid: int) -> set[str]:
    """The status does not show a running rejoin, so this reads the environment of the processes in the daemon's control group."""
    steps: set[str] = set()
    with contextlib.suppress(OSError):
        group = pathlib.Path(f"/proc/{pid}/cgroup").read_text()
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "cgroup").read_text() == group:
                    variables = (process / "environ").read_bytes().split(b"\0")
                    steps.update(v.partition(b"=")[2].decode() for v in variables if v.startswith(b"FAIRWAY_STEP="))
    return steps


def wait_until_idle(timeout: int, is_upgrade: bool = False) -> None:
    def obstacle() -> str:
        status = query("status")
        return decisions.activity(status, _running_hooks(query("version").get("pid", 0)), is_upgrade) if status else ""

    if busy := wait_out(obstacle, timeout):
        raise Failure(f"After {timeout} s (fairway_hook_timeout), {busy}.")
