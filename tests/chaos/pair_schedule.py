"""Schedules for a pair. Each has a theme, and the primary begins in either site."""

import dataclasses
import random

from .schedule import ClusterSetup, Event, Schedule, Setup, draw, draw_interruption, draw_setup, fixed_interruptions, weighted

ROLES = ("primary", "standby")
BOTH = ("public", "private")
SITE_LOSS = 30  # seconds at most
LONG = 45       # enough for a second fault, and for the operator to react to it
MOVED = 16      # seconds after a rejoin, when the judge counts the system as healthy again


def draw_pair(store: str, seed: int) -> Schedule:
    rng = random.Random(f"{store}/pair/{seed}")
    setup = dataclasses.replace(draw_setup(store, rng), sites=_some(rng, ("east", "west")), cascade=False, hidden_switch=False,
                                cluster=ClusterSetup(pair=True, restarts=rng.random() < 0.4))
    themes = {"site": _site_loss, "links": _link_loss, "hook": _loss_during_hook, "second": _second_fault, "routine": _routine}
    theme = weighted(rng, site=24, links=26, hook=16, second=16, routine=8, database=10)
    if theme == "database":  # A pair has links in place of `partition`.
        events = [dataclasses.replace(e, kind="links", links=BOTH) if e.kind == "partition" else e for e in draw(store, seed, states=False).events]
    else:
        events = themes[theme](rng)
    first = min(e.at for e in events if not e.anchor)
    events = sorted((dataclasses.replace(e, at=round(e.at - (0 if e.anchor else first), 1), lasts=round(e.lasts, 1), pause=round(e.pause, 1)) for e in events),
                    key=lambda e: (bool(e.anchor), e.at))
    return Schedule(str(seed), setup, (*events, *draw_interruption(store, seed)))


