"""The fairwayd under test: its configuration with the shipped hooks, its status, and fairwayctl."""

import http.client
import json
import pathlib
import signal
import subprocess
import time
from typing import Any, Protocol

from lab.fairwayd import SANITIZERS, ControlSocket

from . import pager, processes
from .clients import SERVICE, ZONE
from .history import DEFAULT, Command, site_of
from .network import APPLICATION_PORT, NAME_SERVER, POWER_SWITCH_PORT, READER, READER_SITE, ROUTER, address
from .store import Store, wait_for

WRAPPER = pathlib.Path(__file__).with_name("logged-hook")
HOOK_TIMEOUTS = {"fence": 60, "promote": 120, "unfence": 120, "rejoin": 120, "preflight": 60}
CUT_OFF = f"""cut_off() (
    exec 8<>/dev/tcp/{ROUTER}/{POWER_SWITCH_PORT} && echo "$1" >&8 && read -r reply <&8 && [ "$reply" = off ]
)"""


def stateless_services(endpoints: object, order: list[str]) -> dict[str, object]:
    """www has no memory, so a drain that is lost shows at once."""
    policy = {"type": "active_passive", "order": order}
    return {f"www.{ZONE}": {"policy": "all", "application": "web", "endpoints": endpoints},
            f"mail.{ZONE}": {"policy": policy, "failback": "auto", "application": "web", "endpoints": endpoints}}


class Fairway(Protocol):
    """One name server, or a cluster."""

    commands: list[Command]

    def start(self) -> None: ...

    def status(self) -> dict[str, Any]: ...

    def promises_failover(self) -> bool: ...

    def command(self, *words: str, offered: bool = False) -> Command: ...

    def addresses(self) -> list[str]:
        """Of DNS, in the order in which a resolver would try them now."""

    def save_status(self) -> None: ...


class NameServer:
    def __init__(self, store: Store, programs: pathlib.Path, hooks: pathlib.Path, commands: list[Command], place: str = NAME_SERVER) -> None:
        self.store, self.programs, self.hooks, self.commands, self.place = store, programs, hooks, commands, place
        self.datacenter = ""  # node.datacenter of a lone name server
        self.node, self.prefix = ("", "") if place == NAME_SERVER else (place, f"{place}-")
        self.socket, self.state = store.machines / f"{self.prefix}control.sock", store.machines / f"{self.prefix}state"
        self.config, self.sites_conf = store.logs / f"{self.prefix}fairway.yaml", store.logs / "sites.conf"
        unreachable = f"{store.machines}/unreachable-${{CHAOS_NODE:-{NAME_SERVER}}}"
        self.sites_conf.write_text("\n".join([store.remote(unreachable), *map(store.sites_conf, store.setup.sites), CUT_OFF, ""]))

    def configure(self) -> None:
        """Replaces the file at once, because a daemon may be starting."""
        draft = self.config.with_suffix(".new")
        draft.write_text(json.dumps(self.configuration(), indent=1))
        draft.replace(self.config)

    def configuration(self) -> dict[str, Any]:
        setup, timing = self.store.setup, self.store.setup.timing
        endpoints: dict[str, object] = {site: {"addresses": [address(site)]} for site in setup.sites}
        second = {"addresses": [address(READER_SITE)], "targets": {"db": [address(READER_SITE), address(READER)]}}
        service: dict[str, object] = {
            "policy": {"type": "active_passive", "follow": "primary", "order": setup.sites},
            "failover": {"mode": "automatic", "after": "0s"} if setup.automatic else "approval",
            "application": "web", "stateful": "db", "endpoints": endpoints | ({READER_SITE: second} if setup.reader else {}),
            "hooks": {step: {"exec": [str(WRAPPER), str(self.store.logs), str(self.hooks / f"{step}.sh")], "timeout": f"{seconds}s"}
                      for step, seconds in HOOK_TIMEOUTS.items() if (self.hooks / f"{step}.sh").exists()}}
        services: dict[str, object] = {SERVICE: service}
        if setup.on_call:
            services |= stateless_services(endpoints, list(setup.sites))
        configuration: dict[str, object] = {
            "dns": {"listen": [f"{address(self.place)}:53"]}, "http": {"listen": f"{address(self.place)}:8053"}, "control": {"socket": str(self.socket)},
            "state": {"directory": str(self.state)}, "zones": {"gtm.example.com": {"nameservers": {"ns1": [address(NAME_SERVER)]}}},
            "datacenters": {site: {"region": site} for site in setup.sites}, "self_doubt": {"references": [f"tcp://{ROUTER}:{POWER_SWITCH_PORT}"]},
            "checks": {"web": {"type": "http", "port": APPLICATION_PORT}, "db": dict(self.store.check(), max_lag=f"{timing.max_lag:g}s")},
            "alerts": {"alertmanager": [f"http://{ROUTER}:{pager.PORT}"]}, "services": services}
        if self.datacenter:
            configuration["node"] = {"datacenter": self.datacenter}
        if timing != DEFAULT:
            service["ttl"], service["no_primary_hold"] = f"{timing.ttl:g}s", f"{timing.no_primary_hold:g}s"
            configuration["defaults"] = {"check": {"interval": f"{timing.interval:g}s", "timeout": f"{timing.timeout:g}s", "rise": 2,
                                                   "hold_down": f"{timing.hold_down:g}s"}}
        return configuration

    def start(self) -> None:
        if not self.config.exists():
            self.configure()
        processes.spawn(self.place, self.store.logs / f"{self.prefix}fairwayd.log", self.programs / "fairwayd", "--config", self.config, user=None,
                        CHAOS_NODE=self.node, **SANITIZERS, **{f"FAIRWAY_{self.store.runbook.upper()}": str(self.sites_conf)})

    def move_to(self, datacenter: str) -> None:
        """Reloads the configuration with this node.datacenter, or without one."""
        self.datacenter = datacenter
        self.configure()
        wait_for("the name server reloads (see operator.log)", lambda: self.command("reload").status == 0, 30)

    def kill(self) -> None:
        """The daemon alone: the process that runs its hooks has to notice."""
        processes.send(processes.find(self.place, "fairwayd"), signal.SIGKILL)

    def addresses(self) -> list[str]:
        return [address(self.place)]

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
        services = self.status().get("services", [])
        return any(service["name"].startswith(SERVICE) and (service.get("automatic_failover") or {}).get("ready") for service in services)

    def save_status(self) -> None:
        (self.store.logs / f"{self.prefix}status.txt").write_text(self.fairwayctl("status", "shop").stdout)

    def command(self, *words: str, offered: bool = False) -> Command:
        command = Command(tuple(map(site_of, words)), time.time(), offered=offered, node=self.node)
        self.commands.append(command)
        if words[0] == "approve":
            command.shown = self.fairwayctl("status", "shop").stdout, self.fairwayctl(*words, "--dry-run").stdout
        result = self.fairwayctl(*words)
        command.last_line, command.status, command.end = "".join(result.stdout.strip().splitlines()[-1:]), result.returncode, time.time()
        with open(self.store.logs / "operator.log", "a") as log:
            log.writelines(command.shown)
            log.write(f"{time.strftime('%T', time.gmtime(command.start))} {self.node}$ fairwayctl {' '.join(words)}\n{result.stdout}exit status {result.returncode}\n\n")
        return command

    def fairwayctl(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.programs / "fairwayctl", "--socket", self.socket, *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, env={**processes.ENVIRONMENT, **SANITIZERS})
