#!/usr/bin/env python3
"""The shipped hooks name the cause if one of their files is not text. Needs no build and no database."""

import gzip
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Lab, check, equal, story, tell  # noqa: E402
from lab.runbook import Runbook  # noqa: E402
from lab.world import ROOT  # noqa: E402

ENCODINGS = ("utf-16", "utf-16-le", "utf-16-be")  # the first has a byte order mark
CAUSE = "has NUL bytes, so it is in UTF-16 or is not text: save it as UTF-8"


class World:
    """Both machines are unreachable, so preflight fails after it has reported on the fence."""

    def __init__(self, lab: Lab) -> None:
        self.file, self.agent, self.input = lab.directory / "file", lab.directory / "agent", lab.directory / "input"
        self.agent.write_text(f"#!/bin/sh\ncat >{self.input}\necho 'Status: ON'\n")
        self.agent.chmod(0o755)
        self.hooks = Runbook(lab, "postgresql", "nobody")
        self.hooks.settings = "unset -f cut_off\n"
        for site in ("east", "west"):
            self.hooks.settings += f"host[{site}]={site} data[{site}]=/nonexistent conninfo[{site}]=none\n"
            self.hooks.ssh_fails(site, f"ssh: connect to host {site} port 22: No route to host")


@story("every product refuses settings in UTF-16, and binary ones")
def _(w: World) -> None:
    for product in ("postgresql", "patroni", "mysql", "rbd", "postgresql-backup"):
        folder = ROOT / "packaging/runbooks" / product
        environment = {**os.environ, f"FAIRWAY_{product.upper().replace('-', '_')}": str(w.file), "FAIRWAY_FROM": "east", "FAIRWAY_TO": "west"}
        for content in (*("# Settings\r\nremote=(false)\r\n".encode(encoding) for encoding in ENCODINGS), gzip.compress(b"remote=(false)\n")):
            w.file.write_bytes(content)
            result = subprocess.run([folder / "preflight.sh"], env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)
            equal((result.returncode, result.stdout + result.stderr), (1, f"{w.file} {CAUSE}\n"), f"{product} with {content!r}")


@story("a fence agent does not get options in UTF-16, and gets those in another encoding of 8 bits unchanged")
def _(w: World) -> None:
    agent, options = f"fence_agent east db1 {w.agent} {w.file}", "plug=db1\npassword=s\xe9cret\n"
    for encoding in ENCODINGS:
        w.file.write_text(options, encoding)
        w.hooks.run("preflight", "east", "west", 1, f"{w.file} {CAUSE}", agent)
    check(not w.input.exists(), "the agent has run")
    w.file.write_text(options, "latin-1")
    w.hooks.run("preflight", "east", "west", 1, more=agent)
    equal(w.input.read_text("latin-1"), f"{options}action=status\n", "the input of the agent")


@story("preflight reports a cut_off script in UTF-16")
def _(w: World) -> None:
    w.file.chmod(0o755)
    for encoding in ("utf-16-le", "utf-16-be"):
        w.file.write_text("\ufeff#!/bin/sh\nexit 0\n", encoding)
        w.hooks.run("preflight", "east", "west", 1, "or is in UTF-16", f"cut_off={w.file}")


tell(World)
