"""The installed deployment with its applications and clients, and the operations from which the events are made."""

import time
from collections.abc import Callable

from lab import Failure, Lab, mmdb, pki
from lab.network import partition

from ..deployment.name_server import NameServer
from ..deployment.world import World
from ..store import Refused
from .application import Application
from .record import Record
from .region import Region
from .writers import TABLE

REJOIN = 300  # seconds for a member to be synced, with a state transfer
SYNCED = {"wsrep_cluster_size": "3", "wsrep_cluster_status": "Primary", "wsrep_local_state_comment": "Synced"}
# More than a pipe holds, so that a dump waits for its reader.
CATALOG = ("CREATE TABLE catalog (id int PRIMARY KEY, description text)", "INSERT INTO catalog SELECT seq, REPEAT('x', 1000) FROM seq_1_to_150")


def wait(what: str, condition: Callable[[], object], within: float) -> None:
    """Polls only once a second, because the conditions query every site."""
    deadline = time.monotonic() + within
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"timeout after {within:g} s: expected that {what}")
        time.sleep(1)


class Sites:
    def __init__(self, world: World, record: Record) -> None:
        self.world = world
        self.record = record
        self.layout = world.layout
        self.names = self.layout.sites
        self.members = {site: self.layout.databases[site][0].name for site in self.names}
        pki.certificate(world.directory, self.layout.application_name)
        tls = pki.server_context(world.directory, self.layout.application_name)
        self.applications = {site: Application(self.layout, site, world.secrets["APPLICATION_PASSWORD"], tls) for site in self.names}
        self.regions: list[Region] = []

    def install(self, lab: Lab) -> None:
        networks = {site: f"198.19.{number}" for number, site in enumerate(self.names, 1)}
        places = {f"{networks[site]}.0/24": mmdb.city(**place) for site, place in self.layout.configuration["datacenters"].items()}
        mmdb.write(self.world.directory / "folder/dbip-city-lite.mmdb", places)
        self.world.install()
        self.wait_until_synced()
        for statement in (TABLE, *CATALOG):
            self.applications[self.names[0]].query(statement)
        self.regions = [Region(self.world, site, f"{networks[site]}.2", lab) for site in self.names]

    def on_member(self, site: str, command: str) -> str:
        return self._run(self.members[site], command)

    def fairwayctl(self, arguments: str) -> str:
        return self._run(self.layout.nodes[0], f"fairwayctl {arguments}")

    def _run(self, machine: str, command: str) -> str:
        result = self.world.machines[machine].run("bash", "-e", "-o", "pipefail", "-c", command)
        if result.returncode:
            raise Failure(f"`{command}` exits with {result.returncode} on {machine}: {result.stdout[-1000:]}")
        return result.stdout

    def cut_private_link(self, site: str) -> None:
        local = [self.world.namespace(name) for name in self.world.hosts_in(site)]
        remote = [self.world.namespace(name) for name, host in self.layout.hosts.items() if host.location != site]
        self.world.network.filter("private", partition(local, remote, "ip daddr 10.0.0.0/8 drop"))

    def restore_private_link(self) -> None:
        self.world.network.filter("private", [])

    def is_synced(self, site: str) -> bool:
        try:
            rows = self.applications[site].query(f"SHOW GLOBAL STATUS WHERE variable_name IN {tuple(SYNCED)}")
        except (OSError, Refused):
            return False
        return {name: value for name, value in rows} == SYNCED

    def wait_until_synced(self) -> None:
        wait("all members are synced", lambda: all(map(self.is_synced, self.names)), REJOIN)

    def wait_until_checks_pass(self) -> None:
        node = NameServer(self.world.machines[self.layout.nodes[0]], self.layout.service, self.world.history)
        wait("all checks pass", lambda: {member["verdict"] for member in node.status().get("members", [])} == {"ready"}, REJOIN)

    def wait_until_nearest(self, within: float) -> None:
        since = time.time()

        def writes_locally(region: Region) -> bool:
            last = next((write for write in reversed(self.record.writes) if write.region == region.site), None)
            return last is not None and last.start > since and not last.error and last.site == region.site

        wait("every client gets its nearest site", lambda: all(writes_locally(region) and region.gets_nearest_site() for region in self.regions), within)

    def rows(self, site: str) -> set[int]:
        return {row[0] for row in self.applications[site].query("SET STATEMENT wsrep_sync_wait = 1 FOR SELECT id FROM orders")}
