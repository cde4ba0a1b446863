"""The ids of the messages that fairwayd can log, read from the calls in its sources."""

import re

from .world import ROOT


def message_ids() -> set[str]:
    changes = re.search(r"to_string\(Change c\) \{(.*?)\}\)?;", (ROOT / "policies" / "words.cpp").read_text(), re.S)
    assert changes, "policies/words.cpp has no table of changes"
    ids = {"messages-left-out", *re.findall(r'"([a-z-]+)"', changes[1])}
    ids.update(re.findall(r'"(incident-[a-z]+)"', (ROOT / "daemon" / "log" / "incidents.cpp").read_text()))
    for file in (ROOT / "daemon").rglob("*.cpp"):
        for call in re.findall(r"\b(?:(?:log_?(?:\.write)?|write)\([^,;]*Severity::\w+|log_json\([^\"]*),\s*([^;{]*)", file.read_text()):
            ids.update(re.findall(r'"([a-z-]+)"', call))
    return ids
