"""The etcd of a cluster, set up as docs/cluster.md says."""

import base64
import contextlib
import http.client
import json
import pathlib
import shutil
from collections.abc import Mapping

from lab import Failure
from lab.world import run

from . import processes
from .network import address
from .store import wait_for

CLUSTER_NAME = "chaos"
PASSWORD = "chaos"


class Etcd:
    def __init__(self, members: list[str], auth: bool, machines: pathlib.Path, logs: pathlib.Path) -> None:
        self.members, self.auth, self.machines, self.logs = members, auth, machines, logs
        self.snapshot, self.password_file = machines / "etcd.snapshot", machines / "etcd.password"

    def settings(self) -> dict[str, object]:
        """The section cluster.etcd."""
        login = {"user": "fairway", "password_file": str(self.password_file)} if self.auth else {}
        return {"endpoints": [self._url(member) for member in self.members], **login}

    def install(self) -> None:
        for member in self.members:
            self.start(member)
        wait_for("etcd accepts writes", lambda: self._post(("kv/put", {"key": _encoded("used")})))
        if not self.auth:
            return
        self.password_file.touch(0o600)
        self.password_file.write_text(PASSWORD + "\n")
        # A token names the position in the log at which it was issued. A restored etcd is behind that only if the old one had been in use.
        wait_for("etcd has been in use", lambda: self._post(*[("kv/put", {"key": _encoded("used")})] * 100))
        own = {"permType": "READWRITE", "key": _encoded(f"/fairway/{CLUSTER_NAME}/"), "range_end": _encoded(f"/fairway/{CLUSTER_NAME}0")}
        accounts: list[tuple[str, dict[str, object]]] = []
        for name in ("root", "fairway"):
            accounts += [("auth/role/add", {"name": name}), ("auth/user/add", {"name": name, "password": PASSWORD}), ("auth/user/grant", {"user": name, "role": name})]
        accounts += [("auth/role/grant", {"name": "fairway", "perm": own}), ("auth/enable", {})]
        for request in accounts:
            wait_for(f"etcd accepts {request[0]}", lambda: self._post(request))

    def start(self, member: str) -> None:
        processes.spawn(member, self.logs / f"{member}.log", "etcd", *self._identity(member), "--listen-peer-urls", self._url(member, 2380),
                        "--listen-client-urls", self._url(member), "--advertise-client-urls", self._url(member), "--auto-compaction-retention=1h",
                        "--heartbeat-interval=200", "--election-timeout=1000", "--bcrypt-cost=4", user=None, GOMAXPROCS="1")

    def save(self) -> None:
        def saved() -> bool:
            with contextlib.suppress(Failure):
                run("etcdctl", "--endpoints", self._url(self.members[0]), *(["--user", f"root:{PASSWORD}"] if self.auth else []), "snapshot", "save", self.snapshot)
            return self.snapshot.exists()
        wait_for("etcdctl saves a snapshot", saved)

    def restore(self, member: str) -> None:
        shutil.rmtree(self.machines / member, ignore_errors=True)
        run("etcdctl", "snapshot", "restore", self.snapshot, *self._identity(member))

    def _identity(self, member: str) -> list[object]:
        return ["--name", member, "--data-dir", self.machines / member, "--initial-advertise-peer-urls", self._url(member, 2380),
                "--initial-cluster", ",".join(f"{each}={self._url(each, 2380)}" for each in self.members)]

    @staticmethod
    def _url(member: str, port: int = 2379) -> str:
        return f"http://{address(member)}:{port}"

    def _post(self, *requests: tuple[str, Mapping[str, object]]) -> bool:
        """A request that timed out may have taken effect, so an account that exists counts as created."""
        with contextlib.closing(http.client.HTTPConnection(address(self.members[0]), 2379, timeout=20)) as connection:
            try:
                for path, body in requests:
                    connection.request("POST", f"/v3/{path}", json.dumps(body).encode())
                    response = connection.getresponse()
                    if b"already exists" not in response.read() and response.status != 200:
                        return False
            except (OSError, http.client.HTTPException):
                return False
        return True


def _encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()
