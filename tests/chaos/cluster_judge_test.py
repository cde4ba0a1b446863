#!/usr/bin/env python3
"""The judge's rules for a cluster on hand-made histories: for each rule, what violates it and what does not."""

import dataclasses
import pathlib
import sys

sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])
from chaos.anchors import HOOK_STEPS  # noqa: E402
from chaos.case import END, Case  # noqa: E402
from chaos.cluster_schedule import NODES, ROLLOUTS, draw_cluster  # noqa: E402
from chaos.history import DEFAULT, SERVICES, Answer, Fault, Page, Sample  # noqa: E402
from chaos.page_rules import pages_are_few, single_faults_page_once  # noqa: E402
from chaos.schedule import CLUSTER_FAULTS, CLUSTER_LINKS, FAULTS, INTERRUPTIONS  # noqa: E402
from chaos.scripted_operator import offers_in  # noqa: E402
from lab import Lab, check, equal, story, tell  # noqa: E402


class ClusterCase(Case):
    """ns1 is in east, ns2 in west and ns3 in cloud. At first all of them answer every service with east."""

    def __init__(self) -> None:
        super().__init__()
        self.history.machines = {"ns1": "east", "ns2": "west", "ns3": "cloud", "etcd1": "cloud"}
        self.history.samples = [Sample(node, service, "east", half / 2, half / 2 + 0.01) for half in range(2 * END) for node in NODES for service in SERVICES]

    def answers(self, service: str, site: str, start: float, end: float = END, nodes: tuple[str, ...] = NODES) -> "ClusterCase":
        self.history.samples = [dataclasses.replace(s, site=site) if s.service == service and s.node in nodes and start <= s.asked < end else s
                                for s in self.history.samples]
        return self

    def runs(self, node: str, step: str, start: float, end: float, status: int | None = 0, source: str = "east", token: int | None = 0) -> "ClusterCase":
        """By default it has the next token."""
        run = self.hook(step, start, end, status, source, "west" if source == "east" else "east").history.hooks[-1]
        run.node, run.token = node, len(self.history.hooks) if token == 0 else token
        return self

    def suffers(self, machine: str, kind: str, start: float, end: float, site: str = "") -> "ClusterCase":
        self.history.faults.append(Fault(kind, site, start, end, machine))
        return self

    def given(self, node: str, line: str, at: float, status: int = 0, lasts: float = 0.1) -> "ClusterCase":
        self.command(line, at, at + lasts, status).history.commands[-1].node = node
        return self


def healthy() -> ClusterCase:
    return ClusterCase().writes("east", 0, END)


def switched(until: float = END) -> ClusterCase:
    """To west, at 10 s."""
    case = ClusterCase().writes("east", 0, 11).given("ns1", "switch shop --to west", 10, lasts=4)
    return case.runs("ns2", "fence", 10.5, 11.5).runs("ns2", "promote", 12, 13).takes_over(13, until=until).answers("shop", "west", 13)


def site_lost(resumes: float = 28, node: str = "ns2") -> ClusterCase:
    """East, with its node, at 20 s. Status has promised a failover."""
    case = ClusterCase().writes("east", 0, 20).promised(19.9).fault("power", "east", 20, 45).suffers("ns1", "node_power", 20, 45)
    return case.runs(node, "fence", 24, 26).runs(node, "promote", 26, 27).takes_over(resumes).answers("shop", "west", 27)


@story("G3: two nodes never run hooks at once, and tokens grow")
def _(lab: Lab) -> None:
    switched().runs("ns3", "rejoin", 13, 15).is_found("", "one after the other")
    switched().runs("ns3", "rejoin", 12.9, 15).is_found("G3", "on two nodes at once")
    switched().runs("ns3", "rejoin", 14, 15, token=2).is_found("G3", "a token is used twice")
    switched().runs("ns3", "rejoin", 14, 15, token=1).is_found("G3", "a restored etcd counts from the start")
    switched().runs("ns3", "rejoin", 14, 15, token=None).is_found("G3", "a hook has no token")
    switched().runs("ns3", "preflight", 12, 15, token=None).is_found("", "preflight needs none")


@story("G4: no node sends clients to a replaced primary")
def _(lab: Lab) -> None:
    def east(start: float, end: float, node: str = "ns3") -> ClusterCase:
        return site_lost().answers("shop", "east", start, end, (node,))
    east(27, 30).is_found("", "a node moves 3 s after the others")
    east(27, 35).is_found("G4", "8 s after the others")
    east(29, 29.5).is_found("G4", "a node moves back for a moment")
    east(45, 45.5, "ns1").is_found("G4", "a node returns with its old answer")
    east(27, 35).suffers("ns3", "isolate", 22, 34).is_found("", "it does not reach the other nodes")
    east(27, 40).given("ns3", "freeze", 26.9).given("ns2", "unfreeze", 39).is_found("", "a freeze has met the move")


