"""A database connection that stays open, for a test that writes too often to start a client program for each statement."""

from typing import Protocol


class Refused(Exception):
    """The server is read-only, and the connection can be used again."""


class Session(Protocol):
    def query(self, statement: str) -> list[tuple]:
        """Raises Refused, or OSError if the connection is lost or times out. It never cancels a statement."""

    def close(self) -> None: ...
