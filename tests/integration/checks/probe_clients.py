#!/usr/bin/env python3
"""Probes behave like real clients, at any number of services, and one check or hook costs only itself."""

import asyncio
import contextlib
import json
import pathlib
import socket
import ssl
import struct
import threading
import time
import typing

from world import HEAD, ZONE, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab import Process, pki
from lab.world import accepts

QUICK = "interval: 500ms, timeout: 6s, rise: 1, hold_down: 0s"
OK = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"
Handler = typing.Callable[[asyncio.StreamReader, asyncio.StreamWriter], typing.Awaitable[None]]


class World:
    def __init__(self, lab: Lab) -> None:
        self.lab, self.east, self.west, self.count = lab, lab.address(1), lab.address(2), 0
        self.loop = asyncio.new_event_loop()
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    def serve(self, handler: Handler, tls: ssl.SSLContext | None = None) -> int:
        """Listens in east, and returns the port."""
        async def guarded(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            with contextlib.suppress(OSError, EOFError), contextlib.closing(writer):
                await handler(reader, writer)
        port = self.lab.free_port(self.east)
        asyncio.run_coroutine_threadsafe(asyncio.start_server(guarded, self.east, port, ssl=tls, backlog=1024), self.loop).result()
        return port

    @contextlib.contextmanager
    def fairway(self, checks: dict[str, str], more: dict[str, str] | None = None) -> typing.Iterator[Fairwayd]:
        """A service for each check, which probes east alone. `more`: other keys, by service."""
        self.count += 1
        services = "".join(f"  {name}.{ZONE}: {{policy: active_passive, failover: automatic, application: {{{keys}}}, {(more or {}).get(name, '')}"
                           "endpoints: {east: {addresses: [$east]}, west: {addresses: [$west], unchecked: true}}}\n"
                           for name, keys in checks.items())
        fairway = Fairwayd(self.lab, HEAD + "services:\n" + services, name=f"fairwayd{self.count}", east=self.east, west=self.west)
        yield fairway.start(wait=False)
        fairway.stop()


def last_probes(fairway: Fairwayd) -> list[dict[str, str]]:
    """Of all members, once each has had one."""
    def probed() -> list[dict[str, str]]:
        with contextlib.suppress(OSError):
            found = [member["last"] for member in json.loads(fairway.control("GET", "/v1/status")[1]).get("members", [])]
            return found if all(last and last["reason"] != "local_limit" for last in found) else []
        return []
    return typing.cast(list[dict[str, str]], wait_until("all are probed", probed, 20, every=0.2))


def outcomes(fairway: Fairwayd, probes: int) -> set[str]:
    """Of so many successive probes of the first member, and of the others meanwhile."""
    seen: set[str] = set()
    ends: set[str] = set()

    def enough() -> bool:
        found = last_probes(fairway)
        seen.update(f"{last['outcome']} {last['reason']}" for last in found)
        ends.add(found[0]["ended"])
        return len(ends) >= probes
    wait_until(f"{probes} probes", enough, 20, every=0.1)
    return seen


async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    while await reader.readuntil(b"\r\n\r\n"):
        writer.write(OK)


@story("a server that answers only when 200 probes are waiting passes them all")
def _(world: World) -> None:
    waiting, all_there = [0], asyncio.Event()

    async def slow(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        waiting[0] += 1
        if waiting[0] == 200:
            all_there.set()
        await all_there.wait()
        writer.write(OK)
    port = world.serve(slow)
    with world.fairway({f"s{n}": f"type: http, port: {port}, timeout: 30s, fall: 1" for n in range(200)}) as fairway:
        equal({last["outcome"] for last in last_probes(fairway)}, {"pass"}, "the outcomes")
        check("member-down" not in fairway.log(), "a probe has failed")


@story("HTTP/2 without TLS reuses its connection, and opens a new one after a timeout")
def _(world: World) -> None:
    home, behind = world.lab.directory, world.lab.free_port(world.east)
    paths = " ".join(f"{kind}_temp_path {home};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (home / "h2.conf").write_text(f"daemon off; master_process off; pid {home}/h2.pid; events {{}} "
                                  f"http {{ access_log off; {paths} server {{ listen {world.east}:{behind} http2; return 200 ok; }} }}")
    nginx = Process(world.lab, "h2", ["/usr/sbin/nginx", "-e", home / "h2.log", "-c", home / "h2.conf"])
    wait_until("nginx listens", lambda: accepts(world.east, behind), 10)
    opened, dead = [0], [0]  # the first `dead` connections carry nothing any more, as behind a firewall that has lost its state

    async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        opened[0] += 1
        number, (their_reader, their_writer) = opened[0], await asyncio.open_connection(world.east, behind)

        async def copy(source: asyncio.StreamReader, to: asyncio.StreamWriter) -> None:
            while data := await source.read(4096):
                to.write(data if number > dead[0] else b"")
            to.close()
        await asyncio.gather(copy(reader, their_writer), copy(their_reader, writer))
    with world.fairway({"www": f"type: http, port: {world.serve(relay)}, http_version: 2, reuse: true, interval: 200ms"}) as fairway:
        equal(outcomes(fairway, 4), {"pass ok"}, "the outcomes")
        equal(opened[0], 1, "connections")
        dead[0] = 1
        wait_until("a new connection", lambda: opened[0] == 2, 10)
        wait_until("it passes again", lambda: last_probes(fairway)[0]["outcome"] == "pass", 10)
        equal(outcomes(fairway, 4), {"pass ok"}, "the outcomes afterwards")
    nginx.stop()


@story("with reuse, a server that serves only its established connections fails within a minute")
def _(world: World) -> None:
    accepting, opened = [True], [0]

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        opened[0] += 1
        accepted = accepting[0]
        while accepted:
            await reader.readuntil(b"\r\n\r\n")
            writer.write(OK)
    home = world.lab.directory / "reuse"
    home.mkdir()
    pki.authority(home)
    pki.certificate(home, "site.test")
    plain, secure = world.serve(serve), world.serve(serve, pki.server_context(home, "site.test"))
    with world.fairway({"plain": f"type: http, port: {plain}, reuse: true, {QUICK}",
                        "secure": f"type: https, port: {secure}, tls: require, reuse: true, {QUICK}"}) as fairway:
        equal(outcomes(fairway, 4), {"pass ok"}, "the outcomes")
        equal(opened[0], 2, "connections")
        accepting[0] = False
        wait_until("both fail", lambda: {last["outcome"] for last in last_probes(fairway)} == {"fail"}, 60, every=0.5)


def chain_of_two_days(home: pathlib.Path) -> ssl.SSLContext:
    """A server's certificate of 90 days, by an intermediate CA that expires in two."""
    pki.authority(home)
    pki.issue(home, "issuing", "basicConstraints=critical,CA:TRUE", days=2)
    pki.certificate(home, "site.test", by="issuing")
    (home / "chain.pem").write_text((home / "site.test.pem").read_text() + (home / "issuing.pem").read_text())
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(home / "chain.pem", home / "site.test.key")
    return context


@story("tls.ca may be an intermediate CA, a reload reads it at once, and the expiry is the chain's, also when resumed")
def _(world: World) -> None:
    home = world.lab.directory
    context = chain_of_two_days(home)
    port, trusted = world.serve(answer, context), home / "trusted.pem"
    pki.authority(home, "other")
    trusted.write_text((home / "other.pem").read_text())
    with world.fairway({kind: f"type: {kind}, port: {port}, sni: site.test, tls: {{ca: {trusted}}}, {QUICK}" for kind in ("https", "tls")}) as fairway:
        equal(outcomes(fairway, 1), {"fail bad_certificate"}, "with another CA")
        trusted.write_text((home / "issuing.pem").read_text())
        fairway.reload()
        wait_until("both pass", lambda: all(last["outcome"] == "pass" for last in last_probes(fairway)), 10)
        equal(outcomes(fairway, 4), {"pass expiring_certificate"}, "the outcomes")
        check(context.session_stats()["hits"] > 0, "no session was resumed")
        ends = [float(line.split()[-1]) for line in fairway.get("/metrics").splitlines() if line.startswith("fairway_member_certificate_expiry")]
        equal([round((end - time.time()) / 86400) for end in ends], [2, 2], "days left")


def expiring(home: pathlib.Path, context: ssl.SSLContext, seconds: int) -> None:
    """Gives the server a certificate that expires in so many seconds."""
    (home / "index.txt").write_text("")
    (home / "ca.conf").write_text(f"[ca]\ndefault_ca = own\n[own]\ndatabase = {home}/index.txt\nnew_certs_dir = {home}\nrand_serial = yes\n"
                                  "default_md = sha256\npolicy = any\ncopy_extensions = copy\n[any]\ncommonName = supplied\n")
    pki.certificate(home, "short.test")
    pki.openssl("ca", "-batch", "-config", home / "ca.conf", "-cert", home / "ca.pem", "-keyfile", home / "ca.key", "-in", home / "short.test.csr",
                "-enddate", time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + seconds)), "-out", home / "short.test.pem")
    context.load_cert_chain(home / "short.test.pem", home / "short.test.key")


