"""What the scenario adds for a deployment with a cold standby: the application on the servers, and expectations about the copy."""

import pathlib
import re
import socket
import time
from typing import TYPE_CHECKING

from ..history import CLIENT_TIMEOUT
from ..tables import NAMES
from .machine import FOLDER
from .name_server import NameServer

if TYPE_CHECKING:
    from .scenario import Scenario

APPLICATION_PORT = 8000
COPY = 240  # seconds for a new copy: Ceph notices a promotion within 60 s, takes a snapshot every 60 s, and reports it within 30 s
UNIT = """[Service]
ExecStart=/usr/bin/python3 {folder}/shop.py {mode} {port}
Restart=on-failure
RestartSec=2

[Install]
WantedBy=multi-user.target
"""


def application_files(mode: str) -> dict[str, str]:
    """The operator's unit, which the hooks start and stop, and its program."""
    return {"shop.service": UNIT.format(folder=FOLDER, mode=mode, port=APPLICATION_PORT), "shop.py": pathlib.Path(__file__).with_name("shop.py").read_text()}


class VolumeSession:
    """Translates the statements of the writers for `shop.py volume`, which has only the table orders."""

    def __init__(self, addresses: list[str], _password: str) -> None:
        self.socket = socket.create_connection((addresses[0], APPLICATION_PORT), CLIENT_TIMEOUT)
        self.responses = self.socket.makefile()

    def _call(self, request: str) -> list[str]:
        self.socket.sendall(f"{request}\n".encode())
        words = self.responses.readline().split()
        if words[:1] != ["ok"]:
            raise OSError(f"the application failed to {request}")
        return words[1:]

    def query(self, statement: str) -> list[tuple]:
        if insert := re.match(r"INSERT INTO orders VALUES \((\d+),", statement):
            self._call(f"append {insert[1]}")
            return []
        if statement.endswith("FROM orders"):
            return [(int(row),) for row in self._call("list")]
        self._call("ping")
        return [("orders",)] if statement == NAMES else [(1,)]

    def close(self) -> None:
        self.responses.close()
        self.socket.close()


def _cold_site(scenario: "Scenario") -> str:
    return next(site for site in scenario.layout.sites if site != scenario.serving)


def take_backup(scenario: "Scenario", site: str) -> None:
    """What the timer does every 15 minutes."""
    result = scenario.world.machines[scenario.layout.databases[site][0].name].run("systemctl", "start", "take-backup.service")
    scenario.expect("END", f"{site} takes a backup ({result.stdout.strip()})", lambda: result.returncode == 0, 0, needed=True)


def expect_standby(scenario: "Scenario", rule: str, site: str, nodes: list[NameServer]) -> None:
    def is_standby(node: NameServer) -> bool:
        endpoint = node.endpoint(site)
        return endpoint.get("stateful") == "ready" and endpoint.get("role") != "primary" and endpoint.get("lag_ms") is not None
    scenario.expect(rule, f"status shows {site} as a ready standby with a known lag", lambda: all(map(is_standby, nodes)), COPY, needed=True)


def only_one_site_runs(scenario: "Scenario", _lost: str) -> None:
    site = _cold_site(scenario)
    scenario.expect("END", f"the application in {site} is down", lambda: scenario.applications.ask(site, "SELECT 1") is None, 0)


def await_fresh_copy(scenario: "Scenario") -> float:
    """Waits until status claims that the cold site has writes of the current primary. Returns the time up to which it claims them."""
    site, timing, begin = _cold_site(scenario), scenario.history.timing, time.time()
    node = next(node for name, node in scenario.nodes.items() if scenario.layout.hosts[name].location == site)

    def claimed() -> float:
        """The lag is that of the last probe, in whole seconds."""
        lag = node.endpoint(site).get("lag_ms")
        return 0 if lag is None else time.time() - lag / 1000 - timing.interval - timing.timeout - 1

    if scenario.variant.refresh:
        time.sleep(timing.interval + timing.timeout + 2)
        scenario.variant.refresh(scenario, site)
    scenario.expect("END", f"status shows a new copy in {site}", lambda: claimed() > begin, COPY, needed=True)
    return claimed()


def expect_writes_before(scenario: "Scenario", claimed: float) -> None:
    """The age that the check has reported bounds the data loss, also of a failover that an operator has approved."""
    rows = {row for row, in scenario.applications.ask(scenario.serving, "SELECT id FROM orders") or ()}
    outages = [fault.end for fault in scenario.history.faults if fault.end < claimed]  # an earlier failover has lost other writes
    wanted = {w.row for w in scenario.history.writes if w.site == _cold_site(scenario) and max(outages, default=0) < w.acknowledged < claimed}
    scenario.expect("G2", f"{scenario.serving} has the {len(wanted)} writes that are older than the reported lag (it lacks {len(wanted - rows)})",
                    lambda: wanted and wanted <= rows, 0)
