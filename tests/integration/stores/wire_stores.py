#!/usr/bin/env python3
"""The cassandra and kafka checks against servers that speak the protocols strictly, in old and new versions, and against all that they
can answer. Debian has neither server; the Python clients are tried against ours first.
"""

import struct

import time

from world import HEAD, Fairwayd, check, equal, story, tell, wait_until
from lab import cassandra
from lab.cassandra import Cassandra
from lab.kafka import CONFIGS, METADATA, QUORUM, Kafka, Partition
from lab.pki import issue, server_context

LOGIN = ("fa,ir=way", "secret")  # a comma and an equals sign have a meaning in SCRAM
READ = {"query": "SELECT id FROM fairway.health WHERE id = 1"}
WITH_LOGIN = {"user": LOGIN[0], "password_file": "password"}
WRONG_LOGIN = {"user": LOGIN[0], "password_file": "other"}
CLEAR = {**READ, "tls": "off"}
HINTS = [["east", "DOWN"], ["west", "UP"]]
STALE = "the state of brokers and partitions is unknown"


class Case:
    """A server, the keys of the check that looks at it, and what is seen: outcome, reason, words of the detail or the facts."""

    def __init__(self, name, kind, server, keys, outcome, reason, *words, spoken=None):
        self.name, self.kind, self.keys, self.outcome, self.reason, self.words = name, kind, keys, outcome, reason, words
        self.make, self.spoken, self.server, self.stray = server, spoken, None, False

    def aimed_at(self, server):
        """Another product stands there."""
        self.make, self.stray = server, True
        return self


def node(name, keys, outcome, reason, *words, spoken=None, **how):
    return Case(name, "cassandra", lambda address: Cassandra(address, **how), keys, outcome, reason, *words, spoken=spoken)


def broker(name, keys, outcome, reason, *words, **how):
    return Case(name, "kafka", lambda address: Kafka(address, **how), keys, outcome, reason, *words)


def read_error(code, outcome, reason, *words, more=b""):
    name = f"0x{code:04X} answers the read at LOCAL_QUORUM"
    return node(name, READ, outcome, reason, f"0x{code:04X}", *words, read=cassandra.error(code, "the node's words", more))


