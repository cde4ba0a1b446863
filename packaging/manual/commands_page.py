"""docs/commands.md: every command of fairwayctl, and the options of fairwayd."""

import itertools
import pathlib
import re

from descriptions import Help, Row, commands_of
from markdown_text import NOTICE, guide_links, wrapped

GUIDES = {
    "walkthrough": "status history incidents report drain undrain maintenance force freeze unfreeze",
    "cluster-operations": "cluster",
    "troubleshooting": "explain zone",
    "latency": "latency latency-map",
    "releases": "weight",
    "runbook": "failover failback switch approve preflight rejoin",
    "drills": "what-if drill test-page",
    "changes": "reload check-config",
    "upgrading": "upgrade version",
    "getting-started": "check-delegation help",
    "dnssec": "key",
    "kubernetes": "kubernetes",
    "teams": "apply names",
}

UNUSED_OPTIONS = """\
A command refuses an option that it cannot honor, such as `--dry-run` with `switch --abort`, and changes nothing. It also refuses an empty
value that would widen an override, such as `--service ""`. A harmless option, such as `--for` with `force off`, only prints a warning to
standard error."""

INTRODUCTION = """\
# Command reference

This page lists every command of `fairwayctl`, and the options of [`fairwayd`](#fairwayd). The same text is in `--help`.

`fairwayctl` connects to the control socket of the daemon, which root and the members of the daemon's group may open (`fairway`, if it
was installed from the package). With `--url` it uses remote control instead. The [glossary](glossary.md) defines the terms."""


def prose(text: str) -> str:
    """Help texts have no markup, so the options and commands in them are turned into code spans."""
    return re.sub(r"--[a-z-]+|\$[A-Z_]+|\bfairwayctl (?:status|incidents)\b|https://[A-Z:]+", r"`\g<0>`", text)


def item(term: str, text: str) -> str:
    return wrapped(f"`{term}`: {prose(text)}", "* ")


def option_item(row: Row) -> str:
    return item(f"{row.name} {row.value}".strip(), row.description)


def labeled_items(rows: list[Row]) -> str:
    return "\n".join(item(row.label, row.text) for row in rows)


def command_section(name: str, command: Help) -> list[str]:
    guide = next(page for page, names in GUIDES.items() if name in names.split())
    items = [item(row.name.upper(), row.text) for row in command.positionals] + [option_item(row) for row in command.options]
    return [f"### {name}", wrapped(f"{prose(command.summary)} {guide_links(guide)}"), f"```text\n{command.synopsis()}\n```", "\n".join(items)]


def page(build: pathlib.Path) -> str:
    fairwayctl = build / "daemon" / "ctl" / "fairwayctl"
    top, commands, daemon = Help(fairwayctl), commands_of(fairwayctl), Help(build / "daemon" / "fairwayd")
    tasks = [wrapped(f"{task}: " + ", ".join(f"[{row.name}](#{row.name})" for row in rows), "* ")
             for task, rows in itertools.groupby(top.sections["Subcommands"], lambda row: row.group)]
    parts = [NOTICE, INTRODUCTION, "\n".join(tasks),
             "## Global options", "These options may precede or follow the command.", "\n".join(map(option_item, top.options)),
             "## Options that do not apply", UNUSED_OPTIONS,
             "## Exit codes", "All commands use the same exit codes.", labeled_items(top.sections["Exit codes"]), "## Commands"]
    for name, command in commands.items():
        parts += command_section(name, command)
    parts += ["## fairwayd", f"{daemon.summary} fairwayd(8) has the details.", "```text\nfairwayd --config FILE [OPTIONS]\n```",
              "\n".join(map(option_item, daemon.options)), "Signals:", labeled_items(daemon.sections["Signals"]),
              "Exit codes:", labeled_items(daemon.sections["Exit codes"])]
    return "\n\n".join(filter(None, parts)) + "\n"
