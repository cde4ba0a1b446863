"""A pair with the shipped receivers, which becomes a cluster by the steps of docs/ansible.md."""

import json
import shutil

from lab import check, equal
from lab.manual import Page
from lab.web import Request, WebServer

from ..deployment.cluster_checks import cluster_is_complete
from ..deployment.world import TEST
from .base import CONFIGURATION, AnsibleScenario
from .control import shell
from .watch import Watch

PAIR, ETCD_PASSWORD, ROUTING_KEY = ["ns1", "ns2"], "of-the-third-location", "0123456789abcdef0123456789abcdef"
REFUSAL = "the role does not turn a pair into a cluster"


class Growth(AnsibleScenario):
    deployment = "three-locations"

    def _install(self) -> None:
        self._prepare()
        self._receivers()

    def _prepare(self) -> None:
        control = self.control
        self.boot(settings="wal_log_hints = on")
        shutil.copy(self.job.package, control.folder)
        self.enter_secrets()
        self.originals = {name: (control.folder / name).read_text() for name in ("inventory.yaml", CONFIGURATION)}
        self.choose_pair()
        control.edit(CONFIGURATION, ".0.53:9093", ".0.9:9093")
        self.received: dict[str, list[str]] = {}
        self.mock = f"http://{TEST}:{WebServer(TEST, 0, self._receive).port}"
        control.edit("alertmanager-pagerduty.yml", "https://events.pagerduty.com/v2/enqueue", f"{self.mock}/pagerduty")
        control.secrets |= {ETCD_PASSWORD, ROUTING_KEY, f"{self.mock}/slack"}

    def _receive(self, request: Request) -> None:
        self.received.setdefault(request.path, []).append(request.body.decode())
        request.reply(400 if request.path == "/slack" else 202)

    def _set(self, **variables: str) -> None:
        self.control.write("group_vars/name_servers.yaml", json.dumps({"fairway_etcd_password": ETCD_PASSWORD, **variables}))

    def _receivers(self) -> None:
        with self.stage("the first run fails if Slack responds to the test page with 400"):
            self._set(pager_receiver="slack", pager_url=f"{self.mock}/slack")
            self.control.fails(["Failover needs approval, as configured", "The test page has failed"], "-vvv")
            check(any("Test page" in json.loads(body)["attachments"][0]["title"] for body in self.received["/slack"]), str(self.received))
            check(not self.machines["ns1"].path("/etc/etcd").exists(), "a pair has received an etcd")
        with self.stage("the next run repeats the test, here with PagerDuty"):
            self._set(pager_receiver="pagerduty", pager_routing_key=ROUTING_KEY, pager_url="")
            check("Sent 2 test pages" in self.control.succeeds("-vvv").text, "the playbook does not report the test page")
            equal({json.loads(body)["routing_key"] for body in self.received["/pagerduty"] if "Test page" in body}, {ROUTING_KEY}, "the keys")

    def _exercise(self) -> None:
        control = self.control
        self.watch = Watch(self.layout, PAIR)
        shell(self.machines["ns1"], "fairwayctl drain west --reason kept")
        for name, text in self.originals.items():
            control.write(name, text)
        with self.stage("the role does not turn a pair into a cluster, not even with fairway_force"), self.untouched(*PAIR):
            control.fails([REFUSAL], "-e", "fairway_force=true")
        self._convert("ns1")
        with self.stage("nor does it convert the second node"), self.untouched(*PAIR):
            control.fails([REFUSAL, "Failed or unreachable: ns2"])
        self._convert("ns2")
        with self.stage("after the manual step the playbook adds the third node, which receives the overrides"):
            control.succeeds()
            cluster_is_complete(self)
            equal([[override["reason"] for override in node.status()["overrides"]] for node in self.nodes.values()], [["kept"]] * 3, "the overrides")
        with self.stage("automatic failover becomes ready, no answer has changed, and only preflight has run"):
            shell(self.machines["ns3"], "fairwayctl undrain west")
            self.enable_automatic_failover()
            for node in self.nodes.values():
                node.record_hooks()
            equal((self.watch.addresses, {hook.step for hook in self.history.hooks} - {"preflight"}), ({"192.0.2.20"}, set()), "the answers and the hooks")

    def _convert(self, name: str) -> None:
        machine = self.machines[name]
        shutil.copy(self.control.folder / CONFIGURATION, machine.path("/root"))
        machine.path("/root/etcd.password").write_text(ETCD_PASSWORD)
        shell(machine, "\n".join(["cd /root", *Page("ansible.md").commands("From a pair to three nodes", 3)]))
