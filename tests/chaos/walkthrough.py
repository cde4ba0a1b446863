#!/usr/bin/env python3
"""Installs the deployment `postgresql`, runs the manual's incident on it, and compares the output with the manual. It needs root.

A code block after the line `<!-- recorded: NAME -->` is the output of that name in deployment/walkthrough.py.
"""

import argparse
import difflib
import json
import os
import pathlib
import re
import sys
import textwrap
from functools import partial

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[0] = str(ROOT / "tests")
from chaos.deployment.campaign import Plan, run_deployment  # noqa: E402
from chaos.deployment.packages import add_package_option  # noqa: E402
from chaos.deployment.scenario import Job  # noqa: E402
from chaos.deployment.walkthrough import OUTPUT, WalkthroughJob  # noqa: E402
from chaos.history import History  # noqa: E402
from chaos.violation import Violation  # noqa: E402
from lab import Skip, needs_namespaces, needs_root  # noqa: E402

DEPLOYMENT = "postgresql"
PAGES = [page for page in sorted((ROOT / "docs").glob("*.md")) if "<!-- recorded: " in page.read_text()]
BLOCK = re.compile(r"^(?P<head>(?P<indent> *)<!-- recorded: (?P<name>\S+) -->\n *```\w+\n)(?P<text>.*?)(?=^ *```)", re.M | re.S)
# Times, durations, versions and counts. A number within a name, such as ns2, does not vary.
VARYING = re.compile(r"(?:[-+]?\b\d[\w.:/+-]*(?: (?:ms|s|min)\b)? ?)+")
# These depend on the moment of a probe or a poll: the progress of a switch, a recovering site, and alarms about the lost name server.
TRANSIENT_LINES = re.compile(r"^(\w+ -> \w+: |  fence_ipmilan |east: (?!last known)|ALARM (?!.*lost_writes)).*", re.M)
TRANSIENT_SENTENCES = re.compile(r"The database in west was .*? these writes\.|(Alertmanager at|The name server ns1|It began) .*? ago\.")


def words_of(text: str) -> list[str]:
    unwrapped = " ".join(TRANSIENT_LINES.sub("", text).split())
    return VARYING.sub(" N ", TRANSIENT_SENTENCES.sub("", unwrapped)).split()


def differences(page: pathlib.Path, output: dict[str, str]) -> list[str]:
    found = []
    for block in BLOCK.finditer(page.read_text()):
        shown, actual = textwrap.dedent(block["text"]), output.get(block["name"], "")
        if words_of(shown) != words_of(actual):
            found.append("\n".join([f"{page.name}: {block['name']} differs", *difflib.ndiff(shown.splitlines(), actual.splitlines())]))
    return found


def rewrite(page: pathlib.Path, output: dict[str, str]) -> None:
    page.write_text(BLOCK.sub(lambda block: block["head"] + textwrap.indent(output[block["name"]], block["indent"]), page.read_text()))


def report(write: bool, job: Job, _history: History, unmet: list[Violation], cost: str) -> bool:
    output = json.loads((job.logs / OUTPUT).read_text())
    if write and not unmet:
        for page in PAGES:
            rewrite(page, output)
    failures = [violation.text for violation in unmet] or [difference for page in PAGES for difference in differences(page, output)]
    print("".join(f"FAILED {failure}\n" for failure in failures) + cost)
    return not failures


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--write", action="store_true", help="replace the blocks in the manual")
    parser.add_argument("--build", type=pathlib.Path, default=os.environ.get("FAIRWAY_BUILD", ROOT / "build"), help="a build directory")
    add_package_option(parser)
    parser.add_argument("--keep", action="store_true", help="keep the logs")
    options = parser.parse_args()
    plans: dict[str, Plan] = {"walkthrough": partial(WalkthroughJob, name=DEPLOYMENT, seed=1)}
    try:
        needs_root()
        needs_namespaces()
        passed = run_deployment(DEPLOYMENT, plans, options.build.resolve(), options.package, options.keep, partial(report, options.write))
    except Skip as reason:
        print(f"[skipped] the walkthrough: {reason}\n[stories] 0 passed, 0 failed, 1 skipped")
        return 0
    print(f"[stories] {passed.count(True)} passed, {passed.count(False)} failed, 0 skipped")
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
