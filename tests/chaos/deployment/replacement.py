"""Replaces a node of `three-locations` with an empty machine, by the commands that docs/cluster-operations.md prints."""

import re
import shutil
import textwrap
import time
from dataclasses import dataclass

from lab import Failure
from lab.world import ROOT

from ..history import History
from ..violation import Violation
from . import on_call
from .layout import RUN_ON
from .scenario import RECOVERY, Job, Scenario

PAGE, HEADING = ROOT / "docs/cluster-operations.md", "### Replacing a node\n"
NODE = "ns3"  # the one that the manual replaces


@dataclass(frozen=True)
class ReplacementJob(Job):
    @property
    def title(self) -> str:
        return f"{super().title} replacement of {NODE}"

    def run(self) -> tuple[History, list[Violation]]:
        return Replacement(self).run()


def printed_commands() -> list[tuple[str, str]]:
    """Each block of the section, once for each machine that its first line names."""
    section = PAGE.read_text().partition(HEADING)[2].partition("\n### ")[0]
    blocks = [textwrap.dedent(block) for block in re.findall(r"^ *```sh\n(.*?)^ *```$", section, re.M | re.S)]
    if not blocks or not all(block.startswith(RUN_ON) for block in blocks):
        raise Failure(f"every block below '{HEADING.strip()}' in {PAGE} must begin with '{RUN_ON}'")
    return [(host, block) for block in blocks for host in block.partition("\n")[0].removeprefix(RUN_ON).split()]


class Replacement(Scenario):
    reboots = False

    def _exercise(self) -> None:
        world, machine, location = self.world, self.world.machines[NODE], self.layout.hosts[NODE].location
        old_key = machine.path("/etc/fairway/runbook_key.pub").read_text().split()[1]
        own_settings = machine.path("/etc/fairway/local.d/http.yaml").read_text()
        shutil.rmtree(machine.folder / "shared")  # the operator has deleted the folder of the installation
        faults = world.lose(location)
        self.expect("REPLACE", f"the other nodes have lost {NODE}",
                    lambda: all(any(not member.get("heard") for member in node.status().get("cluster", {}).get("nodes", [])) for node in self._running()),
                    RECOVERY, needed=True)
        machine.replace_disk()
        world.start([NODE])
        for host, block in printed_commands():
            result = world.machines[host].run("bash", "-ec", block.replace("ETCD_ROOT_PASSWORD", world.secrets["ETCD_ROOT_PASSWORD"]))
            self.expect("REPLACE", f"the commands succeed on {host}:\n{block}{result.stdout[-500:]}", lambda: result.returncode == 0, 0, needed=True)
        self._check("")
        self.expect("REPLACE", "all etcd members are healthy", self._etcd_is_healthy, RECOVERY, needed=True)
        self._expect_served("REPLACE")
        self._expect_healthy("REPLACE", self.layout.sites[1])
        self._preflight("REPLACE")
        for fault in faults:
            fault.end = time.time()
        self.expect("REPLACE", f"{NODE} has its own address again", lambda: machine.path("/etc/fairway/local.d/http.yaml").read_text() == own_settings, 0)
        for name in (host.name for hosts in self.layout.databases.values() for host in hosts):
            keys = world.machines[name].path("/etc/ssh/authorized_keys/postgres").read_text()
            self.expect("REPLACE", f"{name} has one key for each node, and not the old one",
                        lambda: len(keys.splitlines()) == len(self.nodes) and old_key not in keys, 0)
        on_call.expect_resolution(self, f"the replacement of {NODE}")

    def _etcd_is_healthy(self) -> bool:
        endpoints = ",".join(self.layout.configuration["cluster"]["etcd"]["endpoints"])
        return not self.world.machines[NODE].run("etcdctl", f"--endpoints={endpoints}", "--cacert=/etc/etcd/etcd-ca.pem",
                                                 f"--user=root:{self.world.secrets['ETCD_ROOT_PASSWORD']}", "endpoint", "health").returncode
