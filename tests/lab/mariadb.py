"""MariaDB: a server by itself, a replica of another, or a node of a Galera cluster.

All start from copies of one data directory that is made once in a lab, with two accounts: `lab` may do everything,
`fairway` what the manual of the mysql check grants. The functions before the class need no lab.
"""

import contextlib
import pathlib
import subprocess

from .world import Failure, Process, run, server_account, wait_until

ACCOUNTS = """
CREATE USER lab@'%' IDENTIFIED BY 'lab';
GRANT ALL ON *.* TO lab@'%' WITH GRANT OPTION;
CREATE USER fairway@'%' IDENTIFIED BY 'seen from afar';
GRANT SLAVE MONITOR ON *.* TO fairway@'%';
CREATE USER fairway_tls@'%' IDENTIFIED BY 'seen from afar' REQUIRE SSL;
GRANT SLAVE MONITOR ON *.* TO fairway_tls@'%';
CREATE USER fairway_blind@'%' IDENTIFIED BY 'seen from afar';
CREATE DATABASE shop;
CREATE TABLE shop.rows (id int PRIMARY KEY) ENGINE=InnoDB;
"""
PASSWORD = "seen from afar"
SERVER, USER = "/usr/sbin/mariadbd", server_account("mysql")
STORAGE = {
    "innodb_buffer_pool_size": "16M", "innodb_log_file_size": "8M", "key_buffer_size": "1M", "aria_pagecache_buffer_size": "2M",
    "innodb_flush_method": "fsync",  # O_DIRECT is not known to every temporary file system
    "innodb_use_native_aio": 0,
}
SETTINGS = {
    **STORAGE,
    "skip_name_resolve": 1,
    "socket": "mariadbd.sock",  # in the data directory: paths of sockets have to be short
    "pid_file": "mariadbd.pid",
    "plugin_maturity": "unknown",
    "innodb_flush_log_at_trx_commit": 0,  # processes are killed here, machines are not
    "performance_schema": 0,
    "log_bin": "binlog",
    "binlog_format": "ROW",
    "gtid_strict_mode": 1,
}
GALERA = "/usr/lib/galera/libgalera_smm.so"
# How soon a node that has fallen silent is left out; the defaults, 5 and 15 s, only take longer.
GALERA_TIMES = "evs.suspect_timeout=PT4S;evs.inactive_timeout=PT8S;pc.announce_timeout=PT1S"


def initialize(directory: pathlib.Path, schema: str) -> None:
    """Creates a data directory, and runs these statements in it."""
    file = directory.with_suffix(".sql")
    file.write_text("FLUSH PRIVILEGES;\n" + schema)
    run("mariadb-install-db", "--no-defaults", f"--datadir={directory}", f"--user={USER}", "--skip-test-db", "--auth-root-authentication-method=normal",
        f"--extra-file={file}", f"--tmpdir={directory}", *(f"--{key}={value}" for key, value in STORAGE.items()))


def options(directory: pathlib.Path, server_id: int, **settings: object) -> list[str]:
    """All settings of a server, as lines of an option file."""
    # A server that starts deletes the temporary tables in its tmpdir, including those of other servers.
    everything = {**SETTINGS, "datadir": directory, "tmpdir": directory, "server_id": server_id, **settings}
    return [f"{key.replace('_', '-')}={value}" for key, value in everything.items()]


def replicate_from(address: str, port: int, user: str = "lab", password: str = "lab") -> list[str]:
    """The statements that start replication."""
    return [f"CHANGE MASTER TO master_host='{address}', master_port={port}, master_user='{user}', master_password='{password}', "
            "master_use_gtid=slave_pos, master_connect_retry=1", "START SLAVE"]


def client(address: str, port: int | str) -> list[str]:
    """The command that runs its next argument as `lab`."""
    return ["/usr/bin/mariadb", "--no-defaults", "--protocol=tcp", "-h", address, "-P", str(port), "-u", "lab", "-plab", "--connect-timeout=3", "-NB", "-e"]


