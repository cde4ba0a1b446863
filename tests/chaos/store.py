"""What the test needs of a database product."""

import abc
import pathlib
import pwd
import shutil
import time
from collections.abc import Callable

from lab import Failure
from lab.session import Refused, Session
from lab.world import run

from . import processes
from .network import READER
from .schedule import Setup

PADDING = 300  # bytes in each row, so that a slowed link falls behind
DISK = "1g"    # the size of a `small_disk`


def wait_for(what: str, condition: Callable[[], object], within: float = 120) -> None:
    deadline = time.monotonic() + within
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"waited {within:g} s in vain until {what}")
        time.sleep(0.25)


class Store(abc.ABC):
    runbook: str               # the directory of its hooks
    user: str                  # who runs the server
    administrator: str         # the account that may do everything
    port: int
    programs: tuple[str, ...]  # the names of its processes
    slowness = 1               # a factor for the timeouts of its hooks in a cluster
    unseen: tuple[str, ...] = ()  # the faults that its check cannot show

    def __init__(self, setup: Setup, machines: pathlib.Path, logs: pathlib.Path) -> None:
        self.setup, self.machines, self.logs = setup, machines, logs

    @classmethod
    @abc.abstractmethod
    def make_template(cls, directory: pathlib.Path) -> None:
        """Fills an empty directory with a database that has the accounts and the table `orders`. All servers begin as its copies."""

    @abc.abstractmethod
    def configure(self, site: str) -> None:
        """Writes the site's settings before the first start."""

    @abc.abstractmethod
    def start(self, site: str) -> None:
        """As the service manager does. It need not succeed."""

    @abc.abstractmethod
    def stop(self, site: str) -> None:
        """Asks for an orderly shutdown."""

    @abc.abstractmethod
    def connect(self, site: str, user: str = "app", port: int = 0) -> Session: ...

    @abc.abstractmethod
    def set_read_only(self, site: str, on: bool) -> None: ...

    @abc.abstractmethod
    def check(self) -> dict[str, object]:
        """Fairway's check of the database."""

    @abc.abstractmethod
    def sites_conf(self, site: str) -> str:
        """The site's lines of sites.conf."""

    def prepare(self) -> None:
        """Before any server starts."""

    def begin_replication(self) -> None:
        """Once all servers answer."""

    def restore(self, site: str, primary: str) -> None:
        """Replaces a stopped server's data by a backup of the primary and starts it, as the product's guide says."""
        raise Failure("this store is not restored from a backup")

    def boot(self, site: str) -> None:
        self.start(site)

    @property
    def client_port(self) -> int:
        return self.port

    @property
    def servers(self) -> tuple[str, ...]:
        """The first is the primary."""
        return (*self.setup.sites, *[READER] * self.setup.reader)

    def data(self, site: str) -> pathlib.Path:
        return self.machines / site / "data"

    def upstream(self, site: str) -> str:
        return self.setup.sites[1] if self.setup.cascade and site == self.setup.sites[2] else self.setup.sites[0]

    def write(self, file: pathlib.Path, text: str) -> None:
        file.write_text(text)
        shutil.chown(file, self.user, self.user)

    def is_running(self, site: str) -> bool:
        return bool(processes.find(site, *self.programs))

    def crash(self, site: str, briefly: bool) -> None:
        processes.kill(site, *self.programs)

    def ask(self, site: str, *statements: str, user: str = "app") -> list[tuple] | None:
        """The result of the last statement, or None."""
        try:
            session = self.connect(site, user)
            try:
                return [session.query(statement) for statement in statements][-1]
            finally:
                session.close()
        except (OSError, Refused):
            return None

    def install(self, template: pathlib.Path) -> None:
        self.prepare()
        for site in self.servers:
            (self.machines / site).mkdir()
            shutil.chown(self.machines / site, self.user, self.user)
            if self.setup.small_disk:
                run("mount", "--mkdir", "-t", "tmpfs", "-o", f"size={DISK}", "tmpfs", self.data(site))
            run("cp", "-aT", template, self.data(site))
            self.configure(site)
            self.boot(site)
        wait_for("all databases answer", lambda: all(self.ask(site, "SELECT 1") for site in self.servers))
        self.begin_replication()

    def remote(self, unreachable: object) -> str:
        account = pwd.getpwnam(self.user)
        timeout = "env CHAOS_SSH_TIMEOUT=5 " if self.setup.patient else ""
        return f"remote=({timeout}{pathlib.Path(__file__).with_name('ssh')} {unreachable} {self.user} {account.pw_uid} {account.pw_gid})"
