"""What the tests of Cassandra and Kafka share: a service with several active datacenters, as its clients and the pager see it."""

import shutil
import time
from collections.abc import Callable
from typing import Any

import yaml

from world import HEAD, Fairwayd, Lab, equal, wait_until
from lab.manual import Page

APPLICATIONS = {"east": "192.0.2.20", "west": "198.51.100.20", "north": "203.0.113.20"}
ROUTER = "10.78.0.1"


def check_of_guide(page: str, step: int) -> dict[str, Any]:
    """All servers share this machine, so it gets a longer timeout."""
    settings, = yaml.safe_load(Page(page, "yaml").blocks["Setup", step])["checks"].values()
    return {**settings, "timeout": "5s"}


class ActiveSites:
    """A name server for the one service of `config`. While the test waits, a client resolves it, and calls `write` with the datacenter."""

    def __init__(self, lab: Lab, config: dict[str, Any], password: str, write: Callable[[str], object]) -> None:
        (self.name, service), = config["services"].items()
        self.write = write
        whole = {**yaml.safe_load(HEAD), "defaults": {"check": {"hold_down": "5s"}}, **config}
        self.fairway = Fairwayd(lab, yaml.safe_dump(whole), name=f"fairwayd-{self.name.partition('.')[0]}")
        store = config["checks"][service["stateful"]]
        self.password_file = self.fairway.home / store["password_file"]
        self.password_file.touch(0o640)
        self.password_file.write_text(password)
        shutil.copy(lab.directory / "ca.pem", self.fairway.home / store["tls"]["ca"])
        self.fairway.start()

    def resolve(self) -> set[str]:
        addresses = self.fairway.addresses(self.name)
        return {site for site, address in APPLICATIONS.items() if address in addresses}

    def served(self) -> set[str]:
        """So many queries miss one of three datacenters less than once in ten million times."""
        return {site for _ in range(45) for site in self.resolve()}

    def incidents(self, severity: str) -> list[str]:
        return [incident["text"] for incident in self.fairway.status()["incidents"] if incident["severity"] == severity]

    def wait(self, what: str, condition: Callable[[], object], within: float) -> None:
        def step() -> object:
            for site in self.resolve():
                self.write(site)
            return condition()
        wait_until(what, step, within, every=0.5)

    def wait_served(self, sites: set[str], within: float = 40) -> None:
        self.wait(f"clients go to {sorted(sites)}", lambda: self.served() == sites, within)

    def wait_healthy(self, sites: set[str]) -> None:
        def healthy() -> bool:
            return all(member["verdict"] == "ready" for member in self.fairway.status()["members"] if member["datacenter"] in sites)
        self.wait("all checks pass", healthy, 60)
        self.wait_served(sites)

    def stays(self, sites: set[str], seconds: float) -> None:
        end = time.monotonic() + seconds

        def over() -> bool:
            equal(self.served(), sites, "the datacenters that get clients")
            return time.monotonic() > end
        self.wait("the time has passed", over, seconds + 10)
