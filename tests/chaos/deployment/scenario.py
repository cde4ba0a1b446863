"""Installs a deployment, and then loses and restores each location. It runs in namespaces of its own (isolation.py).

The operator does what the guides say: docs/by-hand.md from "Verify and delegate", docs/drills.md, docs/walkthrough.md and
docs/getting-started.md.
"""

import contextlib
import math
import pathlib
import random
import threading
import time
import traceback
from collections.abc import Callable
from dataclasses import dataclass
from typing import cast

from lab import Failure

from ..final_rules import FINAL
from ..history import CLIENT, DEFAULT_AFTER, History, Promise, Request, Sample
from ..page_rules import DEADLINE, open_pages
from ..scripted_operator import accepts_risk, offers_in
from ..store import Store
from ..tables import record_tables
from ..violation import Violation
from . import cold, on_call, proof
from .application import TABLE, Applications
from .clients import DelegatedClients
from .cluster_checks import cluster_is_complete
from .layout import CONFIGURATION, Layout
from .name_server import NameServer
from .variants import VARIANTS
from .world import World

AUTOMATIC_FAILOVER = "failover: automatic"
RECOVERY = 120  # seconds for writes to resume, and for a datacenter to be healthy again. The judge has the exact limits.


class Stuck(Exception):
    """An expectation has failed, without which the scenario cannot continue."""


@dataclass(frozen=True)
class Job:
    name: str
    seed: int
    tree: pathlib.Path   # the installed package
    group: pathlib.Path  # the control group of the machines
    logs: pathlib.Path
    limit: int = 2700
    automatic: bool = False  # takes the steps for automatic failover, or without any replaces `failover: approval`
    optional: bool = False   # also installs the optional additions
    short: bool = False      # the fence test ends at its confirmation

    @property
    def title(self) -> str:
        return f"{self.name}{' automatic' * self.automatic}{' optional' * self.optional} seed {self.seed}"

    def layout(self) -> Layout:
        return Layout(self.tree / "usr/share/doc/fairway/packaging/deployments" / self.name, self.optional)

    def run(self) -> tuple[History, list[Violation]]:
        return Scenario(self).run()


