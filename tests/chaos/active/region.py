"""A client's machine near one site, with an Unbound that knows only the delegation. It is on the public network, and no event affects it."""

import contextlib
import ssl

from lab import Lab, Silence, ask
from lab.network import inside
from lab.resolver import Resolver

from ..deployment.application import HttpsSession
from ..deployment.world import World

RESOLVER_TIMEOUT = 5  # seconds, as in resolv.conf


class Region:
    def __init__(self, world: World, site: str, address: str, lab: Lab) -> None:
        self.layout = world.layout
        self.site = site
        self.machine = f"near-{site}"
        self.trust = ssl.create_default_context(cafile=world.directory / "ca.pem")
        world.network.add(self.machine, address)
        zone = next(iter(self.layout.configuration["zones"]))
        servers = "".join(f"  stub-addr: {server}\n" for server in self.layout.delegation.values())
        with inside(self.machine):
            self.resolver = Resolver(lab, "unbound", "127.0.0.1", f"stub-zone:\n  name: {zone}\n{servers}", zone, port=53, name=self.machine)

    def resolve(self) -> str:
        """The site of the first address."""
        with inside(self.machine):
            answer = self.resolver.ask(self.layout.service, timeout=RESOLVER_TIMEOUT)
        if not answer.addresses:
            raise OSError(f"no address: {answer.rcode}")
        return self.layout.site_at(answer.addresses[:1])[0]

    def send(self, site: str, statement: str) -> None:
        address = self.layout.applications[site].addresses[0]
        with inside(self.machine), contextlib.closing(HttpsSession(address, self.layout.application_name, self.trust)) as session:
            session.query(statement)

    def gets_nearest_site(self) -> bool:
        """From every name server."""
        try:
            with inside(self.machine):
                answers = [ask((server, 53), self.layout.service, timeout=1) for server in self.layout.delegation.values()]
        except (Silence, OSError):
            return False
        return all(self.layout.site_at(answer.addresses) == (self.site,) for answer in answers)
