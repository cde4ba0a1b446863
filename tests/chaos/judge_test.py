#!/usr/bin/env python3
"""The judge of the chaos test on hand-made histories: for each guarantee, what violates it and what does not."""

import itertools
import math
import pathlib
import sys
from collections import Counter
from collections.abc import Callable

sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])
from chaos.case import END, Case  # noqa: E402
from chaos.history import Answer, Page, Tables, Write  # noqa: E402
from chaos.interruption_rules import is_unattended  # noqa: E402
from chaos.judge import judge  # noqa: E402
from chaos.page_rules import awaits_page  # noqa: E402
from chaos.pager import page_of  # noqa: E402
from chaos.schedule import DATA_FAULTS, FAULTS, INTERRUPTIONS, LINKS, ROUTINE, STORES, draw  # noqa: E402
from chaos.scripted_operator import choose, offers_in  # noqa: E402
from lab import Lab, equal, story, tell  # noqa: E402


def switchover(status: int = 0) -> Case:
    return Case().writes("east", 0, 21).command("switch shop --to west", 20, 25, status).hook("fence", 20.5, 21.5).hook("promote", 22, 23)


def power_loss(*sites: str, synchronous: bool = False, boots: float = 40) -> Case:
    case = Case(*sites, synchronous=synchronous).writes("east", 0, 20).fault("power", "east", 20, boots).fault("cut_off", "east", 25.9, min(boots, 30))
    return case.hook("fence", 24, 26).hook("promote", 26, 27)


@story("G1: a planned switch loses no write")
def _(lab: Lab) -> None:
    switchover().takes_over(23).is_found("", "nothing is lost")
    equal(switchover().takes_over(23, has_until=20.85).is_found("G1", "one write is lost").lost, 1, "lost writes")
    switchover(status=3).takes_over(23, has_until=20).is_found("G1", "the switch went on after the daemon was killed")
    switchover().fault("crash", "east", 20.8, 30).takes_over(23, has_until=20).is_found("G1", "the primary crashed during a switch that reported success")
    switchover().fault("firewall", "east", 10, 30).takes_over(23, has_until=20).is_found("", "the primary had failed before the command")
    Case().writes("east", 0, 21).hook("fence", 20, 21, no_loss=True).hook("promote", 22, 25, 1, no_loss=True).takes_over(23, has_until=20).is_found(
        "G1", "a hook promotes, and then fails")


@story("G1: a switchover loses writes only as a failover whose loss the operator has read and approved")
def _(lab: Lab) -> None:
    def approved(text: str) -> Case:
        case = Case().writes("east", 0, 25).command("switch shop --to west", 19, 22, 4).hook("prepare", 19.5, 20, no_loss=True)
        case.fault("partition", "east", 19.8, 30).approves(23, text, text).hook("fence", 24, 26).hook("promote", 26, 27)
        return case.takes_over(28, has_until=19.8)
    approved("so any writes since 04:18 UTC would be lost").is_found("", "the loss was stated")
    approved("No data loss is expected").is_found("G1", "it was not")


@story("G1: a switch that stops exits non-zero and is rolled back")
def _(lab: Lab) -> None:
    def refused(status: int) -> Case:
        case = Case().writes("east", 0, 21).command("switch shop --to west", 20, 25, status).fault("cut", "west", 20.5, 23)
        return case.hook("fence", 20.5, 21.5, no_loss=True).hook("promote", 22, 23, 113, no_loss=True)
    equal(refused(1).hook("unfence", 23, 24).writes("east", 24, END).is_found("", "rolled back").promotions, [], "promotions")
    refused(0).hook("unfence", 23, 24).writes("east", 24, END).is_found("G1", "exit status 0")
    refused(1).is_found("END", "not rolled back")

    def dies(status: int) -> Case:
        case = Case().writes("east", 0, 20).command("switch shop --to west", 19, 23.5, status).fault("power", "east", 20, END)
        case.hook("fence", 19.8, 21, 1, no_loss=True).hook("unfence", 21, 23, 1)
        return case.hook("fence", 24, 26).hook("promote", 26, 27).takes_over(28, has_until=19.5)
    dies(1).is_found("", "the primary dies in the fence, the command fails, and a failover with the same id follows")
    dies(3).is_found("G1", "the command has left the switch running")


@story("G2: an automatic failover loses at most max_lag, two intervals and a timeout")
def _(lab: Lab) -> None:
    power_loss().takes_over(28, has_until=14.2).is_found("", "5.8 s")
    power_loss().takes_over(28, has_until=13.5).is_found("G2", "6.5 s")
    power_loss().command("approve to-west", 23, 23.1).takes_over(28, has_until=5).is_found("", "an operator approved it")
    power_loss().command("approve to-west", 23, 23.1, 1).takes_over(28, has_until=5).is_found("G2", "the approval was refused")
    power_loss().fault("stall", "west", 5, 30).command("switch shop --to west", 10, 11, 1).takes_over(28, has_until=5).is_found("G2", "an earlier switchover was refused")
    idle = Case().writes("east", 0, 6).writes("east", 19, 20).fault("power", "east", 20, END).hook("fence", 24, 26).hook("promote", 26, 27)
    idle.takes_over(28, has_until=5).is_found("", "2 s of writes, 15 s apart")
    gone = power_loss().takes_over(28)
    gone.history.final["west"] -= {3}
    gone.is_found("G2", "a write vanishes later")


