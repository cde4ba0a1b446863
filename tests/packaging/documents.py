#!/usr/bin/env python3
"""The manual agrees with the programs: the reference is current, every YAML example loads, and every command exists.

A ```yaml block must be a whole configuration, unless one of these comments precedes it:

    <!-- example: under top -->           a fragment; also `under checks`, `under service`, `under service.policy` and so on
    <!-- example: not fairway.yaml -->    YAML for another program, which is only parsed

A listing (listings.py) is a whole configuration if its file is named fairway.yaml, and otherwise YAML for another program.
A block without a language that begins with a configuration key is treated as a ```yaml block.
"""

import json
import pathlib
import re
import subprocess
import sys
from typing import Any

import yaml

from packages import BUILT, PACKAGING, ROOT, check, equal, run, story, tell
from example_configuration import Files, StrictLoader, completed
from lab.fairwayd import SANITIZERS, program
from markdown_pages import LISTING, Block, Page, project_pages

FOREIGN = "not fairway.yaml"


def fairwayctl(*arguments: object, expect: int | None = 0) -> subprocess.CompletedProcess[str]:
    return run(program("fairwayctl"), *arguments, expect=expect, within=60, **SANITIZERS)


class World:
    def __init__(self, lab: Any) -> None:
        self.pages = project_pages()
        self.keys = json.loads(fairwayctl("--json", "check-config", "--keys").stdout)
        self.files = Files(lab.directory, self.keys)
        self.commands = re.findall(r"^  ([a-z-]+) ", fairwayctl("--help").stdout.partition("Subcommands:")[2].partition("\n\n")[0], re.M)

    def is_yaml(self, block: Block) -> bool:
        first = re.match(r"(?:#.*\n)*(?:- )?\{?([\w.-]+):(?: |\n)", block.text)
        if block.language or not first or "\n-----BEGIN " in block.text:  # a DNSSEC key file begins with `state:`
            return block.language in ("yaml", "yml")
        return any(key["key"].rpartition(".")[2] == first[1] for key in self.keys) or bool(re.search(r": [{[]", block.text))

    def errors(self, text: str, mark: str, directory: pathlib.Path) -> str:
        try:
            if mark == FOREIGN:
                list(yaml.load_all(text, StrictLoader))
                return ""
            file = self.files.configuration(completed(text, mark.removeprefix("under ")) if mark else text, directory)
        except yaml.YAMLError as error:
            return f"invalid YAML: {error}"
        result = fairwayctl("check-config", "--offline", file, expect=None)
        return result.stdout + result.stderr if result.returncode else ""

    def page_errors(self, page: Page) -> list[str]:
        found = []
        for block in filter(self.is_yaml, page.blocks):
            mark = re.fullmatch(rf"<!-- example: (under \S+|{FOREIGN}) -->", block.preceded_by)
            listing = LISTING.fullmatch(block.preceded_by)
            kind = mark[1] if mark else FOREIGN if listing and not listing[1].endswith("/fairway.yaml") else ""
            if errors := self.errors(block.text, kind, page.path.parent):
                found.append(f"{page.path}:{block.line}: {errors}")
        return found


@story("the generated reference pages are current")
def _(world: World) -> None:
    run(sys.executable, PACKAGING / "manual" / "generate.py", "--check", BUILT.parent, within=120, **SANITIZERS)
    page = (ROOT / "docs" / "configuration.md").read_text()
    names = [key["key"].removesuffix(".[]") for key in world.keys]
    equal([name for name in names if f"**`{name}`**" not in page and f"\n## {name}\n" not in page], [], "keys that the reference lacks")
    check(".[]`**" not in page, "the elements of a list are described with the list")
    for section in page.split("\n## ")[1:]:
        name = section.partition("\n")[0]
        check(f"```yaml\n{name}:" in section.partition("\n* ")[0], f"{name} opens with an example")


@story("the list of keys and every help text fit in 80 columns")
def _(world: World) -> None:
    listed = fairwayctl("check-config", "--keys").stdout
    equal(re.findall(r"^\S.*", listed, re.M), [key["key"] for key in world.keys], "the listed keys")
    words = " ".join(listed.split())
    equal([key["key"] for key in world.keys if key["meaning"] not in words], [], "keys whose description is incomplete")
    check(len(world.commands) >= 10, f"commands: {world.commands}")
    texts = [listed, run(program("fairwayd"), "--help", **SANITIZERS).stdout, fairwayctl("--help").stdout,
             *(fairwayctl(command, "--help").stdout for command in world.commands)]
    equal([line for text in texts for line in text.splitlines() if len(line) > 80], [], "long lines")


@story("a wrong example is found, whether it is fenced, indented or a fragment")
def _(world: World) -> None:
    page = world.files.write("page.md", "```yaml\ndns: {lisen: []}\n```\n\n1. Step\n\n       checks: {web: {typ: http}}\n\n"
                             "<!-- example: under service -->\n```yaml\nttl: 10\n```\n<!-- example: under service -->\n```yaml\nttl: 10s\n```\n"
                             f"<!-- example: {FOREIGN} -->\n```yaml\na: 1\na: 2\n```\n")
    equal(sorted(int(error.split(":")[1]) for error in world.page_errors(Page(page))), [1, 7, 10, 18], "the lines of wrong examples")


@story("every YAML example in a Markdown file loads")
def _(world: World) -> None:
    errors = [error for page in world.pages for error in world.page_errors(page)]
    check(not errors, "\n" + "\n".join(errors))


@story("every YAML file among the examples loads")
def _(world: World) -> None:
    files = sorted((PACKAGING / "examples").rglob("*.y*ml"))
    check(len(files) >= 10, f"examples: {files}")
    for file in files:
        text = file.read_text()
        is_manifest = re.search(r"^apiVersion:", text, re.M)
        equal(world.errors(text, FOREIGN if is_manifest else "", file.parent), "", file.name)


@story("every name server of a deployment accepts its file")
def _(world: World) -> None:
    files = sorted(PACKAGING.glob("deployments/*/files/*/etc/fairway/fairway.yaml"))
    check(len(files) >= 6, f"files: {files}")
    for file in files:
        equal(world.errors(file.read_text(), "", file.parent), "", str(file.relative_to(PACKAGING)))


@story("every fairwayctl command in a Markdown file exists")
def _(world: World) -> None:
    equal([(page.path.name, command) for page in world.pages for block in page.blocks
           for command in re.findall(r"^\s*(?:\$ )?(?:sudo )?fairwayctl ([a-z][a-z-]+)", block.text, re.M) if command not in world.commands], [],
          "unknown commands")


tell(World)