class MariaDB:
    defaults = "--no-defaults"  # or --defaults-file=FILE

    def __init__(self, lab, name, address, port, number):
        self.lab, self.name, self.address, self.port, self.number, self.process = lab, name, address, port, number, None
        self.home = lab.directory / name / "mariadb"
        self.user = USER

    # ---- being born

    def start(self, **settings):
        """With further settings, as on its command line."""
        if not self.home.exists():
            copy(template(self.lab), self.home)
        everything = options(self.home, self.number, **{"bind_address": self.address, "port": self.port, **settings})
        self.process = Process(self.lab, f"{self.name}-mariadb", [SERVER, self.defaults, *(f"--{option}" for option in everything)], user=self.user)
        wait_until(f"MariaDB of {self.name} answers\n{self.process.tail()}", self._answers, 60, every=0.1)
        return self

    def follow(self, primary, read_only=True):
        """Becomes a replica."""
        self.sql("; ".join([f"SET GLOBAL read_only = {int(read_only)}", *replicate_from(primary.address, primary.port)]))
        return self

    def start_galera(self, nodes, first=False):
        """As a node of the cluster of all these; the first one founds it."""
        peers = ",".join(f"{n.address}:{n.galera}" for n in nodes)
        more = {"wsrep_new_cluster": 1} if first else {}
        return self.start(
            wsrep_on="ON", wsrep_provider=GALERA, wsrep_cluster_name=self.lab.directory.name, wsrep_cluster_address=f"gcomm://{peers}",
            wsrep_node_address=self.address, wsrep_node_name=self.name, innodb_autoinc_lock_mode=2, default_storage_engine="InnoDB",
            wsrep_sst_method="rsync",
            wsrep_provider_options=f"gmcast.listen_addr=tcp://{self.address}:{self.galera};base_host={self.address};base_port={self.galera};"
                                   f"ist.recv_addr={self.address}:{self.ist};gcache.size=8M;{GALERA_TIMES}", **more)

    # ---- talking to it

    def sql(self, text):
        """Runs statements as `lab` and returns the output as lines."""
        result = self.try_sql(text)
        if result.returncode:
            raise Failure(f"{self.name}: {text}: {result.stderr.strip()}")
        return result.stdout.splitlines()

    def try_sql(self, text):
        return subprocess.run([*client(self.address, self.port), text], capture_output=True, text=True, timeout=30)

    def status(self, name):
        return self.sql(f"SHOW GLOBAL STATUS LIKE '{name}'")[0].partition("\t")[2]

    # ---- what happens to it

    def kill(self):
        self.process.kill()

    # ---- how

    def _answers(self):
        if not self.process.alive():
            raise Failure(f"MariaDB of {self.name} ended:\n{self.process.tail()}")
        return self.try_sql("SELECT 1").returncode == 0


def template(lab):
    """The data directory that all others are copies of."""
    home = lab.directory / "mariadb-template"
    if not home.exists():
        home.mkdir()
        initialize(home, ACCOUNTS)
    return home


def copy(source, target):
    """Of a server that does not run; the owner stays."""
    target.parent.mkdir(parents=True, exist_ok=True)
    run("cp", "-a", source, target)


def galera(lab, names, first_address, at=lambda node: contextlib.nullcontext()):
    """A cluster, all of it ready. Its nodes begin with one state, so that none has to be sent it. `at` is where a node runs."""
    nodes = []
    addresses = [lab.address(first_address + n) for n in range(len(names))]
    port = lab.free_port(*addresses)
    for number, (name, address) in enumerate(zip(names, addresses), 1):
        node = MariaDB(lab, name, address, port, number)
        node.galera, node.ist = lab.free_port(address), lab.free_port(address)
        nodes.append(node)
    founder = nodes[0]
    with at(founder):
        founder.start_galera(nodes, first=True)
    founder.process.stop(within=30)
    for node in nodes[1:]:
        copy(founder.home, node.home)
        (node.home / "gvwstate.dat").unlink(missing_ok=True)
    with at(founder):
        founder.start_galera(nodes, first=True)
    for node in nodes[1:]:
        with at(node):
            node.start_galera(nodes)
    wait_until("the cluster is whole and synced", lambda: all(n.status("wsrep_local_state") == "4" for n in nodes) and
               founder.status("wsrep_cluster_size") == str(len(nodes)), 30, every=0.2)
    return nodes
