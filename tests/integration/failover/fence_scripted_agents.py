"""Fence agents and a cut_off that run given shell code, and record their orders."""

from __future__ import annotations

import fcntl
import itertools
import shutil

from world import Lab, wait_until

# The option `order` is the shell code for `off`, and `query` precedes the response to `status`. All its processes hold a shared lock.
AGENT = """#!/bin/bash
cd "${0%/*}/state"
exec 9>>../lock
flock -s 9
while IFS== read -r name value; do [[ $name != @(plug|action|order|query) ]] || declare "$name=$value"; done
if [[ $action == off ]]; then echo "$plug $EPOCHREALTIME" >>orders; eval "$order"; exit; fi
eval "$query" || exit 1
[[ -e off-$plug ]] && { echo 'Status: OFF'; exit 2; }
echo 'Status: ON'
"""
WORKS, FAILS, HANGS = "touch off-$plug", "false", "trap '' TERM; sleep 200 & wait"


class ScriptedAgents:
    def __init__(self, lab: Lab) -> None:
        self.directory, self.state, self.program = lab.directory, lab.directory / "state", lab.directory / "agent"
        self.numbers = itertools.count()
        self.program.write_text(AGENT)
        self.program.chmod(0o755)

    def agent(self, plug: str, order: str, machine: str = "east db1", more: str = "") -> str:
        file = self.directory / f"{next(self.numbers)}.conf"
        file.write_text(f"plug={plug}\norder={order}\n{more}")
        return f"fence_agent {machine} {self.program} {file} outside\n"

    def cut_off(self, command: str) -> str:
        return f'cut_off() {{ cd {self.state}; exec 9>>../lock; flock -s 9; echo "cut_off $EPOCHREALTIME" >>orders; {command}; }}\n'

    def reset(self) -> None:
        shutil.rmtree(self.state, ignore_errors=True)
        self.state.mkdir()
        (self.state / "orders").touch()

    def orders(self) -> dict[str, list[float]]:
        found: dict[str, list[float]] = {}
        for plug, at in map(str.split, (self.state / "orders").read_text().splitlines()):
            found.setdefault(plug, []).append(float(at))
        return found

    def await_end(self) -> None:
        def has_ended() -> bool:
            with open(self.directory / "lock", "a") as lock:
                try:
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                except BlockingIOError:
                    return False
            return True
        wait_until("no process of an agent is left", has_ended, 1)
