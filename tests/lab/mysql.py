"""MySQL as Oracle builds it: a server by itself, a replica, or a member of a group (Group Replication).

All start from copies of one data directory that is made once in a lab, with two accounts: `lab` may do everything,
`fairway` what the manual of the mysql check grants.
"""

from __future__ import annotations

import os
import pwd
import subprocess

from .conda import installed
from .world import Failure, Process, wait_until

ACCOUNTS = """
CREATE USER lab@'%' IDENTIFIED BY 'lab';
GRANT ALL ON *.* TO lab@'%' WITH GRANT OPTION;
CREATE USER fairway@'%' IDENTIFIED BY 'seen from afar';
GRANT REPLICATION CLIENT ON *.* TO fairway@'%';
GRANT SELECT ON performance_schema.replication_group_members TO fairway@'%';
CREATE DATABASE shop;
CREATE TABLE shop.rows_of_it (id int PRIMARY KEY);
"""
PASSWORD = "seen from afar"
SETTINGS = {"mysqlx": "OFF", "socket": "mysqld.sock", "pid-file": "mysqld.pid", "innodb-flush-log-at-trx-commit": 0,
            "innodb-buffer-pool-size": "32M", "innodb-redo-log-capacity": "16M", "gtid-mode": "ON", "enforce-gtid-consistency": "ON",
            "skip-name-resolve": "ON", "sync-binlog": 0}


class MySQL:
    defaults = "--no-defaults"  # or --defaults-file=FILE

    def __init__(self, lab, name, address, port, number):
        self.lab, self.name, self.address, self.port, self.number, self.process = lab, name, address, port, number, None
        self.home = lab.directory / name
        self.user = "mysql" if os.geteuid() == 0 else pwd.getpwuid(os.geteuid()).pw_name

    def start(self, **settings):
        """With further settings, as on its command line."""
        if not self.home.exists():
            subprocess.run(["cp", "-a", template(self.lab, self.user), self.home], check=True)
        everything = {**SETTINGS, "bind-address": self.address, "port": self.port, "server-id": self.number, "report-host": self.address,
                      "datadir": self.home, **settings}
        self.process = Process(self.lab, f"{self.name}-mysqld", [
            installed("mysql-server", "mysqld") / "mysqld", self.defaults,
            *(f"--{key.replace('_', '-')}={value}" for key, value in everything.items())], user=self.user)
        wait_until(f"MySQL of {self.name} answers\n{self.process.tail()}", self._answers, 60, every=0.1)
        return self

    def follow(self, primary):
        """Becomes a read-only replica."""
        self.sql(f"SET GLOBAL super_read_only = ON; CHANGE REPLICATION SOURCE TO source_host='{primary.address}', source_port={primary.port}, "
                 "source_user='lab', source_password='lab', source_auto_position=1, source_connect_retry=1, get_source_public_key=1; "
                 "START REPLICA")
        return self

    def join(self, founds=False):
        """Its group, which the first member founds."""
        found = "SET GLOBAL group_replication_bootstrap_group = ON; " if founds else ""
        self.sql(f"{found}START GROUP_REPLICATION USER='lab', PASSWORD='lab'; SET GLOBAL group_replication_bootstrap_group = OFF")
        return self

    def sql(self, text):
        """Runs statements as `lab` and returns the output as lines."""
        result = self.try_sql(text)
        if result.returncode:
            raise Failure(f"{self.name}: {text}: {result.stderr.strip()}")
        return result.stdout.splitlines()

    def try_sql(self, text):
        return subprocess.run([installed("mysql-client", "mysql") / "mysql", "--no-defaults", "-h", self.address, "-P", str(self.port), "-ulab",
                               "-plab", "--connect-timeout=3", "-NB", "-e", text], capture_output=True, text=True, timeout=60)

    def _answers(self):
        if not self.process.alive():
            raise Failure(f"MySQL of {self.name} ended:\n{self.process.tail()}")
        return self.try_sql("SELECT 1").returncode == 0


def template(lab, user):
    """The data directory that all others are copies of; each server gives itself an identity when it starts."""
    home = lab.directory / "mysql-template"
    if home.exists():
        return home
    home.mkdir()
    if os.geteuid() == 0:
        os.chown(home, pwd.getpwnam(user).pw_uid, -1)
    accounts = lab.directory / "mysql-accounts.sql"
    accounts.write_text(ACCOUNTS.strip())
    settings = [f"--{key}={value}" for key, value in SETTINGS.items() if key.startswith("innodb")]
    result = subprocess.run([installed("mysql-server", "mysqld") / "mysqld", "--no-defaults", "--initialize-insecure", f"--datadir={home}",
                             f"--init-file={accounts}", *settings, f"--user={user}"], capture_output=True, text=True, timeout=180, cwd=lab.directory)
    if result.returncode:
        raise Failure(f"mysqld --initialize: {result.stderr[-2000:]}")
    (home / "auto.cnf").unlink(missing_ok=True)
    return home


def group(lab, names, first_address):
    """A group of these, all online; the first is its primary."""
    addresses = [lab.address(first_address + n) for n in range(len(names))]
    port = lab.free_port(*addresses)
    peers = [f"127.0.0.1:{lab.free_port('127.0.0.1')}" for _ in names]  # the group speaks at addresses that an interface lists
    members = [MySQL(lab, name, address, port, number) for number, (name, address) in enumerate(zip(names, addresses), 1)]
    for member, inner in zip(members, peers):
        member.start(plugin_load_add="group_replication.so", group_replication_group_name="5ca1ab1e-0000-4000-8000-000000000001",
                     group_replication_start_on_boot="OFF", group_replication_local_address=inner,
                     group_replication_group_seeds=",".join(peers),
                     group_replication_ip_allowlist="127.0.0.0/8", group_replication_recovery_get_public_key="ON",
                     group_replication_member_expel_timeout=0)
        member.join(founds=member is members[0])
    wait_until("all members are online", lambda: members[0].sql(
        "SELECT COUNT(*) FROM performance_schema.replication_group_members WHERE MEMBER_STATE = 'ONLINE'") == [str(len(members))], 60, every=0.2)
    return members
