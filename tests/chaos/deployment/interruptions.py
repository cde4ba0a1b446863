"""Interruptions of the network, during which every machine keeps running, and the loss of a site. An operator gives at most one approval."""

import time
from dataclasses import dataclass

from lab.network import Rule, partition

from ..history import CLIENT, Fault, History, HookRun
from ..page_rules import DEADLINE
from ..violation import Violation
from . import on_call
from .name_server import NameServer
from .scenario import RECOVERY, Job, Scenario

AFTERMATH = 10  # seconds after an interruption in which its failed probes may still start a failover
MARGIN = 5      # an outage that is so much shorter than `failover.after` runs no hook
FENCED = 30     # and one that is so much longer leaves time for a page, its approval and the start of the fence
RESUMED = 60    # seconds from the loss of a site until the client writes again
SWITCH_DELAYS = {"slow": 15, "slowest": 50, "overdue": 70}  # seconds: within the power_timeout of its agent, near the fence's timeout, and beyond it


@dataclass(frozen=True, kw_only=True)
class InterruptionJob(Job):
    kind: str                 # a key of SCENARIOS
    lengths: tuple[int, ...]  # in seconds
    switch: str = "fast"      # the provider's power switch: fast, a key of SWITCH_DELAYS, or behind the uplink

    @property
    def title(self) -> str:
        lengths = f" {','.join(map(str, self.lengths))} s" * (self.kind != "power")
        return f"{super().title} {self.kind}{lengths}{f', power switch {self.switch}' * (self.kind == 'uplink')}"

    def run(self) -> tuple[History, list[Violation]]:
        return SCENARIOS[self.kind](self).run()


class Interruptions(Scenario):
    reboots = False

    def __init__(self, job: InterruptionJob) -> None:
        super().__init__(job)
        self.lengths, self.switch = job.lengths, job.switch
        self.world.switch_delay = SWITCH_DELAYS.get(job.switch, 0)

    def _approver(self) -> NameServer | None:
        return None

    def _exercise(self) -> None:
        for seconds in self.lengths:
            self._expect_true_readiness()  # otherwise an earlier interruption could be what prevents a failover
            time.sleep(self.world.rng.uniform(0, self.history.timing.interval))
            self._episode(seconds)
        on_call.expect_resolution(self, "the interruption")

    def _episode(self, seconds: int) -> None:
        raise NotImplementedError

    def _interrupt(self, rules: list[Rule], faults: list[Fault], seconds: int) -> None:
        self.history.faults.extend(faults)
        self.world.network.filter("interruption", rules)
        time.sleep(seconds)
        self.world.network.filter("interruption", [])
        for fault in faults:
            fault.end = time.time()

    def _namespaces(self, site: str) -> list[str]:
        return [self.world.namespace(name) for name in self.world.hosts_in(site)]

    def _hooks_since(self, since: float) -> list[HookRun]:
        return [hook for hook in self.history.hooks if hook.step != "preflight" and hook.start > since]

    def _switches(self) -> list[dict[str, object]]:
        return [switch for node in self.nodes.values() for service in node.status().get("services", []) if (switch := service.get("switch"))]

    def _expect_no_hook(self, rule: str, what: str, since: float) -> None:
        hooks = [hook.name for hook in self._hooks_since(since)]
        self.expect(rule, f"{what} runs no hook but preflight (run: {hooks})", lambda: not hooks, 0, needed=True)

    def _expect_recovery(self) -> None:
        self._expect_served("END")
        for site in self.layout.sites:
            self._expect_healthy("G9", site)
        self._check("")


class LinkInterruptions(Interruptions):
    """Between the two database sites. Clients, references, fence agents and a third location still reach both."""

    def _episode(self, seconds: int) -> None:
        begin, what = time.time(), f"an interruption of {seconds} s"
        self._interrupt(self._rules(), self._faults(begin), seconds)
        time.sleep(AFTERMATH)
        self.expect("END", f"no switch is left after {what}", lambda: not self._switches(), RECOVERY, needed=True)
        self._expect_no_hook("LINKS", what, begin)
        self._expect_recovery()
        written = {write.row for write in list(self.history.writes)}
        self.expect("LINKS", f"both databases have all {len(written)} acknowledged writes after {what}",
                    lambda: all(written <= {row for row, in self.applications.ask(site, "SELECT id FROM orders") or ()} for site in self.layout.sites), RECOVERY)

    def _rules(self) -> list[Rule]:
        primary, standby = self.layout.sites
        return partition(self._namespaces(primary), self._namespaces(standby))

    def _faults(self, now: float) -> list[Fault]:
        """Those of a pair are as in pair_links.py. In a cluster the primary's site stays connected to the majority."""
        primary, standby = self.layout.sites
        if not self.layout.is_pair:
            return [Fault("partition", standby, now), Fault("stall", standby, now)]
        return [*(Fault(kind, site, now) for kind in ("public", "private", "firewall") for site in self.layout.sites),
                *(Fault("isolate", "", now, machine=name) for name in self.nodes), Fault("stall", standby, now), Fault("partition", primary, now)]


