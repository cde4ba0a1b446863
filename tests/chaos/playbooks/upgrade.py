"""Installs the previous release from apt on two name servers without a cluster, links them, and upgrades them."""

import shutil

from lab import check, equal

from .base import CONFIGURATION, AnsibleScenario
from .debs import version_of

FILES = '      db.password: "{{ fairway_check_password }}"\n'
NODE = """      node.yaml: "node: {datacenter: {{ 'east, runbook: false' if inventory_hostname == 'ns1' else 'west, runbook: true' }}}"\n"""


class Upgrade(AnsibleScenario):
    def _versions(self) -> list[object]:
        return [self.process(name)["version"] for name in self.nodes]

    def _install(self) -> None:
        assert self.job.old_package
        control, self.old = self.control, version_of(self.job.old_package)
        self.boot(settings="wal_log_hints = on")
        self.enter_secrets()
        control.edit(CONFIGURATION, "failover: approval", "failover: automatic")
        self.pair = (control.folder / CONFIGURATION).read_text()
        # With the pair's `http.listen`, because a change of it would replace the process, which then abstains until its first probes.
        control.write(CONFIGURATION, "include: [node.yaml, local.d/*.yaml]\n" + self.pair[self.pair.index("zones:"):])
        control.edit("inventory.yaml", FILES, FILES + NODE)
        control.edit("inventory.yaml", "fairway_*.deb", f"fairway={self.old}")
        # Unlinked name servers are not both ready, so the playbook does not verify that.
        site = (control.folder / "site.yaml").read_text()
        control.write("unlinked.yaml", site[:site.index("- name: Verify the failover")])
        with self.stage("the previous release is installed from apt on name servers without a cluster"):
            control.succeeds(playbook="unlinked.yaml")
            equal(self._versions(), [self.old] * 2, "versions")
            check(not (control.folder / "ca").exists(), "a CA was created without a cluster")
        self.begin_watch()

    def _exercise(self) -> None:
        control, new = self.control, version_of(self.job.package)
        with self.stage("the two name servers become a pair, which is ready"):
            control.write(CONFIGURATION, self.pair)
            control.edit("inventory.yaml", NODE, "")
            check("Automatic failover is ready for: shop" in control.succeeds().text, "the playbook does not report the readiness")
            self._check("")
        with self.stage("--check shows an upgrade from apt"), self.untouched():
            result = control.succeeds("--check", "-e", f"fairway_package=fairway={new}", playbook="rollout.yaml")
            check(f"install the package {new}" in result.text, result.output)
        shutil.copy(self.job.package, control.folder)
        control.edit("inventory.yaml", f"fairway={self.old}", "fairway_*.deb")
        with self.stage("the package is not installed if the new version refuses the configuration"), self.untouched():
            control.edit(CONFIGURATION, "max_lag", "max_lagg")
            control.fails(["max_lagg"], playbook="rollout.yaml")
            control.edit(CONFIGURATION, "max_lagg", "max_lag")
        with self.stage("the upgrade loses no query"):
            equal(control.succeeds(playbook="rollout.yaml").changed, ["ns1", "ns2"], "changed hosts")
            equal(self._versions(), [new] * 2, "versions")
        with self.stage("an older package is refused"), self.untouched():
            control.fails(["is older than the installed"], "-e", f"fairway_package=fairway={self.old}", playbook="rollout.yaml")