def cassandras():
    yield node("Cassandra 4.1", READ, "pass", "ok", "has hints for west", "quorum=yes", hints=HINTS, spoken=5)
    yield node("4.1, without a read", {}, "pass", "ok", "has hints for west", hints=HINTS, spoken=5)
    yield node("3.11, where version 5 is a beta", READ, "pass", "ok", "in the ring of east", "quorum=yes", versions=(3, 4), beta=(5,),
               release="3.11.17", spoken=4)
    yield node("3.0", READ, "pass", "ok", "quorum=yes", versions=(3, 4), release="3.0.30", spoken=4)
    yield node("no older protocol is allowed", READ, "pass", "ok", "quorum=yes", older=False, hints=HINTS, spoken=5)
    yield node("frames that cut messages anywhere", READ, "pass", "ok", "has hints for west", "quorum=yes", cut=7, hints=HINTS)
    yield node("2.1, which is too old", READ, "unknown", "bad_response", "protocol version", versions=(2, 3), release="2.1.22")
    yield node("no grant on system_views", READ, "pass", "ok", "in the ring of east", "quorum=yes", hints=None)
    yield node("no grant on thread_pools", READ, "pass", "ok", "in the ring of east", "quorum=yes", dispatchers=None)
    yield node("hints that are being sent", READ, "pass", "ok", "delivers hints", "quorum=yes", dispatchers=1)
    yield node("hints for a dead node", READ, "pass", "ok", "no hints to deliver", "quorum=yes", hints=HINTS[:1])
    yield node("a login, version 5", {**CLEAR, **WITH_LOGIN}, "pass", "ok", "quorum=yes", login=LOGIN, spoken=5)
    yield node("a login, version 4", {**CLEAR, **WITH_LOGIN}, "pass", "ok", "quorum=yes", login=LOGIN, versions=(3, 4), spoken=4)
    yield node("a password that has changed", {**CLEAR, **WRONG_LOGIN}, "unknown", "auth_failure", "0x0100", login=LOGIN)
    yield node("a login without a quorum", {**CLEAR, **WITH_LOGIN}, "fail", "no_quorum", "0x0100", "quorum=no", login=LOGIN,
               auth_problem="Cannot achieve consistency level LOCAL_QUORUM")
    yield node("a password without `tls`", {**READ, **WITH_LOGIN}, "unknown", "auth_failure", "password is not sent", login=LOGIN)
    yield node("a login that we do not have", READ, "unknown", "auth_failure", "PasswordAuthenticator", login=LOGIN)
    yield node("a user where nobody logs in", {**CLEAR, **WITH_LOGIN}, "pass", "ok", "quorum=yes")
    yield node("joining", READ, "fail", "starting", "IN_PROGRESS", bootstrapped="IN_PROGRESS")
    yield node("not yet joined", READ, "fail", "starting", "NEEDS_BOOTSTRAP", bootstrapped="NEEDS_BOOTSTRAP")
    yield node("decommissioned", READ, "fail", "reported_down", "DECOMMISSIONED", bootstrapped="DECOMMISSIONED")
    yield node("a state that nobody knows", READ, "unknown", "bad_response", "SLEEPING", bootstrapped="SLEEPING")
    yield node("cut in the head of an answer", READ, "fail", "closed", limit=5)
    yield node("cut in the body of an answer", READ, "fail", "closed", limit=20)
    # native_protocol_v5.spec, section 8
    yield read_error(0x1000, "fail", "no_quorum", "1 of 2 replicas", "quorum=no", more=struct.pack(">HII", 6, 2, 1))
    yield read_error(0x1200, "fail", "no_quorum", "1 of 2 replicas", "quorum=no", more=struct.pack(">HIIB", 6, 1, 2, 0))
    yield read_error(0x1300, "fail", "no_quorum", "0 of 2 replicas", "quorum=no",
                     more=struct.pack(">HIIIB4sHB", 6, 0, 2, 1, 4, b"\x0a\0\0\1", 1, 0))
    yield read_error(0x1002, "fail", "starting")
    yield read_error(0x1001, "unknown", "not_admitted")
    yield read_error(0x2100, "unknown", "auth_failure")
    for code in (0x0000, 0x1003, 0x1100, 0x1400, 0x1500, 0x1600, 0x1700, 0x2000, 0x2200, 0x2300, 0x2400, 0x2500, 0x7777):
        yield read_error(code, "unknown", "bad_response")


def few(leader=1, in_sync=(1,), count=1):
    return [Partition(leader, (1, 2, 3), in_sync) for _ in range(count)]


