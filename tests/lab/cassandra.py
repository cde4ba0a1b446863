"""A Cassandra node as far as a client sees it: the native protocol, versions 3 to 5, spoken strictly.

Debian has no Cassandra. This is written from native_protocol_v4.spec and native_protocol_v5.spec, whose sections are named below, and
held against the Python driver (tests/integration/stores/wire_stores.py). What a client may not say goes to `faults`.
"""

import socket
import struct
import threading
import zlib

ERROR, STARTUP, READY, AUTHENTICATE, OPTIONS, SUPPORTED, QUERY, RESULT = 0, 1, 2, 3, 5, 6, 7, 8
AUTH_RESPONSE, AUTH_SUCCESS = 15, 16
VARCHAR, BIGINT, INT = 0x0D, 0x02, 0x09
LOCAL_QUORUM = 6
PROTOCOL_ERROR, BAD_CREDENTIALS, INVALID = 0x000A, 0x0100, 0x2200
MOST = (1 << 17) - 1  # octets of a frame's payload


class Fault(Exception):
    """The client has broken the protocol."""


def text(value):
    return struct.pack(">H", len(value.encode())) + value.encode()


def octets(value):
    return struct.pack(">i", -1) if value is None else struct.pack(">i", len(value)) + value


def rows(columns, values):
    """Section 4.2.5.2: `columns` are pairs of name and type."""
    out = struct.pack(">iii", 2, 1, len(columns)) + text("system") + text("table")
    out += b"".join(text(name) + struct.pack(">H", kind) for name, kind in columns) + struct.pack(">i", len(values))
    for row in values:
        for (_, kind), value in zip(columns, row):
            out += octets(value if value is None else value.encode() if kind == VARCHAR else value.to_bytes(4 if kind == INT else 8, "big"))
    return out


def error(code, message, more=b""):
    return ERROR, struct.pack(">I", code) + text(message) + more


def crc24(head):
    """org.apache.cassandra.net.Crc."""
    crc = 0x875060
    for octet in head:
        crc ^= octet << 16
        for _ in range(8):
            crc = crc << 1 ^ (0x1974F0B if crc & 0x800000 else 0)
    return crc & 0xFFFFFF


def frames(payload, cut=MOST):
    """Section 2.1; `cut` makes several of one."""
    out = b""
    for at in range(0, len(payload), cut):
        part = payload[at:at + cut]
        head = (len(part) | (len(payload) <= cut) << 17).to_bytes(3, "little")
        out += head + crc24(head).to_bytes(3, "little") + part + zlib.crc32(part, zlib.crc32(b"\xfa\x2d\x55\xca")).to_bytes(4, "little")
    return out


class Taker:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, layout):
        size = struct.calcsize(layout)
        if self.at + size > len(self.data):
            raise Fault("a message that ends too soon")
        self.at += size
        return struct.unpack(layout, self.data[self.at - size:self.at])[0]

    def octets(self, size):
        return self.take(f">{size}s")

    def text(self):
        return self.octets(self.take(">H")).decode()

    def end(self):
        if self.at != len(self.data):
            raise Fault(f"{len(self.data) - self.at} octets too many")


class Cassandra:
    """Serves from its making until `close`. Answers can be changed at any time."""

    def __init__(self, address, port=0, versions=(3, 4, 5), beta=(), older=True, login=None, tls=None, cut=MOST, datacenter="east",
                 bootstrapped="COMPLETED", release="4.1.3", hints=(), dispatchers=0, read=None, limit=None, auth_problem=None):
        self.versions, self.beta, self.older, self.login, self.tls, self.cut = versions, beta, older, login, tls, cut
        self.datacenter, self.bootstrapped, self.release = datacenter, bootstrapped, release
        self.hints = hints  # rows of datacenter and status; None: the grant is missing
        self.dispatchers = dispatchers  # how many are active; None: likewise
        self.read = read    # the answer to a read at LOCAL_QUORUM: opcode and body; none: one row
        self.limit = limit  # octets that are sent of each answer before the connection ends
        self.auth_problem = auth_problem  # why system_auth cannot be read
        self.faults, self.asked, self.spoken = [], [], set()
        self.listener = socket.create_server((address, port), backlog=64)
        self.address, self.port = self.listener.getsockname()[:2]
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self):
        self.listener.close()

    def _accept(self):
        while True:
            try:
                connection, _ = self.listener.accept()
            except OSError:
                return
            threading.Thread(target=self._serve, args=(connection,), daemon=True).start()

    def _serve(self, connection):
        connection.settimeout(30)
        try:
            with connection if self.tls is None else self.tls.wrap_socket(connection, server_side=True) as stream:
                Session(self, stream).run()
        except Fault as fault:
            self.faults.append(str(fault))
        except OSError:
            pass  # the client has gone, or does not trust us


