#!/usr/bin/env python3
"""The judge's rules for a pair on hand-made histories: for each rule, what violates it and what does not."""

import dataclasses
import pathlib
import sys

sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])
from chaos.anchors import HOOK_STEPS  # noqa: E402
from chaos.case import END, Case  # noqa: E402
from chaos.history import Fault, Page, Sample  # noqa: E402
from chaos.judge import judge  # noqa: E402
from chaos.page_rules import find_emergencies, pages_are_few, single_faults_page_once  # noqa: E402
from chaos.pair_schedule import draw_pair  # noqa: E402
from chaos.pair_waivers import is_needed  # noqa: E402
from chaos.schedule import INTERRUPTIONS, PAIR_LINKS  # noqa: E402
from lab import Lab, check, equal, story, tell  # noqa: E402

NODES = {"ns1": "east", "ns2": "west"}


class PairCase(Case):
    """At first both nodes answer with east."""

    def __init__(self) -> None:
        super().__init__()
        self.history.machines = dict(NODES)
        self.history.samples = [Sample(node, "shop", "east", half / 2, half / 2 + 0.01) for half in range(2 * END) for node in NODES]

    def answers(self, node: str, site: str, start: float, end: float = END) -> "PairCase":
        """An empty site is SERVFAIL."""
        self.history.samples = [dataclasses.replace(s, site=site) if s.node == node and start <= s.asked < end else s for s in self.history.samples]
        return self

    def down(self, node: str, start: float, end: float, kind: str = "node_power") -> "PairCase":
        self.history.faults.append(Fault(kind, "", start, end, node))
        self.history.samples = [s for s in self.history.samples if s.node != node or not start <= s.asked < end]
        return self

    def loses(self, node: str, start: float, end: float) -> "PairCase":
        """Its whole site."""
        return self.fault("power", NODES[node], start, end).down(node, start, end)

    def split(self, start: float, end: float) -> "PairCase":
        self.history.faults += [Fault("isolate", "", start, end, node) for node in NODES]
        return self.fault("partition", "east", start, end).fault("stall", "west", start, end)

    def fails_over(self, node: str = "ns2") -> "PairCase":
        """To west, whose promotion ends at 17 s."""
        self.hook("fence", 14, 16).hook("promote", 16, 17).takes_over(18).answers("ns1", "west", 17).answers("ns2", "west", 17)
        for run in self.history.hooks:
            run.node = node
        return self


def healthy() -> PairCase:
    return PairCase().writes("east", 0, END)


def failing() -> PairCase:
    """East writes until 10 s."""
    return PairCase().writes("east", 0, 10)


@story("G3: a hook runs on the node in its target datacenter, and needs no token")
def _(lab: Lab) -> None:
    def waived(at: float, status: int = 0) -> PairCase:
        case = failing().fault("power", "east", 10, END).down("ns2", 1, END).fails_over("ns1").command("approve to-west --without-cluster", at, at + 0.1, status)
        case.history.commands[-1].node = "ns1"
        return case
    failing().fault("power", "east", 10, END).fails_over().is_found("", "on ns2")
    failing().fault("power", "east", 10, END).fails_over("ns1").is_found("G3", "on ns1")
    waived(13).is_found("", "on ns1 with --without-cluster")
    waived(13, 1).is_found("G3", "that was refused")
    waived(15).is_found("G3", "that came after the fence had begun")


