"""Where docs/cluster-operations.md tells the operator of a pair to pass --accept-claim or --without-cluster."""

import math

from .history import History
from .pair_faults import is_survivor, node_in
from .promotions import find_promotions, primary_at
from .violation import NODE_DOWN

STAYS_DOWN = 12.0  # the operator first waits so long for a machine to return


def is_needed(history: History, words: tuple[str, ...], now: float) -> bool:
    """Of a command that status offers. The operator knows which machines are down, and which database was promoted last."""
    def stays_down(place: str, *kinds: str) -> bool:
        return any(f.start < now - STAYS_DOWN for f in history.faults_during(now, now, kinds, place))

    waivers = {word for word in words if word.startswith("--accept-") or word == "--without-cluster"}
    primary = primary_at(history, find_promotions(history), math.inf)
    standby = next(site for site in history.sites if site != primary)
    if words[0] == "failover" and waivers == {"--accept-claim"}:
        confirms = "--to" in words and words[words.index("--to") + 1] == primary
        return confirms and stays_down(standby, "power") and not is_survivor(history, node_in(history, primary), now)
    return words[0] == "approve" and waivers == {"--without-cluster"} and stays_down(node_in(history, standby), *NODE_DOWN)
