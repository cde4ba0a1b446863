"""A Kafka broker as far as a client sees its cluster: the protocol, spoken strictly, in the versions of several releases.

Debian has no Kafka. This is written from the definitions of its messages (clients/src/main/resources/common/message) and held against
librdkafka (tests/integration/stores/wire_stores.py). What a client may not say goes to `faults`.
"""

import base64
import hashlib
import hmac
import os
import socket
import struct
import threading
import time

METADATA, HANDSHAKE, VERSIONS, CONFIGS, AUTHENTICATE, QUORUM = 3, 17, 18, 32, 36, 55
UNSUPPORTED_MECHANISM, ILLEGAL_SASL_STATE, UNSUPPORTED_VERSION, BAD_CREDENTIALS = 33, 34, 35, 58

# Lowest and highest version of each API. Without QUORUM a cluster keeps its state in ZooKeeper.
RELEASES = {
    "0.11": {METADATA: (0, 4), HANDSHAKE: (0, 0), VERSIONS: (0, 1), CONFIGS: (0, 0)},
    "1.1": {METADATA: (0, 5), HANDSHAKE: (0, 1), VERSIONS: (0, 1), CONFIGS: (0, 1), AUTHENTICATE: (0, 0)},
    "2.1": {METADATA: (0, 7), HANDSHAKE: (0, 1), VERSIONS: (0, 2), CONFIGS: (0, 2), AUTHENTICATE: (0, 0)},
    "3.2": {METADATA: (0, 12), HANDSHAKE: (0, 1), VERSIONS: (0, 3), CONFIGS: (0, 4), AUTHENTICATE: (0, 2), QUORUM: (0, 0)},
    "3.7": {METADATA: (0, 12), HANDSHAKE: (0, 1), VERSIONS: (0, 3), CONFIGS: (0, 4), AUTHENTICATE: (0, 2), QUORUM: (0, 1)},
    "4.0": {METADATA: (0, 13), HANDSHAKE: (0, 1), VERSIONS: (0, 4), CONFIGS: (1, 4), AUTHENTICATE: (0, 2), QUORUM: (0, 2)},
}


class Fault(Exception):
    """The client has broken the protocol."""


def text(value):
    return struct.pack(">h", -1) if value is None else struct.pack(">h", len(value.encode())) + value.encode()


def array(items):
    return struct.pack(">i", len(items)) + b"".join(items)


def nodes(ids):
    return array([struct.pack(">i", node) for node in ids])


class Taker:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, layout):
        size = struct.calcsize(layout)
        if self.at + size > len(self.data):
            raise Fault("a message that ends too soon")
        self.at += size
        return struct.unpack(layout, self.data[self.at - size:self.at])[0]

    def text(self):
        size = self.take(">h")
        return None if size < 0 else self.take(f">{size}s").decode()

    def compact(self):
        """A length of a flexible version, below 127."""
        return self.take(">B") - 1

    def no_tags(self):
        if self.take(">B"):
            raise Fault("tagged fields that nobody knows")

    def array(self, item):
        size = self.take(">i")
        return None if size < 0 else [item() for _ in range(size)]

    def end(self):
        if self.at != len(self.data):
            raise Fault(f"{len(self.data) - self.at} octets too many")


class Partition:
    """`leader` None: it has none."""

    def __init__(self, leader, replicas, in_sync, error=None):
        self.leader, self.replicas, self.in_sync = leader, replicas, in_sync
        self.error = error if error is not None else 5 if leader is None else 0  # LEADER_NOT_AVAILABLE


class Kafka:
    """Serves from its making until `close`. Its cluster can be changed at any time."""

    def __init__(self, address, port=0, release="4.0", brokers=(1, 2, 3), topics=None, controller=1, epoch=7, minimum=2, login=None,
                 mechanisms=("SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"), iterations=4096, tls=None, errors=None, silent=(), limit=None,
                 cluster="sWqwD5OMQ0CTqLPJQEsXcQ", fetched=None, delay=0):
        self.apis, self.release, self.tls, self.cluster = RELEASES[release], release, tls, cluster
        self.brokers, self.controller, self.epoch, self.minimum = brokers, controller, epoch, minimum
        self.topics = {"orders": [Partition(1, (1, 2, 3), (1, 2, 3))]} if topics is None else topics
        self.login, self.mechanisms, self.iterations = login, mechanisms, iterations
        self.errors = errors or {}  # API: the error that it answers; of METADATA for each topic
        self.silent = silent        # APIs that are not answered
        self.limit = limit          # octets that are sent of each answer before the connection ends
        self.fetched = fetched or {}  # voter: seconds since it last fetched from the controller, or None for never
        self.delay = delay          # seconds before each answer
        self.idle_limit = 600       # seconds until it closes an idle connection (connections.max.idle.ms)
        self.faults, self.asked, self.asked_for_all = [], [], 0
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
        connection.settimeout(self.idle_limit)
        try:
            with connection if self.tls is None else self.tls.wrap_socket(connection, server_side=True) as stream:
                Session(self, stream).run()
        except Fault as fault:
            self.faults.append(str(fault))
        except OSError:
            pass  # the client has gone, or does not trust us


