#!/usr/bin/env python3
"""The reference quotes a text for each alarm, and the programs really print it."""

import re
import sys

from markdown_pages import ROOT

sys.path.append(str(ROOT / "tests"))
from lab import Lab, equal, story, tell  # noqa: E402

# The parts that vary, and the punctuation at which a message is put together.
BORDERS = re.compile(r"\b[A-Z]{3,}\b|[.:,()]")


def literals() -> list[str]:
    """The string literals of the programs, in lower case. Adjacent ones are joined, as by the compiler."""
    files = [f for folder in ("policies", "daemon") for f in (ROOT / folder).rglob("*.?pp") if f.stem not in ("alarms", "alarm_texts")]
    source = re.sub(r'"\s*\n\s*"', "", "\n".join(f.read_text() for f in files))
    return [text.strip().lower() for text in re.findall(r'"((?:[^"\\\n]|\\.)*)"', source)]


def is_printed(part: str, known: list[str], pieces: int = 3) -> bool:
    """Whether it is within a literal, or begins with a whole one, to which a further piece is added."""
    if any(part in text for text in known):
        return True
    starts = {text for text in known if text and part.startswith(text + " ")} if pieces > 1 else set()
    return any(is_printed(part[len(start):].strip(), known, pieces - 1) for start in starts)


@story("each alarm has a text in policies/report/alarm_texts.hpp, whose words are those of the sources")
def _(lab: Lab) -> None:
    texts = dict(re.findall(r'^### `(\w+)`\n.*?^\* Text: "(.*?)"$', (ROOT / "docs" / "alarms.md").read_text(), re.M | re.S))
    equal([name for name, text in texts.items() if not text] if texts else ["all"], [], "alarms without a text")
    known = literals()
    parts = [(name, part.strip().lower()) for name, text in texts.items() for part in BORDERS.split(text)]
    equal([(name, part) for name, part in parts if not is_printed(part, known)], [], "words that no source has")


tell()
