#!/usr/bin/python3
"""The hooks and the check of packaging/runbooks/rbd on two Ceph clusters. A file stands for the running application."""

from __future__ import annotations

import contextlib
import os
import pwd
import re
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from typing import Any

if "--help" in sys.argv[1:]:  # before the imports, which need further packages
    print(f"usage: {sys.argv[0]}\n\n{__doc__}")
    sys.exit()

import rados
import rbd
from world import Lab, check, equal, story, tell, wait_until

from lab.ceph import Ceph
from lab.failing_calls import FailingCalls
from lab.runbook import Runbook, markers

IMAGE, SIZE = "rbd/shop", 128 << 20
TIMEOUT = "ssh: connect to host east port 22: Connection timed out"


class World:
    def __init__(self, lab: Lab) -> None:
        self.home = lab.directory
        self.sites = {name: Ceph(lab, name, lab.address(number)) for number, name in enumerate(("east", "west"), 1)}
        self.east, self.west = self.sites.values()
        self.east.receive_from(self.west)
        self.west.receive_from(self.east)
        self.east.rbd("create", "--size", f"{SIZE}B", "--object-size", "256K", IMAGE)
        self.east.rbd("mirror", "image", "enable", IMAGE, "snapshot")
        self.hooks = Runbook(lab, "rbd", pwd.getpwuid(os.geteuid()).pw_name)
        ssh = self.hooks.home / "ssh"
        ssh.write_text(ssh.read_text().replace("HOME=/nonexistent", f"HOME={self.home}/ceph-$1"))
        for name, site in self.sites.items():
            site.start_mirror()
            self.hooks.settings += (f"host[{name}]={name} image[{name}]={IMAGE} rbd_options[{name}]='-c {site.settings}'\n"
                                    f"start_application[{name}]='touch {self.home}/runs-{name}' stop_application[{name}]='rm -f {self.home}/runs-{name}'\n")
        (self.home / "runs-east").touch()
        self.await_copy("west")

    @contextlib.contextmanager
    def image(self, site: str, name: str = "shop") -> Iterator[Any]:
        with rados.Rados(conffile=str(self.sites[site].settings)) as cluster, cluster.open_ioctx("rbd") as pool, rbd.Image(pool, name) as image:
            yield image

    def write(self, site: str, letter: bytes, size: int = 4096) -> None:
        with self.image(site) as image:
            image.write(letter * size, 0)

    def read(self, site: str, name: str = "shop") -> bytes:
        """The distinct bytes of the image, without zero."""
        with self.image(site, name) as image:
            data = image.read(0, SIZE)
        return bytes(letter for letter in range(ord("a"), ord("z") + 1) if letter in data)

    def snapshot(self, site: str) -> int:
        return int(self.sites[site].rbd("mirror", "image", "snapshot", IMAGE).split()[-1])

    def newest(self, site: str) -> dict[str, Any]:
        return self.sites[site].json("snap", "ls", "--all", IMAGE)[-1]["namespace"]

    def replicate(self, source: str, target: str) -> None:
        wanted = {"primary_snap_id": self.snapshot(source), "complete": True}
        wait_until("the snapshot arrives", lambda: wanted.items() <= self.newest(target).items(), 90, every=1)

    def await_copy(self, site: str) -> None:
        wait_until(f"{site} is a standby with a lag", lambda: "lag" in self.hooks.probe(site), 120, every=2)

    def state(self, site: str) -> tuple[str, str | None, bool]:
        report = self.hooks.probe(site)
        return report["outcome"], report.get("role"), (self.home / f"runs-{site}").exists()

    def saved(self, site: str) -> list[str]:
        return [name for name in self.sites[site].json("ls") if ".diverged-" in name]


@story("the check reports the roles and the age of the copy; a rejected login or a wrong setting is unknown")
def _(world: World) -> None:
    east, west = world.hooks.probe("east"), world.hooks.probe("west")
    equal((east["role"], west["role"], west["system"]), ("primary", "standby", east["system"]), "roles and system")
    check(0 <= west["lag"] < 150 and "lag" not in east, f"{east} {west}")
    equal(world.hooks.probe("east", "unset 'image[east]'")["outcome"], "unknown", "a missing setting")
    world.hooks.ssh_fails("east", "runbook@east: Permission denied (publickey).")
    equal(world.hooks.probe("east")["outcome"], "unknown", "a rejected login")
    world.hooks.ssh_fails("east", TIMEOUT)
    equal(world.hooks.probe("east")["outcome"], "unreachable", "an unreachable machine")
    world.hooks.ssh_fails("east", None)


