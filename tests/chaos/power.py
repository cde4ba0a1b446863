"""The sites' power and connectivity: records faults, and keeps the packet filter and the stand-in for ssh in step with them."""

import contextlib
import math
import socket
import threading
import time
from collections.abc import Callable

from . import processes
from .history import Fault, History
from .name_server import POWER_SWITCH_PORT
from .network import ROUTER, Network, inside, run
from .store import Store

OFF = ("power", "cut_off")


class Power:
    def __init__(self, store: Store, network: Network, history: History) -> None:
        self.store, self.network, self.history, self.lock = store, network, history, threading.RLock()
        self.boots: list[float] = []
        self.unreachable = store.machines / "unreachable"
        self.unreachable.mkdir()

    def active(self, site: str, *kinds: str) -> bool:
        return any(f.site == site and f.kind in kinds and f.end == math.inf for f in self.history.faults)

    def begin(self, kind: str, site: str) -> Fault:
        with self.lock:
            fault = Fault(kind, site, time.time())
            self.history.faults.append(fault)
            self._apply()
            if kind in OFF:
                processes.kill(site)
                with inside(site):  # a machine without power forgets its connections, and what they had yet to send
                    run("ss", "--kill", "--tcp", "state", "connected")
            return fault

    def end(self, fault: Fault) -> None:
        with self.lock:
            fault.end = time.time()
            if fault.kind in OFF and not self.active(fault.site, *OFF):
                self.store.boot(fault.site)
                self.boots.append(time.time())
            self._apply()
            fault.end = time.time()

    def _apply(self) -> None:
        for site in self.history.sites:
            if self.active(site, *OFF, "partition"):
                (self.unreachable / site).touch()
            else:
                (self.unreachable / site).unlink(missing_ok=True)
        self.network.apply(self.history.faults)

    def serve_switch(self, on_cut_off: Callable[[Fault], object]) -> None:
        """Answers the function cut_off of sites.conf. Fairway probes the same port as its reference."""
        server = socket.create_server((ROUTER, POWER_SWITCH_PORT))
        while True:
            with contextlib.suppress(OSError), server.accept()[0] as connection:
                connection.settimeout(5)
                site = connection.recv(100).decode().strip()
                if site in self.history.sites and not (self.store.setup.hidden_switch and self.active(site, "partition")):
                    on_cut_off(self.begin("cut_off", site))
                    connection.sendall(b"off\n")
