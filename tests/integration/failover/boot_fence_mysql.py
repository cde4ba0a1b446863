#!/usr/bin/env python3
"""The boot fence of MariaDB, run as its systemd drop-in runs it. With the argument `mysql`: MySQL instead."""

import os
import shlex
import shutil
import subprocess
import sys

from world import check, equal, story, tell, wait_until
from lab import pki
from lab.conda import installed
from lab.mariadb import MariaDB
from lab.mysql import MySQL
from lab.runbook import Runbook
from lab.world import Lab

ORACLE = sys.argv[1:] == ["mysql"]
REPLICA, MONITOR = ("REPLICA", "REPLICATION CLIENT") if ORACLE else ("SLAVE", "SLAVE MONITOR")
CHANGE, SOURCE = ("CHANGE REPLICATION SOURCE TO", "SOURCE") if ORACLE else ("CHANGE MASTER TO", "MASTER")


class World:
    def __init__(self, lab: Lab) -> None:
        self.lab, self.rows = lab, 0
        self.client = installed("mysql-client", "mysql") / "mysql" if ORACLE else "/usr/bin/mariadb"
        port = lab.free_port(lab.address(1), lab.address(2))
        self.servers = {site: (MySQL if ORACLE else MariaDB)(lab, site, lab.address(n), port, n) for n, site in enumerate(("east", "west"), 1)}
        self.hooks = Runbook(lab, "mysql", self.servers["east"].user)
        self.hooks.settings = "replication_user=replicator replication_password=lab\n"
        pki.authority(lab.directory)
        pki.certificate(lab.directory, "db")
        (lab.directory / "db.key").chmod(0o644)
        files = {"ca": lab.directory / "ca.pem", "cert": lab.directory / "db.pem", "key": lab.directory / "db.key"}
        for site, server in self.servers.items():
            file = lab.directory / f"{site}.cnf"
            options = f"[mysqld]\nserver_id={server.number}\nrelay_log=relay\n" + ("performance_schema=OFF\n" if ORACLE else "log_bin=binlog\nlog_slave_updates\n")
            options += "".join(f"ssl_{name}={path}\n" for name, path in files.items())
            file.write_text(options)
            server.defaults = f"--defaults-file={file}"
            self.start(site)
            (server.home / "fairway.cnf").touch()
            shutil.chown(server.home / "fairway.cnf", server.user)
            file.write_text(f"{options}!include {server.home}/fairway.cnf\n")
            values = {"host": site, "data": server.home, "address": server.address, "port": port, "server": shlex.join(server.process.command[:2]),
                      "client": shlex.join(self.login(site, "lab")), "start": "false"}
            self.hooks.settings += "".join(f"{name}[{site}]={shlex.quote(str(value))}\n" for name, value in values.items())
        # `app` has the privileges that let an account of MariaDB ignore read_only.
        self.sql("east", "CREATE TABLE shop.orders (id int PRIMARY KEY); CREATE USER app IDENTIFIED BY 'lab', replicator IDENTIFIED BY 'lab',"
                 f"blind IDENTIFIED BY 'lab'; GRANT ALL ON *.* TO app; GRANT REPLICATION SLAVE ON *.* TO replicator, blind; GRANT {MONITOR} ON *.* TO replicator")
        self.servers["west"].follow(self.servers["east"])
        clauses = "".join(f", {SOURCE}_SSL_{name} = '{path}'" for name, path in files.items())
        self.sql("west", f"STOP {REPLICA}; {CHANGE} {SOURCE}_SSL = 1{clauses}; START {REPLICA}")
        self.sql("east", "ALTER USER replicator REQUIRE SSL")
        self.replicates("east", "west")

    def start(self, site: str) -> None:
        self.servers[site].start(innodb_flush_log_at_trx_commit=2)  # survives the end of the process

    def login(self, site: str, user: str) -> list[str]:
        server = self.servers[site]
        return [str(self.client), "--no-defaults", "-h", server.address, "-P", str(server.port), "-u", user, "-plab"]

    def sql(self, site: str, text: str) -> list[str]:
        return self.servers[site].sql(text)

    def accepts_write(self, site: str) -> bool:
        self.rows += 1
        return subprocess.run([*self.login(site, "app"), "-e", f"INSERT INTO shop.orders VALUES ({self.rows})"], capture_output=True, timeout=30).returncode == 0

    def replicates(self, primary: str, replica: str) -> None:
        check(self.accepts_write(primary), f"{primary} accepts writes")
        wait_until(f"{replica} has the last row of {primary}",
                   lambda: self.servers[replica].try_sql(f"SELECT id FROM shop.orders WHERE id = {self.rows}").stdout, 20, every=0.3)

    def power_off(self, site: str) -> None:
        self.servers[site].process.kill()

    def run_script(self, site: str, *arguments: str, status: int = 0, more: str = "") -> str:
        settings, script, user = self.lab.directory / "boot.conf", self.lab.directory / f"{site}.boot-fence", self.servers[site].user
        settings.write_text(f"remote=(false)\n{self.hooks.settings}{more}\n")
        environment = {**os.environ, "FAIRWAY_MYSQL": str(settings)}
        script.write_bytes(subprocess.run([self.hooks.home / "boot-fence.sh", site], env=environment, stdout=subprocess.PIPE, check=True, timeout=30).stdout)
        become = ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"] if os.geteuid() == 0 else []
        result = subprocess.run([*become, "bash", script, *arguments], cwd="/", env={"PATH": os.environ["PATH"], "HOME": "/nonexistent"}, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60)
        equal(result.returncode, status, f"{result.stdout}\nexit status")
        return result.stdout

    def is_spared(self, site: str) -> None:
        """The other server has answered, and proves nothing."""
        output = self.run_script(site)
        check("has no proof" in output and "cannot" not in output, output)


