"""The judge: a pure function from a history to a verdict on G1 to G10 (docs/guarantees.md), switchovers, the final state and the number of pages.

It knows none of Fairway's rules. Where a time is uncertain it takes the bound that favors Fairway, so a slow machine can hide a
violation but cannot produce one. The fence is always required, and the operator passes --accept-* only to confirm the rightful primary of a pair, so
the exceptions for those do not arise.
"""

import itertools
import math
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from . import answer_rules, fence_rules, final_rules, hook_rules, interruption_rules, loss_rules, page_rules, pair_rules, recovery_rules, switch_rules
from .history import CLIENT, CLIENT_TIMEOUT, Fault, History, HookRun, Promise, Write
from .promotions import OUTAGES, RECOVERY, Promotion, asks_for_switch, cause_of, find_promotions, hooks_of_switch, is_rightful, primary_at, rejoined_at, target_of
from .schedule import APPLY_FAULTS
from .violation import HARMLESS, NODE_DOWN, REPLICATION, SLACK, Violation, concerns

KNOWN = 9.0  # after so long status must allow for a node that is down or cannot reach etcd (G6)


@dataclass
class Verdict:
    violations: list[Violation]
    promotions: list[Promotion]
    acknowledged: int
    lost: int           # acknowledged by the primary of their time, and gone
    stray: int          # acknowledged by a replaced primary
    longest_gap: float  # between two successful writes of the client
    promises: int       # how often G6 applied
    switchovers: int    # how often SWITCH applied
    notes: list[str]    # states that no guarantee excludes, but that an operator would have to repair
    overrides: int      # how many drains and freezes of a cluster were judged
    calm: float         # for how many seconds no answer of a cluster was allowed to change
    page_delays: list[float]  # for each time that G7 applied, the seconds until the pager showed it
    healed: bool        # G9 applied
    interruptions: int  # how often RESUME applied
    stops: int          # how often G10 applied
    exceptions: Counter[str]  # how often each exception has excused something, as RULE: REASON


def judge(history: History) -> Verdict:
    promotions = find_promotions(history)
    stray = [w for w in history.writes if not is_rightful(history, promotions, w)]
    vanished = loss_rules.find_vanished(history, promotions)
    promises = [_promise(history, promotions, f) for f in history.faults if f.kind == "power"]
    primary = primary_at(history, promotions, math.inf)
    switchovers = switch_rules.healthy_switchovers(history, promotions)
    notes = [*final_rules.find_notes(history, promotions), *loss_rules.isolation_notes(history, promotions)]
    violations = [*_g1(history, promotions), *loss_rules.loss_is_bounded(history, promotions, vanished), *_g3_writes(history, promotions, stray),
                  *loss_rules.unobserved_loss_is_stated(history, promotions),
                  *_g3_hooks(history), *_g5(history, promotions), *(v for _, v in promises if v), *switch_rules.switchovers_move(history, promotions, switchovers),
                  *final_rules.one_primary_serves(history, stray), *final_rules.tables_are_equal(history, primary), *final_rules.notes_are_expected(history, notes)]
    overrides = answer_rules.find_overrides(history) if history.machines else []
    calm = answer_rules.calm_periods(history, "shop") if history.machines else []
    misdirected = answer_rules.misdirected_writes(history, promotions, stray) if history.machines else []
    if history.machines:
        violations += pair_rules.violations(history, promotions) if history.is_pair else hook_rules.tokens_grow(history)
        violations += [*hook_rules.hooks_have_cause(history, promotions), *answer_rules.not_sent_back(history, promotions),
                       *answer_rules.answers_stay(history), *answer_rules.overrides_hold(history, overrides),
                       *answer_rules.client_writes_to_primary(misdirected), *page_rules.served_clients_are_not_failing(history)]
    else:
        violations += _g4(history, promotions)
    interruptions = list(interruption_rules.judged_interruptions(history, promotions))
    violations += interruption_rules.writes_resume(history, interruptions)
    stops = fence_rules.find_stops(history, promotions, history.end)
    violations += fence_rules.databases_return(stops, history.end)
    excused: dict[str, Iterable[str]] = {"G2": loss_rules.exceptions(history, promotions), "G4": {exception for _, exception in misdirected},
                                         "G10": (stop.exception for stop in stops), "RESUME": interruption_rules.exceptions(history, interruptions)}
    emergencies = page_rules.find_emergencies(history, history.end)
    healed = recovery_rules.has_healed(history)
    violations += [*page_rules.emergencies_page(emergencies), *page_rules.pages_are_few(history), *page_rules.single_faults_page_once(history),
                   *recovery_rules.traffic_returns(history, primary)]
    if history.on_call and healed and final_rules.has_resumed(history) and not (notes or history.withheld or recovery_rules.flapped(history)):
        violations += page_rules.pages_are_resolved(history)
    times = [history.start, *sorted(w.acknowledged for w in history.writes if w.writer == CLIENT), history.end]
    return Verdict(sorted(violations, key=lambda v: v.at), promotions, len(history.writes), sum(len(p.lost) for p in promotions) + len(vanished),
                   len(stray), _longest_gap(times), sum(applies for applies, _ in promises), len(switchovers), [note.text for note in notes],
                   len(overrides), sum(end - start for start, end in calm), [e.paged - e.start for e in emergencies if e.is_judged], healed, len(interruptions),
                   len(stops), Counter(f"{rule}: {reason}" for rule, reasons in excused.items() for reason in reasons if reason))


