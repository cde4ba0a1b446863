#!/usr/bin/env python3
"""What a kubelet and `kubectl exec` rely on: /readyz, /healthz, and check-config on standard input."""

from __future__ import annotations

import ctypes
import os
import socket
import subprocess

from world import HEAD, ZONE, Fairwayd, check, equal, story, tell, wait_until
from lab import Lab, Skip
from lab.fairwayd import program

CONFIG = HEAD + """
include: [checks.yaml]
services:
  www.gtm.example.com: {policy: all, unchecked: true, endpoints: {east: {addresses: [192.0.2.1]}}}
"""
SLOW = "  new.gtm.example.com: {policy: all, application: slow, endpoints: {east: {addresses: [$silent]}}}\n"
PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207


class World:
    def __init__(self, lab: Lab) -> None:
        self.silent = socket.create_server((lab.address(9), 0))  # accepts connections, and never responds
        self.fairway = Fairwayd(lab, CONFIG, silent=lab.address(9))
        (self.fairway.config.parent / "checks.yaml").write_text(
            f"checks: {{slow: {{type: http, port: {self.silent.getsockname()[1]}, interval: 60s, timeout: 30s}}}}\n")
        self.fairway.start()

    def check_config(self, text: str, *options: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([program("fairwayctl"), "--socket", self.fairway.socket, "check-config", *options, "-"],
                              input=text, capture_output=True, text=True, timeout=60, cwd="/")


@story("check-config - compares standard input with the running file, and finds the files beside that")
def _(world: World) -> None:
    text = world.fairway.config.read_text()
    for given, options, status, output in ((text.replace("192.0.2.1]", "192.0.2.2]"), (), 0, "192.0.2.2"), (text + "unknown: 1\n", (), 2, "stdin:"),
                                           (text, ("--offline",), 2, "/checks.yaml"), ("", (), 2, "only with -i")):
        result = world.check_config(given, *options)
        check(result.returncode == status and output in result.stdout + result.stderr, str(result))


@story("check-config - refuses endless input at the size limit of a file")
def _(world: World) -> None:
    with open("/dev/zero", "rb") as endless:
        result = subprocess.run([program("fairwayctl"), "check-config", "--offline", "-"], stdin=endless, capture_output=True, text=True, timeout=120)
    check(result.returncode == 2 and "larger than 512 MiB" in result.stderr, str(result))


@story("/healthz fails while the control thread is stuck, and DNS continues")
def _(world: World) -> None:
    ptrace, fairway = ctypes.CDLL(None, use_errno=True).ptrace, world.fairway
    main_thread = fairway.process.pid
    if ptrace(PTRACE_SEIZE, main_thread, None, None):
        raise Skip(f"cannot stop a single thread: {os.strerror(ctypes.get_errno())}")
    try:
        ptrace(PTRACE_INTERRUPT, main_thread, None, None)
        os.waitpid(main_thread, 0)
        equal(fairway.http_status("/healthz"), 200, "at first")
        wait_until("/healthz fails", lambda: fairway.http_status("/healthz") == 503, 40, every=0.5)
        equal(fairway.addresses(f"www.{ZONE}"), ["192.0.2.1"], "the answer")
    finally:
        ptrace(PTRACE_DETACH, main_thread, None, None)
    wait_until("/healthz passes again", lambda: fairway.http_status("/healthz") == 200, 10, every=0.2)


@story("an undecided service makes /readyz fail after a start, and not after a reload")
def _(world: World) -> None:
    fairway = world.fairway
    fairway.configure(CONFIG + SLOW).reload()
    equal((fairway.http_status("/readyz"), fairway.service(f"new.{ZONE}")["state"]), (200, "undecided"), "after the reload")
    fairway.stop()
    fairway.start(wait=False)
    wait_until("/readyz fails", lambda: fairway.http_status("/readyz") == 503, 20, every=0.1)


tell(World)