@story("the check for preflight names a missing privilege, and tries a wrong password at most twice", stop=True)
def _(w: World) -> None:
    home = str(w.servers["east"].home)
    equal(w.run_script("east", "--check", "east", home), "", "the output")
    output = w.run_script("east", "--check", "east", home, status=1, more="replication_user=blind")
    check("cannot query west" in output and MONITOR in output, output)

    def aborted() -> int:
        return int(w.sql("west", "SHOW GLOBAL STATUS LIKE 'Aborted_connects'")[0].split()[1])

    before = aborted()
    check("Access denied" in (output := w.run_script("east", "--check", "east", home, status=1, more="replication_password=wrong")), output)
    check(0 < aborted() - before <= 2, f"{aborted() - before} logins have failed")
    check("FAIRWAY_WARNING=west has no boot fence" in (output := w.hooks.run("preflight", "east", "west")), output)


@story("a replica proves nothing, even if it is writable and has a transaction of its own", stop=True)
def _(w: World) -> None:
    w.power_off("east")
    w.is_spared("east")
    w.sql("west", "SET GLOBAL read_only = OFF; DROP DATABASE IF EXISTS nothing")
    w.is_spared("east")


@story("a replaced primary fences itself, also against privileged accounts, and rejoin continues", stop=True)
def _(w: World) -> None:
    w.hooks.run("promote", "east", "west")
    check("has replaced this database" in (output := w.run_script("east")), output)
    equal(w.run_script("east"), "", "the output for a fenced server")
    w.start("east")
    check(not w.accepts_write("east"), "east accepts a write")
    w.hooks.run("rejoin", "east", "west", says="FAIRWAY_LOST_COMMITS=0")
    w.replicates("west", "east")
    w.power_off("east")
    equal(w.run_script("east"), "", "the output for a replica")
    w.start("east")
    w.replicates("west", "east")


@story("after a second failover and new log files, an old primary that has booted writable does not fence the new one", stop=True)
def _(w: World) -> None:
    w.sql("east", f"STOP {REPLICA} IO_THREAD")
    for _ in range(2):
        w.sql("west", "FLUSH LOCAL BINARY LOGS")
        check(w.accepts_write("west"), "west accepts a write that east lacks")
    w.hooks.run("promote", "west", "east")
    check(w.accepts_write("east") and w.accepts_write("west"), "both are writable")
    for rotates in (False, True):
        if rotates:
            w.sql("east", "FLUSH LOCAL BINARY LOGS")
        w.power_off("east")
        w.is_spared("east")
        w.start("east")


@story("that old primary fences itself at its next boot, with the client certificate of its last channel, although the end of its log is torn", stop=True)
def _(w: World) -> None:
    w.sql("east", "ALTER USER replicator REQUIRE X509")
    check(w.accepts_write("west"), "west accepts a write")
    w.power_off("west")
    last = max(w.servers["west"].home.glob("binlog.0*"))
    with open(last, "ab") as log:
        log.write(last.read_bytes()[4:40])
    check("has replaced this database" in (output := w.run_script("west")), output)
    w.start("west")
    check(not w.accepts_write("west"), "west accepts a write")


@story("a new primary whose log begins after its promotion is not fenced by an old one that has its earlier transactions")
def _(w: World) -> None:
    w.sql("west", "SET GLOBAL read_only = OFF")
    w.sql("east", "FLUSH LOCAL BINARY LOGS")
    wait_until("only the last log is left", lambda: len(w.sql("east", "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY; SHOW BINARY LOGS")) == 1, 20, every=0.3)
    check(w.accepts_write("east"), "east accepts a write")
    w.power_off("east")
    w.is_spared("east")


tell(World)