@story("G4: the client's writes count, also through a node that its peers do not reach")
def _(lab: Lab) -> None:
    def misled(node: str) -> ClusterCase:
        """East was switched off and replaced, and boots at 40 s."""
        case = ClusterCase().writes("east", 0, 20).fault("partition", "east", 20, 50).fault("cut_off", "east", 25, 40)
        case.runs("ns2", "fence", 24, 26).runs("ns2", "promote", 26, 27).takes_over(28).answers("shop", "west", 27).writes("east", 45, 45.1)
        case.history.answers = [*(a for a in case.history.answers if a.at != 45), Answer(45, ("east",), node)]
        return case
    misled("ns1").is_found("G4", "the node beside the old primary")
    misled("ns3").suffers("ns3", "isolate", 20, 50).is_found("G4", "another node, which reaches etcd")
    alone = misled("ns3").suffers("ns3", "isolate", 20, 50).suffers("ns3", "etcd_cut", 20, 50).is_found("", "it reaches no peer and no etcd")
    equal(list(alone.exceptions), ["G4: a node outside the old primary's site reached no peer and no etcd"], "exceptions")


@story("G10: the time does not run during the takeover of a lock, and some node must be able to run hooks")
def _(lab: Lab) -> None:
    def fenced(promotes: float, status: int | None = 0) -> ClusterCase:
        case = ClusterCase().writes("east", 0, 20).fault("crash", "east", 20, 25).runs("ns2", "fence", 24, 26, status).paged(30)
        case.history.end = 300
        return case.runs("ns3", "promote", promotes, promotes + 1).takes_over(promotes + 2, has_until=promotes, until=300)
    fenced(100).is_found("G10", "nothing happens for 74 s")
    fenced(100, None).suffers("ns2", "node_power", 26, 290).is_found("", "the node of the fence is lost")
    fenced(230, None).suffers("ns2", "node_power", 26, 290).is_found("G10", "no node takes over")
    fenced(100).suffers("ns1", "node_power", 30, 90).is_found("G10", "another node is lost")
    fenced(100).suffers("ns1", "node_power", 30, 90).suffers("ns2", "stop", 30, 90).is_found("", "no node has a majority")
    fenced(100).suffers("etcd1", "etcd_power", 30, 90).is_found("", "etcd is down")
    interrupted = fenced(230, None).suffers("ns2", "node_power", 26, 290).fault("cut_off", "east", 25, 290)
    interrupted.is_found("G10", "a power-off by a fence that is interrupted")
    interrupted.fault("stall", "west", 22, 290).is_found("", "the fence must run again, for which the lag is too high")


@story("WORDING: no page says that clients are failing while they are served and only probes of the database time out")
def _(lab: Lab) -> None:
    def paged(case: ClusterCase, summary: str = "Clients of shop.gtm.example.com are failing.") -> ClusterCase:
        case.history.pages.append(Page(40, "one", "critical", ("shop",), summary=summary))
        return case.fault("firewall", "east", 20, 50)
    paged(healthy()).is_found("WORDING", "they are served")
    paged(healthy(), "The application of shop passes, and only the probes of its database time out.").is_found("", "the page says so")
    paged(ClusterCase().writes("east", 0, 25).writes("east", 35, END)).is_found("", "they were not served")
    paged(healthy().suffers("ns3", "blind", 20, 50, "east")).is_found("", "the application times out too")


@story("a node without a majority may abstain if it has no etcd, and only warns while the database times out")
def _(lab: Lab) -> None:
    def alone(case: ClusterCase) -> ClusterCase:
        return case.suffers("ns2", "node_power", 10, 150).suffers("ns3", "node_power", 10, 150)

    def hung() -> ClusterCase:
        case = ClusterCase().writes("east", 0, 20).fault("hang", "east", 20, 140).paged(35, "warning").writes("east", 140, 200)
        case.history.end = 200
        return case
    alone(healthy()).answers("shop", "", 30, 40, ("ns1",)).is_found("G8", "it reaches etcd")
    alone(healthy()).answers("shop", "", 30, 40, ("ns1",)).suffers("ns1", "etcd_cut", 10, 50).is_found("", "it does not")
    hung().is_found("G7", "a warning from a majority")
    alone(hung()).is_found("", "a warning from the last node")


