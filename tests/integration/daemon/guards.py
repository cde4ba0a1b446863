#!/usr/bin/env python3
"""Guards: what readers and careless requests may cost, and that a guard which fails says so."""

import http.client
import json
import os
import pathlib
import signal
import socket
import subprocess
import threading
import time

from world import HEAD, Fairwayd, Nginx, check, equal, needs_namespaces, needs_root, story, tell, two_sites, wait_until, words
from lab.fairwayd import SANITIZERS, program

HOOKED = "moves.gtm.example.com"
SERVICES = HEAD.replace('listen: "$http"', 'listen: "$http", hosts: [status.example.com]') + """
services:
  www.gtm.example.com: {policy: weighted, unchecked: true, endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}}
  moves.gtm.example.com:
    policy: {type: active_passive, order: [east, west]}
    unchecked: true
    ttl: 1s
    failover: approval
    failback: manual
    hooks: {prepare: {exec: [./hook.sh], timeout: 30s}}
    endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}
"""
HOOK = """#!/bin/sh
echo "$$" >> "$0.ran"
[ -e "$0.waits" ] && sleep 100
echo printed-by-the-hook
exit 0
"""


class World:
    def __init__(self, lab):
        self.lab = lab
        self.fairway = Fairwayd(lab, SERVICES)
        self.hook = self.fairway.home / "hook.sh"
        self.hook.write_text(HOOK)
        self.hook.chmod(0o700)
        self.fairway.start()

    def read(self, path, host=None, source=None, timeout=20, fairway=None):
        """Status, headers and text at http.listen."""
        connection = http.client.HTTPConnection(*(fairway or self.fairway).http, timeout=timeout, source_address=source and (source, 0))
        try:
            connection.request("GET", path, headers={"Host": host} if host else {})
            reply = connection.getresponse()
            return reply.status, reply.headers, reply.read().decode()
        finally:
            connection.close()

    def alarm(self, name):
        return next((a["text"] for a in self.fairway.status()["alarms"] if a["id"] == name), None)


@story("a web page of somebody else's cannot read by a name of its own; monitoring may use any name; an alarm has the line to add", stop=True)
def _(world):
    for path in ("/", "/v1/status", "/v1/history", "/status"):
        equal(world.read(path, host="elsewhere.example:9553")[0], 421, f"{path} for another name")
        equal(world.read(path, host="Status.example.com")[0], 200, f"{path} for a name that is configured")
        equal(world.read(path)[0], 200, f"{path} for the address")
    for path in ("/metrics", "/healthz", "/readyz"):
        equal(world.read(path, host="elsewhere.example")[0], 200, f"{path} for another name")
    wait_until("the alarm has the line", lambda: "http: {hosts: [elsewhere.example]}" in (world.alarm("http_host") or ""), 10)


@story("behind nginx as it is by default the pages are read, and events come at once")
def _(world):
    address = world.lab.address(9)
    proxy = Nginx(world.lab, "proxy", address, world.lab.free_port(address), behind="%s:%d" % world.fairway.http).start()
    connection = http.client.HTTPConnection(address, proxy.port, timeout=10)
    try:
        for path in ("/", "/live.js", "/metrics", "/v1/status"):
            connection.request("GET", path)
            reply = connection.getresponse()
            equal((reply.status, bool(reply.read())), (200, True), path)
        connection.request("GET", "/v1/events")
        events = connection.getresponse()
        world.fairway.reload()
        equal(events.status, 200, "status of the stream")
        while "event: " not in (line := events.readline().decode()):
            check(line, "the stream goes on")
    finally:
        connection.close()
        proxy.kill()


@story("connections that never finish their request keep nobody out")
def _(world):
    address, port = world.fairway.http
    held = []
    try:
        for i in range(100):
            s = socket.create_connection((address, port), timeout=10, source_address=(f"127.0.0.{10 + i // 15}", 0))
            s.sendall(b"GET / HTTP/1.1\r\nX: ")
            held.append(s)
        for path in ("/metrics", "/healthz", "/"):
            equal(world.read(path, source="127.0.0.9")[0], 200, path)
            equal(world.read(path, source="127.0.0.10")[0], 200, f"{path} for one of theirs")
    finally:
        for s in held:
            s.close()


HOLDER = """
import socket, sys, time
held = []
for _ in range(200):
    s = socket.socket(socket.AF_UNIX)
    s.connect(sys.argv[1])
    s.sendall(b"GET /v1/status HTTP/1.1\\r\\nX: ")
    held.append(s)
print("held", flush=True)
time.sleep(60)
"""


