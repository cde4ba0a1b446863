"""The name servers that incidents.py compares. Each product serves the same two names and probes the same web servers."""

import dataclasses
import pathlib

from lab import Fairwayd, Lab, Process

PORTS = {"Fairway": 53, "gdnsd": 5301, "PowerDNS": 5302}
WEB_PORT = 8080
REFERENCES = ("10.0.0.2", "10.0.0.3")
ACTIVE_PASSIVE, WEIGHTED = "www.gtm.test", "api.gtm.test"

FAIRWAY = """node: {name: $node}
dns: {listen: ["$listen:53"], threads: 1}
http: {listen: "$http"}
control: {socket: $socket}
state: {directory: $state}
self_doubt: {references: [$references]}
cluster:
  name: bench
  pair: true
  tls: {cert: "$pki/$node.pem", key: "$pki/$node.key", ca: "$pki/ca.pem"}
  nodes:
    ns1: {datacenter: east, url: "https://$ns1:9555"}
    ns2: {datacenter: west, url: "https://$ns2:9555"}
zones: {gtm.test: {nameservers: {ns1: [$ns1], ns2: [$ns2]}}}
datacenters: {east: {}, west: {}}
checks: {web: {type: http, host: www.gtm.test, port: $port, path: /healthz}}
services:
  www.gtm.test: {policy: active_passive, application: web, endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}}}
  api.gtm.test: {policy: weighted, application: web, endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}}}
"""
# The thresholds correspond to Fairway's default `fall` and `rise`. gdnsd requires a timeout below the interval.
GDNSD = """options => {{ listen => {listen}:{dns_port}, udp_threads => 1, tcp_threads => 1, run_dir => {home}/run, state_dir => {home}/state }}
service_types => {{
  web => {{
    plugin => http_status, vhost => www.gtm.test, port => {port}, url_path => /healthz,
    interval => 2, timeout => 1, down_thresh => 3, ok_thresh => 3, up_thresh => 5
  }}
}}
plugins => {{
  metafo => {{ resources => {{ www => {{ service_types => web, datacenters => [east, west], dcmap => {{ east => {east}, west => {west} }} }} }} }}
  weighted => {{ api => {{ service_types => web, up_thresh => 0.01, east => [{east}, 1], west => [{west}, 1] }} }}
}}
"""
# PowerDNS 4.7 has no thresholds, and its timeout is 2 s. The packet cache is off, because it would delay every change.
POWERDNS = """launch=bind
bind-config={home}/named.conf
socket-dir={home}
local-address={listen}
local-port={dns_port}
security-poll-suffix=
enable-lua-records=shared
lua-health-checks-interval=2
cache-ttl=0
distributor-threads=1
signing-threads=1
"""
APEX = "@ 3600 SOA ns1 hostmaster 1 3600 600 86400 5\n@ 3600 NS ns1\n@ 3600 NS ns2\nns1 3600 A {ns1}\nns2 3600 A {ns2}\n"
GDNSD_RECORDS = "www 10 DYNA metafo!www\napi 10 DYNA weighted!api\n"
POWERDNS_RECORDS = """www 10 LUA A "ifurlup('http://www.gtm.test:{port}/healthz', {{ {{'{east}'}}, {{'{west}'}} }})"
api 10 LUA A "ifurlup('http://www.gtm.test:{port}/healthz', {{ {{'{east}', '{west}'}} }})"
"""


@dataclasses.dataclass(frozen=True)
class Addresses:
    """The name servers and web servers of one incident."""
    ns1: str
    ns2: str
    east: str
    west: str


def start_name_servers(lab: Lab, label: str, node: str, addresses: Addresses) -> Fairwayd:
    """Starts all three products for `node`, in the caller's network namespace. The node's certificate must be in the lab's directory."""
    values = {**dataclasses.asdict(addresses), "listen": getattr(addresses, node), "port": WEB_PORT}

    def configure(product: str, files: dict[str, str]) -> pathlib.Path:
        home = lab.directory / f"{product}-{label}"
        for name, template in files.items():
            (home / name).parent.mkdir(parents=True, exist_ok=True)
            (home / name).write_text(template.format(home=home, dns_port=PORTS[product], **values))
        return home

    home = configure("gdnsd", {"config": GDNSD, "zones/gtm.test": APEX + GDNSD_RECORDS})
    Process(lab, home.name, ["gdnsd", "-c", home, "start"])
    home = configure("PowerDNS", {"pdns.conf": POWERDNS, "zone": APEX + POWERDNS_RECORDS,
                                  "named.conf": 'zone "gtm.test" {{ type master; file "{home}/zone"; }};\n'})
    Process(lab, home.name, ["pdns_server", f"--config-dir={home}"])
    references = ", ".join(f'"tcp://{address}:{WEB_PORT}"' for address in REFERENCES)
    return Fairwayd(lab, FAIRWAY, name=f"fairwayd-{label}", node=node, pki=lab.directory, references=references, **values).start()
