# Sourced by fence.sh and promote.sh: locates and controls the temporary databases of the quick start.
#
# FAIRWAY_DEMO is the directory of the demonstration, with one subdirectory per datacenter. Hooks inherit the environment of
# fairwayd, which adds FAIRWAY_ID, _SERVICE, _STEP, _FROM, _TO and _REASON. The same values are on standard input as JSON.
: "${FAIRWAY_DEMO:?is the directory of the demonstration}"
bin=$(ls -d /usr/lib/postgresql/*/bin | sort -V | tail -n 1)

data() { printf '%s\n' "$FAIRWAY_DEMO/$1/postgres"; } # data directory of a datacenter's database

as_postgres() { # PostgreSQL refuses to run as root
    if [ "$(id -u)" -eq 0 ]; then runuser -u postgres -- "$@"; else "$@"; fi
}

running() { as_postgres "$bin/pg_ctl" -D "$(data "$1")" status >/dev/null 2>&1; }

is_standby() { [ -e "$(data "$1")/standby.signal" ]; }
