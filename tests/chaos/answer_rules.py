"""The judge's rules for the answers of each node of a cluster: G4, and that answers stay and overrides hold through routine work (G8)."""

import itertools
import math
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from . import reach
from .history import CLIENT, SERVICES, Command, History, Sample, Write
from .promotions import RECOVERY, SWITCH_COMMANDS, Promotion, rejoined_at
from .violation import NODE_DOWN, SLACK, VISIBLE, Violation, concerns, long_stalls

SPREAD = 2 + SLACK / 2  # docs/cluster-operations.md promises that an override holds on all nodes within 2 s
DAMPING = 10            # a service returns no sooner after it has moved
OVERRIDES = ("drain", "undrain", "freeze", "unfreeze")


@dataclass(frozen=True)
class Override:
    command: Command
    start: float  # from then on it must hold on every node
    end: float


def _is_cut_off(history: History, node: str, start: float, end: float) -> bool:
    return bool(history.faults_during(start, end, ("isolate",), node) or history.faults_during(start, end, ("partition",), history.machines[node]))


def _may_abstain(history: History, sample: Sample) -> bool:
    return not sample.site and reach.is_cluster(history) and any(
        not reach.has_majority(history, sample.node, at) and not reach.reaches_etcd(history, sample.node, at)
        for at in reach.moments(history, sample.asked - RECOVERY, sample.answered) if not history.faults_during(at, at, NODE_DOWN, sample.node))


def _informed(history: History, service: str, start: float, end: float) -> list[Sample]:
    """The answers of this period, without those of a node that could not know what the others knew."""
    return sorted((s for s in history.samples if s.service == service and start < s.asked and s.answered < end
                   and not _is_cut_off(history, s.node, s.asked - RECOVERY, s.answered) and not _may_abstain(history, s)), key=lambda s: s.asked)


def _first_of_each_node(samples: Iterable[Sample]) -> list[Sample]:
    return list({s.node: s for s in reversed(list(samples))}.values())


def not_sent_back(history: History, promotions: list[Promotion]) -> Iterator[Violation]:
    """Nodes do not move at the same instant. One that has moved stays, and the others follow within two probes."""
    for p in promotions:
        promoted_again = min((q.run.start for q in promotions if q.new == p.old and q.run.start > p.run.start), default=math.inf)
        samples = _informed(history, "shop", p.run.start, min(promoted_again, rejoined_at(history, p)))
        moved = {s.node: s.answered for s in _first_of_each_node(s for s in samples if s.site not in ("", p.old))}
        first = min(moved.values(), default=math.inf)
        thawed = end_of_freeze(history, first)
        due = max(first, thawed) + 2 * history.timing.interval + history.timing.timeout + SLACK
        for s in _first_of_each_node(s for s in samples if s.site == p.old and s.asked > min(moved.get(s.node, math.inf), due)):
            yield Violation("G4", s.asked, f"{s.node} sent clients to {p.old}, which {p.new} had replaced and which had not rejoined")


def misdirected_writes(history: History, promotions: list[Promotion], stray: list[Write]) -> list[tuple[Write, str]]:
    """The client's writes to a replaced primary, through whichever node. Each comes with the exception of G4 that applies, if any."""
    return [(w, _exception(history, promotions, w)) for w in stray if w.writer == CLIENT]


def _exception(history: History, promotions: list[Promotion], write: Write) -> str:
    if not reach.is_cluster(history):
        return ""
    answer = max((a for a in history.answers if a.sites and a.at <= write.sent), key=lambda a: a.at, default=None)
    if not answer:
        return ""
    node = answer.server
    if history.machines.get(node, write.site) != write.site and any(
            not reach.peers(history, node, at) and not reach.reaches_etcd(history, node, at) for at in reach.moments(history, answer.at - RECOVERY, answer.at)):
        return "a node outside the old primary's site reached no peer and no etcd"
    moved = max((p.run.end for p in promotions if p.old == write.site and p.run.start < write.acknowledged), default=-math.inf)
    return "a freeze kept the answer" if answer.at < end_of_freeze(history, moved) + SPREAD else ""


def client_writes_to_primary(misdirected: list[tuple[Write, str]]) -> Iterator[Violation]:
    """An old primary boots with its datacenter and accepts writes, so no name server may send the client there."""
    if wrong := [write for write, exception in misdirected if not exception]:
        yield Violation("G4", wrong[0].sent, f"the client wrote {len(wrong)} rows to {wrong[0].site}, which had been replaced as the primary")


def end_of_freeze(history: History, moved: float) -> float:
    """A freeze that meets a move may keep some nodes at the old answer."""
    freezes = [c for c in history.commands if c.words[0] == "freeze" and concerns(c, "shop") and c.status != 1 and c.start < moved + RECOVERY]
    return max((min((c.end for c in history.commands if c.words[0] == "unfreeze" and concerns(c, "shop") and c.status == 0 and c.start > freeze.start),
                    default=math.inf) for freeze in freezes), default=-math.inf)