class Scenario:
    reboots = True  # whether all machines lose power after the installation

    def __init__(self, job: Job) -> None:
        self.variant, self.layout = VARIANTS[job.name], job.layout()
        layout = self.layout
        self.automatic = job.automatic
        self.short = job.short
        self.checks = self.variant.checks + (self.variant.optional_checks if job.optional else ())
        self.services = [layout.service, *filter(None, [self._second_service])]
        self.history = History(layout.sites, self.variant.timing, passes={site: [] for site in layout.sites}, on_call="alerts" in layout.configuration,
                               hook_time=self.variant.hook_time, failover_after=DEFAULT_AFTER if job.automatic and layout.automatic_steps else 0,
                               machines={name: layout.hosts[name].location for name in layout.nodes})
        self.world = World(layout, job.tree, job.group, job.logs, self.history, random.Random(f"machines/{job.seed}"),
                           self.variant.files | {CONFIGURATION: self._configuration()})
        self.applications = Applications(layout, self.variant.login, self.world.secrets.get("APPLICATION_PASSWORD", ""), self.world.directory, self.history)
        self.clients = DelegatedClients(self.applications, layout, self.history, random.Random(f"resolver/{job.seed}"))
        self.nodes = {name: NameServer(self.world.machines[name], layout.service, self.history) for name in layout.nodes}
        self.serving = layout.sites[0]
        self.violations: list[Violation] = []
        self.errors: list[str] = []
        self.threads: list[threading.Thread] = []

    def run(self) -> tuple[History, list[Violation]]:
        history = self.history
        try:
            self._install()
            with contextlib.suppress(Stuck):
                self._verify()
                self._exercise()
                self._come_to_rest()
            history.after, history.end = self._survey(), time.time()
            self.clients.stopped.set()
            for thread in self.threads:
                thread.join()
            if self.variant.login:
                record_tables(cast(Store, self.applications), history, set(history.sites) if self.layout.standby == "warm" else {self.serving})
            for node in self._running():
                node.record_hooks()
                node.machine.run("fairwayctl", "status", "--wide")
            history.hooks.sort(key=lambda hook: hook.start)
            return history.snapshot(), self.violations
        finally:
            for machine in self.world.machines.values():
                machine.save_logs()

    def expect(self, rule: str, what: str, condition: Callable[[], object], within: float, needed: bool = False) -> None:
        """Waits for the condition, and otherwise records a violation. Without what is `needed` the scenario ends."""
        deadline = time.monotonic() + within
        print(time.strftime("%T", time.gmtime()), "expecting:", what, flush=True)
        while not condition():
            if self.errors:
                raise Failure(self.errors[0])
            if time.monotonic() >= deadline:
                self.violations.append(Violation(rule, time.time(), f"expected{f' within {within:g} s' if within else ''}: {what}"))
                if needed:
                    raise Stuck
                return
            time.sleep(0.5)

    @property
    def _second_service(self) -> str:
        return self.variant.second_service

    def _configuration(self) -> str:
        """The deployment's file, with the changes of this run. A second service copies the first, which ends the file."""
        text = (self.layout.folder / CONFIGURATION).read_text()
        if self._second_service:
            text += f"  {self._second_service}:\n" + text.partition(f"  {self.layout.service}:\n")[2]
        return text.replace("failover: approval", "failover: {mode: automatic, after: 0s}") if self.automatic and not self.layout.automatic_steps else text

    def _install(self) -> None:
        self.world.install()
        if self.layout.standby != "warm":
            self.expect("START", "the application starts", lambda: self.applications.ask(self.serving, "SELECT 1"), RECOVERY)
        if self.variant.login and self.applications.ask(self.serving, TABLE) is None:
            raise Failure(f"the application in {self.serving} cannot create its table")
        if self.automatic:
            self.world.run_steps(self.layout.automatic_steps)
        if self.reboots:
            self.world.stop(list(self.layout.hosts))
            self.world.start(list(self.layout.hosts))
        self.history.start = time.time()

    def _verify(self) -> None:
        self.background(self._watch_stalls)
        self.background(self.clients.write_by_name)
        for site in self.layout.sites if self.variant.login else ():
            self.background(self.clients.write_locally, site)
        if not self.variant.login:
            self._move(self.serving)  # a name server that starts before the application fails over
        self._expect_served("START")
        for site in self.layout.sites:
            self._expect_healthy("START", site)
        if self.variant.login:  # a primary is followed from its second probe on
            self.expect("START", "every name server follows the primary", lambda: all(node.service_status().get("followed") for node in self.nodes.values()), RECOVERY)
        self._preflight("START")
        self._check("")
        on_call.expect_quiet_start(self)
        self.history.before, self.history.start = self._survey(), time.time()
        self.background(self._observe)

    def _exercise(self) -> None:
        for location in self.layout.locations:
            self._disaster(location)
        if not self.layout.is_pair:
            on_call.cut_off_location(self)
            on_call.roll_out(self)
        if self.variant.login:
            self._test_fence_and_pager()
        else:
            self._drain()

    def _disaster(self, location: str) -> None:
        """In a pair with a database the primary stays where it has failed over to, so each loss is that of the primary's datacenter."""
        has_primary = bool(self.layout.databases.get(location))
        stays = has_primary and self.layout.is_pair
        if has_primary and location != self.serving:
            self._move(location)
        was_serving = location == self.serving
        copied = cold.await_fresh_copy(self) if self.layout.standby != "warm" else None
        if has_primary:
            self._expect_true_readiness()
        for node in self._running():
            node.record_hooks()
            node.log_status()
        begin, faults = time.time(), self.world.lose(location)
        if was_serving:
            self.expect("END", f"writes resume after the loss of {location}", lambda: self._written_since(begin + 1) not in ("", location), RECOVERY, needed=True)
            self.serving = self._written_since(begin + 1)
            if copied:
                cold.expect_writes_before(self, copied)
        else:
            time.sleep(self.history.timing.detection + self.history.timing.ttl)
        self._expect_served("G9")
        if self.history.on_call:
            self.expect("G7", f"the loss of {location} reaches the pager", lambda: any(p.severity and p.at > begin for p in self.history.pages), DEADLINE)
            on_call.expect_working_links(self)
        self._check(location)
        self._running()[0].log_status()
        self.world.restore(location, faults)
        if was_serving and has_primary and self.layout.standby == "warm":
            self._expect_rejoin(location, begin)
        if location in self.layout.sites:
            self._expect_healthy("G9", location)
        if not stays:
            if was_serving:
                self._move(location)
            self._preflight("END")
        self._check("")
        on_call.expect_resolution(self, f"the loss of {location}")
        if stays:
            self._expect_effort(location, begin)

    def _expect_rejoin(self, site: str, since: float) -> None:
        """Its role is no proof: Patroni runs a fenced standby while the hook copies its data."""
        self.expect("G9", f"the hook rejoin succeeds for {site}",
                    lambda: any(h.step == "rejoin" and h.end > since and h.status == 0 for h in self.history.hooks), RECOVERY, needed=True)

    def _expect_effort(self, location: str, since: float) -> None:
        """One page, and at most one approval, before which nothing is fenced."""
        commands = [command.words[0] for command in self.history.commands if command.start > since]
        needed = [] if self.automatic else ["approve"]
        self.expect("G6", f"the loss of {location} needs {needed or 'no command'} (given: {commands})", lambda: commands == needed, 0)
        approved = min((command.start for command in self.history.commands if command.start > since), default=since)
        self.expect("G6", "no hook precedes the approval", lambda: not any(h.step != "preflight" and since < h.start < approved for h in self.history.hooks), 0)
        on_call.expect_pages(self, f"the loss of {location}", since, 1)

    def _test_fence_and_pager(self) -> None:
        """It follows the disasters, which then meet name servers that remember no earlier failure."""
        begin = time.time()
        self._preflight("END")
        standby = next(site for site in self.layout.sites if site != self.serving)
        if self.short:
            proof.decline_fence_test(self, standby)
        for site in (standby, self.serving):
            if not self.short:
                proof.await_fence_test(self, site, RECOVERY)
                proof.test_fence(self, site)
            self._move(site)
        self._check("")
        proof.test_pager(self)
        on_call.expect_pages(self, "the fence tests and the switchovers", begin, 0)

    def _drain(self) -> None:
        """Each command is given on one name server, and applies to both."""
        home, other = self.layout.sites
        first, second = self.nodes.values()
        self._command("G8", first, "drain", home, "--reason", "maintenance")
        self.serving = other
        self._expect_served("G8")
        self._command("G8", second, "undrain", home)
        self._move(home)

    def _preflight(self, rule: str) -> None:
        for name in self.layout.hook_runners:
            self._command(rule, self.nodes[name], "preflight", self._short_name)

    def _move(self, site: str) -> None:
        """A switchover, or without a database a failback if one is needed. The command is given outside the target, so a pair forwards it.

        A switchover names the second service if there is one, and a failback the first.
        """
        self._expect_healthy("G9", site)
        words = ("failback", self._short_name) if site == self.layout.sites[0] else ("switch", self.services[-1].partition(".")[0], "--to", site)
        if self.variant.login or any(sample.site != site for sample in self._survey()):
            self._command("SWITCH", next(node for name, node in self.nodes.items() if self.layout.hosts[name].location != site), *words)
        previous, self.serving = self.serving, site
        self._expect_served("SWITCH")
        self._expect_healthy("G9", previous)
        if self.variant.login and self.layout.standby != "cold":  # A fenced database that runs passes its checks before it has rejoined.
            self.expect("G9", f"{previous} could take over again",
                        lambda: all(node.service_status().get("survives") for node in self.nodes.values()), RECOVERY)

    def _expect_true_readiness(self) -> None:
        """Every name server reports automatic failover as ready, unless it needs approval. A pair names the node that would survive."""
        def is_ready(node: NameServer) -> bool:
            readiness = node.readiness()
            return readiness.get("ready", False) and (not self.layout.is_pair or self.layout.hosts[readiness["node"]].location != self.serving)

        if self.automatic:
            self.expect("READY", f"every name server reports automatic failover from {self.serving} as ready", lambda: all(map(is_ready, self.nodes.values())), RECOVERY)
        ready = tuple(name for name, node in self.nodes.items() if node.readiness().get("ready"))
        if not self.automatic:
            self.expect("READY", f"no name server reports automatic failover from {self.serving} as ready, because it would need an operator",
                        lambda: not ready and all(node.readiness() for node in self.nodes.values()), 0)
        self.history.promises.append(Promise(time.time(), bool(ready), ready))

    def _expect_served(self, rule: str) -> None:
        """Every delegated name server that runs answers with the site, and the client writes there."""
        since = time.time()
        servers = [name for name in self.layout.delegation if name not in self.world.off]
        self.expect(rule, f"{' and '.join(servers)} answer with {self.serving}, and the client is served there",
                    lambda: self._written_since(since) == self.serving and all((s := self.clients.sample(name)) and s.site == self.serving for name in servers),
                    RECOVERY, needed=True)
        for service in self.services[1:]:
            self.expect(rule, f"{service} has moved along to {self.serving}",
                        lambda: all((s := self.clients.sample(name, service)) and s.site == self.serving for name in servers),
                        RECOVERY if rule == "START" else self.history.timing.detection)

    def _expect_healthy(self, rule: str, site: str) -> None:
        wanted = {"application": "ready"} | ({"stateful": "ready", "role": "primary" if site == self.serving else "standby"} if self.variant.login else {})
        nodes = [node for node in self._running() if node.name in self.layout.delegation]
        if self.layout.standby != "warm" and site != self.serving:
            return cold.expect_standby(self, rule, site, nodes)
        self.expect(rule, f"status shows {site} as {', '.join(f'{key} {value}' for key, value in wanted.items())}",
                    lambda: all(wanted.items() <= node.endpoint(site).items() for node in nodes), RECOVERY, needed=True)

    def _come_to_rest(self) -> None:
        deadline = time.time() + DEADLINE
        while open_pages(self.history, time.time()) and time.time() < deadline:
            time.sleep(1)
        time.sleep(FINAL + 1)

    def _command(self, rule: str, node: NameServer, *words: str) -> None:
        # A mirror needs a minute to resume after a boot. Until then a switchover is refused, and asks to try again.
        for _ in range(4):
            command = node.command(*words)
            if command.status == 0 or "has not arrived in time" not in command.last_line:
                break
        self.expect(rule, f"`fairwayctl {' '.join(words)}` succeeds on {node.name} ({command.last_line})", lambda: command.status == 0, 0, needed=True)

    def _check(self, lost: str) -> None:
        for check in self.checks:
            check(self, lost)
        if not lost:
            cluster_is_complete(self)

    @property
    def _short_name(self) -> str:
        return self.layout.service.partition(".")[0]

    def _running(self) -> list[NameServer]:
        return [node for node in self.nodes.values() if node.machine.init]

    def _written_since(self, since: float) -> str:
        """The site that has served the client last."""
        return next((w.site for w in reversed(self.history.writes[-100:]) if w.writer == CLIENT and w.sent > since), "")

    def _survey(self) -> list[Sample]:
        return [sample for node in self._running() if node.name in self.layout.delegation and (sample := self.clients.sample(node.name))]

    def background(self, work: Callable[..., object], *arguments: object) -> None:
        def guarded() -> None:
            try:
                work(*arguments)
            except Exception:
                self.errors.append(traceback.format_exc())
        self.threads.append(threading.Thread(target=guarded, daemon=True))
        self.threads[-1].start()

    def _watch_stalls(self) -> None:
        while due := not self.clients.stopped.is_set() and time.time() + 0.1:
            time.sleep(0.1)
            if time.time() > due + 0.2:
                self.history.stalls.append((due, time.time()))

    def _observe(self) -> None:
        requests = self.history.requests
        while not self.clients.stopped.wait(1):
            self.history.samples.extend(self._survey())
            for node in self._running():
                node.record_hooks()
            asks = any(words[0] == "approve" for node in self._running() for words in offers_in(node.status()))
            pending = bool(requests) and requests[-1].end == math.inf
            if asks and not pending:
                requests.append(Request(time.time()))
            elif pending and not asks:
                requests[-1].end = time.time()
            self._follow_pages()

    def _approver(self) -> NameServer | None:
        """Where the operator runs the approvals that pages give, if at all. Any node passes them on."""
        return next(iter(self._running()), None)

    def _follow_pages(self) -> None:
        """Runs each approval once. It is the alert's command, or follows a check in its description."""
        while self._approver() and self.world.messages:
            for words in offers_in([alert["annotations"] for alert in self.world.messages.pop(0)["alerts"] if alert["status"] == "firing"]):
                if words[0] == "approve" and not accepts_risk(words) and not any(c.words == words for c in self.history.commands) and (node := self._approver()):
                    node.approve(words)
