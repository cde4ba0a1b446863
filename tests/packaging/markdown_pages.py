"""The Markdown files of the project, each split into prose and code blocks."""

import dataclasses
import os
import pathlib
import re
import textwrap

ROOT = pathlib.Path(__file__).resolve().parents[2]
FENCE = re.compile(r"^ *(`{3,})([^\n`]*)\n(.*?)^ *\1 *$", re.M | re.S)
LISTING = re.compile(r"<!-- listing: (\S+) -->")  # precedes a block that quotes this file
LIST_ITEM = re.compile(r" *(?:[-*+]|\d+\.) +")


@dataclasses.dataclass(frozen=True)
class Block:
    line: int
    language: str  # empty for an indented block
    text: str
    preceded_by: str  # the last line before it that is not empty


def blanked(match: re.Match[str]) -> str:
    """Removes a match, and keeps the line numbers of what follows."""
    return "\n" * match[0].count("\n")


def unused_anchor(title: str, used: set[str]) -> str:
    """The anchor that GitHub gives to a heading."""
    name = re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
    return next(a for n in range(len(used) + 1) if (a := f"{name}-{n}" if n else name) not in used)


class Page:
    def __init__(self, path: pathlib.Path, text: str | None = None) -> None:
        self.path = path
        self.text = path.read_text() if text is None else text
        self.blocks: list[Block] = []
        for fence in FENCE.finditer(self.text):
            self.add_block(self.text.count("\n", 0, fence.start()), fence[2].strip(), fence[3])
        self.prose = self.without_indented_blocks(FENCE.sub(blanked, self.text))

    def add_block(self, index: int, language: str, text: str) -> None:
        before = "\n".join(self.text.split("\n")[:index]).rstrip().rpartition("\n")[2].strip()
        self.blocks.append(Block(index + 1, language, textwrap.dedent(text), before))

    def without_indented_blocks(self, text: str) -> str:
        """A block follows an empty line, and is indented by four columns more than the list item that it belongs to."""
        lines = text.split("\n")
        margins, index = [0], 0
        while index < len(lines):
            line = lines[index]
            indent, end = len(line) - len(line.lstrip()), index + 1
            while line.strip() and indent < margins[-1]:
                margins.pop()
            if line.strip() and indent >= margins[-1] + 4 and not (index and lines[index - 1].strip()):
                while end < len(lines) and not lines[end][:margins[-1] + 4].strip():
                    end += 1
                self.add_block(index, "", "\n".join(lines[index:end]))
                lines[index:end] = [""] * (end - index)
            elif item := LIST_ITEM.match(line):
                margins.append(item.end())
            index = end
        return "\n".join(lines)

    def anchors(self) -> set[str]:
        """The anchors that GitHub gives to the headings, and those written in HTML."""
        found = set(re.findall(r'<a (?:id|name)="([^"]+)"', self.prose))
        for title in re.findall(r"^#+ +(.+?) *$", self.prose, re.M):
            found.add(unused_anchor(re.sub(r"\]\([^)]*\)", "", title), found))
        return found

    def links(self) -> list[tuple[int, str]]:
        """The line and the target of each link and image: inline, by reference, and in HTML."""
        prose = re.sub(r"(`+)(?:(?!\n\n).)+?\1", blanked, self.prose, flags=re.S)
        matches = re.finditer(r'\]\(\s*<?([^)\s>]+)|^ {0,3}\[[^\]^]+\]: +<?([^\s>]+)|\b(?:href|src|srcset)="([^"]+)"', prose, re.M)
        return [(prose.count("\n", 0, m.start()) + 1, m[1] or m[2] or m[3]) for m in matches]


def project_pages(root: pathlib.Path = ROOT) -> list[Page]:
    """Leaves out build directories, caches, and the files that were recorded from earlier releases."""
    paths = []
    for directory, children, files in os.walk(root):
        here = pathlib.Path(directory)
        children[:] = [c for c in children if (c == ".github" or not c.startswith(".")) and not (here / c / "meson-private").exists()
                       and here / c != root / "tests" / "compat"]
        paths += [here / name for name in files if name.endswith(".md")]
    return [Page(path) for path in sorted(paths)]
