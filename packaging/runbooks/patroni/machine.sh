# shellcheck shell=bash disable=SC2034,SC2154
# The part of the hooks that runs on a member's machine. `at` in common.sh sends it, after the machine's settings.
export LC_ALL=C PGCONNECT_TIMEOUT=5

data=${data%/}
control=$data/global/pg_control copy=$data.fairway-copy
# A link to the directory of the latest save_wal.
diverged=$data.fairway-diverged
[ -x "$bin/pg_ctl" ] || fail "there is no $bin/pg_ctl: correct bin"

psql() { "$bin/psql" -XAtqw -v ON_ERROR_STOP=1 "$@"; }

# Does a server with intact files run at conninfo? It may reject this login.
is_serving() {
    local answer
    answer=$(PGCONNECT_TIMEOUT=2 psql -d "$conninfo" -c 'SELECT 1' 2>&1) ||
        { [[ ! $answer =~ FATAL:.*(could\ not\ (open|read|access)|is\ missing) ]] && "$bin/pg_isready" -q -t 2 -d "$conninfo"; }
}

# Do Patroni's own files name an intact data directory, and not this one?
has_other_data() {
    local own status=1
    while read -r own; do
        [[ $(realpath -m "$own") != "$(realpath -m "$data")" ]] || return 1
        [[ ! -O $own/PG_VERSION ]] || status=0
    done < <(sed -En "s/^ *data_dir: *[\"']?([^\"' ]+).*/\\1/p" /etc/patroni/*.y*ml 2>/dev/null)
    return "$status"
}

# A fresh copy that is complete may have been interrupted while it replaced the data directory.
if [[ ! -e $copy.complete ]] && ! { [[ -O $data/PG_VERSION ]] && read -r _ <"$data/PG_VERSION"; } 2>/dev/null; then
    if has_other_data || is_serving; then fail "$data is not a data directory of $(id -un): correct data"; fi
    # The volume is lost, and may return with a primary that has no fence.
    hung "no database answers, and $data is not a data directory of $(id -un): check its volume, and data"
fi

control_value() { "$bin/pg_controldata" -D "$data" | sed -n "s/^$1: *//p"; }

may_be_primary() {
    local state
    ! retried capture state control_value 'Database cluster state' || [[ $state == 'in production' ]]
}

# Also finds backends that have outlived their postmaster.
processes() {
    local process name
    for process in /proc/[0-9]*; do
        { [[ $process/cwd -ef $data ]] && read -r name 2>/dev/null <"$process/comm"; } || continue
        [[ $name != postgres && $name != postmaster ]] || echo "${process#/proc/}"
    done
}

kill_server() {
    local running
    for _ in {1..25}; do
        running=$(processes)
        [ -n "$running" ] || return 0
        # shellcheck disable=SC2086 # a list of numbers
        kill -KILL $running 2>/dev/null || true
        sleep 0.2
    done
    hung "PostgreSQL cannot be killed"
}

is_ready() { [[ $(sed -n 8p "$data/postmaster.pid" 2>/dev/null) == ready* ]]; }

has_state() { # STATE
    local state
    [ -e "$control" ] && retried capture state control_value 'Database cluster state' && [[ $state == "$1" ]]
}

has_shut_down() { has_state 'shut down'; }

# A server that is dead or hangs stays "ready". Sets $final to a clause with the shutdown checkpoint of a primary that it has stopped.
stop_server() {
    local was_writable='' output pattern="system identifier: *([0-9]+).*Latest checkpoint location: *([0-9A-F/]+).*checkpoint's TimeLineID: *([0-9]+)"
    final=''
    if is_ready && has_state 'in production'; then was_writable=1; fi
    "$bin/pg_ctl" stop -D "$data" -m fast -t 5 -s >/dev/null 2>&1 || true
    [[ $was_writable ]] && ! is_ready || return 0
    report writable 1
    report stopped 1
    if has_shut_down && capture output "$bin/pg_controldata" -D "$data" && [[ $output =~ $pattern ]]; then
        final=" at ${BASH_REMATCH[2]} on timeline ${BASH_REMATCH[3]} of system ${BASH_REMATCH[1]}"
    fi
}

# After the shutdown checkpoint, a WAL sender exits as soon as its standby has confirmed it. This leaves time to kill the server.
await_senders() { # END, in terms of $SECONDS
    while ((SECONDS < $1 && SECONDS < seconds - 6)) && processes | sed 's|.*|/proc/&/cmdline|' | xargs grep -qs ': walsender ' /dev/null; do
        sleep 0.3
    done
}

stored() { # COMMAND...
    if "$@" && sync "$data" "$data/global"; then return 0; fi
    kill_server
    hung "cannot store the fence in $data"
}

# ---- What the hooks call

ping() { :; }

# For a cluster whose configuration has the fence: covers a PostgreSQL that runs, or is started, without Patroni.
hold() { # [SECONDS for the WAL senders]
    [ -e "$control" ] || return 0
    stored touch "$data/standby.signal"
    if [[ -n $(processes) ]] && may_be_primary; then
        stop_server
        ! has_shut_down || await_senders "${1:-0}"
        kill_server
        echo "stopped PostgreSQL on $machine$final"
    fi
}

# For a cluster whose configuration cannot be changed. Patroni would promote a standby, so PostgreSQL must not start at
# all. pg_upgrade disables a data directory in the same way.
disable() { # [SECONDS for the WAL senders]
    local end=0
    stop_server
    ! has_shut_down || end=${1:-0}
    [ ! -e "$control" ] || stored mv "$control" "$control.fenced"
    await_senders "$end"
    kill_server
    stored touch "$data/standby.signal"
    echo "stopped PostgreSQL on $machine$final, and renamed pg_control to pg_control.fenced"
}

is_disabled() { [ -e "$control.fenced" ] || fail "it is not fenced"; }

enable() { [ ! -e "$control.fenced" ] || { mv "$control.fenced" "$control" && sync "$data/global"; }; }

# A transactional message changes no data, but its commit waits for synchronous standbys like any other.
commit() {
    local answer
    answer=$(timeout 4 "$bin/psql" -XAtqw -d "$conninfo" -c "SELECT current_setting('transaction_read_only'),
        pg_logical_emit_message(true, 'fairway', '')" 2>&1) || fail "${answer:-the commit did not complete}"
    [[ $answer == off* ]] || fail "transactions are read-only"
}

walsender() { psql -d "host=$1 port=$2 $replication replication=true" -c "$3"; } # HOST PORT COMMAND

# Prints it without its timeline, and only on the primary.
oldest_segment() {
    [ -e "$data/standby.signal" ] || printf '%s\n' "$data"/pg_wal/* | sed -En 's|.*/[0-9A-F]{8}([0-9A-F]{16})$|\1|p' | sort | sed -n 1p
}

report_missing_wal() { ! lacks_wal "$1" processes || echo "$machine lacks WAL"; } # OLDEST segment of the primary

reach() { require_reachable "host=$1 port=$2 $replication"; } # HOST PORT

switch_points() { awk '$1 ~ /^[0-9]+$/ { print $1, $2 }'; }

# Copies the WAL from the point where this server's history leaves the primary's. Prints "needs a copy" if pg_rewind cannot
# work, because this server has a timeline whose number the primary has used as well, and "may have lost writes" unless it has none.
save_wal() { # HOST PORT FENCED
    local system timeline theirs='' own=1 ours='' file line fork='' foreign='' saved segment_size first magic commits=unknown
    local position files=()
    [ ! -e "$copy.complete" ] || { echo "$machine needs a copy"; return 0; }
    line=$(walsender "$1" "$2" IDENTIFY_SYSTEM 2>&1) || { reach "$1" "$2"; fail "$line"; }
    IFS='|' read -r system timeline position _ < <(echo "$line")
    obtain line "the control file" control_value 'Database system identifier'
    [ "$system" = "$line" ] || fail "the primary is another database system"
    ((timeline == 1)) || theirs=$(walsender "$1" "$2" "TIMELINE_HISTORY $timeline" | sed '1s/^[^|]*|//' | switch_points)
    for file in "$data"/pg_wal/*.history; do
        [ -e "$file" ] || continue
        own=${file##*/} own=$((16#${own%.history})) ours=$(switch_points <"$file")
    done

    # The first line in which the histories differ holds the fork, in the one that left the common timeline earlier.
    local -a a b
    mapfile -t a < <(printf %s "$ours")
    mapfile -t b < <(printf %s "$theirs")
    local i=0 point
    while [[ -n ${a[i]:-} && ${a[i]} == "${b[i]:-}" ]]; do i=$((i + 1)); done
    [[ -z ${a[i]:-} && (${b[i]:-} == "$own "* || (-z ${b[i]:-} && -z $3)) ]] || foreign=1
    for line in "${a[i]:-}" "${b[i]:-}"; do
        [ -n "$line" ] || continue
        point=${line#* } point=$((16#${point%/*} << 32 | 16#${point#*/}))
        [[ -n $fork && $fork -lt $point ]] || fork=$point
    done
    # Two timelines of one number can even begin at the same position. Then all WAL is saved.
    obtain segment_size "the control file" control_value 'Bytes per WAL segment'
    first=$(segment_at "$own" "${fork:-0}")

    for file in "$data"/pg_wal/*; do
        line=${file##*/}
        [[ $line == *.history || ($line =~ ^[0-9A-F]{24}(\.partial)?$ && ! ${line:8:16} < ${first:8}) ]] || continue
        # Skips segments that were only allocated for later use.
        if [[ $line != *.history ]] && magic=$(head -c 2 "$file" | tr -d '\0') && [[ ! $magic ]]; then continue; fi
        files+=("$file")
    done
    # pg_waldump reads one timeline.
    if [[ ! $foreign && $fork && -e $data/pg_wal/$first ]]; then commits=$(count_commits "$data/pg_wal" "$own" "$fork"); fi
    position=$((16#${position%/*} << 32 | 16#${position#*/}))
    { choose_directory "$data.diverged-" "$(date -u +%Y%m%dT%H%M%SZ)" "$system $own $fork" "${files[@]}" && cp -p "${files[@]}" "$saved/" &&
        echo "$commits" >"$saved/commits" && echo $((position - ${fork:-$position})) >"$saved/backlog" &&
        ln -sfn "$saved" "$diverged" && sync -f "$saved"; } || fail "cannot save the divergent WAL beside $data"
    [[ $commits == 0 ]] || echo "$machine may have lost writes;"
    echo "the divergent WAL of $machine is in $saved${foreign:+; it needs a copy}"
}

# Patroni would restart a server that is only stopped. The caller enables it again.
save_data() { # DISCARDS
    local saved
    obtain saved "the link $diverged" readlink "$diverged"
    if [[ $1 ]]; then
        rm -rf "$saved/data.partial"
    elif [[ $(<"$saved/commits") != 0 && ! -d $saved/data ]]; then
        disable 0 >/dev/null
        keep_copy "$saved" "$(<"$saved/backlog")"
    fi
}

report_saved() { # IS_COMPLETE
    local saved
    obtain saved "the link $diverged" readlink "$diverged"
    report_lost_commits "$saved" "${1:+$saved}"
}

# pg_rewind stops halfway at a file that it cannot write, such as a TLS key with mode 0400. It replaces or removes such a file, so a
# copy is kept.
make_writable() {
    local file saved=$data.read-only
    cd "$data" || fail "cannot enter $data"
    while IFS= read -r -d '' file; do
        { install -d -m 700 "$saved" && cp --parents --backup=numbered "$file" "$saved" &&
            install -m 600 "$file" "$file.fairway" && mv -f "$file.fairway" "$file"; } ||
            fail "pg_rewind could not write $data/$file: move it out of the data directory"
        echo "$file of $machine is saved in $saved"
    done < <(find . -type f ! -writable -printf '%P\0' 2>/dev/null)
}

# The control file of a base backup says "in production". Patroni 3.0 takes that for a crash and recovers in single-user
# mode, which writes WAL of its own. A short run as a standby changes the state.
begin_recovery() {
    local scratch
    scratch=$(mktemp -d)
    printf '%s\n' "listen_addresses = ''" "unix_socket_directories = '$scratch'" 'hot_standby = off' >"$scratch/postgresql.conf"
    echo 'local all all reject' >"$scratch/pg_hba.conf"
    touch "$scratch/pg_ident.conf"
    "$bin/pg_ctl" start -D "$copy" -t 3600 -s -l "$scratch/log" -o "-D $scratch -c data_directory=$copy" || fail "the fresh copy does not start: see $scratch/log"
    "$bin/pg_ctl" stop -D "$copy" -t 3600 -s -m fast
    rm -r "$scratch" "$copy/postmaster.opts"
}

fetch_copy() { # HOST PORT DISCARDS
    local file output tablespaces devices files
    [ ! -e "$copy.complete" ] || return 0
    obtain tablespaces "the tablespaces" ls -A "$data/pg_tblspc"
    obtain devices "the volume of $data" stat -c %d "$data" "$data/.."
    [[ -z $tablespaces && ! -L $data && ! -L $data/pg_wal && ${devices%$'\n'*} == "${devices#*$'\n'}" ]] ||
        fail "it needs a fresh copy of the primary, which the hook cannot put in place with tablespaces, links or a mount point: use pg_basebackup"
    "$bin/pg_ctl" stop -D "$copy" -s -m immediate >/dev/null 2>&1 || true # left by a hook that was killed
    rm -rf "$copy"
    if [[ $3 ]]; then
        disable 0 >/dev/null
        rm -rf "${data:?}"/base/*
    else
        obtain files "the files of $data" list_files "$data"
        require_room "${data%/*}/" "$(bytes_of "$files")" "$(bytes_of "$files")" 0
    fi
    output=$("$bin/pg_basebackup" -w -d "host=$1 port=$2 $replication" -D "$copy" -c fast -X stream 2>&1) || { reach "$1" "$2"; fail "$output"; }
    for file in "$data"/*.conf "$data"/*.conf.backup "$data"/*.{crt,key} "$data/patroni.dynamic.json"; do
        [ ! -e "$file" ] || cp -pf "$file" "$copy/"
    done
    touch "$copy/standby.signal"
    begin_recovery
    touch "$copy.complete"
}

# After save_wal, the old data directory becomes the copy with the lost writes.
swap_copy() { # DISCARDS HAS_DIVERGED
    local saved
    saved=$data.replaced-$(date -u +%Y%m%dT%H%M%SZ)
    if [[ $2 && -d $diverged && ! -e $diverged/data ]]; then saved=$(readlink "$diverged")/data; fi
    if [ -d "$copy" ]; then
        # Patroni would fill a directory that is missing or empty, so nothing comes between the two.
        [ ! -e "$data" ] || mv -T "$data" "$saved"
        mv -T "$copy" "$data"
        if [[ $1 ]]; then
            rm -rf "$saved"
        elif [ -e "$saved" ]; then
            isolate "$saved" || fail "cannot write the settings of the old data directory, which is now $saved"
            echo "the old data directory of $machine is $saved"
        fi
    fi
    rm "$copy.complete"
}

check_primary() { [ -e "$data/standby.signal" ] || check_unlogged "$conninfo" "$@"; } # NO_LOSS SETTINGS_FILE UNLOGGED_TABLE...

preflight() { # OTHER-HOST OTHER-PORT
    local output program
    for program in "$bin"/{psql,pg_isready,pg_controldata,pg_waldump,pg_basebackup} sync find install flock; do
        [[ -x $(type -P "$program") ]] || fail "$program is missing or not executable: install it"
    done
    [[ -w $data && -w ${data%/*} ]] || fail "$data and its parent must be writable, for the fence and for divergent WAL"
    inspect_volume "$data"
    output=$(psql -d "$conninfo" -c 'SHOW data_directory' 2>&1) || fail "conninfo does not work: $output"
    [[ $output -ef $data ]] || fail "conninfo reaches the server of $output, not that of $data"
    output=$(walsender "$1" "$2" IDENTIFY_SYSTEM 2>&1) || fail "cannot connect to $1 with \"$replication\": $output"
}
