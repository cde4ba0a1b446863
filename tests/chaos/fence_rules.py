"""The judge's rule G10: a database that a switch has stopped is replaced or runs again within a minute.

Its exceptions come from the faults, the hooks and the operator's overrides. That Fairway asks for approval excuses nothing.
"""

import math
from collections.abc import Iterator
from dataclasses import dataclass

from . import reach
from .history import History, HookRun
from .loss_rules import SERVER_DOWN, isolation_limit
from .pair_faults import node_in
from .promotions import RECOVERY, SWITCH_COMMANDS, Promotion, cause_of
from .recovery_rules import override_ended
from .schedule import APPLY_FAULTS
from .violation import HARMLESS, NODE_DOWN, REPLICATION, SLACK, Violation, concerns

PATIENCE = 60.0
TAKEOVER = 135.0  # at most, from the start of a hook whose node is lost: the longest timeout of a failover's hooks, and the lease of the lock
STEPS = ("prepare", "fence", "promote", "unfence")
FAILED_HOOK, DEAD_TARGET, NO_NODE = "a hook failed", "the target was down", "no node could run hooks"
TOO_MUCH_LOSS, OVERRIDE = "the fence could not be undone, and a promotion could lose too much", "an operator had set an override"
THIRD_SITE = "the fence could not be undone, and a third site may have had a primary"
SITE_LOST = ("power", "partition")


@dataclass(frozen=True)
class Stop:
    """From a fence until the database is replaced or runs again, an operator acts, the time is up, or the history ends."""

    fence: HookRun
    until: float
    deadline: float
    is_resolved: bool
    exception: str  # only if it is not resolved


def find_stops(history: History, promotions: list[Promotion], now: float) -> list[Stop]:
    stops, resolved = list[Stop](), -math.inf
    for fence in sorted((h for h in history.hooks if h.step == "fence" and h.start < now), key=lambda h: h.start):
        if fence.start < resolved:  # a repeated fence belongs to the first one
            continue
        deadline = _deadline(history, fence)
        resolved = _resolution(history, promotions, fence, deadline)
        until = min(resolved, deadline, _help(history, fence), now)
        stops.append(Stop(fence, until, deadline, resolved <= until, "" if resolved <= until else _exception(history, fence, until)))
    return stops


def databases_return(stops: list[Stop], now: float) -> Iterator[Violation]:
    for stop in stops:
        if not stop.is_resolved and not stop.exception and stop.until < now:
            outcome = "until an operator acted" if stop.until < stop.deadline else f"for {stop.deadline - stop.fence.start:.0f} s"
            yield Violation("G10", stop.until, f"a fence stopped {stop.fence.source}, which was neither replaced nor started again {outcome}")


def is_pending(history: History, promotions: list[Promotion], now: float) -> bool:
    """Whether the operator must still keep away, so that the rule can be judged."""
    return any(stop.until == now and not stop.is_resolved and not stop.exception for stop in find_stops(history, promotions, now))


def _has_lost_its_node(history: History, hook: HookRun) -> bool:
    """Or that node has lost the lock, or could not store the result."""
    start, end = hook.start, hook.end + SLACK
    return bool(hook.node and (history.faults_during(start, end, (*NODE_DOWN, "isolate", "etcd_cut"), hook.node)
                               or history.faults_during(start, end, ("partition",), history.machines[hook.node])))


def _deadline(history: History, fence: HookRun) -> float:
    """The time does not run during a hook or the takeover of its lock, or while the machine stalls."""
    hooks = sorted((h for h in history.hooks if h.step != "preflight" and h.start >= fence.start), key=lambda h: h.start)
    pauses = [*history.stalls, *((h.start, h.end) for h in hooks)]
    if reach.is_cluster(history):
        following = [*(h.start for h in hooks[1:]), math.inf]
        pauses += [(h.start, min(h.start + TAKEOVER, next_start)) for h, next_start in zip(hooks, following) if _has_lost_its_node(history, h)]
    deadline, counted = fence.start + PATIENCE, fence.start
    for start, end in sorted(pauses):
        if start < deadline and end > counted:
            deadline, counted = deadline + end - max(start, counted), end
    return deadline


def _resolution(history: History, promotions: list[Promotion], fence: HookRun, deadline: float) -> float:
    """Only a write proves that the old primary runs again, unless another fault may keep it from accepting one.

    A slow power switch may stop it after the end of the fence.
    """
    next_fence = min((h.start for h in history.hooks if h.step == "fence" and h.start > fence.start), default=math.inf)
    stopped = max([fence.end, *(f.start for f in history.faults_during(fence.end, min(next_fence, deadline), ("cut_off",), fence.source))])
    undone = [h.end for h in history.hooks if h.step == "unfence" and h.start > fence.start and h.status == 0
              and any(not f.machine and f.kind != "cut_off" and f.overlaps(h.start, deadline) for f in history.faults)]
    writes = (w.acknowledged for w in history.writes if w.site == fence.source and w.sent > stopped)
    return min([math.inf, *(p.run.start for p in promotions if p.run.start > fence.start), *undone, *writes])


def _help(history: History, fence: HookRun) -> float:
    """When an operator has first continued or aborted the switch, or switched the primary on again."""
    commands = [c.start for c in history.commands if c.offered and c.words[0] in ("approve", *SWITCH_COMMANDS) and c.status != 1]
    boots = [f.end for f in history.faults if (f.kind, f.site) == ("cut_off", fence.source)]
    return min((at for at in (*commands, *boots) if at > fence.end), default=math.inf)


