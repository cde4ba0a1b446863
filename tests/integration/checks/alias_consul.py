#!/usr/bin/env python3
"""The manual's autoscaled servers behind a real Consul agent, which returns only three of them without EDNS (L6)."""

import yaml

from world import HEAD, WEB_CHECKS, WWW, Fairwayd, Lab, equal, needs_namespaces, story, tell, wait_until
from lab.consul import Consul
from lab.manual import Page
from lab.nginx import Nginx

SERVERS = 25
WITH_RESOLVER = 'mount --make-rprivate / 2>/dev/null; mount --bind "$0" /etc/resolv.conf && exec "$@"'


class World:
    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        self.lab, address = lab, lab.address(99)
        self.servers = sorted(lab.address(100 + n) for n in range(SERVERS))
        self.port = lab.free_port(*self.servers)
        Nginx(lab, "east", self.servers, self.port).start()
        self.consul = Consul(lab, "consul", address, [address], datacenter="east", ports={"dns": 53, "serf_wan": -1})
        self.consul.start()
        printed = yaml.safe_load("\n".join(Page("traffic.md", "yaml").commands("Autoscaled servers behind Consul")))
        service, = printed.values()  # This agent does not know west.
        config = HEAD + WEB_CHECKS + f"  {WWW}: " + yaml.safe_dump(service, default_flow_style=True, width=1000)
        self.fairway = Fairwayd(lab, config, web_port=self.port)
        (lab.directory / "resolv.conf").write_text(f"nameserver {address}\n")
        self.fairway.start(by=["unshare", "--mount", "--propagation", "unchanged", "sh", "-c", WITH_RESOLVER, lab.directory / "resolv.conf"])
        wait_until("Consul has a leader", self.consul.leads, 60, every=0.2)

    def register(self, address: str) -> None:
        equal(self.consul.call("PUT", "/v1/agent/service/register", {"ID": address, "Name": "web", "Address": address}), 200, "status")

    def answers(self, addresses: list[str], within: float) -> None:
        wait_until(f"{WWW} has {len(addresses)} addresses", lambda: self.fairway.addresses(WWW) == sorted(addresses), within, every=0.2)


@story("all registered servers are answered, although the first lookups have failed", stop=True)
def _(world: World) -> None:
    for address in world.servers:
        world.register(address)
    world.answers(world.servers, 30)


@story("a server that is still booting is answered at its first pass, without a hold-down")
def _(world: World) -> None:
    new = world.lab.address(100 + SERVERS)
    world.register(new)

    def is_unhealthy() -> bool:
        return any(m["target"].startswith(f"{new}:") and m["verdict"] == "unready" for m in world.fairway.status()["members"])
    wait_until("it has failed its probes", is_unhealthy, 20, every=0.2)
    world.answers(world.servers, 1)
    Nginx(world.lab, "new", new, world.port).start()
    world.answers([*world.servers, new], 5)


tell(World)
