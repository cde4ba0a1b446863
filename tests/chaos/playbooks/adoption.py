"""The three stages of docs/adopting.md on one pair, then swapped databases and their revert, and the way back."""

import secrets
import shutil

from lab import ask, check, equal

from ..deployment.scenario import AUTOMATIC_FAILOVER
from ..store import wait_for
from .base import CONFIGURATION, AnsibleScenario
from .control import SECRETS, shell

ROLLOUT, UNVERIFIED = "rollout.yaml", ("-e", "fairway_verify=false")
HOOKS = "    hooks:    # settings in /etc/fairway/postgresql.conf\n      use: postgresql\n"
EAST, WEST = "192.0.2.20", "198.51.100.20"
ENDPOINTS = 'stateful: ["{}"]\n      west:\n        addresses: [198.51.100.20]\n        stateful: ["{}"]\n'
SWAP = (CONFIGURATION, ENDPOINTS.format("10.1.0.7", "10.2.0.7"), ENDPOINTS.format("10.2.0.7", "10.1.0.7"))
# A line for each thing that a machine has only for the hooks.
HOOK_ACCESS = """grep -rs -e fairway_hooks -e wal_keep_size /etc/postgresql/15/main/pg_hba.conf ~postgres/.pgpass ~postgres/15/main/postgresql.auto.conf || true
find /etc/sudoers.d /etc/ssh /etc/fairway -type f -regextype egrep \\
    -regex '.*/(sudoers.d/fairway.*|sshd_config.d/.*fairway.*|authorized_keys/postgres|runbook_key|postgresql.conf|fence/.*)' -exec sha256sum {} + 2>/dev/null | sort
"""


class Adoption(AnsibleScenario):
    def _install(self) -> None:
        control = self.control
        self.boot(settings="wal_log_hints = on")
        shutil.copy(self.job.package, control.folder)
        self.blank = (control.folder / SECRETS).read_text()
        self.first_secrets = {"fairway_check_password": secrets.token_hex(8), "pager_url": self.world.secrets["PAGER_URL_SECRET"]}
        self._enter()
        with self.stage("a file with hooks needs their password"):
            equal(control.fails(["fairway_hook_password must be set"]).changed, [], "changed hosts")
        with self.stage("without hooks and their password, Fairway follows the primary with only the check's account"):
            control.edit(CONFIGURATION, HOOKS, "")
            check("is ready for: no service" in control.succeeds().text, "the playbook does not report that no service fails over")
            self._expect_answer(EAST)
            equal((self._roles(), self._hook_access()), (["fairway"], {}), "the roles, and the access for hooks")
        self.begin_watch()

    def _exercise(self) -> None:
        self._add_hooks()
        with self.stage("the second edit makes automatic failover ready"):
            self.enable_automatic_failover()
        self._swap()
        self._remove_hooks()

    def _add_hooks(self) -> None:
        known, processes = self.world.secrets, [self.process(name) for name in self.nodes]
        with self.stage("the first edit adds failover with approval to the running name servers"):
            self._enter(fairway_hook_password=secrets.token_hex(8), bmc_password=known["BMC_PASSWORD"], provider_password=known["PROVIDER_PASSWORD"])
            self.control.edit(CONFIGURATION, "    application: web\n", f"{HOOKS}    application: web\n")
            check(f"Failover needs approval, as configured, for: {self.layout.service}" in self.control.succeeds().text, "the playbook does not report the mode")
            equal((sorted(self._hook_access()), [self.process(name) for name in self.nodes]), (["db1", "db2", "ns1", "ns2"], processes),
                  "the machines with access for hooks, and the processes")
        with self.stage("it has installed boot fences that work"):
            output = shell(self.machines["ns1"], "fairwayctl preflight shop 2>&1")
            check("passed" in output and "boot fence" not in " ".join(output.split()), output)

    def _swap(self) -> None:
        assert self.watch
        control = self.control
        with control.edited(*SWAP):
            with self.stage("swapped databases change no node and no answer"), self.untouched():
                control.fails(["The change would break what works now", "standby", "fairway_verify=false"], playbook=ROLLOUT)
                equal(self.watch.addresses, {EAST}, "the answers")
            with self.stage("fairway_verify=false rolls them out"):
                control.succeeds(*UNVERIFIED, playbook=ROLLOUT)
                self._expect_answer(WEST)
        with self.stage("it also reverts them, and only preflight has run"):
            result = control.succeeds(*UNVERIFIED)
            check("Automatic failover is ready for: shop" in result.text, "the playbook does not report the readiness")
            equal(result.changed, ["ns1", "ns2"], "changed hosts")
            self._expect_answer(EAST)
            for node in self.nodes.values():
                node.record_hooks()
            equal({hook.step for hook in self.history.hooks}, {"preflight"}, "the hooks")

    def _remove_hooks(self) -> None:
        with self.stage("the way back to the first stage removes no access"):
            access = self._hook_access()
            self._enter()
            self.control.edit(CONFIGURATION, HOOKS, "")
            self.control.edit(CONFIGURATION, AUTOMATIC_FAILOVER, "failover: approval")
            equal(self.control.succeeds().changed, ["ns1", "ns2"], "changed hosts")
            equal((self._roles(), self._hook_access()), (["fairway", "fairway_hooks"], access), "the roles, and the access for hooks")

    def _enter(self, **for_hooks: str) -> None:
        self.control.write(SECRETS, self.blank)
        self.control.enter_secrets(**self.first_secrets, **for_hooks)

    def _expect_answer(self, address: str) -> None:
        servers = [(self.layout.delegation[name], 53) for name in self.nodes]
        wait_for(f"both name servers answer with {address}", lambda: all(list(ask(server, self.layout.service).addresses) == [address] for server in servers))

    def _roles(self) -> list[str]:
        return shell(self.machines["db1"], 'cd /; runuser -u postgres -- psql -Atc "$0"', "SELECT rolname FROM pg_roles WHERE rolname ~ 'fairway' ORDER BY 1").split()

    def _hook_access(self) -> dict[str, str]:
        return {name: found for name in (*self.nodes, "db1", "db2") if (found := shell(self.machines[name], HOOK_ACCESS))}
