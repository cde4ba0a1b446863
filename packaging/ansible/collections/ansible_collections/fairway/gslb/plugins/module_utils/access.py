"""What admits the checks and the hooks to a PostgreSQL machine, as pure functions."""

from __future__ import annotations

import base64
import hashlib
import hmac
import ipaddress
import re
from collections.abc import Mapping, Sequence
from typing import Any

from .process import Failure

CHECK_ROLE = "fairway"
HOOK_ROLE = "fairway_hooks"  # not the user's replication role, which stays as it is
REWIND_FUNCTIONS = ("pg_ls_dir(text, boolean, boolean)", "pg_stat_file(text, boolean)", "pg_read_binary_file(text)",
                    "pg_read_binary_file(text, bigint, bigint, boolean)")
WAL_KEEP_MB = 1024  # as in the reference deployment
CONNECTION_LIMIT = 50  # as there: the probes of a stalled server must not use up its connections
SCRAM_ITERATIONS = 4096  # PostgreSQL's default


def scram_verifier(password: str, salt: bytes, iterations: int = SCRAM_ITERATIONS) -> str:
    """As pg_authid stores it (RFC 5803), so that the password itself reaches no log of the server. The password is ASCII."""
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), salt, iterations)
    stored, server = hashlib.sha256(hmac.digest(salted, b"Client Key", "sha256")).digest(), hmac.digest(salted, b"Server Key", "sha256")
    return "SCRAM-SHA-256${}:{}${}:{}".format(iterations, *(base64.b64encode(part).decode() for part in (salt, stored, server)))


def has_password(verifier: str, password: str) -> bool:
    parts = re.match(r"SCRAM-SHA-256\$(\d+):([^$]+)\$", verifier)
    return parts is not None and verifier == scram_verifier(password, base64.b64decode(parts[2]), int(parts[1]))


def role_statements(roles: Mapping[str, Mapping[str, Any]], passwords: Mapping[str, str], salt: bytes) -> list[str]:
    """A password that exists is never replaced: the name servers would be locked out until the rollout has reached them."""
    statements = []
    for name, password in passwords.items():
        role = roles.get(name, {})
        if not role:
            statements.append(f"CREATE ROLE {name}")
        if not role.get("verifier"):
            statements.append(f"ALTER ROLE {name} PASSWORD '{scram_verifier(password, salt + name.encode())}'")
        elif not has_password(role["verifier"], password):
            raise Failure(f"The role {name} has another password, or one that is not stored with SCRAM. Correct the variable, "
                          f"or set the new password with `\\password {name}` in psql on the primary.")
        if not role.get("login"):
            statements.append(f"ALTER ROLE {name} LOGIN")
    if not roles.get(CHECK_ROLE, {}).get("monitors"):
        statements.append(f"GRANT pg_monitor TO {CHECK_ROLE}")
    if CHECK_ROLE not in roles or roles[CHECK_ROLE].get("is_unlimited"):
        statements.append(f"ALTER ROLE {CHECK_ROLE} CONNECTION LIMIT {CONNECTION_LIMIT}")
    if HOOK_ROLE not in passwords:
        return statements
    if not roles.get(HOOK_ROLE, {}).get("replicates"):
        statements.append(f"ALTER ROLE {HOOK_ROLE} REPLICATION")
    if not roles.get(HOOK_ROLE, {}).get("rewinds"):
        statements.append(f"GRANT EXECUTE ON FUNCTION {', '.join(REWIND_FUNCTIONS)} TO {HOOK_ROLE}")
    return statements


def demands_tls(rules: Sequence[Mapping[str, Any]]) -> bool:
    """`rules` are the user's rows of pg_hba_file_rules. A rule that admits only other roles without TLS is an exception for those."""
    remote = [rule for rule in rules if rule["type"] != "local" and not re.fullmatch(r"127\.[\d.]+|::1|localhost|samehost", rule["address"])]
    admitting = [rule for rule in remote if rule["auth_method"] != "reject"]
    ours = [rule for rule in remote if {"all", CHECK_ROLE, HOOK_ROLE} & set(rule["user_name"])]
    if any(rule["type"] == "hostnossl" and rule not in admitting for rule in ours):
        return True
    return any(rule["type"] == "hostssl" for rule in admitting) and all(rule["type"] == "hostssl" for rule in ours if rule in admitting)


def hba_lines(name_servers: list[str], databases: list[str], kind: str) -> list[str]:
    rules = [("postgres", CHECK_ROLE, name_servers), ("postgres,replication", HOOK_ROLE, databases)]
    return [f"{kind} {database} {role} {ipaddress.ip_network(address)} scram-sha-256" for database, role, addresses in rules for address in addresses]


def hook_lines(lines: list[str]) -> list[str]:
    """Those among the lines of pg_hba.conf that admit the hooks."""
    return [line for line in lines if line.split()[2:3] == [HOOK_ROLE]]


def pgpass_lines(ports: list[int], password: str) -> list[str]:
    escaped = re.sub(r"([:\\])", r"\\\1", password)
    return [f"*:{port}:*:{HOOK_ROLE}:{escaped}" for port in sorted(set(ports))]


def authorized_keys(current: list[str], name_servers: list[Mapping[str, str]]) -> list[str]:
    """A name server without a key is left out of this run, and keeps its line. One that has left the inventory loses it."""
    earlier = {line.split()[-1]: line for line in current if line.strip()}
    lines = [f'restrict,from="{s["address"]}" {s["key"]} {s["name"]}' if s["key"] else earlier.get(s["name"], "") for s in name_servers]
    return [line for line in lines if line]


def missing_settings(settings: Mapping[str, str]) -> dict[str, str]:
    """What pg_rewind needs, so that an old primary can rejoin."""
    missing = {}
    if "on" not in (settings["wal_log_hints"], settings["data_checksums"]):
        missing["wal_log_hints"] = "on"
    if int(settings["wal_keep_size"]) < WAL_KEEP_MB:
        missing["wal_keep_size"] = f"{WAL_KEEP_MB}MB"
    return missing