def _longest_gap(times: Iterable[float]) -> float:
    return max(b - a for a, b in itertools.pairwise(times))


def _g1(history: History, promotions: list[Promotion]) -> Iterator[Violation]:
    for p in promotions:
        if p.lost and all(q.cause == "planned" for q in (*p.unread, p)):
            yield Violation("G1", p.run.start, f"the planned switch from {p.old} to {p.new} lost {len(p.lost)} acknowledged writes")
    for c in history.commands:
        if asks_for_switch(c) and c.status == 0 and "--no-wait" not in c.words:
            primaries = {primary_at(history, promotions, c.start), *(p.new for p in promotions if c.start <= p.run.start <= c.end)}
            if target_of(history, c) not in primaries:
                yield Violation("G1", c.end, f"`{' '.join(c.words)}` exited with 0, but {target_of(history, c)} was not promoted")


def _g3_writes(history: History, promotions: list[Promotion], stray: list[Write]) -> Iterator[Violation]:
    for site in history.sites:
        wrong = [w for w in stray if w.site == site and not _after_boot(history, promotions, w)]
        if wrong:
            primary = primary_at(history, promotions, wrong[0].sent)
            yield Violation("G3", wrong[0].sent, f"{site} accepted {len(wrong)} writes while {primary} was being promoted or was the primary")


def _after_boot(history: History, promotions: list[Promotion], write: Write) -> bool:
    """A power switch stores no fence: a primary that was cut off boots as a primary, until it has rejoined."""
    promotion = next((p for p in reversed(promotions) if p.old == write.site and p.handover < write.sent), None)
    if not promotion or not promotion.run.end < write.acknowledged or write.sent > rejoined_at(history, promotion):
        return False
    return bool(history.faults_during(promotion.run.start, promotion.run.end, ("cut_off",), write.site))


def _g3_hooks(history: History) -> Iterator[Violation]:
    runs = sorted((h for h in history.hooks if h.step != "preflight"), key=lambda h: h.start)
    for first, second in itertools.combinations(runs, 2):
        if second.start < first.end:
            yield Violation("G3", second.start, f"the hook {second.name} began while {first.name} was running")


def _g4(history: History, promotions: list[Promotion]) -> Iterator[Violation]:
    for p in promotions:
        promoted_again = min((q.run.start for q in promotions if q.new == p.old and q.run.start > p.run.start), default=math.inf)
        answers = [a for a in history.answers if a.sites and p.run.start < a.at < min(promoted_again, rejoined_at(history, p))]
        back = next((a for a in itertools.dropwhile(lambda a: p.old in a.sites, answers) if p.old in a.sites), None)
        if back:
            yield Violation("G4", back.at, f"clients were sent back to {p.old}, which {p.new} had replaced and which had not rejoined")


def _g5(history: History, promotions: list[Promotion]) -> Iterator[Violation]:
    for fence in (h for h in history.hooks if h.step == "fence"):
        # A fence that is repeated after a crash of fairwayd completes a decision that was judged the first time.
        first = all(h is fence or h.step != "fence" for h in hooks_of_switch(history, fence))
        if first and cause_of(history, fence) == "automatic" and _visibly_alive(history, promotions, fence):
            yield Violation("G5", fence.start, f"{fence.source} was fenced automatically while its application passed and its database was seen alive")


def _visibly_alive(history: History, promotions: list[Promotion], fence: HookRun) -> bool:
    timing, site = history.timing, fence.source
    start, end = fence.start - 2 * timing.interval - timing.timeout - SLACK / 2, fence.start

    def steady(times: Iterable[float], gap: float) -> bool:
        return _longest_gap([start, *sorted(t for t in times if start < t < end), end]) <= gap

    if site != primary_at(history, promotions, end) or history.faults_during(start, end, ("partition",), site):
        return False
    # The exception of G5: the standby's node of a pair reaches neither its peer nor the application.
    if history.is_pair and history.faults_during(start, end, ("isolate",), fence.node) and history.faults_during(start, end, ("public",), site):
        return False
    if not steady(history.passes.get(site, []), timing.interval + timing.timeout / 2):
        return False
    if not steady((w.acknowledged for w in history.writes if w.site == site), timing.timeout):
        return False
    if _node_sees_database(history, site, start, end):
        return True
    # Only a standby can see it. After a promotion the history does not show who replicates from whom.
    standbys = () if any(p.run.start < end for p in promotions) else history.sites[1:2] if history.cascade else history.sites[1:]
    return any(not history.faults_during(start - RECOVERY, end, OUTAGES + REPLICATION, standby) for standby in standbys)


