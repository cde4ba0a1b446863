"""Patroni: a cluster of one member in each site, the second a standby cluster. One etcd, which never fails, serves both."""

import json
import signal

from lab.etcd import EtcdCluster
from lab.patroni import PatroniServer, cluster_settings
from lab.postgres import BIN

from . import processes
from .etcd import TIMING
from .network import ROUTER, address
from .postgresql import HBA, SETTINGS, Postgresql

API_PORT = 8008


class Patroni(Postgresql):
    runbook, programs = "patroni", ("patroni", "postgres")
    slowness = 2
    unseen = ("read_only",)

    def member(self, site: str) -> PatroniServer:
        return PatroniServer(site, self.machines / site, address(site), API_PORT, self.port)

    def prepare(self) -> None:
        self.etcd = EtcdCluster(self.machines, {"etcd": ROUTER}, options=TIMING)
        processes.spawn(None, self.logs / "etcd.log", *self.etcd.members[0].command())
        for site in self.setup.sites:  # the members begin with a copy of the template, so Patroni bootstraps nothing
            upstream = self.server(self.upstream(site)) if site != self.setup.sites[0] else None
            self.etcd.put(f"/service/{site}/config", json.dumps(cluster_settings(upstream)))

    def configure(self, site: str) -> None:
        self.write(self.read_only_file(site), "")
        self.member(site).configure(site, self.etcd, HBA, {**SETTINGS, "unix_socket_directories": str(self.machines / site)},
                                    custom_conf=str(self.read_only_file(site)), basebackup=[{"checkpoint": "fast"}, "no-sync"],
                                    authentication={"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}})
        if site != self.setup.sites[0]:
            self.server(site).make_standby()

    def is_running(self, site: str) -> bool:
        return bool(processes.find(site, "patroni"))

    def start(self, site: str) -> None:
        member = self.member(site)
        processes.spawn(site, self.logs / f"{site}.log", *member.command, user=self.user, **member.environment)

    def stop(self, site: str) -> None:
        processes.send(processes.find(site, "patroni"), signal.SIGTERM)

    def crash(self, site: str, briefly: bool) -> None:
        """A Patroni that survives restarts PostgreSQL at once."""
        processes.kill(site, *(("postgres",) if briefly else self.programs))

    def check(self) -> dict[str, object]:
        return {"type": "patroni", "port": API_PORT}

    def sites_conf(self, site: str) -> str:
        return (f"api[{site}]=http://{address(site)}:{API_PORT} stream_host[{site}]={address(site)}\n"
                f"bin={BIN} host[{site}]={site} data[{site}]={self.data(site)}")
