#!/usr/bin/env python3
"""Locating clients: layouts of GeoIP databases, client subnets and their scope, replaced files, and the packaged examples."""

from __future__ import annotations

import collections
import ipaddress
import os
import time

import yaml

from latency_world import ADDRESSES, CITIES_HEAD, NAME, Steering, at, branches, record_at, service
from world import ROOT, Fairwayd, Lab, Silence, check, equal, story, tell, wait_until
from lab import mmdb
from lab.external_dns import ExternalDns, record
from lab.fairwayd import ControlSocket

COUNTRY, CONTINENT, REGION, ASN, OFFICE = (f"{label}.gtm.example.com" for label in ("country", "continent", "region", "asn", "office"))
CONDITIONS = {COUNTRY: "country: SE", CONTINENT: "continent: EU", REGION: "region: SE-AB", ASN: "asn: 64500"}
GEO = "".join(service(name, branches((when, "sto"))) for name, when in CONDITIONS.items())
STOCKHOLM = mmdb.city(59.3, 18.1, "SE", "EU")
# Each record is of a client in Sweden, with the services that it gives enough for.
LAYOUTS: dict[str, tuple[mmdb.Record, set[str]]] = {
    "MaxMind City": (STOCKHOLM | {"subdivisions": [{"iso_code": "AB"}]}, {NAME, COUNTRY, CONTINENT, REGION}),
    "MaxMind Enterprise": (STOCKHOLM | {"subdivisions": [{"iso_code": "X"}, {"iso_code": "AB"}], "traits": {"autonomous_system_number": 64500}},
                           {NAME, COUNTRY, CONTINENT, REGION, ASN}),
    "MaxMind ASN": ({"autonomous_system_number": 64500}, {ASN}),
    "DB-IP Country": ({"country": {"iso_code": "SE"}, "continent": {"code": "EU"}}, {NAME, COUNTRY, CONTINENT}),
    "IPinfo Lite": ({"country": "Sweden", "country_code": "SE", "continent": "Europe", "continent_code": "EU", "asn": "AS64500"},
                    {NAME, COUNTRY, CONTINENT, ASN}),
    "IPinfo Country": ({"country": "SE", "continent": "EU"}, {NAME, COUNTRY, CONTINENT}),
    "IPinfo Location": ({"country": "SE", "region_code": "AB", "lat": "59.3", "lng": "18.1"}, {NAME, COUNTRY, CONTINENT, REGION}),
    "IPinfo, coordinates as text": ({"latitude": "59.3", "longitude": "18.1"}, {NAME}),
    "ip-location-db City": ({"country_code": "SE", "latitude": mmdb.float32(59.3), "longitude": mmdb.float32(18.1)}, {NAME, COUNTRY, CONTINENT}),
    "ip-location-db, coordinates alone": ({"latitude": mmdb.float32(59.3), "longitude": mmdb.float32(18.1)}, {NAME}),
}
WITH_DATABASE = "clients: {geoip: [where.mmdb]}\nservices:\n"
RESOLVER, OFFICE_RESOLVER = "127.0.50.1", "127.0.60.1"  # the first is in Frankfurt
UNKNOWN = "31.0.0.0/24"
ALL = "all.gtm.example.com"
SUBNETS = f"""
clients:
  geoip: [where.mmdb]
  networks:
    {RESOLVER}/32: {{country: DE, latitude: 50.1, longitude: 8.7}}
    10.9.0.0/16: {at("sin")}
    10.10.0.0/16: {{country: SE}}
services:
""" + service() + service(ALL, "all") + service(COUNTRY, branches(("country: DE", "fra"))) + service(OFFICE, branches((f"networks: [{OFFICE_RESOLVER}/32]", "ams")))
# 30.0.0.0/16 has many places around Frankfurt. Only one network of 30.1.0.0/16 is not in New York.
PLACES = {f"30.0.{n}.0/24": mmdb.city(47 + n % 3, 8 + n % 7, "DE") for n in range(256)} | {
    "30.1.0.0/16": record_at("nyc", "US"), "30.1.77.0/24": record_at("sin", "SG"), "2a00:1::/32": record_at("sto", "SE")}
