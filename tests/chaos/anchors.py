"""The moments in a history that an event can wait for."""

import math
import time

from .history import History

HOOK_STEPS = ("prepare", "fence", "promote", "rejoin", "unfence")
IDLE = 12  # an anchor is given up after so many seconds in which nothing has happened


def has_occurred(history: History, anchor: str) -> bool:
    """Besides the start of a hook: the end of the first promote hook (`decided`), the first promotion (`moved`), its `rejoined`, a promotion of
    the first primary (`back`), a rollback, and `idle`."""
    succeeded = [h for h in history.hooks if h.status == 0]
    if anchor in HOOK_STEPS:
        return any(h.step == anchor for h in history.hooks)
    if anchor == "decided":
        return any(h.step == "promote" and h.end < math.inf for h in history.hooks)
    if anchor == "idle":
        return is_idle(history)
    if anchor == "boot":
        return any(f.kind == "power" and f.end < math.inf for f in history.faults)
    if anchor == "back":
        return any(h.step == "rejoin" and h.target == history.sites[0] for h in succeeded)
    if anchor == "moved":  # a promotion that was interrupted may have succeeded
        return any(w.site != history.sites[0] for w in history.writes[-10:]) or any(h.step == "promote" for h in succeeded)
    return any(h.step == {"rejoined": "rejoin", "unfenced": "unfence"}[anchor] for h in succeeded)


def needs_restore(history: History) -> str:
    """The site that its latest rejoin hook has asked to restore, if any."""
    latest = {h.source: h for h in history.hooks if h.step == "rejoin" and h.end < math.inf}
    return next((site for site, h in latest.items() if h.status and "errant transactions" in h.last_line), "")


def is_idle(history: History) -> bool:
    """No site is down, and nothing has happened for a while. The takeover of a hook that was interrupted is worth waiting for."""
    hooks = [h for h in history.hooks if h.step != "preflight"]
    ends = [history.start + 10, *(f.start if f.machine else f.end for f in history.faults), *(c.end for c in history.commands), *(h.end for h in hooks)]
    interrupted = any(f.machine == h.node and f.overlaps(h.start, h.end + 1) for h in hooks[-1:] for f in history.faults)
    return time.time() > max(ends) + IDLE + (30 if interrupted else 0)
