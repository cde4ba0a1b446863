"""docs/configuration.md: every key of fairway.yaml."""

import pathlib

from descriptions import key_facts, key_meaning, keys_of, sections
from markdown_text import NOTICE, guide_links, wrapped

EXAMPLES = pathlib.Path(__file__).with_name("section_examples.yaml")
GUIDES = {
    "include": "files",
    "templates": "kubernetes teams",
    "teams": "teams",
    "node": "cluster-operations",
    "cluster": "by-hand cluster-operations",
    "kubernetes": "kubernetes",
    "dns": "security",
    "http": "api security",
    "control": "api security",
    "log": "troubleshooting",
    "state": "walkthrough upgrading",
    "probes": "performance",
    "defaults": "checks traffic",
    "self_doubt": "requirements concepts",
    "zones": "getting-started dnssec transfer certificates",
    "datacenters": "traffic latency",
    "clients": "latency",
    "checks": "checks stores",
    "services": "traffic postgresql runbook fencing",
    "brake": "checks internals/rules",
    "groups": "traffic",
    "rules": "traffic",
    "alerts": "incidents alarms",
}

INTRODUCTION = """\
# Configuration reference

This page lists every key of `fairway.yaml`. The same text is in fairway.yaml(5) and in the output of `fairwayctl check-config --keys`.
The [glossary](glossary.md) defines the terms, and the [tutorial](getting-started.md) builds a first configuration.

An unknown key, a duplicate key or a value of the wrong type is an error. `fairwayctl check-config FILE` reports each with its line.

In the name of a key, `*` stands for a name that you choose, and `[]` for an element of a list. A key that is marked as required must be
present whenever its parent is; a service may also inherit it from a template.

| type | syntax |
|---|---|
| duration | Numbers with units (`d`, `h`, `m`, `s`, `ms`, `us`, `ns`), the largest first, such as `250ms`, `0.5s` or `1m30s`. |
| percentage | A number with a percent sign, such as `50%`. |
| path | Absolute, or relative to the file that contains it. |
| address and port | `127.0.0.1:53` or `[::1]:53`. |
| network | A prefix in CIDR notation, such as `203.0.113.0/24`. |
| domain name | Zones and services are fully qualified; the trailing dot is optional. |
| list | A YAML sequence, with the type of its elements in parentheses. A list of one element may be written as that element. |
| mapping | A YAML mapping. Some have a short form: `policy: weighted` means `policy: {type: weighted}`. |
| check expression | The name of a check, an inline check, or a combination of them with `all`, `any`, `at_least` or `not`. |

In `records`, `nameservers`, `cname` and `alias`, a name without a trailing dot is relative to the zone."""


def page(build: pathlib.Path) -> str:
    keys = keys_of(build / "daemon" / "ctl" / "fairwayctl")
    grouped = sections(keys)
    examples = {block.partition(":")[0]: block for block in EXAMPLES.read_text().strip().split("\n\n")[1:]}
    parts = [NOTICE, INTRODUCTION, wrapped("Sections: " + ", ".join(f"[{name}](#{name})" for name in grouped) + ".")]
    for name, (section, *members) in grouped.items():
        facts = "" if section["takes"] == "a mapping" else key_facts(section, keys) + " "
        parts += [f"## {name}", wrapped(f"{section['meaning']} {facts}{guide_links(GUIDES[name])}"),
                  f"<!-- example: under top -->\n```yaml\n{examples[name]}\n```"]
        parts += [wrapped(f"**`{key['key']}`**: {key_meaning(key, keys)}", "* ") + "\\\n" + wrapped(key_facts(key, keys), "  ")
                  for key in members]
    return "\n\n".join(parts) + "\n"
