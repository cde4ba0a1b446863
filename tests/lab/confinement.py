"""Confines a test that runs a kubelet, which would otherwise change the sysctls, cgroups, mounts and firewall of the machine.

The test runs again in its own mount, pid, network, cgroup, IPC and UTS namespaces, and in cgroups below those of its caller. The root file
system, /sys, and /proc/sys except for net are read-only there, apart from the folder for the logs of failures. It needs root and cgroup v1.
"""

import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator

from .story import FAILED_LOGS
from .world import Skip, needs_namespaces, run, wait_until

SCRATCH = "CONFINED_SCRATCH"  # the variable that names the confined test's directory
CGROUPS = pathlib.Path("/sys/fs/cgroup")
# The kubelet requires these values, which have no namespace. It reads them from ordinary files that are mounted in their place.
SYSCTLS = {"kernel/panic": 10, "kernel/panic_on_oops": 1, "kernel/keys/root_maxbytes": 25_000_000, "kernel/keys/root_maxkeys": 1_000_000,
           "vm/overcommit_memory": 1, "vm/panic_on_oom": 0}


def is_confined() -> bool:
    return SCRATCH in os.environ and os.getppid() == 1


def needs_confinement() -> None:
    needs_namespaces()
    if "memory" not in _own_cgroups() or not all(os.access(group, os.W_OK) for group in _own_cgroups().values()):
        raise Skip("needs writable cgroups of version 1")


def run_confined() -> int:
    """Runs this program again, and returns its exit status. It must then call `protect_machine` before anything else."""
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda n, _: sys.exit(128 + n))
    with contextlib.ExitStack() as cleanup:
        scratch = cleanup.enter_context(tempfile.TemporaryDirectory(prefix="fairway-node."))
        groups = [cleanup.enter_context(_cgroup_below(parent)) for parent in _own_cgroups().values()]

        def join_cgroups() -> None:
            for group in groups:
                (group / "cgroup.procs").write_text("0")
        environment = {name: value for name, value in os.environ.items() if name.startswith("FAIRWAY_")}
        environment |= {SCRATCH: scratch, "PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/var/lib", "TMPDIR": "/var/lib"}
        init = ["bash", "-c", '"$@" & wait $!', "init"]  # reaps orphans, and its end kills every process of the namespace
        command = ["unshare", "--mount", "--pid", "--net", "--cgroup", "--ipc", "--uts", "--mount-proc", "--kill-child", *init]
        return subprocess.run([*command, sys.executable, "-B", *sys.argv], env=environment, preexec_fn=join_cgroups).returncode


def protect_machine() -> None:
    scratch = pathlib.Path(os.environ[SCRATCH])
    run("mount", "--no-mtab", "-t", "tmpfs", "tmpfs", "/run")
    for name in ("lib", "log"):
        (scratch / name).mkdir()
        run("mount", "--bind", scratch / name, f"/var/{name}")
    run("mount", "-t", "sysfs", "-o", "ro", "sysfs", "/sys")
    run("mount", "-t", "tmpfs", "tmpfs", CGROUPS)
    for controllers, group in _own_cgroups().items():
        group.mkdir()
        run("mount", "-t", "cgroup", "-o", controllers.replace("name=", "none,name="), "cgroup", group)
        for alias in set(group.name.split(",")) - {group.name}:
            (CGROUPS / alias).symlink_to(group)
    for directory in ("/proc/sys", "/proc/sys/net"):
        run("mount", "--bind", directory, directory)
    for name, value in SYSCTLS.items():
        file = scratch / name.replace("/", ".")
        file.write_text(f"{value}\n")
        run("mount", "--bind", "-o", "ro", file, f"/proc/sys/{name}")
    run("mount", "--bind", "/dev/null", "/dev/kmsg")
    FAILED_LOGS.mkdir(parents=True, exist_ok=True)
    run("mount", "--bind", FAILED_LOGS, FAILED_LOGS)
    for directory in ("/proc/sys", "/"):
        run("mount", "-o", "remount,bind,ro", directory)


def _own_cgroups() -> dict[str, pathlib.Path]:
    """The directory of this process in each hierarchy of version 1, by its controllers."""
    rows = (line.split(":", 2) for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    return {controllers: CGROUPS / controllers.removeprefix("name=") / path.lstrip("/") for _, controllers, path in rows if controllers}


@contextlib.contextmanager
def _cgroup_below(parent: pathlib.Path) -> Iterator[pathlib.Path]:
    group = parent / f"fairway-node-{os.getpid()}"

    def remove() -> bool:
        with contextlib.suppress(OSError):  # its processes are still ending
            for directory, _, _ in os.walk(group, topdown=False):
                os.rmdir(directory)
        return not group.exists()
    group.mkdir()
    try:
        for name in ("cpuset.cpus", "cpuset.mems"):
            if (group / name).exists():
                (group / name).write_text((parent / name).read_text())
        if (group / "memory.limit_in_bytes").exists():
            (group / "memory.limit_in_bytes").write_text("2G")
        yield group
    finally:
        wait_until(f"{group} is removed", remove, 10, every=0.2)
