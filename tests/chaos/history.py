"""What is recorded during one schedule. The judge reads nothing else. All times are seconds of the wall clock."""

import dataclasses
import math
from collections import Counter
from dataclasses import dataclass, field

CLIENT = "client"     # the writer that resolves the service by DNS; a local writer has the name of its site
CLIENT_TIMEOUT = 2.0  # after which a writer gives up a connection
SERVICES = ("shop", "www", "mail")  # shop follows the primary. www (all healthy sites) and mail (active/passive) need a cluster or `on_call`.
RENAMED = "2"         # a rollout renames the datacenter east to east2
HOOK_TIME = 20.0      # what G6 allows the shipped `fence` and `promote` together
DEFAULT_AFTER = 30    # seconds of `failover.after` if the configuration does not set it

Tables = dict[str, Counter[tuple]]  # how often each table of a database has each row


def site_of(name: str) -> str:
    """The history knows a datacenter by its first name."""
    return name.removesuffix(RENAMED) if name in (f"{site}{RENAMED}" for site in ("east", "west", "north")) else name


@dataclass(frozen=True)
class Timing:
    """The settings of Fairway that the guarantees refer to."""

    interval: float
    timeout: float
    max_lag: float
    ttl: float
    no_primary_hold: float
    hold_down: float

    @property
    def detection(self) -> float:
        """Of a silent target, as in docs/traffic.md: 9 s with the default probes."""
        return self.interval + 3 * self.timeout + 1


SHORT = Timing(interval=1, timeout=1, max_lag=3, ttl=1, no_primary_hold=5, hold_down=1)
DEFAULT = Timing(interval=2, timeout=2, max_lag=10, ttl=10, no_primary_hold=60, hold_down=30)  # max_lag has no default; this is the manual's


@dataclass(frozen=True)
class Write:
    """An acknowledged write. It was committed between `sent` and `acknowledged`."""

    row: int
    writer: str
    site: str
    sent: float
    acknowledged: float


@dataclass(frozen=True)
class Read:
    """All rows of a database, which its local writer reads whenever the database begins to accept writes."""

    site: str
    at: float
    rows: frozenset[int]


@dataclass(frozen=True)
class Answer:
    at: float
    sites: tuple[str, ...]
    server: str = ""  # the name server that gave it


@dataclass(frozen=True)
class Sample:
    """The answer of one node of a cluster. `site` is empty if the response had no address, and joins several with +."""

    node: str
    service: str
    site: str
    asked: float
    answered: float


@dataclass
class HookRun:
    step: str
    switch: str
    source: str
    target: str
    start: float
    end: float = math.inf
    status: int | None = None  # None: it was killed, or still runs
    no_loss: bool = False
    last_line: str = ""
    node: str = ""
    token: int | None = None

    @property
    def name(self) -> str:
        return f"{self.step} on {self.node}" if self.node else self.step


@dataclass
class Fault:
    """`kind` is one of schedule.FAULTS, DATA_FAULTS or CLUSTER_FAULTS, `restore`, `etcd_power`, `no_references`, `site_links`, a part of a pair's link
    (pair_links.py), or `cut_off` while a hook keeps a site off."""

    kind: str
    site: str
    start: float
    end: float = math.inf
    machine: str = ""  # the node or etcd member that has the fault; without one it is the site's database machine

    @property
    def place(self) -> str:
        return self.machine or self.site

    def overlaps(self, start: float, end: float) -> bool:
        return self.start <= end and self.end >= start


@dataclass
class Command:
    """The arguments of a fairwayctl command. `offered`: it was copied from status."""

    words: tuple[str, ...]
    start: float
    end: float = math.inf
    status: int | None = None
    offered: bool = False
    last_line: str = ""
    node: str = ""
    shown: tuple[str, ...] = ()  # of an approval: the output of `status` and of `approve --dry-run` just before it


@dataclass(frozen=True)
class Promise:
    """Whether status reported automatic failover as ready, just before a site lost power."""

    at: float
    ready: bool
    nodes: tuple[str, ...] = ()  # of a cluster: those that reported it


