"""Reports the role and the paths of a PostgreSQL server that Debian's postgresql-common manages."""

from __future__ import annotations

from typing import Any

from ..module_utils.postgresql import Server
from ..module_utils.process import Failure, run
from ..module_utils.task import run_module

DOCUMENTATION = """
module: postgresql_survey
short_description: Report the role and the paths of a PostgreSQL server
description: Runs as postgres, and needs a server that Debian's postgresql-common manages.
extends_documentation_fragment: fairway.gslb.internal
options:
  port: {type: int, required: true, description: The port of PostgreSQL.}
"""

OLDEST = 13  # that the hooks support


def survey(module: Any) -> dict[str, Any]:
    port = module.params["port"]
    clusters = [words for line in run("pg_lsclusters", "--no-header").splitlines() if (words := line.split())[2] == str(port) and "online" in words[3]]
    if not clusters:
        raise Failure(f"No PostgreSQL server runs on port {port}. Start it, or set fairway_postgresql_port.")
    version, name = clusters[0][:2]
    if float(version) < OLDEST:
        raise Failure(f"The role needs PostgreSQL {OLDEST} or later, and this is {version}.")
    facts, = Server(port).rows("""SELECT NOT pg_is_in_recovery() AS is_primary, system_identifier::text AS system,
        current_setting('data_directory') AS data, current_setting('config_file') AS settings FROM pg_control_system()""")
    return {**facts, "port": port, "unit": f"postgresql@{version}-{name}", "bin": f"/usr/lib/postgresql/{version}/bin"}


if __name__ == "__main__":
    run_module(survey, port={"type": "int", "required": True})
