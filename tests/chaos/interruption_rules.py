"""The judge's rule for a short interruption of the network: if it is the only fault, writes resume without an operator (RESUME)."""

from collections.abc import Iterator

from . import fence_rules
from .fence_rules import STEPS
from .final_rules import FINAL, left_behind
from .history import CLIENT, History, HookRun, Interruption
from .page_rules import shows
from .promotions import SWITCH_COMMANDS, Promotion, find_promotions, rejoined_at
from .recovery_rules import override_ended
from .switch_rules import SETTLED
from .violation import HARMLESS, Violation, concerns

PATIENCE = 60.0  # after the links have returned: for TCP's next retransmission, the probes, the wait before a turn back, and the TTL


def _hooks(history: History, start: float, end: float) -> list[HookRun]:
    return [h for h in history.hooks if h.step in STEPS and start < h.start < end]


def _deadline(history: History, interruption: Interruption) -> float:
    """The time does not run during a hook, or while the machine stalls."""
    start, end = interruption.end, interruption.end + PATIENCE
    pauses = [*((h.start, h.end) for h in _hooks(history, interruption.start, end)), *history.stalls]
    return end + sum(b - max(a, start) for a, b in pauses if a < end and b > start)


def _client_writes(history: History, at: float) -> bool:
    return any(w.writer == CLIENT and at - FINAL < w.acknowledged <= at for w in reversed(history.writes))


def _is_only_fault(history: History, promotions: list[Promotion], interruption: Interruption, until: float) -> bool:
    """Whatever happened earlier has been repaired. `cut_off` is no fault of its own, because Fairway causes it."""
    start, earlier = interruption.start, [p for p in promotions if p.run.start < interruption.start]
    others = [f for f in history.faults if f.start != start and f.kind not in HARMLESS and not (f.kind == "cut_off" and f.start > start)]
    commands = [c for c in history.commands if not c.offered and c.status != 1 and c.start < until and concerns(c, "shop")]
    overruled = any(override_ended(history, c) > start if c.words[0] in ("drain", "freeze") else c.words[0] in SWITCH_COMMANDS and c.end > start
                    for c in commands)
    unrepaired = left_behind(history, earlier) or any(rejoined_at(history, p) > start for p in earlier)
    return _client_writes(history, start) and not (overruled or unrepaired or any(f.overlaps(start - SETTLED, until) for f in others))


def _exemption(history: History, interruption: Interruption, until: float) -> str:
    """Why an operator may be needed: the only exception of G10 that needs no second fault."""
    return fence_rules.FAILED_HOOK if fence_rules.has_failed_hook(history, interruption.start, until) else ""


def exceptions(history: History, judged: list[tuple[Interruption, float]]) -> Iterator[str]:
    return filter(None, (_exemption(history, interruption, until) for interruption, until in judged if not _client_writes(history, until)))


def is_unattended(history: History, now: float) -> bool:
    """Whether the operator must still keep away, so that this rule and G10 can be judged."""
    promotions = find_promotions(history)
    if fence_rules.is_pending(history, promotions, now):
        return True
    for interruption in history.interruptions:
        if now > _deadline(history, interruption) or not _is_only_fault(history, promotions, interruption, now):
            continue
        if now < max([interruption.end, *(h.end for h in _hooks(history, interruption.start, now))]) + SETTLED:
            return True
        if not _client_writes(history, now) and not (_exemption(history, interruption, now) and shows(history, now, approval=False)):
            return True
    return False


def judged_interruptions(history: History, promotions: list[Promotion]) -> Iterator[tuple[Interruption, float]]:
    """Each with the time at which the client must write: the deadline, or when an operator acts or switches the primary on again."""
    for interruption in history.interruptions:
        helped = [c.start for c in history.commands if c.offered and c.words[0] in ("approve", *SWITCH_COMMANDS)]
        helped += [f.end for f in history.faults if f.kind == "cut_off" and not any(f.start < p.run.start < f.end for p in promotions)]
        until = min(_deadline(history, interruption), history.end, *(at for at in helped if at > interruption.start))
        if _is_only_fault(history, promotions, interruption, until):
            yield interruption, until


def writes_resume(history: History, judged: list[tuple[Interruption, float]]) -> Iterator[Violation]:
    for interruption, until in judged:
        if _client_writes(history, until):
            continue
        only = f"an interruption of {interruption.end - interruption.start:.0f} s was the only fault"
        if not (exemption := _exemption(history, interruption, until)):
            yield Violation("RESUME", until, f"{only}, but writes did not resume without an operator")
        elif not shows(history, until, approval=False):
            yield Violation("RESUME", until, f"{only} and {exemption}, but the pager shows no critical alert")
