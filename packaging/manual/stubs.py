"""The stubs that are installed in place of the manual's removed pages. moved.txt lists them.

    stubs.py         prints their file names
    stubs.py NAME    prints one
"""

import pathlib
import sys

TABLE = pathlib.Path(__file__).with_name("moved.txt")


def moves() -> list[list[str]]:
    """The old and the new address in each row."""
    return [line.split() for line in TABLE.read_text().splitlines() if line and not line.startswith("#")]


def title_of(name: str) -> str:
    """A heading whose anchor is `name`."""
    return name.replace("-", " ").capitalize()


def stubs() -> dict[str, str]:
    pages: dict[str, str] = {}
    for old, new in moves():
        page, _, anchor = old.partition("#")
        if anchor:
            pages[page] += f"\n## {title_of(anchor)}\n\nSee [{new}]({new}).\n"
        else:
            pages[page] = f"# {title_of(page.removesuffix('.md'))}\n\nThis page has moved to [{new}]({new}).\n"
    return pages


if __name__ == "__main__":
    print(stubs()[sys.argv[1]] if sys.argv[1:] else "\n".join(stubs()), end="")
