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

# ---- The result of a program is yes, no, or unknown. `set -e` does not see a failure in a condition or in an argument's $(...).

# A promotion sets $if_unknown to `refused` while its target is still a standby.
unknown() { stop_with "${if_unknown:-failed}" "cannot read $1${2:+: $2}"; } # WHAT [CAUSE]

# Makes up to three attempts of a command that changes nothing. A slow failure is not repeated, because the time of a step is limited.
retried() { # COMMAND...
    local retry_pause retry_end=$((SECONDS + 3))
    for retry_pause in 0.1 0.3; do
        "$@" && return
        ((SECONDS < retry_end)) || return 1
        sleep "$retry_pause"
    done
    "$@"
}

# Sets a variable to the output of a command that succeeds, and $errors to its standard error.
capture() { # VARIABLE COMMAND...
    local captured captured_status=0
    captured=$({ captured=$("${@:2}") && printf '\37%s' "$captured"; } 2>&1) || captured_status=$?
    errors=${captured%%$'\37'*}
    ((captured_status == 0)) || return "$captured_status"
    printf -v "$1" %s "${captured#*$'\37'}"
}

# For a command that changes nothing, and without whose output the step cannot continue.
obtain() { retried capture "$1" "${@:3}" || unknown "$2" "$errors"; } # VARIABLE WHAT COMMAND...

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

BOOT_FENCES=/usr/local/libexec/fairway-boot-fence # has a script for each unit; see at_boot.sh

# For preflight: warns unless a boot fence for this database is installed, and can query the other servers.
inspect_boot_fence() {
    local script found status risk='After a failover, its old primary would accept writes when it boots'
    for script in "$BOOT_FENCES"/*; do
        [[ -x $script && -s /etc/systemd/system/${script##*/}.service.d/fairway-boot-fence.conf ]] || continue
        found=$("$script" --check "$site" "$data" 2>&1) && return 0 || status=$?
        ((status != 3)) || continue
        say "FAIRWAY_WARNING=The boot fence of $site does not work: ${found//$'\n'/ }. $risk."
        return
    done
    say "FAIRWAY_WARNING=$site has no boot fence. $risk. Install it with boot-fence.sh, which is beside the hooks."
}

# ---- For PostgreSQL and Patroni: reading WAL. Positions are numbers, and $segment_size is in bytes.

lsn() { printf '%X/%X' $(($1 >> 32)) $(($1 & 0xffffffff)); }
segment_at() { printf '%08X%08X%08X' "$1" $(($2 >> 32)) $((($2 & 0xffffffff) / segment_size)); } # TIMELINE POSITION

# Sets `segments` to the files of a timeline from a position on, including those that are only allocated. Fails if they were removed.
find_segments() { # DIRECTORY TIMELINE POSITION
    local LC_ALL=C first file name has_earlier=''
    first=$(segment_at "$2" "$3")
    segments=()
    for file in "$1"/*; do
        name=${file##*/}
        [[ $name =~ ^[0-9A-F]{24}$ ]] || continue
        [[ ${name:8} > ${first:8} ]] || has_earlier=1
        [[ ${name:0:8} != "${first:0:8}" || $name < $first ]] || segments+=("$file")
    done
    [[ $has_earlier && ${segments[0]:-$1/$first} == "$1/$first" ]]
}

# Prints the records from a position on. Fails unless it has read them all.
# pg_waldump takes the segment size from the first file that it is given, or else from any, which may be allocated and still all zeros.
# It reports the end of the WAL as an error, so only its message distinguishes that from a failure.
read_wal() { # DIRECTORY TIMELINE POSITION [OPTION...]
    local segments message status=0 end='error in WAL record at|could not find a valid record after|WAL segment size.*[ (]0 bytes'
    find_segments "$@" || { echo "segment $(segment_at "$2" "$3") has been removed" >&2; return 1; }
    ((${#segments[@]})) || return 0
    { message=$(LC_ALL=C "$bin/pg_waldump" -s "$(lsn "$3")" "${@:4}" "${segments[0]}" "${segments[-1]}" 2>&1 >&3) || status=$?; } 3>&1
    [[ $status == 0 || ($status == 1 && $message =~ $end && $message != *'out of memory'*) ]] && return
    echo "${message:-pg_waldump exited with $status}" >&2
    return 1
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
