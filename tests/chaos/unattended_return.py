#!/usr/bin/env python3
"""Installs a deployment with automatic failover, and lets the primary's site lose its power and return without an operator. It needs root.

The old primary must become a standby, and the manual's steps must read every acknowledged row that the new primary lacks. If the links
return first, the boot fence must refuse every write. That run also has a blackout of all sites, and a reboot of the new primary.
"""

import argparse
import os
import pathlib
import sys
from functools import partial

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[0] = str(ROOT / "tests")
from chaos.deployment.campaign import Plan, run_deployment  # noqa: E402
from chaos.deployment.packages import add_package_option  # noqa: E402
from chaos.deployment.scenario import Job  # noqa: E402
from chaos.deployment.unattended import UnattendedJob  # noqa: E402
from chaos.history import History  # noqa: E402
from chaos.violation import Violation  # noqa: E402
from lab import Skip, needs_namespaces, needs_root  # noqa: E402


def report(job: Job, _history: History, unmet: list[Violation], cost: str) -> bool:
    print("".join(f"FAILED {violation.text}\n" for violation in unmet) + f"{job.title}: {cost}")
    return not unmet


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("deployment", choices=("postgresql", "mariadb", "patroni"))
    parser.add_argument("--delay", type=int, nargs="+", default=[0, 300], help="seconds from the boot of the site until its links return; one run for each")
    parser.add_argument("--build", type=pathlib.Path, default=os.environ.get("FAIRWAY_BUILD", ROOT / "build"), help="a build directory")
    add_package_option(parser)
    parser.add_argument("--keep", action="store_true", help="keep the logs")
    options = parser.parse_args()
    plans: dict[str, Plan] = {f"delay-{delay}": partial(UnattendedJob, name=options.deployment, seed=1, automatic=True, delay=delay) for delay in options.delay}
    try:
        needs_root()
        needs_namespaces()
        passed = run_deployment(options.deployment, plans, options.build.resolve(), options.package, options.keep, report)
    except Skip as reason:
        print(f"[skipped] the unattended return: {reason}\n[stories] 0 passed, 0 failed, 1 skipped")
        return 0
    print(f"[stories] {passed.count(True)} passed, {passed.count(False)} failed, 0 skipped")
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