def _exception(history: History, fence: HookRun, until: float) -> str:
    if has_failed_hook(history, fence.start, until):
        return FAILED_HOOK
    unreachable = () if history.is_pair else ("partition", "firewall")  # the node of a pair is beside its target
    if history.faults_during(fence.start - RECOVERY, until, (*SERVER_DOWN, *unreachable), fence.target):
        return DEAD_TARGET
    if not all(_some_node_may_run_hooks(history, fence, at) for at in reach.moments(history, fence.start, until)):
        return NO_NODE
    if _is_irreversible(history, fence, until):
        if _loses_too_much(history, fence, until):
            return TOO_MUCH_LOSS
        if _has_unknown_site(history, fence, until):
            return THIRD_SITE
    overrides = [c for c in history.commands if c.status != 1 and c.start < until and concerns(c, "shop")
                 and (c.words[0] == "freeze" or (c.words[0] == "drain" and fence.target in c.words))]
    return OVERRIDE if any(override_ended(history, c) > fence.start for c in overrides) else ""


def has_failed_hook(history: History, start: float, until: float) -> bool:
    """An interrupted hook does not count, nor a fence that must be undone or repeated."""
    failed = [h for h in history.hooks if h.step in STEPS and start <= h.start and h.end <= until and h.status != 0]
    if failed and _must_be_repeated(history, failed[0]):
        del failed[0]
    return any(not (h.status is None and _has_lost_its_node(history, h)) and not _must_be_undone(history, h, until) for h in failed)


def _must_be_repeated(history: History, hook: HookRun) -> bool:
    """This fence has failed although the machine went off while it ran, which another run can confirm."""
    return hook.step == "fence" and hook.status is not None and _is_switched_off(history, hook, hook.end)


def _must_be_undone(history: History, hook: HookRun, until: float) -> bool:
    """Clients wrote until this fence, and no fault explains that they cannot write after it, or keeps `unfence` from running."""
    harmless = HARMLESS if history.synchronous else (*HARMLESS, *REPLICATION, *APPLY_FAULTS)
    faults = (f for f in history.faults if f.kind not in harmless and f.start < until)
    return (hook.step == "fence" and any(w.site == hook.source and hook.start - 1 < w.acknowledged < hook.end for w in history.writes)
            and not any(f.kind != "partition" and f.end > hook.start or f.start > hook.start or f.end > hook.end for f in faults))


def _some_node_may_run_hooks(history: History, fence: HookRun, at: float) -> bool:
    if not history.machines:
        return not any(f.kind in NODE_DOWN and f.overlaps(at, at) for f in history.faults)
    if history.is_pair:
        return not (history.faults_during(at, at, NODE_DOWN, node_in(history, fence.target)) or history.faults_during(at, at, ("no_references",), fence.target))
    return any(reach.has_majority(history, node, at) and reach.reaches_etcd(history, node, at) for node in reach.nodes_of(history) if node not in history.witnesses)


def _is_switched_off(history: History, fence: HookRun, until: float) -> bool:
    return any((f.kind, f.site) == ("cut_off", fence.source) and fence.start <= f.start < until for f in history.faults)


def _has_unknown_site(history: History, fence: HookRun, until: float) -> bool:
    """The database of a third site is unreachable, or is an old primary that a failed rejoin has left stopped."""
    rejoins = {h.source: h for h in history.hooks if h.step == "rejoin" and h.end <= until}
    return any(history.faults_during(fence.start, until, (*SERVER_DOWN, "partition", "firewall"), site) or (site in rejoins and rejoins[site].status != 0)
               for site in set(history.sites) - {fence.source, fence.target})


def _fences(history: History, fence: HookRun, until: float) -> list[HookRun]:
    return [h for h in history.hooks if h.step == "fence" and fence.start <= h.start <= until]


def _is_irreversible(history: History, fence: HookRun, until: float) -> bool:
    """No hook can start the old primary: its machine was switched off, or its site is lost after the fence."""
    return _is_switched_off(history, fence, until) or bool(history.faults_during(min(fence.end, until), until, SITE_LOST, fence.source))


def _loses_too_much(history: History, fence: HookRun, until: float) -> bool:
    """The target may lack more than this switch may lose. After a power-off no lag is too much, unless the fence was interrupted.

    Nobody can tell when an unreachable primary has stopped writing, so its lag grows until the fence has ended. The standby's last known
    position can be one probe older than the fault.
    """
    fences, timing = _fences(history, fence, until), history.timing
    if _is_switched_off(history, fence, until) and not any(_has_lost_its_node(history, h) for h in fences):
        return False
    start, end = fence.start - timing.detection - RECOVERY, min(until, max(h.end for h in fences))
    lost = history.faults_during(start, end, SITE_LOST, fence.source)
    behind = [*lost, *history.faults_during(start, end, REPLICATION, fence.source), *history.faults_during(start, end, REPLICATION + APPLY_FAULTS, fence.target)]
    lag = end - min((f.start for f in behind), default=math.inf) + timing.interval + timing.timeout
    return lag > (0 if cause_of(history, fence) == "planned" else isolation_limit(history) if lost else timing.max_lag)
