"""The places of a schedule as machines of lab/network.py, and the packet filter for each kind of fault."""

import threading

from lab import network
from lab.network import DROP, RESET, Rule, disconnect, partition, throttle

from .history import Fault

NAME_SERVER = "ns"
NODES = ("ns1", "ns2", "ns3", "ns4")
MEMBERS = ("etcd1", "etcd2", "etcd3")
READER, READER_SITE = "reader", "west"  # the machine of a second standby, and its site
PLACES = ("east", "west", "north", NAME_SERVER, *NODES, *MEMBERS, READER)
OFF = ("power", "cut_off", "node_power", "node_wipe", "etcd_power", "etcd_restore")  # faults during which a machine has no power
ROUTER = "10.78.0.1"  # the test itself: the client, the power switch, Patroni's etcd
APPLICATION_PORT = 8080
POWER_SWITCH_PORT = 9000  # Fairway also probes it as its reference


def address(place: str) -> str:
    return f"10.78.{PLACES.index(place) + 1}.2"


class Network:
    def __init__(self, sites: tuple[str, ...], machines: dict[str, str], replication_port: int, probe_ports: tuple[int, ...], reader: bool = False) -> None:
        """`machines`: the datacenter of each name server and etcd member."""
        self.machines, self.reader = machines, reader
        self.sites, self.replication_port, self.probe_ports, self.lock = sites, replication_port, probe_ports, threading.Lock()
        self.router = network.Network(ROUTER)
        for place in (*sites, *machines, *[READER] * reader):
            self.router.add(place, address(place))

    def with_reader(self, place: str) -> list[str]:
        """A second standby shares its site's power and its link to the name server, and has a replication link of its own."""
        return [place, READER] if self.reader and place == READER_SITE else [place]

    def apply(self, faults: list[Fault]) -> None:
        """Replaces the packet filter by one for those of these faults that have not ended."""
        with self.lock:
            self.router.filter("faults", [rule for fault in faults if fault.place and fault.end == float("inf") for rule in self._rules(fault)])

    def separates(self, fault: Fault, machine: str, site: str) -> bool:
        """Whether this fault keeps a name server from a site's database machine."""
        if fault.kind == "partition":
            return (fault.site == site) != (fault.site == self.machines[machine])
        if fault.kind == "private":
            return fault.site == site != self.machines[machine]
        return (fault.kind in OFF and fault.place == site) or (fault.kind, fault.machine, fault.site) == ("blind", machine, site)

    def _rules(self, fault: Fault) -> list[Rule]:
        site, other_sites = [fault.site], [other for other in self.sites if other != fault.site]
        elsewhere = [machine for machine, there in self.machines.items() if there != fault.site]
        if fault.kind in OFF:
            return disconnect(self.with_reader(fault.place))
        if fault.kind == "partition":
            local = [machine for machine in self.machines if machine not in elsewhere]
            return partition(self.with_reader(fault.site) + local, elsewhere) + partition(local, other_sites)
        if fault.kind == "site_links":  # between the name servers and etcd members; a third location still reaches all
            return partition([m for m in self.machines if m not in elsewhere], [m for m in elsewhere if self.machines[m] in other_sites])
        if fault.kind in ("blind", "isolate", "etcd_cut"):
            return partition([fault.machine], {"blind": site, "isolate": list(NODES), "etcd_cut": list(MEMBERS)}[fault.kind])
        if fault.kind == "no_references":
            servers = [machine for machine, there in self.machines.items() if machine == NAME_SERVER or there == fault.site]
            return [("prerouting", f'iifname "{machine}" ip daddr {ROUTER} tcp dport {POWER_SWITCH_PORT} drop') for machine in servers]
        if fault.kind == "public":
            return partition(elsewhere, site, DROP, [APPLICATION_PORT])
        if fault.kind == "private":
            return [("forward", f'iifname "{source}" oifname "{target}" tcp {end} != {APPLICATION_PORT} {DROP}')
                    for node in elsewhere for source, target, end in ((node, fault.site, "dport"), (fault.site, node, "sport"))]
        if fault.kind == "firewall":
            return partition(elsewhere, self.with_reader(fault.site), DROP, self.probe_ports)
        if fault.kind in ("cut", "stall", "slow"):
            action, ports = {"cut": RESET, "stall": DROP, "slow": throttle(4)}[fault.kind], [self.replication_port]
            return partition(site, other_sites, action, ports) + partition(other_sites, site, action, ports)
        return []
