"""A machine of a deployment: Debian's systemd in a container, on a disk of its own that overlays the host's files."""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import time
import uuid
from collections.abc import Iterator

from lab import Failure, Skip
from lab.network import namespace
from lab.world import run

from ..store import wait_for
from . import packages

CGROUPS = pathlib.Path("/sys/fs/cgroup")
FOLDER = "/root/deployment"  # the operator's copy of the deployment, on each machine
DOMAIN = "example.com"  # of the host names, so that nothing can rely on a short one
ENVIRONMENT = {"PATH": "/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LANG": "C.UTF-8"}
# The host's services and identity, and programs that would take the place of the package's.
HOST_STATE = ("etc/systemd/system/*", "etc/rc?.d/*", "etc/fstab", "etc/hostname", "etc/hosts", "etc/machine-id", "etc/resolv.conf", "var/log/journal/*",
              "usr/sbin/policy-rc.d", "usr/local/*bin/fairway*", "usr/local/lib/systemd", *packages.HOST_STATE)


def _cgroup2() -> pathlib.Path:
    mounts = [line.split() for line in pathlib.Path("/proc/self/mounts").read_text().splitlines()]
    for _, place, kind, options, *_ in mounts:
        if kind == "cgroup2" and "rw" in options.split(","):
            return pathlib.Path(place)
    raise Skip("needs a writable cgroup2 file system")


@contextlib.contextmanager
def control_group(name: str) -> Iterator[pathlib.Path]:
    """Creates one below our own, for the systemd of each machine to manage a part of. Yields its path within the hierarchy."""
    own = next(line[4:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines() if line.startswith("0::/"))
    group = _cgroup2() / own / name
    group.mkdir()
    try:
        yield pathlib.Path(own, name)
    finally:
        _remove_group(group)


def _remove_group(group: pathlib.Path) -> None:
    wait_for(f"the processes of {group} have ended", lambda: "populated 0" in (group / "cgroup.events").read_text(), 30)
    for directory, _, _ in os.walk(group, topdown=False):
        os.rmdir(directory)


def _overlay(directory: pathlib.Path, lower: str) -> pathlib.Path:
    for part in ("disk", "work", "root"):
        (directory / part).mkdir(parents=True)
    run("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={lower},upperdir={directory}/disk,workdir={directory}/work", directory / "root")
    return directory / "root"


class Image:
    """What every machine has before the first step: Debian with no service enabled, which trusts the CA of the applications."""

    def __init__(self, directory: pathlib.Path, tree: pathlib.Path, authority: pathlib.Path, group: pathlib.Path) -> None:
        run("mount", "--bind", _cgroup2(), CGROUPS)  # systemd-nspawn then leaves the hierarchies of cgroup v1 alone
        self.directory, self.group, self.layers = directory, CGROUPS / group, f"{directory}/image/disk:/"
        root = _overlay(directory / "image", "/")
        for path in [path for pattern in HOST_STATE for path in root.glob(pattern)]:
            if path.is_dir() and not path.is_symlink():
                shutil.rmtree(path)
            else:
                path.unlink()
        (root / "etc/systemd/system/console-getty.service").symlink_to("/dev/null")
        (root / "etc/systemd/system.conf.d").mkdir(exist_ok=True)
        (root / "etc/systemd/system.conf.d/test.conf").write_text("[Manager]\nDefaultEnvironment=FAIRWAY_ABORT_ON_MISTAKE=1\n")
        # The default key exchange takes a tenth of a test's CPU time, and all machines share the host's cores.
        (root / "etc/ssh/sshd_config.d").mkdir(parents=True, exist_ok=True)
        (root / "etc/ssh/sshd_config.d/test.conf").write_text("KexAlgorithms curve25519-sha256\n")
        with open(root / "etc/ssl/certs/ca-certificates.crt", "a") as bundle:
            bundle.write(authority.read_text())
        packages.prepare(root, tree)
        run("umount", root)


class Machine:
    def __init__(self, name: str, image: Image, folder: pathlib.Path, logs: pathlib.Path) -> None:
        self.name, self.folder, self.logs, self.group = name, folder, logs, image.group / name
        self.image = image
        self.container: subprocess.Popen[bytes] | None = None
        self.init = 0  # the process id of its systemd, while it runs
        self.replace_disk()

    def replace_disk(self) -> None:
        """With an empty one. The machine is off."""
        identity = uuid.uuid4().hex
        self.root = _overlay(self.image.directory / f"{self.name}-{identity}", self.image.layers)
        (self.root / "etc/hostname").write_text(f"{self.name}.{DOMAIN}\n")
        (self.root / "etc/hosts").write_text(f"127.0.0.1 localhost\n127.0.1.1 {self.name}.{DOMAIN} {self.name}\n")
        (self.root / "etc/machine-id").write_text(f"{identity}\n")

    def boot(self) -> None:
        """Returns when commands can run. The services may still be starting."""
        self.group.mkdir()
        with open(self.logs / f"{self.name}-console.log", "a") as console:
            self.container = container = subprocess.Popen(
                ["sh", "-c", 'echo $$ > "$0/cgroup.procs" && exec "$@"', self.group, "systemd-nspawn", "--boot", "--quiet", "--register=no", "--keep-unit",
                 f"--directory={self.root}", f"--machine={self.name}", f"--network-namespace-path={namespace(self.name)}", f"--bind={self.folder}:{FOLDER}",
                 "--console=read-only", "--resolv-conf=off", "--timezone=off", "--link-journal=no"],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console, env=ENVIRONMENT)

        def has_started() -> bool:
            if container.poll() is not None:
                raise Failure(f"{self.name} does not boot: {(self.logs / f'{self.name}-console.log').read_text()[-1000:]}")
            for child in pathlib.Path(f"/proc/{container.pid}/task/{container.pid}/children").read_text().split():
                if os.path.exists(f"/proc/{child}/root/run/systemd/private") and os.path.exists(f"/proc/{child}/root{FOLDER}/machines"):
                    self.init = int(child)
            return bool(self.init)

        wait_for(f"{self.name} has booted", has_started)

    def cut_power(self) -> None:
        """The kernel kills every process of a container with its first one."""
        if self.container:
            init, self.init = self.init, 0
            os.kill(init, signal.SIGKILL)
            self.container.wait()
            self.container = None
            _remove_group(self.group)

    def path(self, path: str) -> pathlib.Path:
        """Also of a file in /run, but only while the machine runs."""
        return pathlib.Path(f"/proc/{self.init}/root{path}")

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        """As root, in the operator's folder. The command and its output are logged."""
        begin = time.gmtime()
        result = subprocess.run(["nsenter", f"--target={self.init}", "--all", "env", f"--chdir={FOLDER}", *words], stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=ENVIRONMENT)
        with open(self.logs / "operator.log", "a") as log:
            log.write(f"{time.strftime('%T', begin)} {self.name}# {' '.join(words)}\n{result.stdout}exit status {result.returncode}\n\n")
        return result

    def save_logs(self) -> None:
        with open(self.logs / f"{self.name}.log", "w") as log:
            subprocess.run(["journalctl", f"--root={self.root}", "--merge", "--utc", "--output=short-precise"], stdout=log, stderr=log)
        for file in self.root.glob("var/log/postgresql/*.log"):
            shutil.copy(file, self.logs / f"{self.name}-{file.name}")