def kafkas():
    whole = [Partition(1, (1, 2, 3), (1, 2, 3))]
    for release in ("0.11", "1.1", "2.1"):  # with ZooKeeper
        yield broker(f"Kafka {release}", {}, "pass", "ok", "brokers up: 3 of 3", "controller 1", "quorum=yes", release=release)
    for release in ("3.2", "3.7", "4.0"):  # with KRaft
        yield broker(f"Kafka {release}", {}, "pass", "ok", "brokers up: 3 of 3", "controller 2", "quorum=yes", "epoch=9",
                     "system=sWqwD5OMQ0CTqLPJQEsXcQ", release=release, controller=2, epoch=9)
    for mechanism in ("scram-sha-512", "scram-sha-256", "plain"):
        how = {**WITH_LOGIN, "mechanism": mechanism, **({"tls": "off"} if mechanism == "plain" else {})}
        yield broker(f"a login by {mechanism}", how, "pass", "ok", "quorum=yes", login=LOGIN)
        yield broker(f"a password that has changed, {mechanism}", {**how, **WRONG_LOGIN}, "unknown", "auth_failure", "SASL_AUTHENTICATION_FAILED",
                     login=LOGIN, release="2.1")
    yield broker("a plain password without `tls`", {**WITH_LOGIN, "mechanism": "plain"}, "unknown", "auth_failure", "password is not sent", login=LOGIN)
    yield broker("a login that we do not have", {}, "unknown", "auth_failure", "wants a login", login=LOGIN)
    yield broker("a mechanism that is off", WITH_LOGIN, "unknown", "auth_failure", "offers PLAIN", login=LOGIN, mechanisms=("PLAIN",))
    yield broker("a login where nobody logs in", WITH_LOGIN, "unknown", "auth_failure", "ILLEGAL_SASL_STATE")
    yield broker("a login that is too much work", WITH_LOGIN, "unknown", "bad_response", "SCRAM", login=LOGIN, iterations=1 << 20)
    yield broker("one broker is down, and all can be written", {}, "pass", "ok", "brokers up: 2 of 3", "quorum=yes", brokers=(1, 2),
                 topics={"orders": few(in_sync=(1, 2))})
    yield broker("half of the partitions take no writes", {}, "fail", "no_quorum", "below min.insync.replicas: 1 (orders-0)", "quorum=no",
                 topics={"orders": few(), "payments": whole})
    yield broker("a few partitions take no writes", {}, "degraded", "no_quorum", "without a leader: 1 (orders-0)", "quorum=yes",
                 topics={"orders": few(leader=None, in_sync=()), "payments": whole * 2})
    yield broker("a topic that matters takes no writes", {"topics": "orders"}, "fail", "no_quorum", "without a leader: 1", "quorum=no",
                 topics={"orders": few(leader=None, in_sync=()) + whole * 9})
    yield broker("a topic that matters is whole, another is not", {"topics": "payments"}, "pass", "ok", "partitions: 1", "quorum=yes",
                 topics={"orders": few(), "payments": whole})
    yield broker("a leader that this listener does not reach", {}, "pass", "ok", "quorum=yes",
                 topics={"orders": [Partition(None, (1, 2, 3), (1, 2, 3), error=72)]})
    yield broker("a topic that is not there", {"topics": "[orders, nothing]"}, "degraded", "bad_response", "the topic nothing does not exist", "quorum=yes")
    yield broker("no listed topic is there", {"topics": "nothing"}, "unknown", "bad_response", "the topic nothing: UNKNOWN_TOPIC_OR_PARTITION")
    yield broker("no quorum is required", {"quorum": False}, "degraded", "no_quorum", "quorum=no", topics={"orders": few()})
    yield broker("a topic that we may not see", {"topics": "orders"}, "unknown", "auth_failure", "the topic orders: TOPIC_AUTHORIZATION_FAILED", errors={METADATA: 29})
    yield broker("a configuration that we may not see", {}, "unknown", "auth_failure", "the topic orders: TOPIC_AUTHORIZATION_FAILED", errors={CONFIGS: 29})
    yield broker("a cluster that we may not describe", {}, "unknown", "auth_failure", "DescribeQuorum: CLUSTER_AUTHORIZATION_FAILED", errors={QUORUM: 31})
    yield broker("no topics at all", {}, "pass", "bad_response", "the user sees no topic", topics={})
    yield broker("too many partitions to be asked for", {}, "pass", "ok", "set `topics`", "epoch=7", topics={"orders": whole * 9000})
    yield broker("too many partitions, and a topic that matters", {"topics": "payments"}, "pass", "ok", "quorum=yes",
                 topics={"orders": whole * 9000, "payments": whole})
    yield broker("a broker that has heard of none", {}, "fail", "starting", brokers=(), topics={})
    yield broker("no controller, ZooKeeper", {}, "degraded", "no_quorum", "no controller", STALE, controller=None, release="2.1")
    yield broker("no controller, KRaft", {}, "degraded", "no_quorum", "no controller", STALE, controller=None)
    yield broker("no controller answers the broker", {"timeout": "5s"}, "degraded", "no_quorum", "no controller", STALE, silent=(QUORUM,))
    yield broker("a distant broker", {"timeout": "10s"}, "pass", "ok", "controller 1", delay=2)  # the last answer comes after 8 s
    yield broker("one voter has died", {}, "pass", "ok", "controller 1", "quorum=yes", fetched={2: 60})
    yield broker("a controller that has lost its voters", {}, "degraded", "no_quorum", "voters alive: 1 of 3", STALE, fetched={2: 60, 3: None})
    for error in (6, 7, 8, 13, 41):
        yield broker(f"error {error} of the controllers", {}, "degraded", "no_quorum", "no controller", errors={QUORUM: error})
    for error in (-1, 42, 35, 89, 99):
        yield broker(f"error {error} of the controllers", {}, "unknown", "not_admitted" if error == 89 else "bad_response",
                     "DescribeQuorum: ", errors={QUORUM: error})
    yield broker("silence instead of metadata", {"timeout": "5s"}, "fail", "timeout_first_byte", silent=(METADATA,))
    yield broker("cut in the length of an answer", {}, "fail", "closed", limit=3)
    yield broker("cut in an answer", {}, "fail", "closed", limit=9)


