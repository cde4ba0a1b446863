"""A network namespace for each site, name server and etcd member, routed through the namespace of the test, which filters between them."""

import contextlib
import ctypes
import pathlib
import subprocess
import threading
from collections.abc import Iterable, Iterator

from lab import Failure

from .history import Fault

NAME_SERVER = "ns"
NODES = ("ns1", "ns2", "ns3", "ns4")
MEMBERS = ("etcd1", "etcd2", "etcd3")
PLACES = ("east", "west", "north", NAME_SERVER, *NODES, *MEMBERS)
OFF = ("power", "cut_off", "node_power", "node_wipe", "etcd_power", "etcd_restore")  # faults during which a machine has no power
ROUTER = "10.78.0.1"  # the test itself: the client, the power switch, Patroni's etcd
_CLONE_NEWNET = 0x40000000
_libc = ctypes.CDLL(None, use_errno=True)


def address(place: str) -> str:
    return f"10.78.{PLACES.index(place) + 1}.2"


def namespace(place: str) -> str:
    return f"/run/netns/{place}"


def run(*words: object, text: str = "") -> str:
    result = subprocess.run(list(map(str, words)), input=text, capture_output=True, text=True, cwd="/", timeout=180)
    if result.returncode:
        raise Failure(f"{' '.join(map(str, words))}: {result.stdout[-500:]}{result.stderr[-500:]}")
    return result.stdout


def _enter(descriptor: int) -> None:
    if _libc.setns(descriptor, _CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), "setns")


@contextlib.contextmanager
def inside(place: str) -> Iterator[None]:
    """Sockets and processes that this thread creates meanwhile belong to that place."""
    with open("/proc/thread-self/ns/net") as back, open(namespace(place)) as there:
        _enter(there.fileno())
        try:
            yield
        finally:
            _enter(back.fileno())


def _addresses(places: Iterable[str]) -> str:
    return "{ " + ", ".join(map(address, places)) + " }"


def _separate(these: list[str], those: list[str]) -> Iterator[tuple[str, str]]:
    if these and those:
        yield "forward", f"ip saddr {_addresses(these)} ip daddr {_addresses(those)} drop"
        yield "forward", f"ip saddr {_addresses(those)} ip daddr {_addresses(these)} drop"


class Network:
    def __init__(self, sites: tuple[str, ...], machines: dict[str, str], replication_port: int, probe_ports: tuple[int, ...]) -> None:
        """`machines`: the datacenter of each name server and etcd member."""
        self.machines = machines
        self.sites, self.replication_port, self.probe_ports, self.lock = sites, replication_port, probe_ports, threading.Lock()
        run("ip", "-batch", "-", text=f"link set lo up\naddress add {ROUTER}/32 dev lo\n")
        pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        for place in (*sites, *machines):
            gateway = address(place)[:-1] + "1"
            run("ip", "-batch", "-", text=f"netns add {place}\nlink add {place} type veth peer name uplink netns {place}\n"
                                          f"address add {gateway}/24 dev {place}\nlink set dev {place} up\n")
            with inside(place):
                run("ip", "-batch", "-", text=f"link set lo up\naddress add {address(place)}/24 dev uplink\nlink set dev uplink up\nroute add default via {gateway}\n")

    def apply(self, faults: list[Fault]) -> None:
        """Replaces the packet filter by one for those of these faults that have not ended."""
        with self.lock:
            chains: dict[str, list[str]] = {"prerouting": [], "postrouting": [], "forward": []}
            for fault in faults:
                if fault.end == float("inf"):
                    for chain, rule in self._rules(fault):
                        chains[chain].append(rule)
            body = "".join(f"chain {name} {{\ntype filter hook {name} priority 0\n" + "".join(f"{rule}\n" for rule in rules) + "}\n" for name, rules in chains.items())
            run("nft", "-f", "-", text=f"table ip chaos\ndelete table ip chaos\ntable ip chaos {{\n{body}}}\n")

    def separates(self, fault: Fault, machine: str, site: str) -> bool:
        """Whether this fault keeps a name server from a site's database machine."""
        if fault.kind == "partition":
            return (fault.site == site) != (fault.site == self.machines[machine])
        return (fault.kind in OFF and fault.place == site) or (fault.kind, fault.machine, fault.site) == ("blind", machine, site)

    def _rules(self, fault: Fault) -> Iterator[tuple[str, str]]:
        if not fault.place:
            return
        site, elsewhere = address(fault.place), [machine for machine, there in self.machines.items() if there != fault.site]
        if fault.kind in OFF:
            yield "prerouting", f"ip saddr {site} drop"
            yield "prerouting", f"ip daddr {site} drop"
            yield "postrouting", f"ip daddr {site} drop"
        elif fault.kind == "partition":
            local = [machine for machine in self.machines if machine not in elsewhere]
            yield from _separate([fault.site, *local], elsewhere)
            yield from _separate(local, [other for other in self.sites if other != fault.site])
        elif fault.kind in ("blind", "isolate", "etcd_cut"):
            yield from _separate([fault.machine], {"blind": [fault.site], "isolate": list(NODES), "etcd_cut": list(MEMBERS)}[fault.kind])
        elif fault.kind == "firewall":
            yield "forward", f"ip saddr {_addresses(elsewhere)} ip daddr {site} tcp dport {{ {', '.join(map(str, self.probe_ports))} }} drop"
        elif fault.kind in ("cut", "stall", "slow"):
            action = {"cut": "reject with tcp reset", "stall": "drop", "slow": "limit rate over 4 kbytes/second burst 4 kbytes drop"}[fault.kind]
            others = _addresses(other for other in self.sites if other != fault.site)
            for ends in (f"ip saddr {site} ip daddr {others}", f"ip saddr {others} ip daddr {site}"):
                for port in ("sport", "dport"):
                    yield "forward", f"{ends} tcp {port} {self.replication_port} {action}"