DAY = 86_400


class World:
    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.fairway = Steering(lab, "subnets", SUBNETS, {"where.mmdb": PLACES}).start()

    def via_resolver(self, subnet: str | None, name: str = NAME) -> str:
        return self.fairway.site(subnet, name, source=RESOLVER)


@story("the layouts of MaxMind, DB-IP, IPinfo and ip-location-db are read")
def _(world: World) -> None:
    files = {f"layout{n}.mmdb": {f"30.0.{n}.0/24": content} for n, (content, _) in enumerate(LAYOUTS.values())}
    fairway = Steering(world.lab, "layouts", f"clients: {{geoip: [{', '.join(files)}]}}\nservices:\n" + service() + GEO, files).start()
    found = {layout: {name for name in (NAME, *CONDITIONS) if fairway.site(f"30.0.{n}.0/24", name) == "sto"} for n, layout in enumerate(LAYOUTS)}
    equal({layout: names for layout, names in found.items() if names != LAYOUTS[layout][1]}, {}, "layouts for which other services answer sto")
    fairway.stop()


@story("check-config names a database that lacks what a policy needs")
def _(world: World) -> None:
    fairway = Steering(world.lab, "lacking", "")
    office = ("networks: [203.0.113.0/24]", "ams")
    for policy, lacking, sufficient in (("latency", "MaxMind ASN", "IPinfo Lite"), (branches(office, ("country: SE", "sto")), "MaxMind ASN", "IPinfo Lite"),
                                        (branches(office, ("asn: 64500", "sto")), "MaxMind City", "MaxMind Enterprise"),
                                        (branches(office, ("region: SE-AB", "sto")), "DB-IP Country", "MaxMind City")):
        fairway.configure(CITIES_HEAD + WITH_DATABASE + service(policy=policy))
        for layout in (lacking, sufficient):
            mmdb.write(fairway.home / "where.mmdb", {"30.0.0.0/16": LAYOUTS[layout][0]})
            warnings = fairway.warnings()
            equal(any("where.mmdb" in warning for warning in warnings), layout == lacking, f"{layout} for {policy}: {warnings}")


@story("check-config warns of a datacenter without a location")
def _(world: World) -> None:
    fairway = Steering(world.lab, "nowhere", "", {"where.mmdb": {"30.0.0.0/16": STOCKHOLM}})
    for head, warned in ((CITIES_HEAD, False), (CITIES_HEAD.replace(at("sin"), "{}"), True)):
        warnings = fairway.configure(head + WITH_DATABASE + service()).warnings()
        equal(any("sin" in warning and "latitude" in warning for warning in warnings), warned, f"the warnings {warnings}")


@story("a private or unknown client subnet counts as its resolver")
def _(world: World) -> None:
    for subnet in (None, "0.0.0.0/0", "192.168.1.0/24", "10.1.2.0/24", "127.0.0.1/32", "fd00:1::/56", UNKNOWN):
        equal((world.via_resolver(subnet), world.via_resolver(subnet, COUNTRY)), ("fra", "fra"), f"the answers for {subnet}")


@story("a located client subnet does not count as its resolver")
def _(world: World) -> None:
    equal([world.via_resolver(subnet) for subnet in ("10.9.1.0/24", "30.1.77.0/24", "2a00:1:2::/48")], ["sin", "sin", "sto"], "the answers")
    equal(world.via_resolver("10.10.1.0/24"), "sto", "a network with only a country")
    equal(world.via_resolver("30.1.77.0/24", COUNTRY), "nyc", "a country that no branch names")


@story("a corrected country has its own continent and center, and inherits them only from a record of that country")
def _(world: World) -> None:
    config = WITH_DATABASE.replace("]}", "], networks: {30.0.1.0/24: {country: DE}, 30.1.1.0/24: {country: US}}}") + service() + GEO
    fairway = Steering(world.lab, "corrected", config, {"where.mmdb": {
        "30.0.0.0/16": mmdb.city(40.7, -74.0, "US", "NA"), "30.1.0.0/16": mmdb.city(13.4, 144.8, "US", "OC")}}).start()
    equal([fairway.site(subnet) for subnet in ("30.0.1.0/24", "30.0.2.0/24", "30.1.1.0/24")], ["fra", "nyc", "sin"], "by distance")
    equal([fairway.site(subnet, CONTINENT) for subnet in ("30.0.1.0/24", "30.0.2.0/24")], ["sto", "nyc"], "by continent")
    fairway.stop()


