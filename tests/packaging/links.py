#!/usr/bin/env python3
"""Checks every relative link, anchor and image in the Markdown files, and that docs/README.md lists every page. Needs no build."""

import argparse
import os
import pathlib
import re
import sys
import tempfile
import urllib.parse
from collections.abc import Iterator

from markdown_pages import ROOT, Page, project_pages


def is_external(link: str) -> bool:
    return bool(re.match(r"[a-z][a-z0-9+.-]*:", link))


def resolved(page: Page, link: str) -> pathlib.Path:
    file = urllib.parse.unquote(link.partition("#")[0])
    return pathlib.Path(os.path.normpath(page.path.parent / file)) if file else page.path


def broken_links(root: pathlib.Path, pages: list[Page]) -> Iterator[str]:
    anchors = {page.path: page.anchors() for page in pages}
    for page in pages:
        for line, link in page.links():
            if is_external(link):
                continue
            target, anchor = resolved(page, link), link.partition("#")[2]
            place = f"{page.path.relative_to(root)}:{line}: {link}"
            if not target.is_relative_to(root) or not target.exists():
                yield f"{place}: no such file"
            elif anchor and anchor not in anchors.get(target, ()):
                yield f"{place}: no such section"


def unlisted_pages(root: pathlib.Path, pages: list[Page]) -> Iterator[str]:
    index = root / "docs" / "README.md"
    listed = {index} | {resolved(page, link) for page in pages if page.path == index for _, link in page.links()}
    for page in pages:
        if page.path.is_relative_to(index.parent) and page.path not in listed:
            yield f"docs/README.md: does not list {page.path.name}"


def problems(root: pathlib.Path) -> list[str]:
    pages = project_pages(root)
    return [*broken_links(root, pages), *unlisted_pages(root, pages)]


def check_the_checker() -> None:
    with tempfile.TemporaryDirectory() as directory:
        docs = pathlib.Path(directory, "docs")
        docs.mkdir()
        (docs / "a.md").write_text("# The `a_b` key\n# Twice\n# Twice\n```sh\n# comment\n[code](no.md)\n```\n`[code](no.md)`\n")
        (docs / "b.md").write_text('![x](no.png)\n[x]: no.md\n<img src="no.svg">\n\n1. Step\n\n    [x](#no)\n\n       [code](no.md)\n')
        (docs / "README.md").write_text("[a](a.md#the-a_b-key) [a](a.md#twice-1) [web](https://example.com/#x)\n[a](a.md#comment)\n")
        found = problems(docs.parent)
    assert found == ["docs/README.md:2: a.md#comment: no such section", "docs/b.md:1: no.png: no such file", "docs/b.md:2: no.md: no such file",
                     "docs/b.md:3: no.svg: no such file", "docs/b.md:7: #no: no such section", "docs/README.md: does not list b.md"], found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", nargs="*", metavar="FILE", help="report only the problems in these files")
    files = parser.parse_args().files
    check_the_checker()
    wanted = {str(pathlib.Path(file).resolve().relative_to(ROOT)) for file in files}
    found = [problem for problem in problems(ROOT) if not wanted or problem.partition(":")[0] in wanted]
    print("\n".join(found) or "All links resolve.")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
