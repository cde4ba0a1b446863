"""The example with three name servers, on machines that were not prepared for it, and the wrong changes that it has to stop."""

import shutil

from lab import check, equal
from lab.world import run

from ..deployment.cluster_checks import cluster_is_complete
from ..store import wait_for
from .base import CONFIGURATION, AnsibleScenario
from .control import shell

ROLLOUT, HBA = "rollout.yaml", "/etc/postgresql/15/main/pg_hba.conf"
HARDEN = f"""cd /etc/postgresql/15/main
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db -keyout server.key -out server.pem
chown postgres server.key
printf '%s\\n' 'ssl = on' "ssl_cert_file = '$PWD/server.pem'" "ssl_key_file = '$PWD/server.key'" > conf.d/tls.conf
sed -i '/replication/s/^host /hostssl /' {HBA}
chown root:postgres {HBA}
systemctl reload postgresql@15-main
"""
ALLOW = 'echo "AllowUsers $0" > /etc/ssh/sshd_config.d/users.conf; systemctl reload ssh'
RENAME = 'echo "$0" > /etc/hostname; echo "127.0.1.1 $0" >> /etc/hosts; hostname "$0"'
PATH = "    path: /healthz\n"
WRONG = {"address": (CONFIGURATION, "[192.0.2.20]", "[192.0.2.21]"),
         "port": (CONFIGURATION, PATH, f"{PATH}    port: 444\n"),
         "path": (CONFIGURATION, "/healthz", "/health"),
         "password": ("inventory.yaml", "{{ fairway_check_password }}", "mistyped"),
         "CA file": (CONFIGURATION, PATH, f"{PATH}    tls: {{ca: cluster-ca.pem}}\n")}
FAILING = "services:\n  new.gtm.example.com: {policy: weighted, application: web, endpoints: {east: {addresses: [192.0.2.21]}}}\n"