@dataclass(frozen=True)
class Page:
    """A message from Alertmanager to the pager. It replaces the previous one of its group."""

    at: float
    group: str
    severity: str                   # the highest of its firing alerts; empty in a resolution
    services: tuple[str, ...] = ()  # those that a critical alert names
    approve: bool = False           # a critical alert has the command `fairwayctl approve`
    summary: str = ""
    revisions: tuple[tuple[str, str, int], ...] = ()  # `instance`, `incident_uid` and `revision` of its firing alerts

    @property
    def is_update(self) -> bool:
        """It only reports a completed switch."""
        return ": Update: " in self.summary

    @property
    def is_of_lost_writes(self) -> bool:
        """It stays open for a day."""
        return "alarm-lost_writes" in self.group


@dataclass
class Request:
    """A period in which status asked for an approval."""

    start: float
    end: float = math.inf


@dataclass
class Interruption:
    """Of the links between the sites, or of the primary's uplink. Its faults have the same start."""

    start: float
    end: float = math.inf


@dataclass
class History:
    sites: tuple[str, ...]  # the first one begins as the primary
    timing: Timing
    synchronous: bool = False
    cascade: bool = False   # the third site begins as a standby of the second
    reader: bool = False    # the first site has a further standby in the second
    start: float = 0
    end: float = 0
    writes: list[Write] = field(default_factory=list)
    reads: list[Read] = field(default_factory=list)
    answers: list[Answer] = field(default_factory=list)
    passes: dict[str, list[float]] = field(default_factory=dict)  # when each site's application answered a probe with 200
    hooks: list[HookRun] = field(default_factory=list)
    faults: list[Fault] = field(default_factory=list)
    interruptions: list[Interruption] = field(default_factory=list)
    commands: list[Command] = field(default_factory=list)
    promises: list[Promise] = field(default_factory=list)
    stalls: list[tuple[float, float]] = field(default_factory=list)  # from when to when the test itself got no CPU
    final: dict[str, frozenset[int]] = field(default_factory=dict)   # the rows of each database that answered at the end
    tables: dict[str, Tables] = field(default_factory=dict)          # and all its tables
    withheld: list[str] = field(default_factory=list)                # commands with --accept-* that the operator was left with
    pages: list[Page] = field(default_factory=list)
    requests: list[Request] = field(default_factory=list)
    before: list[Sample] = field(default_factory=list)               # every node's answers before the first event
    after: list[Sample] = field(default_factory=list)                # and at the end
    on_call: bool = False                                            # the test has waited for pages and their resolutions
    unseen: tuple[str, ...] = ()                                     # the faults that the configured checks cannot show
    rewinds: bool = True                                             # the product can undo the writes that only a replaced primary has
    hook_time: float = HOOK_TIME                                     # G6 adds Patroni's loop_wait to it
    failover_after: float = 0                                        # the key failover.after
    # Only of a cluster:
    machines: dict[str, str] = field(default_factory=dict)           # the datacenter of each node and etcd member
    witnesses: tuple[str, ...] = ()
    samples: list[Sample] = field(default_factory=list)
    failures: list[tuple[float, str]] = field(default_factory=list)  # when which application answered a probe with 503
    work: list[tuple[float, str]] = field(default_factory=list)      # the steps of rollouts and upgrades
    dropped: list[tuple[float, str]] = field(default_factory=list)   # upgrades during which a node lost queries

    @property
    def is_pair(self) -> bool:
        """Two linked name servers, and no etcd."""
        return len(self.machines) == 2

    def snapshot(self) -> "History":
        """A copy whose lists no other thread appends to."""
        lists = {f.name: list(value) for f in dataclasses.fields(self) if isinstance(value := getattr(self, f.name), list)}
        return dataclasses.replace(self, **lists)  # type: ignore[arg-type]

    def faults_during(self, start: float, end: float, kinds: tuple[str, ...], site: str) -> list[Fault]:
        return [f for f in self.faults if f.kind in kinds and f.place == site and f.overlaps(start, end)]
