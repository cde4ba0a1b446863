"""The few keys of fairway.yaml that a rollout needs. What cannot be read here is left for check-config to report."""

from __future__ import annotations

import fnmatch
import posixpath
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

import yaml  # type: ignore[import]

from ..module_utils.decisions import service_name
from ..module_utils.files import DIRECTORY, MAIN

DEFAULT_LISTEN = ["0.0.0.0:53", "[::]:53"]
# Every scalar stays a string, as in Fairway.
LOADER = getattr(yaml, "CBaseLoader", yaml.BaseLoader)


@dataclass(frozen=True)
class Etcd:
    endpoints: list[str]
    user: str
    ca: str  # this path and the next are relative to /etc/fairway if they are below it
    password_file: str


@dataclass(frozen=True)
class Configuration:
    node: str  # empty if it is the host name
    cluster: str
    nodes: list[str]
    tls: dict[str, str]  # cert, key and ca, relative to /etc/fairway if they are below it; empty without a cluster
    listen: list[str]
    is_pair: bool
    etcd: Etcd
    inputs: dict[str, list[str]]  # for each service, the sections and files that it may depend on
    has_hooks: bool

    def _listed(self, name: str) -> str:
        return next((candidate for candidate in (name, name.partition(".")[0]) if candidate in self.nodes), "")

    def node_name(self, host_name: str, known_as: Collection[str] = (), inventory_name: str = "") -> str:
        """As the daemon finds it. `known_as` are the names in its certificate. Only a node without any gets its inventory name."""
        certified = [name for name in self.nodes if name in known_as]
        fallback = certified[0] if len(certified) == 1 else "" if known_as else self._listed(inventory_name)
        return self.node or self._listed(host_name) or fallback or host_name

    def name_refusal(self, name: str, running_name: str) -> str:
        if self.node or not self.nodes:
            return ""
        if name not in self.nodes:
            return (f"The host name {name} is not in cluster.nodes. A new node then needs its inventory name there, "
                    "and an existing node exactly one name of its certificate.")
        if running_name in self.nodes and running_name != name:
            return f"This node runs as {running_name}, and would become {name}. Correct its host name, or set node.name."
        return ""


def _resolved(path: str, origin: str) -> str:
    return posixpath.normpath(posixpath.join(DIRECTORY, posixpath.dirname(origin), path)).removeprefix(f"{DIRECTORY}/")


def _as_list(value: Any) -> list[str]:
    return [item for item in (value if isinstance(value, list) else [value]) if item and isinstance(item, str)]


def _documents(files: Mapping[str, bytes], name: str, seen: set[str]) -> Iterator[tuple[str, Any]]:
    seen.add(name)
    try:
        document = yaml.load(files[name], LOADER)
    except yaml.YAMLError:
        return
    yield name, document
    for pattern in (_resolved(entry, name) for entry in _as_list(_at(document, "include"))):
        for other in sorted(files):
            if other not in seen and other.count("/") == pattern.count("/") and fnmatch.fnmatchcase(other, pattern):
                yield from _documents(files, other, seen)


def _at(value: Any, path: str) -> Any:
    for key in path.split("."):
        value = value.get(key) if isinstance(value, dict) else None
    return value


def _words(value: Any) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict):
        yield from _words([*value, *value.values()])
    elif isinstance(value, list):
        for part in value:
            yield from _words(part)


def _inputs(documents: list[tuple[str, Any]], files: Collection[str]) -> dict[str, list[str]]:
    """Any word that is the name of a check, a template or a file counts as a reference to it."""
    sections = {f"{kind}.{name}": (origin, value) for origin, document in documents for kind in ("services", "checks", "templates")
                if isinstance(_at(document, kind), dict) for name, value in document[kind].items()}

    def collect(section: str, found: set[str]) -> set[str]:
        origin, value = sections[section]
        found.add(section)
        for word in set(_words(value)):
            if (path := _resolved(word, origin)) in files:
                found.add(path)
            for other in (f"checks.{word}", f"templates.{word}"):
                if other in sections and other not in found:
                    collect(other, found)
        return found

    return {service_name(section.partition(".")[2]): sorted(collect(section, {"defaults"})) for section in sections if section.startswith("services.")}


def _has_hooks(value: Any) -> bool:
    """At any depth, because the loader does not resolve the merge key `<<`."""
    if isinstance(value, dict):
        return bool(value.get("hooks")) or _has_hooks(list(value.values()))
    return isinstance(value, list) and any(map(_has_hooks, value))


def parse(files: Mapping[str, bytes]) -> Configuration:
    documents = list(_documents(files, MAIN, set()))

    def values(path: str, kind: Any) -> list[tuple[str, Any]]:
        return [(name, value) for name, document in documents if (value := _at(document, path)) and isinstance(value, kind)]

    def first(path: str, kind: Any = str) -> Any:
        return next((value for _, value in values(path, kind)), "")

    def file(path: str) -> str:
        return next((_resolved(value, name) for name, value in values(path, str)), "")

    etcd = Etcd(_as_list(first("cluster.etcd.endpoints", (str, list))), first("cluster.etcd.user"), file("cluster.etcd.ca"), file("cluster.etcd.password_file"))
    tls = {key: _resolved(path, name) for key in ("cert", "key", "ca") for name, path in values(f"cluster.tls.{key}", str)}
    return Configuration(first("node.name"), first("cluster.name"), [node for _, nodes in values("cluster.nodes", dict) for node in nodes],
                         tls if len(tls) == 3 else {}, _as_list(first("dns.listen", (str, list))) or DEFAULT_LISTEN,
                         first("cluster.pair").lower() == "true", etcd, _inputs(documents, files),
                         _has_hooks([_at(document, kind) for _, document in documents for kind in ("services", "templates")]))