class Locations(AnsibleScenario):
    deployment = "three-locations"

    def _install(self) -> None:
        self._prepare()
        self._obstacles()
        self._first_run()

    def _exercise(self) -> None:
        self._second_run()
        self._wrong_changes()
        self._alarms()
        self._listen()
        self._replace()
        self._maintain_etcd()
        self._reboot()

    def _prepare(self) -> None:
        self.boot(settings="wal_log_hints = on")
        shutil.copy(self.job.package, self.control.folder)
        self.enter_secrets()
        self.control.write("etcd.yaml", (self.control.folder / ROLLOUT).read_text().replace("gslb.name_server", "gslb.etcd"))
        shell(self.machines["db1"], HARDEN)
        for name in ("ns2", "ns3"):
            shell(self.machines[name], RENAME, f"ip-10-{name[-1]}-0-9")

    def _obstacles(self) -> None:
        control, machine = self.control, self.machines["ns2"]
        with self.stage("an sshd that excludes postgres is reported with its rule"):
            shell(self.machines["db2"], ALLOW, "deploy postgres@10.1.0.9")
            control.fails(["Add postgres@10.2.0.9 to AllowUsers"])
            shell(self.machines["db2"], ALLOW, "deploy postgres@10.0.0.0/8")
        with self.stage("another etcd is left alone, also while it is stopped"):
            shell(machine, "systemctl start etcd; systemctl stop etcd")
            equal(control.fails(["The etcd on ns2 was not installed by this playbook"], playbook="etcd.yaml").changed, [], "changed hosts")
            shell(machine, "rm -r /var/lib/etcd/default")
        with self.stage("--check works on empty machines"):
            control.succeeds("--check")
            check(not (control.folder / "ca").exists() and not machine.path("/etc/etcd").exists(), "--check has created files")

    def _first_run(self) -> None:
        with self.stage("one command leads to failover with approval in three locations, and ends with the test page"):
            result = self.control.succeeds("-vvv")
            check(f"Failover needs approval, as configured, for: {self.layout.service}" in result.text, "the playbook does not report the mode")
            check("Sent 3 test pages" in result.text, "the playbook does not report the test page")
            check("http://10.1.0.9:9553" in (self.world.logs / "pages.jsonl").read_text(), "no page links to the private address")
            cluster_is_complete(self)
        self.begin_watch()
        with self.stage("the last step of the guide makes automatic failover ready"):
            self.enable_automatic_failover()

    def _second_run(self) -> None:
        folder = self.control.folder
        with self.stage("pg_hba.conf keeps its owner and its demand for TLS, and the check's role has a limit"):
            found = [shell(self.machines[name], f"stat -c %U {HBA}; awk '/ fairway/ {{print $1}}' {HBA} | uniq").split() for name in ("db1", "db2")]
            equal(found, [["root", "hostssl"], ["postgres", "host"]], "the owners and the types of the rules")
            equal(shell(self.machines["db1"], 'cd /; runuser -u postgres -- psql -Atc "$0"', "SELECT rolconnlimit FROM pg_roles WHERE rolname = 'fairway'"),
                  "50", "the connection limit")
        with self.stage("git would add no key of a CA"):
            run("git", "init", "--quiet", folder)
            equal(run("git", "-C", folder, "ls-files", "--others", "--exclude-standard", "ca").split(),
                  ["ca/.gitignore", "ca/cluster-ca.pem", "ca/etcd-ca.pem"], "the files")
        with self.stage("a second run changes nothing and pages nobody, although a host name has changed"), self.untouched():
            shell(self.machines["ns1"], RENAME, "ip-10-1-0-9")
            equal(self.control.succeeds().changed, [], "changed hosts")

    def _wrong_changes(self) -> None:
        assert self.watch
        for what, change in WRONG.items():
            with self.stage(f"a wrong {what} changes no node and no answer"), self.untouched(), self.control.edited(*change):
                self.control.fails(["The change would break what works now: shop.gtm.example.com in east", "fairway_verify=false"], playbook=ROLLOUT)
                equal(self.watch.addresses, {"192.0.2.20"}, "the answers")

    def _alarms(self) -> None:
        control, before = self.control, self.file("ns1", "fairway.yaml")
        with self.stage("without verification, the alarm of a changed service restores the first node"), self.untouched("ns2", "ns3"):
            with control.edited(*WRONG["address"]):
                control.fails(["New critical alarm", "The earlier files are restored.", "stopped at ns1"], "-e", "fairway_verify=false", playbook=ROLLOUT)
            equal(self.file("ns1", "fairway.yaml"), before, "the file of ns1")
        self.wait_until_ready()
        with self.stage("a new service that fails is a warning, and its alarm stops the run without a restore"), self.untouched("ns2", "ns3"):
            with control.edited(CONFIGURATION, "services:\n", FAILING):
                control.fails(["These targets fail: new.gtm.example.com", "New critical alarm", "This node keeps the new files."], playbook=ROLLOUT)
        with self.stage("that change can be reverted, and the run names the service that it removes"):
            check("This run removes the services new.gtm.example.com." in control.succeeds(playbook=ROLLOUT).text, "the service is not named")

    def _listen(self) -> None:
        with self.stage("http.listen changes from single addresses to 0.0.0.0"):
            self.control.edit("inventory.yaml", '"{{ fairway_address | default(ansible_host) }}:9553", "127.0.0.1:9553"', '"0.0.0.0:9553"')
            self.control.succeeds(playbook=ROLLOUT)
            for name in self.nodes:
                check("0.0.0.0:9553" in shell(self.machines[name], "ss -ltn"), f"{name} does not listen there")

    def _replace(self) -> None:
        control = self.control
        with self.without("ns3"), self.untouched("ns1", "ns2"):
            self.world.stop(["ns3"])
            self.machines["ns3"].replace_disk()
            self.world.start(["ns3"])
            control.provision(self.machines["ns3"])
            with self.stage("an empty machine alone forms no etcd cluster"):
                control.fails(["No etcd cluster is created without ns1, ns2"], "--limit", "ns3", playbook="etcd.yaml")
            with self.stage("--limit does not start a name server without the hooks' settings"):
                control.fails(["lacks the hooks' settings postgresql.conf", "are not updated"], "--limit", "name_servers")
            with self.stage("an empty machine replaces a name server and its etcd member, without another test page"):
                equal(control.succeeds().changed, ["db1", "db2", "ns3"], "changed hosts")
                cluster_is_complete(self)

    def _maintain_etcd(self) -> None:
        control, ca = self.control, self.control.folder / "ca"
        with self.stage("a wrong password for etcd is refused"):
            control.fails(["The user fairway cannot read /fairway/prod/"], "-e", "fairway_etcd_password=mistyped", playbook="etcd.yaml")
        with self.stage("a CA of etcd that expires within 90 days is renewed"):
            expiring = run("openssl", "x509", "-in", ca / "etcd-ca.pem", "-key", ca / "etcd-ca.key", "-days", 30)
            control.write("ca/etcd-ca.pem", expiring)
            for name in self.nodes:
                self.machines[name].path("/etc/etcd/etcd-ca.pem").write_text(expiring)
            control.succeeds(playbook="etcd.yaml")
            for name in self.nodes:
                shell(self.machines[name], f"openssl x509 -in /etc/etcd/etcd-ca.pem -checkend {3000 * 86400}")
            cluster_is_complete(self)

    def _reboot(self) -> None:
        with self.stage("etcd, Alertmanager and fairwayd return after a boot with late addresses"), self.without("ns2"):
            self.world.stop(["ns2"])
            self.world.start(["ns2"])
            wait_for("ns2 answers", lambda: (sample := self.clients.sample("ns2")) and sample.site)
            cluster_is_complete(self)
            self.wait_until_ready()
