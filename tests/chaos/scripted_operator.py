"""An operator who runs exactly the commands that status offers, except those with an --accept-* flag or --without-cluster.

Of several alternatives it runs one, and it does not shorten `failover.after`. For a pair, pair_waivers.py has the exceptions.
"""

import collections
import math
import re
import time
from collections.abc import Callable, Iterator

from .anchors import needs_restore
from .history import History, Request
from .interruption_rules import is_unattended
from .name_server import Fairway
from .page_rules import awaits_page
from .pair_waivers import is_needed

# A command ends with its line or sentence, or at a comma. A period inside a word belongs to a host name.
COMMAND = re.compile(r"fairwayctl((?: +(?:[\w=/@+-]|[.:](?=\w))+)+)")
READ_ONLY = ("status", "history", "explain", "what-if", "check-config", "cluster")
RETRY = 4  # seconds until a command that is still offered is run again
TRIES = 3  # after the last fault has healed


def offers_in(value: object, without_cluster: bool = False) -> Iterator[tuple[str, ...]]:
    if isinstance(value, str):
        for found in COMMAND.findall(value):
            words = tuple(found.split())
            if words[0] not in READ_ONLY and "--dry-run" not in words and (without_cluster or "--without-cluster" not in words):
                yield words
    elif isinstance(value, (dict, list)):
        for part in value.values() if isinstance(value, dict) else value:
            yield from offers_in(part, without_cluster)


def accepts_risk(words: tuple[str, ...]) -> bool:
    return any(word.startswith("--accept-") for word in words)


def choose(history: History, offers: set[tuple[str, ...]], now: float) -> set[tuple[str, ...]]:
    """A switch that has stopped is approved if that is offered, and otherwise aborted once the old primary's machine is on again."""
    approves = any(words[0] == "approve" for words in offers) or any(c.words[0] == "approve" and c.status is None for c in history.commands)
    is_off = any(f.kind == "cut_off" and f.overlaps(now, now) for f in history.faults)
    return {words for words in offers if not ("--abort" in words and (approves or is_off))
            and not (history.failover_after and words[0] == "failover" and not accepts_risk(words))}


class Operator:
    def __init__(self, server: Fairway, history: History, reaction: float, background: Callable[..., object]) -> None:
        self.server, self.history, self.reaction, self.background = server, history, reaction, background
        self.due: dict[tuple[str, ...], float] = {}
        self.tries: collections.Counter[tuple[str, ...]] = collections.Counter()
        self.withheld: list[str] = []

    def look(self, healed: bool) -> None:
        status, now = self.server.status(), time.time()
        if not status:
            return
        offers = set(offers_in(status, self.history.is_pair))
        self.withheld = sorted(" ".join(words) for words in offers if not self._may_run(words, now))
        self._record_request(any(words[0] == "approve" for words in offers), now)
        if (self.history.on_call and awaits_page(self.history, now)) or is_unattended(self.history.snapshot(), now):
            offers = set()
        if needs_restore(self.history):  # the event `restore` does that first
            offers = {words for words in offers if words[0] != "rejoin"}
        offers = choose(self.history, {words for words in offers if self._may_run(words, now) and self.tries[words] < TRIES}, now)
        self.due = {words: self.due.get(words, now + self.reaction) for words in offers}
        for words, due in sorted(self.due.items()):
            if due <= now and not any(c.words == words and c.status is None for c in self.server.commands):
                self.due[words] = now + RETRY
                self.tries[words] += healed
                self.background(lambda offer=words: self.server.command(*offer, offered=True))

    def _may_run(self, words: tuple[str, ...], now: float) -> bool:
        return not (accepts_risk(words) or "--without-cluster" in words) or (self.history.is_pair and is_needed(self.history.snapshot(), words, now))

    def _record_request(self, asks: bool, now: float) -> None:
        requests = self.history.requests
        pending = bool(requests) and requests[-1].end == math.inf
        if asks and not pending:
            requests.append(Request(now))
        elif pending and not asks:
            requests[-1].end = now
