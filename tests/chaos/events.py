"""Carries out the events of a schedule, each in a thread of its own, and heals them."""

import math
import signal
import time
from collections.abc import Callable

from . import data_faults, processes
from .anchors import has_occurred, is_idle, needs_restore
from .history import Fault, History, Interruption, Promise
from .interruption_rules import is_unattended
from .name_server import Fairway, NameServer
from .network import NODES, OFF
from .page_rules import awaits_page
from .power import Power
from .schedule import DATA_FAULTS, INTERRUPTIONS, Event
from .store import Store

ANCHOR_PATIENCE = 22  # an event whose anchor has not occurred so many seconds after the start begins anyway
GATE = "gate-fence"  # see logged-hook


def sleep_until(condition: Callable[[], object], seconds: float) -> None:
    deadline = time.time() + seconds
    while not condition() and (left := deadline - time.time()) > 0:
        time.sleep(min(left, 0.1))


class Events:
    promotion_patience: float = 12  # of restore_power

    def __init__(self, store: Store, power: Power, server: Fairway, history: History) -> None:
        self.store, self.power, self.server, self.history = store, power, server, history
        self.unfinished: list[Event] = []

    def primary(self) -> str:
        promoted = (h.target for h in reversed(self.history.hooks) if h.step == "promote" and h.status == 0)
        return next(promoted, self.history.sites[0])

    def carry_out(self, event: Event) -> None:
        self.unfinished.append(event)
        if event.anchor == "boot":
            sleep_until(lambda: self.power.boots, ANCHOR_PATIENCE + 5)
        elif event.anchor == "errant":
            sleep_until(lambda: needs_restore(self.history) or has_occurred(self.history, "rejoined") or is_idle(self.history), 120)
        elif event.anchor == "idle":
            sleep_until(lambda: is_idle(self.history), 120)
        elif event.anchor == "before_fence":
            (self.store.logs / GATE).touch()
            sleep_until(lambda: has_occurred(self.history, "fence"), 3 * ANCHOR_PATIENCE)
        elif event.anchor:
            sleep_until(lambda: has_occurred(self.history, event.anchor), ANCHOR_PATIENCE)
        time.sleep(event.at)
        self._begin(event, self._site(event.role))
        self.unfinished.remove(event)

    def _site(self, role: str) -> str:
        primary = self.primary()
        standbys = [site for site in self.history.sites if site != primary]
        return {"primary": primary, "standby": standbys[0], "last": standbys[-1], "": ""}[role]

    def _begin(self, event: Event, site: str) -> None:
        if event.kind == "switchover":
            self.server.command("switch", "shop", "--to", site)
        elif event.kind == "failback":
            self.server.command("failback", "shop")
        elif event.kind in ("reload", "upgrade"):
            self.server.command(event.kind)
        elif event.kind in ("drain", "freeze"):
            self._override(event, *([site] if site else []))
        elif event.kind == "restore":
            self._restore()
        elif event.kind == "uplink":
            self._lose_uplink(event, site)
        elif event.kind in INTERRUPTIONS:
            self._interrupt(event, site)
        elif event.kind in DATA_FAULTS:
            self._data_fault(event, site)
        else:
            self._fault(event, site)

    def _restore(self) -> None:
        """The operator waits until nothing else happens. The time of the restore counts as a fault."""
        def is_calm() -> bool:
            return max([0, *(f.end for f in self.history.faults), *(h.end for h in self.history.hooks)]) < time.time() - 2

        if needs_restore(self.history):
            sleep_until(lambda: len(self.unfinished) == 1 and is_calm(), 120)
        if not (site := needs_restore(self.history)) or site == self.primary():
            return
        fault = self.power.begin("restore", site)
        sleep_until(lambda: all(x.end < math.inf for x in self.history.hooks) and time.time() > fault.start + 2, 60)
        processes.kill(site, *self.store.programs)
        self.store.restore(site, self.primary())
        self.power.end(fault)
        for _ in range(15):  # a switch that waits without a hook refuses it
            if "cannot run now" not in self.server.command("rejoin", "shop").last_line:
                break
            time.sleep(4)

    def _lose_uplink(self, event: Event, standby: str) -> None:
        """Each link is a fault of its own. A lone name server belongs to the standby's datacenter meanwhile, and reaches no other site."""
        primary, lone = self.primary(), self.server if isinstance(self.server, NameServer) else None
        unreachable = [primary, *(site for site in self.history.sites if lone and site not in (primary, standby))]
        parts = {"references": [("no_references", standby)], "probes": [("partition", site) for site in unreachable],
                 "replication": [("stall", standby)], "peers": [("partition", standby)]}
        lost = [(link, kind, site) for link in parts if link in event.links for kind, site in parts[link]]
        if lone:
            lone.move_to(standby)
        faults = self.power.begin_together(*((kind, site, "") for _, kind, site in lost))
        time.sleep(event.lasts)
        for link in event.links:
            if link != event.links[0]:
                sleep_until(lambda: self._replaced(Fault(event.kind, primary, faults[0].start)), event.pause)
                self._wait_for_page()
            for fault in (fault for fault, (its_link, _, _) in zip(faults, lost) if its_link == link):
                self.power.end(fault)
        if lone:
            lone.move_to("")

    def _interrupt(self, event: Event, primary: str) -> None:
        """Nobody waits for a page. With `until`, all links but that of replication return when this hook begins."""
        faults = self._cut_links(primary, whole_uplink=event.kind == "interrupt_uplink")
        self.history.interruptions.append(interruption := Interruption(faults[0].start))
        sleep_until(lambda: any(h.step == event.until and h.start > interruption.start for h in self.history.hooks), event.lasts)
        if event.until:
            self.power.end_together([f for f in faults if f.kind != "stall"])
            time.sleep(max(0, interruption.start + event.lasts - time.time()))
        self.power.end_together([f for f in faults if f.end == math.inf])
        interruption.end = time.time()

    def _cut_links(self, primary: str, whole_uplink: bool) -> list[Fault]:
        """A lone name server is in a third location."""
        sites, nodes = self.history.sites, {node: there for node, there in self.history.machines.items() if node in NODES}
        if whole_uplink:
            parts = [("partition", primary, ""), *[("no_references", primary, "")] * bool(nodes)]
        else:
            parts = [("blind", site, node) for node, there in nodes.items() for site in sites if there in sites and (site == primary) != (there == primary)]
            parts += [("site_links", primary, "")] * bool(nodes)
        return self.power.begin_together(*parts, ("stall", primary, ""))

    def _data_fault(self, event: Event, site: str) -> None:
        fault = self.power.begin(event.kind, site)
        repair = data_faults.begin(event.kind, self.store, site, self.primary())
        sleep_until(lambda: event.until and has_occurred(self.history, event.until), event.lasts)
        repair()
        if event.kind == "full_disk":  # MariaDB retries a write after 60 s, and PostgreSQL may have ended
            sleep_until(lambda: not self.store.is_running(site) or any(w.sent > time.time() - 1 for w in self.history.writes[-5:]), 70)
            sleep_until(lambda: not any(h.end == math.inf for h in self.history.hooks), 60)
            with self.power.lock:
                if not self.power.active(site, *OFF, "crash", "restart") and not self.store.is_running(site):
                    self.store.start(site)
        self.power.end(fault)

    def _override(self, event: Event, *scope: str) -> None:
        if self.server.command(event.kind, *scope, "--reason", "chaos test").status in (0, 3):
            time.sleep(event.lasts)
            for _ in range(30):  # while the daemon is down, or a freeze refuses it
                command = self.server.command(f"un{event.kind}", *scope)
                if command.status == 0 or (command.status != 3 and not self._frozen()):
                    break
                time.sleep(2)

    def _frozen(self) -> bool:
        return next((c.words[0] == "freeze" for c in reversed(self.history.commands) if c.words[0] in ("freeze", "unfreeze") and c.status == 0), False)

    def _fault(self, event: Event, site: str) -> None:
        if event.kind == "power" and not self.history.machines:
            ready = self.server.promises_failover()
            self.history.promises.append(Promise(time.time(), ready))
        fault, stopped = self.power.begin(event.kind, site), []
        if event.kind == "crash":
            self.store.crash(site, briefly=event.lasts < 6)
        elif event.kind == "hang":
            processes.send(stopped := processes.find(site, *self.store.programs), signal.SIGSTOP)
        elif event.kind == "restart":
            running = processes.find(site, *self.store.programs)
            self.store.stop(site)
            sleep_until(lambda: not any(map(processes.is_alive, running)), 25)
            processes.send(running, signal.SIGKILL)  # as the service manager does
        elif event.kind == "read_only":
            self.store.set_read_only(site, True)
        elif event.kind == "kill" and isinstance(self.server, NameServer):
            self.server.kill()
        if event.anchor == "before_fence":
            begun = time.time()
            sleep_until(lambda: sum(w.sent > begun for w in self.history.writes[-20:]) >= 5, 20)
            (self.store.logs / GATE).unlink()
        sleep_until(lambda: has_occurred(self.history, event.until) if event.until else event.role == "primary" and self._replaced(fault), event.lasts)
        if event.kind not in ("kill", "restart"):
            self._wait_for_page()
        self._heal(fault, stopped)

    def _wait_for_page(self) -> None:
        """Otherwise hardly any outage would last long enough to test G7."""
        while self._awaits_page():
            time.sleep(0.5)

    def _awaits_page(self) -> bool:
        return self.history.on_call and awaits_page(self.history, time.time())

    def _replaced(self, fault: Fault) -> bool:
        """The client writes to another site, and has done so for a second."""
        recent = self.history.writes[-60:]
        return sum(w.writer != w.site and w.site != fault.site and w.sent > fault.start for w in recent) >= 10

    def _heal(self, fault: Fault, stopped: list[int]) -> None:
        site = fault.site
        processes.send(stopped, signal.SIGCONT)
        if fault.kind in ("crash", "restart"):
            sleep_until(lambda: not processes.find(site, "pg_rewind", "pg_basebackup"), 60)  # nobody starts a server during these
            with self.power.lock:
                if not self.power.active(site, *OFF) and not self.store.is_running(site):
                    self.store.start(site)
        elif fault.kind == "read_only":
            sleep_until(lambda: not self._hook_runs(site), 60)
            sleep_until(lambda: not self.power.active(site, "hang"), 60)
            self.store.set_read_only(site, False)
        elif fault.kind == "kill" and isinstance(self.server, NameServer):
            self.server.kill()  # one that another event has started
            self.server.start()
        self.power.end(fault)

    def _hook_runs(self, source: str) -> bool:
        return any(h.end == math.inf and h.step in ("fence", "unfence") and h.source == source for h in self.history.hooks)

    def restore_power(self, cut_off: Fault) -> None:
        """cut_off promises that the site stays off. So it boots only after the promotion, or once Fairway has been free to promote and has not."""
        calm = time.time()
        while not any(h.step == "promote" and h.status == 0 and h.end > cut_off.start for h in self.history.hooks):
            busy = any(h.end == math.inf and h.step != "rejoin" for h in self.history.hooks)
            if busy or self._frozen() or any(f.end == math.inf and f.kind != "cut_off" for f in self.history.faults):
                calm = time.time()
            elif time.time() > calm + self.promotion_patience and not is_unattended(self.history.snapshot(), time.time()):
                break
            time.sleep(0.2)
        sleep_until(lambda: self._replaced(cut_off), self.history.timing.ttl + 5)
        self._switch_on(cut_off)

    def _switch_on(self, cut_off: Fault) -> None:
        self.power.end(cut_off)
