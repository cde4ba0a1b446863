"""The programs and the hooks of an earlier release."""

import pathlib
import subprocess
from dataclasses import dataclass

from lab import Lab, needs_namespaces, needs_root

ROOT = pathlib.Path(__file__).resolve().parents[2]
RELEASE = "f05b147"
UNLINKED = "822f8e9"  # version 0.3.0, the last without `cluster.pair`
HOOKS = {RELEASE: "packaging/examples/runbook", UNLINKED: "packaging/runbooks"}
UNITY_SIZE = {RELEASE: 8, UNLINKED: 16}


@dataclass
class Release:
    programs: pathlib.Path
    hooks: pathlib.Path
    directory: pathlib.Path


def obtain(lab: Lab, built: pathlib.Path | None, commit: str = RELEASE) -> Release:
    """The hooks come from git. So do the programs, unless a build of them is given."""
    needs_root()
    needs_namespaces()
    source = lab.directory / commit
    source.mkdir()
    archive = subprocess.run(["git", "-C", ROOT, "archive", commit], check=True, stdout=subprocess.PIPE).stdout
    subprocess.run(["tar", "-x", "-C", source], input=archive, check=True)
    build = built or source / "build"
    if not built:
        # The unit size is that of its package. In larger units its private names collide.
        subprocess.run(["meson", "setup", build, source, "-Doptimization=0", "-Ddebug=false", "-Dunity=on", f"-Dunity_size={UNITY_SIZE[commit]}"], check=True)
        subprocess.run(["meson", "compile", "-C", build, "fairwayd:executable", "fairwayctl:executable"], check=True)
    return Release(build.resolve(), source / HOOKS[commit], lab.directory)
