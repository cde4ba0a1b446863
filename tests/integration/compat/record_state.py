"""Records the state directory of a release, and what it holds, for compat.py. FAIRWAY_BUILD must be a build of that release.

    python3 -B record_state.py RELEASE

It runs tests/compat/RELEASE/config, and brings the sites into the state in which compat.py begins. That takes two minutes.
"""

import json
import pathlib
import re
import socket
import struct
import sys
import threading
import time

from compat_standbys import HALTED, LOCKED, RESTORED, VOLUME, WARM, Standbys
from compat_world import (EAST, OTHER, OWN, RELEASES, SHOP, WEST, Json, Sites, copy_configuration, enter_namespace, external_dns, external_dns_records,
                          keys_of, names_answered, record_state, serial_of, shares_of, wait_for_lost_writes, write_record)
from world import Fairwayd, Lab, wait_until
from lab.pki import certificate, server_context
from lab.web import Request, WebServer

RELEASE = RELEASES / sys.argv[1]
LOST_WRITES = {"service": "lost.gtm.example.com", "datacenter": "east", "commits": 7, "path": "/srv/lost.before"}
PARTIAL = "partial.gtm.example.com"


def full(*labels: str) -> list[str]:
    return [f"{label}.gtm.example.com" for label in labels]


def pick(value: Json, *keys: str) -> Json:
    return {key: value[key] for key in keys}


def resolve_alias() -> None:
    """A resolver that has the address of west for every name."""
    resolver = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    resolver.bind((OTHER, 53))

    def serve() -> None:
        while True:
            query, client = resolver.recvfrom(512)
            question = query[12:query.index(b"\0", 12) + 5]
            answer = b"\xc0\x0c" + struct.pack("!HHIH", 1, 1, 1, 4) + socket.inet_aton(WEST) if question[-4:-2] == b"\0\1" else b""
            resolver.sendto(query[:2] + struct.pack("!5H", 0x8580, 1, bool(answer), 0, 0) + question + answer, client)

    threading.Thread(target=serve, daemon=True).start()


def serve_kubernetes(home: pathlib.Path, address: str, annotations: dict[str, dict[str, str]]) -> None:
    """An API server whose services have its own address, and never change."""
    services = [{"metadata": {"namespace": "shop", "name": name, "resourceVersion": "1", "annotations": {f"fairway.io/{k}": v for k, v in notes.items()}},
                 "status": {"loadBalancer": {"ingress": [{"ip": address}]}}} for name, notes in annotations.items()]

    def respond(request: Request) -> None:
        if "watch=" in request.path:
            threading.Event().wait()
        request.reply(200, {"metadata": {"resourceVersion": "1"}, "items": services if request.path.startswith("/api/v1/services") else []})

    certificate(home, f"api-{address}", address=address)
    WebServer(address, 6443, respond, tls=server_context(home, f"api-{address}"))


class World:
    """Every database has its primary in east."""

    def __init__(self, lab: Lab) -> None:
        lab.replace_file("/etc/resolv.conf", f"nameserver {OTHER}\n")
        self.fairway = Fairwayd(lab, "")
        self.fairway.dns, self.fairway.http = (OWN, 5353), (OWN, 9553)
        self.home = self.fairway.home
        copy_configuration(RELEASE, self.home)
        self.sites, self.standbys = Sites(self.home), Standbys(self.home)
        self.sites.east_database = {"role": "primary", "epoch": 3, "system": "s1", "load": 40}
        self.standbys.running = {(VOLUME, "east"), (RESTORED, "east")}
        for name in ("volume", "restored", "halted", "lost", "partial"):
            self.standbys.set_roles(name, east="primary", west="standby")
        self.standbys.locked_status = 200
        resolve_alias()
        joined, published, named = full("joined", "published", "named")
        serve_kubernetes(self.home, EAST, {"front": {}, "team": {"service": joined, "weight": "7"}})
        serve_kubernetes(self.home, WEST, {"team": {"service": joined, "weight": "3"}, "web": {"service": published}, "spare": {"service": named, "drain": "true"}})
        self.fairway.start()
        self.stores_at = time.monotonic() + 75  # round trips are written once a minute

    def wait_for_step(self, name: str, step: str) -> None:
        wait_until(f"the switch of {name} is at '{step}'", lambda: (self.fairway.service(name)["switch"] or {}).get("step") == step, 30, every=0.5)


def give_overrides(world: World) -> None:
    """Services join, and an operator gives each kind of override."""
    fairway = world.fairway
    external_dns(world.home, "POST", {"create": [
        {"dnsName": "published.gtm.example.com", "recordType": "A", "targets": [EAST], "recordTTL": 60, "setIdentifier": "blue",
         "labels": {"resource": "ingress/shop/web"}, "providerSpecific": [{"name": "webhook/weight", "value": "3"}]},
        {"dnsName": "a-published.gtm.example.com", "recordType": "TXT", "targets": ['"heritage=external-dns,external-dns/owner=east"']}]})
    for name in full("joined", "published", "canary", "cooled", "www", "forced", "frozen", "locked"):
        wait_until(f"{name} is served from both sites", lambda: names_answered(fairway, name) == [EAST, WEST], 20, every=0.5)
    world.standbys.locked_status = 401
    (world.home / "rtt.csv").write_text("".join(f"{network},{site}\n" for network in ("203.0.113.0/24", "2001:db8:1::/48") for site in ("east,71.8", "west,18.2") * 4))
    fairway.ctl("latency", "--add", world.home / "rtt.csv")
    fairway.ctl("weight", "canary", "east=80", "west=20", "--reason", "canary")
    for name in ("latched", "g1"):
        fairway.ctl("failover", name, "--to", "west")
    for command in ("drain cooled east --share 50%", "drain pool --address 192.0.2.11", "drain www west", "maintenance works east", "force down forced east",
                    "force up forced west", "freeze frozen"):
        fairway.ctl(*command.split(), "--reason", "planned work", "--for", "20h")
    fairway.ctl("preflight", WARM)
    fairway.ctl("preflight", "refused", expect=1)


