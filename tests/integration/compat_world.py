"""What the compatibility tests share: the addresses that a release has recorded, the sites there, and its files as of now."""

import base64
import datetime
import http.client
import json
import os
import pathlib
import re
import secrets
import shutil
import socket
import sqlite3
import ssl
import struct
import subprocess
import sys
import threading
import time
import typing

from world import Failure, Fairwayd, Skip, needs_namespaces, wait_until
from lab.pki import authority, certificate
from lab.web import Request, WebServer

Json = typing.Any

RELEASES = pathlib.Path(__file__).resolve().parents[1] / "compat"
EAST, WEST, OTHER, OWN = "127.0.77.1", "127.0.77.2", "127.0.77.9", "127.0.77.53"  # as the recorded state names them
NODES = {"ns1": OWN, "ns2": "127.0.77.54"}
SHOP = "shop.gtm.example.com"
RECORDED_HOME = "/etc/fairway"  # stands in the records for the directory of the configuration
TOKEN = secrets.token_hex(20)


def enter_namespace() -> None:
    """Runs this program again in a network namespace, which has the recorded addresses and ports free. Without one its setup skips."""
    try:
        needs_namespaces()
    except Skip:
        return
    if "FAIRWAY_COMPAT_NAMESPACE" not in os.environ:
        os.environ["FAIRWAY_COMPAT_NAMESPACE"] = "yes"
        os.execvp("unshare", ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, "-B", *sys.argv])


def copy_configuration(release: pathlib.Path, home: pathlib.Path) -> None:
    """No private key is recorded: each FILE.in becomes FILE with new ones in place of <TOKEN>, <SECRET>, <P-256> and <Ed25519>."""
    def secret(match: re.Match[str]) -> str:
        algorithm = {"P-256": ["EC", "-pkeyopt", "ec_paramgen_curve:P-256"], "Ed25519": ["ED25519"]}.get(match[1])
        if algorithm:
            return subprocess.check_output(["openssl", "genpkey", "-algorithm", *algorithm], text=True).strip()
        return TOKEN if match[1] == "TOKEN" else base64.b64encode(secrets.token_bytes(32)).decode()

    shutil.copytree(release / "config", home, dirs_exist_ok=True)
    for template in home.glob("*.in"):
        template.with_suffix("").touch(0o600)
        template.with_suffix("").write_text(re.sub(r"<([\w-]+)>", secret, template.read_text()))
    authority(home)
    for node, address in NODES.items():
        certificate(home, node, address=address)


def fail_for_each(broken: typing.Iterable[str]) -> None:
    lines = list(dict.fromkeys(broken))
    if lines:
        raise Failure("\n    ".join([f"{len(lines)} broken:", *lines]))


class Sites:
    """East has lost its database, west has a standby that hooks promote, and a third address takes what is posted."""

    def __init__(self, home: pathlib.Path) -> None:
        self.home = home
        self.east_database: Json = None
        self.posts: dict[str, list[Json]] = {}
        for address, port in ((EAST, 8080), (WEST, 8080), (OTHER, 8099)):
            self.serve(address, port)

    def database(self, address: str) -> Json:
        if address != WEST:
            return self.east_database
        promoted = (self.home / "promoted").exists()
        return {"role": "primary" if promoted else "standby", "epoch": 4 if promoted else 3, "system": "s1", "lag": 0.25, "load": 20}

    def serve(self, address: str, port: int) -> None:
        def respond(request: Request) -> None:
            if request.command == "POST":
                self.posts.setdefault(request.path, []).append(json.loads(request.body))
            body = self.database(address) if request.path == "/db" else {}
            request.reply(503 if body is None else 200, body)

        WebServer(address, port, respond, keep_alive=True)


def refuse_names() -> None:
    """A resolver that answers SERVFAIL: the alias of the configuration has only its recorded addresses."""
    resolver = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    resolver.bind((OTHER, 53))

    def serve() -> None:
        while True:
            query, client = resolver.recvfrom(512)
            resolver.sendto(query[:2] + struct.pack("!H", 0x8182) + query[4:], client)

    threading.Thread(target=serve, daemon=True).start()


def moved_to_now(text: str, written: int, now: int) -> str:
    """A record as if it had been written three seconds before `now`. Times are milliseconds since 1970, or in the format of RFC 3339."""
    shift = now - 3000 - written

    def moved(match: re.Match[str]) -> str:
        moment = int(match[0])
        return str(moment + shift) if abs(moment - written) < 30 * 86_400_000 else match[0]

    def moved_date(match: re.Match[str]) -> str:
        return (datetime.datetime.fromisoformat(match[0]) + datetime.timedelta(milliseconds=shift)).isoformat(timespec="milliseconds")

    return re.sub(r"\d{4}-\d\d-\d\dT[\d:]{8}\.\d{3}(?=Z)", moved_date, re.sub(r"\b\d{13}\b", moved, text))


