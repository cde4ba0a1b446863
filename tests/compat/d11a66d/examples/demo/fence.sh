#!/bin/bash
# The hook `fence` of the quick start: makes sure that the old primary accepts no more writes.
#
# A running database is shut down cleanly, which sends all remaining WAL to its standby, so a switchover loses no data.
# If that fails, it is killed. A stopped database is already fenced. The script is idempotent.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/site.sh"
cd /

from=${FAIRWAY_FROM:?}
if ! running "$from"; then
    echo "the database of $from does not run"
elif as_postgres "$bin/pg_ctl" -D "$(data "$from")" stop -m fast -w -t 4; then
    echo "stopped the database of $from"
else
    pid=$(head -n 1 "$(data "$from")/postmaster.pid")
    pkill -KILL -P "$pid" || true # its backends, which would hold its shared memory
    kill -KILL "$pid"
    echo "killed the database of $from"
fi
