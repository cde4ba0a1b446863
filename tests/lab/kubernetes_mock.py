"""An API server that fails on demand, for what a real one cannot be made to do: a history that is too old, half a line, garbage.

It lists in pages, watches and gets services and ingresses. tests/integration/kubernetes_faults.py shows Debian's kubectl and
python3-kubernetes that it is one before Fairway sees it.
"""

from __future__ import annotations

import http.server
import json
import pathlib
import ssl
import threading
import time
import typing
import urllib.parse

from .kubernetes import certificate_at
from .pki import authority

Object = dict[str, typing.Any]
PLACES = {"services": ("v1", "Service", "/api/v1/services"),
          "ingresses": ("networking.k8s.io/v1", "Ingress", "/apis/networking.k8s.io/v1/ingresses")}


class Faulty:
    """`fault`: what every answer is: "", "401", "403", "410", "500", "gone" (410 as an event), "garbage", "half", "silence"."""

    def __init__(self, address: str, port: int, home: pathlib.Path) -> None:
        self.address, self.port, self.home = address, port, home
        home.mkdir()
        authority(home)
        certificate_at(home, "server", address)
        (home / "token").write_text("a-token\n")
        (home / "token").chmod(0o600)
        self.changed = threading.Condition()
        self.version, self.fault, self.ended = 1, "", False
        self.objects: dict[str, dict[str, Object]] = {name: {} for name in PLACES}
        self.events: list[tuple[int, str, str, Object]] = []  # version, plural, type, object
        self.asked: list[tuple[float, str]] = []
        self.server = http.server.ThreadingHTTPServer((address, port), self.handler())
        self.server.daemon_threads = True
        self.refused: set[str] = set()  # kinds, in the plural, that are answered with 401
        self.clients: set[str] = set()  # the names in the certificates that were shown
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(home / "server.pem", home / "server.key")
        self.tls.load_verify_locations(home / "ca.pem")
        self.tls.verify_mode = ssl.CERT_OPTIONAL
        self.server.socket = self.tls.wrap_socket(self.server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    @property
    def url(self) -> str:
        return f"https://{self.address}:{self.port}"

    @property
    def yaml(self) -> str:
        return f'{{server: "{self.url}", ca: {self.home}/ca.pem, token_file: {self.home}/token}}'

    # ---- what it has

    def _change(self, plural: str, kind: str, thing: Object) -> None:
        with self.changed:
            self.version += 1
            thing["metadata"]["resourceVersion"] = str(self.version)
            name = f"{thing['metadata']['namespace']}/{thing['metadata']['name']}"
            if kind == "DELETED":
                del self.objects[plural][name]
            else:
                self.objects[plural][name] = thing
            self.events.append((self.version, plural, kind, thing))
            self.changed.notify_all()

    def has(self, plural: str, place: str, *addresses: str, more: Object | None = None) -> None:
        space, name = place.split("/")
        version, kind, _ = PLACES[plural]
        known = place in self.objects[plural]
        self._change(plural, "MODIFIED" if known else "ADDED", {
            "apiVersion": version, "kind": kind, "metadata": {"namespace": space, "name": name, **(more or {})},
            "spec": {}, "status": {"loadBalancer": {"ingress": [{"ip": a} for a in addresses]}}})

    def delete(self, plural: str, place: str) -> None:
        self._change(plural, "DELETED", json.loads(json.dumps(self.objects[plural][place])))

    def forget(self, plural: str) -> None:
        """All at once, and no watch is told: as after a restore from an empty backup."""
        with self.changed:
            self.objects[plural].clear()

    def fail(self, fault: str) -> None:
        """From now on; watches end."""
        with self.changed:
            self.fault = fault
            self.version += 1
            self.events.append((self.version, "", "END", {}))
            self.changed.notify_all()

    def lists(self, since: float) -> list[float]:
        """When lists were asked for, first pages only."""
        return [at for at, path in self.asked if at >= since and "watch" not in path and "continue" not in path]

    # ---- HTTP

    def handler(self) -> type[http.server.BaseHTTPRequestHandler]:
        mock = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def log_message(self, format: str, *args: object) -> None:  # noqa: A002 (the name of the base class)
                pass

            def answer(self, body: Object | bytes, status: int = 200) -> None:
                octets = body if isinstance(body, bytes) else json.dumps(body).encode()
                self.send_response(status)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(octets)))
                self.end_headers()
                self.wfile.write(octets)

            def refuse(self, code: int, message: str) -> None:
                self.answer(status_of(code, message), code)

            def do_GET(self) -> None:
                mock.asked.append((time.monotonic(), self.requestline.split()[1]))  # `path` hides a doubled slash
                mock.clients.update(name for _, name in (self.connection.getpeercert() or {}).get("subjectAltName", ()))
                url = urllib.parse.urlsplit(self.path)
                query = dict(urllib.parse.parse_qsl(url.query))
                if mock.fault == "silence":
                    while mock.fault == "silence":
                        time.sleep(0.05)
                    self.close_connection = True
                elif url.path.rpartition("/")[2] in mock.refused:
                    self.refuse(401, "Unauthorized")
                elif mock.fault == "garbage":
                    self.answer(b"<html>Welcome to nginx!</html>\n" * 3)
                elif mock.fault in ("401", "403", "500") or (mock.fault == "410" and query.get("watch")):
                    self.refuse(int(mock.fault), f"a fault of the test: {mock.fault}")
                else:
                    self.found(url.path, query)

            def found(self, path: str, query: dict[str, str]) -> None:
                if path in DISCOVERY:
                    return self.answer(DISCOVERY[path])
                for plural, (version, kind, place) in PLACES.items():
                    prefix, _, _ = place.rpartition("/")
                    parts = path.removeprefix(prefix + "/").split("/")
                    if not path.startswith(prefix + "/") or plural not in parts:
                        continue
                    space = parts[1] if parts[0] == "namespaces" else ""
                    if parts[-1] != plural:
                        thing = mock.objects[plural].get(f"{space}/{parts[-1]}")
                        return self.answer(thing) if thing else self.refuse(404, "not found")
                    if query.get("watch"):
                        return self.watch(plural, space, int(query.get("resourceVersion") or 0), float(query.get("timeoutSeconds", 600)))
                    return self.page(plural, space, f"{kind}List", version, query)
                self.refuse(404, "the server could not find the requested resource")

            def page(self, plural: str, space: str, kind: str, version: str, query: dict[str, str]) -> None:
                with mock.changed:
                    begin, limit = int(query.get("continue", 0)), int(query.get("limit", 0)) or 10**9
                    all_of_them = [o for place, o in sorted(mock.objects[plural].items()) if place.startswith(f"{space}/" if space else "")]
                    meta = {"resourceVersion": str(mock.version)}
                    if begin + limit < len(all_of_them):
                        meta["continue"] = str(begin + limit)
                    self.answer({"kind": kind, "apiVersion": version, "metadata": meta, "items": all_of_them[begin:begin + limit]})

            def chunk(self, octets: bytes) -> None:
                self.wfile.write(b"%x\r\n%s\r\n" % (len(octets), octets))
                self.wfile.flush()

            def watch(self, plural: str, space: str, version: int, seconds: float) -> None:
                self.send_response(200)
                self.send_header("Content-Type", "application/json")
                self.send_header("Transfer-Encoding", "chunked")
                self.end_headers()
                if mock.fault == "gone":
                    self.chunk(json.dumps({"type": "ERROR", "object": status_of(410, "too old resource version")}).encode() + b"\n")
                    return self.chunk(b"")
                if mock.fault == "half":
                    self.chunk(b'{"type":"DELETED","object":{"metadata":{"namespace":"shop","name":"web","resourceVersion":"9')
                    return self.chunk(b"")
                end, at, born = time.monotonic() + seconds, 0, len(mock.events)
                if version:
                    at = next((i for i, e in enumerate(mock.events) if e[0] > version), len(mock.events))
                try:
                    while time.monotonic() < end:
                        with mock.changed:
                            mock.changed.wait_for(lambda: len(mock.events) > at, timeout=min(1, max(0, end - time.monotonic())))
                            fresh, now = mock.events[at:], len(mock.events)
                        if any(kind == "END" for _, _, kind, _ in fresh[max(0, born - at):]):
                            break
                        at = now
                        lines = [json.dumps({"type": kind, "object": thing}) + "\n" for _, of, kind, thing in fresh
                                 if of == plural and space in ("", thing["metadata"]["namespace"])]
                        if lines:
                            self.chunk("".join(lines).encode())
                    self.chunk(b"")
                except OSError:
                    self.close_connection = True

        return Handler