@story("G2: two failovers lose at most twice as much, also if nobody could read the first target")
def _(lab: Lab) -> None:
    def twice(has_until: float) -> Case:
        case = power_loss("east", "west", "north").fault("power", "west", 27, 40)
        case.hook("fence", 31, 33, source="west", target="north").hook("promote", 33, 34, source="west", target="north")
        return case.takes_over(35, has_until, site="north")
    twice(8.5).is_found("", "11.5 s")
    twice(7.5).is_found("G2", "12.5 s")


def isolated(*sites: str, fence: float = 25, synchronous: bool = False) -> Case:
    """The name server loses east at 20 s. East writes until the end of the fence, which takes 2 s."""
    case = Case(*sites, synchronous=synchronous).writes("east", 0, fence + 2).fault("partition", "east", 20, 45)
    return case.hook("fence", fence, fence + 2).hook("promote", fence + 2, fence + 3)


@story("G2: a primary is isolated only if it loses the name server and every standby at the same time")
def _(lab: Lab) -> None:
    def lost(case: Case, has_until: float = 20) -> Case:
        return case.takes_over(40, has_until)
    three = "east", "west", "north"
    equal(lost(isolated().fault("stall", "west", 20, 45)).is_found("", "both links fail").notes, ["east wrote for 6.9 s while it was isolated"], "notes")
    lost(isolated(*three).fault("cut", "east", 20, 45)).is_found("", "it loses both standbys")
    lost(isolated(*three).fault("cut", "west", 20, 45).fault("power", "north", 5, 45)).is_found("", "the other standby is down")
    lost(isolated()).is_found("G2", "the standby still reaches it")
    lost(isolated().fault("slow", "west", 20, 45)).is_found("G2", "the link to the standby is only slow")
    lost(isolated(*three).fault("stall", "west", 20, 45)).is_found("G2", "another standby still reaches it")
    with_reader = isolated().fault("stall", "west", 20, 45)
    with_reader.history.reader = True
    lost(with_reader).is_found("G2", "a second standby in west still reaches it")
    lost(isolated().fault("stall", "west", 16, 45), 16).is_found("G2", "the replication had visibly stalled before")
    lost(isolated(fence=30).fault("stall", "west", 20, 45)).is_found("", "11.9 s, of which 7 s are the detection and the fence")
    lost(isolated(fence=32).fault("stall", "west", 20, 45)).is_found("G2", "13.9 s")
    lost(isolated(synchronous=True).fault("stall", "west", 20, 45)).is_found("G2", "synchronous replication prevents the loss")


def reconnected(fence: float, lasts: float = 2, writes_until: float = math.inf) -> Case:
    """West and the name server lose their links at 20 s, and the references return before the fence. East writes until it is fenced."""
    case = Case().writes("east", 0, min(fence + lasts, writes_until))
    case.fault("no_references", "west", 20, fence - 4).fault("partition", "east", 20, 50).fault("stall", "west", 20, 50)
    return case.hook("fence", fence, fence + lasts).hook("promote", fence + lasts, fence + lasts + 1).takes_over(48, has_until=20)


@story("G2: an isolated primary loses at most the usual bound, the detection time, and what it accepts while hooks run")
def _(lab: Lab) -> None:
    reconnected(30.8).is_found("", "10.8 s before the fence")
    reconnected(31.5).is_found("G2", "11.5 s before the fence")
    reconnected(40).is_found("G2", "the name server was isolated for most of the 20 s")
    reconnected(30, lasts=15).is_found("", "it writes during a slow fence")
    reconnected(35, lasts=10, writes_until=35.5).is_found("G2", "a slow fence does not excuse earlier writes")
    reconnected(40).hook("prepare", 28, 40).is_found("", "it writes during prepare")
    reconnected(44).hook("prepare", 33, 44).is_found("G2", "prepare began too late")
    reconnected(35).hook("prepare", 10, 20).is_found("G2", "prepare ran before the isolation")
    reconnected(40, writes_until=25).is_found("", "it had stopped writing")


@story("G2: failover.after raises the limit of an isolated primary, and so does the time of a slow power switch")
def _(lab: Lab) -> None:
    def lost(fence: float, off: float, after: float = 0, returns: float = 100) -> Case:
        case = Case(end=120).writes("east", 0, off).fault("partition", "east", 20, returns).fault("stall", "west", 20, returns)
        case.history.failover_after = after
        return case.hook("fence", fence, off).fault("cut_off", "east", off - 0.1, 110).hook("promote", off, off + 1).takes_over(off + 2, 20, 120)
    lost(55, 57, after=30).is_found("", "35 s before the fence")
    lost(55, 57).is_found("G2", "the same without failover.after")
    lost(62, 64, after=30).is_found("G2", "42 s before the fence")
    equal(lost(25, 50.5).is_found("", "30.5 s").exceptions, Counter(["G2: an isolated primary was switched off"]), "exceptions")
    lost(25, 75).is_found("", "a power switch that needs 50 s")
    lost(32, 82).is_found("G2", "it does not excuse the 12 s before the fence")
    lost(25, 45, returns=30).is_found("", "it writes until the order takes effect, although the links have returned")


@story("G2: an approval covers the writes of an unreachable primary only if status and approve stated their loss")
def _(lab: Lab) -> None:
    stated, denied = "East was unreachable, so any writes\n  since 11:56 UTC would be lost.", "No data loss is expected."
    reconnected(40).approves(39, stated, stated).is_found("", "both state it")
    reconnected(40).approves(39, denied, stated).is_found("G2", "status denies it")
    reconnected(40).approves(39, stated, denied).is_found("G2", "approve denies it")
    reconnected(40).approves(22, denied, denied).is_found("G2", "an early approval does not cover the time until the fence")
    reconnected(40).approves(22, denied, denied).approves(39, stated, stated).is_found("", "a second approval does")
    reconnected(25.5, lasts=15).approves(25, denied, denied).is_found("", "5.5 s before the fence")
    reconnected(27).approves(26.5, denied, denied).is_found("G2", "7 s before the fence")
    power_loss().fault("stall", "west", 5, 30).approves(23, denied, denied).takes_over(28, has_until=5).is_found("", "the primary was reachable until it died")


