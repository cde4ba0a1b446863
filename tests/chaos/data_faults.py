"""Faults inside a database: its apply, its disk and its archive. Each function begins one, and returns the function that repairs it."""

import contextlib
import shutil
import time
from collections.abc import Callable

from lab import Failure
from lab.session import Refused
from lab.world import run

from .store import DISK, Store

Repair = Callable[[], object]
Begin = Callable[[Store, str, str], Repair]  # the store, the site that has the fault, and the primary
PATIENCE = 40  # seconds for a repair to wait until another fault lets the server answer


def _insist(store: Store, site: str, *statements: str) -> None:
    deadline = time.time() + PATIENCE
    while store.ask(site, *statements, user=store.administrator) is None and time.time() < deadline:
        time.sleep(0.5)


def _pause_replay(store: Store, site: str, primary: str) -> Repair:
    store.ask(site, "SELECT pg_wal_replay_pause()", user=store.administrator)
    return lambda: _insist(store, site, "SELECT pg_wal_replay_resume() WHERE pg_is_in_recovery()")


def _start_applier(store: Store, site: str) -> None:
    _insist(store, site, "SELECT 1")
    if store.ask(site, "SHOW SLAVE STATUS", user=store.administrator):
        store.ask(site, "START SLAVE SQL_THREAD", user=store.administrator)


def _stop_applier(store: Store, site: str, primary: str) -> Repair:
    store.ask(site, "STOP SLAVE SQL_THREAD", user=store.administrator)
    return lambda: _start_applier(store, site)


def _break_applier(store: Store, site: str, primary: str) -> Repair:
    """With a duplicate key."""
    def repair() -> None:
        _insist(store, site, "SET sql_log_bin = 0", "DELETE FROM shop.prices WHERE amount = 0")
        _start_applier(store, site)

    store.ask(site, "SET sql_log_bin = 0", "INSERT INTO shop.prices VALUES (1, 0)", user=store.administrator)
    store.ask(primary, "INSERT INTO shop.prices VALUES (1, 1)", user=store.administrator)
    return repair


def _report_blocks(migration: str) -> Begin:
    """A long report on the standby has a lock that a migration on the primary needs."""
    def begin(store: Store, site: str, primary: str) -> Repair:
        with contextlib.suppress(OSError, Refused):  # another fault has come first
            report = store.connect(site)
            report.query("BEGIN")
            report.query("SELECT count(*) FROM prices")
            store.ask(primary, migration, user=store.administrator)
            return report.close
        return lambda: None
    return begin


def _fill_disk(store: Store, site: str, primary: str) -> Repair:
    """It shrinks the file system to what is in use, and fills what the server frees meanwhile."""
    data = store.data(site)
    ballast = data / "ballast"
    run("mount", "-o", f"remount,size={shutil.disk_usage(data).used + 2**20}", data)
    with contextlib.suppress(OSError), open(ballast, "wb", buffering=0) as file:
        shutil.chown(ballast, store.user)
        while True:
            file.write(bytes(2**16))

    def repair() -> None:
        run("mount", "-o", f"remount,size={DISK}", data)
        ballast.unlink(missing_ok=True)
    return repair


def _block_archive(store: Store, site: str, primary: str) -> Repair:
    """Two segments wait for it."""
    (store.machines / "archive.blocked").touch()
    for _ in range(2):
        store.ask(primary, "SELECT pg_switch_wal()", user=store.administrator)
        time.sleep(0.3)
    return (store.machines / "archive.blocked").unlink


_FAULTS: dict[str, dict[str, Begin]] = {
    "postgresql": {"stop_apply": _pause_replay, "block_apply": _report_blocks("TRUNCATE prices"), "full_disk": _fill_disk, "block_archive": _block_archive},
    "mysql": {"stop_apply": _stop_applier, "block_apply": _report_blocks("ALTER TABLE shop.prices COMMENT 'migrated'"), "break_apply": _break_applier,
              "full_disk": _fill_disk},
}


def begin(kind: str, store: Store, site: str, primary: str) -> Repair:
    if kind not in _FAULTS.get(store.runbook, {}):
        raise Failure(f"the fault {kind} does not exist for this store")
    return _FAULTS[store.runbook][kind](store, site, primary)
