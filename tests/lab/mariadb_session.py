"""A MariaDB session with a timeout on the client's side."""

import contextlib

import pymysql  # type: ignore[import]

from .session import Refused

READ_ONLY = 1290  # ER_OPTION_PREVENTS_STATEMENT


class MariadbSession:
    def __init__(self, host: str, user: str, timeout: float, database: str | None = None, password: str = "") -> None:
        try:
            self.connection = pymysql.connect(host=host, user=user, database=database, password=password, autocommit=True,
                                              connect_timeout=timeout, read_timeout=timeout, write_timeout=timeout)
        except pymysql.Error as error:
            raise OSError(str(error)) from None

    def query(self, statement: str) -> list[tuple]:
        try:
            with self.connection.cursor() as cursor:
                cursor.execute(statement)
                return list(cursor.fetchall())
        except pymysql.Error as error:
            raise (Refused if error.args[:1] == (READ_ONLY,) else OSError)(str(error)) from None

    def close(self) -> None:
        with contextlib.suppress(pymysql.Error):
            self.connection.close()