class Session:
    def __init__(self, node, stream):
        self.node, self.stream, self.framed, self.version, self.state, self.payload = node, stream, False, None, "new", b""

    def receive(self, size):
        data = b""
        while len(data) < size:
            more = self.stream.recv(size - len(data))
            if not more:
                if data:
                    raise Fault("the connection ended in a message")
                raise ConnectionResetError
            data += more
        return data

    def octets(self, size):
        """Of the stream of envelopes, in frames or not."""
        if not self.framed:
            return self.receive(size)
        while len(self.payload) < size:
            head = self.receive(6)
            if int.from_bytes(head[3:], "little") != crc24(head[:3]):
                raise Fault("CRC-24")
            number = int.from_bytes(head[:3], "little")
            if number >> 18:
                raise Fault("padding that is not zero")
            part = self.receive(number & MOST)
            if int.from_bytes(self.receive(4), "little") != zlib.crc32(part, zlib.crc32(b"\xfa\x2d\x55\xca")):
                raise Fault("CRC-32")
            self.payload += part
        taken, self.payload = self.payload[:size], self.payload[size:]
        return taken

    def run(self):
        while True:
            version, _, stream, opcode, size = struct.unpack(">BBhBI", self.octets(9))
            refusal = self.refuse(version)
            if refusal:
                self.send(refusal[0], stream, *error(PROTOCOL_ERROR, refusal[1]))
                return  # ProtocolException is fatal to the connection
            body = self.octets(size)
            if self.version not in (None, version):
                raise Fault(f"version {version} after {self.version}")
            answer = self.answer(version, opcode, Taker(body))
            self.send(version, stream, *answer)
            if opcode == STARTUP:
                self.version, self.framed = version, version >= 5

    def refuse(self, version):
        """ProtocolVersion.decode and Envelope.Decoder: the version to answer in, and why."""
        node, newest = self.node, max(self.node.versions)
        if version in node.beta:
            return version, f"Beta version of the protocol used ({version}/v{version}-beta), but USE_BETA flag is unset"
        if version not in node.versions:
            return newest, f"Invalid or unsupported protocol version ({version}); supported versions are ({', '.join(self.names())})"
        if version < newest and not node.older:
            return version, f"Rejecting Protocol Version {version}/v{version} < {newest}/v{newest}."
        return None

    def names(self):
        return [f"{v}/v{v}" for v in self.node.versions] + [f"{v}/v{v}-beta" for v in self.node.beta]

    def send(self, version, stream, opcode, body):
        envelope = struct.pack(">BBhBI", 0x80 | version, 0, stream, opcode, len(body)) + body
        data = frames(envelope, self.node.cut) if self.framed else envelope
        self.stream.sendall(data[:self.node.limit])
        if self.node.limit is not None:
            raise ConnectionResetError

    def answer(self, version, opcode, body):
        if opcode == OPTIONS:
            body.end()
            supported = {"CQL_VERSION": ["3.4.5"], "COMPRESSION": ["snappy", "lz4"], "PROTOCOL_VERSIONS": self.names()}
            return SUPPORTED, struct.pack(">H", len(supported)) + b"".join(
                text(k) + struct.pack(">H", len(v)) + b"".join(map(text, v)) for k, v in supported.items())
        if opcode == STARTUP and self.state == "new":
            options = {body.text(): body.text() for _ in range(body.take(">H"))}
            body.end()
            if options.get("CQL_VERSION") is None:
                raise Fault("no CQL_VERSION")
            self.node.spoken.add(version)
            self.state = "login" if self.node.login else "ready"
            return (AUTHENTICATE, text("org.apache.cassandra.auth.PasswordAuthenticator")) if self.node.login else (READY, b"")
        if opcode == AUTH_RESPONSE and self.state == "login":
            token = body.octets(body.take(">i"))
            body.end()
            if self.node.auth_problem:
                return error(BAD_CREDENTIALS, f"Unable to perform authentication: {self.node.auth_problem}")
            if token.split(b"\0") != [b"", *(word.encode() for word in self.node.login)]:
                return error(BAD_CREDENTIALS, "Provided username fairway and/or password are incorrect")
            self.state = "ready"
            return AUTH_SUCCESS, octets(None)
        if opcode == QUERY and self.state == "ready":
            return self.query(version, body)
        raise Fault(f"opcode {opcode} while {self.state}")

    def query(self, version, body):
        """Section 4.1.4; of the parameters only those that a check may want."""
        query, consistency = body.octets(body.take(">i")).decode(), body.take(">H")
        flags = body.take(">I" if version >= 5 else ">B")
        if flags & ~0x04 & ~0x20:
            raise Fault(f"flags {flags:#x}")
        if flags & 0x04 and body.take(">i") <= 0:
            raise Fault("a page without rows")
        if flags & 0x20:
            body.take(">q")
        body.end()
        node = self.node
        node.asked.append((query, consistency))
        if "system.local" in query:
            return RESULT, rows([("data_center", VARCHAR), ("bootstrapped", VARCHAR), ("release_version", VARCHAR)],
                                [[node.datacenter, node.bootstrapped, node.release]])
        if "system_views.pending_hints" in query:
            if int(node.release.split(".")[0]) < 4:
                return error(INVALID, "Keyspace system_views does not exist")
            if node.hints is None:
                return error(0x2100, "User fairway has no SELECT permission on <table system_views.pending_hints>")
            return RESULT, rows([("dc", VARCHAR), ("status", VARCHAR)], node.hints)
        if "system_views.thread_pools" in query:
            if node.dispatchers is None:
                return error(0x2100, "User fairway has no SELECT permission on <table system_views.thread_pools>")
            return RESULT, rows([("active_tasks", INT)], [[node.dispatchers]])
        return node.read or (RESULT, rows([("id", BIGINT)], [[1]]))