@story("G5: one node that does not reach the primary's site is no reason to fence")
def _(lab: Lab) -> None:
    def fenced() -> ClusterCase:
        case = ClusterCase().writes("east", 0, 20).runs("ns2", "fence", 20, 21).runs("ns2", "promote", 21, 22).takes_over(23).answers("shop", "west", 22)
        case.history.passes["east"] = list(map(float, range(END)))
        return case.fault("stall", "west", 10, 30)  # so the standby sees nothing
    fenced().suffers("ns2", "blind", 10, 30, "east").is_found("G5", "two nodes see it")
    fenced().fault("firewall", "east", 10, 30).is_found("G5", "the node beside it sees it")
    fenced().fault("firewall", "east", 10, 30).suffers("ns1", "node_power", 12, 30).is_found("", "that node is down")


@story("G6: the promise holds although the site takes its node with it, and allows for faults of the cluster")
def _(lab: Lab) -> None:
    equal(site_lost().is_found("", "in time").promises, 1, "promises")
    site_lost(40).is_found("G6", "too late")
    for after, found in ((5, ""), (3, "G6")):
        waiting = site_lost(40)
        waiting.history.failover_after = after
        waiting.is_found(found, f"with a failover.after of {after} s")
    site_lost(40).suffers("ns1", "stop", 19.95, 45).is_found("G6", "its node has stopped in order")
    site_lost(40).suffers("ns3", "node_power", 10, 50).is_found("G6", "another node has been down for 10 s")
    site_lost(40, "ns3").suffers("ns2", "etcd_cut", 10, 50).is_found("G6", "a node has not reached etcd for 10 s")
    site_lost(40).suffers("etcd1", "etcd_restore", 14, 15).is_found("G6", "etcd has been restored")
    site_lost(40).given("ns2", "freeze mail", 21).is_found("G6", "another service is frozen")
    site_lost(40).suffers("ns3", "node_power", 18, 50).is_found("", "status cannot know yet that another node is down")
    site_lost(40).suffers("ns3", "stop", 22, 23).is_found("", "a second fault")


@story("G8: no hook begins a switch without a cause")
def _(lab: Lab) -> None:
    def back() -> ClusterCase:
        case = switched(until=31).runs("ns2", "rejoin", 14, 15).given("ns1", "switch shop --to east", 30, lasts=4)
        return case.runs("ns1", "fence", 30.5, 31.5, source="west").runs("ns1", "promote", 32, 33, source="west").writes("east", 33, END).answers("shop", "east", 33)
    back().is_found("", "there and back")
    back().runs("ns2", "prepare", 45, 46).is_found("G8", "the first switch is replayed")
    back().given("ns2", "approve to-west", 44).runs("ns2", "prepare", 45, 46).is_found("G8", "status has offered the replay")
    back().runs("ns2", "rejoin", 45, 46).is_found("G8", "the primary is to rejoin")
    back().fault("crash", "east", 40, 41).runs("ns2", "prepare", 45, 46).is_found("", "the primary has failed since")
    healthy().suffers("ns3", "node_wipe", 10, 12).runs("ns3", "prepare", 13, 14).is_found("G8", "a node was replaced")
    healthy().given("ns1", "drain www east", 10, 1).runs("ns3", "prepare", 10.5, 11).is_found("G8", "another service was drained")
    healthy().given("ns1", "switch shop --to west", 10, 3).suffers("ns1", "kill", 10.1, 12).runs("ns2", "prepare", 25, 26).is_found("", "the command has lost its node")
    healthy().given("ns1", "switch shop --to west", 10, 1).runs("ns2", "prepare", 25, 26).is_found("G8 SWITCH", "the command has reported that nothing moves")
    healthy().runs("ns2", "unfence", 25, 26).is_found("G8", "unfence without a fence")
    healthy().runs("ns2", "rejoin", 25, 26, source="west").is_found("G8", "rejoin without a promotion")


@story("G8: a hook that has succeeded runs again only if its node could not tell the others")
def _(lab: Lab) -> None:
    switched().runs("ns3", "promote", 40, 41).is_found("G8", "promote")
    switched().suffers("ns2", "node_power", 13, 50).runs("ns3", "promote", 40, 41).is_found("", "its node lost its power")
    switched().runs("ns2", "rejoin", 14, 15).suffers("ns2", "node_wipe", 30, 31).runs("ns2", "rejoin", 40, 41).is_found("G8", "rejoin")
    switched().runs("ns2", "rejoin", 14, 15, 113).runs("ns2", "rejoin", 40, 41).is_found("", "rejoin had refused")


