"""Patroni: a cluster of one member in each site, the second a standby cluster. One etcd, which never fails, serves both."""

import base64
import json
import signal
import urllib.request

from . import processes
from .network import ROUTER, address
from .postgresql import BIN, HBA, SETTINGS, Postgresql
from .store import wait_for

API_PORT = 8008
ETCD = f"{ROUTER}:2379"


class Patroni(Postgresql):
    runbook, programs = "patroni", ("patroni", "postgres")
    slowness = 2
    unseen = ("read_only",)

    def prepare(self) -> None:
        processes.spawn(None, self.logs / "etcd.log", "etcd", "--data-dir", self.machines / "etcd", "--listen-client-urls", f"http://{ETCD}",
                        "--advertise-client-urls", f"http://{ETCD}", "--heartbeat-interval", "200", "--election-timeout", "1000")
        for site in self.setup.sites:
            shared: dict[str, object] = {"ttl": 20, "loop_wait": 1, "retry_timeout": 3,  # the least that Patroni allows
                                         "postgresql": {"use_pg_rewind": True, "parameters": {"wal_keep_size": "128MB"}}}
            if site != self.setup.sites[0]:
                shared["standby_cluster"] = {"host": address(self.upstream(site)), "port": self.port}
            wait_for("etcd answers", lambda: self._put(f"/service/{site}/config", json.dumps(shared)))

    @staticmethod
    def _put(key: str, value: str) -> bool:
        body = json.dumps({"key": base64.b64encode(key.encode()).decode(), "value": base64.b64encode(value.encode()).decode()})
        try:
            urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{ETCD}/v3/kv/put", body.encode(), timeout=5).close()
        except OSError:
            return False
        return True

    def configure(self, site: str) -> None:
        home, api = self.machines / site, f"{address(site)}:{API_PORT}"
        self.write(self.read_only_file(site), "")
        self.write(home / "patroni.yml", json.dumps({
            "scope": site, "name": site, "restapi": {"listen": api, "connect_address": api}, "etcd3": {"host": ETCD}, "watchdog": {"mode": "off"},
            "postgresql": {"listen": f"{address(site)}:{self.port}", "connect_address": f"{address(site)}:{self.port}", "data_dir": str(self.data(site)),
                           "bin_dir": BIN, "pgpass": str(home / "pgpass"), "pg_hba": HBA, "custom_conf": str(self.read_only_file(site)),
                           "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
                           "parameters": {**SETTINGS, "unix_socket_directories": str(home)}, "basebackup": [{"checkpoint": "fast"}, "no-sync"]}}))
        if site != self.setup.sites[0]:
            self.write(self.data(site) / "standby.signal", "")

    def is_running(self, site: str) -> bool:
        return bool(processes.find(site, "patroni"))

    def start(self, site: str) -> None:
        processes.spawn(site, self.logs / f"{site}.log", "patroni", self.machines / site / "patroni.yml", user=self.user, HOME=str(self.machines / site))

    def stop(self, site: str) -> None:
        processes.send(processes.find(site, "patroni"), signal.SIGTERM)

    def crash(self, site: str, briefly: bool) -> None:
        """A Patroni that survives restarts PostgreSQL at once."""
        processes.kill(site, *(("postgres",) if briefly else self.programs))

    def check(self) -> dict[str, object]:
        return {"type": "patroni", "port": API_PORT}

    def sites_conf(self, site: str) -> str:
        return (f"api[{site}]=http://{address(site)}:{API_PORT} stream_host[{site}]={address(site)}\n"
                f"declare -A host data\nbin={BIN} host[{site}]={site} data[{site}]={self.data(site)}")  # the hooks of f05b147 declare neither
