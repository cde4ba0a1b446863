"""MariaDB with GTID replication; synchronous means semisynchronous without a timeout."""

import contextlib
import pathlib
import signal

import pymysql  # type: ignore[import]
from lab import Failure
from lab.world import run

from . import processes
from .history import CLIENT_TIMEOUT
from .network import address
from .store import Refused, Session, Store, wait_for

SETTINGS = {
    "innodb_flush_log_at_trx_commit": 2,  # SIGKILL keeps the page cache
    "innodb_buffer_pool_size": "16M", "innodb_log_file_size": "8M", "innodb_flush_method": "fsync", "innodb_use_native_aio": 0,
    "key_buffer_size": "1M", "aria_pagecache_buffer_size": "2M", "skip_name_resolve": 1, "log_warnings": 1,
}
SEMISYNCHRONOUS = {"rpl_semi_sync_master_enabled": 1, "rpl_semi_sync_slave_enabled": 1, "rpl_semi_sync_master_wait_point": "AFTER_SYNC",
                   "rpl_semi_sync_master_timeout": 3600000}
SCHEMA = """FLUSH PRIVILEGES;
CREATE DATABASE shop;
CREATE TABLE shop.orders (id int PRIMARY KEY, note text) ENGINE=InnoDB;
CREATE USER fairway, app, root;
CREATE USER replicator IDENTIFIED BY 'chaos';
GRANT SLAVE MONITOR ON *.* TO fairway;
GRANT REPLICATION SLAVE ON *.* TO replicator;
GRANT SELECT, INSERT ON shop.* TO app;
GRANT ALL ON *.* TO root;
"""
READ_ONLY = 1290  # ER_OPTION_PREVENTS_STATEMENT


class MariadbSession:
    def __init__(self, host: str, user: str) -> None:
        try:
            self.connection = pymysql.connect(host=host, user=user, database=None if user == "root" else "shop", autocommit=True,
                                              connect_timeout=CLIENT_TIMEOUT, read_timeout=CLIENT_TIMEOUT, write_timeout=CLIENT_TIMEOUT)
        except pymysql.Error as error:
            raise OSError(str(error)) from None

    def query(self, statement: str) -> list[tuple]:
        try:
            with self.connection.cursor() as cursor:
                cursor.execute(statement)
                return list(cursor.fetchall())
        except pymysql.Error as error:
            raise (Refused if error.args[:1] == (READ_ONLY,) else OSError)(str(error)) from None

    def close(self) -> None:
        with contextlib.suppress(pymysql.Error):
            self.connection.close()


class Mariadb(Store):
    runbook, user, port, programs = "mysql", "mysql", 3306, ("mariadbd",)

    @classmethod
    def make_template(cls, directory: pathlib.Path) -> None:
        schema = directory.with_suffix(".sql")
        schema.write_text(SCHEMA)
        run("mariadb-install-db", "--no-defaults", f"--datadir={directory}", f"--user={cls.user}", "--skip-test-db", "--auth-root-authentication-method=normal",
            f"--extra-file={schema}", *(f"--{key}={value}" for key, value in SETTINGS.items()))

    def server(self, site: str) -> str:
        return f"/usr/sbin/mariadbd --defaults-file={self.machines / site / 'my.cnf'}"

    def configure(self, site: str) -> None:
        home, log = self.machines / site, self.logs / f"{site}.log"
        settings = {**SETTINGS, **(SEMISYNCHRONOUS if self.setup.synchronous else {}), "datadir": self.data(site), "socket": home / "socket", "tmpdir": home,
                    "pid_file": home / "pid", "log_error": log, "server_id": self.setup.sites.index(site) + 1, "log_bin": "binlog", "relay_log": "relay",
                    "log_slave_updates": 1, "binlog_format": "ROW", "gtid_strict_mode": 1}
        if site != self.setup.sites[0]:  # a replica that waits for replicas of its own would stand still
            settings.update(read_only=1, rpl_semi_sync_master_enabled=0)
        self.write(log, "")
        self.write(self.data(site) / "fairway.cnf", "")
        self.write(home / "my.cnf", "[mysqld]\n" + "".join(f"{key} = {value}\n" for key, value in settings.items()) + f"!include {self.data(site)}/fairway.cnf\n")

    def begin_replication(self) -> None:
        for site in self.setup.sites[1:]:
            source = f"MASTER_HOST='{address(self.upstream(site))}', MASTER_USER='replicator', MASTER_PASSWORD='chaos'"
            if self.ask(site, f"CHANGE MASTER TO {source}, MASTER_USE_GTID=slave_pos, MASTER_CONNECT_RETRY=1", "START SLAVE", user="root") is None:
                raise Failure(f"replication to {site} was not started")
            wait_for(f"{site} replicates", lambda: self.ask(site, "SHOW STATUS LIKE 'Slave_running'") == [("Slave_running", "ON")])

    def start(self, site: str) -> None:
        processes.spawn(site, self.logs / f"{site}.log", *self.server(site).split(), user=self.user)

    def stop(self, site: str) -> None:
        processes.send(processes.find(site, *self.programs), signal.SIGTERM)

    def connect(self, site: str, user: str = "app", port: int = 0) -> Session:
        return MariadbSession(address(site), user)

    def set_read_only(self, site: str, on: bool) -> None:
        """A replica is read-only anyway, and a fenced server must stay so: the hooks store both in fairway.cnf."""
        stored = (self.data(site) / "fairway.cnf").read_text().replace("-", "_").replace(" ", "").lower()
        if on or not ("read_only=1" in stored or "read_only=on" in stored or self.ask(site, "SHOW SLAVE STATUS", user="root")):
            self.ask(site, f"SET GLOBAL read_only = {int(on)}", user="root")

    def check(self) -> dict[str, object]:
        return {"type": "mysql", "port": self.port, "user": "fairway"}

    def sites_conf(self, site: str) -> str:
        return (f'host[{site}]={site} data[{site}]={self.data(site)} address[{site}]={address(site)} server[{site}]="{self.server(site)}"\n'
                f'client[{site}]="mariadb --no-defaults -u root -S {self.machines / site / "socket"}"\n'
                f'start[{site}]="setsid --fork {self.server(site)} </dev/null >/dev/null 2>&1"\n'
                "replication_user=replicator replication_password=chaos replication_options=MASTER_CONNECT_RETRY=1 administrators=(root mysql)")
