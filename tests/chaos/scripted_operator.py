"""An operator who runs exactly the commands that status offers, except those with an --accept-* flag or --without-cluster."""

import collections
import re
import time
from collections.abc import Callable, Iterator

from .name_server import Fairway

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
    def __init__(self, server: Fairway, reaction: float, background: Callable[..., object]) -> None:
        self.server, self.reaction, self.background = server, reaction, background
        self.due: dict[tuple[str, ...], float] = {}
        self.tries: collections.Counter[tuple[str, ...]] = collections.Counter()
        self.withheld: list[str] = []

    def look(self, healed: bool) -> None:
        status, now = self.server.status(), time.time()
        if not status:
            return
        offers = set(offers_in(status))
        self.withheld = sorted(" ".join(words) for words in offers if accepts_risk(words))
        self.due = {words: self.due.get(words, now + self.reaction) for words in offers if not accepts_risk(words) and self.tries[words] < TRIES}
        for words, due in sorted(self.due.items()):
            if due <= now and not any(c.words == words and c.status is None for c in self.server.commands):
                self.due[words] = now + RETRY
                self.tries[words] += healed
                self.background(lambda offer=words: self.server.command(*offer, offered=True))
