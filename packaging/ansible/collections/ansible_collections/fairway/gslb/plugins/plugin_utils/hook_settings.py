"""Validates the variables of the role postgresql, and derives the hooks' files from them.

A `server` has the `name`, `address`, `datacenter` and `agents` of a database machine. Once it has been visited, it also has
`postgresql` and `sshd`, the results of the modules postgresql_survey and hook_login.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterator, Mapping, Sequence
from shlex import quote
from typing import Any

from ..module_utils.access import HOOK_ROLE
from ..module_utils.files import DIRECTORY

Host = Mapping[str, Any]
WORD = re.compile(r"[\w.-]+")


def _is_address(text: object) -> bool:
    try:
        return bool(ipaddress.ip_address(str(text)))
    except ValueError:
        return False


def _agent_problems(agent: Any) -> Iterator[str]:
    if not isinstance(agent, Mapping) or not {"agent", "options"} <= set(agent) <= {"agent", "options", "outside"} or not isinstance(agent["options"], Mapping):
        yield "each of fairway_fence_agents has `agent`, the mapping `options`, and optionally `outside`"
        return
    if not isinstance(agent.get("outside", False), bool):
        yield f"`outside` of {agent['agent']} must be true or false"
    for name, value in agent["options"].items():
        if value is None or not re.fullmatch(r"[^\r\n]+", str(value)):
            yield f"the option {name} of {agent['agent']} must be one line, and not empty"


def login_problems(hosts: Sequence[Host], passwords: Mapping[str, Any]) -> list[str]:
    found = [f"{name} must be set to printable ASCII characters without spaces" for name, password in passwords.items()
             if password is None or not re.fullmatch(r"[!-~]+", str(password))]
    return found + [f"{host['name']}: set fairway_address to its IP address" for host in hosts if not _is_address(host["address"])]


def variable_problems(name_servers: Sequence[Host], servers: Sequence[Host], passwords: Mapping[str, Any]) -> list[str]:
    """They never quote a value that may be secret."""
    found = login_problems([*name_servers, *servers], passwords)
    found += [f"{server['name']}: set fairway_datacenter to its datacenter in fairway.yaml" for server in servers if not WORD.fullmatch(str(server["datacenter"]))]
    found += [f"{server['name']}: {problem}" for server in servers for agent in server["agents"] for problem in _agent_problems(agent)]
    if not name_servers or len(servers) < 2 or len({str(server["datacenter"]) for server in servers}) < len(servers):
        found.append("the inventory needs name servers, and one database machine in each of at least two datacenters")
    return list(dict.fromkeys(found))


def replication_problems(servers: Sequence[Host]) -> list[str]:
    visited = {server["name"]: server["postgresql"] for server in servers if server["postgresql"]}
    primaries = [name for name, facts in visited.items() if facts["is_primary"]]
    if len({facts["system"] for facts in visited.values()}) > 1:
        return [f"{' and '.join(visited)} are not copies of one database. Set up replication first"]
    if len(primaries) > 1 or (not primaries and len(visited) == len(servers)):
        return [f"exactly one server must be the primary, but these are: {', '.join(primaries) or 'none'}"]
    if len({facts["bin"] for facts in visited.values()}) > 1:
        return [f"{' and '.join(visited)} run different major versions"]
    return []


def _option(value: Any) -> str:
    return str(int(value) if isinstance(value, bool) else value)


def hook_files(servers: Sequence[Host], settings: str, unlogged: Sequence[str] = ()) -> dict[str, str]:
    """By their names in /etc/fairway. `settings` is that of the settings file."""
    stem = settings.removesuffix(".conf")
    known_hosts, ssh_config = f"{stem}.known_hosts", f"{stem}.ssh_config"
    files = {known_hosts: "", ssh_config: f'UserKnownHostsFile "{DIRECTORY / known_hosts}"\n'}
    lines = ["# Written by the role fairway.gslb.postgresql, which replaces any change.",
             f"remote=(ssh -F {quote(str(DIRECTORY / ssh_config))} -i {DIRECTORY}/runbook_key -o BatchMode=yes -o ConnectTimeout=5 -o ServerAliveInterval=3)",
             f"bin={quote(servers[0]['postgresql']['bin'])}"]
    if unlogged:
        lines.append(f"discard_unlogged=({' '.join(map(quote, unlogged))})")
    for server in servers:
        site, address, facts, port = server["datacenter"], server["address"], server["postgresql"], server["sshd"]["port"]
        known = address if port == 22 else f"[{address}]:{port}"
        files[ssh_config] += f"Host {address}\n    Port {port}\n"
        files[known_hosts] += "".join(f"{known} {key}\n" for key in server["sshd"]["host_keys"])
        values = {"host": f"postgres@{address}", "conninfo": f"host={address} port={facts['port']} user={HOOK_ROLE} dbname=postgres", "data": facts["data"],
                  "settings": facts["settings"], "start_command": f"sudo systemctl restart {facts['unit']}"}
        lines += ["", *(f"{key}[{site}]={quote(value)}" for key, value in values.items())]
        for number, agent in enumerate(server["agents"], 1):
            name = f"fence/{stem}-{server['name']}-{number}.conf"
            files[name] = "".join(f"{option}={_option(value)}\n" for option, value in agent["options"].items())
            words = [site, server["name"], agent["agent"], DIRECTORY / name, *(["outside"] if agent.get("outside") else [])]
            lines.append(" ".join(["fence_agent", *(quote(str(word)) for word in words)]))
    return {**files, settings: "\n".join(lines) + "\n"}
