"""Produces the output that the manual shows for the deployment `postgresql`: the stages of an adoption, one incident, and the fence test."""

import json
import re
import textwrap
from dataclasses import dataclass

from lab import lost_rows
from lab.network import partition

from ..history import History
from ..violation import Violation
from .on_call import CONFIGURATION
from .scenario import AUTOMATIC_FAILOVER, RECOVERY, Job, Scenario, Stuck

OUTPUT = "output.json"  # among the logs: the text of each block, by its name
LOST_ORDERS = 3
WIDTH = 132
PROMPT = ") to continue: "
# On a busy machine the agent of a simulated BMC misses its 5 s, and every status repeats that warning.
SLOW_BMC = re.compile(r"^(Warning|The preflight hook of \S+ warns): The fence agent [^:]*: it does not respond\. Check \S+-bmc\.conf\.\n".replace(" ", r"\s"), re.M)


@dataclass(frozen=True)
class WalkthroughJob(Job):
    def run(self) -> tuple[History, list[Violation]]:
        return Walkthrough(self).run()


class Walkthrough(Scenario):
    reboots = False

    def __init__(self, job: Job) -> None:
        super().__init__(job)
        self.output: dict[str, str] = {}
        self.survivor = self.nodes["ns2"]

    @property
    def _second_service(self) -> str:
        return ""

    def run(self) -> tuple[History, list[Violation]]:
        try:
            self._install()
            self._exercise()
        except Stuck:
            pass
        finally:
            (self.world.logs / OUTPUT).write_text(json.dumps(self.output))
            for machine in self.world.machines.values():
                machine.save_logs()
        return self.history.snapshot(), self.violations

    def _exercise(self) -> None:
        self._await_standby("west")
        self._check("")
        self._show_stages()
        self._show_incident()
        self._show_proof()

    def _show_stages(self) -> None:
        installed = self._configuration()
        self._show("cluster", "fairwayctl cluster")
        self._show("preflight", "fairwayctl preflight shop")
        self._show("with-approval", "fairwayctl status shop")
        self._configure(re.sub(r" +hooks:.*\n.*\n", "", installed))
        self._show("without-hooks", "fairwayctl status shop")
        self._configure(installed.replace("failover: approval", AUTOMATIC_FAILOVER))
        self._expect_ready()
        self._show("automatic", "fairwayctl status shop")
        self._configure(installed)

    def _show_incident(self) -> None:
        self._write_unreplicated_orders()
        faults = self.world.lose("east")
        self.world.network.filter("replication", [])
        self._show_page("page", "fairwayctl approve")
        self._show("status", "fairwayctl status")
        self._show("explain", "fairwayctl explain shop")
        self._show("approval", "fairwayctl approve shop --dry-run")
        self._show("approve", f"fairwayctl approve {self.survivor.service_status()['switch']['id']} --wait")
        self.serving = "west"
        self._expect_answer(["ns2"])
        self._show("failed-over", "fairwayctl status")
        self.world.restore("east", faults)
        self._show_page("lost-writes", "The only copy")
        self._await_standby("east")
        self._read_lost_orders()
        self.expect("MANUAL", "status counts recent answers",
                    lambda: self.clients.sample("ns2") and self.survivor.endpoint("west").get("observed_share") == 1, RECOVERY)
        self._show("rejoined", "fairwayctl status shop")
        self._show("failback", "fairwayctl failback shop")
        self.serving = "east"
        self._expect_answer(list(self.nodes))
        self.expect("MANUAL", "the lost orders stay lost", lambda: self.applications.ask("east", "SELECT id FROM orders") == [], RECOVERY)

    def _show_proof(self) -> None:
        self._await_standby("west")
        self._show("fence-test", "runuser -u fairway -- /usr/libexec/fairway/postgresql/test-fence.sh shop west", reply="west")
        self._show("test-page", "fairwayctl test-page")

    def _write_unreplicated_orders(self) -> None:
        self.world.network.filter("replication", partition(["db1"], ["db2"]))
        for order in range(LOST_ORDERS):
            result = self.applications.ask("east", f"INSERT INTO orders VALUES ({order}, '')")
            self.expect("MANUAL", "east acknowledges an order", lambda: result is not None, 0, needed=True)

    def _read_lost_orders(self) -> None:
        copy = re.findall(r"/var/lib/\S+/data", self.output["lost-writes"])[0]
        result = self.world.machines["db1"].run("runuser", "-l", "postgres", "-c", lost_rows.commands(copy))
        self.expect("MANUAL", "the manual's commands print the lost orders",
                    lambda: result.stdout.split() == [str(order) for order in range(LOST_ORDERS)], 0)

    def _configure(self, text: str) -> None:
        for node in self.nodes.values():
            node.machine.path(CONFIGURATION).write_text(text)
            self._command("MANUAL", node, "reload")
        self._check("")

    def _await_standby(self, site: str) -> None:
        self._expect_healthy("MANUAL", site)
        self.expect("MANUAL", f"{site} could take over", lambda: self.survivor.service_status().get("survives"), RECOVERY, needed=True)

    def _expect_ready(self) -> None:
        self.expect("MANUAL", "automatic failover is ready", lambda: self.survivor.readiness().get("ready"), RECOVERY)

    def _expect_answer(self, nodes: list[str]) -> None:
        self.expect("MANUAL", f"the answer is {self.serving}",
                    lambda: all((sample := self.clients.sample(node)) and sample.site == self.serving for node in nodes), RECOVERY, needed=True)

    def _show(self, name: str, command: str, host: str = "ns2", reply: str = "") -> None:
        """The reply to a prompt is shown as a terminal echoes it."""
        result = self.world.machines[host].run("sh", "-c", f"echo {reply} | {command}")
        text = result.stdout.replace(PROMPT, f"{PROMPT}{reply}\n")
        self.output[name] = f"$ {command}\n{SLOW_BMC.sub('', text)}"
        self.expect("MANUAL", f"`{command}` succeeds", lambda: result.returncode == 0, 0, needed=True)

    def _show_page(self, name: str, words: str) -> None:
        def received() -> list[dict[str, dict[str, str]]]:
            return [alert for message in self.world.messages for alert in message["alerts"] if words in str(alert["annotations"])]

        self.expect("MANUAL", f"a page has the words '{words}'", received, RECOVERY, needed=True)
        alert = received()[0]
        text = "{severity}: {summary}\n\n{description}\n\nNext: {command}".format_map(alert["labels"] | alert["annotations"])
        self.output[name] = "".join(textwrap.fill(line, WIDTH, break_on_hyphens=False) + "\n" for line in text.splitlines())