@story("G2: it loses nothing that a reachable synchronous standby has")
def _(lab: Lab) -> None:
    three = "east", "west", "north"
    power_loss(*three, synchronous=True).takes_over(28).is_found("", "nothing is lost")
    power_loss(*three, synchronous=True).fault("stall", "west", 19, 30).takes_over(28, has_until=19).is_found("G2", "north was passed over")
    power_loss(*three, synchronous=True).fault("partition", "north", 21, 30).takes_over(28, has_until=19).is_found("", "north was unreachable")
    power_loss(*three, synchronous=True).fault("partition", "north", 14, 16).takes_over(28, has_until=19).is_found("G2", "north was reachable again")
    power_loss(synchronous=True).fault("partition", "west", 18, 22).takes_over(28, has_until=19).is_found("G2", "the promoted standby had confirmed them")


@story("G3: the old primary accepts no write during or after a promotion")
def _(lab: Lab) -> None:
    switchover().takes_over(23).writes("east", 22.2, 22.4, "east").is_found("G3", "while promote runs")
    switchover().takes_over(23).writes("east", 30, 31, "east").is_found("G3", "the fence did not hold")
    late = switchover()
    late.history.writes.append(Write(-1, "east", "east", 20.9, 22.5))
    late.takes_over(23).is_found("", "a write before the fence whose acknowledgement was noticed late")

    def killed() -> Case:
        return Case().writes("east", 0, 20).hook("fence", 20, 21).hook("promote", 21, 22, None).hook("unfence", 23, 24).writes("east", 24, END)
    killed().is_found("", "a promotion that was killed in time")
    killed().writes("west", 25, 26, "west").is_found("END G3", "a promotion that was killed, and completed")


@story("G3: a primary that boots after cut_off is neither a violation nor a loss, until it has rejoined")
def _(lab: Lab) -> None:
    verdict = power_loss().takes_over(28).writes("east", 41, 50, "east").is_found("", "it boots")
    equal((verdict.lost, verdict.stray), (0, 90), "lost writes, and writes on a replaced primary")
    power_loss(boots=26.1).takes_over(28).writes("east", 26.5, 30, "east").is_found("G3", "it accepts writes while promote runs")
    power_loss().takes_over(28).hook("rejoin", 42, 45).writes("east", 41, 50, "east").is_found("G3", "it accepts writes after rejoin")


@story("G3: hooks do not overlap, except for preflight")
def _(lab: Lab) -> None:
    switchover().takes_over(23).hook("rejoin", 22.9, 24).is_found("G3", "rejoin beside promote")
    switchover().takes_over(23).hook("preflight", 20, 24).hook("rejoin", 23, 24).is_found("", "preflight beside others")
    switchover().takes_over(23).hook("fence", 20.2, 20.6, None).is_found("G3", "a killed hook outlives the start of its successor")


@story("G4: clients are not sent back to a replaced primary")
def _(lab: Lab) -> None:
    def answered(case: Case, at: float) -> Case:
        case.history.answers.append(Answer(at, ("east",)))
        return case
    answered(power_loss().takes_over(28), 45).is_found("G4", "after it has booted")
    answered(power_loss().takes_over(28), 27.5).is_found("", "before the answer has changed")
    answered(power_loss().takes_over(28).hook("rejoin", 41, 44), 45).is_found("", "it has rejoined")
    answered(power_loss().takes_over(28).hook("rejoin", 41, 44, 1), 45).is_found("G4", "rejoin has failed")
    power_loss().takes_over(28, until=45).hook("promote", 45, 47, source="west", target="east").writes("east", 46, END).is_found("", "it was promoted again")


@story("G5: a primary that is seen alive is not fenced automatically")
def _(lab: Lab) -> None:
    def fenced(passes_until: int = END, writes_until: float = 20) -> Case:
        case = Case().writes("east", 0, writes_until).hook("fence", 20, 21).hook("promote", 21, 22).takes_over(23)
        case.history.passes["east"] = list(map(float, range(passes_until)))
        return case
    fenced().is_found("G5", "the name server sees it")
    fenced().fault("firewall", "east", 10, 30).is_found("G5", "the standby sees it")
    fenced().fault("firewall", "east", 10, 30).fault("stall", "west", 15, 30).is_found("", "nobody sees it")
    fenced().fault("partition", "east", 14, 30).is_found("", "the site is unreachable")
    fenced(passes_until=17).is_found("", "the application fails")
    fenced(writes_until=17).is_found("", "the database has stopped")
    fenced().command("approve to-west", 19, 19.1).is_found("", "an operator approved it")