def trust(home):
    """Certificates for the name `store`: one that is trusted, one that is not."""
    for name in ("good", "stranger"):
        issue(home, name, "subjectAltName=DNS:store", subject="/CN=store", by=None, days=30)
    return server_context(home, "good"), server_context(home, "stranger")


def encrypted(home):
    good, stranger = trust(home)
    tls = {"tls": "{ca: good.pem}", "sni": "store"}
    yield node("TLS", {**READ, **tls}, "pass", "ok", "quorum=yes", "certificate_ends", tls=good)
    yield node("a certificate that is not trusted", {**READ, **tls}, "unknown", "bad_certificate", tls=stranger)
    yield node("a certificate for another name", {**READ, **tls, "sni": "other"}, "unknown", "wrong_name", tls=good)
    yield broker("TLS and a login", {**tls, **WITH_LOGIN}, "pass", "ok", "quorum=yes", "certificate_ends", tls=good, login=LOGIN)
    yield broker("a certificate that is not trusted", tls, "unknown", "bad_certificate", tls=stranger)
    yield broker("the other product", {}, "unknown", "bad_response").aimed_at(Cassandra)


def aimed_at(case, server):
    case.make = lambda address: server(address)
    case.stray = True
    return case


Case.aimed_at, Case.stray = aimed_at, False


class World:
    """The servers of all cases, and a daemon that probes some of them at once."""

    def __init__(self, lab):
        self.address = lab.address(1)
        self.fairway = Fairwayd(lab, "{}")
        self.running = False
        home = self.fairway.home
        (home / "password").write_text(LOGIN[1] + "\n")
        (home / "other").write_text("of last year\n")
        self.cases = [*cassandras(), *kafkas(), *encrypted(home)]
        for case in self.cases:
            case.server = case.make(self.address)

    def probe(self, cases: list[Case], interval: str) -> None:
        """Starts the daemon anew, with these cases alone. No result is retested before its interval is over."""
        checks, services = "", ""
        for number, case in enumerate(cases):
            keys = {"port": case.server.port, "interval": interval, "retest": interval, "timeout": "20s", **case.keys}
            checks += f"  c{number}: {{type: {case.kind}, {', '.join(f'{k}: {quoted(v)}' for k, v in keys.items())}}}\n"
            services += (f"  c{number}.gtm.example.com: {{policy: weighted, stateful: c{number}, "
                         f"endpoints: {{east: {{addresses: [{self.address}]}}}}}}\n")
        if self.running:
            self.fairway.stop()
        self.fairway.configure(HEAD + "checks:\n" + checks + "services:\n" + services)
        self.fairway.start()
        self.running = True

    def results(self) -> dict[Case, dict]:
        """The last result of each case that has one."""
        found = {m["target"]: m["last"] for m in self.fairway.status()["members"]}
        return {case: last for case in self.cases if (last := found.get(f"{self.address}:{case.server.port}"))}

    def case(self, name: str) -> Case:
        return next(case for case in self.cases if case.name == name)