@story("round trips of a subnet do not change its place")
def _(world: World) -> None:
    mixed, office, abroad = "mixed.gtm.example.com", "10.5.0.0/24", "30.1.77.0/24"
    policy = "{type: geo, branches: [{when: {country: DE}, strict: true, policy: {type: active_passive, order: [fra]}}, {policy: latency}]}"
    fairway = Steering(world.lab, "measured", SUBNETS + service(mixed, policy), {"where.mmdb": PLACES}).start()
    fairway.report((subnet, site, ms) for subnet in (office, abroad) for site, ms in (("sto", 5), ("nyc", 90), ("sin", 90)) for _ in range(3))
    fairway.await_site(office, "sto")
    equal([fairway.site(office, name, RESOLVER) for name in (NAME, COUNTRY, mixed)], ["sto", "fra", "fra"], "behind a German resolver")
    equal(fairway.site(office, mixed), "sto", "behind an unknown resolver")
    equal([fairway.site(abroad, name, RESOLVER) for name in (COUNTRY, mixed)], ["nyc", "sto"], "a subnet that the database locates")
    fairway.stop()


@story("only a private subnet inherits the resolver's membership in the networks of a branch")
def _(world: World) -> None:
    equal([world.fairway.site(subnet, OFFICE, OFFICE_RESOLVER) for subnet in (None, "192.168.1.0/24", UNKNOWN)], ["ams", "ams", "nyc"], "the answers")


@story("each address of an answer comes first equally often, over UDP and TCP")
def _(world: World) -> None:
    for tcp in (False, True):
        answers = [[record.data for record in world.fairway.ask(ALL, tcp=tcp).answers] for _ in range(500)]
        equal({tuple(sorted(answer)) for answer in answers}, {tuple(sorted(ADDRESSES.values()))}, "the addresses")
        first = collections.Counter(answer[0] for answer in answers)
        check(len(first) == 5 and min(first.values()) > 50, f"the first addresses: {first}")


@story("the scope is as wide as the answer is the same, and no wider")
def _(world: World) -> None:
    fairway = world.fairway
    wait_until("all places around Frankfurt share one scope", lambda: {fairway.scope(f"30.0.{n}.0/24") for n in (0, 100, 255)} == {16}, 20)
    equal([fairway.scope(f"30.1.{n}.0/24") for n in (77, 76, 0, 200)], [24, 24, 18, 17], "the scopes around a network in Singapore")
    covered = ipaddress.ip_network(("31.0.0.0", fairway.scope(UNKNOWN, source=RESOLVER)), strict=False)
    check(not covered.overlaps(ipaddress.ip_network("30.1.0.0/16")), f"the resolver's own answer is valid for {covered}")
    fairway.ctl("drain", "--datacenter", "sin", "--reason", "maintenance")
    wait_until("the drain applies", lambda: fairway.site("30.1.77.0/24") != "sin", 10)
    equal(fairway.scope("30.1.76.0/24"), 24, "beside the network that has failed over")
    fairway.ctl("undrain", "--datacenter", "sin")
    fairway.await_site("30.1.77.0/24", "sin")


