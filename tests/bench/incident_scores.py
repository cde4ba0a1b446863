"""Computes the scores of incidents.py from DNS answers, which are sampled once a second."""

import collections
import dataclasses
import statistics
from collections.abc import Mapping, Sequence

TOLERANCE = 0.05  # Sites whose error rates differ by less are equally good.
JUSTIFIED_FOR = 15  # For so many seconds, a higher error rate justifies a move.

ErrorRates = Mapping[str, float]  # by address


@dataclasses.dataclass(frozen=True)
class Reply:
    server: str
    addresses: tuple[str, ...]
    ttl: int

    def error_rate(self, rates: ErrorRates) -> float:
        """Clients spread evenly over the addresses. Without an address, every request fails."""
        return statistics.fmean(rates[address] for address in self.addresses) if self.addresses else 1.0

    def avoidable_errors(self, rates: ErrorRates) -> float:
        excess = self.error_rate(rates) - min(rates.values())
        return excess if excess >= TOLERANCE else 0.0


class Resolvers:
    """A large population of resolvers for one name. Each queries again when its answer expires."""

    def __init__(self, first: Sequence[Reply]) -> None:
        self.second = 0
        self.expiring: dict[int, dict[Reply, float]] = collections.defaultdict(lambda: collections.defaultdict(float))  # shares of the clients
        for reply in first:
            for second in range(reply.ttl):
                self.expiring[second][reply] += 1 / len(first) / reply.ttl

    def advance(self, replies: Sequence[Reply]) -> None:
        expired = sum(self.expiring.pop(self.second, {}).values())
        for reply in replies:
            self.expiring[self.second + reply.ttl][reply] += expired / len(replies)
        self.second += 1

    def avoidable_errors(self, rates: ErrorRates) -> float:
        return sum(share * reply.avoidable_errors(rates) for cached in self.expiring.values() for reply, share in cached.items())


class FailedSeconds:
    """The avoidable errors of one name, summed over time."""

    def __init__(self, first: Sequence[Reply]) -> None:
        self.failing = self.cached = 0.0
        self.resolvers = Resolvers(first)

    def add(self, replies: Sequence[Reply], rates: ErrorRates) -> None:
        self.resolvers.advance(replies)
        self.failing += statistics.fmean(reply.avoidable_errors(rates) for reply in replies)
        self.cached += self.resolvers.avoidable_errors(rates)


class NeedlessMoves:
    """Counts how often each name server leaves the preferred address of an active/passive name without a reason."""

    def __init__(self, preferred: str) -> None:
        self.preferred = preferred
        self.by_server: collections.Counter[str] = collections.Counter()
        self.moved: set[str] = set()
        self.was_worse: collections.deque[bool] = collections.deque(maxlen=JUSTIFIED_FOR)

    def add(self, replies: Sequence[Reply], rates: ErrorRates) -> None:
        self.was_worse.append(rates[self.preferred] - min(rates.values()) >= TOLERANCE)
        for reply in replies:
            if reply.addresses == (self.preferred,):
                self.moved.discard(reply.server)
            elif reply.addresses and reply.server not in self.moved:
                self.moved.add(reply.server)
                self.by_server[reply.server] += not any(self.was_worse)

    def highest(self) -> int:
        return max(self.by_server.values(), default=0)
