"""Servers that Debian does not carry, from conda-forge by micromamba."""

from __future__ import annotations

import pathlib
import shutil
import subprocess
import sys

from .world import ROOT, Failure, Skip


def missing() -> str:
    """Why no package can be installed; empty: it can."""
    return "" if shutil.which("micromamba") else "needs micromamba (https://mamba.readthedocs.io), which installs from conda-forge"


def install(package: str) -> pathlib.Path:
    """The prefix of a package, which is installed below .cache once in a clone."""
    prefix = ROOT / ".cache" / "conda" / package.replace("=", "-")
    if (prefix / "installed").exists():
        return prefix
    if why := missing():
        raise Skip(why)
    command = ["micromamba", "create", "--yes", "--prefix", str(prefix), "--override-channels", "--channel", "conda-forge", package]
    result = subprocess.run(command, capture_output=True, text=True, timeout=1800, stdin=subprocess.DEVNULL)
    if result.returncode:
        raise Failure(f"micromamba could not install {package}:\n{result.stdout[-1000:]}{result.stderr[-1000:]}")
    (prefix / "installed").touch()
    return prefix


def installed(package: str, program: str) -> pathlib.Path:
    """The directory with this program of a package."""
    directory = install(package) / "bin"
    if not (directory / program).exists():
        raise Failure(f"{package} has no {program}")
    return directory


if __name__ == "__main__" and not missing():  # without micromamba the tests report their skips
    for name in sys.argv[1:]:
        install(name)
