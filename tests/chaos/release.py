"""The programs and the hooks of release f05b147."""

import pathlib
import subprocess
from dataclasses import dataclass

from lab import Lab, needs_namespaces, needs_root

ROOT = pathlib.Path(__file__).resolve().parents[2]
RELEASE = "f05b147"


@dataclass
class Release:
    programs: pathlib.Path
    hooks: pathlib.Path
    directory: pathlib.Path


def obtain(lab: Lab, built: pathlib.Path | None) -> Release:
    """The hooks come from git. So do the programs, unless a build of them is given."""
    needs_root()
    needs_namespaces()
    source = lab.directory / RELEASE
    source.mkdir()
    archive = subprocess.run(["git", "-C", ROOT, "archive", RELEASE], check=True, stdout=subprocess.PIPE).stdout
    subprocess.run(["tar", "-x", "-C", source], input=archive, check=True)
    build = built or source / "build"
    if not built:
        # The unit size is that of its package. In larger units its private names collide.
        subprocess.run(["meson", "setup", build, source, "-Doptimization=0", "-Ddebug=false", "-Dunity=on", "-Dunity_size=8"], check=True)
        subprocess.run(["meson", "compile", "-C", build, "fairwayd:executable", "fairwayctl:executable"], check=True)
    return Release(build.resolve(), source / "packaging/examples/runbook", lab.directory)
