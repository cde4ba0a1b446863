"""The writers of numbered rows: a client that resolves the service by DNS, and a local writer in each site."""

import contextlib
import itertools
import threading
import time
from collections.abc import Callable

from lab import Silence, ask
from lab.network import inside

from .history import CLIENT, SERVICES, Answer, History, Read, Sample, Write
from .network import PLACES, address
from .store import PADDING, Refused, Session, Store

ZONE = "gtm.example.com"
SERVICE = f"shop.{ZONE}"
PAUSE = 0.1  # between the writes of one writer
RETRY = 0.25
FAST_TIMEOUT = 0.5  # of a resolver that keeps querying a name server that is down, as that of a pair does


class Clients:
    def __init__(self, store: Store, history: History, name_servers: Callable[[], list[str]]) -> None:
        self.name_servers = name_servers
        self.store, self.history, self.rows, self.stopped = store, history, itertools.count(1), threading.Event()
        self.responded = dict.fromkeys(history.sites, 0.0)  # when each database last answered its local writer

    def write_locally(self, site: str) -> None:
        session, writable = None, False
        with inside(site):
            while not self.stopped.wait(PAUSE if writable else RETRY):
                try:
                    session = session or self.store.connect(site)
                    self._write(session, site, site)
                    if not writable:
                        self.history.reads.append(Read(site, time.time(), frozenset(row for row, in session.query("SELECT id FROM orders"))))
                    writable, self.responded[site] = True, time.time()
                except Refused:
                    writable, self.responded[site] = False, time.time()
                except OSError:
                    session, writable = _close(session), False

    def write_by_name(self) -> None:
        """Keeps an answer for its TTL, and longer while the name server is down. It reconnects when the answer changes."""
        session, site, expires, pause = None, "", 0.0, 0.0
        while not self.stopped.wait(pause):
            if time.time() >= expires:
                sites, ttl = self._resolve()
                expires = time.time() + ttl
                if sites and site not in sites:
                    session, site = _close(session), sites[0]
            pause = RETRY
            try:
                if site:
                    session = session or self.store.connect(site, port=self.store.client_port)
                    self._write(session, CLIENT, site)
                    pause = PAUSE
            except Refused:
                pass
            except OSError:
                session = _close(session)

    def _resolve(self) -> tuple[tuple[str, ...], float]:
        for server in self.name_servers():
            asked = time.time()
            try:
                answer = ask((server, 53), SERVICE, timeout=FAST_TIMEOUT if self.history.is_pair else 1)
            except (Silence, OSError):
                continue
            sites = tuple(site for site in self.history.sites if address(site) in answer.addresses)
            self.history.answers.append(Answer(asked, sites, next(place for place in PLACES if address(place) == server)))
            if answer.rcode != "SERVFAIL":
                return sites, min((record.ttl for record in answer.answers), default=RETRY)
        return (), RETRY

    def survey(self) -> list[Sample]:
        """Every name server's answer for each service. One that does not respond is left out."""
        samples, servers = [], self.name_servers()
        services = SERVICES if self.store.setup.cluster or self.store.setup.on_call else SERVICES[:1]
        for node, service in itertools.product((place for place in PLACES if address(place) in servers), services):
            asked = time.time()
            with contextlib.suppress(Silence, OSError):
                addresses = ask((address(node), 53), f"{service}.{ZONE}", timeout=5).addresses
                samples.append(Sample(node, service, "+".join(site for site in self.history.sites if address(site) in addresses), asked, time.time()))
        return samples

    def _write(self, session: Session, writer: str, site: str) -> None:
        row, sent = next(self.rows), time.time()
        session.query(f"INSERT INTO orders VALUES ({row}, repeat('x', {PADDING}))")
        self.history.writes.append(Write(row, writer, site, sent, time.time()))


def _close(session: Session | None) -> Session | None:
    if session:
        session.close()
    return None
