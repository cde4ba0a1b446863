"""Machines as network namespaces, routed through the namespace of the test, which filters between them. It needs root.

    network = Network("10.78.0.1")
    network.add("east", "10.1.0.7")
    network.add("west", "192.0.2.9", "2001:db8::9")
    with inside("east"):
        ...                              # sockets and processes that are created here belong to east
    network.filter("storm", partition(["east"], ["west"]))
    network.filter("storm", [])          # healed

A machine may have any addresses. There is no route out: an address that no machine has is unreachable. A location is a list of
machines' names. The test reaches every machine that is not disconnected, whatever partitions there are.
"""

import ctypes
import os
import pathlib
import threading
from collections.abc import Collection, Iterable
from contextlib import AbstractContextManager

from .world import Failure, run

Rule = tuple[str, str]  # a chain, and a rule of nftables
DROP, RESET = "drop", "reject with tcp reset"
_NAMESPACES = "/run/netns"
_GATEWAY6 = "fe80::1"
_CLONE_NEWNS, _CLONE_NEWNET = 0x20000, 0x40000000
_libc = ctypes.CDLL(None, use_errno=True)


class Network:
    def __init__(self, router: str) -> None:
        """Moves the caller into new network and mount namespaces, so call it before any thread starts. `router` is its IPv4 address there."""
        if _libc.unshare(_CLONE_NEWNET | _CLONE_NEWNS):
            raise Failure(f"cannot create a network namespace: {os.strerror(ctypes.get_errno())}")
        self.router, self._lock = router, threading.Lock()
        self._rules: dict[str, list[Rule]] = {}
        os.makedirs(_NAMESPACES, exist_ok=True)
        run("mount", "--make-rprivate", "/")
        run("mount", "-t", "tmpfs", "tmpfs", _NAMESPACES)
        _ip("link set lo up", f"address add {router}/32 dev lo")
        pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")

    def add(self, name: str, *addresses: str) -> None:
        """Adds a machine. Its name is also that of the router's link to it, so it has at most 15 characters."""
        outer = [f"netns add {name}", f"link add name {name} type veth peer name uplink netns {name}", f"link set dev {name} up"]
        inner = ["link set lo up", "link set dev uplink up"]
        for address in addresses:
            outer.append(f"route add {address} dev {name}")
            inner.append(f"address add {address} dev uplink{' nodad' if ':' in address else ''}")
        inner.append(f"route add default via {self.router} dev uplink onlink")
        if any(":" in address for address in addresses):
            pathlib.Path("/proc/sys/net/ipv6/conf/all/forwarding").write_text("1")
            outer.append(f"address add {_GATEWAY6}/64 dev {name} nodad")
            inner.append(f"route add default via {_GATEWAY6} dev uplink")
        _ip(*outer)
        with inside(name):
            _ip(*inner)

    def filter(self, key: str, rules: Iterable[Rule]) -> None:
        """Replaces the rules that were given under this key. Those of other keys stay. Call it outside of any machine."""
        with self._lock:
            self._rules[key] = list(rules)
            body = ""
            for chain in ("prerouting", "forward", "postrouting"):
                lines = "".join(f"{rule}\n" for given in self._rules.values() for its_chain, rule in given if its_chain == chain)
                body += f"chain {chain} {{\ntype filter hook {chain} priority 0\n{lines}}}\n"
            run("nft", "-f", "-", text=f"table inet lab\ndelete table inet lab\ntable inet lab {{\n{body}}}\n")


def disconnect(machines: Collection[str]) -> list[Rule]:
    """Drops every packet from and to these machines, also those of the test."""
    return [("prerouting", f"iifname {_names(machines)} drop"), ("postrouting", f"oifname {_names(machines)} drop")] if machines else []


def partition(these: Collection[str], those: Collection[str], action: str = DROP, ports: Collection[int] = ()) -> list[Rule]:
    """Applies `action` to the packets between two groups, in both directions. `ports` limits it to connections to these TCP ports of `those`."""
    if not these or not those:
        return []
    there, back = (f"tcp {end} {{ {', '.join(map(str, ports))} }}" if ports else "" for end in ("dport", "sport"))
    return [("forward", f"iifname {_names(these)} oifname {_names(those)} {there} {action}"),
            ("forward", f"iifname {_names(those)} oifname {_names(these)} {back} {action}")]


def lose(percent: int) -> str:
    """An action that drops this share of the packets."""
    return f"numgen random mod 100 < {percent} drop"


def throttle(kilobytes: int) -> str:
    """An action that passes so much per second."""
    return f"limit rate over {kilobytes} kbytes/second burst {kilobytes} kbytes drop"


def namespace(machine: str) -> str:
    return f"{_NAMESPACES}/{machine}"


class inside(AbstractContextManager[None]):
    """A context: sockets and processes that this thread creates meanwhile belong to that machine.

    It is not a generator: a forked child destroys the generators of the other threads, whose `finally` would move it out of its machine.
    """

    def __init__(self, machine: str) -> None:
        self.machine, self._thread = machine, threading.local()

    def __enter__(self) -> None:
        with open(namespace(self.machine)) as there:
            self._thread.back = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
            _enter(there.fileno())

    def __exit__(self, *_: object) -> None:
        _enter(self._thread.back)
        os.close(self._thread.back)


def runs_on(machine: str, pid: int) -> bool:
    try:
        return os.path.samefile(f"/proc/{pid}/ns/net", namespace(machine))
    except OSError:
        return False  # it has ended


def _enter(descriptor: int) -> None:
    if _libc.setns(descriptor, _CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), "setns")


def _ip(*commands: str) -> None:
    run("ip", "-batch", "-", text="".join(f"{command}\n" for command in commands))


def _names(machines: Iterable[str]) -> str:
    return "{ " + ", ".join(f'"{machine}"' for machine in machines) + " }"
