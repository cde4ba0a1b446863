"""Runs the shipped hooks of one product without the daemon, beside a client that counts its acknowledged writes."""

from __future__ import annotations

import itertools
import json
import os
import pathlib
import shutil
import signal
import subprocess
import threading
import time
from typing import Any, Callable, Sequence

from .story import check
from .world import ROOT, Lab, wait_until


def as_notepad_saves(text: str) -> bytes:
    """With a byte order mark, CR LF, and no line end after the last line."""
    return text.rstrip("\n").replace("\n", "\r\n").encode("utf-8-sig")


def markers(output: str, site: str) -> list[str]:
    """What a fence reports about the old primary in this site."""
    return [name for name in ("STOPPED_PRIMARY", "DELIVERED", "POWERED_OFF") if f"FAIRWAY_{name}={site}" in output.splitlines()]


class Runbook:
    """A copy of the hooks. A script stands for ssh, and `cut_off` only records that it was called."""

    def __init__(self, lab: Lab, product: str, user: str) -> None:
        self.home = lab.directory / "runbook"
        self.variable = f"FAIRWAY_{product.upper().replace('-', '_')}"
        self.settings = ""
        self.windows = False
        shutil.copytree(ROOT / "packaging/runbooks" / product, self.home)
        become = f"setpriv --reuid={user} --regid={user} --clear-groups" if os.geteuid() == 0 else ""
        ssh = self.home / "ssh"
        ssh.write_text(f'#!/bin/bash\ncd /\nif rm "{self.home}"/stopping-$1-1 2>/dev/null || rm "{self.home}"/stopping-$1-2 2>/dev/null; then\n'
                       'echo "ssh: connect to host $1 port 22: Connection refused" >&2; exit 255; fi\n'
                       f'if [ -e "{self.home}/error-$1" ]; then cat "{self.home}/error-$1" >&2; exit 255; fi\n'
                       f'HOME=/nonexistent exec {become} bash -c "$2"\n')
        ssh.chmod(0o755)

    def ssh_fails(self, host: str, message: str | None) -> None:
        file = self.home / f"error-{host}"
        if message is None:
            file.unlink(missing_ok=True)
        else:
            file.write_text(message + "\n")

    def shuts_down(self, host: str) -> None:
        """The next two connections are refused, and then the machine is unreachable."""
        for attempt in (1, 2):
            (self.home / f"stopping-{host}-{attempt}").touch()
        self.ssh_fails(host, f"ssh: connect to host {host} port 22: No route to host")

    def lost_before(self, function: str, command: str = ":") -> str:
        """Settings with which a machine becomes unreachable, and a command runs, when a hook calls this function there."""
        ssh = self.home / "ssh-that-is-lost"
        ssh.write_text(f'#!/bin/bash\nscript=$(cat)\nif grep -q "^{function} " <<<"$script"; then\n{command}\n'
                       f'echo "ssh: connect to host $1 port 22: No route to host" >"{self.home}/error-$1"\nfi\n'
                       f'exec "{self.home}/ssh" "$@" <<<"$script"\n')
        ssh.chmod(0o755)
        return f"remote=({ssh})\n"

    def was_cut_off(self) -> bool:
        """Since the last call."""
        file = self.home / "cut-off"
        found = file.exists()
        file.unlink(missing_ok=True)
        return found

    def _write_settings(self, more: str, name: str = "test.conf") -> pathlib.Path:
        file = self.home / name
        text = f"remote=({self.home}/ssh)\ncut_off() {{ touch {self.home}/cut-off; }}\n{self.settings}\n{more}\n"
        file.write_bytes(as_notepad_saves(text) if self.windows else text.encode())
        return file

    def probe(self, site: str, more: str = "") -> dict[str, Any]:
        """The report of check.sh, which the hooks for cold standbys have."""
        result = subprocess.run([self.home / "check.sh", self._write_settings(more, "check.conf")], env={**os.environ, "FAIRWAY_DATACENTER": site},
                                stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)
        return json.loads(result.stdout)

    def start(self, step: str, old: str, new: str, more: str = "", **variables: int) -> subprocess.Popen[str]:
        file = self._write_settings(more)
        environment = {**os.environ, self.variable: str(file), "FAIRWAY_FROM": old, "FAIRWAY_TO": new, "FAIRWAY_SECONDS_LEFT": "180",
                       **{f"FAIRWAY_{name.upper()}": str(value) for name, value in variables.items()}}
        return subprocess.Popen([self.home / f"{step}.sh"], env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True, start_new_session=True)

    def run(self, step: str, old: str, new: str, status: int = 0, says: str = "", more: str = "", **variables: int) -> str:
        """Checks the exit status and the output. `more` is appended to the settings; `no_loss=1` sets FAIRWAY_NO_LOSS."""
        hook = self.start(step, old, new, more, **variables)
        output = hook.communicate(timeout=240)[0]
        check(hook.returncode == status and says in output, f"{step}.sh {old} {new}: expected {status} and {says!r}, found {hook.returncode}:\n{output}")
        return output

    def switch_over(self, old: str, new: str, more: str = "") -> str:
        """Runs the hooks of a switchover from the fence on, and returns their output."""
        return "".join(self.run(step, old, new, more=more, no_loss=1) for step in ("fence", "promote", "rejoin"))

    def check_cut_off_forms(self, old: str, new: str) -> None:
        """Checks what preflight reports about cut_off, in a file as Notepad saves it, too. Both sites must be healthy."""
        for more, cause in (("unset -f cut_off", "has no cut_off"), ("unset -f cut_off; cut_off=/nonexistent", "/nonexistent")):
            output = self.run("preflight", old, new, more=more)
            check(any(line.startswith("FAIRWAY_CANNOT_FENCE=") and cause in line for line in output.splitlines()), f"no marker:\n{output}")
        self.windows = True
        output = self.run("preflight", old, new, more=self.cut_off_program())
        self.windows = False
        check("FAIRWAY_CANNOT_FENCE" not in output and not self.was_cut_off(), f"preflight accepts the program, and does not run it:\n{output}")
        check("FAIRWAY_WARNING=Only cut_off" in output, f"no warning of the untried cut_off:\n{output}")

    def check_commands(self, old: str, new: str, *names: str) -> None:
        """Checks that preflight inspects these settings in both sites, and prints every warning."""
        entries = [f"{name}[{site}]" for name in names for site in (old, new)]
        output = self.run("preflight", old, new, more="".join(f"{entry}='true | true'\n" for entry in entries))
        check(all(f"FAIRWAY_WARNING=It is unknown whether {entry} can run" in output for entry in entries), f"a warning is missing:\n{output}")
        self.run("preflight", old, new, 1, f"{entries[0]} runs /nonexistent", f"{entries[0]}='true && /nonexistent'")

    def cut_off_program(self) -> str:
        """Settings that replace the function cut_off with a program."""
        program = self.home / "power off"
        program.write_text(f'#!/bin/sh\n[ $# = 1 ] && touch "{self.home}/cut-off"\n')
        program.chmod(0o755)
        return f"unset -f cut_off; cut_off='{program}'"

    def interrupt(self, step: str, old: str, new: str, when: Callable[[], object], more: str = "", **variables: int) -> None:
        """Kills a hook as soon as a condition holds."""
        hook = self.start(step, old, new, more, **variables)
        wait_until(f"{step}.sh gets to the point where it is killed", lambda: when() or hook.poll() is not None, 60, every=0.1)
        if hook.poll() is None:
            os.killpg(hook.pid, signal.SIGKILL)
        output = hook.communicate()[0]
        check(hook.returncode in (0, -signal.SIGKILL), f"{step}.sh failed before it was killed:\n{output}")


