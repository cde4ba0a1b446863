#!/usr/bin/env python3
"""Tests the roles of packaging/ansible with Ansible, ssh and dpkg, on the machines of the reference deployments. It needs root."""

import argparse
import os
import pathlib
import shutil
import signal
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[0] = str(ROOT / "tests")
from chaos.deployment import packages  # noqa: E402
from chaos.deployment.campaign import report  # noqa: E402
from chaos.deployment.machine import control_group  # noqa: E402
from chaos.isolation import run_isolated  # noqa: E402
from chaos.playbooks import debs  # noqa: E402
from chaos.playbooks.adoption import Adoption  # noqa: E402
from chaos.playbooks.base import AnsibleJob, AnsibleScenario  # noqa: E402
from chaos.playbooks.cluster import Cluster  # noqa: E402
from chaos.playbooks.example import Example  # noqa: E402
from chaos.playbooks.growth import Growth  # noqa: E402
from chaos.playbooks.guards import Faults, Outages  # noqa: E402
from chaos.playbooks.locations import Locations  # noqa: E402
from chaos.playbooks.upgrade import Upgrade  # noqa: E402
from chaos.release import PREVIOUS, obtain  # noqa: E402
from chaos.report import stalls_line  # noqa: E402
from lab import Lab, Skip, check, needs_namespaces, needs_root, story, tell  # noqa: E402

SCENARIOS: dict[str, type[AnsibleScenario]] = {"example": Example, "faults": Faults, "outages": Outages, "upgrade": Upgrade, "cluster": Cluster,
                                               "locations": Locations, "growth": Growth, "adoption": Adoption}


class Packages:
    def __init__(self, lab: Lab) -> None:
        needs_root()
        needs_namespaces()
        for program in ("systemd-nspawn", "ansible-playbook"):
            if not shutil.which(program):
                raise Skip(f"needs {program}")
        os.umask(0o022)
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that the control group is removed
        self.tree, repository = lab.directory / "package", lab.directory / "repository"
        packages.provide(options.package, options.build.resolve(), self.tree)
        self.new = debs.publish(self.tree, repository)
        self.old = debs.publish(options.old_package or old_tree(lab), repository) if "upgrade" in options.scenarios else None


def old_tree(lab: Lab) -> pathlib.Path:
    build, tree = obtain(None, ("package",)).programs, lab.directory / "old"
    packages.stage(build, tree)
    return tree


def play(name: str, built: Packages) -> None:
    scenario, begin = SCENARIOS[name], time.monotonic()
    home = pathlib.Path(tempfile.mkdtemp(prefix=f"fairway-ansible-{name}."))
    with control_group(home.name) as group:
        job = AnsibleJob(scenario.deployment, 1, built.tree.resolve(), group, home / "logs", 3000, scenario=scenario, package=built.new, old_package=built.old)
        result, cpu = run_isolated(job)
    stages = job.logs / "stages.txt"
    print("".join(f"  passed: {line}\n" for line in (stages.read_text().splitlines() if stages.exists() else [])), end="")
    check(result, f"logs: {home}\n" + "\n".join((job.logs / "test.log").read_text().splitlines()[-70:]))
    assert result
    history, unmet = result
    print(stalls_line([history]))
    check(report(job, history, unmet, f"{time.monotonic() - begin:.0f} s, {cpu:.0f} s CPU") if scenario.is_judged else not unmet, f"{unmet}; logs: {home}")
    if not options.keep:
        shutil.rmtree(home)


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("scenarios", nargs="+", choices=SCENARIOS)
parser.add_argument("--build", type=pathlib.Path, default=os.environ.get("FAIRWAY_BUILD", ROOT / "build"), help="a build directory of meson")
packages.add_package_option(parser)
parser.add_argument("--old-package", type=pathlib.Path, help=f"a tree with {PREVIOUS} below usr/; by default it is built from git")
parser.add_argument("--keep", action="store_true", help="keep the logs of scenarios that pass")
options = parser.parse_args()
for chosen in options.scenarios:
    story(f"the scenario {chosen}")(lambda built, name=chosen: play(name, built))
tell(Packages)
