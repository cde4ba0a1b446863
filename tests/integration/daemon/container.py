#!/usr/bin/env python3
"""fairwayd as the first process of a container, without an init in front of it: here, of a process namespace."""

import os
import pathlib
import shutil
import signal
import struct

from world import HEAD, Fairwayd, Process, check, equal, needs_namespaces, story, tell, two_sites, wait_until, words
from lab.fairwayd import program

CONFIG = HEAD + """
checks:
  own: {type: exec, command: ["$script"], interval: 500ms, timeout: 300ms, retest: 500ms}
services:
  www.gtm.example.com: {policy: weighted, application: own, endpoints: {east: {addresses: [$east]}}}
"""
NAMESPACE = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc"]
LEAVES_ORPHANS = '#!/bin/sh\necho look >> "$0.looks"\nsetsid sleep 0.4 &\nsleep 1\n'


class World:
    def __init__(self, lab):
        needs_namespaces()
        self.lab = lab
        east, west = two_sites(lab, database=False)
        self.script = lab.directory / "orphans"
        self.script.write_text(LEAVES_ORPHANS)
        self.script.chmod(0o755)
        self.fairway = Fairwayd(lab, CONFIG, script=self.script, **words(east, west)).start(by=NAMESPACE)

    def inside(self):
        """Of the container's processes: {its PID there: (its PID here, its name, its state)}."""
        found = {}
        for here in self.fairway.process.tree():
            try:
                fields = dict(line.split(":\t", 1) for line in pathlib.Path(f"/proc/{here}/status").read_text().splitlines())
            except OSError:
                continue
            pids = fields["NSpid"].split()
            if len(pids) == 2:
                found[int(pids[1])] = int(pids[0]), fields["Name"], fields["State"][0]
        return found


@story("whatever loses its parent is waited for", stop=True)
def _(world):
    looks = pathlib.Path(f"{world.script}.looks")
    wait_until("some looks have been ended", lambda: looks.exists() and len(looks.read_text().splitlines()) >= 10, 30)
    zombies = [p for p in world.inside().values() if p[2] == "Z"]
    check(len(zombies) <= 2, f"zombies of 10 looks: {zombies}")


@story("signals to the first process are for the server, and its end is the container's")
def _(world):
    first = world.inside()[1][0]
    os.kill(first, signal.SIGHUP)
    wait_until("the configuration is read again", lambda: "reload" in world.fairway.ctl("history"), 20)
    refused = world.fairway.try_ctl("upgrade")
    check(refused.returncode and "replace the container" in refused.stdout + refused.stderr, f"an upgrade in place: {refused}")
    os.kill(first, signal.SIGTERM)
    world.fairway.process.ended_by_us = True
    equal(world.fairway.process.popen.wait(20), 0, "status")


@story("an ordinary user may listen at port 53 where the program's file says so, as the image has it")
def _(world):
    program_there = world.lab.directory / "with-a-right"
    shutil.copy(program("fairwayd"), program_there)
    permitted = struct.pack("<5I", 0x02000000, 1 << 10, 0, 0, 0)  # capability.h: revision 2, CAP_NET_BIND_SERVICE permitted, not effective
    os.setxattr(program_there, "security.capability", permitted)
    home = world.lab.directory / "port53"
    home.mkdir()
    os.chown(home, 65534, 65534)
    (home / "fairway.yaml").write_text(f"dns: {{listen: ['127.0.0.1:53']}}\nhttp: {{listen: '127.0.0.1:9553'}}\ncontrol: {{socket: {home}/s}}\n"
                                       f"state: {{directory: {home}/state}}\nzones: {{example.com: {{nameservers: {{ns1: [127.0.0.1]}}}}}}\n")
    network = ["unshare", "--net", "sh", "-c", 'ip link set lo up; exec setpriv --reuid=65534 --regid=65534 --clear-groups "$@"', "sh"]
    fairway = Process(world.lab, "port53", [*network, program_there, "--config", home / "fairway.yaml"],
                      env={"ASAN_OPTIONS": "detect_leaks=0"})  # a program with rights of its own cannot be traced
    wait_until(f"it serves\n{fairway.tail()}", lambda: "msg=ready" in fairway.tail() or not fairway.alive(), 20)
    check(fairway.alive(), f"it has ended:\n{fairway.tail()}")
    equal(fairway.stop(), 0, "its end")


tell(World)
