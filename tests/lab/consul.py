"""Consul agents from conda-forge, at their standard ports on loopback addresses."""

from __future__ import annotations

import json

from . import conda
from .json_api import request
from .world import Lab, Process

PORT = 8500


class Consul:
    """One agent. It is a server if its address is one of `servers`, and otherwise a client."""

    def __init__(self, lab: Lab, name: str, address: str, servers: list[str], **settings: object) -> None:
        self.lab, self.name, self.address = lab, name, address
        self.config = lab.directory / f"{name}.json"
        role = {"server": True, "bootstrap_expect": len(servers)} if address in servers else {}
        self.config.write_text(json.dumps({
            "node_name": name, "data_dir": str(lab.directory / name), "bind_addr": address, "client_addr": address,
            "retry_join": servers, "retry_interval": "1s", "ports": {"dns": -1, "serf_wan": -1}, "performance": {"raft_multiplier": 2},
            "autopilot": {"cleanup_dead_servers": False}, "disable_update_check": True, "disable_host_node_id": True, **role,
            **settings}))

    def start(self) -> None:
        self.process = Process(self.lab, self.name, [conda.installed("consul", "consul") / "consul", "agent", "-config-file", self.config])

    def call(self, method: str, path: str, body: object = None) -> int:
        """The HTTP status of a request."""
        return request(method, f"http://{self.address}:{PORT}{path}", body)[0]

    def leads(self) -> bool:
        return request("GET", f"http://{self.address}:{PORT}/v1/status/leader")[1] == f"{self.address}:8300"