@story("a list of snapshots that cannot be read is unknown, and not a copy without snapshots")
def _(world: World) -> None:
    calls = FailingCalls(world.hooks.home, ["timeout"])
    equal(world.hooks.probe("west", calls.settings("* newest_snapshot:*"))["outcome"], "unknown", "the check")
    world.hooks.run("promote", "east", "west", 113, "cannot read the snapshots", more=calls.settings("west * newest_snapshot:*"), no_loss=1)


@story("preflight passes, and finds reversed roles and a missing program")
def _(world: World) -> None:
    world.hooks.check_cut_off_forms("east", "west")
    world.hooks.check_commands("east", "west", "start_application", "stop_application", "restart_mirror")
    world.hooks.run("preflight", "west", "east", 1, "is not primary")
    world.hooks.run("preflight", "east", "west", 1, "/nonexistent", more="start_application[west]=/nonexistent")
    output = world.hooks.run("preflight", "east", "west", more="restart_mirror[east]=true")
    equal(re.findall(r"^FAIRWAY_WARNING=.* Set restart_mirror\[(\w+)\]", output, re.M), ["west"], "the sites without restart_mirror")


@story("a switchover stops nothing while Ceph reports a mirror as replaying that transfers no snapshot", stop=True)
def _(world: World) -> None:
    world.west.mirror.freeze()
    equal(world.west.json("mirror", "image", "status", IMAGE)["state"], "up+replaying", "the state of the mirror")
    begin = time.monotonic()
    world.hooks.run("fence", "east", "west", 113, "was not stopped", no_loss=1)
    check(time.monotonic() - begin < 40, "the refusal is late")
    world.west.mirror.thaw()
    equal(world.state("east"), ("pass", "primary", True), "the primary")
    world.replicate("east", "west")


@story("a switchover is refused without the final snapshot, and is rolled back", stop=True)
def _(world: World) -> None:
    world.hooks.run("promote", "east", "west", 113, "not demoted", no_loss=1)
    world.write("east", b"a")
    freezes = f"stop_application[east]+='; kill -STOP {world.west.mirror.pid}'"
    world.hooks.run("fence", "east", "west", more=freezes, no_loss=1)
    equal(world.state("east"), ("fail", None, False), "the fenced site")
    world.hooks.run("promote", "east", "west", 113, "has not arrived", no_loss=1, seconds_left=16)
    world.west.mirror.thaw()
    for _ in range(2):
        world.hooks.run("unfence", "east", "west")
    equal((world.state("east"), world.state("west")), (("pass", "primary", True), ("pass", "standby", False)), "after the rollback")
    world.replicate("east", "west")


@story("a switchover has the last write, each hook can run twice, and the old site follows without a resynchronization", stop=True)
def _(world: World) -> None:
    world.write("east", b"b")
    for step in ("fence", "fence", "promote", "promote"):
        world.hooks.run(step, "east", "west", no_loss=1, token=5)
    equal((world.read("west"), world.state("west")), (b"b", ("pass", "primary", True)), "the new primary")
    world.hooks.run("unfence", "east", "west", 1, "has been promoted")
    world.hooks.run("fence", "west", "east", 1, "number 4 does nothing", token=4)
    world.hooks.run("rejoin", "east", "west", says="replays the new primary")
    equal((world.state("east"), world.saved("east")), (("pass", "standby", False), []), "the old primary")


@story("a failover from a reachable site loses no write", stop=True)
def _(world: World) -> None:
    world.write("west", b"c")
    equal(markers(world.hooks.run("fence", "west", "east", 1, more="stop_application[west]=false"), "west"), [], "the application still runs")
    for expected in (["STOPPED_PRIMARY"], []):
        equal(markers(world.hooks.run("fence", "west", "east"), "west"), expected, "the markers")
    world.hooks.run("promote", "west", "east", says="has the final snapshot")
    equal(world.read("east"), b"c", "the new primary")
    world.hooks.run("rejoin", "west", "east", says="replays the new primary")


