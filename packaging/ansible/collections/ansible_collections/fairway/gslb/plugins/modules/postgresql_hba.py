"""Admits the checks and the hooks in pg_hba.conf. It runs as root, because postgres may not own that file."""

from __future__ import annotations

import pathlib
from typing import Any

from ..module_utils import access, blocks
from ..module_utils.postgresql import Server
from ..module_utils.process import Failure
from ..module_utils.task import run_module

DOCUMENTATION = """
module: postgresql_hba
short_description: Admit Fairway's roles in pg_hba.conf
description: Keeps the file's owner and mode, and writes hostssl if the server has TLS and the other rules demand it.
extends_documentation_fragment: fairway.gslb.internal
options:
  port: {type: int, required: true, description: The port of PostgreSQL.}
  name_servers: {type: list, elements: str, required: true, description: The addresses of the name servers.}
  databases: {type: list, elements: str, required: true, description: The addresses from which the hooks connect. Without any their lines stay.}
  title: {type: str, required: true, description: Marks the lines that the module adds.}
"""

ADDRESSES = {"type": "list", "elements": "str", "required": True}
PLAIN_SESSIONS = f"""SELECT DISTINCT usename FROM pg_stat_activity JOIN pg_stat_ssl USING (pid)
    WHERE NOT ssl AND client_addr IS NOT NULL AND usename IN ('{access.CHECK_ROLE}', '{access.HOOK_ROLE}')"""


def admit(module: Any) -> dict[str, Any]:
    server, title = Server(module.params["port"]), module.params["title"]
    settings, rules = server.settings(), server.rows("SELECT * FROM pg_hba_file_rules")
    path = pathlib.Path(settings["hba_file"])
    text = blocks.read(path)
    added = blocks.line_numbers(text, title)
    # Since PostgreSQL 16 a rule may come from an included file.
    others = [rule for rule in rules if not rule["error"] and (rule["line_number"] not in added or rule.get("file_name", str(path)) != str(path))]
    has_tls = settings["ssl"] == "on" and access.demands_tls(others)
    if has_tls and (plain := server.rows(PLAIN_SESSIONS)):
        module.warn(f"{path} demands TLS, but the role {plain[0]['usename']} is connected without it, so Fairway's lines use `host`.")
        has_tls = False
    lines = access.hba_lines(module.params["name_servers"], module.params["databases"], "hostssl" if has_tls else "host")
    if not module.params["databases"]:
        lines += access.hook_lines(blocks.lines_of(text, title))
    if blocks.lines_of(text, title) == lines:
        return {}
    # A reload would ignore the whole file.
    if errors := [rule for rule in rules if rule["error"] and rule["line_number"] not in added]:
        raise Failure(f"{path}:{errors[0]['line_number']}: {errors[0]['error']}. Fix that first.")
    if not module.check_mode:
        blocks.write(path, blocks.with_block(text, title, lines), 0o640)
        server.execute("SELECT pg_reload_conf()")
    return {"changed": True, "diff": {"prepared": "\n".join(f"{path}: {line}" for line in lines)}}


if __name__ == "__main__":
    run_module(admit, port={"type": "int", "required": True}, name_servers=ADDRESSES, databases=ADDRESSES, title={"type": "str", "required": True})
