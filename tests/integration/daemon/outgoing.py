#!/usr/bin/env python3
"""Outgoing requests: trusted CAs, proxy variables, lost resolvers and slow receivers.

The test runs in its own namespaces, where it replaces the resolvers and the CAs of the system.
"""

import os
import pathlib
import select
import shutil
import socket
import struct
import subprocess
import threading
import time

from compat_world import enter_namespace
from world import HEAD, WWW, Fairwayd, Lab, check, equal, needs_namespaces, story, tell, wait_until
from lab.dns import wire_name
from lab.fairwayd import SANITIZERS, program
from lab.pki import authority, certificate, openssl, server_context
from lab.web import Request, WebServer

FIRST_RESOLVER, SECOND_RESOLVER = "127.0.0.53", "127.0.0.54"
SERVER = "server.example.test"
CONFIG = HEAD + """
node: {name: ns1}
self_doubt: {references: ["tcp://$http"]}
services:
  www.gtm.example.com:
    policy: {type: active_passive, order: [east, west]}
    hooks: {preflight: {http: "$hook", timeout: 20s}}
    endpoints: {east: {addresses: [192.0.2.1], unchecked: true}, west: {addresses: [192.0.2.2], unchecked: true}}
alerts: {webhooks: [$webhooks]}
cluster:
  name: prod
  tls: {cert: ../ns1.pem, key: ../ns1.key, ca: ../private.pem}
  listen: ["127.0.0.1:9555"]
  etcd: {endpoints: ["$etcd"]}
  nodes:
    ns1: {datacenter: east, url: "https://127.0.0.1:9555"}
    $peer
"""


class Resolver:
    """Responds with the addresses in `names`. While `silent` it only counts the queries."""

    def __init__(self, address: str) -> None:
        self.names = {SERVER: "127.0.0.1"}
        self.silent = False
        self.ignored = 0
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind((address, 53))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self) -> None:
        while True:
            query, client = self.socket.recvfrom(512)
            if self.silent:
                self.ignored += 1
                continue
            end = query.index(0, 12) + 1
            address = next((a for name, a in self.names.items() if wire_name(name) == query[12:end]), None)
            record = b""
            if address and query[end + 1] == 1:
                record = struct.pack("!HHHIH", 0xC00C, 1, 1, 3600, 4) + socket.inet_aton(address)
            head = struct.pack("!HHHHH", 0x8180 if address else 0x8183, 1, bool(record), 0, 0)
            self.socket.sendto(query[:2] + head + query[12:end + 4] + record, client)


class Receiver(WebServer):
    """Records the target of each request, responds with an empty object, and closes the connection."""

    def __init__(self, pem: pathlib.Path | None = None, address: str = "127.0.0.1", port: int = 0) -> None:
        self.targets: list[str] = []
        super().__init__(address, port, self.record, tls=server_context(pem.parent, pem.stem) if pem else None)
        self.url = f"{'https' if pem else 'http'}://{SERVER}:{self.port}"

    def record(self, request: Request) -> None:
        self.targets.append(request.path)
        request.reply(403 if request.command == "CONNECT" else 200, {})

    def wait_for(self, target: str) -> None:
        wait_until(f"{target} is requested", lambda: target in self.targets, 20)


class World:
    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        self.lab, home = lab, lab.directory
        # With these options getaddrinfo(3) would wait for minutes, so no test has to measure time.
        lab.replace_file("/etc/resolv.conf", f"nameserver {FIRST_RESOLVER}\nnameserver {SECOND_RESOLVER}\noptions timeout:30 attempts:5\n")
        for name in ("public", "private"):
            authority(home, name)
        certificate(home, "ns1", by="private")
        certificate(home, SERVER, by="public")
        (home / "token").write_text("0123456789abcdef01234567\n")
        system = home / "system-cas"
        system.mkdir()
        shutil.copy(home / "public.pem", system / "ca-certificates.crt")
        openssl("rehash", system)
        subprocess.run(["mount", "--bind", system, "/etc/ssl/certs"], check=True)
        self.resolvers = Resolver(FIRST_RESOLVER), Resolver(SECOND_RESOLVER)
        self.public_pem = home / f"{SERVER}.pem"
        self.started = 0

    def start(self, etcd: str, webhooks: list[str], hook: str = "http://127.0.0.1:1/", peer: str = "",
              env: dict[str, str] | None = None, first_resolver_lost: bool = False) -> Fairwayd:
        for process in self.lab.running():
            equal(process.stop(within=20), 0, "the exit status of the previous daemon")
        self.resolvers[0].silent, self.resolvers[1].silent = first_resolver_lost, False
        self.started += 1
        return Fairwayd(self.lab, CONFIG, name=f"fairwayd-{self.started}", etcd=etcd, webhooks=", ".join(webhooks), hook=hook,
                        peer=peer).start(env=env)

    def remote_status(self, url: str, *options: str | pathlib.Path, **env: str) -> str:
        command = [program("fairwayctl"), "--url", url, "--token-file", self.lab.directory / "token", *options, "status"]
        return subprocess.run(command, capture_output=True, text=True, timeout=60, env={**os.environ, **SANITIZERS, **env}).stderr


def cause_transition(node: Fairwayd) -> None:
    node.ctl("drain", WWW, "west", "--reason", "test")
    node.ctl("undrain", WWW, "west")


def etcd_alarm(node: Fairwayd) -> str:
    return next((a["text"] for a in node.status()["alarms"] if a["id"] == "shared_records"), "")


