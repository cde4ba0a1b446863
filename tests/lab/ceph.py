"""A Ceph cluster of one monitor, one manager, one OSD and one rbd-mirror daemon on a loopback address, with the pool `rbd`."""

from __future__ import annotations

import json
import shutil
import uuid
from typing import Any

from .world import Lab, Process, Skip, run

SETTINGS = """[global]
fsid = {fsid}
mon host = v2:{address}:{port}
public addr = {address}
ms bind msgr1 = false
auth cluster required = none
auth service required = none
auth client required = none
keyring = /dev/null
run dir = {home}
crash dir = {home}
admin socket =
log file =
mon cluster log file = /dev/null
mon data = {home}/mon
mon data avail crit = 1
mgr data = {home}
mgr module path = {home}/no-modules
osd data = {home}/osd
osd objectstore = memstore
osd pool default size = 1
osd crush chooseleaf type = 0
osd class update on start = false
osd crush update on start = false
memstore device bytes = 4G
paxos propose interval = 0.1
rbd mirror image state check interval = 2
rbd mirror pool replayers refresh interval = 2
"""


class Ceph:
    def __init__(self, lab: Lab, name: str, address: str) -> None:
        if not all(map(shutil.which, ("ceph-mon", "ceph-mgr", "ceph-osd", "rbd-mirror"))):
            raise Skip("needs ceph-mon, ceph-mgr, ceph-osd and rbd-mirror")
        self.lab, self.name, self.home = lab, name, lab.directory / f"ceph-{name}"
        self.settings, fsid, port = self.home / "ceph.conf", uuid.uuid4(), lab.free_port(address)
        self.monitor = f"v2:{address}:{port}"
        (self.home / "osd").mkdir(parents=True)
        (self.home / "no-modules").mkdir()
        self.settings.write_text(SETTINGS.format(fsid=fsid, address=address, port=port, home=self.home))
        run("monmaptool", "--create", "--fsid", fsid, "--addv", "a", f"[{self.monitor}]", self.home / "monmap")
        self.run("ceph-mon", "--mkfs", "-i", "a", "--monmap", self.home / "monmap")
        self.mon = self._start("ceph-mon", "-i", "a")
        self.mgr = self._start("ceph-mgr", "-i", "a")  # `rbd mirror image status` waits for one
        identity = uuid.uuid4()
        self.run("ceph", "osd", "new", identity)
        self.run("ceph", "osd", "crush", "add", "osd.0", "1", "root=default")
        self.run("ceph-osd", "--mkfs", "-i", "0", "--osd-uuid", identity, "--no-mon-config")
        self.osd = self._start("ceph-osd", "-i", "0")
        self.run("ceph", "osd", "pool", "create", "rbd", "1", "1")
        self.rbd("pool", "init", "rbd")
        self.rbd("mirror", "pool", "enable", "--site-name", name, "rbd", "image")

    def _start(self, program: str, *words: str) -> Process:
        return Process(self.lab, f"{self.name}-{program}", [program, "-f", *words], env={"CEPH_CONF": str(self.settings)})

    def run(self, program: str, *words: object) -> str:
        return run(program, "-c", self.settings, *words)

    def rbd(self, *words: object) -> str:
        return self.run("rbd", *words)

    def json(self, *words: object) -> Any:
        return json.loads(self.rbd(*words, "--format", "json"))

    def receive_from(self, other: Ceph) -> None:
        (self.home / "key").write_text(run("ceph-authtool", "--gen-print-key").strip())
        self.rbd("mirror", "pool", "peer", "add", "rbd", f"client.admin@{other.name}", "--remote-mon-host", other.monitor, "--remote-key-file", self.home / "key")

    def start_mirror(self) -> None:
        self.mirror = self._start("rbd-mirror")

    def freeze(self) -> None:
        """To its clients and its peer, the cluster is then unreachable."""
        for process in (self.mon, self.mgr, self.osd, self.mirror):
            process.freeze()

    def thaw(self) -> None:
        for process in (self.mon, self.mgr, self.osd, self.mirror):
            process.thaw()
