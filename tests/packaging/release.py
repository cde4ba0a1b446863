#!/usr/bin/env python3
"""Every place that names the release agrees with meson.build, and dpkg orders it after the earlier releases."""

import pathlib
import re
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Lab, check, equal, story, tell  # noqa: E402
from runner.table import ROOT  # noqa: E402

EARLIER = ["0.1.0", "0.1.0+20261225T082434.f05b147", "0.2.0+20261227T072546.056eac3", "0.3.0+20261230T060157.822f8e9",
           "0.4.0+20270101T004716.6220e0f", "0.5.0+20270103T144030.91f03ac", "0.6.0+20270104T191827.d11a66d"]


def first(pattern: str, file: str) -> str:
    return re.findall(pattern, (ROOT / file).read_text(), re.M)[0]


RELEASE = first(r"^  version: '(.*)'", "meson.build")


@story("the chart, the changelog and the security policy name the release, and the upgrade steps the previous one")
def _(lab: Lab) -> None:
    chart = "packaging/helm/fairway/Chart.yaml"
    for pattern, file in ((r"^version: (.*)", chart), (r'^appVersion: "(.*)"', chart), (r"^## ([0-9.]+)", "CHANGELOG.md"),
                          (r"^\| ([0-9.]+) \|", "SECURITY.md"),
                          (r"docker build --tag \S+:([0-9.]+)", "docs/kubernetes-deployment.md")):
        equal(first(pattern, file), RELEASE, file)
    previous = RELEASE if first(r"^## (\S+)", "CHANGELOG.md") == "Unreleased" else EARLIER[-1].partition("+")[0]
    equal(first(r"^## Steps from (.*)", "docs/upgrading.md"), previous, "docs/upgrading.md")


@story("apt takes the package for an upgrade of each earlier release")
def _(lab: Lab) -> None:
    version = subprocess.run([ROOT / "packaging" / "version"], capture_output=True, text=True, check=True).stdout.strip()
    equal(version.partition("+")[0], RELEASE, "packaging/version")
    for earlier in EARLIER:
        check(subprocess.run(["dpkg", "--compare-versions", version, "gt", earlier]).returncode == 0, f"{version} is not later than {earlier}")


tell()
