#!/usr/bin/env python3
"""The manual's options for IPMI, Redfish, vCenter and Proxmox, with the real agents and simulated devices on loopback."""

from __future__ import annotations

import base64
import re
import threading

from world import ROOT, Lab, check, equal, story, tell

from lab import pki
from lab.bmc import Bmc
from lab.runbook import Runbook
from lab.web import Request, WebServer

EXAMPLES = dict(re.findall(r"```text\n# (fence_\w+): .*?\n(.*?)```", (ROOT / "docs/fencing.md").read_text(), re.S))
SYSTEM, GUEST, SESSION = "/redfish/v1/Systems/1", "/api2/json/nodes/second/qemu/101/status", "session-key"


class World:
    def __init__(self, lab: Lab) -> None:
        self.off, self.options, self.address = lab.directory / "off", lab.directory / "options", lab.address(1)
        self.port = lab.free_port(self.address)
        self.stopping_seconds = 0
        self.failures: list[str] = []  # the methods whose next request fails
        self.hooks = Runbook(lab, "postgresql", "nobody")
        self.hooks.settings = "unset -f cut_off\n"
        for site in ("east", "west"):
            self.hooks.settings += f"host[{site}]={site} data[{site}]=/nonexistent conninfo[{site}]=none\n"
            self.hooks.ssh_fails(site, f"ssh: connect to host {site} port 22: No route to host")
        pki.issue(lab.directory, "device", by=None)
        WebServer(self.address, self.port, self.respond, tls=pki.server_context(lab.directory, "device"))
        Bmc(lab.directory / "bmc", self.address, self.port, "PASSWORD", f"[ ! -e {self.off} ]", f"touch {self.off}").start()

    def respond(self, request: Request) -> None:
        if request.command in self.failures:
            self.failures.remove(request.command)
            return request.reply(503, {})
        if request.command == "POST" and request.path in (f"{SYSTEM}/reset", "/rest/vcenter/vm/vm-7/power/stop", f"{GUEST}/stop"):
            threading.Timer(self.stopping_seconds, self.off.touch).start()
            return request.reply(200, {})
        off = self.off.exists()
        body = {
            SYSTEM: {"PowerState": "Off" if off else "On", "Actions": {"#ComputerSystem.Reset": {"target": f"{SYSTEM}/reset"}}},
            "/rest/com/vmware/cis/session": {"value": SESSION},
            "/rest/vcenter/vm?filter.names=db1": {"value": [{"vm": "vm-7", "power_state": "POWERED_OFF" if off else "POWERED_ON"}]},
            "/api2/json/access/ticket": {"data": {"ticket": SESSION, "CSRFPreventionToken": SESSION}},
            "/api2/json/nodes": {"data": [{"node": "first"}, {"node": "second"}]},
            f"{GUEST}/current": {"data": {"status": "stopped" if off else "running"}},
        }.get(request.path)
        request.reply(200 if body else 404, body or {})

    def settings(self, agent: str, more: str) -> str:
        self.off.unlink(missing_ok=True)
        options, count = re.subn(r"(?m)^ip=.*", f"ip={self.address}\nipport={self.port}", EXAMPLES[agent])
        equal(count, 1, "addresses that were replaced")
        self.options.write_text(options + "ssl_insecure=1\n" * (agent != "fence_ipmilan") + more)
        return f"fence_agent east db1 {agent} {self.options} outside"

    def preflight(self, agent: str, more: str) -> str:
        return self.hooks.run("preflight", "east", "west", 1, more=self.settings(agent, more))

    def fence(self, agent: str, more: str) -> None:
        self.hooks.run("fence", "east", "west", 0, "has switched off db1", self.settings(agent, more), seconds_left=90)
        check(self.off.exists(), "the machine is still on")


@story("each example passes preflight and switches the machine off, also with verbose=1")
def _(w: World) -> None:
    for agent in ("fence_ipmilan", "fence_redfish", "fence_vmware_rest", "fence_pve"):
        for more in ("", "verbose=1"):
            output = w.preflight(agent, more)
            check("FAIRWAY_" not in output, f"{agent} {more}: {output}")
            w.fence(agent, more)


@story("a verbose agent that fails shows its error, and no secret")
def _(w: World) -> None:
    for agent in ("fence_vmware_rest", "fence_pve"):
        output = w.preflight(agent, "verbose=1\nplug=999")
        secrets = (SESSION, "PASSWORD", base64.b64encode(b"fairway@v").decode())
        check("plug is not available" in output and not any(secret in output for secret in secrets), output)


@story("the fence outlasts a failed query, a lost order, and the agent's power_timeout")
def _(w: World) -> None:
    w.failures, w.stopping_seconds = ["GET", "POST"], 8
    w.fence("fence_redfish", "power_timeout=2")
    equal(w.failures, [], "failures that are left")


tell(World)
