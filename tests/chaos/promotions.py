"""Derives from a history which site was the primary when, who asked for each promotion, and which writes it lost."""

import math
from dataclasses import dataclass, field

from .history import Command, History, HookRun, Write

REFUSED = 113  # the exit status of a hook that has changed nothing
OUTAGES = ("power", "cut_off", "crash", "hang", "restart", "partition", "firewall")  # Fairway cannot read the site's database
RECOVERY = 6.0  # for so long after such a fault Fairway may still count the database as failed
SWITCH_COMMANDS = ("switch", "failback", "failover")
STATEMENT = "any writes since"  # how status and approve state the loss of a primary that was unreachable


@dataclass
class Promotion:
    run: HookRun
    old: str
    cause: str  # planned, approved or automatic
    lost: list[Write] = field(default_factory=list)
    unread: list["Promotion"] = field(default_factory=list)  # the preceding ones whose target nobody could read: `lost` includes their losses

    @property
    def new(self) -> str:
        return self.run.target

    @property
    def handover(self) -> float:
        """From then on the old primary must not accept writes."""
        return self.run.start


def target_of(history: History, command: Command) -> str:
    return command.words[command.words.index("--to") + 1] if "--to" in command.words else history.sites[0]


def asks_for_switch(command: Command) -> bool:
    return command.words[0] in SWITCH_COMMANDS and not {"--abort", "--dry-run"} & set(command.words)


def was_healthy(history: History, site: str, start: float, end: float) -> bool:
    wrote = any(w.site == site and start - 1 <= w.acknowledged <= start for w in history.writes)
    return wrote and not history.faults_during(start - RECOVERY, end, (*OUTAGES, "read_only", "full_disk"), site)


def last_switch_ended(history: History, run: HookRun) -> float:
    """A switch may have the id of an earlier one that was completed or rolled back, or whose command failed with its rollback."""
    ends = [h.end for h in history.hooks if h.step in ("promote", "unfence") and h.status == 0]
    ends += [c.end for c in history.commands if asks_for_switch(c) and c.status == 1
             and any(h.step == "unfence" and c.start < h.start and h.end <= c.end for h in history.hooks)]
    return max((end for end in ends if end <= run.start), default=-math.inf)


def hooks_of_switch(history: History, run: HookRun) -> list[HookRun]:
    since = last_switch_ended(history, run)
    return [h for h in history.hooks if h.switch == run.switch and h.step in ("prepare", "fence", "promote") and since <= h.start <= run.start]


def approvals_of(history: History, run: HookRun) -> list[Command]:
    """The approvals of this hook's switch that may have been accepted."""
    since = last_switch_ended(history, run)
    return [c for c in history.commands if c.words[0] == "approve" and run.switch in c.words and "--dry-run" not in c.words and since < c.start < run.start
            and (c.status != 1 or "--wait" in c.words)]


def states_unobserved_loss(approval: Command) -> bool:
    return bool(approval.shown) and all(STATEMENT in " ".join(text.split()) for text in approval.shown)


def cause_of(history: History, run: HookRun) -> str:
    """Who asked for the switch that this hook belongs to. What Fairway tells the hook can only make the judgement stricter."""
    if run.no_loss:
        return "planned"
    # A failover that has replaced a switchover has the same id. Its operator has accepted a stated loss.
    if any(map(states_unobserved_loss, approvals_of(history, run))):
        return "approved"
    begun, approved = min(h.start for h in hooks_of_switch(history, run)), bool(approvals_of(history, run))
    for command in history.commands:
        if not asks_for_switch(command) or target_of(history, command) != run.target or command.start > begun:
            continue
        # Exit status 3 and 4: the switch may go on without the command, unless another one has taken its place.
        goes_on = command.status in (3, 4) and not any(h.step != "preflight" and command.start < h.start < begun for h in history.hooks)
        if command.end < begun and not goes_on:
            continue
        if was_healthy(history, run.source, command.start, command.start if command.status == 0 else begun):
            return "planned"
        approved = approved or command.status != 1
    return "approved" if approved else "automatic"


def find_promotions(history: History) -> list[Promotion]:
    """A hook has promoted its target if it says so, or if the target began to accept writes before the next attempt."""
    runs = sorted((h for h in history.hooks if h.step == "promote"), key=lambda h: h.start)
    primary, found = history.sites[0], []
    for run, next_start in zip(runs, [r.start for r in runs[1:]] + [math.inf]):
        accepted = [w.acknowledged for w in history.writes if w.site == run.target and run.start - 1 < w.acknowledged < next_start]
        began = bool(accepted) and min(accepted) > run.start and run.status != REFUSED
        if run.target == primary or not (run.status == 0 or began):
            continue
        found.append(Promotion(run, primary, cause_of(history, run)))
        primary = run.target
    _attribute_losses(history, found)
    return found


def primary_at(history: History, promotions: list[Promotion], at: float) -> str:
    return next((p.new for p in reversed(promotions) if p.run.start <= at), history.sites[0])


def rejoined_at(history: History, promotion: Promotion) -> float:
    return min((h.end for h in history.hooks if h.step == "rejoin" and h.source == promotion.old and h.status == 0
                and h.start >= promotion.run.start), default=math.inf)


def is_rightful(history: History, promotions: list[Promotion], write: Write) -> bool:
    """Whether the write may have been committed while its site was the primary."""
    sites = [history.sites[0], *(p.new for p in promotions)]
    starts = [-math.inf, *(p.run.start for p in promotions)]
    ends = [*(p.handover for p in promotions), math.inf]
    return any(write.site == site and write.acknowledged >= start and write.sent <= end for site, start, end in zip(sites, starts, ends))


def _attribute_losses(history: History, promotions: list[Promotion]) -> None:
    kept = [w for w in history.writes if is_rightful(history, promotions, w)]
    unread: list[Promotion] = []
    for promotion, next_start in zip(promotions, [p.run.start for p in promotions[1:]] + [math.inf]):
        rows = next((r.rows for r in history.reads if r.site == promotion.new and promotion.run.start < r.at < next_start), None)
        if rows is None and next_start == math.inf:
            rows = history.final.get(promotion.new)
        if rows is None:
            unread.append(promotion)
            continue
        earlier = [w for w in kept if w.sent <= promotion.handover and (w.site != promotion.new or w.acknowledged < promotion.run.start)]
        promotion.lost, promotion.unread, unread = [w for w in earlier if w.row not in rows], unread, []
        gone = set(promotion.lost)
        kept = [w for w in kept if w not in gone]
