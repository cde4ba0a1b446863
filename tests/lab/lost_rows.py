"""Reads lost rows from the copy that `rejoin` has kept, with the commands of the manual."""

from __future__ import annotations

import os
import pathlib
import re
import shlex
import subprocess
import tempfile

from .postgres import BIN
from .story import check
from .world import ROOT


def commands(copy: pathlib.Path | str) -> str:
    """The block of the manual, for this copy."""
    block = re.search(r"<!-- tested: lost-rows -->\n```sh\ncopy=\S+\n(.*?)```", (ROOT / "docs/walkthrough.md").read_text(), re.S)
    assert block, "the manual has no commands for the lost rows"
    return f"copy={shlex.quote(str(copy))}\n{block[1]}"


def reported(output: str) -> list[tuple[str, pathlib.Path]]:
    """Each count of lost commits that names a place."""
    return [(count, pathlib.Path(path)) for count, path in re.findall(r"^FAIRWAY_LOST_COMMITS=(\S+) (.+)", output, re.M)]


def read_lost_rows(copy: pathlib.Path, table: str, standby: tuple[str, int], meanwhile: str = "") -> set[int]:
    """The table has one column and is in the database `postgres`. `meanwhile` is a shell command that runs before the copy stops."""
    with tempfile.TemporaryDirectory() as sockets:
        os.chmod(sockets, 0o777)
        # Other labs share the default directory.
        with (copy / "postgresql.conf").open("a") as file:
            file.write(f"unix_socket_directories = '{sockets}'\n")
        script = commands(copy).replace("/usr/lib/postgresql/15/bin", BIN).replace("shop", "postgres").replace("orders", table)
        script = script.replace("(rows 5432)", f"(PGHOST={standby[0]} rows {standby[1]})\n{meanwhile}")
        owner = copy.stat()
        become = ["setpriv", f"--reuid={owner.st_uid}", f"--regid={owner.st_gid}", "--clear-groups"] if os.geteuid() == 0 else []
        result = subprocess.run([*become, "bash", "-c", script], env={"PATH": f"{BIN}:{os.environ['PATH']}", "PGHOST": sockets}, cwd="/",
                                stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
    check(result.returncode == 0 and not result.stderr, f"{result.stderr}\n{(copy / 'copy.log').read_text()}")
    return set(map(int, result.stdout.split()))