def status_of(code: int, message: str) -> Object:
    return {"kind": "Status", "apiVersion": "v1", "status": "Failure", "message": message, "code": code,
            "reason": {401: "Unauthorized", 403: "Forbidden", 404: "NotFound", 410: "Expired"}.get(code, "InternalError")}


def _resources(version: str, *kinds: tuple[str, str]) -> Object:
    return {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": version, "resources": [
        {"name": plural, "singularName": kind.lower(), "namespaced": True, "kind": kind, "verbs": ["get", "list", "watch"]}
        for plural, kind in kinds]}


# What kubectl looks up before it asks (kubernetes.io/docs/concepts/overview/kubernetes-api, "Discovery API").
DISCOVERY: dict[str, Object] = {
    "/version": {"major": "1", "minor": "33", "gitVersion": "v1.33.0"},
    "/api": {"kind": "APIVersions", "versions": ["v1"]},
    "/api/v1": _resources("v1", ("services", "Service")),
    "/apis": {"kind": "APIGroupList", "apiVersion": "v1", "groups": [
        {"name": "networking.k8s.io", "versions": [{"groupVersion": "networking.k8s.io/v1", "version": "v1"}],
         "preferredVersion": {"groupVersion": "networking.k8s.io/v1", "version": "v1"}}]},
    "/apis/networking.k8s.io/v1": _resources("networking.k8s.io/v1", ("ingresses", "Ingress")),
}