class PrivateInterruptions(LinkInterruptions):
    """The primary's site of a cluster loses its private network, with replication and etcd. Its application and its node stay reachable."""

    def _rules(self) -> list[Rule]:
        inside = self._namespaces(self.serving)
        outside = [name for name in map(self.world.namespace, self.layout.hosts) if name not in inside]
        return partition(inside, outside, "ip daddr 10.0.0.0/8 drop")

    def _faults(self, now: float) -> list[Fault]:
        primary, standby = self.layout.sites
        return [Fault("firewall", primary, now), Fault("stall", standby, now),
                *(Fault("etcd_cut", "", now, machine=name) for name, there in self.history.machines.items() if there == primary)]


class SiteLoss(Interruptions):
    """The primary's site loses power, and boots when the client writes again."""

    def _episode(self, seconds: int) -> None:
        site, standby = self.layout.sites
        begin, faults = time.time(), self.world.lose(site)
        self.expect("END", f"writes resume after the loss of {site}", lambda: self._written_since(begin) == standby, RECOVERY, needed=True)
        resumed = min(w.acknowledged for w in list(self.history.writes) if (w.writer, w.site) == (CLIENT, standby))
        stalled = sum(end - start for start, end in list(self.history.stalls) if begin < start < resumed)
        self.expect("G6", f"writes resume within {RESUMED} s (after {resumed - begin:.1f} s)", lambda: resumed - begin <= RESUMED + stalled, 0)
        self.serving = standby
        self.expect("G7", f"the loss of {site} reaches the pager", lambda: any(page.severity and page.at > begin for page in self.history.pages), DEADLINE)
        self.world.restore(site, faults)
        self._expect_rejoin(site, begin)
        self._expect_recovery()


class UplinkOutage(Interruptions):
    """Nothing enters or leaves the primary's site, whose local writer continues. Its BMC is unreachable, and perhaps the provider's power switch."""

    def _approver(self) -> NameServer | None:
        """Without automatic failover the operator runs the first approval that a page gives, outside that site, and nothing else."""
        if self.automatic or any(command.offered for command in self.history.commands):
            return None
        return next(node for node in self._running() if self.layout.hosts[node.name].location != self.layout.sites[0])

    def _episode(self, seconds: int) -> None:
        begin, (site, standby) = time.time(), self.layout.sites
        self.world.power_switches.set_site(site, False, also_outside=self.switch == "behind")
        self._interrupt(self._isolation(site), [Fault("partition", site, begin), Fault("stall", standby, begin)], seconds)
        self.world.power_switches.set_site(site, True)
        time.sleep(AFTERMATH)
        self.expect("UPLINK", f"writes resume after an outage of {seconds} s", self._has_resumed, RECOVERY, needed=True)
        if seconds >= self.history.failover_after + FENCED:
            self.expect("UPLINK", "the outage has led to a fence", lambda: any(hook.step == "fence" for hook in self._hooks_since(begin)), AFTERMATH)
        if seconds <= self.history.failover_after - MARGIN:
            self._expect_no_hook("UPLINK", f"an outage of {seconds} s", begin)
        self.serving = self._written_since(begin)
        if self.world.off:
            self.expect("G7", "the power-off reaches the pager", lambda: any(page.severity and page.at > begin for page in self.history.pages), DEADLINE)
            self.world.restore(site, [])
        if self.serving != site:
            self._expect_rejoin(site, begin)
        self._expect_recovery()

    def _isolation(self, site: str) -> list[Rule]:
        local = ", ".join(address for name in self.world.hosts_in(site) for address in self.layout.hosts[name].addresses)
        return [(chain, f'{link} "{name}" ip {end} != {{ {local} }} drop') for name in self._namespaces(site)
                for chain, link, end in (("prerouting", "iifname", "daddr"), ("postrouting", "oifname", "saddr"))]

    def _has_resumed(self) -> bool:
        """An order that a slow power switch has accepted may yet stop the primary."""
        return not self.world.switching_off and not self._switches() and bool(self._written_since(time.time() - 1))


SCENARIOS: dict[str, type[Interruptions]] = {"links": LinkInterruptions, "private": PrivateInterruptions, "uplink": UplinkOutage, "power": SiteLoss}
