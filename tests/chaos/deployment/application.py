"""The user's application, which a deployment does not include. It runs in the test, on the address of its machine, and uses the local database."""

import contextlib
import http.client
import pathlib
import socket
import ssl
import time

from lab import pki
from lab.network import inside
from lab.web import Request, WebServer

from ..history import CLIENT_TIMEOUT, History
from ..store import Refused, Session
from .layout import Layout
from .variants import Login

PORT = 443
TABLE = "CREATE TABLE orders (id bigint, padding text)"  # without a key, so that a row that is applied twice shows
READ_ONLY = 409


class Applications:
    """One in each datacenter. To the clients of clients.py they are the store."""

    client_port = PORT

    def __init__(self, layout: Layout, login: Login | None, password: str, certificates: pathlib.Path, history: History) -> None:
        self.layout, self.login, self.password, self.history = layout, login, password, history
        self.name = layout.application_name
        pki.certificate(certificates, self.name)
        self.trust = ssl.create_default_context(cafile=certificates / "ca.pem")
        for site, host in layout.applications.items():
            with inside(site):  # the server's threads stay there
                WebServer(host.addresses[0], PORT, lambda request, site=site: self._respond(site, request),  # type: ignore[misc]
                          tls=pki.server_context(certificates, self.name), keep_alive=True)

    def connect(self, site: str, port: int = 0) -> Session:
        """With a port, as a client does. Without one, to the database, from within the application's machine."""
        if port:
            return HttpsSession(self.layout.applications[site].addresses[0], self.name, self.trust)
        assert self.login
        with inside(site):
            return self.login([host.addresses[0] for host in self.layout.databases[site]], self.password)

    def ask(self, site: str, statement: str) -> list[tuple] | None:
        try:
            with contextlib.closing(self.connect(site)) as session:
                return session.query(statement)
        except (OSError, Refused):
            return None

    def _respond(self, site: str, request: Request) -> None:
        request.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if request.command == "POST":
            request.reply(self._write(site, request))
        elif request.path != self.layout.health_check["path"]:
            request.reply(404)
        elif not self.login or self.ask(site, "SELECT 1"):
            request.reply()
            self.history.passes[site].append(time.time())
        else:
            request.reply(503)
            self.history.failures.append((time.time(), site))

    def _write(self, site: str, request: Request) -> int:
        """Each connection of a client has its own session, which ends with it."""
        if not self.login:
            return 200
        state = vars(request)
        try:
            state["session"] = state.get("session") or self.connect(site)
            state["session"].query(request.body.decode())
            return 200
        except Refused:
            return READ_ONLY
        except OSError:
            return 503


class HttpsSession:
    """Has the application run a statement."""

    def __init__(self, address: str, name: str, trust: ssl.SSLContext) -> None:
        self.connection = http.client.HTTPConnection(name)
        self.connection.sock = trust.wrap_socket(socket.create_connection((address, PORT), CLIENT_TIMEOUT), server_hostname=name)
        self.connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def query(self, statement: str) -> list[tuple]:
        try:
            self.connection.request("POST", "/orders", statement)
            response = self.connection.getresponse()
            response.read()
        except http.client.HTTPException as error:
            raise OSError(error) from None
        if response.status != 200:
            raise (Refused if response.status == READ_ONLY else OSError)(f"status {response.status}")
        return []

    def close(self) -> None:
        self.connection.close()