def _node_sees_database(history: History, site: str, start: float, end: float) -> bool:
    """A firewall keeps out only the name servers of other datacenters."""
    firewall = history.faults_during(start, end, ("firewall",), site)
    if not history.machines:
        return not firewall
    answering = {s.node for s in history.samples if start - RECOVERY - 1 < s.asked < start - RECOVERY} & {s.node for s in history.samples if s.asked > end}
    return any((not firewall or history.machines[node] == site) and not history.faults_during(start - RECOVERY, end, (*NODE_DOWN, "blind", "isolate"), node)
               and not history.faults_during(start - RECOVERY, end, ("partition",), history.machines[node]) for node in answering)


def allowed_outage(history: History, start: float, end: float) -> float:
    """G6's time: detection, `failover.after`, the run time of the hooks, the TTL, and a margin. `fence` and `promote` get at most their stated time.

    The margin is two probe intervals (to confirm the failure, and to see the new role), the client's timeout, SLACK, and the time for which the machine stalled.
    """
    def duration(spans: Iterable[tuple[float, float]]) -> float:
        return sum(max(0, min(b, end) - max(a, start)) for a, b in spans)

    def run_time(*steps: str) -> float:
        return duration((h.start, h.end) for h in history.hooks if h.step in steps)

    timing, hooks = history.timing, run_time("prepare") + min(run_time("fence", "promote"), history.hook_time)
    return timing.detection + history.failover_after + hooks + timing.ttl + 2 * timing.interval + CLIENT_TIMEOUT + SLACK + duration(history.stalls)


def _promise(history: History, promotions: list[Promotion], loss: Fault) -> tuple[bool, Violation | None]:
    """Whether G6 applies to this power loss, and its violation."""
    age = KNOWN if history.machines else history.timing.interval  # an orderly shutdown of the node lies between the two
    promise = next((p for p in reversed(history.promises) if loss.start - age <= p.at <= loss.start), None)
    if not promise or not promise.ready or loss.site != primary_at(history, promotions, loss.start):
        return False, None
    resumed = min((w.acknowledged for w in history.writes if w.writer == CLIENT and w.sent > loss.start and (w.site != loss.site or w.sent > loss.end)),
                  default=history.end)
    deadline = loss.start + allowed_outage(history, loss.start, resumed)
    helped = min((c.start for c in history.commands if c.offered and c.words[0] in ("approve", "failover") and loss.start < c.start < resumed), default=math.inf)
    until = min(resumed, deadline, helped)
    second_fault = any(_is_second_fault(history, f, loss, promise, until) for f in history.faults)
    since = promise.at - (SLACK if history.machines else 0)  # a command takes a moment to reach the other nodes
    overruled = any((c.words[0] in ("freeze", "drain") or asks_for_switch(c)) and concerns(c, "shop") and not c.offered and c.end >= since and c.start < until
                    for c in history.commands)
    booted = loss.end < until and not history.faults_during(loss.end, loss.end, ("cut_off",), loss.site)
    if second_fault or overruled or booted:
        return False, None
    broken = f"status reported automatic failover as ready and {loss.site} lost power, but"
    if helped <= deadline:
        return True, Violation("G6", helped, f"{broken} the failover needed an operator")
    if resumed > deadline:
        return True, Violation("G6", deadline, f"{broken} no write succeeded for {resumed - loss.start:.1f} s; the limit is {deadline - loss.start:.1f} s")
    return True, None


def _is_second_fault(history: History, fault: Fault, loss: Fault, promise: Promise, until: float) -> bool:
    """What happens to the machines of the lost site is none. Nor is a fault of the cluster or of a standby's apply that status has had time to notice."""
    noticed = promise.at - 2 * history.timing.interval - history.timing.timeout - SLACK / 2
    if fault.kind in HARMLESS or (fault.kind in APPLY_FAULTS and fault.start < noticed):
        return False
    if not fault.machine:
        return fault is not loss and fault.overlaps(promise.at - SLACK, until) and (fault.kind, fault.site) != ("cut_off", loss.site)
    return history.machines[fault.machine] != loss.site and promise.at - KNOWN < fault.start < until and fault.end > promise.at - SLACK
