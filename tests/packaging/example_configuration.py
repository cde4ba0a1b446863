"""Turns an example of the manual into a configuration that loads: completes a fragment, and supplies the files that it names."""

import json
import pathlib
import re
from collections.abc import Iterator
from typing import Any

import yaml

from packages import PACKAGING
from lab import mmdb
from lab.pki import authority, certificate, openssl

SERVICE = "www.example.com"
BASE = """
zones: {example.com: {nameservers: {ns1: [192.0.2.53]}}}
datacenters: {east: {}, west: {}}
self_doubt: {references: ["tcp://203.0.113.9:53"]}
checks: {web: {type: http}}
"""
BASE_SERVICE = """
policy: weighted
application: web
endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}
"""
DATABASE_SERVICE = """
policy: {type: active_passive, follow: primary}
stateful: {type: postgres, max_lag: 10s}
"""
BASE_CLUSTER = """
node: {name: ns1}
cluster:
  name: example
  no_quorum: hold
  tls: {cert: node.pem, key: node.key, ca: ca.pem}
  nodes: {ns1: {datacenter: east, url: "https://192.0.2.53:9555"}, ns2: {datacenter: west, url: "https://198.51.100.53:9555"}}
"""
TOKEN = "0123456789abcdef0123456789abcdef\n"
# The content of a file that an example names, by the end of its key. All other files hold a token.
CONTENTS = {
    "control.tokens": f"operator {TOKEN}",
    "transfer.key": 'key "ns2.example.com" { algorithm hmac-sha256; secret "AAECAwQFBgc="; };\n',
    "clients.latency": "203.0.113.0/24,DATACENTER,20\n",
    "zones.*.file": "static 3600 IN A 192.0.2.99\n",
    "include": "{}\n",
    "include.[]": "{}\n",
    "exec.[]": "#!/bin/sh\n",
    "command.[]": "#!/bin/sh\n",
}


class StrictLoader(yaml.BaseLoader):
    """Leaves all scalars as strings, and rejects duplicate keys."""

    def construct_mapping(self, node: yaml.MappingNode, deep: bool = False) -> dict[Any, Any]:
        mapping = super().construct_mapping(node, deep)
        if len(mapping) < len(node.value):
            raise yaml.YAMLError(f"duplicate key {node.start_mark}")
        return mapping


class PlainDumper(yaml.SafeDumper):
    """Does not quote the strings that were numbers or booleans."""

    yaml_implicit_resolvers: dict[Any, Any] = {}


def parsed(text: str) -> Any:
    return yaml.load(text, StrictLoader)


def merged(base: Any, addition: Any) -> Any:
    if not (isinstance(base, dict) and isinstance(addition, dict)):
        return addition
    return base | {name: merged(base.get(name), value) for name, value in addition.items()}


def completed(text: str, place: str) -> str:
    """`place` is `top`, or the dotted path of the fragment, in which a leading `service` stands for the one of BASE_SERVICE."""
    steps = [] if place == "top" else place.split(".")
    fragment, base = parsed(text), parsed(BASE)
    if steps[:1] == ["service"]:
        steps[:1] = ["services", SERVICE]
    for step in reversed(steps):
        fragment = {step: fragment}
    if SERVICE in fragment.get("services", ()):
        service = fragment["services"][SERVICE]
        needs_database = "hooks" in service or "failover" in service
        base["services"] = {SERVICE: parsed(BASE_SERVICE) | (parsed(DATABASE_SERVICE) if needs_database else {})}
    if "groups" in fragment and "services" not in fragment:
        base["services"] = {name: parsed(BASE_SERVICE) for group in fragment["groups"].values() for name in group["services"]}
    if "cluster" in fragment:
        base |= parsed(BASE_CLUSTER)
    return yaml.dump(merged(base, fragment), Dumper=PlainDumper, sort_keys=False)


class Files:
    def __init__(self, home: pathlib.Path, keys: list[dict[str, Any]]) -> None:
        self.home = home
        paths = [key["key"] for key in keys if key["takes"] == "a path"]
        self.keys = [*paths, *(path.removesuffix(".[]") for path in paths), "include", "include.[]", "checks.*.command.[]",
                     "services.*.hooks.*.exec.[]", "templates.*.hooks.*.exec.[]"]
        authority(home)
        openssl("genpkey", "-algorithm", "ED25519", "-out", home / "zone.key")
        (home / "zone.key").chmod(0o600)
        self.write("east.token", TOKEN)
        self.write("east-ca.pem", (home / "ca.pem").read_text())
        self.write("east.kubeconfig", (PACKAGING / "examples/kubernetes/east.kubeconfig").read_text())

    def write(self, name: str, text: str) -> pathlib.Path:
        path = self.home / name
        path.write_text(text)
        path.chmod(0o700 if text.startswith("#!") else 0o600)
        return path

    def named_files(self, node: yaml.Node, steps: tuple[str, ...] = ()) -> Iterator[tuple[str, yaml.Node]]:
        if isinstance(node, yaml.MappingNode):
            for name, value in node.value:
                yield from self.named_files(value, (*steps, name.value))
        elif isinstance(node, yaml.SequenceNode):
            for value in node.value[:1] if steps[-1:] in (("exec",), ("command",)) else node.value:
                yield from self.named_files(value, (*steps, "[]"))
        else:
            for key in self.keys:
                if key.count(".") + 1 == len(steps) and all(part in ("*", step) for part, step in zip(key.split("."), steps)):
                    yield key, node
                    break

    def stand_in(self, key: str, name: str, whole: dict[str, Any], number: int) -> pathlib.Path:
        if shipped := re.search(r"(?:^|/)((?:recipes|examples)/.+)", name):
            return PACKAGING / shipped[1]
        if shipped := re.fullmatch(r"/etc/fairway/((?:postgresql|mysql|patroni)/.+\.sh)", name):
            return PACKAGING / "runbooks" / shipped[1]
        if name.startswith("/usr/libexec/fairway/"):
            return PACKAGING / "runbooks" / name.removeprefix("/usr/libexec/fairway/")
        if fixed := next((file for end, file in {".ca": "ca.pem", "dnssec.key": "zone.key", ".kubeconfig": "east.kubeconfig"}.items()
                          if key.endswith(end)), None):
            return self.home / fixed
        if key.endswith((".cert", "tls.key", "etcd.key")):
            node = whole.get("node", {}).get("name", "ns1")
            if not (self.home / f"{node}.pem").exists():
                certificate(self.home, node)
            return self.home / f"{node}.{'pem' if key.endswith('.cert') else 'key'}"
        if key.startswith("clients.geoip"):
            return mmdb.write(self.home / f"file{number}.mmdb", {"198.18.0.0/15": mmdb.city(52.5, 13.4, "DE", "EU")})
        content = next((text for end, text in CONTENTS.items() if key.endswith(end)), f"{number}{TOKEN}")
        return self.write(f"file{number}", content.replace("DATACENTER", next(iter(whole.get("datacenters", [""])))))

    def configuration(self, text: str, directory: pathlib.Path) -> pathlib.Path:
        """Writes the text with each path replaced, and otherwise unchanged. Files that exist in `directory` are used as they are."""
        whole = parsed(text)
        for number, (key, node) in enumerate(reversed(list(self.named_files(yaml.compose(text, StrictLoader))))):
            if key in ("control.socket", "state.directory"):
                continue
            own = directory / node.value
            path = own if own.is_relative_to(directory) and own.exists() else self.stand_in(key, node.value, whole, number)
            text = text[:node.start_mark.index] + json.dumps(str(path)) + text[node.end_mark.index:]
        return self.write("example.yaml", text)