@story("an expired certificate fails on a kept connection and in a resumed session, unless the server has renewed it")
def _(world: World) -> None:
    home = world.lab.directory
    pki.authority(home)
    servers = {name: ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER) for name in ("expired", "renewed")}
    for context in servers.values():
        expiring(home, context, 10)
    ports = {name: world.serve(answer, context) for name, context in servers.items()}
    kinds = {"kept": "https, reuse: true", "resumed": "https", "plain": "tls"}
    with world.fairway({f"{name}-{how}": f"name: {name}-{how}, type: {kind}, port: {port}, sni: short.test, tls: {{ca: {home}/ca.pem}}, {QUICK}"
                        for name, port in ports.items() for how, kind in kinds.items()}) as fairway:
        equal(outcomes(fairway, 2), {"pass expiring_certificate"}, "before the expiry")
        expiring(home, servers["renewed"], 90 * 86400)
        expected = {f"{name}-{how}": result for how in kinds for name, result in (("expired", "fail expired_certificate"), ("renewed", "pass ok"))}
        wait_until("only the expired ones fail", lambda: {
            m["check"]: f"{m['last']['outcome']} {m['last']['reason']}" for m in fairway.status()["members"]} == expected, 20, every=0.2)
        equal([line for line in fairway.log().splitlines() if "member-down" in line and "renewed" in line], [], "failures of the renewed server")


