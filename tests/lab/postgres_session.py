"""A PostgreSQL session with a timeout on the client's side. A server's timeout would cancel the wait for a synchronous standby, and report success."""

import select
import time

import psycopg2  # type: ignore[import]
from psycopg2 import extensions

from .session import Refused


class PostgresqlSession:
    def __init__(self, host: str, port: int, user: str, timeout: float, dbname: str = "postgres", password: str = "") -> None:
        self.timeout = timeout
        try:
            self.connection = psycopg2.connect(host=host, port=port, user=user, dbname=dbname, password=password, sslmode="disable", gssencmode="disable", async_=True)
            self._wait()
        except psycopg2.Error as error:
            raise OSError(str(error)) from None

    def query(self, statement: str) -> list[tuple]:
        try:
            cursor = self.connection.cursor()
            cursor.execute(statement)
            self._wait()
        except psycopg2.Error as error:
            raise (Refused if error.pgcode == "25006" else OSError)(str(error)) from None  # read_only_sql_transaction
        if any(notice.startswith("WARNING") for notice in self.connection.notices):
            raise OSError(self.connection.notices[-1])
        return cursor.fetchall() if cursor.description else []

    def close(self) -> None:
        self.connection.close()

    def _wait(self) -> None:
        deadline = time.monotonic() + self.timeout
        while (state := self.connection.poll()) != extensions.POLL_OK:
            poller = select.poll()
            poller.register(self.connection.fileno(), select.POLLIN if state == extensions.POLL_READ else select.POLLOUT)
            if not poller.poll(max(0, deadline - time.monotonic()) * 1000):
                self.close()
                raise TimeoutError("no response")