@story("G6: writes resume in time if status promised it")
def _(lab: Lab) -> None:
    equal(power_loss().promised(19.9).takes_over(35.5).is_found("", "15.5 s, of which 3 s are hooks").promises, 1, "promises")
    power_loss().promised(19.9).takes_over(36.5).is_found("G6", "16.5 s")
    power_loss().promised(19.9).command("reload", 22, 23).takes_over(36.5).is_found("G6", "a reload is no second fault")
    power_loss().promised(19.9).command("approve to-west", 23, 23.1).takes_over(28).is_found("G6", "it needed an approval")
    power_loss().promised(19.9, ready=False).takes_over(39).is_found("", "no promise")
    power_loss().promised(19.9).fault("kill", "", 22, 23).takes_over(39).is_found("", "a second fault")
    power_loss().promised(19.9).fault("kill", "", 37, 38).takes_over(39).is_found("G6", "a second fault after the deadline")
    power_loss().promised(19.9).command("freeze", 22, 22.1).takes_over(39).is_found("", "an operator froze the service")
    power_loss().promised(19.9).fault("block_apply", "west", 10, 38).takes_over(39).is_found("G6", "status has had time to see that the standby does not apply")
    power_loss().promised(19.9).fault("break_apply", "west", 19, 38).takes_over(39).is_found("", "it has not")
    power_loss().promised(19.9).fault("block_archive", "east", 19, 38).takes_over(39).is_found("G6", "the archive is no second fault")
    stalled = power_loss().promised(19.9).takes_over(39)
    stalled.history.stalls.append((30, 34))
    stalled.is_found("", "the machine stalled")
    Case().writes("east", 0, 20).promised(19.9).fault("power", "east", 20, 45).writes("east", 46, END).is_found("G6", "Fairway never fails over")
    Case().writes("east", 0, 20).promised(19.9).fault("power", "east", 20, 25).writes("east", 38, END).is_found("", "the site only rebooted")


@story("G6: fence and promote get at most their stated time")
def _(lab: Lab) -> None:
    def slow(step: str, seconds: float) -> Case:
        case, at = Case(end=90).writes("east", 0, 20).promised(19.9).fault("power", "east", 20, 80), 25.0
        for each in ("prepare", "fence", "promote"):
            case.hook(each, at, at := at + (seconds if each == step else 1))
        return case.takes_over(at + 1, until=90)
    slow("promote", 19).is_found("", "20 s together")
    slow("promote", 40).is_found("G6", "promote stalls")
    slow("fence", 40).is_found("G6", "fence stalls")
    slow("prepare", 40).is_found("", "prepare is the operator's")


def long_outage(until: float = 100) -> Case:
    """From 10 s. With 5 s for the detection, the page is due at 75 s."""
    return Case(end=120).writes("east", 0, 10).fault("crash", "east", 10, until).writes("east", until, 120)


@story("G7: an outage sends a critical page that names the service within 60 s")
def _(lab: Lab) -> None:
    equal([round(delay) for delay in long_outage().paged(74).is_found("", "in time").page_delays], [64], "delays")
    long_outage().is_found("G7", "no page")
    unseen = long_outage()
    unseen.history.unseen = tuple(f.kind for f in unseen.history.faults)
    unseen.is_found("", "the checks cannot show the fault")
    long_outage().paged(76).is_found("G7", "too late")
    long_outage().paged(20, "warning").is_found("G7", "only a warning")
    long_outage().paged(20, service="www").is_found("G7", "it names another service")
    long_outage().command("drain west --reason work", 5, 5.1).is_found("G7", "a drain is no excuse")
    long_outage().fault("stall", "west", 1, 30).paged(5).is_found("", "an earlier page is still open")
    long_outage().fault("stall", "west", 1, 30).paged(5).paged(8, "").is_found("G7", "an earlier page was resolved")
    long_outage().fault("kill", "", 20, 24).paged(80).is_found("", "the daemon was down")
    equal(long_outage(until=18).is_found("", "it ends before a page is due").page_delays, [], "delays")
    equal([awaits_page(long_outage().paged(30).history, now) for now in (120, 200)], [False, False], "waiting after the page")
    unpaged = Case().writes("east", 0, 10).history
    equal([awaits_page(unpaged, now) for now in (11, 20, 76, 80)], [False, True, True, False], "waiting for the page")


@story("G7: a need for approval sends a page with the command, also if the outage has paged")
def _(lab: Lab) -> None:
    long_outage().paged(20).needs_approval(25, 95).paged(40, approve=True).is_found("", "in time")
    long_outage().paged(20).needs_approval(25, 95).is_found("G7", "the first page has no command")
    long_outage().paged(20).needs_approval(25, 95).paged(86, approve=True).is_found("G7", "too late")
    Case(end=120).writes("east", 0, 120).needs_approval(25, math.inf).is_found("G7", "clients do not fail")


@story("a fault opens one incident at the pager, and planned work none")
def _(lab: Lab) -> None:
    long_outage().paged(20, "warning").paged(30).paged(110, "").is_found("", "it gets worse, and is resolved")
    long_outage().paged(20).paged(30, group="two").is_found("PAGES", "two incidents")
    long_outage().paged(20).paged(30, "").paged(40).is_found("PAGES", "it is resolved and opened again")
    long_outage().paged(20).paged(30).paged(40).is_found("PAGES", "three messages")
    long_outage().paged(20).fault("cut", "west", 25, 50).paged(35, group="two").is_found("", "a second fault")
    switchover().takes_over(23).paged(30, "warning").is_found("PAGES", "a switchover")
    switchover().takes_over(23).command("freeze", 21, 21.1).paged(30).is_found("", "a freeze interrupts it")
    switchover().takes_over(23).command("freeze", 45, 45.1).paged(55).is_found("PAGES", "a later freeze")


