"""The fairwayd under test: its configuration with the shipped hooks, its status, and fairwayctl."""

import http.client
import json
import pathlib
import signal
import subprocess
import time
from typing import Any

from lab.fairwayd import SANITIZERS, ControlSocket

from . import application, processes
from .clients import SERVICE
from .history import DEFAULT, Command
from .network import NAME_SERVER, ROUTER, address
from .store import Store

POWER_SWITCH_PORT = 9000
HOOK_TIMEOUTS = {"fence": 60, "promote": 120, "unfence": 120, "rejoin": 120, "failback": 180, "preflight": 60}
CUT_OFF = f"""cut_off() (
    exec 8<>/dev/tcp/{ROUTER}/{POWER_SWITCH_PORT} && echo "$1" >&8 && read -r reply <&8 && [ "$reply" = off ]
)"""


class NameServer:
    def __init__(self, store: Store, programs: pathlib.Path, hooks: pathlib.Path, commands: list[Command]) -> None:
        self.store, self.programs, self.hooks, self.commands = store, programs, hooks, commands
        self.socket, self.config, self.sites_conf = store.machines / "control.sock", store.logs / "fairway.yaml", store.logs / "sites.conf"
        self.sites_conf.write_text("\n".join([store.remote(store.machines / "unreachable"), *map(store.sites_conf, store.setup.sites), CUT_OFF, ""]))
        self.config.write_text(json.dumps(self._configuration(), indent=1))

    def _configuration(self) -> dict[str, object]:
        setup, timing, wrapper = self.store.setup, self.store.setup.timing, pathlib.Path(__file__).with_name("logged-hook")
        service: dict[str, object] = {
            "policy": {"type": "active_passive", "follow": "primary", "order": setup.sites}, "failover": "automatic" if setup.automatic else "approval",
            "application": "web", "stateful": "db", "endpoints": {site: {"addresses": [address(site)]} for site in setup.sites},
            "hooks": {step: {"exec": [str(wrapper), str(self.store.logs), str(self.hooks / f"{step}.sh")], "timeout": f"{seconds}s"}
                      for step, seconds in HOOK_TIMEOUTS.items() if (self.hooks / f"{step}.sh").exists()}}
        configuration: dict[str, object] = {
            "dns": {"listen": [f"{address(NAME_SERVER)}:53"]}, "http": {"listen": f"{address(NAME_SERVER)}:8053"}, "control": {"socket": str(self.socket)},
            "state": {"directory": str(self.store.machines / "state")}, "zones": {"gtm.example.com": {"nameservers": {"ns1": [address(NAME_SERVER)]}}},
            "datacenters": {site: {"region": site} for site in setup.sites}, "self_doubt": {"references": [f"tcp://{ROUTER}:{POWER_SWITCH_PORT}"]},
            "checks": {"web": {"type": "http", "port": application.PORT}, "db": dict(self.store.check(), max_lag=f"{timing.max_lag:g}s")},
            "services": {SERVICE: service}}
        if timing != DEFAULT:
            service["ttl"], service["no_primary_hold"] = f"{timing.ttl:g}s", f"{timing.no_primary_hold:g}s"
            configuration["defaults"] = {"check": {"interval": f"{timing.interval:g}s", "timeout": f"{timing.timeout:g}s", "rise": 2, "hold_down": "1s"}}
        return configuration

    def start(self) -> None:
        processes.spawn(NAME_SERVER, self.store.logs / "fairwayd.log", self.programs / "fairwayd", "--config", self.config, user=None,
                        **SANITIZERS, **{f"FAIRWAY_{self.store.runbook.upper()}": str(self.sites_conf)})

    def kill(self) -> None:
        """The daemon alone: the process that runs its hooks has to notice."""
        processes.send(processes.find(NAME_SERVER, "fairwayd"), signal.SIGKILL)

    def status(self) -> dict[str, Any]:
        """Empty while the daemon does not answer."""
        connection = ControlSocket(self.socket, 2)
        try:
            connection.request("GET", "/v1/status")
            status = json.loads(connection.getresponse().read())
            return status if status.get("services") else {}
        except (OSError, ValueError, http.client.HTTPException):
            return {}
        finally:
            connection.close()

    def promises_failover(self) -> bool:
        return any((service.get("automatic_failover") or {}).get("ready") for service in self.status().get("services", []))

    def command(self, *words: str, offered: bool = False) -> Command:
        command = Command(words, time.time(), offered=offered)
        self.commands.append(command)
        result = self.fairwayctl(*words)
        command.last_line, command.status, command.end = "".join(result.stdout.strip().splitlines()[-1:]), result.returncode, time.time()
        with open(self.store.logs / "operator.log", "a") as log:
            log.write(f"{time.strftime('%T', time.gmtime(command.start))} $ fairwayctl {' '.join(words)}\n{result.stdout}exit status {result.returncode}\n\n")
        return command

    def fairwayctl(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.programs / "fairwayctl", "--socket", self.socket, *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, env={**processes.ENVIRONMENT, **SANITIZERS})