@story("status and metrics show the age of each file and the share of queries that were not located")
def _(world: World) -> None:
    config = "clients: {geoip: [where.mmdb], latency: map.csv}\nservices:\n" + service() + service(OFFICE, "all")
    fairway = Steering(world.lab, "status", config)
    mmdb.write(fairway.home / "where.mmdb", {"30.0.0.0/16": STOCKHOLM}, built=time.time() - 40 * DAY)
    (fairway.home / "map.csv").write_text("30.1.0.0/24,fra,5\n")
    os.utime(fairway.home / "map.csv", (time.time() - 3 * DAY,) * 2)
    fairway.start()
    for subnet in ("30.0.1.0/24", "30.0.2.0/24", "30.1.0.0/24", UNKNOWN):
        fairway.site(subnet)
        fairway.site(subnet, OFFICE)
    clients = wait_until("four queries are counted", lambda: (c := fairway.status()["clients"])["queries"] >= 4 and c, 10)
    equal((clients["queries"], clients["unlocated"], clients["unlocated_share"]), (4, 1, 0.25), "the counts")
    equal({(os.path.basename(f["file"]), f["kind"], round(f["age_seconds"] / DAY)) for f in clients["files"]},
          {("where.mmdb", "geoip", 40), ("map.csv", "latency", 3)}, "the files")
    wait_until("the metrics have the counts", lambda: fairway.metric("fairway_dns_unlocated_share") == 0.25, 10)
    equal([fairway.metric("fairway_dns_location_queries_total", result=result) for result in ("located", "unlocated")], [3, 1], "the counters")
    equal([round(fairway.metric("fairway_data_file_age_seconds", kind=kind) / DAY) for kind in ("geoip", "latency")], [40, 3], "the ages")
    said = fairway.ctl("status")
    check(all(text in said for text in ("where.mmdb", "map.csv", "25")), said)
    fairway.stop()


@story("a replaced database applies without a reload and blocks no drain; a damaged or poorer one changes nothing")
def _(world: World) -> None:
    shop, addresses = "shop.gtm.example.com", {"nyc": "192.0.2.1", "fra": "192.0.2.3"}
    fairway = Steering(world.lab, "replaced", """
kubernetes:
  nyc: {external_dns_token_file: token}
  fra: {external_dns_token_file: token}
  services: [{names: ["*.gtm.example.com"], template: web}]
templates: {web: {policy: all, unchecked: true}}
""" + WITH_DATABASE + service(), {"where.mmdb": {"30.0.0.0/16": record_at("fra", "DE")}})
    file, token = fairway.home / "where.mmdb", fairway.home / "token"
    token.write_text("a-token-0123456789abcdef\n")
    token.chmod(0o600)
    fairway.start()
    publishers = {site: ExternalDns(lambda: ControlSocket(fairway.socket), site) for site in addresses}

    def shop_is(sites: str) -> bool:
        try:
            return fairway.site(None, shop) == sites
        except Silence:  # a service that has just joined is not decided yet
            return False
    for site, address in addresses.items():
        publishers[site].apply({"create": [record(shop, address)]})
    wait_until("the name is published", lambda: shop_is("nyc+fra"), 20)

    for content, site in ((file.read_bytes()[:100], "sto"), (mmdb.database({"30.0.0.0/16": LAYOUTS["MaxMind ASN"][0]}), "sin")):
        before = fairway.site("30.0.0.0/24")
        file.write_bytes(content)
        wait_until("the alarm names the file", lambda: any(a["id"] == "data_file" and file.name in a["text"] for a in fairway.status()["alarms"]), 20, 0.1)
        equal(fairway.site("30.0.0.0/24"), before, "with the refused database")
        mmdb.write(file, {"30.0.0.0/16": record_at(site, "DE")})
        fairway.await_site("30.0.0.0/24", site)
        wait_until("the alarm is resolved", lambda: "data_file" not in fairway.alarms(), 20)
    publishers["fra"].apply({"updateNew": [record(shop, addresses["fra"], drain="true")]})
    wait_until("the drain applies", lambda: shop_is("nyc"), 20)
    fairway.stop()


@story("a freeze holds a replaced database back, and an empty map raises its alarm after a restart, too")
def _(world: World) -> None:
    fairway = Steering(world.lab, "frozen", WITH_DATABASE.replace("]}", "], latency: map.csv}") + service(),
                       {"where.mmdb": {"30.0.0.0/16": record_at("fra", "DE")}})
    (fairway.home / "map.csv").write_text("")
    fairway.start()
    wait_until("the alarm about the map", lambda: "data_file" in fairway.alarms(), 20)
    fairway.ctl("freeze", "--reason", "audit")
    mmdb.write(fairway.home / "where.mmdb", {"30.0.0.0/16": record_at("sin", "SG")})
    (fairway.home / "map.csv").write_text("prefix,datacenter,milliseconds\n")
    for _ in range(12):  # a file is read within 4 s
        equal(fairway.site("30.0.0.0/24"), "fra", "during the freeze")
        time.sleep(0.5)
    fairway.ctl("unfreeze")
    fairway.await_site("30.0.0.0/24", "sin")
    wait_until("the alarm is resolved", lambda: "data_file" not in fairway.alarms(), 20)
    fairway.stop()


