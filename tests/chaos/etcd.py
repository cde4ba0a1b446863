"""The etcd of a cluster, set up as docs/cluster-operations.md says."""

import contextlib
import pathlib

from lab import Failure
from lab.etcd import EtcdCluster

from . import processes
from .network import address
from .store import wait_for

CLUSTER_NAME = "chaos"
PASSWORD = "chaos"
TIMING = ("--heartbeat-interval=200", "--election-timeout=1000")  # many schedules share the machine


class Etcd:
    def __init__(self, members: list[str], auth: bool, machines: pathlib.Path, logs: pathlib.Path) -> None:
        self.cluster = EtcdCluster(machines, {member: address(member) for member in members}, options=[*TIMING, "--auto-compaction-retention=1h"])
        self.members, self.auth, self.logs = dict(zip(members, self.cluster.members)), auth, logs
        self.snapshot, self.password_file = machines / "etcd.snapshot", machines / "etcd.password"

    def settings(self) -> dict[str, object]:
        """The section cluster.etcd."""
        login = {"user": "fairway", "password_file": str(self.password_file)} if self.auth else {}
        return {"endpoints": [member.url for member in self.cluster.members], **login}

    def install(self) -> None:
        for member in self.members:
            self.start(member)
        # A token names the position in the log at which it was issued. A restored etcd is behind that only if the old one had been in use.
        for _ in range(101 if self.auth else 1):
            self.cluster.put("used")
        if self.auth:
            self.password_file.touch(0o600)
            self.password_file.write_text(PASSWORD + "\n")
            self.cluster.require_login(PASSWORD, fairway=f"/fairway/{CLUSTER_NAME}/")

    def start(self, member: str) -> None:
        processes.spawn(member, self.logs / f"{member}.log", *self.members[member].command(), user=None, GOMAXPROCS="1")

    def save(self) -> None:
        def saved() -> bool:
            with contextlib.suppress(Failure):
                self.cluster.members[0].etcdctl("snapshot", "save", self.snapshot)
            return self.snapshot.exists()
        wait_for("etcdctl saves a snapshot", saved)

    def restore(self, member: str) -> None:
        self.members[member].restore(self.snapshot)
