"""An operator who runs exactly the commands that status offers, except those with an --accept-* flag or --without-cluster."""

import collections
import math
import re
import time
from collections.abc import Callable, Iterator

from .anchors import needs_restore
from .history import History, Request
from .name_server import Fairway
from .page_rules import awaits_page

# A command ends with its line or sentence, or at a comma. A period inside a word belongs to a host name.
COMMAND = re.compile(r"fairwayctl((?: +(?:[\w=/@+-]|[.:](?=\w))+)+)")
READ_ONLY = ("status", "history", "explain", "what-if", "check-config", "cluster")
RETRY = 4  # seconds until a command that is still offered is run again
TRIES = 3  # after the last fault has healed


def offers_in(value: object) -> Iterator[tuple[str, ...]]:
    if isinstance(value, str):
        for found in COMMAND.findall(value):
            words = tuple(found.split())
            if words[0] not in READ_ONLY and not {"--dry-run", "--without-cluster"} & set(words):
                yield words
    elif isinstance(value, (dict, list)):
        for part in value.values() if isinstance(value, dict) else value:
            yield from offers_in(part)


def accepts_risk(words: tuple[str, ...]) -> bool:
    return any(word.startswith("--accept-") for word in words)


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
        offers = set(offers_in(status))
        self.withheld = sorted(" ".join(words) for words in offers if accepts_risk(words))
        self._record_request(any(words[0] == "approve" for words in offers), now)
        if self.history.on_call and awaits_page(self.history, now):
            offers = set()
        if needs_restore(self.history):  # the event `restore` does that first
            offers = {words for words in offers if words[0] != "rejoin"}
        self.due = {words: self.due.get(words, now + self.reaction) for words in offers if not accepts_risk(words) and self.tries[words] < TRIES}
        for words, due in sorted(self.due.items()):
            if due <= now and not any(c.words == words and c.status is None for c in self.server.commands):
                self.due[words] = now + RETRY
                self.tries[words] += healed
                self.background(lambda offer=words: self.server.command(*offer, offered=True))

    def _record_request(self, asks: bool, now: float) -> None:
        requests = self.history.requests
        pending = bool(requests) and requests[-1].end == math.inf
        if asks and not pending:
            requests.append(Request(now))
        elif pending and not asks:
            requests[-1].end = now
