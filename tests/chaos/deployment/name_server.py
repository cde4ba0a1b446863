"""A name server of a deployment: its status, the hooks in its journal, and fairwayctl."""

import datetime
import http.client
import json
import re
import time
from typing import Any

from lab.fairwayd import ControlSocket

from ..history import Command, History, HookRun
from .machine import Machine


class NameServer:
    def __init__(self, machine: Machine, service: str, history: History) -> None:
        self.machine, self.name, self.service, self.history = machine, machine.name, service, history
        self.recorded: set[int] = set()

    def _get(self, path: str) -> dict[str, Any]:
        """Empty while the daemon does not answer."""
        connection = ControlSocket(self.machine.path("/run/fairway/control.sock"), 5)
        try:
            connection.request("GET", path)
            return json.loads(connection.getresponse().read())
        except (OSError, ValueError, http.client.HTTPException):
            return {}
        finally:
            connection.close()

    def status(self) -> dict[str, Any]:
        return self._get("/v1/status")

    def service_status(self) -> dict[str, Any]:
        return next((service for service in self.status().get("services", []) if service["name"].rstrip(".") == self.service), {})

    def endpoint(self, site: str) -> dict[str, Any]:
        return next((endpoint for endpoint in self.service_status().get("endpoints", []) if endpoint["datacenter"] == site), {})

    def readiness(self) -> dict[str, Any]:
        return self.service_status().get("automatic_failover") or {}

    def record_hooks(self) -> None:
        """The hooks run as they are installed, without a wrapper that logs them. The journal has those that have ended."""
        for entry in reversed(self._get("/v1/history?kind=hook").get("entries", [])):
            if entry["number"] not in self.recorded:
                self.recorded.add(entry["number"])
                hook, result, end = entry["record"], entry["result"], datetime.datetime.fromisoformat(entry["at"]).timestamp()
                status = re.match(r"exit status (\d+)", result["detail"])
                self.history.hooks.append(HookRun(hook["step"], hook["id"], hook["from"], hook["to"], end - result["took_ms"] / 1000, end,
                                                  int(status[1]) if status else None, hook.get("no_loss", False), result["detail"][-200:], self.name,
                                                  hook.get("token")))

    def log_status(self) -> str:
        """Into operator.log, which is the source of the output that the guides show."""
        return self.machine.run("fairwayctl", "status", self.service.partition(".")[0]).stdout

    def approve(self, words: tuple[str, ...]) -> None:
        """The operator reads the possible loss first."""
        shown = self.log_status(), self.machine.run("fairwayctl", *words, "--dry-run").stdout
        self.command(*words, offered=True).shown = shown

    def command(self, *words: str, offered: bool = False) -> Command:
        command = Command(words, time.time(), offered=offered, node=self.name)
        self.history.commands.append(command)
        result = self.machine.run("fairwayctl", *words)
        command.last_line, command.status, command.end = "".join(result.stdout.strip().splitlines()[-1:]), result.returncode, time.time()
        return command