def _on_own_records(history: History) -> list[tuple[float, float]]:
    """G8's exception: a node of a pair has started without its peer, and learns what it has missed only when that returns."""
    outages = [f for f in history.faults if f.kind in NODE_DOWN] if history.is_pair else []
    return [(own.end, peer.end) for own, peer in itertools.permutations(outages, 2) if own.machine != peer.machine and peer.overlaps(own.end, own.end + SLACK)]


def calm_periods(history: History, service: str) -> list[tuple[float, float]]:
    """When nothing but routine work, or a fault of a node or of etcd, was happening or had just happened."""
    written = [history.start, *sorted(w.acknowledged for w in history.writes if w.acknowledged > history.start), history.end]
    causes = [*((f.start, f.end) for f in history.faults if f.kind in VISIBLE), *((h.start, h.end) for h in history.hooks if h.step != "preflight"),
              *((c.start, c.end) for c in history.commands if c.words[0] in (*SWITCH_COMMANDS, *OVERRIDES, "approve") and concerns(c, service)),
              *((at - history.timing.timeout, at) for at, _ in history.failures if at > history.start), *long_stalls(history), *_on_own_records(history),
              *((a, b) for a, b in itertools.pairwise(written) if b - a > history.timing.timeout)]
    periods, calm = [], history.start - 1
    for start, end in [*sorted(causes), (history.end, math.inf)]:
        if calm + 1 < min(start, history.end):
            periods.append((calm, min(start, history.end)))
        calm = max(calm, end + RECOVERY)
    return periods


def answers_stay(history: History) -> Iterator[Violation]:
    """In a calm period every node gives an answer that some node gave in its first second. At first a site that has recovered may also return."""
    for service in SERVICES:
        for start, end in calm_periods(history, service):
            samples = _informed(history, service, start, end)
            before = {s.site for s in samples if s.asked < samples[0].asked + 1}
            returning = start + max(DAMPING, history.timing.hold_down) if service != "shop" and start > history.start else -math.inf
            returned = {s.site for s in samples if s.asked < returning and _is_return(history, s, before)}
            for s in _first_of_each_node(s for s in samples if s.site not in before | returned):
                yield Violation("G8", s.asked, f"{s.node} answered {service} with {s.site or 'nothing'} instead of {' or '.join(sorted(before))} for no reason")
    yield from (Violation("G8", at, text) for at, text in history.dropped)


def _is_return(history: History, sample: Sample, before: set[str]) -> bool:
    if sample.service == "www":
        return any(set(answer.split("+")) < set(sample.site.split("+")) for answer in before)
    return sample.site in history.sites and any(earlier in history.sites[history.sites.index(sample.site):] for earlier in before)


def find_overrides(history: History) -> list[Override]:
    """Those that were accepted, by a node that could pass them on, and that no other one contradicts. A drain is judged by www."""
    found = []
    for c in history.commands:
        if c.words[0] not in ("drain", "freeze") or c.status != 0:
            continue
        related = [o for o in history.commands if o is not c and o.words[0] in OVERRIDES and any(concerns(o, s) and concerns(c, s) for s in SERVICES)]
        raced = any(o.status != 1 and o.start < c.end + SPREAD and o.end > c.start - SPREAD for o in related)
        lost = history.faults_during(c.start, c.end + SPREAD, NODE_DOWN, c.node) or _is_cut_off(history, c.node, c.start - RECOVERY, c.end + SPREAD)
        end = min((o.start for o in related if o.words[0] == f"un{c.words[0]}" and o.end > c.start), default=history.end)
        if not raced and not lost and c.end + SPREAD < end:
            found.append(Override(c, c.end + SPREAD, end))
    return found


def overrides_hold(history: History, overrides: list[Override]) -> Iterator[Violation]:
    for o in overrides:
        given = f"`{' '.join(itertools.takewhile(lambda word: not word.startswith('--'), o.command.words))}`"
        if o.command.words[0] == "drain":
            wrong = [s for s in _informed(history, "www", o.start, o.end) if concerns(o.command, "www") and set(s.site.split("+")) & set(o.command.words)]
        else:
            wrong = [s for service in SERVICES if concerns(o.command, service) for s in _thawed(history, o, service)]
        for s in _first_of_each_node(wrong):
            yield Violation("G8", s.asked, f"{s.node} answered {s.service} with {s.site or 'nothing'} in spite of {given}")


def _thawed(history: History, freeze: Override, service: str) -> list[Sample]:
    """Answers that no node gave when the freeze began. A switch that had begun may end, and a node that did not know of the freeze may move all."""
    begun = freeze.command.start
    if service == "shop" and any(h.step in ("fence", "promote") and h.start < freeze.start for h in history.hooks if h.end > begun - 60):
        return []
    if any(_is_cut_off(history, node, begun - RECOVERY, freeze.start) for node in history.machines):
        return []
    end = min([freeze.end, *(c.start for c in history.commands if "--while-frozen" in c.words and c.end > begun)])
    frozen = {s.site for s in history.samples if s.service == service and begun - 1 < s.asked < freeze.start}
    return [s for s in _informed(history, service, freeze.start, end) if frozen and s.site not in frozen]
