"""Patroni over etcd: each member with its PostgreSQL, of one cluster or of a standby cluster that copies another."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import threading
import urllib.error
import urllib.request
from collections.abc import Mapping

from .etcd import EtcdCluster
from .postgres import BIN, COMMON, USER, PostgresServer
from .world import Process, wait_until

# A primary that is being stopped waits until its standby has confirmed all, for 60 s by default.
PARAMETERS = {"wal_sender_timeout": "5s", "wal_receiver_status_interval": "1s"}
HBA = ["host all all {0} trust", "host replication all {0} trust"]


def cluster_settings(upstream: PostgresServer | None) -> dict[str, object]:
    """The dynamic configuration of a cluster, which is a standby cluster if it has an upstream."""
    return {"ttl": 20, "loop_wait": 1, "retry_timeout": 3,  # the least that Patroni allows
            "postgresql": {"use_pg_rewind": True, "parameters": {"wal_keep_size": "128MB"}},
            **({"standby_cluster": {"host": upstream.address, "port": upstream.port}} if upstream else {})}


class PatroniServer:
    """The files and the command of one member, whoever starts it."""

    def __init__(self, name: str, home: pathlib.Path, address: str, api_port: int, port: int) -> None:
        self.name, self.home, self.address, self.api_address = name, home, address, f"{address}:{api_port}"
        self.database = PostgresServer(home / "data", address, port)
        self.command, self.environment = ["/usr/bin/patroni", str(home / "patroni.yml")], {"HOME": str(home)}

    def configure(self, scope: str, etcd: EtcdCluster, hba: list[str], parameters: Mapping[str, object], *, upstream: PostgresServer | None = None,
                  api_login: str = "", tags: Mapping[str, object] | None = None, **postgresql: object) -> None:
        """`postgresql`: further keys of that section."""
        self.home.mkdir(exist_ok=True)
        shutil.chown(self.home, USER)
        listen = f"{self.address}:{self.database.port}"
        accounts = {"superuser": "postgres", "replication": "replicator", "rewind": "rewinder"}
        (self.home / "patroni.yml").write_text(json.dumps({  # JSON is YAML
            "scope": scope, "name": self.name, "tags": tags or {}, "watchdog": {"mode": "off"},
            "bootstrap": {"dcs": cluster_settings(upstream), "initdb": [{"encoding": "UTF8"}, {"locale": "C"}, "no-sync"]},
            "restapi": {"listen": self.api_address, "connect_address": self.api_address, **({"auth": api_login} if api_login else {})},
            "etcd3": {"hosts": [f"{member.address}:{member.port}" for member in etcd.members]},
            "postgresql": {"listen": listen, "connect_address": listen, "data_dir": str(self.database.home), "pgpass": str(self.home / "pgpass"), "bin_dir": BIN,
                           "pg_hba": hba, "parameters": {**COMMON, **parameters},
                           "authentication": {role: {"username": name, "password": "lab"} for role, name in accounts.items()}, **postgresql}}))


class PatroniMember(PatroniServer):
    """A member that is a process of a lab."""

    def __init__(self, cluster, number):
        name = f"{cluster.scope}{number}"
        super().__init__(name, cluster.lab.directory / name, cluster.lab.address(cluster.first + number), cluster.api, cluster.postgres)
        self.cluster, self.lab, self.process = cluster, cluster.lab, None

    def start(self, **tags):
        c = self.cluster
        self.database.port = c.postgres  # a test may have given the cluster the port of another
        self.configure(c.scope, c.etcd, [line.format(self.lab.network) for line in HBA], PARAMETERS, upstream=c.copies and c.copies.database,
                       api_login=c.api_login, tags=tags)
        self.process = Process(self.lab, self.name, self.command, user=USER, env=self.environment)
        return self

    def get(self, path):
        """The status code of its REST API and what it says; (0, {}) without an answer."""
        try:
            with urllib.request.urlopen(f"http://{self.api_address}{path}", timeout=5) as reply:
                return reply.status, json.loads(reply.read())
        except urllib.error.HTTPError as problem:
            return problem.code, json.loads(problem.read() or b"{}")
        except OSError:
            return 0, {}

    def postmaster(self):
        """The pid of its PostgreSQL, which is no child of Patroni's, or None."""
        return self.database.postmaster()

    def end_postmaster(self):
        """At once; it removes its shared memory itself."""
        pid = self.postmaster()
        if pid:
            os.kill(pid, signal.SIGQUIT)
            wait_until(f"PostgreSQL of {self.name} has ended", lambda: self.postmaster() != pid, 10)

    def kill(self):
        """Patroni and its PostgreSQL, as when the power goes."""
        self.process.kill()
        self.end_postmaster()

    def restart(self):
        """As `patronictl restart` asks for it; returns once PostgreSQL is back."""
        request = urllib.request.Request(f"http://{self.api_address}/restart", data=b"{}",
                                         headers={"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=120) as reply:
            return reply.status

    def leads(self):
        return self.get("/leader")[0] == 200

    def streams(self):
        status, said = self.get("/health")
        return status == 200 and said.get("xlog", {}).get("received_location")


class Patroni:
    """`copies`: the member of another cluster that this one follows, as a standby cluster. It uses addresses from `first` + 1."""

    bin = BIN
    api_login = ""  # USER:PASSWORD that the REST API requires for changes

    def __init__(self, lab, etcd, scope, size, first, copies=None):
        self.lab, self.etcd, self.scope, self.first, self.copies = lab, etcd, scope, first, copies
        addresses = [lab.address(first + number) for number in range(1, size + 1)]
        self.api, self.postgres = lab.free_port(*addresses), lab.free_port(*addresses)
        self.members = [PatroniMember(self, number) for number in range(1, size + 1)]
        self.ended = threading.Event()
        self.other_zombies: set[int] = set()  # hooks leave hundreds, which are too costly to read again
        threading.Thread(target=self.reap, daemon=True).start()
        lab.at_close.append(lambda: [member.end_postmaster() for member in self.members])
        lab.at_close.append(self.ended.set)

    def reap(self):
        """Each PostgreSQL is a child of ours, since Patroni detaches it, and Patroni waits until its parent has reaped it."""
        postmasters = set()
        while not self.ended.wait(0.2):
            postmasters |= {member.postmaster() for member in self.members} - {None}
            postmasters |= self.failed_starts()
            for pid in list(postmasters):
                try:
                    if os.waitpid(pid, os.WNOHANG)[0]:
                        postmasters.discard(pid)
                except ChildProcessError:
                    pass  # Patroni has not detached it yet

    def failed_starts(self) -> set[int]:
        """Postmasters among our children that ended before they wrote a pid file."""
        found = set()
        with open(f"/proc/self/task/{os.getpid()}/children") as children:
            pids = set(map(int, children.read().split()))
            self.other_zombies &= pids
            for pid in pids - self.other_zombies - {process.pid for process in self.lab.processes}:
                with contextlib.suppress(OSError), open(f"/proc/{pid}/stat") as stat:
                    if "(postgres) Z" in (text := stat.read()):
                        found.add(pid)
                    elif ") Z " in text:
                        self.other_zombies.add(pid)
        return found

    def start(self):
        self.members[0].start()
        wait_until(f"{self.members[0].name} leads", lambda: self.members[0].leads(), 60)
        for member in self.members[1:]:
            member.start()
        return self

    def wait_standbys(self):
        for member in self.members:
            if not member.leads():
                wait_until(f"{member.name} streams\n{member.process.tail()}", member.streams, 60)
        return self

    def switchover(self, to):
        """An orderly one, as `patronictl switchover` asks for it."""
        leader = next(m for m in self.members if m.leads())
        question = json.dumps({"leader": leader.name, "candidate": to.name}).encode()
        request = urllib.request.Request(f"http://{leader.api_address}/switchover", data=question, headers={"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=60) as reply:
            return reply.read().decode()