@story("every page is resolved in the end")
def _(lab: Lab) -> None:
    def on_call() -> Case:
        case = long_outage().paged(20)
        case.history.on_call, case.history.final = True, dict.fromkeys(case.history.sites, frozenset(w.row for w in case.history.writes))
        return case
    on_call().paged(110, "").is_found("", "resolved")
    on_call().is_found("PAGES", "not resolved")
    on_call().stops_replicating("west").is_found("NOTE", "the standby needs repair")


@story("only the firing critical alerts of a message count for G7")
def _(lab: Lab) -> None:
    def alert(status: str, severity: str, summary: str) -> dict[str, object]:
        return {"status": status, "labels": {"severity": severity, "incident": "i"}, "annotations": {"summary": summary}}
    alerts = [alert("resolved", "critical", "shop: fairwayctl approve shop"), alert("firing", "warning", "mail"), alert("firing", "critical", "www, workshop")]
    equal(page_of({"groupKey": "g", "alerts": alerts}, 1), Page(1, "g", "critical", ("www",), False, "i: mail | i: www, workshop", (("", "", 0),) * 2), "the page")
    equal(page_of({"groupKey": "g", "alerts": alerts[:1]}, 1).severity, "", "a resolution")


@story("G9: once everything has healed, traffic is distributed as before")
def _(lab: Lab) -> None:
    def healed() -> Case:
        return Case().writes("east", 0, END).fault("partition", "west", 10, 20)

    def drained() -> Case:
        return healed().command("drain west --reason work", 5, 5.1).ends_with("www", "east", before="east+west")
    healed().ends_with("www", "east+west", before="east+west").ends_with("mail", "east").ends_with("shop", "east").is_found("", "as before")
    healed().ends_with("www", "east", before="east+west").is_found("G9", "a site stays out")
    healed().ends_with("mail", "west").is_found("G9", "no automatic failback")
    for end, expected in ((END - 1, ""), (30, "G9")):
        stalled = healed().ends_with("mail", "west")
        stalled.history.stalls.append((end - 3, end))
        stalled.is_found(expected, f"the machine stalled until {end}")
    healed().ends_with("shop", "west").is_found("G9", "shop has moved without its primary")
    power_loss().takes_over(28).ends_with("shop", "west").is_found("", "the primary has moved")
    healed().fault("partition", "east", 30, math.inf).ends_with("mail", "west").is_found("", "a fault continues")
    healed().fault("power", "west", 30, 40).ends_with("www", "east", before="east+west").is_found("", "a site that flapped stays out")
    healed().fault("power", "west", 30, 40).ends_with("www", "west", before="east+west").is_found("G9", "another site stays out")
    for status, expected in ((1, ""), (113, "G9"), (0, "G9")):
        rejoined = power_loss().takes_over(28).hook("rejoin", 41, 44, status)
        rejoined.ends_with("www", "west", before="east+west").is_found(expected, f"rejoin has exited with {status}")
    drained().is_found("", "a drain continues")
    drained().command("undrain east", 30, 30.1).is_found("", "another drain has ended")
    drained().command("undrain west", 30, 30.1).is_found("G9", "the drain has ended")


@story("SWITCH: on a healthy system a switchover moves the primary")
def _(lab: Lab) -> None:
    def refused(status: int = 1) -> Case:
        return Case().writes("east", 0, END).command("switch shop --to west", 40, 41, status)

    def stalled(case: Case) -> Case:
        case.history.stalls.append((38, 40))
        return case
    equal(switchover().takes_over(23).is_found("", "it moves").switchovers, 1, "switchovers")
    switchover(status=3).takes_over(23).is_found("", "it moves without its command")
    refused().is_found("SWITCH", "it is refused")
    refused(4).is_found("SWITCH", "it never ends")
    refused().command("reload", 40.5, 40.6).is_found("SWITCH", "a reload is no obstacle")
    refused().fault("block_archive", "east", 35, 45).is_found("SWITCH", "nor is the archive")
    refused().fault("stall", "west", 10, 15).is_found("SWITCH", "a fault healed long ago")
    refused().fault("stall", "west", 42, 45).is_found("SWITCH", "a fault follows")
    refused().command("drain west --reason work", 5, 5.1).command("undrain west", 10, 10.1).is_found("SWITCH", "a drain ended long ago")
    stalled(refused()).hook("fence", 40.1, 40.2, 1).hook("unfence", 40.3, 40.4).is_found("SWITCH", "a stall does not explain a failed hook")
    refused().hook("preflight", 40.1, 40.2).command("switch shop --to west", 40.5, 40.6, 1).is_found("SWITCH", "a later request is no obstacle")
    refused().command("switch shop --to west", 39.9, 40.6, 1).is_found("", "two requests arrive at once")
    equal(refused().fault("stall", "west", 30, 35).is_found("", "a fault has just healed").switchovers, 0, "switchovers")
    refused().command("drain west --reason work", 5, 5.1).is_found("", "the target is drained")
    refused().fault("power", "west", 2, 4).fault("power", "west", 8, 10).is_found("", "the target has flapped")
    stalled(refused()).is_found("", "the machine stalled")
    Case().writes("east", 0, END).command("failback shop", 40, 41, 1).is_found("", "the target is the primary")
    switchover().takes_over(23).hook("rejoin", 24, 26).command("failback shop", 45, 46, 1).is_found("SWITCH", "a failback is refused")
    switchover().takes_over(23).hook("rejoin", 24, 40).command("failback shop", 45, 46, 1).is_found("", "the target has just rejoined")


