"""The generated parts of the manual pages, in roff, by the name of their placeholder."""

import pathlib
import re

from descriptions import Help, Key, Row, commands_of, key_facts, key_meaning, sections


def escaped(text: str) -> str:
    """For roff: no escape sequence, no request at the start of a line, and hyphens that can be copied."""
    text = text.replace("\\", "\\e").replace("-", "\\-")
    return "\\&" + text if text.startswith((".", "'")) else text


def prose(text: str) -> str:
    """Code spans become bold."""
    return re.sub(r"`([^`]+)`", r"\\fB\\%\1\\fP", escaped(text))


def configuration_parts(keys: list[Key], example: str) -> dict[str, str]:
    lines = []
    for name, group in sections(keys).items():
        lines.append(f".SS {name}")
        for key in group:
            lines += [".TP", f".B {escaped(key['key'])}", prose(key_meaning(key, keys)), ".br", prose(key_facts(key, keys))]
    return {"KEYS": "\n".join(lines), "EXAMPLE": "\n".join(escaped(line) for line in example.splitlines())}


def option_entry(row: Row) -> str:
    value = f" \\fI{row.value}\\fP" if row.value else ""
    return f".TP\n\\fB{escaped(row.name)}\\fP{value}\n{prose(row.description)}"


def command_parts(fairwayctl: pathlib.Path) -> dict[str, str]:
    top = Help(fairwayctl)
    lines = []
    for name, command in commands_of(fairwayctl).items():
        lines += [f".SS {name}", f".B {escaped(command.synopsis())}", ".PP", prose(command.summary)]
        lines += [f".TP\n.I {row.name.upper()}\n{prose(row.text)}" for row in command.positionals]
        lines += map(option_entry, command.options)
    return {"OPTIONS": "\n".join(map(option_entry, top.options)), "COMMANDS": "\n".join(lines),
            "CODES": "\n".join(f".TP\n.B {row.name}\n{prose(row.text)}" for row in top.sections["Exit codes"])}
