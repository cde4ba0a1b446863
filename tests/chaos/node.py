"""A node of a cluster: its own edition of the configuration, its release, and its daemon."""

import os
import pathlib
import shutil
import signal
from dataclasses import dataclass
from typing import Any

from lab import pki

from . import processes
from .clients import SERVICE, ZONE
from .etcd import CLUSTER_NAME, Etcd
from .events import sleep_until
from .history import RENAMED, History
from .name_server import HOOK_TIMEOUTS as FULL_TIMEOUTS
from .name_server import WRAPPER, NameServer, stateless_services
from .network import NODES, address
from .store import Store

OLD = "old"  # the directory of the older release, below that of the programs
# Short, because another node takes over only after the timeout of a hook.
HOOK_TIMEOUTS = {"fence": 15, "promote": 20, "unfence": 20, "rejoin": 25, "preflight": 30}


@dataclass(frozen=True)
class Edition:
    """What rollouts change."""

    members: frozenset[str] = frozenset(NODES[:3])
    path: str = "/healthz"
    billing: bool = False  # a second service of the database
    renamed: frozenset[str] = frozenset()
    linked: bool = True    # a node of a pair has the section `cluster`


class Node(NameServer):
    def __init__(self, name: str, store: Store, programs: pathlib.Path, hooks: pathlib.Path, history: History, etcd: Etcd) -> None:
        assert store.setup.cluster
        super().__init__(store, programs, hooks, history.commands, name)
        self.history, self.etcd, self.setup, self.edition = history, etcd, store.setup.cluster, Edition()
        self.in_service = name in self.edition.members  # False before it is added, and once it is removed
        self.running = False                            # it has been started, and no event has ended it since
        self.release, self.own_hooks = (programs, hooks), store.machines / f"{name}-hooks"
        pki.certificate(store.machines, name)
        if self.setup.old:
            self.programs, self.hooks = programs / f"{store.logs.name}-{name}", programs / OLD / hooks.relative_to(programs)
            self.programs.mkdir()
            self.older = programs / OLD, self.hooks
            self.install(*self.older)
        else:
            self.own_hooks.symlink_to(hooks)

    @property
    def answers_queries(self) -> bool:
        return self.running and not self._is_witness(self.node)

    def _is_witness(self, node: str) -> bool:
        return self.setup.witness and node == NODES[2]

    def install(self, programs: pathlib.Path, hooks: pathlib.Path) -> None:
        """Replaces the files at once, as a package does."""
        self.installed = programs
        for name in ("fairwayd", "fairwayctl"):
            os.link(programs / name, self.programs / "new")
            (self.programs / "new").replace(self.programs / name)
        self.own_hooks.with_suffix(".new").symlink_to(hooks)
        self.own_hooks.with_suffix(".new").replace(self.own_hooks)

    def runs_installed(self) -> bool:
        """Every daemon of this node is the program that was installed last."""
        try:
            return {os.path.samefile(f"/proc/{pid}/exe", self.installed / "fairwayd") for pid in processes.find(self.place, "fairwayd")} == {True}
        except OSError:
            return False

    def name_of(self, site: str) -> str:
        return site + RENAMED if site in self.edition.renamed else site

    def configuration(self) -> dict[str, Any]:
        configuration, sites = super().configuration(), self.store.setup.sites
        shop = configuration["services"][SERVICE]
        shop["policy"]["order"] = order = list(map(self.name_of, sites))
        shop["endpoints"] = {self.name_of(site): endpoint for site, endpoint in shop["endpoints"].items()}
        shop["hooks"] = self._hooks(list(shop["hooks"]))
        configuration["services"].update(stateless_services(shop["endpoints"], order))
        if self.edition.billing:
            configuration["services"][f"billing.{ZONE}"] = shop
        configuration["checks"]["web"]["path"] = self.edition.path
        configuration["datacenters"] = {self.name_of(site): {"region": site} for site in sites}
        configuration["zones"] = {ZONE: {"nameservers": {node: [address(node)] for node in NODES[:2]}}}
        configuration["dns"]["threads"] = 1
        files = {"cert": f"{self.node}.pem", "key": f"{self.node}.key", "ca": "ca.pem"}
        nodes = {node: {"datacenter": self.name_of(self.history.machines[node]), "url": f"https://{address(node)}:9555",
                        "role": "witness" if self._is_witness(node) else "full"} for node in sorted(self.edition.members)}
        cluster = {"name": CLUSTER_NAME, "tls": {key: str(self.store.machines / file) for key, file in files.items()}, "nodes": nodes, "etcd": self.etcd.settings()}
        return {"node": {"name": self.node}, "cluster": cluster, **configuration}

    def _hooks(self, steps: list[str]) -> dict[str, object]:
        """The shipped hooks find a site by its name, and take every other name in sites.conf for a standby. So a rename needs another file."""
        text, sites_conf = self.sites_conf.read_text(), self.sites_conf.with_stem("-".join(["sites", *sorted(self.edition.renamed)]))
        if not sites_conf.exists():
            for site in self.edition.renamed:
                text = text.replace(f"[{site}]", f"[{self.name_of(site)}]")
            sites_conf.write_text(text)
        wrapper, setting = [str(WRAPPER), str(self.store.logs)], f"FAIRWAY_{self.store.runbook.upper()}={sites_conf}"
        timeouts = FULL_TIMEOUTS if self.store.setup.patient else {step: seconds * self.store.slowness for step, seconds in HOOK_TIMEOUTS.items()}
        hooks = {step: (f"{self.store.machines}/@NODE@-hooks/{step}.sh", timeouts[step]) for step in steps}
        if self.setup.prepare:
            hooks["prepare"] = str(self.store.machines / "prepare"), round(self.setup.prepare) + 5
        return {step: {"exec": [*wrapper, program, setting], "timeout": f"{seconds}s"} for step, (program, seconds) in hooks.items()}

    def start(self) -> None:
        processes.kill(self.place, "fairwayd", "setsid")  # one that was still starting when an event sent its signal
        super().start()
        self.running = True

    def stop(self) -> None:
        """Waits until the daemon has ended."""
        processes.send(daemons := processes.find(self.place, "fairwayd"), signal.SIGTERM)
        sleep_until(lambda: not any(map(processes.is_alive, daemons)), 30)

    def wipe(self) -> None:
        shutil.rmtree(self.state, ignore_errors=True)
