"""The judge's rule for planned work: on a healthy system a switchover moves the primary (SWITCH)."""

import math
from collections.abc import Iterator

from .final_rules import left_behind
from .history import Command, History
from .promotions import Promotion, asks_for_switch, primary_at, rejoined_at, target_of
from .recovery_rules import flapped, override_ended
from .violation import HARMLESS, Violation, concerns, long_stalls

SETTLED = 12.0  # so long after a fault, an override or a hook, the probes have seen the system healthy again


def _is_healthy(history: History, promotions: list[Promotion], command: Command) -> bool:
    """Nothing stood in the way of this command, from SETTLED before it to its result."""
    start, target = command.start - SETTLED, target_of(history, command)
    end = command.end if command.status in (0, 1, 2) else history.end  # otherwise the switch goes on without the command
    hooks = [h for h in history.hooks if h.start < end and h.end > start]
    others = [c for c in history.commands if c is not command and c.start < end and concerns(c, "shop")]
    earlier = [p for p in promotions if p.run.start < command.start]
    accepted = min((h.start for h in hooks if h.start > command.start), default=end)  # a later request for a switch does not replace this one
    # TCP backs off during a fault, so its effect can last as long again.
    faulty = any(f.kind not in HARMLESS and f.start < end and f.end + (f.end - f.start) > start for f in history.faults)
    overridden = any(c.words[0] in ("drain", "freeze") and c.status != 1 and override_ended(history, c) > start for c in others)
    busy = (any(h.step != "preflight" and h.start < command.start for h in hooks) or any(r.start < command.start and r.end > start for r in history.requests)
            or any(((asks_for_switch(c) and c.start < accepted) or c.words[0] == "upgrade") and not c.offered and c.end > command.start for c in others)
            or any(start < at < end and step.startswith(("rename", "add_node")) for at, step in history.work))
    unfit = target in flapped(history) | left_behind(history, earlier) or any(p.old == target and rejoined_at(history, p) > start for p in earlier)
    # A stall of the machine makes probes time out, but is no reason for a hook to fail.
    stalled = any(a < end and b > start for a, b in long_stalls(history)) and all(h.status == 0 for h in hooks)
    return not (faulty or overridden or busy or unfit or stalled)


def healthy_switchovers(history: History, promotions: list[Promotion]) -> list[Command]:
    return [c for c in history.commands if asks_for_switch(c) and not c.offered and target_of(history, c) != primary_at(history, promotions, c.start)
            and _is_healthy(history, promotions, c)]


def switchovers_move(history: History, promotions: list[Promotion], switchovers: list[Command]) -> Iterator[Violation]:
    for c in switchovers:
        end = math.inf if c.status not in (0, 1, 2) or "--no-wait" in c.words else c.end
        if not any(p.new == target_of(history, c) and c.start <= p.run.start <= end for p in promotions):
            yield Violation("SWITCH", min(c.end, history.end), f"the system was healthy, but `{' '.join(c.words)}` did not move the primary: {c.last_line}")
