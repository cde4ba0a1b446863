#!/usr/bin/env python3
"""The GitHub workflows: actionlint accepts them, only publishing jobs can write, and together they run every test program."""

import pathlib
import re
import subprocess
import sys
from typing import Any

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Lab, check, conda, equal, story, tell  # noqa: E402
from runner.parts import parse_part, part_of  # noqa: E402
from runner.table import ROOT, Program, for_release, read_table  # noqa: E402

FILES = sorted((ROOT / ".github" / "workflows").glob("*.yml"))
WORKFLOWS = {file.stem: yaml.safe_load(file.read_text()) for file in FILES}
GITHUB_LIMIT_MINUTES = 360
BUILD_SECONDS = 1800  # allowed for each build of a part
SLOWDOWN = 3  # allowed for sanitizers and a slow machine


@story("only the jobs that publish a release or the site can write, and changes run the first two tiers")
def _(lab: Lab) -> None:
    for name, workflow in WORKFLOWS.items():
        equal(workflow["permissions"], {"contents": "read"}, f"permissions of {name}")
        equal([job for job, settings in workflow["jobs"].items() if "permissions" in settings], ["publish"] if name in ("release", "site") else [],
              f"jobs of {name} with other permissions")
    equal([job["with"].get("options", "") for job in WORKFLOWS["tests"]["jobs"].values()], ["", "--full"], "options")


@story("only a tag is published, after its tests and the gate, and under the owner of the repository")
def _(lab: Lab) -> None:
    release = WORKFLOWS["release"]
    equal(release[True], {"push": {"tags": ["v*"]}}, "events")  # YAML 1.1 reads `on` as a boolean
    equal(release["jobs"]["tests"]["uses"], "./.github/workflows/tests.yml", "the tests")
    equal(release["jobs"]["publish"]["needs"], ["tests", "gate", "package"], "what publishing needs")
    scripts = "".join(step.get("run", "") for step in release["jobs"]["publish"]["steps"])
    equal(re.findall(r"ghcr\.io/[^\"]*", scripts), ["ghcr.io/${GITHUB_REPOSITORY_OWNER,,}"], "places in the registry")


@story("the site is published only on request, and its job can write nothing else")
def _(lab: Lab) -> None:
    site = WORKFLOWS["site"]
    equal(list(site[True]), ["workflow_dispatch"], "events")
    equal(site["jobs"]["publish"]["permissions"], {"pages": "write", "id-token": "write"}, "permissions")


def check_parts(job: dict[str, Any], tier: str, programs: list[Program]) -> None:
    """Each program runs once, and each part fits the time limit even if its programs run one at a time."""
    minutes, names = job["with"]["minutes"], []
    check(minutes <= GITHUB_LIMIT_MINUTES, f"the limit of {minutes} minutes exceeds that of GitHub")
    for number in job["strategy"]["matrix"]["part"]:
        options = re.fullmatch(rf"{tier} --part (\S+)", job["with"]["options"].replace("${{ matrix.part }}", str(number)))
        check(options, f"unexpected options: {job['with']['options']}")
        part = part_of(programs, *parse_part(options[1]))
        seconds = SLOWDOWN * sum(p.seconds for p in part) + BUILD_SECONDS * len({p.build for p in part if p.build})
        check(0 < seconds < 60 * minutes, f"part {number} may take {seconds // 60} minutes: change the number of parts")
        names += [p.label for p in part]
    equal(sorted(names), sorted(p.label for p in programs), "programs of all parts")


@story("the parts of --all run every program, and fit the time limit")
def _(lab: Lab) -> None:
    check_parts(WORKFLOWS["all-tests"]["jobs"]["all"], "--all", for_release(read_table()))


@story("the parts of a release run the whole gate, and fit the time limit")
def _(lab: Lab) -> None:
    check_parts(WORKFLOWS["release"]["jobs"]["gate"], "--release", [p for p in for_release(read_table()) if not p.is_of_search])


@story("actionlint finds nothing")
def _(lab: Lab) -> None:
    result = subprocess.run([conda.installed("actionlint", "actionlint") / "actionlint", *FILES], cwd=ROOT, capture_output=True, text=True, timeout=120)
    equal((result.returncode, result.stdout + result.stderr), (0, ""), "actionlint")


tell()
