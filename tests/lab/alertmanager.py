"""A real Alertmanager and a real Prometheus on loopback, and a pager that records their messages."""

from __future__ import annotations

import json
import os
import re
import subprocess
import urllib.request
from collections.abc import Iterable
from typing import Any

from .web import Request, WebServer
from .world import ROOT, Failure, Lab, Process, wait_until

SHIPPED = ROOT / "packaging" / "prometheus"
PROGRAM = os.environ.get("FAIRWAY_ALERTMANAGER", "prometheus-alertmanager")


def version() -> tuple[int, ...]:
    output = subprocess.run([PROGRAM, "--version"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=True).stdout
    return tuple(map(int, re.findall(r"version (\d+)\.(\d+)", output)[0]))


def get(address: str, path: str) -> Any:
    """The JSON response, or None while the server does not answer."""
    try:
        with urllib.request.urlopen(f"http://{address}{path}", timeout=10) as response:
            return json.loads(response.read())
    except OSError:
        return None


class Pager:
    def __init__(self, status: int = 200, response: object = b"ok") -> None:
        self.bodies: list[bytes] = []
        self.status, self.response = status, response
        self.url = f"http://127.0.0.1:{WebServer('127.0.0.1', 0, self._receive).port}/"

    @property
    def messages(self) -> list[Any]:
        return [json.loads(body) for body in list(self.bodies)]

    def _receive(self, request: Request) -> None:
        self.bodies.append(request.body)
        request.reply(self.status, self.response)


class Alertmanager:
    def __init__(self, lab: Lab, name: str, configuration: str) -> None:
        """Paths in the configuration are relative to the lab's directory."""
        if outside := re.findall(r"https?://(?!127\.)[^\s\"']+", re.sub(r"#.*", "", configuration)):
            raise Failure(f"the configuration of {name} leaves loopback: {outside}")
        host, file = lab.address(90), lab.directory / f"{name}.yml"
        self.address = f"{host}:{lab.free_port(host)}"
        file.write_text(configuration)
        self.process = Process(lab, name, [PROGRAM, f"--config.file={file}", "--cluster.listen-address=", f"--web.listen-address={self.address}",
                                           f"--web.external-url=http://{self.address}", f"--storage.path={lab.directory}/{name}"])
        wait_until(f"{name} answers", lambda: get(self.address, "/api/v2/status") or not self.process.alive(), 20, every=0.1)
        if not self.process.alive():
            raise Failure(f"{name} has ended:\n{self.process.tail()}")

    def post(self, alerts: list[dict[str, Any]]) -> None:
        request = urllib.request.Request(f"http://{self.address}/api/v2/alerts", json.dumps(alerts).encode(), {"Content-Type": "application/json"})
        urllib.request.urlopen(request, timeout=30).close()

    def alerts(self) -> list[Any]:
        """Including the inhibited ones."""
        return get(self.address, "/api/v2/alerts") or []


class Prometheus:
    """With the shipped rules."""

    def __init__(self, lab: Lab, target: tuple[str, int], alertmanager: Alertmanager, interval: str, others: Iterable[tuple[str, int]] = ()) -> None:
        host, file = lab.address(90), lab.directory / "prometheus.yml"
        self.address = f"{host}:{lab.free_port(host)}"
        file.write_text(json.dumps({
            "global": {"scrape_interval": interval, "evaluation_interval": interval}, "rule_files": [str(SHIPPED / "fairway-rules.yml")],
            "scrape_configs": [{"job_name": "fairway", "static_configs": [{"targets": ["{}:{}".format(*each) for each in (target, *others)]}]}],
            "alerting": {"alertmanagers": [{"static_configs": [{"targets": [alertmanager.address]}]}]}}))
        Process(lab, "prometheus", ["prometheus", f"--config.file={file}", f"--web.listen-address={self.address}", f"--storage.tsdb.path={lab.directory}/prometheus"])
        wait_until("Prometheus scrapes", lambda: (get(self.address, "/api/v1/query?query=fairway_build_info") or {}).get("data", {}).get("result"), 60, every=0.2)