@story("END: at the end clients write, and only one database accepts writes")
def _(lab: Lab) -> None:
    def stuck(*withheld: str) -> Case:
        case = power_loss().takes_over(28, until=50)
        case.history.withheld = list(withheld)
        return case
    stuck().is_found("END", "no write and no offer")
    stuck("approve to-east --accept-unknown").is_found("END", "status asks the operator to accept a risk")
    power_loss().takes_over(28).writes("east", 41, END, "east").is_found("END", "DNS does not name the second primary")
    power_loss().writes("west", 27, END, "west").writes("east", 41, END).is_found("END", "the client has stayed with the replaced primary")


@story("NOTE: a database replicates at the end, unless a fault has kept it from being redirected")
def _(lab: Lab) -> None:
    def rejoin(status: int) -> Case:
        return power_loss().takes_over(28).hook("rejoin", 41, 44, status).stops_replicating("east")

    def third() -> Case:
        return power_loss("east", "west", "north").takes_over(28).stops_replicating("north")
    power_loss().takes_over(28).stops_replicating("east").is_found("NOTE", "rejoin never ran")
    rejoin(1).is_found("NOTE", "rejoin failed after a boot")
    rejoin(0).is_found("NOTE", "rejoin reported success")
    rejoin(1).fault("power", "east", 42, 46).is_found("NOTE", "a rejoin that a fault interrupted was not run again")
    third().is_found("NOTE", "a further standby was not redirected")
    equal(third().fault("power", "north", 25, 35).is_found("", "it was down during the promotion").notes, ["north does not replicate"], "notes")
    third().fault("power", "north", 35, 45).is_found("NOTE", "it was down later")
    Case().writes("east", 0, END).fault("stall", "west", 10, 20).stops_replicating("west").is_found("NOTE", "replication did not resume")
    Case().writes("east", 0, END).command("approve nothing", 10, 10.1, 2).is_found("NOTE", "status offered an invalid command")


@story("NOTE: a product that cannot rewind does not rejoin with errant transactions")
def _(lab: Lab) -> None:
    def errant(case: Case, *rows: int, rewinds: bool = False) -> Case:
        case.takes_over(28).hook("rejoin", 41, 44, 1)
        case.history.rewinds, case.history.final["east"] = rewinds, frozenset(rows)
        return case
    errant(power_loss(), 3, -1).is_found("", "it has a row that the primary lacks")
    errant(power_loss(), 3).is_found("NOTE", "it has none")
    errant(power_loss(), 3, -1, rewinds=True).is_found("NOTE", "the product can rewind")
    errant(switchover(), 3, -1).is_found("NOTE", "after a switchover")


@story("TABLES: a database that replicates has the primary's tables, duplicates counted")
def _(lab: Lab) -> None:
    def rejoined(site: str, change: Callable[[Tables], object]) -> Case:
        case = power_loss().takes_over(28).hook("rejoin", 41, 44)
        case.history.tables[site] = {"orders": Counter((row,) for row in case.history.final["west"])}
        change(case.history.tables[site])
        return case
    rejoined("east", lambda tables: None).is_found("", "they are equal")
    rejoined("east", lambda tables: tables["orders"].pop((3,))).is_found("TABLES", "an old row is missing")
    rejoined("east", lambda tables: tables["orders"].update([(-1,)])).is_found("TABLES", "a divergent row has survived")
    rejoined("east", lambda tables: tables["orders"].update([(3,)])).is_found("TABLES", "a row was applied twice")
    rejoined("east", lambda tables: tables.update(other=Counter())).is_found("TABLES", "it has another table")
    both = rejoined("west", lambda tables: tables["orders"].update([(3,)]))
    both.history.tables["east"] = both.history.tables["west"]
    both.is_found("TABLES", "both have a row twice")
    equal([v.guarantee for v in judge(Case().writes("east", 0, 1).history).violations if v.guarantee == "TABLES"], ["TABLES"], "the primary cannot be read")


@story("the operator finds commands inside sentences")
def _(lab: Lab) -> None:
    status = {"alarms": [{"text": "To go on: fairwayctl approve shop.example.com:e1:west. See fairwayctl status"}], "next": "fairwayctl failback shop\nor wait"}
    equal(list(offers_in(status)), [("approve", "shop.example.com:e1:west"), ("failback", "shop")], "offers")


def fenced_in_interruption(status: int = 0, end: float = END) -> Case:
    return Case(end=end).writes("east", 0, 26).interrupted(20, 26).hook("fence", 24, 28, status)


def switched_off(at: float, boots: float = 55) -> Case:
    """A slow power switch ends the fence."""
    return Case().writes("east", 0, 26).interrupted(20, 26).hook("fence", 24, at).fault("cut_off", "east", at - 0.1, boots)


def approved(case: Case) -> Case:
    return case.command("approve to-west", 50, 50.1).hook("promote", 51, 52).takes_over(53)


@story("RESUME: after an interruption that is the only fault, writes resume without an operator")
def _(lab: Lab) -> None:
    equal(Case().writes("east", 0, END).interrupted(20, 26).is_found("", "nothing happens").interruptions, 1, "judged interruptions")
    fenced_in_interruption().hook("promote", 30, 31).takes_over(32).is_found("", "the failover continues")
    approved(fenced_in_interruption().paged(40)).is_found("G10 RESUME", "it waits for approval")
    fenced_in_interruption().is_found("END RESUME", "it waits forever")
    fenced_in_interruption(end=120).paged(40).hook("unfence", 95, 96).writes("east", 96, 120).is_found("G10 RESUME", "it turns back too late")
    approved(Case().writes("east", 0, 29).interrupted(20, 26).hook("fence", 28, 30)).is_found("G10 RESUME", "writes stop after the links have returned")
    approved(fenced_in_interruption().fault("crash", "west", 27, 40)).is_found("", "a second fault")
    approved(fenced_in_interruption().fault("crash", "west", 1, 3)).is_found("G10 RESUME", "an earlier fault has healed")
    approved(fenced_in_interruption().command("freeze", 25, 25.1).command("unfreeze", 49, 49.1)).is_found("", "a freeze")


