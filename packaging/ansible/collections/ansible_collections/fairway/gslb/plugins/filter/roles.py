"""Makes the decisions of plugin_utils available to the roles."""

from __future__ import annotations

import base64
from collections.abc import Callable, Sequence
from typing import Any

from ..plugin_utils import etcd_plan, hook_settings, order


def encoded_hook_files(servers: Sequence[hook_settings.Host], settings: str, unlogged: Sequence[str]) -> dict[str, str]:
    """In Base64, so that Ansible never takes a password for a template."""
    return {name: base64.b64encode(text.encode()).decode() for name, text in hook_settings.hook_files(servers, settings, unlogged).items()}


def hosts(names: Sequence[str], hostvars: Any) -> list[dict[str, Any]]:
    """Collects the variables of some hosts, and the results that the role postgresql has registered for those in this run."""
    def collect(name: str, variables: Any) -> dict[str, Any]:
        def result(key: str) -> Any:
            return {} if variables.get(key, {}).get("skipped") else variables.get(key, {})

        return {"name": name, "address": variables.get("fairway_address", variables.get("ansible_host", name)),
                "datacenter": variables.get("fairway_datacenter", ""), "agents": variables.get("fairway_fence_agents", []),
                "port": variables.get("fairway_postgresql_port", 5432), "key": result("_fairway_key").get("public_key", ""),
                "postgresql": result("_fairway_postgresql"), "sshd": result("_fairway_sshd")}

    return [collect(name, hostvars[name]) for name in sorted(names)]


def logins(name_servers: Sequence[hook_settings.Host]) -> list[dict[str, str]]:
    """Leaves out the other variables, which may be secret."""
    return [{key: host[key] for key in ("name", "address", "key")} for host in name_servers]


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"rollout_steps": order.rollout_steps, "hosts": hosts, "logins": logins, "variable_problems": hook_settings.variable_problems,
                "replication_problems": hook_settings.replication_problems, "hook_files": encoded_hook_files,
                "login_problems": hook_settings.login_problems, "etcd_is_new": etcd_plan.is_new, "etcd_refusal": etcd_plan.refusal,
                "is_first_start": order.is_first_start}
