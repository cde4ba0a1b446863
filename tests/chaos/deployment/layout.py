"""Reads the folder of a deployment (packaging/deployments/README.md): its machines, steps, delegation and configuration."""

import pathlib
from dataclasses import dataclass
from typing import Any

import yaml  # type: ignore[import]

from lab import Failure

OUTSIDE = "outside"  # a location that is never lost
CONFIGURATION = "files/name-servers/etc/fairway/fairway.yaml"
AUTOMATIC = "optional/automatic"  # the addition that enables automatic failover
RUN_ON = "# Run as root on: "


@dataclass(frozen=True)
class Host:
    name: str
    location: str
    addresses: tuple[str, ...]


@dataclass(frozen=True)
class Step:
    path: str  # relative to the folder
    hosts: tuple[str, ...]


def _rows(file: pathlib.Path, comment: str) -> list[list[str]]:
    return [words for line in file.read_text().splitlines() if (words := line.partition(comment)[0].split())]


def _addresses(value: object) -> list[str]:
    """Of the targets of an endpoint's tier, without their ports."""
    if isinstance(value, dict):
        return _addresses(list(value.values()))
    if isinstance(value, list):
        return [address for part in value for address in _addresses(part)]
    return [value.partition(":")[0]] if isinstance(value, str) else []


class Layout:
    def __init__(self, folder: pathlib.Path, optional: bool = False) -> None:
        """`optional` includes the additions in the folder of that name, except automatic failover."""
        self.folder = folder
        parts = [folder, *(sorted(set(folder.glob("optional/*")) - {folder / AUTOMATIC}) if optional else ())]
        self.hosts = {name: Host(name, location, tuple(addresses)) for name, location, *addresses in _rows(folder / "machines", "#")}
        self.steps = [self._step(file) for part in parts for file in sorted(part.glob("steps/*.sh"))]
        self.automatic_steps = [self._step(file) for file in sorted(folder.glob(f"{AUTOMATIC}/steps/*.sh"))]
        self.configuration: dict[str, Any] = yaml.safe_load((folder / CONFIGURATION).read_text())
        self.nodes: list[str] = list(self.configuration["cluster"]["nodes"])
        self.service, self.settings = next(iter(self.configuration["services"].items()))
        self.sites: tuple[str, ...] = tuple(self.settings["endpoints"])  # the first one serves at the start
        self.applications = {site: self._hosts_at(endpoint["addresses"])[0] for site, endpoint in self.settings["endpoints"].items()}
        self.databases = {site: self._hosts_at(endpoint.get("stateful")) for site, endpoint in self.settings["endpoints"].items()}
        records = [words for part in parts for file in part.glob("parent.zone") for words in _rows(file, ";")]
        self.delegation = {self._hosts_at(words[-1])[0].name: words[-1] for words in records if words[-2] == "A"}
        self.secondaries = [address for name, address in self.delegation.items() if name not in self.nodes]

    def _step(self, file: pathlib.Path) -> Step:
        first = file.read_text().partition("\n")[0]
        hosts = tuple(first.removeprefix(RUN_ON).split())
        if not first.startswith(RUN_ON) or not hosts or not set(hosts) <= set(self.hosts):
            raise Failure(f"{file} must begin with '{RUN_ON}' and the names of machines")
        return Step(str(file.relative_to(self.folder)), hosts)

    def _hosts_at(self, targets: object) -> list[Host]:
        found = [host for host in self.hosts.values() if set(host.addresses) & set(_addresses(targets))]
        if targets and not found:
            raise Failure(f"no machine of {self.folder} has the address {targets}")
        return found

    @property
    def locations(self) -> list[str]:
        """Those that can be lost, beginning with the service's datacenters."""
        return list(dict.fromkeys([*self.sites, *(host.location for host in self.hosts.values() if host.location != OUTSIDE)]))

    @property
    def is_pair(self) -> bool:
        return self.configuration["cluster"].get("pair", False)

    @property
    def standby(self) -> str:
        """warm, cold or backup. The shipped hooks bring the default."""
        product = self.settings.get("hooks", {}).get("use")
        return self.settings.get("standby", {"rbd": "cold", "postgresql-backup": "backup"}.get(product, "warm"))

    @property
    def hook_runners(self) -> list[str]:
        """The name servers that may start a failover automatically."""
        return [name for name, node in self.configuration["cluster"]["nodes"].items() if "hooks" in self.settings and node.get("role") != "witness"]

    @property
    def health_check(self) -> dict[str, Any]:
        return self.configuration["checks"][self.settings["application"]]

    @property
    def application_name(self) -> str:
        """The name in the application's certificate."""
        return self.health_check.get("host", self.service)

    def site_at(self, addresses: list[str]) -> tuple[str, ...]:
        return tuple(site for site, host in self.applications.items() if set(host.addresses) & set(addresses))
