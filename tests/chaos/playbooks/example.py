"""The example as docs/ansible.md describes it, from two replicating servers to the loss of a datacenter. The judge checks its history."""

import shutil
import time

from lab import check, equal
from lab.world import run

from ..deployment import on_call
from ..deployment.application import TABLE
from ..history import Fault
from .base import CONFIGURATION, AnsibleScenario
from .control import shell

ANCHOR = "    stateful: db\n"


class Example(AnsibleScenario):
    is_judged = True

    def _started(self) -> list[str]:
        return [shell(self.machines[name], "runuser -l postgres -c \"psql -Atc 'SELECT pg_postmaster_start_time()'\"") for name in ("db1", "db2")]

    def _install(self) -> None:
        control = self.control
        self.boot(settings="")
        shutil.copy(self.job.package, control.folder)
        with self.stage("the example does not run until its secrets are entered"):
            equal(control.fails(["fairway_check_password must be set", "db1: the option password of fence_ipmilan"]).changed, [], "changed hosts")
        self.enter_secrets()
        with self.stage("--check works on empty machines, and changes nothing"):
            equal(control.succeeds("--check").changed, ["db1", "db2", "ns1", "ns2"], "hosts that would change")
            check(not (control.folder / "ca").exists() and not self.machines["ns1"].path("/etc/fairway").exists(), "--check has created files")
        with self.stage("a setting that needs a restart is reported, and no database is restarted"):
            started = self._started()
            control.fails(["PostgreSQL needs a restart: wal_log_hints"], "-vvv")
            equal(self._started(), started, "the start times of the databases")
        for name in ("db2", "db1"):
            shell(self.machines[name], "systemctl restart postgresql@15-main")
        self.started = self._started()
        check(self.applications.ask(self.serving, TABLE) is not None, "the application cannot create its table")
        with self.stage("one command leads from empty machines to a pair that fails over with approval"):
            result = control.succeeds("-vvv")
            check(f"Failover needs approval, as configured, for: {self.layout.service}" in result.text, "the playbook does not report the need for approval")
        self.begin_watch()
        self.history.start = time.time()

    def _exercise(self) -> None:
        self._run_again()
        self._change()
        self._renew()
        on_call.expect_pages(self, "the rollouts", 0, 0)
        self._replace("ns2")
        equal(self._started(), self.started, "the start times of the databases")
        with self.stage("the new name server fails over when the primary's datacenter is lost"), self.without("ns1"):
            self._disaster("east")
        with self.stage("after the failover the playbook changes nothing"):
            equal(self.control.succeeds().changed, [], "changed hosts")
        self._automate()

    def _automate(self) -> None:
        with self.stage("with automatic failover the playbook waits until that is ready"):
            self.enable_automatic_failover()
            equal([node.readiness().get("ready") for node in self.nodes.values()], [True, True], "readiness")
            self.automatic = True
        with self.stage("the next failover needs no operator"), self.without("ns2"):
            self._disaster("west")

    def _run_again(self) -> None:
        with self.stage("a second run changes nothing"), self.untouched():
            equal(self.control.succeeds().changed, [], "changed hosts")
        with self.stage("the secrets are readable only by the daemon, and the CA's key is on no machine"):
            key = (self.control.folder / "ca/cluster-ca.key").read_text().splitlines()[1]
            for name in self.nodes:
                equal(shell(self.machines[name], "find /etc/fairway -perm /007 ! -name '*.pub'"), "", "files that everyone can read")
                places = "/etc/fairway /var/lib/fairway* /home/deploy /var/log/journal"
                equal(shell(self.machines[name], f'grep -rlF -e "$0" {places} || true', key), "", "files with the CA's key")
                journal = shell(self.machines[name], "journalctl --all --output=cat")
                equal([secret for secret in self.control.secrets if secret in journal], [], f"secrets in the journal of {name}")

    def _change(self) -> None:
        control, (ttl, _) = self.control, self.ttls()
        control.edit(CONFIGURATION, ANCHOR, f"{ANCHOR}    ttl: {ttl - 1}s\n")
        with self.stage("--check --diff shows what a reload would change"), self.untouched():
            result = control.succeeds("--check")
            equal(result.changed, ["ns1", "ns2"], "hosts that would change")
            check(f"added services.{self.layout.service}.ttl: {ttl - 1}s" in result.text, f"the key is not shown:\n{result.output[-2000:]}")
        with self.stage("a change is rolled out by a reload"):
            processes = [self.process(name) for name in self.nodes]
            equal(control.succeeds().changed, ["ns1", "ns2"], "changed hosts")
            equal((self.ttls(), [self.process(name) for name in self.nodes]), ([ttl - 1] * 2, processes), "the TTLs and the processes")
        with self.stage("a faulty file changes nothing"), self.untouched():
            control.edit(CONFIGURATION, "max_lag", "max_lagg")
            control.fails(["check-config refuses the configuration: /etc/fairway/fairway.yaml:", "max_lagg"])
            control.edit(CONFIGURATION, "max_lagg", "max_lag")

    def _renew(self) -> None:
        ca, machine = self.control.folder / "ca", self.machines["ns2"]
        certificate = machine.path("/etc/fairway/node.pem")
        with self.stage("a certificate that expires within 90 days is renewed"), self.untouched("ns1"):
            request = run("openssl", "req", "-new", "-subj", "/CN=ns2", "-key", machine.path("/etc/fairway/node.key"))
            certificate.write_text(run("openssl", "x509", "-req", "-CA", ca / "cluster-ca.pem", "-CAkey", ca / "cluster-ca.key", "-days", 89, text=request))
            shell(machine, "fairwayctl reload")
            equal(self.control.succeeds(playbook="rollout.yaml").changed, ["ns2"], "changed hosts")
            shell(machine, f"openssl x509 -in /etc/fairway/node.pem -checkend {800 * 86400}")
            check(machine.path("/etc/fairway/postgresql.conf").exists(), "a run without the role postgresql has removed its files")

    def _replace(self, name: str) -> None:
        with self.stage("a name server is replaced by an empty machine"), self.without(name), self.untouched("ns1"):
            old_key = self.file(name, "runbook_key.pub").split()[1]
            self.nodes[name].record_hooks()
            self.nodes[name].recorded.clear()
            fault = Fault("node_power", self.layout.hosts[name].location, time.time(), machine=name)
            self.history.faults.append(fault)
            self.world.stop([name])
            self.machines[name].replace_disk()
            self.world.start([name])
            self.control.provision(self.machines[name])
            equal(self.control.succeeds().changed, ["db1", "db2", name], "changed hosts")
            fault.end = time.time()
            check(old_key not in shell(self.machines["db1"], "cat /etc/ssh/authorized_keys/postgres"), "the old machine's key is still authorized")
        self._check("")
        on_call.expect_resolution(self, f"the replacement of {name}")
