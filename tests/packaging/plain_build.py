#!/usr/bin/env python3
"""What a packager runs: `meson setup`, `meson compile` and `meson test`, without root and without a network.

FAIRWAY_MESON has options for `meson setup`. The default is an unoptimized build in units of eight sources, because the package's build
optimizes, and `separate-sources` compiles them one by one.
"""

import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Lab, check, equal, needs_namespaces, story, tell  # noqa: E402
from runner.table import ROOT  # noqa: E402

OPTIONS = shlex.split(os.environ.get("FAIRWAY_MESON", "-Dunity=on -Dunity_size=8 -Ddebug=false -Doptimization=0"))
MISTAKE = """#include "policies/mistake.hpp"
int main() try { fairway::policies::expect(false, "a mistake"); } catch (const fairway::policies::Mistake&) { std::puts("contained"); }
"""


class Packager:
    """The user `nobody` with a clone, in a network namespace that has only loopback."""

    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        self.tree = lab.directory / "fairway"
        subprocess.run(["git", "clone", "-q", "--no-hardlinks", ROOT, self.tree], check=True)
        subprocess.run(["chown", "-R", "nobody:", self.tree], check=True)

    def run(self, *command: str, without_doctest: bool = False) -> str:
        prepare = "ip link set lo up" + (" && mount -t tmpfs none /usr/include/doctest" if without_doctest else "")
        confined = ["unshare", "--net", "--mount", "sh", "-c", prepare + ' && exec "$@"', "sh",
                    "setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
        env = {name: value for name, value in os.environ.items() if name.startswith(("CXX", "CCACHE_"))}
        env |= {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": str(self.tree)}
        result = subprocess.run([*confined, *command], cwd=self.tree, env=env, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        check(result.returncode == 0, f"{' '.join(command)}: {result.stdout[-6000:]}")
        return result.stdout


@story("without doctest the build has the programs, and no tests", stop=True)
def _(packager: Packager) -> None:
    packager.run("meson", "setup", "build", without_doctest=True)
    equal(json.loads(packager.run("meson", "introspect", "build", "--tests")), [], "tests")
    targets = {target["name"]: target["defined_in"] for target in json.loads(packager.run("meson", "introspect", "build", "--targets"))}
    check({"fairwayd", "fairwayctl"} <= targets.keys(), "the programs are missing")
    equal([name for name, file in targets.items() if file.startswith(f"{packager.tree}/tests/")], [], "targets of the tests")


@story("with the default options a broken expectation is contained")
def _(packager: Packager) -> None:
    commands = json.loads((packager.tree / "build" / "compile_commands.json").read_text())
    turn = next(entry["command"] for entry in commands if entry["file"].endswith("service/turn.cpp"))
    (packager.tree / "mistake.cpp").write_text(MISTAKE)
    packager.run("g++", *re.findall(r"(?<= )-(?:D|std=)\S+", turn), "-I.", "-o", "mistake", "mistake.cpp")
    equal(packager.run("./mistake"), "contained\n", "output")


@story("it compiles without a warning", stop=True)
def _(packager: Packager) -> None:
    shutil.rmtree(packager.tree / "build")
    packager.run("meson", "setup", "build", *OPTIONS)
    equal(re.findall(r".*warning:.*", packager.run("meson", "compile", "-C", "build")), [], "warnings")


@story("its tests pass")
def _(packager: Packager) -> None:
    output = packager.run("meson", "test", "-C", "build", "--print-errorlogs")
    check(re.search(r"^Ok: +[1-9]", output, re.M), output)


tell(Packager)
