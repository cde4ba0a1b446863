#!/usr/bin/env python3
"""Checks that the manual quotes the files of packaging/deployments as they are, and leaves none out. Needs no build.

A code block that follows the line `<!-- listing: PATH -->` must equal that file. Each step of a deployment and each file of its machines
must be quoted or linked in a guide to which the deployment's README.md links. That covers all files that differ from it only in the
names, locations and addresses of the machines.

docs/by-hand.md must suffice on its own: it prints the steps and the main files of two deployments, and runs those steps in their order.
"""

import argparse
import pathlib
import re
import sys
import tempfile
from collections.abc import Iterator

from links import resolved
from markdown_pages import LISTING, ROOT, Page, project_pages

DEPLOYMENTS = "packaging/deployments"
BY_HAND = {"Three locations": "three-locations", "A pair": "postgresql"}  # the deployment of each section of by-hand.md
MAIN_FILES = ("machines", "parent.zone", "files/name-servers/etc/fairway/fairway.yaml")


def listings_of(page: Page) -> Iterator[tuple[int, str, str]]:
    """The line, the path and the text of each."""
    return ((block.line, mark[1], block.text) for block in page.blocks if (mark := LISTING.fullmatch(block.preceded_by)))


def wrong_listings(root: pathlib.Path, page: Page) -> Iterator[str]:
    name, listings = page.path.relative_to(root), list(listings_of(page))
    for line, path, text in listings:
        if not (root / path).is_file():
            yield f"{name}:{line}: {path} does not exist"
        elif (root / path).read_text() != text:
            yield f"{name}:{line}: the listing differs from {path}"
    if len(re.findall(r"^ *<!-- *listing", page.text, re.M)) != len(listings):
        yield f"{name}: a listing comment is malformed, or no code block follows it"


def masked(text: str, folder: pathlib.Path) -> str:
    words = {word for line in (folder / "machines").read_text().splitlines() for word in line.partition("#")[0].split()}
    pattern = "|".join(rf"\b{re.escape(word)}\b" for word in words)
    return re.sub(pattern, "*", text)


def unquoted_files(root: pathlib.Path, folder: pathlib.Path, pages: dict[pathlib.Path, Page]) -> Iterator[str]:
    readme = pages[folder / "README.md"]
    guides = {resolved(readme, link) for _, link in readme.links()} & {path for path in pages if path.parent == root / "docs"}
    quoted = {masked(text, folder) for guide in guides for _, _, text in listings_of(pages[guide])}
    linked = {resolved(pages[guide], link) for guide in guides for _, link in pages[guide].links()}
    quoted |= {masked(file.read_text(), folder) for file in linked if file.is_relative_to(root / DEPLOYMENTS) and file.is_file()}
    for file in sorted([*folder.glob("steps/*"), *folder.glob("files/**/*"), *folder.glob("optional/**/*")]):
        if file.is_file() and masked(file.read_text(), folder) not in quoted:
            yield f"{file.relative_to(root)}: no guide of the deployment quotes it"


def problems(root: pathlib.Path) -> list[str]:
    pages = {page.path: page for page in project_pages(root)}
    found = [problem for page in pages.values() for problem in wrong_listings(root, page)]
    index = pages[root / DEPLOYMENTS / "README.md"]
    for folder in sorted(path for path in (root / DEPLOYMENTS).iterdir() if path.is_dir()):
        found += unquoted_files(root, folder, pages)
        if folder / "README.md" not in {resolved(index, link) for _, link in index.links()}:
            found.append(f"{DEPLOYMENTS}/README.md: does not list {folder.name}")
    return found


def by_hand_problems(page: Page) -> Iterator[str]:
    printed = {text for _, _, text in listings_of(page)}
    for heading, name in BY_HAND.items():
        folder = ROOT / DEPLOYMENTS / name
        steps = sorted(str(file.relative_to(folder)) for file in folder.glob("steps/*"))
        section = page.prose.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
        if re.findall(r"`sh -e (steps/\S+)`", section) != steps:
            yield f"docs/by-hand.md: '{heading}' does not run the steps of {name} in their order"
        for path in (*steps, *MAIN_FILES):
            if (folder / path).read_text() not in printed:
                yield f"docs/by-hand.md: does not quote {DEPLOYMENTS}/{name}/{path}"


def check_the_checker() -> None:
    folder = f"{DEPLOYMENTS}/a"
    files = {f"{DEPLOYMENTS}/README.md": "", f"{folder}/README.md": "[guide](../../../docs/a.md#x)\n", f"{folder}/machines": "m1 east\nm2 west\n",
             f"{folder}/files/m1/name": "m1 in east\n", f"{folder}/files/m2/name": "m2 in west\n", f"{folder}/files/m2/other": "m2 in north\n",
             f"{folder}/steps/01.sh": "one\n", f"{folder}/steps/02.sh": "two\n", f"{folder}/steps/03.sh": "three\n",
             "docs/a.md": f"1. [x](../{folder}/steps/03.sh)\n\n   <!-- listing: {folder}/files/m1/name -->\n   ```text\n   m1 in east\n   ```\n"
                          f"<!-- listing: {folder}/steps/01.sh -->\n```sh\nOne\n```\n<!-- listing: gone -->\n```\nx\n```\n",
             "docs/b.md": f"<!-- listing: {folder}/steps/02.sh -->\n```sh\ntwo\n```\n<!-- listing: {folder}/steps/02.sh -->\nProse\n"}
    with tempfile.TemporaryDirectory() as directory:
        for name, text in files.items():
            pathlib.Path(directory, name).parent.mkdir(parents=True, exist_ok=True)
            pathlib.Path(directory, name).write_text(text)
        found = problems(pathlib.Path(directory))
    assert found == [f"docs/a.md:8: the listing differs from {folder}/steps/01.sh", "docs/a.md:12: gone does not exist",
                     "docs/b.md: a listing comment is malformed, or no code block follows it",
                     *(f"{folder}/{name}: no guide of the deployment quotes it" for name in ("files/m2/other", "steps/01.sh", "steps/02.sh")),
                     f"{DEPLOYMENTS}/README.md: does not list a"], found


def main() -> int:
    argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    check_the_checker()
    found = [*problems(ROOT), *by_hand_problems(Page(ROOT / "docs/by-hand.md"))]
    print("\n".join(found) or "Every listing equals its file.")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