def quoted(value):
    return f'"{value}"' if isinstance(value, str) and value[:1] not in "[{" else value


def disagreement(case, last):
    """Why this is not what was to be seen, or None."""
    said = f"{last['detail']} {last['facts']}"
    if (last["outcome"], last["reason"]) == (case.outcome, case.reason) and all(word in said for word in case.words):
        return None
    return f"{case.kind}: {case.name}: expected {case.outcome} {case.reason} {case.words}, found {last['outcome']} {last['reason']}: {said}"


@story("the Python clients agree with these servers")
def _(world):
    agree_with_drivers(world.address)


@story("each version, each error and each cut answer is seen as what it is")
def _(world):
    first = {}

    def all_probed(cases: list[Case]) -> bool:
        results = world.results()
        for case, last in results.items():
            if last["reason"] != "local_limit":
                first.setdefault(case, last)
        return all(case in results for case in cases)

    # A machine that is behind cannot tell silence from its own delay. Only such cases are probed again.
    for _ in range(8):
        if pending := [case for case in world.cases if case not in first]:
            world.probe(pending, "1m")
            wait_until("all have been probed", lambda: all_probed(pending), 90, every=1)
    equal([case.name for case in world.cases if case not in first], [], "cases for which this machine was always behind")
    equal([text for case, last in first.items() if (text := disagreement(case, last))], [], "what was seen otherwise")


@story("nothing that was said breaks the protocols, and the newest version that both know is spoken")
def _(world):
    broken = [(case.name, fault) for case in world.cases if not case.stray for fault in case.server.faults]
    equal(broken, [], "what the servers say of the checks")
    for case in world.cases:
        if case.spoken:
            equal(case.server.spoken, {case.spoken}, case.name)
    reads = {c for case in world.cases if case.kind == "cassandra" and not case.stray for q, c in case.server.asked if "fairway" in q}
    equal(reads, {cassandra.LOCAL_QUORUM}, "the consistency of reads")


@story("a large cluster is asked for all of its partitions once, not at each look")
def _(world):
    case = world.case("too many partitions to be asked for")
    case.server.asked, case.server.asked_for_all = [], 0
    world.probe([case], "1s")
    wait_until("three looks", lambda: sum(api == QUORUM for api, _ in case.server.asked) >= 3, 60)
    heavy = case.server.asked_for_all
    check(heavy <= 2, f"it was asked {heavy} times")  # by each of the probes' threads


@story("a cluster that stays without a controller quorum fails, and passes again when its voters return")
def _(world):
    lost, unanswered = world.case("a controller that has lost its voters"), world.case("no controller answers the broker")
    world.probe([lost, unanswered], "1s")

    def result(case: Case, outcome: str) -> dict:
        def found() -> dict | None:
            last = world.results().get(case)
            return last if last and last["outcome"] == outcome and last["reason"] in ("ok", "no_quorum") else None
        return wait_until(f"{case.name}: {outcome}", found, 90, every=0.5)
    for case in (lost, unanswered):
        last = result(case, "fail")
        check("quorum=no" in last["facts"] and "3 of 3" not in last["detail"], str(last))
    lost.server.fetched = {}
    result(lost, "pass")


@story("a broker without ZooKeeper gets one DescribeConfigs, also across a reload, and fails; with KRaft the answer is kept")
def _(world):
    stuck, kraft = world.case("Kafka 2.1"), world.case("Kafka 3.7")
    stuck.server.silent, stuck.server.asked, kraft.server.asked = (CONFIGS,), [], []
    stuck.keys = {"timeout": "3s"}
    world.probe([stuck, kraft], "1s")
    for _ in range(2):
        probes = sum(api == METADATA for api, _ in stuck.server.asked) + 3
        wait_until("three more probes", lambda: sum(api == METADATA for api, _ in stuck.server.asked) >= probes, 25)
        file = world.fairway.home / "fairway.yaml"
        file.write_text(file.read_text().replace('timeout: "3s"', 'timeout: "2s", rise: 4'))
        world.fairway.ctl("reload")
    wait_until("the broker fails", lambda: "ZooKeeper" in world.results().get(stuck, {}).get("detail", ""), 10)
    equal([sum(api == CONFIGS for api, _ in case.server.asked) for case in (stuck, kraft)], [1, 1], "the requests for DescribeConfigs")


