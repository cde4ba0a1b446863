"""The files of the source tree, as git sees them."""

import contextlib
import functools
import hashlib
import os
import re
import stat
import subprocess

from .table import ROOT

RESULTS = "tests/release.results"  # is in no hash, and makes no tree dirty


def _git(*words: str) -> list[str] | None:
    try:
        output = subprocess.run(["git", "--no-optional-locks", *words, "-z"], cwd=ROOT, capture_output=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return None
    return os.fsdecode(output).split("\0")[:-1]


def uncommitted() -> list[str] | None:
    """Changed and new files. None: this is no git checkout."""
    entries = _git("status", "--porcelain", "--no-renames", "--untracked-files=all")
    return None if entries is None else [entry[3:] for entry in entries if entry[3:] != RESULTS]


@functools.cache
def _digest(name: str, mode: int, version: tuple[int, int]) -> str:
    """`version` only invalidates the cache."""
    if stat.S_ISLNK(mode):
        return "link to " + os.readlink(ROOT / name)
    return hashlib.sha256((ROOT / name).read_bytes()).hexdigest() + (" executable" if mode & stat.S_IXUSR else "")


def digests() -> dict[str, str]:
    """By the name of each file that git does not ignore. Empty without git."""
    found = {}
    for name in set(_git("ls-files", "--cached", "--others", "--exclude-standard") or ()) - {RESULTS}:
        with contextlib.suppress(FileNotFoundError, IsADirectoryError):
            info = os.lstat(f"{ROOT}/{name}")
            found[name] = _digest(name, info.st_mode, (info.st_ctime_ns, info.st_size))
    return found


def hash_of(files: dict[str, str]) -> str:
    """Of a result of digests()."""
    return hashlib.sha256(ascii(sorted(files.items())).encode()).hexdigest()[:20]


def commit() -> str:
    return (_git("log", "-1", "--format=%h") or ["-"])[0]


def release() -> str:
    return next(iter(re.findall(r"^ *version: '(.*)'", read("meson.build"), re.M)), "-")


def read(name: str) -> str:
    return (ROOT / name).read_text(errors="replace") if (ROOT / name).is_file() else ""