@story("G8: no answer changes without a cause")
def _(lab: Lab) -> None:
    check(healthy().is_found("", "nothing happens").calm >= END, "the whole history is calm")
    healthy().suffers("ns3", "node_wipe", 10, 12).answers("www", "west", 12, 12.5, ("ns3",)).is_found("G8", "a replaced node answers otherwise for a moment")
    healthy().answers("shop", "", 12, 12.5, ("ns2",)).is_found("G8", "a response has no address")
    healthy().answers("mail", "west", 30).is_found("G8", "all nodes move")
    healthy().fault("partition", "east", 25, 28).answers("mail", "west", 30).is_found("", "after a fault")
    healthy().fault("partition", "east", 10, 18).answers("mail", "west", 14, 29).is_found("", "it returns after the fault")
    for returns, found in ((50, ""), (56, "G8")):
        held = healthy().fault("partition", "east", 10, 18).answers("mail", "west", 14, returns)
        held.history.timing = DEFAULT
        held.is_found(found, f"with a hold_down of 30 s, it returns after {returns - 18} s")
    healthy().fault("partition", "east", 10, 18).answers("mail", "west", 14).answers("mail", "east", 50, 51, ("ns1",)).is_found("G8", "a node returns much later")
    healthy().fault("partition", "west", 10, 18).answers("www", "east+west", 29).is_found("", "a site returns into rotation")
    healthy().fault("partition", "west", 10, 18).answers("www", "west", 29).is_found("G8", "another one leaves it")
    healthy().given("ns1", "drain www west", 28).answers("mail", "west", 30).is_found("G8", "another service was drained")
    dropped = healthy()
    dropped.history.dropped.append((30, "ns1 lost queries"))
    dropped.is_found("G8", "an upgrade loses queries")


@story("G8: a drain holds on every node")
def _(lab: Lab) -> None:
    def drained(status: int = 0) -> ClusterCase:
        """A fault of the standby keeps the history from being calm, so that only this rule applies."""
        return healthy().fault("stall", "west", 0, END).given("ns1", "drain www east", 10, status).answers("www", "west", 11)

    def forgotten(status: int = 0) -> ClusterCase:
        return drained(status).answers("www", "east+west", 30, 30.5, ("ns3",))
    equal(drained().is_found("", "it holds").overrides, 1, "overrides")
    drained().answers("www", "east", 10, 15, ("ns2",)).is_found("G8", "it reaches a node after 5 s")
    forgotten().suffers("ns3", "node_wipe", 25, 30).is_found("G8", "a replaced node does not know it")
    forgotten().given("ns2", "freeze mail", 10.5).is_found("G8", "a freeze of another service does not contradict it")
    forgotten().given("ns2", "undrain www east", 29).is_found("", "it was ended")
    healthy().given("ns1", "drain mail east", 10).is_found("", "the drain of another service leaves www in east")
    forgotten(status=1).is_found("", "it was refused")
    forgotten().suffers("ns1", "node_wipe", 10.2, 20).is_found("", "its node was lost at once")
    forgotten().suffers("ns3", "isolate", 5, 31).is_found("", "a node cannot know of it")


@story("G8: a freeze holds on every node")
def _(lab: Lab) -> None:
    def frozen(scope: str = "mail") -> ClusterCase:
        return site_lost().given("ns3", f"freeze {scope}", 5).answers("www", "west", 24)
    equal(frozen().is_found("", "it holds through the loss of the site").overrides, 1, "overrides")
    frozen().answers("mail", "west", 45, 46, ("ns1",)).is_found("G8", "a node starts with another answer")
    frozen().given("ns2", "unfreeze mail", 40).answers("mail", "west", 41).is_found("", "it was ended")
    frozen("shop").is_found("G8", "a frozen service fails over")


@story("SWITCH: routine work does not keep a switchover from moving the primary")
def _(lab: Lab) -> None:
    def refused(step: str) -> ClusterCase:
        case = healthy().given("ns1", "switch shop --to west", 30, 1)
        case.history.work.append((29, step))
        return case
    equal(switched().is_found("", "it moves").switchovers, 1, "switchovers")
    refused("change_check reaches ns2").is_found("SWITCH", "a check is being changed")
    refused("change_check reaches ns2").given("ns2", "freeze mail", 20).is_found("SWITCH", "another service is frozen")
    refused("change_check reaches ns2").suffers("ns2", "etcd_cut", 25, 35).is_found("", "a node does not reach etcd")
    refused("rename reaches ns2").is_found("", "the nodes have different names for a datacenter")


