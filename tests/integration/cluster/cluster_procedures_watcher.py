"""Asserts that routine work on a cluster runs no hook and changes no answer."""

import pathlib
import threading

from world import Fairwayd, Silence, check, wait_until


class Watcher:
    """Queries every node in `serving` for every name in `expected` while its `with` block runs.

    A node that has just started may give no address for a name, but never a wrong one. After its first it must always answer.
    """

    def __init__(self, expected: dict[str, str], hook_log: pathlib.Path) -> None:
        self.expected, self.hook_log = expected, hook_log
        self.serving: dict[Fairwayd, set[str]] = {}  # with the names that it has answered
        self.lock = threading.Lock()

    def add(self, node: Fairwayd) -> None:
        with self.lock:
            self.serving[node] = set()

    def remove(self, node: Fairwayd) -> None:
        with self.lock:
            del self.serving[node]

    def __enter__(self) -> None:
        self.faults: set[str] = set()
        self.hooks_before = len(self.hook_log.read_text().splitlines())
        self.end = threading.Event()
        self.query_all()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def __exit__(self, failure: object, *_: object) -> None:
        alive = self.thread.is_alive()
        self.end.set()
        self.thread.join()
        if failure:
            print(f"    the watcher has seen: {sorted(self.faults)}")
            return
        check(alive, "the watcher has died")
        wait_until("every node answers every name", self.query_all, 10, every=0.1)
        self.faults |= {f"a hook ran: {line}" for line in self.hook_log.read_text().splitlines()[self.hooks_before:]}
        check(not self.faults, "; ".join(sorted(self.faults)))

    def run(self) -> None:
        while not self.end.wait(0.05):
            self.query_all()

    def query_all(self) -> bool:
        """Returns whether every node has answered every name by now."""
        with self.lock:
            for node, answered in self.serving.items():
                for name, address in self.expected.items():
                    try:
                        answer = " ".join(node.addresses(name))
                    except Silence:
                        answer = "<silence>"
                    if answer not in ("<silence>", "<SERVFAIL>"):
                        answered.add(name)
                    if name in answered and answer != address:
                        self.faults.add(f"{node.name} answered {answer} for {name}, not {address}")
            return all(answered >= set(self.expected) for answered in self.serving.values())
