"""A site with the primary loses its power, and returns without an operator. A job on that machine writes from each boot on."""

import itertools
import re
import shlex
import time
from dataclasses import dataclass

from lab import lost_rows
from lab.network import partition
from lab.world import ROOT

from ..history import History
from ..violation import Violation
from .scenario import RECOVERY, Job, Scenario, Stuck

RULE = "RETURN"
SETTLING = 10  # seconds after a boot in which the standby may yet be found not to replicate
ACKNOWLEDGED = "/var/lib/job/acknowledged"
# Its rows are negative, unlike those of the client. A time makes them unique across boots.
JOB = """#!/bin/bash
while sleep 0.2; do
    row=-${{EPOCHREALTIME/./}}
    {client} "INSERT INTO orders VALUES ($row, '')" 2>/dev/null && echo "$row" >>{file}
done
"""
UNIT = "[Unit]\nDefaultDependencies=no\n[Service]\nUser={user}\nStateDirectory=job\nExecStart=/bin/bash /usr/local/bin/job\n[Install]\nWantedBy=multi-user.target\n"
PSQL = "/usr/lib/postgresql/15/bin/psql -Xq -d shop -c"
UNITS = {"postgresql": "postgresql@15-main", "mariadb": "mariadb"}  # of the deployments that have a boot fence


@dataclass(frozen=True)
class UnattendedJob(Job):
    delay: int = 0  # seconds from the boot of the site until its links return

    @property
    def title(self) -> str:
        return f"{self.name}, links {f'{self.delay} s late' if self.delay else 'first'}"

    def run(self) -> tuple[History, list[Violation]]:
        return UnattendedReturn(self).run()


