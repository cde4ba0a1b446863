#!/usr/bin/env python3
"""test-fence.sh with the product in the argument: patroni, mysql or postgresql-backup."""

from __future__ import annotations

import json
import shlex
import shutil
import sys
import urllib.request

from fence_test_world import Bench, service
from world import ROOT, Lab, story, tell, wait_until

from lab.etcd import Etcd
from lab.mariadb import PASSWORD, MariaDB, client
from lab.patroni import Patroni
from lab.postgres import BIN, USER, PostgresServer, initialize
from lab.runbook import Runbook
from lab.world import run

WORKS, SYNCHRONOUS = "Every fence agent of west works", "Commits in east wait"


def entries(site: str, **values: object) -> str:
    return "".join(f"{name}[{site}]={shlex.quote(str(value))}\n" for name, value in values.items())


def patroni(lab: Lab) -> None:
    """each member of Patroni needs agents of its own, with or without a shell, and a synchronous one is refused"""
    etcd = Etcd(lab, size=1).start()
    east = Patroni(lab, etcd, "east", 1, 30).start()
    west = Patroni(lab, etcd, "west", 2, 40, copies=east.members[0])
    west.postgres = east.postgres
    west.start().wait_standbys()
    hooks = Runbook(lab, "patroni", "postgres")
    hooks.settings = f"bin={BIN} stream_port={east.postgres}\n"
    for cluster in (east, west):
        hooks.settings += entries(cluster.scope, api=" ".join(f"http://{m.api_address}" for m in cluster.members),
                                  stream_host=cluster.members[0].address, host=" ".join(m.name for m in cluster.members))
        hooks.settings += "".join(entries(m.name, data=m.database.home, conninfo=m.database.conninfo()) for m in cluster.members)
    bench = Bench(lab, hooks, {m.name: (m.kill, m.start) for m in west.members})
    bench.start_daemon("  db: {type: patroni, max_lag: 10s}", service("shop", {c.scope: [m.api_address for m in c.members] for c in (east, west)}))
    first = bench.agent("west a", "west2")
    bench.run(first + bench.agent("west b", "west1") + "host=()", 0, WORKS, "west2", "west1")
    bench.run(first + bench.agent("west b", "west2", "device=2"), 1, "controls the wrong machine", "west2", "west2")
    change = json.dumps({"postgresql": {"parameters": {"synchronous_standby_names": "*"}}}).encode()
    urllib.request.urlopen(urllib.request.Request(f"http://{east.members[0].api_address}/config", change, method="PATCH")).close()
    wait_until("west is synchronous", lambda: "'sync'" in str(east.members[0].get("/patroni")), 20, every=0.5)
    bench.run(first, 1, SYNCHRONOUS)


def mysql(lab: Lab) -> None:
    """a replica of MariaDB is tested unless it is semi-synchronous"""
    port = lab.free_port(lab.address(1), lab.address(2))
    east, west = servers = [MariaDB(lab, site, lab.address(n), port, n) for n, site in enumerate(("east", "west"), 1)]
    hooks = Runbook(lab, "mysql", east.user)
    hooks.settings = "replication_user=lab replication_password=lab\n"
    for server in servers:
        file, included = lab.directory / f"{server.name}.cnf", server.home / "fairway.cnf"
        file.write_text(f"[mysqld]\nlog_slave_updates\nread_only={int(server is west)}\n")
        server.defaults = f"--defaults-file={file}"
        server.start()
        run("touch", included, user=server.user)
        file.write_text(f"{file.read_text()}!include {included}\n")
        hooks.settings += entries(server.name, host=server.name, data=server.home, address=server.address, port=port, start="true",
                                  server=shlex.join(server.process.command[:2]), client=shlex.join(client(server.address, port)[:-2]))
    west.follow(east)
    east.sql("INSERT INTO shop.rows VALUES (1)")
    (lab.directory / "password").write_text(PASSWORD)
    bench = Bench(lab, hooks, {"west": (west.kill, west.start)})
    bench.start_daemon(f"  db: {{type: mysql, port: {port}, user: fairway, password_file: {lab.directory}/password, max_lag: 10s}}",
                       service("shop", {server.name: [server.address] for server in servers}))
    agent = bench.agent("west db2", "west")
    bench.run(agent, 0, WORKS, "west")
    east.sql("SET GLOBAL rpl_semi_sync_master_enabled = ON")
    west.sql("SET GLOBAL rpl_semi_sync_slave_enabled = ON; STOP SLAVE; START SLAVE")
    wait_until("west acknowledges", lambda: east.status("Rpl_semi_sync_master_clients") == "1", 20, every=0.5)
    bench.run(agent, 1, SYNCHRONOUS)


def backup(lab: Lab) -> None:
    """a cold standby is tested, although no database runs there"""
    home, port = lab.directory / "home", lab.free_port(lab.address(1), lab.address(2))
    home.mkdir()
    shutil.chown(home, USER)
    east = PostgresServer(home / "east", lab.address(1), port)
    initialize(east.home, "SELECT 1\n", "-U", "postgres")
    east.configure("local all all trust\nhost all,replication all 127.0.0.0/8 trust\n",
                   {"listen_addresses": east.address, "port": port, "unix_socket_directories": home, "wal_level": "replica"})
    take_backup = shutil.copy(ROOT / "packaging/deployments/backups/files/servers/usr/local/sbin/take-backup", lab.directory)
    run("sh", "-ec", f"cd {home}; PATH={BIN}:$PATH; mkdir east-backups west-backups; echo primary >east.state; pg_ctl -D {east.home} -l log start;"
                     f"{take_backup} {home}/west-backups '{east.conninfo()}'", user=USER)
    hooks = Runbook(lab, "postgresql-backup", USER)
    commands = dict.fromkeys(("backup_command", "start_command", "stop_command", "start_application", "stop_application"), "true")
    hooks.settings = f"bin={BIN}\n" + "".join(entries(s, host=s, data=home / s, backups=home / f"{s}-backups", **commands) for s in ("east", "west"))
    bench = Bench(lab, hooks, {})
    bench.start_daemon(f"  db: {{type: postgres, port: {port}, user: postgres, dbname: postgres}}\n  backup: {{type: exec, interval: 8s, timeout: 8s, "
                       f"max_lag: 1h, command: [{hooks.home}/check.sh, --unless-port, '{port}', {bench.settings}]}}",
                       service("shop", {"east": [east.address], "west": [lab.address(2)]},
                               "standby: backup, hooks: {promote: {exec: [/bin/false]}}", "{all: [db, backup]}"))
    bench.run(bench.agent("west db2", "west"), 0, WORKS, "west")
    run(f"{BIN}/pg_ctl", "-D", east.home, "stop", user=USER)


scenario = {"patroni": patroni, "mysql": mysql, "postgresql-backup": backup}[sys.argv[1]]
story(scenario.__doc__)(scenario)
tell()
