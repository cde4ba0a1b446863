"""The health page of each site's application. It runs in the test; the packet filter silences it when the site has no power."""

import contextlib
import socket
import time
from collections.abc import Callable

from .network import address, inside

PORT = 8080


def serve(site: str, healthy: Callable[[], bool], passes: list[float], failures: list[float]) -> None:
    with inside(site):
        server = socket.create_server((address(site), PORT))
    while True:
        with contextlib.suppress(OSError), server.accept()[0] as connection:
            connection.settimeout(0.5)
            if connection.recv(4096):
                passing = healthy()
                connection.sendall(b"HTTP/1.1 %s\r\nContent-Length: 0\r\nConnection: close\r\n\r\n" % (b"200 OK" if passing else b"503 Service Unavailable"))
                (passes if passing else failures).append(time.time())
