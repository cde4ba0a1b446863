#!/usr/bin/env python3
"""Regenerates the reference pages in docs/ from the source and from the programs of a build."""

import argparse
import pathlib
import sys

sys.dont_write_bytecode = True
import commands_page  # noqa: E402
import configuration_page  # noqa: E402
import metrics_page  # noqa: E402

DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs"
PAGES = {"configuration.md": configuration_page.page, "commands.md": commands_page.page, "metrics.md": metrics_page.page}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="the build directory, with current programs")
    parser.add_argument("--check", action="store_true", help="write nothing, and exit with status 1 if a page is out of date")
    arguments = parser.parse_args()
    status = 0
    for name, generate in PAGES.items():
        path, text = DOCS / name, generate(arguments.build)
        if path.exists() and path.read_text() == text:
            continue
        if arguments.check:
            print(f"docs/{name} is out of date. Run: packaging/manual/generate.py {arguments.build}")
            status = 1
        else:
            path.write_text(text)
            print(f"Wrote docs/{name}.")
    return status


if __name__ == "__main__":
    sys.exit(main())
