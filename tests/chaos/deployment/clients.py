"""The writers of clients.py, with a resolver that knows only the delegation in the parent zone."""

import random
import time
from typing import cast

from lab import Silence, ask

from ..clients import RETRY, Clients
from ..history import SERVICES, Answer, History, Sample
from ..store import Store
from .application import Applications
from .layout import Layout


class DelegatedClients(Clients):
    def __init__(self, applications: Applications, layout: Layout, history: History, rng: random.Random) -> None:
        servers = list(layout.delegation.values())
        super().__init__(cast(Store, applications), history, lambda: rng.sample(servers, len(servers)))
        self.layout, self.names = layout, {address: name for name, address in layout.delegation.items()}

    def _resolve(self) -> tuple[tuple[str, ...], float]:
        for server in self.name_servers():
            asked = time.time()
            try:
                answer = ask((server, 53), self.layout.service, timeout=1)
            except (Silence, OSError):
                continue
            if answer.rcode not in ("SERVFAIL", "REFUSED"):
                self.history.answers.append(Answer(asked, self.layout.site_at(answer.addresses), self.names[server]))
                return self.history.answers[-1].sites, min((record.ttl for record in answer.answers), default=RETRY)
        return (), RETRY

    def sample(self, name_server: str, service: str = "") -> Sample | None:
        """By default of the deployment's own service, which the judge knows as shop."""
        asked = time.time()
        try:
            answer = ask((self.layout.delegation[name_server], 53), service or self.layout.service, timeout=1)
        except (Silence, OSError):
            return None
        return Sample(name_server, SERVICES[0], "+".join(self.layout.site_at(answer.addresses)), asked, time.time())
