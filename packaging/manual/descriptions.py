"""Reads what the programs print about themselves: the configuration keys, and --help."""

import dataclasses
import json
import os
import pathlib
import re
import subprocess
from typing import Any

Key = dict[str, Any]  # an element of `fairwayctl --json check-config --keys`

# The manual's names for the values of the field `takes`. Any other value is a list of words.
TYPES = {
    "a mapping": "mapping",
    "a list": "list",
    "a text": "string",
    "a path": "path",
    "true or false": "boolean",
    "a whole number": "integer",
    "a number": "number",
    "a percentage such as 50%": "percentage",
    "a duration such as 2s": "duration",
    "a duration in whole seconds such as 10s": "duration in whole seconds",
    "a port, 1 to 65535": "port",
    "an IP address": "IP address",
    "an address and a port such as 127.0.0.1:53 or [::1]:53": "address and port",
    "a network such as 203.0.113.0/24": "network",
    "a domain name": "domain name",
    "a URL": "URL",
    "a check, or all, any, at_least, not": "check expression",
    "a value": "scalar",
}
# Descriptions of elements that add nothing to the description and the type of their list.
EVIDENT_ELEMENTS = {
    "An address to listen on.", "One rule for joining services.", "The name of a datacenter.", "The name of a namespace.",
    "An exempt network.", "A network of proxies.", "An address of the name server.", "A network that may transfer the zone.",
    "The name of a topic.", "A value that identifies a primary.", "A value that identifies a standby.", "An autonomous system number.",
    "A client network.", "A fallback address.", "A label.", "The percentage of one step.", "The name of a service.", "One weekly window.",
}
UNITS = {"d": 86400 * 10**9, "h": 3600 * 10**9, "m": 60 * 10**9, "s": 10**9, "ms": 10**6, "us": 10**3, "ns": 1}


def output_of(program: pathlib.Path, *arguments: str) -> str:
    """Without FAIRWAY_SOCKET, which would change a default in --help."""
    environment = {name: value for name, value in os.environ.items() if name != "FAIRWAY_SOCKET"}
    return subprocess.run([program.absolute(), *arguments], check=True, capture_output=True, text=True, env=environment).stdout


def keys_of(fairwayctl: pathlib.Path) -> list[Key]:
    return list(json.loads(output_of(fairwayctl, "--json", "check-config", "--keys")))


def sections(keys: list[Key]) -> dict[str, list[Key]]:
    """The supported keys by their top-level key, in the order of the source. A list stands for its elements too."""
    grouped: dict[str, list[Key]] = {}
    for key in keys:
        if key["supported"] and not key["key"].endswith(".[]"):
            grouped.setdefault(key["key"].partition(".")[0], []).append(key)
    return grouped


def bound_text(value: float, kind: str) -> str:
    if kind == "percentage":
        return f"{value * 100:g}%"
    if not kind.startswith("duration"):
        return f"{value:.10g}"
    nanoseconds = round(value * 10**9)
    return next(f"{nanoseconds // size}{unit}" for unit, size in UNITS.items() if nanoseconds % size == 0) if value else "0s"


def default_text(default: str, is_key: bool) -> str:
    """A literal value becomes a code span. The others are prose."""
    if is_key:
        return f"the value of `{default}`"
    return f"`{default}`" if " " not in default or default.startswith(("[", "{")) else default


def element_of(key: Key, keys: list[Key]) -> Key | None:
    return next((other for other in keys if other["key"] == key["key"] + ".[]"), None)


def key_meaning(key: Key, keys: list[Key]) -> str:
    element = element_of(key, keys)
    if not element or element["meaning"] in EVIDENT_ELEMENTS:
        return str(key["meaning"])
    return f"{key['meaning']} Each element is {element['meaning'][0].lower()}{element['meaning'][1:]}"


def type_text(key: Key) -> str:
    kind = TYPES.get(key["takes"]) or " or ".join(f"`{word}`" for word in key["takes"].split(" | "))
    kind = kind.replace(" or ", ", ", kind.count(" or ") - 1) if " or " in kind else kind
    return kind if key["most"] is None else f"{kind}, {bound_text(key['least'], kind)} to {bound_text(key['most'], kind)}"


def key_facts(key: Key, keys: list[Key]) -> str:
    """The type, the range and the default as sentences, with code spans."""
    text = f"{'Type' if key['takes'] in TYPES else 'Values'}: {type_text(key)}"
    if element := element_of(key, keys):
        text += f" ({type_text(element)})"
    text += ". Required." if key["required"] else "."
    if default := key["default"]:
        names = (default, f"{key['key'].rpartition('.')[0]}.{default}")
        is_key = key["takes"] in ("a whole number", "a path") and any(other["key"] in names for other in keys)
        text += f" Default: {default_text(default, is_key)}."
    return text


@dataclasses.dataclass
class Row:
    label: str  # such as "--to TEXT REQUIRED", "drain" or "2"
    text: str
    group: str = ""  # of a command: its task

    @property
    def name(self) -> str:
        return self.label.split()[0]

    @property
    def required(self) -> bool:
        return "REQUIRED" in self.label

    @property
    def value(self) -> str:
        """The placeholder for the value of an option; empty for a flag."""
        return self.label.split()[1].partition("=")[0].replace("TEXT", "VALUE") if " " in self.label else ""

    @property
    def usage(self) -> str:
        """How a positional argument appears in a synopsis."""
        name = self.name.upper() + ("..." if "..." in self.label else "")
        return name if self.required else f"[{name}]"

    @property
    def description(self) -> str:
        default = self.label.partition("=")[2]
        return self.text + (" Required." if self.required else "") + (f" Default: `{default}`." if default else "")


class Help:
    """The output of --help, with wrapped lines joined."""

    def __init__(self, program: pathlib.Path, *command: str) -> None:
        summary, _, rest = output_of(program, *command, "--help").partition("\nUsage: ")
        self.name = " ".join([program.name, *command])
        self.summary = " ".join(summary.split())
        self.sections: dict[str, list[Row]] = {}
        rows: list[Row] = []
        group = ""
        for line in rest.splitlines()[1:]:
            if re.fullmatch(r"[A-Z][A-Za-z ]*:", line):
                rows = self.sections.setdefault(line[:-1], [])
            elif found := re.fullmatch(r" +--- (.+) ---", line):
                group = found[1]
            elif found := re.fullmatch(r"  (\S.*?)(?:  +(.*))?", line):
                rows.append(Row(found[1], found[2] or "", group))
            elif line.strip():
                rows[-1].text = f"{rows[-1].text} {line.strip()}".strip()
        self.positionals = self.sections.get("Positionals", [])
        self.options = [row for row in self.sections["Options"] if row.name != "-h,--help"]

    def synopsis(self) -> str:
        required = [f"{row.name} {row.value}" for row in self.options if row.required]
        optional = ["[OPTIONS]"] if len(required) < len(self.options) else []
        return " ".join([self.name, *(row.usage for row in self.positionals), *required, *optional])


def commands_of(fairwayctl: pathlib.Path) -> dict[str, Help]:
    return {row.name: Help(fairwayctl, row.name) for row in Help(fairwayctl).sections["Subcommands"]}
