#!/usr/bin/env python3
"""The stateless application of a drill: it writes numbered records to its site's store and reads them back.

    frontend.py ADDRESS PORT STORE      STORE is etcd:ADDRESS:PORT, postgres:CONNINFO or mariadb:ADDRESS:PORT

    PUT /records/N      200 once the store has acknowledged it
    GET /records/N      200 if the store has it, 404 if not
    GET /healthz        200 while this program runs, whatever the store says
    GET /ready          200 if the store takes writes: what an application says that tells its database's state
"""

import pathlib
import re
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import etcd, mariadb, postgres  # noqa: E402
from lab.web import WebServer  # noqa: E402

PATIENCE = 2  # seconds that a request may wait for the store


class Etcd:
    def __init__(self, place):
        self.url = f"http://{place}/v3/kv/"

    def _post(self, what, **question):
        response = etcd.post(self.url + what, question, PATIENCE)
        if "header" not in response:
            raise OSError(response.get("error", "no response"))
        return response

    def write(self, n):
        self._post("put", key=etcd.encoded(f"record/{n}"), value=etcd.encoded("x"))

    def has(self, n):
        return self._post("range", key=etcd.encoded(f"record/{n}")).get("count") == "1"

    def takes_writes(self):
        self.write("ready")


class Sql:
    """Through the client program: a connection for each request, as a simple front end does it."""

    table = "rows"

    def __init__(self, *command):
        self.command = command

    def _run(self, statement):
        return subprocess.run([*self.command, statement], check=True, capture_output=True, text=True, timeout=PATIENCE).stdout.strip()

    def write(self, n):
        self._run(f"INSERT INTO {self.table} VALUES ({int(n)})")

    def has(self, n):
        return self._run(f"SELECT count(*) FROM {self.table} WHERE id = {int(n)}") == "1"


class Postgres(Sql):
    def __init__(self, conninfo):
        super().__init__(*postgres.psql(conninfo), "-c")

    def takes_writes(self):
        if self._run("SELECT pg_is_in_recovery()") != "f":
            raise OSError("in recovery")


class MariaDB(Sql):
    table = "shop.rows"

    def __init__(self, place):
        super().__init__(*mariadb.client(*place.split(":")))

    def takes_writes(self):
        if self._run("SELECT @@read_only") != "0":
            raise OSError("read only")


def status_of(store, request):
    if request.path == "/healthz":
        return 200
    if request.path == "/ready":
        return store.takes_writes() or 200
    match = re.fullmatch(r"/records/(\d+)", request.path)
    if match and request.command == "PUT":
        return store.write(match[1]) or 200
    return 200 if match and store.has(match[1]) else 404


def respond(store, request):
    try:
        status, text = status_of(store, request), ""
    except (OSError, ValueError, subprocess.SubprocessError) as problem:
        status, text = 503, str(problem)
    request.reply(status, f"{text}\n".encode())


def main():
    address, port, store = sys.argv[1:]
    kind, _, where = store.partition(":")
    backend = {"etcd": Etcd, "postgres": Postgres, "mariadb": MariaDB}[kind](where)
    WebServer(address, int(port), lambda request: respond(backend, request), keep_alive=True)
    signal.pause()


if __name__ == "__main__":
    main()
