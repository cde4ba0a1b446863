"""The sites' power and connectivity: records faults, and keeps the packet filter and the stand-in for ssh in step with them."""

import contextlib
import itertools
import math
import socket
import threading
import time
from collections.abc import Callable

from lab.network import inside
from lab.world import run

from . import processes
from .history import Fault, History, site_of
from .network import MEMBERS, OFF, POWER_SWITCH_PORT, ROUTER, Network
from .store import Store


class Power:
    def __init__(self, store: Store, network: Network, history: History) -> None:
        self.store, self.network, self.history, self.lock = store, network, history, threading.RLock()
        self.boots: list[float] = []
        self.unreachable = {machine: store.machines / f"unreachable-{machine}" for machine in network.machines if machine not in MEMBERS}
        for directory in self.unreachable.values():
            directory.mkdir()

    def active(self, place: str, *kinds: str) -> bool:
        return any(f.place == place and f.kind in kinds and f.end == math.inf for f in self.history.faults)

    def begin(self, kind: str, site: str, machine: str = "") -> Fault:
        return self.begin_together((kind, site, machine))[0]

    def begin_together(self, *wanted: tuple[str, str, str]) -> list[Fault]:
        with self.lock:
            now = time.time()
            faults = [Fault(kind, site, now, machine=machine) for kind, site, machine in wanted]
            self.history.faults.extend(faults)
            self._apply()
            for place in (place for fault in faults if fault.kind in OFF for place in self.network.with_reader(fault.place)):
                processes.kill(place)
                with inside(place):  # a machine without power forgets its connections, and what they had yet to send
                    run("ss", "--kill", "--tcp", "state", "connected")
            return faults

    def end(self, fault: Fault) -> None:
        with self.lock:
            fault.end = time.time()
            if fault.kind in OFF and not fault.machine and not self.active(fault.site, *OFF):
                for place in self.network.with_reader(fault.site) if self.store.setup.autostart else ():
                    self.store.boot(place)
                self.boots.append(time.time())
            self._apply()
            fault.end = time.time()

    def end_together(self, faults: list[Fault]) -> None:
        """Of links, so nothing boots."""
        with self.lock:
            for fault in faults:
                fault.end = time.time()
            self._apply()

    def _apply(self) -> None:
        for (machine, directory), site in itertools.product(self.unreachable.items(), self.history.sites):
            if faults := [f for f in self.history.faults if f.end == math.inf and self.network.separates(f, machine, site)]:
                stopping = self.store.setup.orderly and all(f.kind == "power" and f.site == site for f in faults)
                (directory / site).write_text(f"{faults[0].start + self.history.timing.detection + 3:.0f}\n" if stopping else "")
            else:
                (directory / site).unlink(missing_ok=True)
        self.network.apply(self.history.faults)

    def serve_switch(self, on_cut_off: Callable[[Fault], object]) -> None:
        """Answers the function cut_off of sites.conf. Fairway probes the same port as its reference."""
        server = socket.create_server((ROUTER, POWER_SWITCH_PORT))
        while True:
            with contextlib.suppress(OSError), server.accept()[0] as connection:
                connection.settimeout(5)
                site = site_of(connection.recv(100).decode().strip())
                hidden = self.active(site, "no_switch") or (self.store.setup.hidden_switch and self.active(site, "partition"))
                if site in self.history.sites and not hidden:
                    on_cut_off(self.begin("cut_off", site))
                    connection.sendall(b"off\n")
