"""Runs test-fence.sh beside a daemon, with a scripted fence agent whose orders stop and start real servers."""

from __future__ import annotations

import os
import pathlib
import subprocess
from typing import Callable, Mapping

from world import HEAD, SHOP, Fairwayd, Lab, check, equal, wait_until

from lab.fairwayd import program
from lab.runbook import Runbook
from lab.web import WebServer

# It leaves each order as a file for the test, which writes off-PLUG when the machine is off.
AGENT = """#!/bin/bash
cd "${0%/*}"
while IFS== read -r name value; do [[ ! $name ]] || declare "$name=$value"; done
state() { if [[ -e off-$plug ]]; then echo off; else echo on; fi; }
[[ $action != status ]] || { echo "Status: $(state | tr a-z A-Z)"; [[ $(state) == on ]] || exit 2; exit 0; }
[[ $action != "$(state)" ]] || exit 0
[[ $action != "$forbidden" ]] || { echo 'permission denied'; exit 1; }
touch "order-$action-$plug"
until [[ $action == "$(state)" ]]; do sleep 0.3; done
"""
Action = Callable[[], object]


class Bench:
    """`machines` has the functions that stop and start each one, by its host name in the settings."""

    def __init__(self, lab: Lab, hooks: Runbook, machines: Mapping[str, tuple[Action, Action]]) -> None:
        self.lab, self.hooks, self.machines = lab, hooks, machines
        self.devices, self.settings, self.log = (lab.directory / name for name in ("devices", "fence-test.conf", "fence-test.log"))
        self.devices.mkdir()
        (self.devices / "agent").write_text(AGENT)
        (self.devices / "agent").chmod(0o755)
        self.switched: list[str] = []
        self.write_settings("")

    def start_daemon(self, checks: str, services: str) -> None:
        """The check `web` passes at the address $web."""
        web = WebServer(self.lab.address(80))
        head = HEAD.replace("datacenters: {", "datacenters: {north: {region: us-north}, ")
        self.configuration = f"{head}checks:\n  web: {{type: http, port: {web.port}}}\n{checks}\nservices:\n{services}"
        self.daemon = Fairwayd(self.lab, self.configuration, web=self.lab.address(80)).start()
        self.await_health()

    def await_health(self) -> None:
        def is_healthy() -> bool:
            status = self.daemon.status()
            passing = all(m["cold"] or m["verdict"] == m["requirements"] == "ready" for m in status["members"])
            return passing and self.daemon.service(SHOP)["followed"] and self.daemon.endpoint(SHOP, "west")["lag_ms"] is not None
        wait_until("all targets pass", is_healthy, 40, every=0.5)

    def agent(self, machine: str, plug: str, more: str = "") -> str:
        file = self.devices / f"{len(list(self.devices.glob('*.conf')))}.conf"
        file.write_text(f"plug={plug}\n{more}")
        return f"fence_agent {machine} {self.devices}/agent {file} outside\n"

    def write_settings(self, more: str) -> None:
        new = self.settings.with_suffix(".new")
        new.write_text(f"remote=({self.hooks.home}/ssh)\ncut_off() {{ touch {self.hooks.home}/cut-off; }}\n{self.hooks.settings}\n{more}\n")
        new.rename(self.settings)

    def orders(self) -> list[pathlib.Path]:
        return sorted(self.devices.glob("order-*"))

    def obey(self) -> None:
        for order in self.orders():
            _, action, plug = order.name.split("-")
            stop, start = self.machines.get(plug, (list, list))
            if action == "off":
                self.hooks.ssh_fails(plug, f"ssh: connect to host {plug} port 22: No route to host")
                stop()
                (self.devices / f"off-{plug}").touch()
            else:
                start()
                self.hooks.ssh_fails(plug, None)
                (self.devices / f"off-{plug}").unlink()
            order.unlink()
            self.switched.append(f"{action} {plug}")

    def obey_until(self, what: str, condition: Action) -> None:
        def step() -> object:
            self.obey()
            return condition()
        wait_until(what, step, 150, every=0.2)

    def begin(self, agents: str, arguments: str = "--yes shop west", reply: str = "") -> subprocess.Popen[str]:
        self.write_settings(agents)
        self.switched.clear()
        environment = {"PATH": f"{program('fairwayctl').parent}:{os.environ['PATH']}", "FAIRWAY_SOCKET": str(self.daemon.socket),
                       self.hooks.variable: str(self.settings)}
        with self.log.open("w") as log:
            process = subprocess.Popen([self.hooks.home / "test-fence.sh", "--timeout", "180", *arguments.split()], env=environment, text=True,
                                       stdin=subprocess.PIPE, stdout=log, stderr=log, start_new_session=True)
        assert process.stdin
        with process.stdin:
            process.stdin.write(reply)
        return process

    def end(self, process: subprocess.Popen[str], status: int, says: str, *cycled: str, overrides: int = 0) -> str:
        """`cycled` are the machines that must have been switched off and on."""
        self.obey_until("the test ends", lambda: process.poll() is not None)
        output = self.log.read_text()
        check(process.returncode == status and says in output, f"expected {status} and {says!r}, found {process.returncode}:\n{output}")
        equal(self.switched, [f"{action} {plug}" for plug in cycled for action in ("off", "on")], f"{output}\nthe power")
        equal(len(self.daemon.status()["overrides"]), overrides, f"{output}\noverrides")
        check(not self.hooks.was_cut_off(), "cut_off has run")
        return output

    def run(self, agents: str, status: int, says: str, *cycled: str) -> str:
        return self.end(self.begin(agents), status, says, *cycled)


def service(name: str, targets: Mapping[str, list[str]], more: str = "", checks: str = "db") -> str:
    endpoints = ", ".join(f"{site}: {{addresses: [$web], stateful: {stateful}}}" for site, stateful in targets.items())
    return (f"  {name}.gtm.example.com: {{policy: {{type: active_passive, follow: primary}}, application: web, stateful: {checks}, "
            f"endpoints: {{{endpoints}}}, {more}}}\n")
