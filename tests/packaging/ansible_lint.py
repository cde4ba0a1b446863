#!/usr/bin/env python3
"""Runs ansible-lint on a copy of packaging/ansible, builds the collection, and reads its documentation. Needs no build of Fairway."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[0] = str(ROOT / "tests")
from lab import Lab, Skip, check, equal, story, tell  # noqa: E402


def copy(lab: Lab) -> pathlib.Path:
    if not shutil.which("ansible-lint"):
        raise Skip("needs ansible-lint")
    return shutil.copytree(ROOT / "packaging/ansible", lab.directory / "ansible")


def succeeds(folder: pathlib.Path, *words: str) -> str:
    environment = {"PATH": os.defpath, "HOME": str(folder.parent), "LANG": "C.UTF-8", "ANSIBLE_COLLECTIONS_PATH": str(folder / "collections")}
    result = subprocess.run(words, cwd=folder, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    check(result.returncode == 0, result.stdout + result.stderr)
    return result.stdout


@story("ansible-lint finds nothing in the collection and the example")
def _(folder: pathlib.Path) -> None:
    succeeds(folder, "ansible-lint", "--nocolor", "--parseable", "--strict")


@story("ansible-galaxy builds the collection")
def _(folder: pathlib.Path) -> None:
    succeeds(folder, "ansible-galaxy", "collection", "build", "collections/ansible_collections/fairway/gslb")


@story("ansible-doc describes every module, and every variable of each role")
def _(folder: pathlib.Path) -> None:
    collection = folder / "collections/ansible_collections/fairway/gslb"
    modules = {f"fairway.gslb.{file.stem}" for kind in ("action", "modules") for file in collection.glob(f"plugins/{kind}/*.py")}
    equal(set(re.findall(r"^> (\S+)", succeeds(folder, "ansible-doc", *modules).lower(), re.M)), modules, "the documented modules")
    roles = {f"fairway.gslb.{role.name}": role for role in collection.glob("roles/*")}
    documents = json.loads(succeeds(folder, "ansible-doc", "--type=role", "--json", *roles))
    for name, role in roles.items():
        variables = set(re.findall(r"^(\w+):", (role / "defaults/main.yaml").read_text(), re.M))
        equal(variables - {option for entry in documents[name]["entry_points"].values() for option in entry["options"]}, set(), f"undocumented in {name}")


tell(copy)
