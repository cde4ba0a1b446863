"""MariaDB with GTID replication; synchronous means semisynchronous without a timeout."""

import pathlib
import shutil
import signal

from lab import Failure, mariadb
from lab.mariadb_session import MariadbSession
from lab.world import run

from . import processes
from .history import CLIENT_TIMEOUT
from .network import READER, address
from .store import Session, Store, wait_for

SEMISYNCHRONOUS = {"rpl_semi_sync_master_enabled": 1, "rpl_semi_sync_slave_enabled": 1, "rpl_semi_sync_master_wait_point": "AFTER_SYNC",
                   "rpl_semi_sync_master_timeout": 3600000}
SCHEMA = """
CREATE DATABASE shop;
CREATE TABLE shop.orders (id int PRIMARY KEY, note text) ENGINE=InnoDB;
CREATE TABLE shop.prices (id int PRIMARY KEY, amount int) ENGINE=InnoDB;
CREATE USER fairway, app, root;
CREATE USER replicator IDENTIFIED BY 'chaos';
GRANT SLAVE MONITOR ON *.* TO fairway;
GRANT REPLICATION SLAVE ON *.* TO replicator;
GRANT SELECT, INSERT ON shop.* TO app;
GRANT ALL ON *.* TO root;
"""


class Mariadb(Store):
    runbook, user, administrator, port, programs = "mysql", "mysql", "root", 3306, ("mariadbd",)

    @classmethod
    def make_template(cls, directory: pathlib.Path) -> None:
        mariadb.initialize(directory, SCHEMA)

    def server(self, site: str) -> str:
        return f"{mariadb.SERVER} --defaults-file={self.machines / site / 'my.cnf'}"

    def configure(self, site: str) -> None:
        home, log = self.machines / site, self.logs / f"{site}.log"
        settings = {**(SEMISYNCHRONOUS if self.setup.synchronous else {}), "socket": home / "socket", "tmpdir": home, "pid_file": home / "pid",
                    "log_error": log, "log_warnings": 1, "relay_log": "relay", "log_slave_updates": 1,
                    "innodb_flush_log_at_trx_commit": 2}  # SIGKILL keeps the page cache
        if site != self.setup.sites[0]:  # a replica that waits for replicas of its own would stand still
            settings.update(read_only=1, rpl_semi_sync_master_enabled=0)
        if site == READER:  # it acknowledges no commit
            settings.update(rpl_semi_sync_slave_enabled=0)
        self.write(log, "")
        self.write(self.data(site) / "fairway.cnf", "")
        options = mariadb.options(self.data(site), self.servers.index(site) + 1, **settings)
        self.write(home / "my.cnf", "\n".join(["[mysqld]", *options, f"!include {self.data(site)}/fairway.cnf", ""]))

    def begin_replication(self) -> None:
        for site in self.servers[1:]:
            if self.ask(site, *mariadb.replicate_from(address(self.upstream(site)), self.port, "replicator", "chaos"), user="root") is None:
                raise Failure(f"replication to {site} was not started")
            wait_for(f"{site} replicates", lambda: self.ask(site, "SHOW STATUS LIKE 'Slave_running'") == [("Slave_running", "ON")])

    def restore(self, site: str, primary: str) -> None:
        backup = self.machines / site / "backup"
        tool = "mariadb-backup", "--no-defaults", f"--target-dir={backup}", "--innodb-use-native-aio=0"
        run(*tool, "--backup", "--user=root", f"--socket={self.machines / primary / 'socket'}", f"--datadir={self.data(primary)}")
        run(*tool, "--prepare")
        position = (backup / "xtrabackup_binlog_info").read_text().split()[2]
        shutil.rmtree(self.data(site))
        backup.rename(self.data(site))
        (self.data(site) / "fairway.cnf").write_text("[mysqld]\nread_only = ON\n")
        run("chown", "-R", f"{self.user}:", self.data(site))
        self.start(site)
        wait_for(f"{site} has the position of its backup",
                 lambda: self.ask(site, "RESET MASTER", f"SET GLOBAL gtid_slave_pos = '{position}'", user="root") is not None)

    def start(self, site: str) -> None:
        processes.spawn(site, self.logs / f"{site}.log", *self.server(site).split(), user=self.user)

    def stop(self, site: str) -> None:
        processes.send(processes.find(site, *self.programs), signal.SIGTERM)

    def connect(self, site: str, user: str = "app", port: int = 0) -> Session:
        return MariadbSession(address(site), user, CLIENT_TIMEOUT, None if user == "root" else "shop")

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
