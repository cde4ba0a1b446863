#!/usr/bin/env python3
"""The last resort of the shipped fences, with fence_ipmilan and two simulated BMCs of one machine that ssh does not reach."""

from __future__ import annotations

import atexit
import os
import pathlib
import signal
import socket

from world import Lab, check, story, tell

from lab.bmc import Bmc
from lab.runbook import Runbook, as_notepad_saves

PASSWORD = "s3cret-word"
CANNOT = "FAIRWAY_CANNOT_FENCE="


class World:
    def __init__(self, lab: Lab) -> None:
        self.directory = lab.directory
        self.off, self.ignores = lab.directory / "off", lab.directory / "ignores"
        self.hooks = Runbook(lab, "postgresql", "nobody")
        self.hooks.settings = "unset -f cut_off\n"
        self.bmcs: dict[str, Bmc] = {}
        for site in ("east", "west"):
            self.hooks.settings += f"host[{site}]={site} data[{site}]=/nonexistent conninfo[{site}]=none\n"
            self.hooks.ssh_fails(site, f"ssh: connect to host {site} port 22: No route to host")
        for number, name in enumerate(("bmc", "provider"), 1):
            address = lab.address(number)
            with socket.socket(type=socket.SOCK_DGRAM) as free:
                free.bind((address, 0))
                port = free.getsockname()[1]
            switch = f"[ -e {self.ignores} ] || echo {name} >>{self.off}"
            self.bmcs[name] = Bmc(lab.directory / name, address, port, PASSWORD, f"[ ! -e {self.off} ]", switch)
            self.bmcs[name].start()
            atexit.register(self.bmcs[name].stop)
            options = f"ip={address}\nipport={port}\nlanplus=1\ncipher=3\nusername=fairway\npower_wait=0\npower_timeout=8\naction=reboot\n"
            self.options(name).write_bytes(as_notepad_saves(f"{options}password={PASSWORD}\n"))
            self.options(f"wrong-{name}").write_text(f"{options}password=mistaken\npasword={PASSWORD}\n")

    def options(self, name: str) -> pathlib.Path:
        return self.directory / f"{name}.conf"

    def agents(self, *names: str, machine: str = "db1") -> str:
        return "".join(f"fence_agent east {machine} fence_ipmilan {self.options(name)} {'outside' * ('provider' in name)}\n" for name in names)

    def fence(self, more: str, status: int = 0, says: str = "", seconds: int = 180) -> tuple[str, str]:
        """Returns which BMC has switched the machine off first, and the output."""
        output = self.hooks.run("fence", "east", "west", status, says, more, seconds_left=seconds)
        check(PASSWORD not in output and "mistaken" not in output, output)
        switched = self.off.read_text().partition("\n")[0] if self.off.exists() else ""
        self.off.unlink(missing_ok=True)
        return switched, output

    def preflight(self, more: str) -> str:
        """It fails for the machines, and reports the agents all the same."""
        output = self.hooks.run("preflight", "east", "west", 1, more=more)
        check(PASSWORD not in output and "mistaken" not in output, output)
        return output


@story("the first agent that works switches the machine off, and a switchover uses none")
def _(w: World) -> None:
    both = w.agents("bmc", "provider")
    check(w.fence(both, says="cut off east")[0] == "bmc", "the first agent")
    check(w.fence(w.agents("wrong-bmc", "provider"))[0] == "provider", "after a wrong password")
    w.hooks.run("fence", "east", "west", 1, "cuts nothing off", both, no_loss=1)
    check(not w.off.exists(), "a switchover leaves the power on")


@story("an agent that does not respond is passed over")
def _(w: World) -> None:
    process = w.bmcs["bmc"].process
    assert process
    os.kill(process.pid, signal.SIGSTOP)
    try:
        switched, output = w.fence(w.agents("bmc", "provider"))
    finally:
        w.bmcs["bmc"].stop()
        w.bmcs["bmc"].start()
    check(switched == "provider" and "does not respond" in output, output)


@story("the fence fails unless every machine is reported as off, and cut_off comes last")
def _(w: World) -> None:
    w.ignores.touch()
    w.fence(w.agents("provider"), 1, "make sure that the databases of east are off", seconds=8)
    w.ignores.unlink()
    liar = w.directory / "liar"
    liar.write_text("#!/bin/sh\ngrep -q action=off || echo 'Status: ON'\n")
    liar.chmod(0o755)
    w.fence(f"fence_agent east db1 {liar} {w.options('bmc')}", 1, "not reported as off", seconds=16)
    w.fence(w.agents("bmc") + w.agents("wrong-provider", machine="db2"), 1, "for db2 failed", seconds=16)
    w.fence(w.agents("bmc") + "machine_count[east]=2", 1, "1 of the 2 machines")
    w.fence(w.agents("wrong-bmc") + w.hooks.cut_off_program())
    check(w.hooks.was_cut_off(), "cut_off did not run")


@story("preflight needs a working agent outside the site, and warns of every one that fails")
def _(w: World) -> None:
    check("FAIRWAY_" not in w.preflight(w.agents("bmc", "provider")), "a marker although both agents work")
    check(f"{CANNOT}no fence agent outside of east" in w.preflight(w.agents("bmc")), "a BMC alone")
    check(CANNOT not in w.preflight(w.agents("bmc") + w.hooks.cut_off_program()), "cut_off counts")
    output = w.preflight(w.agents("wrong-bmc", "provider"))
    check("FAIRWAY_WARNING=The fence agent fence_ipmilan for db1" in output and "wrong-bmc.conf" in output and CANNOT not in output, output)
    check(CANNOT in w.preflight(w.agents("bmc", "wrong-provider")), "a wrong password outside")
    check("not installed" in w.preflight(f"fence_agent east db1 fence_none {w.options('bmc')} outside"), "a missing agent")
    check("cannot read" in w.preflight("fence_agent east db1 fence_ipmilan /nonexistent outside"), "a missing file")
    check(not w.off.exists(), "preflight has switched the machine off")
    w.off.touch()
    check("may control another machine" in w.preflight(w.agents("provider")), "a machine that is reported as off")


tell(World)
