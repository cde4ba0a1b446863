#!/usr/bin/env python3
"""Follows docs/drbd.md with Debian's DRBD in two emulated machines, while a client writes wherever DNS sends it.

The guests have no systemd: a script stands in for `systemctl`. The checks keep their intervals and timeouts, but have no hold-down.
"""

from __future__ import annotations

import contextlib
import http.client
import itertools
import os
import re
import shutil
import subprocess
import textwrap
import threading
import time
from collections.abc import Callable, Iterator

from world import HEAD, ROOT, SHOP, Fairwayd, Lab, Silence, check, equal, needs_namespaces, story, tell, wait_until

from lab.guest import Guest, Image
from lab.manual import Page
from lab.network import Network, partition
from lab.web import WebServer
from lab.world import run

ROUTER = "10.3.0.53"
PROGRAMS = ("drbdadm", "drbdsetup", "drbdmeta", "/lib/drbd/drbdadm-84", "/lib/drbd/drbdsetup-84", "dd", "flock", "install", "mkfs.ext4", "mountpoint",
            "useradd")
GUEST_FILES = {
    "etc/drbd.conf": 'global { usage-count no; }\ninclude "drbd.d/*.res";\n',
    "www/healthz": "ok\n",
    "www/cgi-bin/order": """#!/bin/sh
echo "$QUERY_STRING" | dd of=/srv/shop/orders oflag=append conv=notrunc,fsync status=none && printf 'Content-Type: text/plain\\r\\n\\r\\nstored'
""",
    "usr/bin/systemctl": """#!/bin/sh
case $* in
'enable --now drbd.service') echo 'modprobe drbd && drbdadm adjust all' >/etc/rc.local && sh /etc/rc.local ;;
'start shop.service') pidof httpd >/dev/null || httpd -h /www 9>&- ;;
'stop shop.service') for pid in $(pidof httpd); do kill "$pid"; done; while pidof httpd order >/dev/null; do sleep 0.2; done ;;
'cat shop.service') ;;
*) exit 1 ;;
esac
""",
}
POWER_OFF = """#!/bin/sh -e
case $1 in east) file={east} ;; west) file={west} ;; esac
[ -e "$file" ] || exit 0
kill -KILL "$(cat "$file")"
rm "$file"
"""
SERVER = HEAD + """
node: {name: ns1, runbook: true}
self_doubt: {references: ["tcp://$reference"]}
defaults: {check: {rise: 1, hold_down: 0s}}
"""
REPLICATION = partition(["db1"], ["db2"])