@story("RESUME: a failed hook needs a critical page instead")
def _(lab: Lab) -> None:
    cases: dict[str, Callable[[], Case]] = {"two fences fail": lambda: fenced_in_interruption(1).fault("cut_off", "east", 26, 55).hook("fence", 28, 29, 1),
                                            "unfence fails": lambda: fenced_in_interruption().hook("unfence", 38, 39, 1)}
    for what, case in cases.items():
        equal(len(approved(case().paged(45)).is_found("", what).exceptions), 2, "exceptions of RESUME and G10")
        approved(case().paged(45, "warning")).is_found("RESUME", f"{what}, with a warning")
    approved(fenced_in_interruption().hook("preflight", 21, 23, 1).paged(45)).is_found("G10 RESUME", "only preflight fails")
    approved(fenced_in_interruption(1).paged(45)).is_found("G10 RESUME", "the fence fails after it has stopped the primary")
    approved(fenced_in_interruption(1).fault("cut_off", "east", 26, 55).paged(45)).is_found("G10 RESUME", "it fails once after a power-off")
    approved(switched_off(49.5).paged(45)).is_found("G10 RESUME", "the lag after a slow power-off is no excuse")
    switched_off(28, boots=50).paged(45).writes("east", 51, END).is_found("G10 RESUME", "somebody has to switch the primary on")


def stopped(end: float = 200) -> Case:
    """The primary has hung for 10 s, and is fenced from 24 to 26 s. The pager shows that."""
    return Case(end=end).writes("east", 0, 15).fault("hang", "east", 15, 25).hook("fence", 24, 26).paged(30)


def approved_at(case: Case, at: float) -> Case:
    return case.command("approve to-west", at, at + 0.1).hook("promote", at + 1, at + 2).takes_over(at + 3, has_until=at, until=200)


@story("G10: a database that a fence has stopped is replaced or runs again within a minute, plus the time of the hooks")
def _(lab: Lab) -> None:
    def promoted(case: Case, at: float) -> Case:
        return case.hook("promote", at, at + 1).takes_over(at + 2, until=200)
    equal(promoted(stopped(), 85).is_found("", "it is replaced in time").stops, 1, "stops")
    promoted(stopped(), 87).is_found("G10", "it is replaced too late")
    promoted(stopped().hook("fence", 40, 70), 110).is_found("", "a second fence takes 30 s")
    promoted(stopped().hook("fence", 40, 41), 90).is_found("G10", "a second fence does not restart the minute")
    stopped().hook("unfence", 40, 41).writes("east", 42, 200).is_found("", "it runs again")
    stopped().hook("unfence", 40, 41).writes("east", 100, 200).is_found("G10", "unfence has succeeded, but it does not run")
    stopped().hook("unfence", 40, 41).fault("read_only", "east", 30, 100).writes("east", 100, 200).is_found("", "it runs, and has another fault")
    approved_at(stopped().writes("east", 27, 30).fault("cut_off", "east", 30, 110), 100).is_found("G10", "it runs until a late power-off")
    approved_at(stopped().needs_approval(27, 40).paged(35, approve=True), 40).is_found("G10", "a request for approval is no excuse")


@story("G10: it does not matter who has started the switch")
def _(lab: Lab) -> None:
    def fenced(command: str, status: int = 0) -> Case:
        return Case(end=200).writes("east", 0, 25).command(command, 23, 30, 1).hook("fence", 24, 26, status).paged(30)

    def aborted(case: Case, at: float) -> Case:
        return case.hook("unfence", at, at + 1).writes("east", at + 1, 200)
    for command in ("approve to-west --wait", "switch shop --to west", "failover shop --to west"):
        for status in (0, 1):
            equal(aborted(fenced(command, status).fault("stall", "west", 22, 23), 30).is_found("", f"{command} turns back").stops, 1, "stops")
            aborted(fenced(command, status).fault("stall", "west", 22, 23), 100).is_found("G10", f"{command} leaves the primary stopped")
    aborted(fenced("switch shop --to west", 1).fault("crash", "east", 25, 90), 100).is_found("", "the fence fails because the primary has crashed")
    aborted(fenced("switch shop --to west", 1).fault("partition", "east", 25, 90), 100).is_found("", "or has become unreachable")
    lost = fenced("switch shop --to west").fault("power", "east", 27, 90)
    aborted(lost, 100).is_found("G10", "the site is lost after the fence, and the standby has every write")
    lost.fault("cut", "west", 24, 90).is_found("", "it may lack some")


@story("G10: the exceptions come from the world, and are counted")
def _(lab: Lab) -> None:
    cases = {"a hook failed": stopped().hook("promote", 27, 28, 113), "the target was down": stopped().fault("crash", "west", 26, 90),
             "no node could run hooks": stopped().fault("kill", "", 26, 90),
             "the fence could not be undone, and a promotion could lose too much": stopped().fault("stall", "west", 22, 90).fault("power", "east", 27, 110),
             "an operator had set an override": stopped().command("freeze", 25, 25.1).command("unfreeze", 90, 90.1)}
    for exception, case in cases.items():
        equal(approved_at(case, 100).is_found("", exception).exceptions, Counter([f"G10: {exception}"]), "exceptions")
    approved_at(stopped().fault("stall", "west", 22, 90), 100).is_found("G10", "with that lag, a fence that can be undone")
    approved_at(stopped().fault("cut_off", "east", 25, 110), 100).is_found("G10", "a power-off without lag")
    approved_at(stopped().fault("stall", "west", 22, 90).fault("cut_off", "east", 25, 110), 100).is_found("G10", "a power-off with that lag")
    approved_at(stopped().fault("crash", "west", 95, 97), 100).is_found("G10", "the target fails after the minute")


