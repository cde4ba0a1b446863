"""Gives a PostgreSQL server the roles and settings for the checks and the hooks. It reloads the server, and returns the settings that need a restart."""

from __future__ import annotations

import os
import pathlib
import pwd
import socket
from typing import Any

from ..module_utils import access, blocks
from ..module_utils.postgresql import Server
from ..module_utils.task import run_module

DOCUMENTATION = """
module: postgresql_access
short_description: Create Fairway's roles and settings in PostgreSQL
description: Runs as postgres, never restarts the server, and returns C(needs_restart).
extends_documentation_fragment: fairway.gslb.internal
options:
  address: {type: str, required: true, description: The address on which the server has to listen.}
  port: {type: int, required: true, description: The port of PostgreSQL.}
  is_primary: {type: bool, required: true, description: Roles are created only on the primary.}
  ports: {type: list, elements: int, required: true, description: The ports of all servers.}
  check_password: {type: str, required: true, description: The password of the role fairway.}
  hook_password: {type: str, description: The password of the role fairway_hooks. Without it nothing is set up for the hooks.}
  title: {type: str, required: true, description: Marks the lines that the module adds.}
"""

REWINDS = " AND ".join(f"has_function_privilege(oid, '{function}', 'EXECUTE')" for function in access.REWIND_FUNCTIONS)
ROLES = f"""SELECT rolname AS name, rolpassword AS verifier, rolcanlogin AS login, rolreplication AS replicates, {REWINDS} AS rewinds,
    rolconnlimit < 0 AS is_unlimited, pg_has_role(oid, 'pg_monitor', 'USAGE') AS monitors FROM pg_authid WHERE rolname IN ('{access.CHECK_ROLE}', '{access.HOOK_ROLE}')"""


def update_roles(module: Any, server: Server) -> list[str]:
    passwords = {access.CHECK_ROLE: module.params["check_password"]}
    if module.params["hook_password"]:
        passwords[access.HOOK_ROLE] = module.params["hook_password"]
    statements = access.role_statements({role["name"]: role for role in server.rows(ROLES)}, passwords, os.urandom(16))
    if statements and not module.check_mode:
        server.execute("BEGIN", *statements, "COMMIT")
    return [statement.partition(" '")[0] for statement in statements]


def update_pgpass(module: Any) -> list[str]:
    path = pathlib.Path(pwd.getpwuid(os.geteuid()).pw_dir, ".pgpass")
    text, lines = blocks.read(path), access.pgpass_lines(module.params["ports"], module.params["hook_password"])
    if blocks.lines_of(text, module.params["title"]) == lines:
        return []
    if not module.check_mode:
        blocks.write(path, blocks.with_block(text, module.params["title"], lines), 0o600)
    return [f"{path}: the password of {access.HOOK_ROLE}"]


def update_settings(module: Any, server: Server, missing: dict[str, str]) -> list[str]:
    written = {(row["name"], row["setting"]) for row in server.rows("SELECT DISTINCT ON (name) name, setting FROM pg_file_settings ORDER BY name, seqno DESC")}
    statements = [f"ALTER SYSTEM SET {name} = '{value}'" for name, value in missing.items() if (name, value) not in written]
    if statements and not module.check_mode:
        server.execute(*statements, "SELECT pg_reload_conf()")
    return statements


def is_listening(address: str, port: int) -> bool:
    """Only a refusal counts: behind NAT a machine may not reach its own address."""
    try:
        socket.create_connection((address, port), 2).close()
    except OSError as error:
        return not isinstance(error, ConnectionRefusedError)
    return True


def admit(module: Any) -> dict[str, Any]:
    server, address = Server(module.params["port"]), module.params["address"]
    has_hooks = bool(module.params["hook_password"])
    missing = access.missing_settings(server.settings()) if has_hooks else {}
    changes = update_roles(module, server) if module.params["is_primary"] else []
    if has_hooks:
        changes += update_pgpass(module) + update_settings(module, server, missing)
    restart = ["wal_log_hints has been set to on"] if "wal_log_hints" in missing else []
    restart += [] if is_listening(address, server.port) else [f"you have to add {address} to listen_addresses"]
    return {"changed": bool(changes), "needs_restart": restart, "diff": {"prepared": "\n".join(changes)}}


if __name__ == "__main__":
    run_module(
        admit,
        address={"type": "str", "required": True},
        port={"type": "int", "required": True},
        is_primary={"type": "bool", "required": True},
        ports={"type": "list", "elements": "int", "required": True},
        check_password={"type": "str", "required": True, "no_log": True},
        hook_password={"type": "str", "no_log": True},
        title={"type": "str", "required": True},
    )