class World:
    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        image = Image(lab, PROGRAMS, ["drbd"])
        self.network, self.guide = Network(ROUTER), Page("drbd.md")
        self.fairway = Fairwayd(lab, SERVER, reference=f"{ROUTER}:{WebServer(ROUTER).port}")
        self.folder = image.root / "root"
        self.acknowledged: list[str] = []
        shutil.copytree(ROOT / "packaging/examples/drbd", self.folder, dirs_exist_ok=True)
        self.on_name_server(1)
        for file in (self.fairway.home / "drbd-hook.sh", self.fairway.home / "recipes/drbd.yaml"):
            file.write_text(self.relocated(file.read_text()))
        for name, text in GUEST_FILES.items():
            image.write(name, text.encode())
        for name in ("etc/drbd.d", "var/lib/drbd"):
            (image.root / name).mkdir(parents=True)
        self.east = Guest(lab, self.network, image, "db1", "10.1.0.7", "192.0.2.20")
        self.west = Guest(lab, self.network, image, "db2", "10.2.0.7", "198.51.100.20")
        power_off = self.fairway.home / "power-off"
        power_off.write_text(POWER_OFF.format(east=self.east.pid_file, west=self.west.pid_file))
        power_off.chmod(0o755)

    def relocated(self, text: str) -> str:
        return text.replace("/etc/fairway", str(self.fairway.home)).replace("/usr/share/doc/fairway", str(ROOT / "packaging"))

    def step(self, number: int) -> list[str]:
        """The packages are installed already, and the daemon runs as the owner of the keys."""
        return [command for command in self.guide.commands("Setup", number) if not command.startswith(("apt ", "chgrp "))]

    def on_name_server(self, number: int) -> None:
        run("env", "-C", self.folder, "sh", "-ec", self.relocated("\n".join(self.step(number))))

    def write_orders(self) -> None:
        for order in map(str, itertools.count()):
            with contextlib.suppress(OSError, Silence, http.client.HTTPException):
                for address in self.fairway.ask(SHOP).addresses:
                    with contextlib.closing(http.client.HTTPConnection(address, timeout=5)) as connection:
                        connection.request("GET", f"/cgi-bin/order?{order}")
                        if connection.getresponse().read() == b"stored":
                            self.acknowledged.append(order)
            time.sleep(1)

    def until(self, what: str, condition: Callable[[], object]) -> None:
        wait_until(what, condition, 60, every=0.5)

    def serves(self, guest: Guest) -> None:
        self.until(f"clients are sent to {guest.name}", lambda: self.fairway.addresses(SHOP) == [guest.addresses[1]])
        before = len(self.acknowledged)
        self.until(f"{guest.name} accepts writes", lambda: len(self.acknowledged) > before + 2)

    def missing_on(self, guest: Guest) -> set[str]:
        return set(self.acknowledged) - set(guest.run("cat /srv/shop/orders").split())

    def reports(self, site: str, pattern: str) -> None:
        """Waits for a new result of the check drbd that matches, as "OUTCOME REASON DETAIL FACTS"."""
        def last() -> dict[str, str]:
            return next(m["last"] or {} for m in self.fairway.status()["members"] if (m["check"], m["datacenter"]) == ("drbd", site))

        def matches() -> bool:
            result = last()
            return result != old and bool(re.fullmatch(pattern, " ".join(result[key] for key in ("outcome", "reason", "detail", "facts"))))
        old = last()
        self.until(f"{site} reports {pattern}", matches)

    def stands_by(self, site: str) -> None:
        self.reports(site, "pass .*role=standby.*lag=0.*")
        self.until("automatic failover is ready", lambda: self.fairway.metric("fairway_service_automatic_failover_ready") == 1)

    def switchover_hook(self, step: str, source: str, target: str) -> int:
        environment = {**os.environ, "FAIRWAY_STEP": step, "FAIRWAY_FROM": source, "FAIRWAY_TO": target, "FAIRWAY_NO_LOSS": "1"}
        return subprocess.run([self.fairway.home / "drbd-hook.sh"], env=environment, timeout=180).returncode

    @contextlib.contextmanager
    def disconnected(self, standby: str) -> Iterator[None]:
        self.network.filter("replication", REPLICATION)
        try:
            self.reports(standby, "pass ok Secondary, UpToDate, Connecting role=standby")
            yield
        finally:
            self.network.filter("replication", [])


@story("the guide's steps lead to a service whose automatic failover is ready", stop=True)
def _(world: World) -> None:
    for guest in (world.east, world.west):
        guest.wait_booted()
        guest.run(*world.step(2))
    world.east.run(*world.step(3))
    world.on_name_server(4)
    for guest in (world.east, world.west):
        guest.run("sync")
    service = re.findall(r"```yaml\n(.*?) *```", (ROOT / "docs/drbd.md").read_text(), re.S)[0]
    world.fairway.configure(SERVER + world.relocated(textwrap.dedent(service))).start()
    threading.Thread(target=world.write_orders, daemon=True).start()
    world.serves(world.east)
    world.stands_by("west")


@story("a secondary fails while it is StandAlone, down or without the module")
def _(world: World) -> None:
    try:
        for command, detail in (("drbdadm disconnect shop", "StandAlone"), ("drbdadm down shop", "No such resource"), ("modprobe -r drbd", "module")):
            world.west.run(command)
            world.reports("west", f"fail .*{detail}.*")
    finally:
        world.west.run("sh /etc/rc.local")
    world.stands_by("west")


