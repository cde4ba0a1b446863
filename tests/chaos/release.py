"""The programs and the hooks of the previous release. It is built once, in .cache/releases, also if several tests ask at once.

tests/run builds it before the tests, with `python3 -m chaos.release`.
"""

import fcntl
import os
import pathlib
import shutil
import subprocess
import zlib
from dataclasses import dataclass

from lab import needs_namespaces, needs_root

ROOT = pathlib.Path(__file__).resolve().parents[2]
CACHE = ROOT / ".cache" / "releases"
PROGRAMS = ("daemon/fairwayd", "daemon/ctl/fairwayctl")
PREVIOUS = "d11a66d"  # version 0.6.0
PREVIOUS_COMPILER = "/usr/bin/g++"  # It was released with that of Debian 12.


@dataclass
class Release:
    programs: pathlib.Path
    hooks: pathlib.Path


def obtain(built: pathlib.Path | None, targets: tuple[str, ...] = PROGRAMS) -> Release:
    """The hooks come from git. So do the programs, unless a build of them is given. An interrupted build continues."""
    needs_root()
    needs_namespaces()
    return _build(built, targets)


def _build(built: pathlib.Path | None, targets: tuple[str, ...]) -> Release:
    # The unit size is that of its package. In larger units its private names collide.
    options = ["-Doptimization=0", "-Ddebug=false", "-Dunity=on", "-Dunity_size=16"]
    home = CACHE / f"{PREVIOUS}-{zlib.crc32(str((ROOT, options)).encode()):08x}"  # a build directory cannot be moved
    source, build = home / "source", home / "build"
    home.mkdir(parents=True, exist_ok=True)
    with open(home / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)

        def run(*command: str | pathlib.Path) -> None:
            # Without the ceiling, packaging/version would give the old programs the commit of this checkout.
            subprocess.run(command, check=True, env=os.environ | {"GIT_CEILING_DIRECTORIES": str(CACHE.resolve()), "CXX": PREVIOUS_COMPILER})

        def make_once(directory: pathlib.Path, *command: str | pathlib.Path) -> None:
            if not directory.with_suffix(".done").exists():
                shutil.rmtree(directory, ignore_errors=True)
                directory.mkdir()
                run(*command)
                directory.with_suffix(".done").touch()

        make_once(source, "bash", "-o", "pipefail", "-c", 'git -C "$0" archive "$1" | tar -x -m -C "$2"', ROOT, PREVIOUS, source)
        if not built:
            run(source / "packaging" / "install-packages", "build")  # it may need a library that this version does not
            make_once(build, "meson", "setup", build, source, *options)
            run("ninja", "-C", build, f"-j{len(os.sched_getaffinity(0))}", *targets)
    return Release((built or build).resolve(), source / "packaging" / "runbooks")


if __name__ == "__main__":
    _build(None, PROGRAMS)
