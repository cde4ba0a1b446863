"""The deployment three-locations. Its shell steps set up the databases, etcd, the CAs and the secondary, and the role does the rest."""

import dataclasses
import json
import shutil

from lab import check, equal
from lab.world import run

from ..deployment.cluster_checks import cluster_is_complete
from ..deployment.scenario import AUTOMATIC_FAILOVER
from .base import CONFIGURATION, AnsibleJob, AnsibleScenario
from .control import shell

ROLLOUT = "rollout.yaml"
SECONDARY = "      ns4: [203.0.113.70]\n    transfer:\n      secondaries: [203.0.113.70]\n      key: transfer.key\n"
DNSSEC = "    dnssec:\n      key: gtm.example.com.key\n"


class Cluster(AnsibleScenario):
    deployment = "three-locations"

    def __init__(self, job: AnsibleJob) -> None:
        super().__init__(dataclasses.replace(job, optional=True))

    def _install(self) -> None:
        control, folder = self.control, self.world.directory / "folder"
        self.layout.steps = [step for step in self.layout.steps if "fairway.yaml" not in (folder / step.path).read_text()]
        self.world.install()
        for name in self.nodes:
            control.provision(self.machines[name])
            shell(self.machines[name], f"apt-get install --yes ./repository/{self.job.package.name}")  # dpkg has to know the package
        hosts = {name: {"ansible_host": self.layout.hosts[name].addresses[1]} for name in self.nodes}
        control.write("inventory.yaml", json.dumps({"name_servers": {"hosts": hosts}}))
        control.write(CONFIGURATION, self._configuration())
        control.edit(CONFIGURATION, "failover: approval", AUTOMATIC_FAILOVER)
        control.edit(CONFIGURATION, "datacenters:\n", f"{SECONDARY}{DNSSEC}datacenters:\n")
        for file in (*folder.glob("files/name-servers/etc/fairway/*.password"), *folder.glob("shared/*.key"), folder / "shared/etcd-ca.pem"):
            shutil.copy(file, control.folder / "fairway")
        shell(self.machines["ns1"], "install -m 640 -g fairway shared/ns1/node.* shared/cluster-ca.pem /etc/fairway/")
        with self.stage("no second CA is created beside that of the shell steps"):
            control.fails(["A certificate for ns2, ns3 needs the existing CA"], playbook=ROLLOUT)
            check(not (control.folder / "ca").exists(), "a CA was created")
        with self.stage("with that CA, three nodes start and form a cluster"):
            for name in ("cluster-ca.pem", "cluster-ca.key"):
                control.write(f"ca/{name}", self.machines["admin"].path(f"/root/{name}").read_text())
            control.encrypt("ca/cluster-ca.key")
            control.succeeds(playbook=ROLLOUT)
            equal(self.file("ns1", "node.pem"), (folder / "shared/ns1/node.pem").read_text(), "the certificate that ns1 had")
            cluster_is_complete(self)
            self.wait_until_ready()
        self.begin_watch()

    def _exercise(self) -> None:
        control, ca = self.control, self.control.folder / "ca"
        with self.stage("a run without the CA changes nothing in a cluster with a signed zone"), self.untouched():
            equal(control.succeeds("-e", "fairway_ca_directory=elsewhere", playbook=ROLLOUT).changed, [], "changed hosts")
        with self.stage("another CA is refused"), self.untouched():
            (control.folder / "other").mkdir()
            run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=prod", "-keyout", control.folder / "other/cluster-ca.key",
                "-out", control.folder / "other/cluster-ca.pem")
            control.fails(["is not trusted by ns1, ns2, ns3"], "-e", "fairway_ca_directory=other", playbook=ROLLOUT)
        with self.stage("a CA that expires within 90 days is renewed, and the nodes stay connected"):
            expiring = run("openssl", "x509", "-in", ca / "cluster-ca.pem", "-key", self.machines["admin"].path("/root/cluster-ca.key"), "-days", 30)
            control.write("ca/cluster-ca.pem", expiring)
            for name in self.nodes:
                self.machines[name].path("/etc/fairway/cluster-ca.pem").write_text(expiring)
            equal(control.succeeds(playbook=ROLLOUT).changed, list(self.nodes), "changed hosts")
            for name in self.nodes:
                shell(self.machines[name], f"openssl x509 -in /etc/fairway/cluster-ca.pem -checkend {3000 * 86400}")
            cluster_is_complete(self)
        with self.stage("the loss of a zone's key is refused"), self.untouched():
            control.edit(CONFIGURATION, DNSSEC, "")
            control.fails(["The configuration is refused", "fairway_force=true"], playbook=ROLLOUT)
