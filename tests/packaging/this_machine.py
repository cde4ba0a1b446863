#!/usr/bin/env python3
"""The function that gives the steps of packaging/deployments a machine's name and address. Needs no build."""

import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path[0] = str(ROOT / "tests")
from lab import Lab, check, equal, story, tell  # noqa: E402

DEPLOYMENTS = ROOT / "packaging/deployments"
FUNCTION = DEPLOYMENTS / "three-locations/this-machine.sh"
PEERS = DEPLOYMENTS / "three-locations/files/name-servers/etc/default/prometheus-alertmanager"
LINE = "ns1 east 192.0.2.53 10.1.0.9"


def call(lab: Lab, machines: str, *arguments: object, host: str = "ns1") -> tuple[int, str, str]:
    """Without `sh -e`, which an operator may forget."""
    (lab.directory / "machines").write_bytes(machines.encode())
    script = f'hostname() {{ [ "$1" = -s ] && echo {host}; }}; . "$0"; this_machine "$@"; echo "$name $address"'
    result = subprocess.run(["sh", "-c", script, FUNCTION, *map(str, arguments)], cwd=lab.directory, capture_output=True, text=True, timeout=60)
    return result.returncode, result.stdout.strip(), result.stderr


@story("blanks, comments and line endings in `machines` do not change the result")
def _(lab: Lab) -> None:
    for text in (f"{LINE}\n", LINE, f"{LINE} \n", f"{LINE}\t\n", f"{LINE}\r\n", f"{LINE} \r\n\r\n", f"  {LINE}\n", LINE.replace(" ", "\t"),
                 f"\ufeff{LINE}\n", f"{LINE} # was 10.1.0.8\n", f"# ns1 east 10.1.0.8\n{LINE}\nns10 west 10.2.0.9\n"):
        equal(call(lab, text, PEERS), (0, "ns1 10.1.0.9", ""), repr(text))


@story("an IPv6 address has brackets, because the steps append a port")
def _(lab: Lab) -> None:
    for written, address in (("fd00::9", "[fd00::9]"), ("[fd00::9]", "[fd00::9]"), ("fd00:0:0:0:0:0:0:9", "[fd00:0:0:0:0:0:0:9]")):
        equal(call(lab, f"ns1 east 192.0.2.53 {written}\n"), (0, f"ns1 {address}", ""), written)


@story("a mistake in `machines` ends the step with a message that names it")
def _(lab: Lab) -> None:
    mistakes = {"": "does not list this host, ns1", "ns10 east 10.1.0.9": "does not list this host, ns1",
                "ns1.example.com east 10.1.0.9": "without its domain", f"{LINE}\n\n{LINE}": "lines 1 and 3 both list ns1",
                "ns1 east": "lacks a location or an address", "ns1 192.0.2.53 10.1.0.9": "lacks a location or an address",
                "ns1 east 192.0.2.53": "does not list 192.0.2.53", "ns1 east 10.1.0.9 192.0.2.53": "does not list 192.0.2.53",
                "ns1 east 0.1.0.9": "does not list 0.1.0.9"}
    for word in ("10.1.0", "10.1.0.256", "10.1.0.09", "10.1.0.9/24", "10.1.0.9:9093", "10.1.0.9\u00a0", "0.0.0.0", "::", "[::]", "db1"):
        mistakes[f"ns1 east 192.0.2.53 {word}"] = f'line 1: "{word}" is not the IP address'
    for text, message in mistakes.items():
        status, output, errors = call(lab, text, PEERS)
        check(status == 1 and not output and message in errors and errors.count("\n") == 1, f"{text!r}: {status}, {output!r}, {errors!r}")


@story("every deployment has the same function, which accepts all its machines, and no step does without it")
def _(lab: Lab) -> None:
    for copy in DEPLOYMENTS.glob(f"*/{FUNCTION.name}"):
        check(not copy.is_symlink() and copy.read_text() == FUNCTION.read_text(), f"copy {FUNCTION} to {copy}")
        machines = (copy.parent / "machines").read_text()
        for name, *_, address in (line.split() for line in machines.splitlines() if not line.startswith("#")):
            equal(call(lab, machines, host=name), (0, f"{name} {address}", ""), f"{name} of {copy.parent.name}")
    for step in DEPLOYMENTS.glob("**/steps/*.sh"):
        text, folder = step.read_text(), DEPLOYMENTS / step.relative_to(DEPLOYMENTS).parts[0]
        check(not re.search(r"hostname|HOSTNAME|\bmachines\b", re.sub("#.*", "", text)), f"{step} finds its machine without this_machine")
        if "this_machine" in text:
            check(text.partition("\n")[2].startswith(f". ./{FUNCTION.name}\nthis_machine"), f"{step} does not begin with this_machine")
            check((folder / FUNCTION.name).exists(), f"{folder} lacks {FUNCTION.name}")


tell()