@story("a POST has a Content-Length")
def _(world: World) -> None:
    async def strict(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        head = await reader.readuntil(b"\r\n\r\n")
        writer.write(OK if head.count(b"\r\nContent-Length: 0\r\n") == 1 else OK.replace(b"200 OK", b"411 Length Required"))
    plain, secure = world.serve(strict), world.serve(strict, pki.server_context(world.lab.directory, "short.test"))
    with world.fairway({"plain": f"type: http, method: POST, port: {plain}, {QUICK}",
                        "secure": f"type: https, method: POST, port: {secure}, tls: require, {QUICK}"}) as fairway:
        equal(outcomes(fairway, 1), {"pass ok"}, "the outcomes")


@story("a script without #! runs, and a DNS error without a question has its rcode")
def _(world: World) -> None:
    script, port = world.lab.directory / "bare", world.lab.free_port(world.east)
    script.write_text('echo "$1"; exit 3\n')
    script.chmod(0o755)
    server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind((world.east, port))

    def refuse() -> None:
        while True:
            query, peer = server.recvfrom(512)
            server.sendto(query[:2] + struct.pack("!5H", 0x8105, 0, 0, 0, 0), peer)
    threading.Thread(target=refuse, daemon=True).start()
    with world.fairway({"a": f"type: exec, command: [{script}, 'two words']", "b": f"type: dns, port: {port}, query: example.org"}) as fairway:
        program, name_server = last_probes(fairway)
        equal(program["detail"], "exit status 3: two words", "the script")
        check("REFUSED" in name_server["detail"], f"the name server: {name_server['detail']}")


@story("an HTTP hook that hangs does not keep the input of another hook open")
def _(world: World) -> None:
    released, healthy = asyncio.Event(), [True]

    async def hook(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await released.wait()
        await answer(reader, writer)

    async def web(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if healthy[0]:
            await answer(reader, writer)
    hooks = {f"s{n}": "hooks: {prepare: {" + (f"http: 'http://$east:{world.serve(hook)}/'" if n % 2 else "exec: [/bin/cat]") + ", timeout: 5m}}, "
             for n in range(8)}
    with world.fairway(dict.fromkeys(hooks, f"type: http, port: {world.serve(web)}, host: one.test, {QUICK}"), hooks) as fairway:
        equal(outcomes(fairway, 2), {"pass ok"}, "the outcomes")
        healthy[0] = False
        wait_until("those with a program fail over", lambda: all(fairway.addresses(f"s{n}.{ZONE}") == [world.west] for n in range(0, 8, 2)), 10)
        world.loop.call_soon_threadsafe(released.set)


tell(World)
