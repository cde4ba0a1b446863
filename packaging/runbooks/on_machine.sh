# shellcheck shell=bash disable=SC2154
# What all hooks share on a database machine. run_on_machine sends it there, with $site, $seconds, $token and check_token.
set -euo pipefail

# The name server may be gone, and a step must not stop halfway for that reason.
say() { echo "$*" 2>/dev/null || true; }
report() { say "@$1 ${2//$'\n'/ }"; } # NAME VALUE

stop_with() { report outcome "$1"; report error "$2"; exit 1; } # OUTCOME MESSAGE
fail() { stop_with failed "$*"; }
refuse() { stop_with refused "$*"; }
# In a failover, the machine is then cut off.
hung() { stop_with hung "$*"; }

# For preflight: warns about data that have a volume of their own.
inspect_volume() { # DIRECTORY
    local used mount keys=${HOME:-}/.ssh/authorized_keys risks=''
    read -r used mount < <(df --output=pcent,target "$1" 2>/dev/null | tail -n 1) || return 0
    [[ $mount != / ]] || return 0
    [[ ! -s $keys || $(stat -L -c %d "$keys") != "$(stat -L -c %d "$1")" ]] ||
        risks=" It also has $keys, so its loss would lock the fence out. Move that key."
    [[ ! $used =~ ^(9[0-9]|100)%$ ]] || risks+=" It is $used full."
    [[ ! $risks ]] || say "FAIRWAY_WARNING=$site: the data are on the volume $mount.$risks"
}

# ---- For rejoin with PostgreSQL and Patroni: a standby that waits for WAL which neither its primary nor its archive has
# These functions read the process titles, because a server that has been rewound accepts no connection until it has that WAL.

# Sets $awaited to the segment at which recovery sleeps, without its timeline. Fails while WAL is replayed, restored or received.
recovery_is_idle() { # PID... of the server
    local pid title state children
    awaited=''
    for pid; do
        { read -r -d '' title <"/proc/$pid/cmdline" && read -r _ _ state _ <"/proc/$pid/stat"; } 2>/dev/null || continue
        [[ ! $title =~ walreceiver\ +streaming ]] || return 1
        [[ $title =~ startup\ +(recovering|waiting\ for)\ [0-9A-F]{8}([0-9A-F]{16})\ *$ ]] || continue
        children=$(cat "/proc/$pid/task/$pid/children" 2>/dev/null) || true
        [[ $state == S && ! $children ]] || return 1
        awaited=${BASH_REMATCH[2]}
    done
    [[ $awaited ]]
}

# The pause covers one more attempt of restore_command, with the default wal_retrieve_retry_interval.
lacks_wal() { # OLDEST segment of the primary, COMMAND that prints the server's processes
    local first
    # shellcheck disable=SC2046 # a list of numbers
    recovery_is_idle $("$2") && ((16#$awaited < 16#$1)) && first=$awaited && sleep 6 && recovery_is_idle $("$2") && [[ $awaited == "$first" ]]
}
