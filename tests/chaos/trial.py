"""One schedule from the start of its databases to its history. It runs in namespaces of its own (isolation.py)."""

import math
import pathlib
import shutil
import threading
import time
import traceback
from collections.abc import Callable

from lab import Failure

from . import application, page_rules, pager, recovery_rules
from .clients import Clients
from .events import Events
from .final_rules import FINAL, left_behind
from .history import CLIENT, History
from .hook_log import HookLog
from .interruption_rules import is_unattended
from .name_server import Fairway, NameServer
from .network import NAME_SERVER, Network
from .power import Power
from .promotions import find_promotions, primary_at
from .schedule import Schedule
from .scripted_operator import Operator
from .store import Store, wait_for
from .tables import record_tables

LIMIT = 420     # for a whole schedule, which hooks that hang can prolong
RECONNECT = 75  # a standby gives up a silent connection after 60 s (wal_receiver_timeout, slave_net_timeout)


class Trial:
    patience = 30  # for writes to resume, once all has healed and no hook runs
    lagged_at = 0.0  # when a standby was last seen without the recent writes
    unattended_at = 0.0  # when the operator last had to keep away from an interruption or a fence

    def __init__(self, store: Store, schedule: Schedule, programs: pathlib.Path, hooks: pathlib.Path) -> None:
        setup = schedule.setup
        self.store, self.schedule, self.programs, self.errors = store, schedule, programs, list[str]()
        self.history = History(setup.sites, setup.timing, setup.synchronous, setup.cascade, passes={site: [] for site in setup.sites}, on_call=setup.on_call,
                               unseen=(*store.unseen, "full_disk"), reader=setup.reader, rewinds=store.runbook != "mysql")
        self.power = Power(store, Network(setup.sites, self._machines(), store.port, (int(str(store.check()["port"])),), setup.reader), self.history)
        self.server, self.events = self._fairway(programs, hooks)
        self.clients, self.hook_log = Clients(store, self.history, self.server.addresses), HookLog(store.logs, self.history.hooks)
        self.operator = Operator(self.server, self.history, setup.reaction, self.background)

    def _machines(self) -> dict[str, str]:
        return {NAME_SERVER: ""}

    def _fairway(self, programs: pathlib.Path, hooks: pathlib.Path) -> tuple[Fairway, Events]:
        server = NameServer(self.store, programs, hooks, self.history.commands)
        return server, Events(self.store, self.power, server, self.history)

    def background(self, work: Callable[..., object], *arguments: object) -> threading.Thread:
        def guarded() -> None:
            try:
                work(*arguments)
            except Exception:
                self.errors.append(traceback.format_exc())
        thread = threading.Thread(target=guarded, daemon=True)
        thread.start()
        return thread

    def run(self, template: pathlib.Path) -> History:
        history = self.history
        writers = self._start(template)
        history.before = self.clients.survey()
        history.start = time.time()
        events = [self.background(self.events.carry_out, event) for event in self.schedule.events]
        healed_at = math.inf
        while not self.errors and time.time() < history.start + LIMIT and not self._is_over(healed_at):
            time.sleep(1)
            healed = not any(thread.is_alive() for thread in events) and all(f.end < math.inf for f in history.faults)
            healed_at = min(healed_at, time.time()) if healed else math.inf
            self.operator.look(healed)
        if self.errors:
            raise Failure(self.errors[0])
        history.after = self.clients.survey()
        history.end, history.withheld = time.time(), self.operator.withheld
        self.clients.stopped.set()
        for writer in writers:
            writer.join()
        record_tables(self.store, history, self._replicating())
        for site in history.sites:
            if (log := self.store.data(site) / "startup.log").exists():  # of a server that a hook has started
                shutil.copy(log, self.store.logs / f"{site}-startup.log")
        self.server.save_status()
        return history.snapshot()

    def _start(self, template: pathlib.Path) -> list[threading.Thread]:
        history, setup = self.history, self.schedule.setup
        self.store.install(template)
        self.background(self._watch)
        self.background(self.power.serve_switch, lambda fault: self.background(self.events.restore_power, fault))
        writers = [self.background(self.clients.write_locally, site) for site in setup.sites]
        for site in setup.sites:
            self.background(application.serve, site, lambda s=site: not setup.deep_check or time.time() - self.clients.responded[s] < 2,
                            history.passes[site], history.failures)
        wait_for("the primary accepts writes", lambda: history.writes)
        self._start_pager()
        self.server.start()
        writers.append(self.background(self.clients.write_by_name))
        wait_for("the client writes (see fairwayd.log)", lambda: any(w.writer == CLIENT for w in history.writes), 60)
        time.sleep(2 * setup.timing.interval)
        if self._can_fail_over():  # otherwise G6 would never apply
            wait_for("status reports automatic failover as ready", self.server.promises_failover, 60)
        usual = {"shop": setup.sites[0], "www": "+".join(setup.sites), "mail": setup.sites[0]}
        wait_for("all sites are in rotation", lambda: {(s.service, s.site) for s in self.clients.survey()} <= set(usual.items()), 60)
        return writers

    def _can_fail_over(self) -> bool:
        return self.schedule.setup.automatic

    def _start_pager(self) -> None:
        pager.start(self.store, self.programs / pager.CONFIGURATION, self.history.pages)

    def _watch(self) -> None:
        while True:
            self.hook_log.update()
            due = time.time() + 0.1
            time.sleep(0.1)
            if time.time() > due + 0.2:
                self.history.stalls.append((due, time.time()))

    def _is_over(self, healed_at: float) -> bool:
        """Everything has healed and come to rest, or nothing has happened for a long time."""
        history, now = self.history, time.time()
        rejoins = [h for h in history.hooks if h.step == "rejoin" and h.start > healed_at]
        # Fairway repeats the hook rejoin for as long as a server is unreachable.
        ends = [*(h.end for h in history.hooks if h.step != "preflight" and h not in rejoins[3:]), *(c.end for c in history.commands if c.status != 1)]
        ends += [p.at for p in history.pages if history.on_call and p.severity == "critical"]  # the operator needs time to react
        if is_unattended(history.snapshot(), now):
            self.unattended_at = now
        quiet = now - max([healed_at, self.unattended_at, *ends])
        if quiet < FINAL + 0.5 or (history.on_call and (quiet < page_rules.LATEST or page_rules.awaits_page(history, now))):
            return False
        recent = [w for w in history.writes[-200:] if w.sent > now - FINAL]
        if not any(w.writer == CLIENT for w in recent) or len({w.site for w in recent}) > 1:
            return quiet > history.timing.no_primary_hold + (self.patience - 15 if self.operator.withheld else self.patience)
        lagging = {site for site in history.sites if not self.store.ask(site, f"SELECT 1 FROM orders WHERE id = {recent[0].row}")}
        if quiet < RECONNECT and lagging & self._replicating():
            self.lagged_at = now  # The page for a standby's lag cannot be resolved before it has reconnected.
        if min(quiet, now - self.lagged_at) < page_rules.DEADLINE + history.timing.ttl and self._is_recovering(now):
            return False
        return not (lagging or self.operator.due) or quiet > (RECONNECT if lagging & self._replicating() else history.timing.ttl + 12)

    def _replicating(self) -> set[str]:
        """The primary, and the sites that are worth waiting for."""
        history = self.history.snapshot()
        promotions = find_promotions(history)
        return set(history.sites) - left_behind(history, promotions) - recovery_rules.left_to_repair(history) | {primary_at(history, promotions, math.inf)}

    def _is_recovering(self, now: float) -> bool:
        """Traffic has yet to return, or a page has yet to be resolved."""
        history = self.history.snapshot()
        if not recovery_rules.has_healed(history):
            return False
        unresolved = history.on_call and not recovery_rules.flapped(history) and page_rules.open_pages(history, now)
        return bool(unresolved) or any(recovery_rules.displaced(history, self.clients.survey(), primary_at(history, find_promotions(history), now)))