def _some(rng: random.Random, links: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(rng.sample(links, len(links)))


def _loss(rng: random.Random, role: str, at: float, lasts: float, anchor: str = "") -> Event:
    """In half of the cases the site boots before its links, and in half it stays off for long enough to page."""
    links = _some(rng, rng.choice((BOTH, BOTH, BOTH, ("public",), ("private",)))) if rng.random() < 0.5 else ()
    return Event(weighted(rng, site_loss=3, site_shutdown=1), role, at, lasts, anchor, until=rng.choice(("", "late")), links=links,
                 pause=rng.uniform(6, 14) if links else 0)


def _node_fault(rng: random.Random, at: float, node: str = "", anchor: str = "") -> Event:
    kind = weighted(rng, node_power=5, stop=4, kill=2)
    return Event(kind, "", at, rng.uniform(11, 16) if kind == "node_power" else rng.uniform(0.5, 6), anchor, node or rng.choice(ROLES))


def _work(rng: random.Random, at: float) -> Event:
    kind = rng.choice(("change_check", "add_service", "upgrade", "reload"))
    return Event(kind, at=at) if kind in ("upgrade", "reload") else Event(kind, "", at, rng.uniform(4, 16), node=rng.choice(ROLES))


def _override(rng: random.Random, at: float) -> Event:
    kind = rng.choice(("drain_www", "freeze_mail"))
    return Event(kind, "primary" if kind == "drain_www" else "", at, 25, node=rng.choice(ROLES))


def _site_loss(rng: random.Random) -> list[Event]:
    """For G6 and the single page. The other site may be lost next, after the first has rejoined."""
    events = [_loss(rng, "primary", 0, SITE_LOSS)]
    more = weighted(rng, nothing=5, twice=4, moved=3, override=3, work=2, switch=2, node=2)
    if more == "twice":
        events.append(_loss(rng, "primary", MOVED, SITE_LOSS, "rejoined"))
    elif more == "moved":
        events = [Event("switchover", "standby"), _loss(rng, "primary", MOVED, SITE_LOSS, "rejoined")]
    elif more == "switch":  # as a BMC is lost with its site
        events.append(Event("links", "primary", -0.1, rng.uniform(15, 40), links=("switch",)))
    elif more == "node":
        events.append(_node_fault(rng, rng.uniform(1, 7), anchor=rng.choice(("moved", "rejoined"))))
    elif more != "nothing":
        events.append((_override if more == "override" else _work)(rng, -rng.uniform(4, 8)))
    return events


def _link_loss(rng: random.Random) -> list[Event]:
    links = rng.choice((("public",), ("private",), BOTH, BOTH, (*BOTH, "switch"), (*BOTH, "references"), ("public", "references")))
    events = [Event("links", rng.choice(ROLES), 0, rng.uniform(14, 30), links=_some(rng, links), pause=rng.uniform(2, 12))]
    more, at = weighted(rng, nothing=5, link=2, database=2, node=2, switchover=1), rng.uniform(2, 14)
    if more == "link":
        events.append(Event("links", "primary", at, rng.uniform(8, 20), links=(rng.choice((*BOTH, "switch")),)))
    elif more == "database":
        events.append(Event(rng.choice(("power", "crash", "restart")), "primary", at, rng.uniform(2, 20)))
    elif more == "node":
        events.append(_node_fault(rng, at))
    elif more == "switchover":  # the links fail during its hooks
        events = [Event("switchover", "standby"), dataclasses.replace(events[0], anchor=rng.choice(("prepare", "fence", "promote")))]
    return events


def _loss_during_hook(rng: random.Random) -> list[Event]:
    """The node that runs the hook restarts, or the other one."""
    step = weighted(rng, prepare=3, fence=4, promote=4, rejoin=3, unfence=2)
    trigger = "switchover" if step == "unfence" else weighted(rng, switchover=4, site_loss=3, power=2, crash=1)
    events = [Event(trigger, "standby") if trigger == "switchover" else Event(trigger, "primary", 0, LONG)]
    if step == "unfence":  # the standby misses the end of the log, so promote refuses
        events.append(Event("cut", "standby", 0, 9, "fence"))
    return [*events, _node_fault(rng, rng.uniform(0, 0.5), rng.choice(("hook", "hook", "hook", "primary")), step)]


def _second_fault(rng: random.Random) -> list[Event]:
    """The cases in which a node abstains, survives, or needs an operator."""
    case, at = weighted(rng, standby_dark=4, survivor=3, both_sites=3, no_runner=3), rng.uniform(6, 12)
    restart = rng.choice((_node_fault(rng, at, "primary"), Event("restart", "primary", at, 6), Event("site_loss", "primary", at, 12)))
    if case == "standby_dark":
        return [_loss(rng, "standby", 0, LONG), restart]
    if case == "survivor":
        return [Event("site_loss", "primary", 0, LONG + 10, until="late"), dataclasses.replace(restart, anchor="moved")]
    if case == "both_sites":
        return [_loss(rng, "standby", 0, rng.uniform(12, LONG)), _loss(rng, "primary", rng.uniform(0, 2), rng.uniform(12, SITE_LOSS))]
    return [Event(rng.choice(("node_power", "stop")), "", 0, LONG, node="standby"), Event(rng.choice(("power", "crash")), "primary", at, SITE_LOSS)]


def _routine(rng: random.Random) -> list[Event]:
    """For G8: no database fails, and one node at a time restarts or is replaced."""
    fault = rng.choice((_node_fault(rng, 6), Event("node_wipe", "", 6, 12, node=rng.choice(ROLES))))
    return [_override(rng, 0), fault, _work(rng, rng.uniform(2, 20))]


PAIR_FIXED = {schedule.name: schedule for schedule in (
    # Each site in turn loses power with the primary, and the first boots before its links.
    Schedule("pair-both-ways", Setup(cluster=ClusterSetup(pair=True)), (
        Event("site_loss", "primary", 0, SITE_LOSS, links=BOTH, pause=8), Event("site_loss", "primary", MOVED, SITE_LOSS, "rejoined"))),
    *fixed_interruptions("pair", ClusterSetup(pair=True)),
)}
