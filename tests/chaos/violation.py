"""What the judge's rules have in common."""

from dataclasses import dataclass

from .history import SERVICES, Command, History
from .promotions import OUTAGES
from .schedule import APPLY_FAULTS

SLACK = 3.0  # for process starts and scheduling
REPLICATION = ("cut", "stall", "slow")
HARMLESS = ("block_archive",)  # faults that keep neither a failover nor a switchover from succeeding
NODE_DOWN = ("node_power", "node_wipe", "stop", "kill")
VISIBLE = (*OUTAGES, *REPLICATION, *APPLY_FAULTS, "read_only", "full_disk", "blind", "public")  # faults that probes can find


@dataclass(frozen=True)
class Violation:
    guarantee: str  # G1 to G10, or a further rule of docs/internals/testing.md: SWITCH, RESUME, END, TABLES, NOTE, PAGES, WORDING or SERVFAIL
    at: float
    text: str


def concerns(command: Command, service: str) -> bool:
    """It names this service, or none."""
    named = {word.partition(".")[0] for word in command.words} & set(SERVICES)
    return not named or service in named


def long_stalls(history: History) -> list[tuple[float, float]]:
    """The test serves the health pages, so probes can time out while it gets no CPU."""
    return [(start, end) for start, end in history.stalls if end - start > history.timing.timeout / 2]
