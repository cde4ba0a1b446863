"""Reads the final contents of the databases, once the writers have stopped."""

import collections
import time

from .history import History, Tables
from .store import Store

CATCH_UP = 15  # seconds for a standby that replicates to apply the last writes
NAMES = "SELECT table_name FROM information_schema.tables WHERE table_schema IN ('public', 'shop')"  # of PostgreSQL and of MariaDB


def _read(store: Store, site: str) -> Tables | None:
    if (names := store.ask(site, NAMES)) is None:
        return None
    tables: Tables = {}
    for name, in names:
        if (rows := store.ask(site, f"SELECT * FROM {name}")) is None:
            return None
        tables[name] = collections.Counter(rows)
    return tables


def record_tables(store: Store, history: History, replicating: set[str]) -> None:
    """Fills `tables` and `final`. It waits for the sites in `replicating`, which include the primary, to have equal tables."""
    deadline = time.time() + CATCH_UP
    while True:
        found = {site: tables for site in history.sites if (tables := _read(store, site)) is not None}
        if time.time() > deadline or all(site in found and found[site] == found.get(min(replicating)) for site in replicating):
            break
        time.sleep(1)
    history.tables = found
    history.final = {site: frozenset(row[0] for row in tables.get("orders", ())) for site, tables in found.items()}