class Session:
    def __init__(self, broker, stream):
        self.broker, self.stream = broker, stream
        self.state = "login" if broker.login else "ready"
        self.mechanism, self.scram = None, None

    def receive(self, size):
        data = b""
        while len(data) < size:
            more = self.stream.recv(size - len(data))
            if not more:
                raise ConnectionResetError
            data += more
        return data

    def run(self):
        while True:
            size = struct.unpack(">i", self.receive(4))[0]
            if not 8 <= size <= 1 << 20:
                raise Fault(f"a request of {size} octets")
            request = Taker(self.receive(size))
            api, version, number, client = request.take(">h"), request.take(">h"), request.take(">i"), request.text()
            flexible = api == QUORUM
            if flexible or api == VERSIONS and version >= 3 and version <= self.broker.apis[VERSIONS][1]:
                request.no_tags()  # RequestHeader.json, version 2
            if client is None:
                raise Fault("no client id")
            self.broker.asked.append((api, version))
            if self.state == "login" and api not in (VERSIONS, HANDSHAKE) or self.state == "token" and api != AUTHENTICATE:
                return  # SaslServerAuthenticator: "Unexpected Kafka request of type METADATA during SASL handshake"
            lowest, highest = self.broker.apis.get(api, (0, -1))
            if not lowest <= version <= highest:
                if api != VERSIONS:
                    raise Fault(f"API {api} has no version {version} in {self.broker.release}")
                answer = struct.pack(">h", UNSUPPORTED_VERSION) + array([])  # in version 0
            elif api in self.broker.silent:
                continue
            else:
                answer = HANDLERS[api](self, request, version)
                request.end()
            answer = struct.pack(">i", number) + (b"\0" if flexible else b"") + answer
            data = struct.pack(">i", len(answer)) + answer
            time.sleep(self.broker.delay)
            self.stream.sendall(data[:self.broker.limit])
            if self.state == "refused" or self.broker.limit is not None:
                return

    def versions(self, request, version):
        apis = [struct.pack(">hhh", api, *span) for api, span in self.broker.apis.items()]
        if version >= 3:  # a client that says who it is
            request.take(f">{request.compact()}s"), request.take(f">{request.compact()}s"), request.no_tags()
            return struct.pack(">hB", 0, len(apis) + 1) + b"".join(api + b"\0" for api in apis) + struct.pack(">i", 0) + b"\0"
        return struct.pack(">h", 0) + array(apis) + (struct.pack(">i", 0) if version >= 1 else b"")

    def handshake(self, request, _):
        self.mechanism = request.text()
        error = 0
        if self.state != "login":
            error = ILLEGAL_SASL_STATE
        elif self.mechanism not in self.broker.mechanisms:
            error, self.state = UNSUPPORTED_MECHANISM, "refused"
        else:
            self.state = "token"
        return struct.pack(">h", error) + array([text(m) for m in self.broker.mechanisms])

    def authenticate(self, request, version):
        if self.state != "token":
            raise Fault("SaslAuthenticate without SaslHandshake")
        token = request.take(f">{request.take('>i')}s")
        answer = self.plain(token) if self.mechanism == "PLAIN" else self.prove(token.decode())
        more = struct.pack(">q", 0) if version >= 1 else b""
        if answer is None:
            self.state = "refused"
            message = f"Authentication failed during authentication due to invalid credentials with SASL mechanism {self.mechanism}"
            return struct.pack(">h", BAD_CREDENTIALS) + text(message) + struct.pack(">i", 0) + more
        return struct.pack(">h", 0) + text(None) + struct.pack(">i", len(answer)) + answer + more

    def plain(self, token):
        if token.split(b"\0") != [b"", *(word.encode() for word in self.broker.login)]:
            return None
        self.state = "ready"
        return b""

    def prove(self, message):
        """RFC 5802, the server's side."""
        user, password = self.broker.login
        name = "sha" + self.mechanism.rpartition("-")[2]
        if self.scram is None:
            channel, _, bare = message.partition(",,")
            fields = dict(part.split("=", 1) for part in bare.split(","))
            if channel != "n":
                raise Fault(f"channel binding {channel}")
            salt, nonce = os.urandom(16), fields["r"] + "server"
            first = f"r={nonce},s={base64.b64encode(salt).decode()},i={self.broker.iterations}"
            self.scram = fields["n"].replace("=2C", ",").replace("=3D", "="), salt, nonce, f"{bare},{first}"
            return first.encode()
        known, salt, nonce, begin = self.scram
        without_proof, _, proof = message.rpartition(",p=")
        if not without_proof.startswith("c=biws,r=") or not without_proof.endswith(nonce):  # as ScramSaslServer looks at it
            raise Fault("a last message of another shape")
        salted = hashlib.pbkdf2_hmac(name, password.encode(), salt, self.broker.iterations)
        everything = f"{begin},{without_proof}".encode()
        key = hmac.digest(salted, b"Client Key", name)
        signature = hmac.digest(hashlib.new(name, key).digest(), everything, name)
        if known != user or bytes(a ^ b for a, b in zip(key, signature)) != base64.b64decode(proof):
            return None
        self.state = "ready"
        return b"v=" + base64.b64encode(hmac.digest(hmac.digest(salted, b"Server Key", name), everything, name))

    def metadata(self, request, version):
        broker = self.broker
        names = request.array(request.text)
        if version >= 4 and request.take(">?") and names:
            raise Fault("it would have made a topic")
        if names is None or (version == 0 and not names):
            broker.asked_for_all += 1
            names = list(broker.topics)
        alive = [struct.pack(">i", node) + text(broker.address) + struct.pack(">i", broker.port) + (text(None) if version >= 1 else b"")
                 for node in broker.brokers]
        out = struct.pack(">i", 0) if version >= 3 else b""
        out += array(alive)
        out += text(broker.cluster) if version >= 2 else b""
        out += struct.pack(">i", -1 if broker.controller is None else broker.controller) if version >= 1 else b""
        return out + array([self.topic(name, version) for name in names])

    def topic(self, name, version):
        partitions = self.broker.topics.get(name)
        error = self.broker.errors.get(METADATA, 3 if partitions is None else 0)
        out = struct.pack(">h", error) + text(name) + (b"\0" if version >= 1 else b"")
        items = []
        for index, p in enumerate([] if error or partitions is None else partitions):
            item = struct.pack(">hii", p.error, index, -1 if p.leader is None else p.leader)
            item += struct.pack(">i", 3) if version >= 7 else b""
            item += nodes(p.replicas) + nodes(p.in_sync)
            item += nodes(set(p.replicas) - set(self.broker.brokers)) if version >= 5 else b""
            items.append(item)
        return out + array(items)

    def configs(self, request, version):
        asked = request.array(lambda: (request.take(">b"), request.text(), request.array(request.text)))
        if version >= 1:
            request.take(">?")  # whether synonyms are wanted: there are none
        error = self.broker.errors.get(CONFIGS, 0)
        results = []
        for kind, name, keys in asked:
            if kind != 2:
                raise Fault(f"the configuration of a resource of type {kind}")
            config = text("min.insync.replicas") + text(str(self.broker.minimum)) + b"\0\5\0" + (array([]) if version >= 1 else b"")
            results.append(struct.pack(">h", error) + text("refused" if error else None) + struct.pack(">b", kind) + text(name) +
                           array([] if error else [config]))
        return struct.pack(">i", 0) + array(results)

    def quorum(self, request, version):
        if request.compact() != 1 or request.take(f">{request.compact()}s") != b"__cluster_metadata" or request.compact() != 1:
            raise Fault("not the log of the controllers")
        if request.take(">i") != 0:
            raise Fault("a partition that is not there")
        for _ in range(3):  # of the partition, the topic and the request
            request.no_tags()
        broker, error = self.broker, self.broker.errors.get(QUORUM, 0)
        if error == 31:  # CLUSTER_AUTHORIZATION_FAILED is told for all
            return struct.pack(">h", error) + b"\1\0"
        leader = -1 if broker.controller is None else broker.controller
        voters = b"".join(self.voter(node, version) for node in (1, 2, 3))
        partition = struct.pack(">ihiiq", 0, error, leader, broker.epoch, 4711) + b"\4" + voters + b"\1\0"
        return struct.pack(">h", 0) + b"\2" + bytes([19]) + b"__cluster_metadata" + b"\2" + partition + b"\0\0"

    def voter(self, node: int, version: int) -> bytes:
        """As LeaderState describes it: by the leader's clock, which is an hour ahead of ours."""
        age = 0 if node == self.broker.controller else self.broker.fetched.get(node, 0.4)
        when = -1 if age is None else int((time.time() + 3600 - age) * 1000)
        return struct.pack(">iq", node, 4711) + (struct.pack(">qq", when, when) if version >= 1 else b"") + b"\0"


HANDLERS = {METADATA: Session.metadata, HANDSHAKE: Session.handshake, VERSIONS: Session.versions, CONFIGS: Session.configs,
            AUTHENTICATE: Session.authenticate, QUORUM: Session.quorum}
