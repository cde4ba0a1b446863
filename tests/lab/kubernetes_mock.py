"""An API server that fails on demand, for what a real one cannot be made to do: a history that is too old, half a line, garbage.

It lists in pages, watches and gets services and ingresses. tests/integration/kubernetes/kubernetes_faults.py shows Debian's kubectl and
the Python client that it is one before Fairway sees it.
"""

from __future__ import annotations

import json
import pathlib
import ssl
import threading
import time
import typing
import urllib.parse

from .kubernetes import certificate_at
from .pki import authority, server_context
from .web import Request, WebServer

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
        self.refused: set[str] = set()  # kinds, in the plural, that are answered with 401
        self.clients: set[str] = set()  # the names in the certificates that were shown
        self.tls = server_context(home, "server")
        self.tls.load_verify_locations(home / "ca.pem")
        self.tls.verify_mode = ssl.CERT_OPTIONAL
        self.server = WebServer(address, port, self.respond, tls=self.tls, keep_alive=True)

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

    def _refuse(self, request: Request, code: int, message: str) -> None:
        request.reply(code, status_of(code, message))

    def respond(self, request: Request) -> None:
        self.asked.append((time.monotonic(), request.requestline.split()[1]))  # `path` hides a doubled slash
        self.clients.update(name for _, name in (request.connection.getpeercert() or {}).get("subjectAltName", ()))
        url = urllib.parse.urlsplit(request.path)
        query = dict(urllib.parse.parse_qsl(url.query))
        if self.fault == "silence":
            while self.fault == "silence":
                time.sleep(0.05)
            request.close_connection = True
        elif url.path.rpartition("/")[2] in self.refused:
            self._refuse(request, 401, "Unauthorized")
        elif self.fault == "garbage":
            request.reply(200, b"<html>Welcome to nginx!</html>\n" * 3)
        elif self.fault in ("401", "403", "500") or (self.fault == "410" and query.get("watch")):
            self._refuse(request, int(self.fault), f"a fault of the test: {self.fault}")
        else:
            self._found(request, url.path, query)

    def _found(self, request: Request, path: str, query: dict[str, str]) -> None:
        if path in DISCOVERY:
            return request.reply(200, DISCOVERY[path])
        for plural, (version, kind, place) in PLACES.items():
            prefix, _, _ = place.rpartition("/")
            parts = path.removeprefix(prefix + "/").split("/")
            if not path.startswith(prefix + "/") or plural not in parts:
                continue
            space = parts[1] if parts[0] == "namespaces" else ""
            if parts[-1] != plural:
                thing = self.objects[plural].get(f"{space}/{parts[-1]}")
                return request.reply(200, thing) if thing else self._refuse(request, 404, "not found")
            if query.get("watch"):
                return self._watch(request, plural, space, int(query.get("resourceVersion") or 0), float(query.get("timeoutSeconds", 600)))
            return self._page(request, plural, space, f"{kind}List", version, query)
        self._refuse(request, 404, "the server could not find the requested resource")

    def _page(self, request: Request, plural: str, space: str, kind: str, version: str, query: dict[str, str]) -> None:
        with self.changed:
            begin, limit = int(query.get("continue", 0)), int(query.get("limit", 0)) or 10**9
            all_of_them = [o for place, o in sorted(self.objects[plural].items()) if place.startswith(f"{space}/" if space else "")]
            meta = {"resourceVersion": str(self.version)}
            if begin + limit < len(all_of_them):
                meta["continue"] = str(begin + limit)
            request.reply(200, {"kind": kind, "apiVersion": version, "metadata": meta, "items": all_of_them[begin:begin + limit]})

    def _chunk(self, request: Request, octets: bytes) -> None:
        request.wfile.write(b"%x\r\n%s\r\n" % (len(octets), octets))
        request.wfile.flush()

    def _watch(self, request: Request, plural: str, space: str, version: int, seconds: float) -> None:
        request.send_response(200)
        request.send_header("Content-Type", "application/json")
        request.send_header("Transfer-Encoding", "chunked")
        request.end_headers()
        if self.fault == "gone":
            self._chunk(request, json.dumps({"type": "ERROR", "object": status_of(410, "too old resource version")}).encode() + b"\n")
            return self._chunk(request, b"")
        if self.fault == "half":
            self._chunk(request, b'{"type":"DELETED","object":{"metadata":{"namespace":"shop","name":"web","resourceVersion":"9')
            return self._chunk(request, b"")
        end, at, born = time.monotonic() + seconds, 0, len(self.events)
        if version:
            at = next((i for i, e in enumerate(self.events) if e[0] > version), len(self.events))
        try:
            while time.monotonic() < end:
                with self.changed:
                    self.changed.wait_for(lambda: len(self.events) > at, timeout=min(1, max(0, end - time.monotonic())))
                    fresh, now = self.events[at:], len(self.events)
                if any(kind == "END" for _, _, kind, _ in fresh[max(0, born - at):]):
                    break
                at = now
                lines = [json.dumps({"type": kind, "object": thing}) + "\n" for _, of, kind, thing in fresh
                         if of == plural and space in ("", thing["metadata"]["namespace"])]
                if lines:
                    self._chunk(request, "".join(lines).encode())
            self._chunk(request, b"")
        except OSError:
            request.close_connection = True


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