@story("a CA that is named for etcd or a webhook is the only one that is trusted")
def _(world: World) -> None:
    server = Receiver(world.public_pem)
    webhooks = [f'"{server.url}/system"', *(f'{{url: "{server.url}/{ca}", ca: ../{ca}.pem}}' for ca in ("public", "private"))]
    node = world.start(server.url, webhooks)
    cause_transition(node)
    server.wait_for("/system")
    server.wait_for("/public")
    wait_until("the webhook's certificate is rejected", lambda: "notifications-fail" in node.log(), 20)
    wait_until("etcd's certificate is rejected", lambda: "certificate" in etcd_alarm(node), 20)
    equal(set(server.targets), {"/system", "/public"}, "the requests")


@story("fairwayctl sends its token only to a server of the CA that is named")
def _(world: World) -> None:
    server = Receiver(world.public_pem)
    said = world.remote_status(server.url, "--ca-file", world.lab.directory / "private.pem")
    check("certificate" in said and not server.targets, f"{server.targets}: {said}")
    world.remote_status(server.url)
    equal(server.targets, ["/v1/status?view=summary", "/v1/version"], "the requests without --ca-file")


@story("webhooks, hooks and fairwayctl obey the proxy variables, but etcd and plain HTTP to loopback do not")
def _(world: World) -> None:
    proxy, server = Receiver(), Receiver()
    exempt, loopback = f"{server.url}/exempt", f"http://127.0.0.1:{server.port}/loopback"
    hidden = "http://hidden.example.test"  # only the proxy would know its address
    etcd = server.url.replace(SERVER, "localhost")  # which no_proxy does not list
    node = world.start(etcd, [f'"{hidden}/webhook"', f'"{exempt}"', f'"{loopback}"'], hook="https://hidden.example.test/hook",
                       env={"http_proxy": proxy.url, "https_proxy": f"{SERVER}:{proxy.port}", "no_proxy": SERVER})
    cause_transition(node)
    node.try_ctl("preflight", WWW)
    server.wait_for("/exempt")
    server.wait_for("/loopback")
    server.wait_for("/v3/kv/range")
    proxy.wait_for(f"{hidden}/webhook")
    proxy.wait_for("hidden.example.test:443")
    world.remote_status("https://hidden.example.test:9554", HTTPS_PROXY=proxy.url, https_proxy="", no_proxy="", NO_PROXY="")
    equal(set(proxy.targets), {f"{hidden}/webhook", "hidden.example.test:443", "hidden.example.test:9554"}, "the proxied requests")


@story("etcd, webhooks and hooks are reached while the first resolver is lost")
def _(world: World) -> None:
    server, hook = Receiver(), Receiver(world.public_pem)
    node = world.start(server.url, [f'"{server.url}/webhook"'], hook=f"{hook.url}/hook", first_resolver_lost=True)
    cause_transition(node)
    node.try_ctl("preflight", WWW)
    server.wait_for("/v3/kv/range")
    server.wait_for("/webhook")
    hook.wait_for("/hook")


@story("the last good addresses are used while all resolvers are lost, and a new address once one returns")
def _(world: World) -> None:
    server = Receiver()
    with socket.create_server(("127.0.0.1", 0)) as peer:
        def peer_is_dialled() -> bool:
            ready = select.select([peer], [], [], 0)[0]
            if ready:
                peer.accept()[0].close()
            return bool(ready)

        node = world.start(server.url, [f'"{server.url}/webhook"'],
                           peer=f'ns2: {{datacenter: east, url: "https://{SERVER}:{peer.getsockname()[1]}"}}')
        server.wait_for("/v3/kv/range")
        wait_until("the other node is dialled", peer_is_dialled, 20)
        for resolver in world.resolvers:
            resolver.silent = True
        expiry, expired = time.monotonic() + 6, False  # the daemon caches an address for 5 s
        while not expired:
            expired = time.monotonic() > expiry
            server.targets.clear()
            server.wait_for("/v3/kv/range")
            wait_until("the other node is dialled again", peer_is_dialled, 20)
    server.targets.clear()
    cause_transition(node)
    server.wait_for("/webhook")
    moved = Receiver(address="127.0.0.2", port=server.port)
    for resolver in world.resolvers:
        resolver.names[SERVER], resolver.silent = "127.0.0.2", False
    try:
        moved.wait_for("/v3/kv/range")
    finally:
        for resolver in world.resolvers:
            resolver.names[SERVER] = "127.0.0.1"


@story("a reload does not wait for a lookup, a silent webhook delays no other, and webhooks add no threads")
def _(world: World) -> None:
    server = Receiver()
    direct = f"http://127.0.0.1:{server.port}"
    node = world.start(direct, [f'"{direct}/first"'])
    for resolver in world.resolvers:
        resolver.silent, resolver.ignored = True, 0
    node.configure(CONFIG, etcd=server.url).reload()
    wait_until("a lookup is waiting", lambda: world.resolvers[0].ignored, 20)

    def threads() -> int:
        return len(os.listdir(f"/proc/{node.process.pid}/task"))

    before = threads()
    with socket.create_server(("127.0.0.1", 0)) as silent:
        slow = [f'"http://127.0.0.1:{silent.getsockname()[1]}/{n}"' for n in range(7)]
        node.configure(CONFIG, etcd=direct, webhooks=", ".join([*slow, f'"{direct}/last"'])).reload()
        cause_transition(node)
        server.wait_for("/last")
        wait_until("there are no more threads than before", lambda: threads() <= before, 5)


@story("fairwayctl works with a closed standard input")
def _(world: World) -> None:
    node = world.start("http://127.0.0.1:1", ['"http://127.0.0.1:1/"'])
    result = subprocess.run(["sh", "-c", 'exec "$@" <&-', "sh", program("fairwayctl"), "--socket", node.socket, "history"],
                            capture_output=True, text=True, timeout=60, env={**os.environ, **SANITIZERS})
    equal(result.returncode, 0, f"the exit status ({result.stderr})")


if __name__ == "__main__":
    enter_namespace()
    tell(World)