@story("a cluster that is lost during the transfer of a snapshot leaves the previous snapshot", stop=True)
def _(world: World) -> None:
    world.write("east", b"d", SIZE)
    world.west.mirror.freeze()
    world.snapshot("east")
    with world.image("west") as image:
        world.west.mirror.thaw()
        wait_until("the transfer has begun", lambda: image.read(0, 1) == b"d", 60, every=0.01)
        world.east.freeze()
    check(not world.newest("west")["complete"], "the transfer ended before the cluster was lost")
    world.hooks.ssh_fails("east", TIMEOUT)
    world.hooks.run("fence", "east", "west", 1, "cuts nothing off", no_loss=1)
    check(not world.hooks.was_cut_off(), "a switchover ran cut_off")
    world.hooks.run("fence", "east", "west")
    check(world.hooks.was_cut_off(), "cut_off did not run")
    with ThreadPoolExecutor() as pool:
        hook = pool.submit(world.hooks.run, "promote", "east", "west", says="restarting rbd-mirror",
                           more=f"restart_mirror[west]='kill -KILL {world.west.mirror.pid}'")
        states = set()
        while wait([hook], 1).not_done:
            states.add(world.state("west")[:2])
        hook.result()
    check(("pass", None) in states and all(outcome == "pass" for outcome, _ in states), f"the check during the promotion: {states}")
    world.west.mirror.kill()
    world.west.start_mirror()
    equal((world.read("west"), world.state("west")), (b"c", ("pass", "primary", True)), "the new primary")
    world.hooks.run("rejoin", "east", "west", 113)


@story("rejoin saves a diverged image, and resynchronizes none that it could not save", stop=True)
def _(world: World) -> None:
    world.write("west", b"e")
    world.east.thaw()
    world.hooks.ssh_fails("east", None)
    wait_until("the old cluster responds", lambda: world.hooks.probe("east").get("role") == "primary", 120, every=2)
    world.hooks.run("rejoin", "east", "west", 1, "has not replaced it")
    world.east.rbd("create", "--size", "1M", f"{IMAGE}.saving")
    world.east.rbd("snap", "create", "--no-progress", f"{IMAGE}.saving@obstacle")
    world.hooks.run("rejoin", "east", "west", 1, "rbd cp", superseded=1)
    equal((world.read("east"), world.state("east")), (b"d", ("fail", None, False)), "the diverged image")
    world.east.rbd("snap", "purge", "--no-progress", f"{IMAGE}.saving")
    output = world.hooks.run("rejoin", "east", "west", superseded=1)
    equal(re.findall(r"FAIRWAY_WARNING=.* as rbd/(\S+)\.", output), world.saved("east"), "the warning names the copy")
    equal((world.read("east", world.saved("east")[0]), world.read("east")), (b"d", b"e"), "the copy and the image")
    equal(world.state("east"), ("pass", "standby", False), "the old primary")


@story("an old primary that has booted before promote is fenced again, and loses no write", stop=True)
def _(world: World) -> None:
    world.hooks.ssh_fails("west", TIMEOUT)
    world.hooks.run("fence", "west", "east")
    world.hooks.ssh_fails("west", None)
    world.write("west", b"f")
    world.hooks.run("promote", "west", "east", 1, "may accept writes", more="stop_application[west]=false")
    equal(world.state("east"), ("pass", "standby", False), "the target while the old primary cannot be stopped")
    world.hooks.run("promote", "west", "east", says="has the final snapshot")
    equal((world.read("east"), world.state("east"), world.state("west")[2]), (b"f", ("pass", "primary", True), False), "after the promotion")
    world.hooks.run("rejoin", "west", "east", says="replays the new primary")


@story("an old primary that boots during a forced promotion is fenced before the application starts", stop=True)
def _(world: World) -> None:
    world.hooks.ssh_fails("east", TIMEOUT)
    world.hooks.run("fence", "east", "west")
    boots = f'boot() {{ [[ $1 == east ]] || rm -f {world.hooks.home}/error-east; {world.hooks.home}/ssh "$@"; }}; remote=(boot)\n'
    world.hooks.run("promote", "east", "west", 1, "may accept writes", more=boots + "stop_application[east]=false")
    equal(world.state("west"), ("pass", "primary", False), "the target while the old primary cannot be stopped")
    world.hooks.ssh_fails("east", TIMEOUT)
    world.hooks.run("promote", "east", "west", more=boots + f"start_application[west]='test ! -e {world.home}/runs-east && touch {world.home}/runs-west'")
    equal((world.state("east"), world.state("west")), (("fail", None, False), ("pass", "primary", True)), "after the promotion")


@story("promote stops an old primary that has booted before its Ceph cluster")
def _(world: World) -> None:
    (world.home / "runs-east").touch()
    world.east.freeze()
    world.hooks.run("promote", "east", "west")
    world.east.thaw()
    check(not (world.home / "runs-east").exists(), "the application runs")


@story("a fence stops the application although its Ceph cluster hangs")
def _(world: World) -> None:
    world.west.freeze()
    world.hooks.run("fence", "west", "east", says="is not demoted")
    world.west.thaw()
    check(not (world.home / "runs-west").exists(), "the application runs")


tell(World)
