"""What the test has to know about each deployment besides its folder: its database product, further checks, and expected failures."""

import re
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

from ..history import CLIENT_TIMEOUT, DEFAULT, HOOK_TIME, Timing
from ..store import Session
from ..violation import Violation
from .cold import APPLICATION_PORT, VolumeSession, application_files, only_one_site_runs, take_backup

if TYPE_CHECKING:
    from .scenario import Scenario

Login = Callable[[list[str], str], Session]  # as the application does: with the addresses of its datacenter's databases, and its password


@dataclass(frozen=True)
class ExpectedFailure:
    """A known fault of Fairway. The test fails if it no longer occurs, so that the entry is removed with the fault."""

    rule: str
    pattern: str  # of the violation's text
    reason: str

    def explains(self, violation: Violation) -> bool:
        return violation.guarantee == self.rule and bool(re.search(self.pattern, violation.text))


@dataclass(frozen=True)
class Variant:
    login: Login | None = None  # None: the service has no database
    hook_time: float = HOOK_TIME
    # Each is called with the location that is lost, once writes have resumed, and with "" whenever all is in order. See Scenario.expect.
    checks: tuple[Callable[["Scenario", str], None], ...] = ()
    optional_checks: tuple[Callable[["Scenario", str], None], ...] = ()  # the same, of its optional additions
    second_service: str = ""  # the test adds one of this name on the same database
    expected: tuple[ExpectedFailure, ...] = ()
    timing: Timing = DEFAULT
    files: dict[str, str] = field(default_factory=dict)  # what the operator adds to the folder
    start_warning: str = ""  # matches the page about a copy that the store itself reports as unusable for a while after its start
    refresh: Callable[["Scenario", str], None] | None = None  # updates the copy in a cold site, if its schedule is too slow for a test


def postgresql(addresses: list[str], password: str) -> Session:
    from lab.postgres_session import PostgresqlSession  # only these deployments need its client library
    return PostgresqlSession(addresses[0], 5432, "shop", CLIENT_TIMEOUT, dbname="shop", password=password)


def postgresql_behind_application(addresses: list[str], password: str) -> Session:
    from lab.postgres_session import PostgresqlSession
    return PostgresqlSession(addresses[0], APPLICATION_PORT, "shop", CLIENT_TIMEOUT, dbname="shop", password=password)


def mariadb(addresses: list[str], password: str) -> Session:
    from lab.mariadb_session import MariadbSession
    return MariadbSession(addresses[0], "shop", CLIENT_TIMEOUT, database="shop", password=password)


def secondary_validates(scenario: "Scenario", lost: str) -> None:
    from .secondary import expect_signed_answers  # only this deployment needs dnspython
    expect_signed_answers(scenario, lost)


def secondary_keeps_zone(scenario: "Scenario", lost: str) -> None:
    from .secondary import change_zone, update_returned_node
    if lost:
        change_zone(scenario, lost)
    else:
        update_returned_node(scenario)


VARIANTS = {
    "web": Variant(),
    "web-apex": Variant(),
    "postgresql": Variant(postgresql, second_service="api.gtm.example.com"),
    "patroni": Variant(postgresql, hook_time=HOOK_TIME + 10),  # with Patroni's default loop_wait
    "mariadb": Variant(mariadb),
    "three-locations": Variant(postgresql, optional_checks=(secondary_validates, secondary_keeps_zone)),
    "volumes": Variant(VolumeSession, checks=(only_one_site_runs,), timing=replace(DEFAULT, interval=10, timeout=10, max_lag=300),
                       files=application_files("volume"), start_warning="^check-volume-.* has no snapshot of the current primary"),
    "backups": Variant(postgresql_behind_application, checks=(only_one_site_runs,), timing=replace(DEFAULT, interval=5, timeout=5, max_lag=3600),
                       files=application_files("relay"), refresh=take_backup),
}