@story("a map of 100,000 different networks loads")
def _(world: World) -> None:
    fairway = Steering(world.lab, "large", "clients: {latency: map.csv}\nservices:\n" + service())
    networks = [f"{30 + (n >> 16)}.{n >> 8 & 255}.{n & 255}.0/24" for n in range(100_000)]
    (fairway.home / "map.csv").write_text("".join(f"{network},fra,{1 + n % 317}\n{network},sin,{1 + n // 317}\n" for n, network in enumerate(networks)))
    fairway.start(wait=False).wait_ready(within=60)
    equal([fairway.site(networks[n]) for n in (316, 317, 99_854, 99_999)], ["sin", "fra", "sin", "fra"], "the answers")
    fairway.stop()


def run_example(lab: Lab, name: str, records: dict[str, mmdb.Record]) -> Fairwayd:
    """Starts a packaged example on loopback, without its probes, and with the database that its comment offers."""
    file = ROOT / "packaging" / "examples" / name
    fairway = Fairwayd(lab, CITIES_HEAD, name=f"fairwayd-{file.stem}")
    result = fairway.try_ctl("check-config", "--offline", file)
    lacks_database = ["no client on the Internet" in line for line in result.stderr.splitlines()]
    equal((result.returncode, lacks_database), (0, [True] if name == "latency.yaml" else []), f"check-config {name}: {result.stderr}")
    example, own = yaml.safe_load(file.read_text().replace("# geoip:", "geoip:")), yaml.safe_load(fairway.config.read_text())
    example["clients"]["geoip"] = [str(mmdb.write(fairway.home / "city.mmdb", records)) for _ in example["clients"]["geoip"]]
    del example["checks"], example["self_doubt"]
    for keys in example["services"].values():
        del keys["application"]
        keys["unchecked"] = True
    fairway.config.write_text(yaml.safe_dump(example | {key: own[key] for key in ("dns", "http", "control", "state")}, sort_keys=False))
    check("on the Internet" not in fairway.try_ctl("check-config", "--offline", fairway.config).stderr, "a warning with the database")
    return fairway.start()


@story("the examples warn only of the missing database, and give the answers that they describe")
def _(world: World) -> None:
    fra, iad, sin = "192.0.2.10", "198.51.100.10", "203.0.113.10"
    paris, toronto, sydney, dubai = (f"30.0.{n}.0/24" for n in range(4))
    records: dict[str, mmdb.Record] = {paris: mmdb.city(48.9, 2.4, "FR"), toronto: mmdb.city(43.7, -79.4, "CA"),
                                       sydney: mmdb.city(-33.9, 151.2, "AU"), dubai: mmdb.city(25.2, 55.3, "AE")}
    for name, expected, without_fra in (
            ("latency.yaml", {"10.1.0.0/24": fra, "10.2.0.0/24": iad, "10.3.0.0/24": sin, paris: fra, toronto: iad, sydney: sin, UNKNOWN: fra}, iad),
            ("geo.yaml", {"10.1.0.0/24": fra, "10.2.0.0/24": iad, "10.3.0.0/24": sin, "10.99.0.0/24": sin,
                          paris: fra, toronto: iad, sydney: sin, dubai: fra}, iad)):
        fairway = run_example(world.lab, name, records)
        equal({subnet: "+".join(fairway.ask(NAME, subnet=subnet).addresses) for subnet in expected}, expected, name)
        fairway.ctl("drain", "--datacenter", "fra", "--reason", "maintenance")
        wait_until(f"{name}: Paris fails over", lambda: fairway.ask(NAME, subnet=paris).addresses == [without_fra], 10)
        fairway.stop()


tell(World)
