"""The steps of docs/upgrading.md that the recorded examples, recipes and deployments of the last release need before they are checked.

Each is a replacement of text in a copy of one file below tests/compat/RELEASE, for example:

    "recipes/redis.yaml": [("type: redis\\n", "type: redis\\n    tls: off\\n")],

Add a step only if docs/upgrading.md has it. Empty the table when the next release is recorded.
"""

import pathlib

from world import check

STEPS: dict[str, list[tuple[str, str]]] = {
    "examples/s7-two-regions-two-masters.yaml": [("\nzones:\n", "\nnode: {runbook: true}\nzones:\n")],
}


def apply_upgrade_steps(files: pathlib.Path) -> None:
    for name, replacements in STEPS.items():
        text = (files / name).read_text()
        for old, new in replacements:
            check(old in text, f"upgrade_steps.py: {name} does not contain {old!r}")
            text = text.replace(old, new)
        (files / name).write_text(text)
