"""A slow route to a TCP server."""

import contextlib
import socket
import socketserver
import threading
import time


class Relay(socketserver.ThreadingTCPServer):
    """Passes connections to the HTTP server `target` from the address `source`, and delays each response. It drops requests if `delay` is None."""

    daemon_threads = True

    def __init__(self, target: tuple[str, int], delay: float | None = 0, source: str = "127.0.0.1") -> None:
        super().__init__((target[0], 0), socketserver.BaseRequestHandler)
        self.target, self.delay, self.source = target, delay, source
        self.url = f"http://{target[0]}:{self.server_address[1]}"
        self.requests: list[tuple[int, bytes]] = []  # with the client's port
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, client: socket.socket, peer: tuple[str, int]) -> None:
        def respond() -> None:
            with contextlib.suppress(OSError):
                while data := server.recv(65536):
                    time.sleep(self.delay or 0)
                    client.sendall(data)
        with contextlib.suppress(OSError), socket.create_connection(self.target, source_address=(self.source, 0)) as server:
            threading.Thread(target=respond, daemon=True).start()
            while data := client.recv(65536):
                self.requests.append((peer[1], data))
                if self.delay is not None:
                    server.sendall(data)
