"""The machines of a deployment with their network and power, and what is outside of it: the references, the power switch and the pager."""

import itertools
import json
import math
import pathlib
import random
import re
import secrets
import shutil
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from lab import Failure, pki
from lab.network import Network, disconnect, inside
from lab.web import Request, WebServer
from lab.world import run

from ..history import Fault, History, Page
from ..pager import page_of
from . import addresses
from .layout import Host, Layout, Step
from .machine import Image, Machine
from .power_switches import PowerSwitches

TEST = "203.0.113.1"
REFERENCES = ("203.0.113.8", "203.0.113.9")
PAGER_PORT, SWITCH_PORT = 9099, 9000
PLACEHOLDER = re.compile(r"\b[A-Z][A-Z_]*_(?:PASSWORD|SECRET)\b")
STAGGER = 3.0  # machines that get power together begin to boot within so many seconds
LATE = 4.0     # seconds between the start of a machine's services and late addresses: enough to reach systemd's default start limit


class World:
    def __init__(self, layout: Layout, tree: pathlib.Path, group: pathlib.Path, logs: pathlib.Path, history: History, rng: random.Random,
                 files: dict[str, str]) -> None:
        self.layout, self.logs, self.history, self.rng = layout, logs, history, rng
        self.lock = threading.RLock()
        self.off = set(layout.hosts)
        self.messages: list[dict[str, Any]] = []  # that the pager has received
        self.test_pages: list[Page] = []          # of `fairwayctl test-page`, which belong to no incident
        self.links: list[str] = []                # of the last page that has fired
        self.switched_on: set[str] = set()        # the sites whose databases a power switch is booting
        self.switching_off: set[str] = set()      # and those whose order a slow one has accepted
        self.switch_delay = 0.0                   # seconds from an order until the power is off
        self.secrets = {"PAGER_URL_SECRET": f"http://{TEST}:{PAGER_PORT}/"}
        self.network = Network(TEST)
        self.directory = pathlib.Path("/run/deployment")
        self.directory.mkdir()
        pki.authority(self.directory)
        image, folder = Image(self.directory / "machines", tree, self.directory / "ca.pem", group), self._copy_folder(files)
        self.machines = {name: Machine(name, image, folder, logs) for name in layout.hosts if any(name in step.hosts for step in layout.steps)}
        # Every second boot of a machine is one with late addresses. The first is that of the installation.
        self.late_boots = {name: itertools.cycle((False, True)) for name in self.machines}
        for host in layout.hosts.values():
            self._connect(host)
        for address in REFERENCES:
            run("ip", "address", "add", address, "dev", "lo")
            WebServer(address, 53)
        self.power_switches = PowerSwitches(folder, self.directory / "bmc", TEST, SWITCH_PORT)
        WebServer(TEST, SWITCH_PORT, self._switch)
        WebServer(TEST, PAGER_PORT, self._page)

    def _copy_folder(self, files: dict[str, str]) -> pathlib.Path:
        """The operator's copy: the secrets are filled in and `files` are added."""
        folder = shutil.copytree(self.layout.folder, self.directory / "folder")
        for file in filter(pathlib.Path.is_file, folder.rglob("*")):
            file.write_text(PLACEHOLDER.sub(lambda name: self.secrets.setdefault(name[0], secrets.token_hex(8)), file.read_text()))
        for name, text in files.items():
            (folder / name).write_text(text)
        return folder

    def namespace(self, name: str) -> str:
        """That of an application has the name of its datacenter, where the local writers of clients.py run."""
        return next((site for site, host in self.layout.applications.items() if host.name == name), name)

    def _connect(self, host: Host) -> None:
        self.network.add(self.namespace(host.name), *host.addresses)
        addresses.assign(self.namespace(host.name), host.addresses, TEST)

    def install(self) -> None:
        self.start(list(self.layout.hosts), stagger=0)
        self.run_steps(self.layout.steps)

    def run_steps(self, steps: list[Step]) -> None:
        for step in steps:
            for name in self.rng.sample(step.hosts, len(step.hosts)):
                result = self.machines[name].run("sh", "-e", step.path)
                if result.returncode:
                    raise Failure(f"{step.path} exits with {result.returncode} on {name}:\n{result.stdout[-1500:]}")

    def start(self, names: list[str], stagger: float = STAGGER) -> None:
        """They boot at once, each after a delay that the seed selects. The power switch waits meanwhile."""
        filtering = threading.Lock()

        def boot(name: str, delay: float) -> None:
            time.sleep(delay)
            with filtering:
                self.off.discard(name)
                self._filter()
            self.history.work.append((time.time(), f"{name} starts"))
            if name in self.machines:
                self._boot(name)

        with self.lock, ThreadPoolExecutor(len(names)) as pool:
            list(pool.map(boot, names, [self.rng.uniform(0, stagger) for _ in names]))

    def _boot(self, name: str) -> None:
        """network-online.target does not wait for late addresses, as with Debian's `allow-hotplug`."""
        machine = self.machines[name]
        if not next(self.late_boots[name]):
            return machine.boot()
        addresses.withdraw(name)
        machine.boot()
        machine.run("systemctl", "start", "basic.target")  # returns when the services begin to start
        time.sleep(LATE)
        addresses.assign(name, self.layout.hosts[name].addresses, TEST)
        self.history.work.append((time.time(), f"{name} gets its addresses"))

    def stop(self, names: list[str]) -> None:
        """Cuts their power at one moment, as far as the network shows."""
        with self.lock:
            self.off.update(names)
            self._filter()
            for name in names:
                if name in self.machines:
                    self.machines[name].cut_power()
                with inside(self.namespace(name)):  # a machine without power forgets its connections, and what they had yet to send
                    run("ss", "--kill", "--tcp", "state", "connected")

    def _filter(self) -> None:
        self.network.filter("power", disconnect([self.namespace(name) for name in self.off]))

    def lose(self, location: str) -> list[Fault]:
        """The judge knows the name servers of a cluster as machines of their own."""
        now = time.time()
        faults = [Fault("power", location, now)] if location in self.history.sites else []
        faults += [Fault("node_power", location, now, machine=name) for name, there in self.history.machines.items() if there == location]
        self.history.faults.extend(faults)
        self.stop(self.hosts_in(location))
        self.power_switches.set_site(location, False)
        return faults

    def restore(self, location: str, faults: list[Fault]) -> None:
        """All its machines that are off boot, also an old primary that the power switch has cut off."""
        self.power_switches.set_site(location, True)
        self.start([name for name in self.hosts_in(location) if name in self.off])
        for fault in (*faults, *self._cut_offs(location)):
            fault.end = time.time()

    def hosts_in(self, location: str) -> list[str]:
        return [name for name, host in self.layout.hosts.items() if host.location == location]

    def _cut_offs(self, site: str) -> list[Fault]:
        return [f for f in self.history.faults if (f.kind, f.site, f.end) == ("cut_off", site, math.inf)]

    def _switch(self, request: Request) -> None:
        """As in a cloud, a machine counts as on until it is switched off."""
        _, action, site = request.path.split("/")
        if action == "status":
            return request.reply(404 if self._is_switched_off(site) else 200)
        if action == "on":
            return self._switch_on(site, request)
        if not self.switch_delay:
            self._switch_off(site)
        elif site not in self.switching_off and not self._is_switched_off(site):
            self.switching_off.add(site)
            self.history.work.append((time.time(), f"a power switch accepts the order to switch {site} off"))
            timer = threading.Timer(self.switch_delay, self._switch_off, (site,))
            timer.daemon = True
            timer.start()
        request.reply()

    def _switch_off(self, site: str) -> None:
        self.history.faults.append(Fault("cut_off", site, time.time()))
        self.stop([host.name for host in self.layout.databases[site]])
        self.switching_off.discard(site)

    def _is_switched_off(self, site: str) -> bool:
        return bool(self._cut_offs(site)) and site not in self.switched_on

    def _switch_on(self, site: str, request: Request) -> None:
        """The power is on at once, but the fault lasts until the machines have booted."""
        def boot(faults: list[Fault]) -> None:
            self.start([host.name for host in self.layout.databases[site]], stagger=0)
            for fault in faults:
                fault.end = time.time()
            self.switched_on.discard(site)

        if self._is_switched_off(site):
            self.switched_on.add(site)
            threading.Thread(target=boot, args=(self._cut_offs(site),), daemon=True).start()
        request.reply()

    def _page(self, request: Request) -> None:
        message = json.loads(request.body)
        self.messages.append(message)
        for alert in message["alerts"]:
            if alert["status"] == "firing":
                self.links = [alert["annotations"].get(name, "") for name in ("status_url", "runbook_url")]
        pages = self.test_pages if message["commonLabels"].get("test") == "true" else self.history.pages
        pages.append(page_of(message, time.time()))
        with open(self.logs / "pages.jsonl", "ab") as log:
            log.write(request.body)
        request.reply()
