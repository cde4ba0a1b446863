"""etcd clusters: stopped, frozen, restored from a snapshot, filled until they raise an alarm."""

import base64
import http.client
import json
import pathlib
import shutil
import ssl
import urllib.error
import urllib.request
from collections.abc import Iterable, Mapping
from typing import Any

from .world import Process, run, wait_until


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def key_range(prefix: str) -> dict[str, str]:
    return {"key": encoded(prefix), "range_end": encoded(prefix[:-1] + chr(ord(prefix[-1]) + 1))}


def post(url: str, question: Mapping[str, object], timeout: float = 5, tls: ssl.SSLContext | None = None) -> dict[str, Any]:
    """The response of the JSON gateway: it has "header" after a success and "error" after a refusal, and is empty if none came."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), *([urllib.request.HTTPSHandler(context=tls)] if tls else []))
    try:
        with opener.open(url, json.dumps(question).encode(), timeout) as reply:
            return json.loads(reply.read())
    except urllib.error.HTTPError as problem:
        return json.loads(problem.read())
    except (OSError, http.client.HTTPException):
        return {}


class EtcdMember:
    def __init__(self, cluster, name, address):
        self.cluster, self.name, self.address, self.port = cluster, name, address, cluster.port
        self.home, self.peer_url = cluster.directory / name, f"http://{address}:{cluster.peer_port}"
        self.process = None

    @property
    def url(self) -> str:
        return f"{'https' if self.cluster.tls else 'http'}://{self.address}:{self.port}"

    def command(self) -> list[object]:
        return ["/usr/bin/etcd", *self._identity(), "--listen-peer-urls", self.peer_url, "--listen-client-urls", self.url, "--advertise-client-urls", self.url,
                "--heartbeat-interval", "50", "--election-timeout", "500",  # half of the defaults
                "--bcrypt-cost", "4", *self.cluster.options]

    def start(self):
        """As a process of its cluster's lab."""
        self.process = Process(self.cluster.lab, self.name, self.command())
        return self

    def etcdctl(self, *words: object) -> str:
        return run("etcdctl", "--endpoints", self.url, "--dial-timeout", "20s", "--command-timeout", "20s", *self.cluster.etcdctl_options, *words)

    def restore(self, snapshot: pathlib.Path) -> None:
        """Replaces the data of a member that does not run."""
        shutil.rmtree(self.home, ignore_errors=True)
        self.etcdctl("snapshot", "restore", snapshot, *self._identity())

    def _identity(self) -> list[object]:
        return ["--name", self.name, "--data-dir", self.home, "--initial-advertise-peer-urls", self.peer_url,
                "--initial-cluster", ",".join(f"{member.name}={member.peer_url}" for member in self.cluster.members)]

    def post(self, path, **question):
        return post(self.url + path, question, tls=self.cluster.tls)

    def status(self):
        return self.post("/v3/maintenance/status")

    def metric(self, name: str) -> float:
        with urllib.request.urlopen(f"{self.url}/metrics", timeout=5) as reply:
            return next(float(line.split()[1]) for line in reply.read().decode().splitlines() if line.startswith(name + " "))

    def leads(self):
        status = self.status()
        return bool(status.get("leader")) and status["leader"] == status["header"]["member_id"]

    def put(self, key, value):
        return self.post("/v3/kv/put", key=encoded(key), value=encoded(value))

    def under(self, prefix):
        """What is stored below a prefix, as text by key."""
        def text(octets):
            return base64.b64decode(octets).decode()
        found = self.post("/v3/kv/range", **key_range(prefix))
        return {text(kv["key"]): text(kv["value"]) for kv in found.get("kvs", [])}


class EtcdCluster:
    """The members' files and commands, whoever starts them. `options` are further words of each command."""

    tls: ssl.SSLContext | None = None  # a client's, if the options enable TLS

    def __init__(self, directory: pathlib.Path, addresses: Mapping[str, str], port: int = 2379, peer_port: int = 2380, options: Iterable[object] = ()) -> None:
        self.directory, self.port, self.peer_port, self.options = directory, port, peer_port, list(options)
        self.members = [EtcdMember(self, name, address) for name, address in addresses.items()]
        self.etcdctl_options: list[object] = []

    def put(self, key: str, value: str = "") -> None:
        self._insist("kv/put", key=encoded(key), value=encoded(value))

    def require_login(self, password: str, **prefixes: str) -> None:
        """Enables authentication for root, and for these users, who may read and write below their prefix."""
        for name in ("root", *prefixes):
            self._insist("auth/role/add", name=name)
            self._insist("auth/user/add", name=name, password=password)
            self._insist("auth/user/grant", user=name, role=name)
        for name, prefix in prefixes.items():
            self._insist("auth/role/grant", name=name, perm={"permType": "READWRITE", **key_range(prefix)})
        self._insist("auth/enable")
        self.etcdctl_options += ["--user", f"root:{password}"]

    def _insist(self, path: str, **question: object) -> None:
        """A request that timed out may have taken effect, so an account that exists counts as created."""
        def accepted() -> bool:
            response = self.members[0].post(f"/v3/{path}", **question)
            return "header" in response or "already exists" in response.get("error", "")
        wait_until(f"etcd accepts {path}", accepted, 40, every=0.25)


class Etcd(EtcdCluster):
    """A cluster of a lab's processes, at addresses from `first` + 1."""

    def __init__(self, lab, size=3, first=20, options=()):
        addresses = {f"etcd{host}": lab.address(host) for host in range(first + 1, first + size + 1)}
        super().__init__(lab.directory, addresses, lab.free_port(*addresses.values()), lab.free_port(*addresses.values()), options)
        self.lab = lab

    def start(self):
        for member in self.members:
            member.start()
        wait_until("etcd has a leader", self.leader, 30)
        return self

    def leader(self):
        return next((m for m in self.members if m.process.alive() and not m.process.frozen and m.leads()), None)

    def fill(self):
        """Writes until the quota is reached and the alarm NOSPACE is raised."""
        wait_until("etcd is full", lambda: self.leader() and "space exceeded" in self.leader().put("filler", "x" * 4000).get("error", ""), 20,
                   every=0)
