"""The source tree, as git sees it."""

import os
import re
import subprocess

from .table import ROOT


def _git(*words: str) -> list[str] | None:
    try:
        output = subprocess.run(["git", "--no-optional-locks", *words, "-z"], cwd=ROOT, capture_output=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return None
    return os.fsdecode(output).split("\0")[:-1]


def uncommitted() -> list[str] | None:
    """Changed and new files. None: this is no git checkout."""
    entries = _git("status", "--porcelain", "--no-renames", "--untracked-files=all")
    return None if entries is None else [entry[3:] for entry in entries]


def commit() -> str:
    return (_git("log", "-1", "--format=%H") or ["-"])[0][:8]


def release() -> str:
    return re.findall(r"^ *version: '(.*)'", (ROOT / "meson.build").read_text(), re.M)[0]