def lose_databases(world: World) -> None:
    """The databases in east fail, and their failovers end or wait."""
    fairway, standbys = world.fairway, world.standbys
    wait_until("the login is refused", lambda: "401" in json.dumps([m for m in fairway.status()["members"] if ":8086" in json.dumps(m)]), 10, every=0.5)
    world.sites.east_database, standbys.locked_status = None, None
    for name in ("volume", "restored", "halted", "lost", "partial"):
        standbys.set_roles(name, east="fenced")
    for name in (VOLUME, RESTORED):
        wait_until(f"{name} has lost its database", lambda: fairway.endpoint(name, "east")["stateful"] == "unready", 20, every=0.5)
    standbys.running.clear()
    for name in (SHOP, VOLUME, RESTORED):
        world.wait_for_step(name, "awaiting approval")
    fairway.ctl("approve", fairway.service(VOLUME)["switch"]["id"], "--reason", "the volume is lost")
    world.wait_for_step(VOLUME, "await role")
    for name in (HALTED, LOST_WRITES["service"], PARTIAL):
        wait_until(f"{name} has failed over", lambda: fairway.addresses(name) == [WEST] and not fairway.service(name)["switch"], 40, every=0.5)
    standbys.set_roles("partial", east="standby")
    standbys.set_roles("lost", east="unknown")
    wait_for_lost_writes(fairway, LOST_WRITES)
    wait_until("the configuration and the round trips are stored", lambda: (fairway.state / "served" / "1").exists() and time.monotonic() > world.stores_at, 90, every=1)


def services_record(fairway: Fairwayd) -> Json:
    services = {service["name"]: service for service in fairway.status()["services"]}
    return {
        "active": {name: s["active"] for name, s in services.items() if s["policy"].startswith("active_passive")},
        "followed": {name: s["followed"] for name, s in services.items() if s["followed"]},
        "switches": {name: pick(s["switch"], "id", "cause", "step", "from", "to", "resume", "fence_begun", "approved") for name, s in services.items() if s["switch"]},
        "answers": {name: names_answered(fairway, name) for name in services if name not in (LOCKED, *full("works", "near", "by-place", "resident", "cdn"))},
        "shares": {name: shares_of(fairway, name) for name in full("joined", "published", "canary", "cooled", "resident", "works")},
        "latency_map": {client: shares_of(fairway, "near.gtm.example.com", client) for client in ("198.18.0.1", "198.18.1.1")},
        "cold": {name: {e["datacenter"]: e["cold"] for e in services[name]["endpoints"]} for name in (VOLUME, RESTORED, WARM)},
        "preflights": {name: [pick(p, "datacenter", "warnings") for p in services[name]["preflights"]] for name in full("warm", "refused")},
        "failover_ready": {WARM: services[WARM]["automatic_failover"]["ready"]}}


def past_record(fairway: Fairwayd) -> Json:
    report = json.loads(fairway.ctl("--json", "report", "--since", "2h"))
    return {
        "incidents": [incident["id"] for incident in report["incidents"]],
        # The return of the database of `locked` ends its incident, and the others that are left out are raised with a delay.
        "open_incidents": {i["id"]: i["uid"] for i in fairway.status()["incidents"] if not re.search("8086|^node-|^kubernetes-|not_ready", i["id"])},
        "outages": {s["name"]: pick(s["last_outage"], "datacenter", "cause", "end", "to", "planned", "needs_hooks")
                    for s in report["services"] if s["last_outage"] and s["name"] != LOCKED},
        "history": [pick(entry, "number", "kind", "what", "service", "datacenter", "operator", "from")
                    for entry in json.loads(fairway.get("/v1/history?limit=1000"))["entries"]]}


def record(world: World) -> None:
    fairway, status = world.fairway, world.fairway.status()
    record = {
        "generation": status["generation"],
        "overrides": [pick(override, "id", "kind", "service", "datacenter", "reason", "operator") for override in status["overrides"]],
        **services_record(fairway),
        "round_trips": {n["network"]: {s["datacenter"]: round(s["mean_ms"]) for s in n["sites"]} for n in json.loads(fairway.get("/v1/latency"))["networks"]},
        "keys": {zone: keys_of(zone) for zone in ("rolling.example", "leaving.example", "bare.example")},
        "serials": {"copied.example": serial_of("copied.example")},
        "external_dns": external_dns_records(world.home),
        "alarms": [[alarm["id"], alarm["service"]] for alarm in status["alarms"] if alarm["id"] == "promote_failed"],
        "hook_output": "output of a hook",
        "lost_writes": LOST_WRITES,
        **past_record(fairway)}
    fairway.stop()
    write_record(RELEASE / "recorded" / "state.json", {"written_ms": int(time.time() * 1000), **record})
    record_state(world.home, RELEASE)


enter_namespace()
with Lab() as own_lab:
    sites = World(own_lab)
    give_overrides(sites)
    lose_databases(sites)
    record(sites)