@story("G10: a third site whose database is down excuses only a fence that cannot be undone")
def _(lab: Lab) -> None:
    def beside_north(*faults: tuple[str, str, float, float]) -> Case:
        case = stopped()
        case.history.sites = ("east", "west", "north")
        for fault in faults:
            case.fault(*fault)
        return approved_at(case, 100)
    off, north_down = ("cut_off", "east", 25, 110), ("crash", "north", 20, 90)
    beside_north(off, north_down).is_found("", "north may have a primary")
    beside_north(off).is_found("G10", "north is a standby")
    beside_north(north_down).is_found("G10", "the fence can be undone")


@story("the operator keeps away from a fence until G10 can be judged")
def _(lab: Lab) -> None:
    def unattended(case: Case) -> list[int]:
        return [at for at in (20, 25, 50, 85, 87) if is_unattended(case.history, at)]
    equal(unattended(stopped()), [25, 50, 85], "nothing follows")
    equal(unattended(stopped().writes("east", 40, 200)), [25], "it runs again")
    equal(unattended(stopped().hook("promote", 27, 28, 113)), [25], "a hook has failed")


@story("the operator runs one of the alternatives that status offers, and does not shorten failover.after")
def _(lab: Lab) -> None:
    approve, abort, start = ("approve", "to-west"), ("switch", "shop", "--abort"), ("failover", "shop", "--to", "west")
    history = stopped().fault("cut_off", "east", 25, 50).history
    equal(choose(history, {approve, abort}, 60), {approve}, "both are offered")
    equal([choose(history, {abort}, at) for at in (40, 60)], [set(), {abort}], "the machine is switched on first")
    equal(choose(history, {start}, 20), {start}, "without a wait")
    history.failover_after = 30
    equal(choose(history, {start}, 20), set(), "during the wait")


@story("an automatic failover that turns back is no promotion, and must lose nothing")
def _(lab: Lab) -> None:
    def turned_back() -> Case:
        return fenced_in_interruption().hook("unfence", 38, 39).writes("east", 39, END)
    equal(turned_back().is_found("", "it turns back").promotions, [], "promotions")
    lossy = turned_back()
    lossy.history.final["east"] = frozenset(w.row for w in lossy.history.writes if not 25 < w.sent < 26)
    lossy.is_found("G2", "the last writes before the fence are gone")
    turned_back().hook("promote", 30, 31).takes_over(32).is_found("END G3 G4", "it turns back after the promotion")


@story("the operator keeps away from an interruption until RESUME can be judged")
def _(lab: Lab) -> None:
    def unattended(case: Case) -> list[int]:
        return [at for at in (25, 35, 55, 100) if is_unattended(case.history, at)]
    equal(unattended(fenced_in_interruption().paged(45)), [25, 35, 55], "nobody writes")
    equal(unattended(fenced_in_interruption().writes("east", 30, END)), [25, 35], "writes have resumed")
    equal(unattended(fenced_in_interruption().hook("promote", 29, 30, 1).paged(45)), [25, 35], "a failed hook has paged")
    equal(unattended(fenced_in_interruption().fault("crash", "west", 27, 40)), [25], "a second fault")


@story("seeds draw interruptions of 5 to 30 s")
def _(lab: Lab) -> None:
    lengths = [e.lasts + e.pause for store in STORES for seed in range(1, 301) for e in draw(store, seed).events if e.kind in INTERRUPTIONS]
    equal((round(min(lengths)), math.ceil(max(lengths))), (5, 30), "the shortest and the longest")


@story("seeds draw two to four events, and every kind of event")
def _(lab: Lab) -> None:
    for store in STORES:
        schedules = [draw(store, seed, states=False) for seed in range(1, 101)]
        equal({len(s.events) for s in schedules}, {2, 3, 4}, "numbers of events")
        equal({e.kind for s in schedules for e in s.events}, {*FAULTS, *ROUTINE}, "kinds")


@story("100 seeds draw every state of the databases, and a state changes no other event")
def _(lab: Lab) -> None:
    schedules = [(draw(store, seed), draw(store, seed, states=False)) for store in STORES for seed in range(1, 101)]
    equal({e.kind for s, _ in schedules for e in s.events} - {*FAULTS, *ROUTINE}, {*DATA_FAULTS, *INTERRUPTIONS, "restore", "uplink"}, "kinds")
    equal([name for name in ("reader", "logical_slot", "archive", "small_disk") if not any(getattr(s.setup, name) for s, _ in schedules)], [], "missing setups")
    equal([s.name for s, plain in schedules if {(e.kind, e.role, e.lasts) for e in plain.events} - {(e.kind, e.role, e.lasts) for e in s.events}], [], "changed seeds")


@story("100 seeds draw every order in which the links of an isolated standby site return")
def _(lab: Lab) -> None:
    orders = {e.links for store in STORES for seed in range(1, 101) for e in draw(store, seed).events if e.kind == "uplink"}
    equal(orders, set(itertools.permutations(LINKS)), "orders")


tell()
