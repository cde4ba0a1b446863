"""Checks that the name servers and the Alertmanagers of a deployment have each formed their cluster."""

import json
import urllib.request
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from .scenario import Scenario

COMPLETE = 120  # seconds for the members of each cluster to find each other


def cluster_is_complete(scenario: "Scenario") -> None:
    """As docs/cluster-operations.md defines it. The Alertmanagers must have joined too, or each would notify the pager."""
    def is_complete(cluster: dict[str, Any]) -> bool:
        members = [(node.get("heard"), node.get("configuration"), scenario.layout.is_pair or node.get("etcd") == "ok") for node in cluster.get("nodes", [])]
        return (members == [(True, "same", True)] * len(scenario.nodes) and all(entry["node"] for entry in cluster["hooks"])
                and cluster.get("pair", False) == scenario.layout.is_pair)

    urls = scenario.layout.configuration.get("alerts", {}).get("alertmanager", [])
    scenario.expect("CLUSTER", "every node reports a complete cluster",
                    lambda: all(is_complete(node.status().get("cluster", {})) for node in scenario.nodes.values()), COMPLETE)
    scenario.expect("CLUSTER", "every Alertmanager lists all as its peers", lambda: all(_peers(url) == len(urls) for url in urls), COMPLETE)


def _peers(url: str) -> int:
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{url}/api/v2/status", timeout=5) as response:
            return len(json.load(response)["cluster"]["peers"])
    except OSError:
        return 0
