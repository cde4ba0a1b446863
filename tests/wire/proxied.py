#!/usr/bin/env python3
"""Behind dnsdist, which is from Debian and speaks the PROXY protocol: Fairway still knows where each client is."""

import pathlib
import socket
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Fairwayd, Process, check, equal, story, tell, wait_until  # noqa: E402
from lab.dns import exchange_tcp, parse, query, read_exactly  # noqa: E402

CONFIG = """
dns: {listen: ["$dns"], proxy_from: ["$proxy/32"]}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones: {example: {nameservers: {ns1: [$dns_address]}}}
clients: {latency: latency.csv}
datacenters: {east: {}, west: {}}
services:
  near.example:
    policy: latency
    unchecked: true
    endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}
"""
DNSDIST = """
setLocal("{address}:{port}")
setACL({{"127.0.0.0/8"}})
setSecurityPollSuffix("")
newServer({{address="{fairway}", source="{address}", useProxyProtocol=true, tcpOnly=true}})
getServer(0):setUp()
"""


def ask_from(client, server, name):
    with socket.create_connection(server, 5, source_address=(client, 0)) as s:
        packet = query(name)
        s.sendall(len(packet).to_bytes(2, "big") + packet)
        return parse(read_exactly(s, int.from_bytes(read_exactly(s, 2), "big")))


@story("clients behind dnsdist get the datacenter that is near themselves, not near the proxy")
def _(stage):
    for client, nearest in (("127.200.1.1", "192.0.2.1"), ("127.201.1.1", "192.0.2.2"), ("127.200.9.9", "192.0.2.1")):
        equal(ask_from(client, stage.proxy, "near.example").addresses, [nearest], f"near {client}")
        equal(ask_from(client, stage.fairway.dns, "near.example").addresses, [nearest], f"near {client}, which asks by itself")


class Stage:
    def __init__(self, lab):
        address = lab.address(70)
        self.proxy = (address, lab.free_port(address))
        self.fairway = Fairwayd(lab, CONFIG, proxy=address)
        (self.fairway.home / "latency.csv").write_text(
            "127.200.0.0/16,east,5\n127.200.0.0/16,west,90\n127.201.0.0/16,east,90\n127.201.0.0/16,west,5\n")
        self.fairway.start()
        conf = lab.directory / "dnsdist.conf"
        conf.write_text(DNSDIST.format(address=address, port=self.proxy[1], fairway="{}:{}".format(*self.fairway.dns)))
        process = Process(lab, "dnsdist", ["/usr/bin/dnsdist", "--supervised", "--disable-syslog", "-C", conf])

        def answers():
            check(process.alive(), f"dnsdist ended:\n{process.tail()}")
            try:
                return parse(exchange_tcp(self.proxy, query("example", "SOA"), 1)).rcode == "NOERROR"
            except Exception:  # not there yet
                return False
        wait_until("dnsdist answers", answers, 10, every=0.1)


tell(Stage)