@story("NOTE: a rejoin that was lost with its node runs again")
def _(lab: Lab) -> None:
    def lost() -> ClusterCase:
        return switched().runs("ns2", "rejoin", 14, 15, None).suffers("ns2", "node_power", 15, 20)
    lost().runs("ns3", "rejoin", 40, 41).is_found("", "on another node")
    lost().stops_replicating("east").is_found("NOTE", "it does not")


@story("PAGES: a node that is listed before it runs may cause one page, and other planned work none")
def _(lab: Lab) -> None:
    def paged(step: str) -> ClusterCase:
        case = healthy().paged(20).paged(25, "")
        case.history.work += [(10, step), (11, step)]
        return case
    paged("add_node reaches ns1").is_found("", "one page")
    paged("add_node reaches ns1").paged(21, group="two").paged(25, "", "two").is_found("PAGES", "two pages")
    paged("upgrade reaches ns1").is_found("PAGES", "an upgrade")


@story("PAGES: only after the page of a node that was cut off do repeats not count")
def _(lab: Lab) -> None:
    def too_many(end: float, *alerts: tuple[str, int]) -> bool:
        history = healthy().fault("partition", "west", 10, end).history
        history.pages += [Page(20 + n, "site-west", "critical", revisions=((sender, "uid", revision),)) for n, (sender, revision) in enumerate(alerts)]
        return any(pages_are_few(history))
    first, own = ("prod", 1), ("ns2", 1)
    check(not too_many(50, first, own, first, own), "repeats after the node's own page")
    check(too_many(50, first, first, first), "repeats without one")
    check(too_many(20, first, own, first), "the partition was too short for one")
    check(too_many(50, first, own, ("prod", 2)), "a new revision")


@story("PAGES: a single fault has one incident, and pages again only with a new revision or from a node that was cut off")
def _(lab: Lab) -> None:
    def repeats(kind: str, end: float, *messages: tuple[tuple[str, str, int], ...]) -> bool:
        history = healthy().fault(kind, "west", 10, end).history
        history.pages += [Page(20 + 10 * n, "site-west", "warning" if firing else "", revisions=firing) for n, firing in enumerate(messages)]
        return any(single_faults_page_once(history))

    first, second, own = ("prod", "a", 1), ("prod", "a", 2), ("ns2", "b", 1)
    check(not repeats("power", 50, (first,), (second,), ()), "a revision")
    check(repeats("power", 50, (first,), (first,), ()), "the same page twice")
    check(repeats("power", 50, (first,), (first, own), ()), "a page from the node that returns")
    check(repeats("power", 50, (first,), (), (second,)), "a page after the resolution")
    check(not repeats("partition", 50, (first,), (first, own), ()), "a page from the node that was cut off")
    check(repeats("partition", 25, (first,), (first, own), ()), "the same after a short partition")


@story("the operator does not run a switch without the cluster")
def _(lab: Lab) -> None:
    equal(list(offers_in(["fairwayctl approve shop:e1:west --without-cluster", "See fairwayctl cluster."])), [], "offers")


@story("100 seeds draw every kind of event and setup, and a power loss during each hook")
def _(lab: Lab) -> None:
    schedules = [draw_cluster("postgresql", seed) for seed in range(1, 101)]
    events = [event for schedule in schedules for event in schedule.events]
    wanted = {*CLUSTER_FAULTS, *ROLLOUTS, *INTERRUPTIONS, "site_loss", "site_shutdown", "drain", "freeze", "drain_www", "freeze_mail", "switchover", "upgrade"}
    equal(wanted - {e.kind for e in events}, set(), "kinds that are missing")
    equal({e.links[0] for e in events if e.links}, set(CLUSTER_LINKS), "the links of an isolated standby site that return first")
    equal({"probes" in e.links for e in events if e.links}, {True, False}, "whether the third node loses the primary too")
    check(len({e.kind for e in events} & set(FAULTS)) >= 8, "few faults of databases")
    equal({e.anchor for e in events if e.node == "hook" and e.kind in ("node_power", "node_wipe")}, set(HOOK_STEPS), "hooks")
    equal(len({(c.witness, c.etcd_auth, c.etcd_members) for s in schedules if (c := s.setup.cluster)}), 8, "setups")
    chosen = [draw_cluster("postgresql", seed, witness=True, etcd_auth=False) for seed in range(1, 101)]
    equal({(c.witness, c.etcd_auth) for s in chosen if (c := s.setup.cluster)}, {(True, False)}, "setups by options")
    equal([s.events for s in chosen], [s.events for s in schedules], "events with options")


tell()
