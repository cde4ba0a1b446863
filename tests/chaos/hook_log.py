"""Follows the log that `logged-hook` writes."""

import pathlib
import time

from .history import HookRun, site_of
from .processes import is_alive


class HookLog:
    def __init__(self, directory: pathlib.Path, runs: list[HookRun]) -> None:
        self.directory, self.runs = directory, runs
        (directory / "hooks.log").touch()
        self.file = open(directory / "hooks.log")
        self.by_wrapper: dict[str, HookRun] = {}
        self.watched: dict[str, tuple[int, float]] = {}  # the process of each running hook, and when it was last seen

    def update(self) -> None:
        for line in self.file.readlines():
            kind, wrapper, at, *rest = line.split()
            if kind == "start":
                pid, step, switch, source, target, no_loss, node, token = rest
                self.by_wrapper[wrapper] = HookRun(step, switch, site_of(source), site_of(target), float(at), no_loss=no_loss == "1",
                                                   node=node.strip("-"), token=int(token) if token.isdigit() else None)
                self.watched[wrapper] = int(pid), float(at)
                self.runs.append(self.by_wrapper[wrapper])
            elif run := self.by_wrapper.get(wrapper):
                output = self.directory / f"hook-{wrapper}.log"
                lines = output.read_text(errors="replace").strip().splitlines() if output.exists() else []
                run.last_line, run.status, run.end = f"[{output.name}] {''.join(lines[-1:])}", int(rest[0]), float(at)
                self.watched.pop(wrapper, None)
        for wrapper, (process, seen) in list(self.watched.items()):
            now = time.time()
            if is_alive(process):
                self.watched[wrapper] = process, now
            elif not is_alive(int(wrapper)):  # killed along with its wrapper: it ran at least until it was last seen
                self.by_wrapper[wrapper].end = seen
                del self.watched[wrapper]
