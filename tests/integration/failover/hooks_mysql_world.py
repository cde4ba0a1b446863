"""Three servers for the hooks of packaging/runbooks/mysql. With the argument `mysql`: MySQL instead of MariaDB."""

from __future__ import annotations

import contextlib
import os
import shlex
import shutil
import signal
import subprocess
import sys
from typing import Callable, Iterator

from world import check, equal, wait_until
from lab.conda import installed
from lab.mariadb import MariaDB
from lab.mysql import MySQL
from lab.runbook import Runbook, Writer
from lab.world import Lab

ORACLE = sys.argv[1:] == ["mysql"]
REPLICA, SOURCE = ("REPLICA", "source") if ORACLE else ("SLAVE", "master")
SEMI, ACKNOWLEDGE = f"rpl_semi_sync_{SOURCE}_enabled", f"rpl_semi_sync_{REPLICA.lower()}_enabled"
SITES = ("east", "west", "north")
DEAD = "ssh: connect to host 10.1.0.7 port 22: Connection timed out"


class World:
    def __init__(self, lab: Lab, more_options: Callable[[str], str] = lambda site: "") -> None:
        self.lab = lab
        self.client = installed("mysql-client", "mysql") / "mysql" if ORACLE else "/usr/bin/mariadb"
        port = lab.free_port(*(lab.address(n) for n in (1, 2, 3)))
        self.servers = {site: (MySQL if ORACLE else MariaDB)(lab, site, lab.address(n), port, n) for n, site in enumerate(SITES, 1)}
        self.hooks = Runbook(lab, "mysql", self.servers["east"].user)
        self.hooks.settings = "replication_user=lab replication_password=lab replication_options="
        self.hooks.settings += "'GET_SOURCE_PUBLIC_KEY=1, SOURCE_CONNECT_RETRY=1'\n" if ORACLE else "MASTER_CONNECT_RETRY=1\n"
        plugins = "plugin_load_add=semisync_source.so;semisync_replica.so\nperformance_schema=OFF" if ORACLE else "log_slave_updates"
        for site, server in self.servers.items():
            file = lab.directory / f"{site}.cnf"
            options = f"[mysqld]\n{plugins}\nrpl_semi_sync_{SOURCE}_timeout=3600000\nrelay_log=relay\n{more_options(site)}"
            file.write_text(options)
            server.defaults = f"--defaults-file={file}"
            self.start(site)
            (server.home / "fairway.cnf").touch()
            shutil.chown(server.home / "fairway.cnf", server.home.stat().st_uid)
            file.write_text(f"{options}!include {server.home}/fairway.cnf\n")
            command = server.process.command
            values = {"host": site, "data": server.home, "address": server.address, "port": port, "server": shlex.join(command[:2]),
                      "client": shlex.join(self.login(site, "lab")), "start": f"{shlex.join(command)} >/dev/null 2>&1 &"}
            self.hooks.settings += "".join(f"{name}[{site}]={shlex.quote(str(value))}\n" for name, value in values.items())
        east = self.servers["east"]
        # `app` has the privileges that let an account ignore read_only; `indirect` gets them through a role.
        east.sql("CREATE TABLE shop.orders (id int PRIMARY KEY); CREATE USER app IDENTIFIED BY 'lab', indirect IDENTIFIED BY 'lab',"
                 "caller IDENTIFIED BY 'lab', plain IDENTIFIED BY 'lab'; GRANT ALL ON *.* TO app; CREATE ROLE boss; GRANT ALL ON *.* TO boss;"
                 f"GRANT boss TO indirect; SET DEFAULT ROLE boss {'TO' if ORACLE else 'FOR'} indirect; GRANT SELECT, INSERT ON shop.* TO plain;"
                 "CREATE PROCEDURE shop.put(n int) INSERT INTO shop.orders VALUES (n); GRANT EXECUTE ON shop.* TO caller")
        for site in SITES[1:]:
            self.servers[site].follow(east)
        self.settle("east", "west", "north")
        self.probes = 0

    def start(self, site: str) -> None:
        self.servers[site].start(innodb_flush_log_at_trx_commit=2)  # survives the end of the process

    def login(self, site: str, user: str) -> list[str]:
        server = self.servers[site]
        return [str(self.client), "--no-defaults", "-h", server.address, "-P", str(server.port), "-u", user, "-plab"]

    def sql(self, site: str, text: str) -> list[str]:
        return self.servers[site].sql(text)

    def writer(self, site: str, user: str = "app") -> Writer:
        return Writer([*self.login(site, user), "-NB", "--unbuffered", "--skip-reconnect"], "shop.orders")

    @contextlib.contextmanager
    def session(self, site: str, user: str, statements: str) -> Iterator[str]:
        """Keeps a session open after statements that print nothing. Yields its id."""
        with subprocess.Popen([*self.login(site, user), "-NB", "--unbuffered"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:
            assert client.stdin and client.stdout
            print(f"{statements}; SELECT CONNECTION_ID();", file=client.stdin, flush=True)
            number = client.stdout.readline().strip()
            check(number.isdigit(), f"{site} runs {statements}")
            yield number

    def accepts_write(self, site: str, user: str = "app") -> bool:
        self.probes -= 1
        statement = f"CALL shop.put({self.probes})" if user == "caller" else f"INSERT INTO shop.orders VALUES ({self.probes})"
        return subprocess.run([*self.login(site, user), "-e", statement], capture_output=True, timeout=30).returncode == 0

    def rows(self, site: str) -> set[int]:
        return set(map(int, self.servers[site].try_sql("SELECT id FROM shop.orders").stdout.split()))

    def settle(self, primary: str, *replicas: str) -> None:
        row = -1000000 - len(self.rows(primary))
        self.sql(primary, f"INSERT INTO shop.orders VALUES ({row})")
        for site in replicas:
            wait_until(f"{site} has the rows of {primary}", lambda: self.rows(site) == self.rows(primary), 20, every=0.3)

    def has(self, site: str, writer: Writer) -> None:
        equal(writer.acknowledged - self.rows(site), set(), f"acknowledged writes that {site} lacks")

    def pid(self, site: str) -> int:
        return int(next(self.servers[site].home.glob("*.pid")).read_text())

    def signal(self, site: str, number: int) -> None:
        os.kill(self.pid(site), number)

    def crash(self, site: str) -> None:
        self.signal(site, signal.SIGKILL)
        self.await_end(site)

    def await_end(self, site: str) -> None:
        """Reaps the killed server, as its service manager would. MySQL does not start while its old process id exists."""
        pid = self.pid(site)
        wait_until(f"{site} has ended", lambda: os.waitpid(pid, os.WNOHANG)[0], 10, every=0.1)

    def stored(self, site: str) -> str:
        return (self.servers[site].home / "fairway.cnf").read_text()