class UnattendedReturn(Scenario):
    reboots = False

    def __init__(self, job: UnattendedJob) -> None:
        super().__init__(job)
        self.name, self.delay = job.name, job.delay
        self.old, self.new = self.world.machines["db1"], self.world.machines["db2"]
        self.survivor = self.nodes["ns2"]
        self.world.late_boots = {name: itertools.repeat(False) for name in self.world.machines}  # type: ignore[misc]

    @property
    def _second_service(self) -> str:
        return ""

    def _approver(self) -> None:
        """There is no operator."""

    def run(self) -> tuple[History, list[Violation]]:
        try:
            self._install()
            self._install_job()
            self.background(self.clients.write_by_name)
            self.background(self._observe)
            self._exercise()
        except Stuck:
            for node in self._running():
                node.log_status()
        finally:
            self.clients.stopped.set()
            for machine in self.world.machines.values():
                machine.save_logs()
        return self.history.snapshot(), self.violations

    def _exercise(self) -> None:
        """What does not depend on the links runs only once."""
        self._expect_served(RULE)
        if not self.delay:
            if self.name in UNITS:
                self._test_preflight()
            self._black_out()
        self._fail_over()
        if not self.delay:
            self._reboot_new_primary()
        self._return()
        self._read_lost_rows()

    def _install_job(self) -> None:
        user, client = "postgres", PSQL
        if self.name == "mariadb":  # The users root and mysql are administrators, which no fence stops.
            user, client = "nobody", "mariadb -u nobody shop -e"
            self._run("mariadb", "-e", "CREATE USER nobody@localhost IDENTIFIED VIA unix_socket; GRANT INSERT ON shop.* TO nobody@localhost")
        self.old.path("/usr/local/bin/job").write_text(JOB.format(client=client, file=ACKNOWLEDGED))
        self.old.path("/etc/systemd/system/job.service").write_text(UNIT.format(user=user))
        self._run("systemctl", "enable", "--now", "job")
        self._expect_job_writes()

    def _test_preflight(self) -> None:
        def warns(what: str, pattern: str) -> None:
            output = " ".join(self.survivor.machine.run("fairwayctl", "preflight", "shop").stdout.split())
            found = re.findall(r"(?:east has no|The) boot fence[^.]*", output)
            self.expect(RULE, f"preflight {what} ({found})", lambda: "passed" in output and re.fullmatch(pattern, "".join(found)), 0)

        self._expect_healthy(RULE, "west")
        unit = UNITS[self.name]
        script = self.old.path(f"/usr/local/libexec/fairway-boot-fence/{unit}")
        warns("has no warning", "")
        script.write_text(script.read_text().replace("10.2.0.7", "10.2.0.20", 1))
        warns("warns of a boot fence with a wrong address", "The boot fence of east does not work: it cannot query west .*")
        self.old.path(f"/etc/systemd/system/{unit}.service.d/fairway-boot-fence.conf").unlink()
        warns("warns of a missing boot fence", "east has no boot fence")
        for wrong in ("postgresql", "no-such-unit"):
            status = self.old.run("bash", "shared/db1.boot-fence", "--install", wrong).returncode
            self.expect(RULE, f"the script refuses the unit {wrong}", lambda: status == 1, 0)
        self._run("bash", "shared/db1.boot-fence", "--install", unit)

    def _black_out(self) -> None:
        self.world.stop(list(self.layout.hosts))
        self.world.start(list(self.layout.hosts))
        self._expect_served(RULE)
        self._expect_job_writes()

    def _fail_over(self) -> None:
        unready = time.monotonic()

        def has_settled() -> bool:
            nonlocal unready
            if not self.survivor.readiness().get("ready") or self.survivor.endpoint("west").get("stateful") != "ready":
                unready = time.monotonic()
            return time.monotonic() > unready + SETTLING

        self.expect(RULE, "automatic failover is ready", has_settled, RECOVERY, needed=True)
        self.world.network.filter("replication", partition(["db1"], ["db2"]))
        self._expect_job_writes()
        self.lost_at, self.faults = time.time(), self.world.lose("east")
        self.world.network.filter("replication", [])
        self.serving = "west"
        self._expect_served(RULE)

    def _reboot_new_primary(self) -> None:
        self.world.stop(["db2"])
        self.world.start(["db2"], stagger=0)
        self._expect_served(RULE)

    def _return(self) -> None:
        before = self._acknowledged()
        east, west = ([self.world.namespace(name) for name in self.world.hosts_in(site)] for site in ("east", "west"))
        self.world.network.filter("links", partition(east, west) if self.delay else [])
        self.world.restore("east", self.faults)
        if self.delay:
            end = time.monotonic() + self.delay
            self._expect_job_writes()  # as the manual warns
            time.sleep(max(0.0, end - time.monotonic()))
            self.world.network.filter("links", [])
        self.expect(RULE, "the hook rejoin succeeds",
                    lambda: any(h.step == "rejoin" and h.end > self.lost_at and h.status == 0 for h in self.history.hooks), 2 * RECOVERY, needed=True)
        self._expect_healthy(RULE, "east")
        self._expect_served(RULE)
        late = self._acknowledged() - before
        print(f"the old primary has acknowledged {len(late)} writes since its boot", flush=True)
        if not self.delay and self.name in UNITS:
            self.expect(RULE, f"the old primary acknowledges no write after its boot (it has {len(late)})", lambda: not late, 0)

    def _read_lost_rows(self) -> None:
        """From the place that the alarm names."""
        def alarm() -> re.Match[str] | None:
            return re.search(r"(?:has lost (\d+) commits|may have lost writes) .*? on that machine, in (/\S+?)\.(?:\s|'|$)", str(self.survivor.status().get("alarms")))

        acknowledged = self._acknowledged() | {write.row for write in self.history.writes}
        lost = acknowledged - {row for row, in self.applications.ask("west", "SELECT id FROM orders") or ()}
        self.expect(RULE, "the alarm lost_writes names the copy", alarm, 30, needed=True)
        found = alarm()
        assert found
        count, copy = found[1], found[2]
        if self.name == "mariadb":
            position = self.new.run("mariadb", "-NBe", "SELECT @@gtid_slave_pos").stdout.strip()
            block = re.search(r"<!-- tested: lost-transactions -->\n```sh\ncd \S+\n(.*?)```", (ROOT / "docs/mysql.md").read_text(), re.S)
            assert block, "the manual has no commands for the lost transactions"
            output = self._run("bash", "-ec", f"cd {shlex.quote(copy)}\n{block[1].replace('POSITION', position)}")
            read = set(map(int, re.findall(r"^###   @1=(-?\d+)", output, re.M)))
        else:
            output = self._run("runuser", "-l", "postgres", "-c", lost_rows.commands(copy))
            read = set(map(int, re.findall(r"^(-?\d+)\t", output, re.M)))
        self.expect(RULE, f"the manual's steps read all {len(lost)} lost rows (missing: {sorted(lost - read)})", lambda: lost and lost <= read, 0)
        self.expect(RULE, f"they read no row that west has (read: {len(read)})", lambda: not read & (acknowledged - lost), 0)
        # A cluster of Patroni promotes itself when it boots, and `rejoin` cannot count across that timeline.
        self.expect(RULE, f"lost_writes counts them (it has {count})", lambda: int(count) >= len(lost) if count else self.name == "patroni", 0)

    def _acknowledged(self) -> set[int]:
        """Also while the machine is off."""
        file = self.old.root / ACKNOWLEDGED.lstrip("/")
        return set(map(int, file.read_text().split())) if file.exists() else set()

    def _expect_job_writes(self) -> None:
        before = len(self._acknowledged())
        self.expect(RULE, "the job writes on db1", lambda: len(self._acknowledged()) >= before + 3, RECOVERY, needed=True)

    def _run(self, *words: str) -> str:
        result = self.old.run(*words)
        self.expect(RULE, f"`{words[0]}` succeeds on db1 ({result.stdout[-200:].strip()})", lambda: result.returncode == 0, 0, needed=True)
        return result.stdout