class Writer:
    """Inserts numbered rows through a command-line client, which must end at its first error. It reconnects, as a pool does."""

    _numbers = itertools.count(1)

    def __init__(self, client: Sequence[object], table: str) -> None:
        self.command, self.table = [str(word) for word in client], table
        self.acknowledged: set[int] = set()
        self._client: subprocess.Popen[bytes] | None = None
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._work, daemon=True)

    def __enter__(self) -> Writer:
        self._thread.start()
        self.progress()
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        while self._thread.is_alive():
            if self._client:
                self._client.kill()
            self._thread.join(0.2)

    def progress(self) -> None:
        before = len(self.acknowledged)
        wait_until("writes are acknowledged", lambda: len(self.acknowledged) >= before + 5, 20)

    def _work(self) -> None:
        deadline = time.monotonic() + 600
        while not self._ended.is_set() and time.monotonic() < deadline:
            self._client = client = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=0)
            assert client.stdin and client.stdout
            while not self._ended.wait(0.04) and time.monotonic() < deadline:
                number = next(self._numbers)
                try:
                    client.stdin.write(f"INSERT INTO {self.table} VALUES ({number});\nSELECT {number};\n".encode())
                except OSError:
                    break
                if client.stdout.readline().strip() != str(number).encode():
                    break
                self.acknowledged.add(number)
            client.kill()
            client.communicate()
            self._ended.wait(0.4)