@story("G4: it holds for a node that is cut off, and from the first answer of a node")
def _(lab: Lab) -> None:
    def split() -> PairCase:
        return failing().split(10, 50).fails_over()

    def booted() -> PairCase:
        return failing().loses("ns1", 10, 18).fails_over()
    split().answers("ns1", "east", 17, 22).answers("ns1", "", 22, 50).is_found("", "it abstains once it has seen the fence")
    split().answers("ns1", "east", 17, 30).is_found("G4", "it keeps its answer")
    split().answers("ns1", "", 17, 50).answers("ns1", "east", 40, 40.5).is_found("G4", "it names the old primary when that boots")
    booted().answers("ns1", "", 18, 20).is_found("", "it starts with SERVFAIL")
    booted().answers("ns1", "east", 18, 18.5).is_found("G4", "it starts with its old answer, right after the promotion")

    def restarted(start: float, kind: str = "kill") -> PairCase:
        return split().answers("ns1", "east", 17, 22).answers("ns1", "", 22, 50).down("ns1", start, 18, kind)
    restarted(17).is_found("", "its process restarts quickly, and keeps its answer as long as one that has run all along")
    restarted(17).answers("ns1", "east", 22, 30).is_found("G4", "it keeps that answer for longer")
    restarted(17).answers("ns1", "", 16, 17).is_found("G4", "it had abstained before the restart")
    restarted(14).is_found("G4", "the restart takes 4 s")
    restarted(17, "node_power").is_found("G4", "its machine restarts")
    stray = failing().fault("power", "east", 10, 20).fault("cut_off", "east", 15, 20).fails_over()
    stray.writes("east", 30, 31, "east").is_found("", "the old primary boots, and its local writer writes")
    stray.writes("east", 30, 31).is_found("G4", "the client writes there too")


@story("G5: a live primary may be fenced only by a node that reaches neither its peer nor the application")
def _(lab: Lab) -> None:
    def violates(*faults: Fault) -> bool:
        case = PairCase().writes("east", 0, 14).fails_over()
        case.history.passes["east"] = list(map(float, range(END)))
        case.history.faults += faults
        return any(v.guarantee == "G5" for v in judge(case.history).violations)
    apart, hidden = Fault("isolate", "", 5, 30, "ns2"), Fault("public", "east", 5, 30)
    equal([violates(), violates(apart), violates(hidden), violates(apart, hidden)], [True, True, True, False], "violations of G5")


@story("SERVFAIL: a single fault does not silence every living node")
def _(lab: Lab) -> None:
    def west_lost() -> PairCase:
        return healthy().loses("ns2", 10, 50)
    west_lost().answers("ns1", "", 20, 25).is_found("", "for a moment")
    west_lost().answers("ns1", "", 20, 40).is_found("SERVFAIL", "the other site is lost")
    west_lost().down("ns2", 9, 50, "stop").answers("ns1", "", 12, 40).is_found("SERVFAIL", "it has shut down")
    healthy().split(10, 50).answers("ns1", "", 20, 40).is_found("", "the other node answers")
    healthy().split(10, 50).answers("ns1", "", 20, 40).answers("ns2", "", 20, 40).is_found("SERVFAIL", "both abstain in a partition")


@story("SERVFAIL: after a second fault it ends with the faults, and a survivor answers")
def _(lab: Lab) -> None:
    def rebooted(returns: float) -> PairCase:
        return healthy().loses("ns2", 10, returns).down("ns1", 20, 25)
    rebooted(50).answers("ns1", "", 25, 50).is_found("", "until the peer returns")
    relayed = healthy().loses("ns1", 10, 20).down("ns2", 21, 40).answers("ns1", "", 20, 40)
    relayed.is_found("", "it has started without its peer, and answers when that returns")
    rebooted(30).answers("ns1", "", 25, 45).answers("ns2", "", 30, 45).is_found("G8 SERVFAIL", "for longer")
    rebooted(50).down("ns2", 9, 50, "stop").answers("ns1", "", 25, 50).is_found("SERVFAIL", "the peer had stopped in order")
    failing().loses("ns1", 10, END).fails_over().down("ns2", 25, 30).answers("ns2", "", 30, 50).is_found("SERVFAIL", "it had promoted its standby")
    healthy().loses("ns2", 10, END).down("ns1", 50, 55).ends_with("shop", "").is_found("G9 SERVFAIL", "at the end")


@story("G7: its time does not run while both nodes are down")
def _(lab: Lab) -> None:
    def deadline(case: PairCase) -> float:
        return find_emergencies(case.history, END)[0].deadline
    usual = deadline(failing())
    equal(deadline(failing().down("ns1", 10, 50)), usual, "with one node")
    equal(round(deadline(failing().down("ns1", 10, 50).down("ns2", 20, 40)) - usual), 25, "the pause without any node, and a detection")


