"""What the scenarios with Ansible share: the machines before the first run, and what the test reads on them."""

import base64
import contextlib
import json
import pathlib
import secrets
import time
from collections.abc import Iterator
from dataclasses import dataclass

from lab import check, equal

from ..deployment.scenario import AUTOMATIC_FAILOVER, Job, Scenario
from ..history import DEFAULT_AFTER, History
from ..store import wait_for
from ..violation import Violation
from .control import ControlMachine, shell
from .watch import Watch

CONFIGURATION = "fairway/fairway.yaml"
THIRD = "    ns3: # not in a pair\n      ansible_host: 10.3.0.9\n"
ROLLOUT = """- hosts: name_servers
  become: true
  gather_facts: false
  roles: [fairway.gslb.name_server]
"""
# Two servers that replicate and know nothing of Fairway. The last rule would lock out a role whose line came after it.
DATABASE = """apt install postgresql-15
cd /etc/postgresql/15/main
printf '%s\\n' "listen_addresses = '*'" "$1" > conf.d/site.conf
printf '%s\\n' 'local all all peer' 'host replication standby 10.0.0.0/8 scram-sha-256' 'host shop shop 10.0.0.0/8 scram-sha-256' \\
    'host all all all reject' > pg_hba.conf
echo "*:*:*:standby:$0" | install -m 600 -o postgres -g postgres /dev/stdin ~postgres/.pgpass
systemctl restart postgresql@15-main
"""
PRIMARY = """runuser -l postgres -c 'psql -v ON_ERROR_STOP=1' <<END
CREATE ROLE standby LOGIN REPLICATION PASSWORD '$0';
CREATE ROLE shop LOGIN PASSWORD '$1';
CREATE DATABASE shop OWNER shop;
END
"""
STANDBY = """systemctl stop postgresql@15-main
rm -r /var/lib/postgresql/15/main
runuser -l postgres -c "pg_basebackup -d 'host=10.1.0.7 user=standby' -D /var/lib/postgresql/15/main --write-recovery-conf --checkpoint=fast"
systemctl start postgresql@15-main
"""


@dataclass(frozen=True, kw_only=True)
class AnsibleJob(Job):
    scenario: type["AnsibleScenario"]
    package: pathlib.Path
    old_package: pathlib.Path | None  # of the previous release, in the same repository

    def run(self) -> tuple[History, list[Violation]]:
        return self.scenario(self).run()


class AnsibleScenario(Scenario):
    deployment = "postgresql"  # whose machines it uses
    is_judged = False          # whether the judge checks the guarantees on its history
    watch: Watch | None = None

    def __init__(self, job: AnsibleJob) -> None:
        super().__init__(job)
        self.job, self.machines = job, self.world.machines
        self.control = ControlMachine(self.world, job.package.parent)
        self.control.write("rollout.yaml", ROLLOUT)
        if self.layout.is_pair:
            self.choose_pair()
            self.control.edit("inventory.yaml", ".0.9\n", ".0.53\n")

    def choose_pair(self) -> None:
        """As the guide describes it."""
        self.control.edit("inventory.yaml", THIRD, "")
        self.control.write(CONFIGURATION, (self.control.folder / "fairway-pair.yaml").read_text())

    @property
    def _second_service(self) -> str:
        """The configuration is that of the control machine."""
        return ""

    def run(self) -> tuple[History, list[Violation]]:
        if self.is_judged:
            return super().run()
        try:
            self._install()
            self._exercise()
            return self.history.snapshot(), self.violations
        finally:
            for machine in self.machines.values():
                machine.save_logs()

    @contextlib.contextmanager
    def stage(self, promise: str) -> Iterator[None]:
        print(time.strftime("%T", time.gmtime()), "stage:", promise, flush=True)
        yield
        if self.watch:
            self.watch.verify()
        with open(self.world.logs / "stages.txt", "a") as log:
            log.write(f"{promise}\n")

    def boot(self, settings: str) -> None:
        """`settings` are those of PostgreSQL."""
        self.world.start([name for name in self.layout.hosts if name != "admin"], stagger=0)
        password = secrets.token_hex(8)
        for name in (*self.nodes, "db1", "db2"):
            self.control.provision(self.machines[name])
        for name in ("db1", "db2"):
            shell(self.machines[name], DATABASE, password, settings)
        shell(self.machines["db1"], PRIMARY, password, self.world.secrets["APPLICATION_PASSWORD"])
        shell(self.machines["db2"], STANDBY)

    def enter_secrets(self) -> None:
        """The two passwords have characters that mean something to Ansible, the shell, SQL or .pgpass."""
        known, check_password = self.world.secrets, secrets.token_hex(8) + '{{x}}"$'
        for_etcd = {} if self.layout.is_pair else {f"fairway_etcd_{name}": secrets.token_hex(8) + ":{{x}}$" for name in ("password", "root_password")}
        self.control.enter_secrets(fairway_check_password=check_password, fairway_hook_password=secrets.token_hex(8) + ":\\;#",
                                   bmc_password=known["BMC_PASSWORD"], provider_password=known["PROVIDER_PASSWORD"],
                                   pager_url=f"{known['PAGER_URL_SECRET']}?key={secrets.token_hex(8)}&team=dns", **for_etcd)
        self.control.secrets |= {check_password[:16], base64.b64encode(check_password.encode()).decode()}

    def begin_watch(self) -> None:
        self.watch = Watch(self.layout, list(self.nodes))

    def without(self, name: str) -> contextlib.AbstractContextManager[None]:
        assert self.watch
        return self.watch.without(name)

    def file(self, node: str, name: str) -> str:
        return self.machines[node].path(f"/etc/fairway/{name}").read_text()

    def process(self, node: str) -> dict[str, object]:
        return json.loads(shell(self.machines[node], "fairwayctl --json version"))

    def state(self, node: str) -> str:
        """Its files, its process, and its reloads."""
        return shell(self.machines[node], "find /etc/fairway -type f -printf '%p %m %u %g ' -exec sha256sum {} ';' | sort; ls -d /var/lib/fairway*; "
                                          "fairwayctl --json version; fairwayctl --json history --kind reload")

    @contextlib.contextmanager
    def untouched(self, *nodes: str) -> Iterator[None]:
        """By default all."""
        before = {node: self.state(node) for node in nodes or self.nodes}
        yield
        equal({node: self.state(node) for node in before}, before, "the name servers are unchanged")

    def ttls(self) -> list[int]:
        return [node.service_status()["ttl"] for node in self.nodes.values()]

    def enable_automatic_failover(self) -> None:
        """The last step of the guide."""
        self.control.edit(CONFIGURATION, "failover: approval", AUTOMATIC_FAILOVER)
        self.history.failover_after = DEFAULT_AFTER
        check(f"Automatic failover is ready for: {self.layout.service}" in self.control.succeeds().text, "the playbook does not report the readiness")

    def wait_until_ready(self) -> None:
        wait_for("automatic failover is ready", lambda: all(node.readiness().get("ready") for node in self.nodes.values()))
