#!/usr/bin/env python3
"""Every script that the manual names prints its own usage for --help, and does nothing else. Needs no build."""

import pathlib
import re
import shutil
import subprocess
import sys

import yaml

from markdown_pages import ROOT, project_pages

sys.path.append(str(ROOT / "tests"))
from lab import Lab, check, story, tell  # noqa: E402

TOOLS = ("dirname", "readlink", "sed")  # all that a script finds in its PATH, besides Python
# A script without any of these would do its work, so it is not started: the option, argparse, a test's tell(), or a hook's common.sh.
HANDLERS = r'--help|parse_args\(|\btell\(|/common\.sh"'


def scripts() -> list[pathlib.Path]:
    """The files that begin with #!. One that others link to is run through these links, as the hooks for cold standbys are."""
    listed = subprocess.run(["git", "ls-files", "-z", ":!tests/compat"], cwd=ROOT, capture_output=True, text=True, check=True).stdout
    files = [ROOT / name for name in listed.split("\0")]
    linked = {file.resolve() for file in files if file.is_symlink()}
    return [file for file in files if file.is_file() and file not in linked and file.read_bytes().startswith(b"#!")]


def named_scripts() -> list[pathlib.Path]:
    """By their path, or by their name unless that is an ordinary word."""
    text = "\n".join(page.text for page in project_pages())
    words = {word.rstrip(".") for word in re.findall(r"[\w.-]+", text)}
    return [file for file in scripts() if str(file.relative_to(ROOT)) in text or (not file.name.isalpha() and file.name in words)]


def problem_of(script: pathlib.Path, directory: pathlib.Path, tools: pathlib.Path) -> str:
    text = script.read_text()
    if not re.search(HANDLERS, text):
        return "it does not handle --help"
    interpreter = text.partition("\n")[0].removeprefix("#!").split()
    # With -S, Python finds no installed package but PyYAML, so the result is the same on every machine.
    command = [*interpreter, *(["-B", "-S"] if "python" in interpreter[-1] else []), str(script), "--help"]
    environment = {"PATH": str(tools), "PYTHONPATH": str(tools), "HOME": str(directory), "TMPDIR": str(directory)}
    result = subprocess.run(command, cwd=directory, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)
    if result.returncode or result.stderr:
        return f"exit status {result.returncode}: {result.stderr.strip()[-200:]}"
    if script.name not in result.stdout or re.search(r"^\[stories\]", result.stdout, re.M):
        return f"it prints no usage: {result.stdout[:200]}"
    return f"it has created {left}" if (left := [file.name for file in directory.iterdir()]) else ""


@story("every script that the manual names prints its usage")
def _(lab: Lab) -> None:
    tools = lab.directory / "tools"
    tools.mkdir()
    (tools / "yaml").symlink_to(pathlib.Path(yaml.__file__).parent)
    (tools / "python3").symlink_to(sys.executable)
    for name in TOOLS:
        (tools / name).symlink_to(shutil.which(name) or name)
    named, problems = named_scripts(), []
    check({ROOT / "packaging/build-deb", ROOT / "tests/lint", ROOT / "packaging/runbooks/rbd/check.sh"} <= set(named), f"found only {named}")
    for number, script in enumerate(named):
        directory = lab.directory / str(number)
        directory.mkdir()
        if problem := problem_of(script, directory, tools):
            problems.append(f"{script.relative_to(ROOT)}: {problem}")
    check(not problems, "\n".join(problems))


tell()