@story("PAGES: a fault has one incident, unless it separates the nodes")
def _(lab: Lab) -> None:
    def too_many(case: PairCase, incidents: int) -> tuple[bool, bool]:
        case.history.pages += [Page(20 + n, f"group-{n}", "warning", revisions=(("prod", str(n), 1),)) for n in range(incidents)]
        return any(pages_are_few(case.history)), any(single_faults_page_once(case.history))

    def private_link() -> PairCase:
        return healthy().fault("private", "east", 10, 50).fault("private", "west", 10, 50).fault("stall", "west", 10, 50)
    equal(too_many(healthy().loses("ns2", 10, 50), 1), (False, False), "a site")
    equal(too_many(healthy().loses("ns2", 10, 50), 2), (True, True), "a site and its node")
    equal(too_many(healthy().loses("ns1", 10, 50).fault("cut_off", "east", 15, 20), 2), (False, True), "a site and its fence")
    equal(too_many(private_link(), 2), (True, True), "the private link")
    equal(too_many(healthy().split(10, 50), 2), (False, False), "each side of a partition")
    equal(too_many(healthy().split(10, 50), 3), (True, False), "a third incident")


@story("the operator accepts a risk only where the manual says so")
def _(lab: Lab) -> None:
    def runs(case: PairCase, line: str, at: float = 40) -> bool:
        return is_needed(case.history, tuple(line.split()), at)
    claim, approval = "failover shop --to east --accept-claim", "approve to-west --without-cluster"
    check(runs(healthy().loses("ns2", 10, END), claim), "the other site stays down")
    check(not runs(healthy().loses("ns2", 35, END), claim), "it may return soon")
    check(not runs(healthy().split(10, END), claim), "it runs")
    check(not runs(healthy().down("ns2", 9, END, "stop").loses("ns2", 10, END), claim), "the node is a survivor")
    check(not runs(failing().loses("ns1", 10, 30).fails_over().loses("ns2", 20, END), claim), "west has been promoted")
    check(runs(failing().down("ns2", 5, END), approval), "the standby's node is down")
    check(not runs(failing().split(5, END), approval), "it is only unreachable")
    check(not runs(failing().down("ns2", 5, END), approval + " --accept-two-primaries"), "a further risk")


@story("an automatic failover may turn back, on the standby's node, and must not begin again without a new fault")
def _(lab: Lab) -> None:
    def turned_back(node: str, *fences: float) -> PairCase:
        case = PairCase().writes("east", 0, 26).split(20, 26).interrupted(20, 26).writes("east", 39, END)
        for start in fences:
            case.hook("fence", start, start + 3).hook("unfence", start + 13, start + 14)
        for run in case.history.hooks:
            run.node = node if run.step == "unfence" else "ns2"
        return case
    equal(turned_back("ns2", 24).is_found("", "it turns back").interruptions, 1, "judged interruptions")
    turned_back("ns1", 24).is_found("G3", "on the other node")
    turned_back("ns2", 24, 42).is_found("G8", "it begins again")


@story("100 seeds draw each link alone or with others, both first primaries, and a node fault during each hook")
def _(lab: Lab) -> None:
    schedules = [draw_pair("postgresql", seed) for seed in range(1, 101)]
    events = [event for schedule in schedules for event in schedule.events]
    lost = {frozenset(e.links) for e in events if e.kind == "links"}
    equal(set().union(*lost), set(PAIR_LINKS), "links")
    check({frozenset(links.split()) for links in ("public", "private", "switch", "public private", "public private switch")} <= lost, "combinations of links")
    check(set(INTERRUPTIONS) <= {e.kind for e in events}, "interruptions")
    equal({s.setup.sites[0] for s in schedules}, {"east", "west"}, "first primaries")
    equal({(e.role, bool(e.links)) for e in events if e.kind == "site_loss"}, {(role, late) for role in ("primary", "standby") for late in (False, True)}, "losses")
    equal({e.anchor for e in events if e.node == "hook"}, set(HOOK_STEPS), "hooks")


tell()