@story("a power loss during a verification fails over unattended, and loses no write", stop=True)
def _(world: World) -> None:
    world.east.run("drbdsetup disk-options 0 --c-plan-ahead=0 --resync-rate=40k", "drbdadm verify shop")
    for _ in range(4):  # An earlier lag is too old by then.
        world.reports("west", "pass .*lag=0.*")
    equal(world.west.run("drbdadm cstate shop"), "VerifyT", "the state of the copy")
    world.east.power_off()
    world.reports("east", "fail unreachable .*")
    world.serves(world.west)
    equal(world.missing_on(world.west), set(), "lost writes")
    world.west.run("drbdadm adjust shop")  # It has adopted the low rate of its peer.


@story("the old primary rejoins when it boots, and a failback loses no write", stop=True)
def _(world: World) -> None:
    world.east.power_on()
    world.stands_by("east")
    world.fairway.ctl("failback", "shop", timeout=300)
    world.serves(world.east)
    equal(world.missing_on(world.east), set(), "lost writes")
    equal(world.switchover_hook("promote", "west", "east"), 0, "a repeated promote")
    equal(world.switchover_hook("unfence", "west", "east"), 113, "unfence after the promotion")
    world.stands_by("west")


@story("a switchover refuses a disconnected copy, before and after the demotion")
def _(world: World) -> None:
    with world.disconnected("west"):
        world.serves(world.east)
        result = world.fairway.try_ctl("switch", "shop", "--to", "west", timeout=300)
        check(result.returncode and re.search("disconnected|lag", result.stdout + result.stderr), f"the switchover is refused: {result}")
        equal(world.switchover_hook("fence", "east", "west"), 113, "fence")
        world.serves(world.east)
        world.east.run("SSH_ORIGINAL_COMMAND=stop /usr/local/sbin/drbd-step.sh")
        equal(world.switchover_hook("promote", "east", "west"), 113, "promote")
        equal(world.switchover_hook("unfence", "east", "west"), 0, "unfence")
    world.serves(world.east)
    world.stands_by("west")
    equal(world.missing_on(world.east), set(), "lost writes")


@story("a working primary without its private network is replaced only after approval", stop=True)
def _(world: World) -> None:
    world.network.filter("ssh", [("postrouting", "ip daddr 10.1.0.7 tcp dport 22 drop")])
    with world.disconnected("west"):
        world.until("approval is requested", lambda: any(alarm.startswith("approval") for alarm in world.fairway.alarms()))
        world.serves(world.east)
        offered = re.findall(r"fairwayctl (approve .*)", world.fairway.try_ctl("status", "shop").stdout)[0]
        world.fairway.ctl(*offered.split(), timeout=300)
        world.serves(world.west)
        check(not world.east.process.alive(), "the fence has switched db1 off")
    world.network.filter("ssh", [])


@story("a diverged volume is saved with the lost writes, and replicates again", stop=True)
def _(world: World) -> None:
    lost = world.missing_on(world.west)
    check(lost, "the copy lacks the writes since the disconnection")
    world.east.power_on()
    world.stands_by("east")
    check("lost_writes" in world.fairway.alarms(), "the operator is notified")
    saved = world.east.run("mount -o loop /var/backups/shop-* /mnt", "cat /mnt/orders", "umount /mnt")
    equal(lost - set(saved.split()), set(), "writes that are in neither copy")
    for order in lost:
        world.acknowledged.remove(order)


@story("a primary that has become a secondary, as in a fast reboot, is replaced unattended and stays on")
def _(world: World) -> None:
    world.west.run("systemctl stop shop.service", "umount /srv/shop", "drbdadm down shop", "sh /etc/rc.local")
    world.serves(world.east)
    world.stands_by("west")
    equal(world.missing_on(world.east), set(), "lost writes")


tell(World)