@story("the half-open connections of one operator keep no other one out of the control socket")
def _(world):
    needs_root()
    control = pathlib.Path(world.fairway.socket)
    for place in (control, *control.parents):  # another user's way to it
        if place.is_relative_to(world.lab.directory):
            place.chmod(place.stat().st_mode | 0o007)
    nobody = subprocess.Popen(["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "/usr/bin/python3", "-c", HOLDER, control],
                              stdout=subprocess.PIPE, text=True)
    try:
        equal(nobody.stdout.readline().strip(), "held", "what the other operator does")
        for _ in range(5):
            check("fairwayd" in world.fairway.ctl("version"), "root is answered")
    finally:
        nobody.kill()
        nobody.wait()


@story("a configuration that comes by a pipe is compared, and holds up neither a reload nor the end")
def _(world):
    text = world.fairway.config.read_text().replace("weighted", "round_robin")
    reader, writer = os.pipe()
    with os.fdopen(writer, "w") as pipe:
        pipe.write(text)
    said = subprocess.run([program("fairwayctl"), "--socket", world.fairway.socket, "check-config", "/dev/stdin"], stdin=reader,
                          cwd=world.fairway.home, capture_output=True, text=True, timeout=60, env={**os.environ, **SANITIZERS})
    os.close(reader)
    check(said.returncode == 0 and "round_robin" in said.stdout, said.stdout + said.stderr)
    fifo = world.fairway.home / "fifo"
    os.mkfifo(fifo)
    status, text = world.fairway.control("POST", "/v1/compare", json.dumps({"file": str(fifo)}))
    check(status == 200 and "no regular file" in text, f"{status} {text}")
    secret = world.fairway.home / "secret"
    secret.write_text("hunter2 is a password\n")
    status, text = world.fairway.control("POST", "/v1/compare", json.dumps({"file": str(secret)}))
    check(status == 200 and "hunter2" not in text, f"{status} {text}")
    status, text = world.fairway.control("POST", "/v1/compare", json.dumps({"probed": [0] * 500_001}))
    check(status == 413 and "JSON values" in text, f"{status} {text}")
    status, text = world.fairway.control("POST", "/v1/compare", json.dumps({"file": "/a.yaml", "texts": {"/a.yaml": "[" + "0," * 1_000_001 + "]"}}))
    check(status == 200 and "too many words" in text, f"{status} {text}")
    world.fairway.reload()


def helper_of(pid):
    children = open(f"/proc/{pid}/task/{pid}/children").read().split()
    return [int(c) for c in children if open(f"/proc/{c}/comm").read().strip() == "fairway-hooks"]


def lives(pid):
    try:
        return open(f"/proc/{pid}/stat").read().rpartition(")")[2].split()[0] not in "ZX"
    except OSError:
        return False


@story("the process that runs hooks dies: an alarm at once, its hook ends, a person is asked, and another process runs the next")
def _(world):
    fairway, ran = world.fairway, world.hook.with_name("hook.sh.ran")
    waits = world.hook.with_name("hook.sh.waits")
    waits.touch()
    status, said = fairway.control("POST", "/v1/switch", json.dumps({"service": HOOKED, "to": "west"}))
    equal(status, 200, said)
    wait_until("the hook runs", lambda: ran.exists() and ran.read_text(), 20)
    first = int(ran.read_text())
    os.kill(helper_of(fairway.pid())[0], signal.SIGKILL)
    wait_until("the alarm names what ran", lambda: f"prepare of {HOOKED}" in (world.alarm("hook_helper") or ""), 10)
    wait_until("the hook has ended", lambda: not lives(first), 10)
    switch = fairway.service(HOOKED)["switch"]
    check("not known to have ended" in switch["failure"], f"{switch}")
    waits.unlink()
    fairway.ctl("approve", switch["id"], timeout=100)
    wait_until("it has moved", lambda: fairway.addresses(HOOKED) == ["192.0.2.2"], 30)
    equal(len(ran.read_text().split()), 2, "runs of the hook")
    wait_until("operators are told what the hook printed", lambda: "printed-by-the-hook" in fairway.control("GET", "/v1/history")[1], 60)
    check("printed-by-the-hook" not in world.read("/v1/history")[2] + world.read("/timeline?kind=transition")[2], "strangers are told what the hook printed")


@story("secrets that everybody on this machine may read are told of, with their mode")
def _(world):
    token = world.fairway.home / "token"
    token.write_text("a-token-0123456789abcdef\n")
    token.chmod(0o644)
    more = world.fairway.home / "more.yaml"
    more.write_text(world.fairway.config.read_text() + "alerts: {webhooks: [{url: 'https://hooks.example.net/secret', token: token}]}\n")
    said = world.fairway.ctl("check-config", more)
    shown = world.fairway.try_ctl("check-config", more)
    check("mode 0644" in shown.stdout + shown.stderr, shown.stdout + shown.stderr)
    check("example.net/secret" not in said, said)


@story("a reload from one service to 2,000 is taken over", stop=True)
def _(world):
    east, west = two_sites(world.lab, database=False)
    head = HEAD + "checks: {web: {type: http, port: $web_port, path: /healthz, interval: 10s, timeout: 5s}}\nservices:\n"
    services = [f"  s{n:04}.gtm.example.com: {{policy: {{type: active_passive, order: [east, west]}}, application: web, "
                "endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}}}\n" for n in range(2000)]
    world.large = Fairwayd(world.lab, head + services[0], name="large", **words(east, west)).start()
    world.large.configure(head + "".join(services))
    begin = time.monotonic()
    world.large.reload()
    print(f"    after {time.monotonic() - begin:.1f} s", flush=True)

    def seen() -> int:  # Under sanitizers a status of this size may take longer than the daemon allows.
        return world.read("/metrics", fairway=world.large, timeout=120)[2].count("\nfairway_member_probe_seconds{")
    wait_until("all have been looked at", lambda: seen() == 4000, 240, every=2)


@story("60 readers of 2,000 services are answered, or told to come again, and take little memory")
def _(world):
    fairway = world.large
    pid = pathlib.Path("/proc", str(fairway.pid()))

    def megabytes(what):
        return int((pid / "status").read_text().split(f"{what}:")[1].split()[0]) // 1024
    before, paths, seen = megabytes("VmRSS"), ("/v1/status", "/v1/what-if?lose=east", "/metrics"), []
    (pid / "clear_refs").write_text("5")  # the most is measured from now on: proc(5)

    def ask(i):
        for _ in range(3):
            try:
                status = world.read(paths[i % 3], source=f"127.0.0.{20 + i % 4}", fairway=fairway, timeout=60)[0]
            except (OSError, http.client.HTTPException) as problem:
                status = type(problem).__name__
            seen.append((paths[i % 3], status))
    readers = [threading.Thread(target=ask, args=(i,)) for i in range(60)]
    for reader in readers:
        reader.start()
    for reader in readers:
        reader.join()
    most, counts = megabytes("VmHWM"), {one: seen.count(one) for one in sorted(set(seen), key=str)}
    sanitized = b"__asan_init" in (pid / "exe").read_bytes()
    print(f"    {before} MB before, {most} MB with 60 readers; answers: {counts}", flush=True)
    check(counts.get(("/metrics", 200)), f"monitoring is answered, whoever else asks: {counts}")
    check({status for _, status in seen} <= {200, 503, "RemoteDisconnected"}, f"{counts}")  # who asks too slowly makes room
    check(sanitized or most - before < 100, f"{before} MB before, {most} MB with 60 readers")  # 65 to 75 is usual
    fairway.process.stop(60)  # a sanitizer gives much memory back


@story("a state directory that is removed under it is told of")
def _(world):
    state = world.fairway.state
    check(world.alarm("state_gone") is None, "it is there")
    aside = state.with_name("aside")
    state.rename(aside)
    wait_until("the alarm", lambda: "state.db was removed" in (world.alarm("state_gone") or ""), 10)
    aside.rename(state)
    wait_until("it is over", lambda: world.alarm("state_gone") is None, 10)


def killed_count():
    """Below /sys/fs/cgroup: the file in which the kernel counts what it has ended in our control group because memory was short."""
    groups = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    return f"memory{groups['memory']}/memory.oom_control" if "memory" in groups else f"{groups[''][1:]}/memory.events"


@story("a check whose program the kernel ends because memory is short says nothing about its target")
def _(world):
    needs_namespaces()
    hungry = Fairwayd(world.lab, HEAD + """
checks: {own: {type: exec, command: [./look.sh], interval: 1s, timeout: 20s, fall: 1, rise: 1, hold_down: 1s}}
services: {www.gtm.example.com: {policy: weighted, application: own, endpoints: {east: {addresses: [192.0.2.1]}}}}
""", name="hungry")
    count = hungry.home / "groups" / killed_count()  # the daemon sees these files in place of the kernel's
    count.parent.mkdir(parents=True)
    count.write_text("oom_kill 0\n")
    script = hungry.home / "look.sh"
    script.write_text(f"#!/bin/sh\n[ ! -e {hungry.home}/eats ] || {{ echo oom_kill $$ > {count}; kill -9 $$; }}\n")
    script.chmod(0o700)
    hungry.start(by=["unshare", "--mount", "--propagation", "private", "sh", "-c", 'mount --bind "$0" /sys/fs/cgroup && exec "$@"',
                     hungry.home / "groups"])

    def last():
        return hungry.status()["members"][0]["last"] or {}
    wait_until("it passes", lambda: last().get("outcome") == "pass", 20)
    (hungry.home / "eats").touch()
    wait_until("it was ended", lambda: last()["outcome"] != "pass", 20)
    equal((last()["outcome"], last()["reason"]), ("unknown", "local_limit"), f"{last()}")
    check("memory was short" in last()["detail"], f"{last()}")
    check("member-down" not in hungry.log(), "the target is not said to be down")
    hungry.stop()


@story("a reader of the log that has stopped does not keep the daemon from ending")
def _(world):
    reader, writer = os.pipe()
    lonely = Fairwayd(world.lab, HEAD, name="lonely")
    process = subprocess.Popen([program("fairwayd"), "--config", lonely.config], stderr=writer, env={**os.environ, **SANITIZERS})
    try:
        wait_until("it is ready", lambda: lonely.http_status("/readyz") == 200, 30)
        os.set_blocking(writer, False)
        try:
            while True:
                os.write(writer, b"x" * 4096)  # until the pipe is full
        except BlockingIOError:
            pass
        os.set_blocking(writer, True)
        process.terminate()
        equal(process.wait(20), 0, "its status")
    finally:
        process.poll() is None and process.kill()
        process.wait()
        os.close(reader)
        os.close(writer)


tell(World)
