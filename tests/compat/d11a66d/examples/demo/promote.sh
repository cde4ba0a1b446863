#!/bin/bash
# The hook `promote` of the quick start: promotes the standby in the target datacenter.
#
# Fairway itself never promotes a database. It moves traffic when a probe reports the new role. The script is idempotent.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/site.sh"
cd /

to=${FAIRWAY_TO:?}
running "$to" || { echo "the database of $to does not run" >&2; exit 1; }
if is_standby "$to"; then
    as_postgres "$bin/pg_ctl" -D "$(data "$to")" promote -w -t 25
    echo "promoted the database of $to"
else
    echo "the database of $to is the primary already"
fi
