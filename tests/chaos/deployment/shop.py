"""The part of the user's application that runs beside the data of a cold standby, as the unit shop.service.

    shop.py relay PORT     passes connections on to the local PostgreSQL
    shop.py volume PORT    keeps rows in the image rbd/shop. It uses librbd, because the kernel of a test may lack the module rbd.
"""

import os
import select
import signal
import socket
import socketserver
import struct
import sys
import threading

ROW = struct.Struct("<Q")
CAPACITY = 1 << 18  # rows


class Relay(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        with socket.create_connection(("127.0.0.1", 5432)) as database:
            other = {self.request: database, database: self.request}
            while True:
                for source in select.select(list(other), [], [])[0]:
                    if not (data := source.recv(65536)):
                        return
                    other[source].sendall(data)


class Volume:
    """An array of row numbers, which ends at the first zero."""

    def __init__(self) -> None:
        import rados  # only this mode needs Ceph's libraries
        import rbd
        self.cluster = rados.Rados(conffile="/etc/ceph/ceph.conf", rados_id="shop")
        self.cluster.connect()
        self.image, self.lock = rbd.Image(self.cluster.open_ioctx("rbd"), "shop"), threading.Lock()
        self.count = len(self.rows())

    def rows(self) -> list[int]:
        rows = [row for row, in ROW.iter_unpack(self.image.read(0, CAPACITY * ROW.size))]
        return rows[:rows.index(0)]

    def append(self, row: int) -> None:
        with self.lock:
            self.image.write(ROW.pack(row), self.count * ROW.size)
            self.image.flush()
            self.count += 1

    def close_and_exit(self) -> None:
        """A process that is only killed keeps the image's lock until its watch expires."""
        with self.lock:
            self.image.close()
            os._exit(0)


class Orders(socketserver.StreamRequestHandler):
    volume: Volume

    def handle(self) -> None:
        for line in self.rfile:
            request, *arguments = line.decode().split()
            if request == "append":
                self.volume.append(int(arguments[0]))
            self.wfile.write(" ".join(["ok", *map(str, self.volume.rows() if request == "list" else ())]).encode() + b"\n")


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 64


def main(mode: str, port: str) -> None:
    if mode == "volume":
        Orders.volume = Volume()
        signal.signal(signal.SIGTERM, lambda *_: Orders.volume.close_and_exit())
    Server(("", int(port)), Orders if mode == "volume" else Relay).serve_forever()


if __name__ == "__main__":
    main(*sys.argv[1:])
