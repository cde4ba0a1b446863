#!/usr/bin/env python3
"""A login that hangs or fails, with real OpenSSH on loopback: the fence of every product, and the checks that log in."""

from __future__ import annotations

import contextlib
import json
import os
import pwd
import shutil
import signal
import subprocess
from collections.abc import Iterator

from world import ROOT, Lab, Process, Skip, check, equal, story, tell, wait_until

from lab.runbook import Runbook
from lab.world import accepts, run

# No command reaches a machine, so the values do not matter.
SETTINGS = {
    "postgresql": "data conninfo",
    "patroni": "data stream_host",
    "mysql": "data client server start address",
    "rbd": "image start_application stop_application",
    "postgresql-backup": "data backups start_command stop_command backup_command start_application stop_application",
}


class World:
    def __init__(self, lab: Lab) -> None:
        if not (shutil.which("ssh") and os.path.exists("/usr/sbin/sshd")):
            raise Skip("needs openssh-client and openssh-server")
        self.lab, self.home, self.address = lab, lab.directory / "ssh", lab.address(1)
        port = lab.free_port(self.address)
        self.user = "postgres" if os.geteuid() == 0 else pwd.getpwuid(os.geteuid()).pw_name
        self.home.mkdir()
        for key in (self.home / "host_key", lab.directory / "key"):
            run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
        for path in (self.home, self.home / "host_key"):
            shutil.chown(path, self.user)
        (self.home / "known").write_text(f"[{self.address}]:{port} {(self.home / 'host_key.pub').read_text()}")
        (self.home / "sshd.conf").write_text(f"ListenAddress {self.address}:{port}\nHostKey {self.home}/host_key\nPidFile none\n"
                                             f"AuthorizedKeysFile {self.home}/authorized\nStrictModes no\nPasswordAuthentication no\n")
        Process(lab, "sshd", ["/usr/sbin/sshd", "-D", "-e", "-f", self.home / "sshd.conf"], user=self.user)
        wait_until("sshd listens", lambda: accepts(self.address, port), 10)
        self.options = (f"-F none -i {lab.directory}/key -p {port} -l {self.user} -o BatchMode=yes -o IdentitiesOnly=yes "
                        f"-o UserKnownHostsFile={self.home}/known -o ServerAliveInterval=1 -o ServerAliveCountMax=2")

    def hooks(self, product: str) -> Runbook:
        shutil.rmtree(self.lab.directory / "runbook", ignore_errors=True)
        hooks = Runbook(self.lab, product, self.user)
        hooks.settings = f"remote=(ssh {self.options})\n"
        for site in ("east", "west"):
            hooks.settings += "".join(f"{name}[{site}]={self.address}\n" for name in ("host", *SETTINGS[product].split()))
            if product == "patroni":
                closed = self.lab.free_port(self.address)
                hooks.settings += f"api[{site}]=http://{self.address}:{closed} stream_port={closed}\n"
        return hooks

    @contextlib.contextmanager
    def logins_run(self, command: str) -> Iterator[None]:
        authorized = self.home / "authorized"
        authorized.write_text(f'command="{command}" {(self.lab.directory / "key.pub").read_text()}')
        try:
            yield
        finally:
            authorized.unlink()

    @contextlib.contextmanager
    def logins_hang(self) -> Iterator[None]:
        """As with a stalled disk, sshd accepts the key, and then responds to nothing."""
        frozen = self.home / "frozen"
        try:
            with self.logins_run(f"echo $PPID >>{frozen}; kill -STOP $PPID"):
                yield
        finally:
            for pid in frozen.read_text().split() if frozen.exists() else ():
                os.kill(int(pid), signal.SIGKILL)
            frozen.unlink(missing_ok=True)


@story("every fence of a failover cuts off a machine whose login hangs, and that of a switchover does not")
def _(w: World) -> None:
    with w.logins_hang():
        for product in SETTINGS:
            hooks = w.hooks(product)
            hooks.run("fence", "east", "west", 0, "not responding")
            check(hooks.was_cut_off(), f"{product} has not run cut_off")
        hooks.run("fence", "east", "west", 1, "cuts nothing off", no_loss=1)
        check(not hooks.was_cut_off(), "a switchover has run cut_off")


@story("the status 255 without any message is a machine that hangs")
def _(w: World) -> None:
    hooks = w.hooks("postgresql")
    with w.logins_run("exit 255"):
        hooks.run("fence", "east", "west", 0, "did not respond in time")
    check(hooks.was_cut_off(), "cut_off has not run")


@story("a rejected key cuts nothing off, whichever option silences ssh")
def _(w: World) -> None:
    hooks, log = w.hooks("postgresql"), w.lab.directory / "ssh.log"
    for option in ("-q", "-qT", "-Tqo Compression=no", "-y", f"-E {log}", f"-TE{log}", "-o LogLevel=QUIET"):
        hooks.run("fence", "east", "west", 1, "Permission denied", f"remote=(ssh {option} {w.options})")
        check(not hooks.was_cut_off(), f"cut_off has run with {option}")


@story("the checks of RBD and DRBD report a machine whose login hangs as unreachable, and a rejected key as unknown")
def _(w: World) -> None:
    def outcomes() -> list[str]:
        reports = [w.hooks("rbd").probe("east")]
        for level in ("ERROR", "INFO"):
            command = [str(ROOT / "packaging/recipes/drbd-status.sh"), "shop", "ssh", *w.options.split(), "-o", f"LogLevel={level}"]
            reports.append(json.loads(subprocess.check_output(command, env={**os.environ, "FAIRWAY_ADDRESS": w.address}, timeout=60)))
        return [report["outcome"] for report in reports]

    equal(outcomes(), ["unknown"] * 3, "with a rejected key")
    with w.logins_hang():
        equal(outcomes(), ["unreachable"] * 3, "with a login that hangs")


tell(World)