@story("a DescribeConfigs whose connection is closed as idle is repeated ever more rarely")
def _(world):
    stuck = world.case("Kafka 1.1")
    stuck.server.silent, stuck.server.asked, stuck.server.idle_limit = (CONFIGS,), [], 1.5
    stuck.keys = {"timeout": "1s"}
    world.probe([stuck], "1s")
    wait_until("the first request", lambda: any(api == CONFIGS for api, _ in stuck.server.asked), 10)
    time.sleep(20)  # It is repeated after 3, 9 and 21 s at the earliest.
    requests = sum(api == CONFIGS for api, _ in stuck.server.asked)
    check(2 <= requests <= 3, f"{requests} requests for DescribeConfigs")


@story("with KRaft, a lowered or raised min.insync.replicas takes effect at once")
def _(world):
    case = world.case("Kafka 3.2")
    case.server.topics, case.server.minimum = {"orders": [Partition(1, (1, 2, 3), (1,))]}, 2
    world.probe([case], "1s")
    for minimum, outcome in ((2, "fail"), (1, "pass"), (2, "fail")):
        case.server.minimum = minimum
        wait_until(f"it has the outcome {outcome}", lambda: world.results().get(case, {}).get("outcome") == outcome, 20)


def agree_with_drivers(address):
    from cassandra.auth import PlainTextAuthenticator
    from cassandra.connection import DefaultEndPoint
    from cassandra.io.libevreactor import LibevConnection
    from cassandra.protocol import QueryMessage
    from confluent_kafka.admin import AdminClient, ConfigResource
    LibevConnection.initialize_reactor()
    for version, cut in ((4, cassandra.MOST), (5, cassandra.MOST), (5, 7)):
        server = Cassandra(address, login=LOGIN, cut=cut, hints=HINTS)
        driver = LibevConnection.factory(DefaultEndPoint(address, server.port), 10, protocol_version=version, compression=False,
                                         authenticator=PlainTextAuthenticator(*LOGIN))
        answer = driver.wait_for_response(QueryMessage("SELECT * FROM system_views.pending_hints", cassandra.LOCAL_QUORUM), timeout=10)
        equal([list(row) for row in answer.parsed_rows], HINTS, f"rows by version {version}")
        equal(server.faults, [], "faults of the driver")
        driver.close()
        server.close()
    for release, mechanism in (("2.1", "PLAIN"), ("2.1", "SCRAM-SHA-256"), ("4.0", "SCRAM-SHA-512")):
        server = Kafka(address, brokers=(1,), release=release, login=LOGIN)
        server.apis = server.apis | {METADATA: (0, 7)}  # This client would choose a flexible version, which the server lacks.
        client = AdminClient({"bootstrap.servers": f"{address}:{server.port}", "security.protocol": "SASL_PLAINTEXT",
                              "sasl.mechanism": mechanism, "sasl.username": LOGIN[0], "sasl.password": LOGIN[1]})
        metadata = client.list_topics(timeout=10)
        found = metadata.cluster_id, metadata.controller_id, metadata.topics["orders"].partitions[0].isrs
        equal(found, (server.cluster, 1, [1, 2, 3]), release)
        for answer in client.describe_configs([ConfigResource(ConfigResource.Type.TOPIC, "orders")], request_timeout=10).values():
            equal(answer.result(10)["min.insync.replicas"].value, "2", release)
        equal(server.faults, [], "faults of the client")
        server.close()


if __name__ == "__main__":
    tell(World)
