"""PostgreSQL with streaming replication. Its settings are beside the data directory, as in Debian."""

import pathlib
import shutil
import signal

from lab import Failure
from lab.postgres import BIN, PostgresServer, initialize, streaming_to
from lab.postgres_session import PostgresqlSession

from . import processes
from .history import CLIENT_TIMEOUT
from .network import address
from .store import Session, Store, wait_for

POOLER_PORT = 6432
HBA = ["local all all trust", "host all,replication all 10.78.0.0/16 trust"]
SETTINGS = {
    "shared_buffers": "8MB", "autovacuum": "off", "jit": "off", "wal_log_hints": "on", "wal_init_zero": "off", "wal_retrieve_retry_interval": "1s",
    "wal_sender_timeout": "15s",  # a shutdown waits so long for a stalled standby
    "log_min_messages": "log", "log_min_error_statement": "panic",  # the local writers of standbys cause errors all the time
}
SCHEMA = """CREATE ROLE fairway LOGIN IN ROLE pg_monitor
CREATE ROLE replicator LOGIN REPLICATION SUPERUSER
CREATE ROLE app LOGIN
CREATE TABLE orders (id int, note text)
CREATE TABLE prices (id int, amount int)
GRANT ALL ON orders, prices TO app
"""


class Postgresql(Store):
    runbook, user, administrator, port = "postgresql", "postgres", "postgres", 5432
    programs: tuple[str, ...] = ("postgres",)

    @classmethod
    def make_template(cls, directory: pathlib.Path) -> None:
        initialize(directory, SCHEMA, "-A", "trust", "-U", "postgres", "--wal-segsize=4")

    @property
    def client_port(self) -> int:
        return POOLER_PORT if self.setup.pgbouncer else self.port

    def settings(self, site: str) -> pathlib.Path:
        return self.machines / site / "postgresql.conf"

    def server(self, site: str) -> PostgresServer:
        return PostgresServer(self.data(site), address(site), self.port, settings_file=self.settings(site))

    def read_only_file(self, site: str) -> pathlib.Path:
        """Outside the data directory, so that ending the fault cannot end a fence."""
        return self.machines / site / "read_only.conf"

    def configure(self, site: str) -> None:
        settings = {**SETTINGS, "listen_addresses": "*", "unix_socket_directories": self.machines / site, "cluster_name": site,
                    "include_if_exists": self.read_only_file(site), "max_standby_streaming_delay": -1}  # a report blocks replay until it ends
        if self.setup.logical_slot:
            settings["wal_level"] = "logical"
        if self.setup.small_disk:  # a full disk then fails inserts, and does not end the server at once
            settings["wal_init_zero"] = "on"
        if self.setup.archive:
            settings |= self._archive_settings()
        if not self.setup.slots:
            settings["wal_keep_size"] = "128MB"
        if self.setup.synchronous:
            settings["synchronous_standby_names"] = f"ANY 1 ({', '.join(other for other in self.setup.sites if other != site)})"
        if self.setup.tls_key:
            self.write(self.data(site) / "server.key", site)
            (self.data(site) / "server.key").chmod(0o400)
        self.write(self.read_only_file(site), "")
        self.server(site).configure("\n".join([*HBA, ""]), settings)
        if site != self.setup.sites[0]:
            slot = {"primary_slot_name": site} if self.setup.slots else {}
            self.server(site).make_standby(primary_conninfo=f"{self.conninfo(self.upstream(site))} application_name={site}", **slot)

    def _archive_settings(self) -> dict[str, str]:
        archive = self.machines / "archive"
        archive.mkdir(exist_ok=True)
        shutil.chown(archive, self.user)
        return {"archive_mode": "on", "restore_command": f"cp {archive}/%f %p 2>/dev/null",
                "archive_command": f"while [ -e {archive}.blocked ]; do sleep 0.5; done; cp %p {archive}/%f.new && mv {archive}/%f.new {archive}/%f"}

    def begin_replication(self) -> None:
        if self.setup.logical_slot and not self.ask(self.setup.sites[0], "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')", user="postgres"):
            raise Failure("the logical slot was not created")
        for site in self.servers[1:]:
            if self.setup.slots and not self.ask(self.upstream(site), f"SELECT pg_create_physical_replication_slot('{site}', true)", user="postgres"):
                raise Failure(f"the slot of {site} was not created")
            wait_for(f"{site} streams", lambda: self.ask(self.upstream(site), streaming_to(site), user="postgres"))

    def boot(self, site: str) -> None:
        self.start(site)
        if self.setup.pgbouncer:
            users, settings = self.machines / site / "users", self.machines / site / "pgbouncer.ini"
            self.write(users, '"fairway" ""\n"app" ""\n')
            self.write(settings, f"[databases]\npostgres = host={address(site)}\n[pgbouncer]\nlisten_addr = *\nlisten_port = {POOLER_PORT}\nunix_socket_dir =\n"
                                 f"auth_type = trust\nauth_file = {users}\npool_mode = transaction\nserver_login_retry = 1\nlog_connections = 0\nlog_disconnections = 0\n")
            processes.spawn(site, self.logs / f"{site}-pgbouncer.log", "pgbouncer", settings, user=self.user)

    def start(self, site: str) -> None:
        processes.spawn(site, self.logs / f"{site}.log", *self.server(site).command(), user=self.user)

    def signal_postmaster(self, site: str, number: int) -> None:
        postmaster = self.server(site).postmaster()
        processes.send([pid for pid in processes.find(site, "postgres") if pid == postmaster], number)

    def stop(self, site: str) -> None:
        self.signal_postmaster(site, signal.SIGINT)

    def connect(self, site: str, user: str = "app", port: int = 0) -> Session:
        return PostgresqlSession(address(site), port or self.port, user, CLIENT_TIMEOUT)

    def set_read_only(self, site: str, on: bool) -> None:
        self.write(self.read_only_file(site), "default_transaction_read_only = on\n" if on else "")
        self.signal_postmaster(site, signal.SIGHUP)

    def check(self) -> dict[str, object]:
        return {"type": "postgres", "port": self.client_port, "user": "fairway", "dbname": "postgres", **({"write_test": True} if self.setup.write_test else {})}

    def conninfo(self, site: str) -> str:
        return f"host={address(site)} port={self.port} user=replicator dbname=postgres"

    def sites_conf(self, site: str) -> str:
        return f'bin={BIN} host[{site}]={site} data[{site}]={self.data(site)} settings[{site}]={self.settings(site)} conninfo[{site}]="{self.conninfo(site)}"'