def copy_state(release: pathlib.Path, home: pathlib.Path, written: int) -> None:
    """The state directory, as if the release had just stopped in `home`."""
    state, now = home / "state", int(time.time() * 1000)
    shutil.copytree(release / "state", state, ignore=shutil.ignore_patterns("*.db*"))
    for served in state.glob("served/*"):
        os.renames(f"{served}{RECORDED_HOME}", f"{served}{home}")
    for name in ("state.db", "journal.db"):
        old, new = sqlite3.connect(f"file:{release / 'state' / name}?immutable=1", uri=True), sqlite3.connect(state / name)
        new.executescript(moved_to_now("\n".join(old.iterdump()), written, now).replace(RECORDED_HOME, str(home)))
        new.execute(f"PRAGMA user_version={old.execute('PRAGMA user_version').fetchone()[0]}")
        old.close()
        new.close()


def record_state(home: pathlib.Path, release: pathlib.Path) -> None:
    """The inverse of `copy_state`, for a daemon that has ended. The records name no path of this machine."""
    state = release / "state"
    shutil.rmtree(state, ignore_errors=True)
    shutil.copytree(home / "state", state, ignore=shutil.ignore_patterns("*.db*", "lock"))
    for served in state.glob("served/*"):
        os.renames(f"{served}{home}", f"{served}{RECORDED_HOME}")
    for file in state.glob("signed-zones"):
        file.write_text(re.sub(r"(?<= file )\S+", lambda path: base64.b64encode(base64.b64decode(path[0]).replace(bytes(home), RECORDED_HOME.encode())).decode(),
                               file.read_text()))
    for name in ("state.db", "journal.db"):
        old, new = sqlite3.connect(home / "state" / name), sqlite3.connect(state / name)
        new.executescript("\n".join(old.iterdump()).replace(str(home), RECORDED_HOME))
        new.execute(f"PRAGMA user_version={old.execute('PRAGMA user_version').fetchone()[0]}")
        old.close()
        new.close()


def write_record(file: pathlib.Path, record: Json) -> None:
    """Writes JSON with one line for each element of its first two levels."""
    def text(value: Json, indent: str) -> str:
        if len(indent) > 2 or not isinstance(value, (dict, list)) or len(json.dumps(value)) < 120:
            return json.dumps(value)
        if isinstance(value, list):
            return "[\n" + ",\n".join(indent + text(element, indent + " ") for element in value) + f"\n{indent[1:]}]"
        return "{\n" + ",\n".join(f"{indent}{json.dumps(key)}: {text(inside, indent + ' ')}" for key, inside in value.items()) + f"\n{indent[1:]}}}"

    file.parent.mkdir(exist_ok=True)
    file.write_text(text(record, " ") + "\n")


def shares_of(fairway: Fairwayd, name: str, client: str = "192.0.2.1") -> dict[str, float]:
    sites = json.loads(fairway.get(f"/v1/explain?name={name}&client={client}"))["answer"]
    return {site["datacenter"]: round(site["probability"], 2) for site in sites}


def wait_for_lost_writes(fairway: Fairwayd, lost: Json) -> None:
    """Waits for the alarm with the count and the path that the rejoin hook has reported. Its other words may change."""
    def is_raised() -> bool:
        alarms = [a for a in fairway.status()["alarms"] if (a["id"], a["service"], a["datacenter"]) == ("lost_writes", lost["service"], lost["datacenter"])]
        return any(f" {lost['commits']} " in alarm["text"] and lost["path"] in alarm["text"] for alarm in alarms)

    wait_until(f"{fairway.name} reports the lost writes {lost}", is_raised, 20, every=0.2)


def remote_control(home: pathlib.Path) -> http.client.HTTPConnection:
    return http.client.HTTPSConnection(OWN, 9554, timeout=20, context=ssl.create_default_context(cafile=home / "ca.pem"))


def external_dns(home: pathlib.Path, method: str, body: Json = None) -> http.client.HTTPResponse:
    """A request of ExternalDNS in east."""
    login = base64.b64encode(f"fairway:east-{TOKEN}".encode()).decode()
    connection = remote_control(home)
    kind = "application/external.dns.webhook+json;version=1"
    connection.request(method, "/v1/external-dns/east/records", body and json.dumps(body), {"Accept": kind, "Content-Type": kind, "Authorization": f"Basic {login}"})
    return connection.getresponse()


def external_dns_records(home: pathlib.Path) -> Json:
    return json.load(external_dns(home, "GET"))


def names_answered(fairway: Fairwayd, name: str) -> list[str]:
    """All that is answered for a name: a weighted service names one of its sites each time."""
    return sorted({str(record.data) for _ in range(100) for record in fairway.ask(name).answers})


def dig(zone: str, kind: str) -> list[list[str]]:
    """The words of each record of the answer, from its type on."""
    command = ["dig", f"@{OWN}", "-p", "5353", "+tcp", "+dnssec", "+noall", "+answer", zone, kind]
    return [line.split()[3:] for line in subprocess.check_output(command, text=True).splitlines()]


def serial_of(zone: str) -> int:
    return int(dig(zone, "SOA")[0][3])


def keys_of(zone: str) -> Json:
    """How many keys are published, offered to the parent zone, and sign."""
    def count(kind: str, of: str) -> int:
        return sum(record[0] == kind and record[1] != "0" for record in dig(zone, of))  # flags 0 asks to remove the DS record
    return {"DNSKEY": count("DNSKEY", "DNSKEY"), "CDNSKEY": count("CDNSKEY", "CDNSKEY"), "sign keys": count("RRSIG", "DNSKEY"),
            "sign records": count("RRSIG", "SOA")}
