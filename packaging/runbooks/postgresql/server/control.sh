# shellcheck shell=bash disable=SC2154,SC2034
# Runs on the database machine: inspects, stops and starts the server. `at` in ../common.sh sends it with each call, after the site's
# entries of sites.conf.

main() {
    shopt -s nullglob
    trap '' HUP PIPE
    export PGCONNECT_TIMEOUT=5
    cd /
    data=${data%/} saved_wal=${saved_wal:-$data.diverged} login='' log=${data%/}/startup.log step=$1
    [[ -x $bin/pg_ctl ]] || fail "$bin/pg_ctl does not exist. Check bin in the configuration."
    { [[ -O $data ]] && read -r version <"$data/PG_VERSION"; } 2>/dev/null ||
        unreadable "$data is not a data directory of the user $(id -un). Check its volume, and data and host in the configuration."
    [[ -e /proc/self/cwd ]] || fail "the hooks need the /proc file system of Linux."
    "$@"
}

# Does a server with intact files run at this site's conninfo? It may reject this login.
is_serving() {
    result=$(LC_ALL=C PGCONNECT_TIMEOUT=2 query "$conninfo" 'SELECT 1' 2>&1) ||
        { [[ ! $result =~ FATAL:.*(could\ not\ (open|read|access)|is\ missing) ]] && "$bin/pg_isready" -q -t 2 -d "$conninfo"; }
}

# Fails for data that cannot be read. While the database serves, or its own settings name another data directory, the configuration is
# wrong. Otherwise the volume is lost, and may return with a primary that has no fence, so the machine has to be cut off.
unreadable() { # MESSAGE
    local own=''
    [[ ! $settings ]] || own=$("$bin/postgres" -C data_directory -D "${settings%/*}" -c config_file="$settings" 2>/dev/null) || true
    [[ ! -O $own/PG_VERSION || $own -ef $data ]] || fail "$1 According to $settings it is $own."
    if [[ $step == fence ]] && ! is_serving; then hung "no database answers, and the fence cannot be stored: $1"; fi
    fail "$1"
}

# Waits for the end of any other step on this server, which may have outlived its hook. Fails if a later step has been here.
begin_change() {
    report doing "waiting for an earlier step"
    exec 9<"$data" || unreadable "$data cannot be opened. Check its volume."
    flock 9
    report doing ''
    if [[ $token ]]; then
        local newest=0 file=$data.fairway-token
        [[ ! -s $file ]] || read -r newest <"$file" || unreadable "$file cannot be read. Check its volume."
        check_token "$newest" "$file"
        if ((newest < token)); then
            # A full or read-only disk must not prevent a fence.
            { echo "$token" >"$file.new" && mv -f "$file.new" "$file"; } || [[ $step == fence || -w ${file%/*} ]] ||
                fail "cannot write $file. Make its directory writable."
        fi
    fi
    inspect
    find_log
}

# Sets $log to the file in which the server logs, or did before its fence, so that it does so again after a start.
find_log() {
    get fairway.log || true
    [[ ! $postmaster ]] || value=$(readlink "/proc/$postmaster/fd/2") || true
    [[ ! -f $value || ! -w $value ]] || log=$value
}

# Repeats a command until it succeeds, for at most so many seconds, and never beyond the time of this call.
within() { # SECONDS COMMAND...
    local end=$((SECONDS + $1)) pause=0.05
    ((end < seconds - 2)) || end=$((seconds - 2))
    until "${@:2}"; do
        ((SECONDS <= end)) || return 1
        sleep "$pause"
        case $pause in 0.05) pause=0.1 ;; 0.1) pause=0.2 ;; *) pause=0.3 ;; esac
    done
}

# ---- Processes

# Sets `processes` to all processes of this server, including backends that have lost their postmaster, and $postmaster if it lives.
find_processes() {
    local path pid name state parent
    processes=() postmaster='' pid_file=()
    { mapfile -t pid_file <"$data/postmaster.pid"; } 2>/dev/null || true
    for path in /proc/[0-9]*; do
        [[ $path/cwd -ef $data || (! -e $path/cwd && ${pid_file[0]:-}) ]] || continue
        { read -r pid name state parent _ <"$path/stat"; } 2>/dev/null || continue
        [[ ($name == '(postgres)' || $name == '(postmaster)') && $state != Z ]] || continue
        if [[ ! $path/cwd -ef $data ]]; then # the kernel hides the directory of a program that has capabilities
            [[ $pid == "${pid_file[0]:-}" || $parent == "${pid_file[0]:-}" ]] || continue
            kill -0 "$pid" 2>/dev/null || continue
        fi
        processes+=("$pid")
        [[ $pid != "${pid_file[0]:-}" ]] || postmaster=$pid
    done
}

stopped() {
    [[ ! ${postmaster:-} || ! /proc/$postmaster/cwd -ef $data ]] || return 1 # saves the search
    find_processes
    ((${#processes[@]} == 0))
}

stopping() {
    local status=()
    { mapfile -t -s 7 status <"$data/postmaster.pid"; } 2>/dev/null || true
    [[ ${status[0]:-} == stopping* ]] || stopped
}

signal_all() { find_processes; kill "-$1" "${processes[@]}" 2>/dev/null || true; }
checkpointed() { stopped || { read_control; [[ $state == 'shut down'* ]]; }; }
killed() { stopped || { signal_all KILL; false; }; }
reload() { [[ ! $postmaster ]] || kill -HUP "$postmaster"; }

# In a shutdown, a WAL sender exits as soon as its standby has confirmed the last record.
sends_wal() { ! stopped && printf '/proc/%s/cmdline\n' "${processes[@]}" | xargs grep -qs ': walsender '; }

# Fails unless the shutdown completes. A call that times out gets the machine cut off, so 9 s remain for a slow login and for the kill.
await_senders() { # END, in terms of $SECONDS
    ((SECONDS < $1)) && sends_wal || return 1
    say "the database of $site refuses writes, and is still sending WAL"
    while sends_wal; do
        ((SECONDS < $1 && SECONDS < seconds - 9)) || return 1
        sleep 0.3
    done
    within 1 stopped
}

# Ends every process of the server. A fast shutdown comes first, because it sends the standbys all WAL.
stop_server() { # [SECONDS that the standbys get after the shutdown checkpoint] [SECONDS that they get in all, if that is longer]
    local senders_end=$((SECONDS + ${2:-0}))
    stopped && return
    report doing "stopping the database"
    if [[ $postmaster ]]; then
        kill -INT "$postmaster" 2>/dev/null || true
        if within 2 stopping; then
            # A server that reacts to the signal does not hang, and refuses writes. `fence` sets this variable.
            [[ ! ${is_writable:-} ]] || { report writable 1; report stopped 1; }
            if within $((seconds < 40 ? seconds / 2 : 20)) checkpointed; then
                if within "${1:-1}" stopped || await_senders "$senders_end"; then return; fi
            fi
        fi
    fi
    stopped && return
    say "the database of $site did not shut down in time: ending its processes"
    signal_all QUIT
    within 1 stopped || within 5 killed || hung "processes of the database survive SIGKILL (${processes[*]})."
}

pg_ctl_start() { # OPTIONS for postgres, which pg_ctl passes to a shell
    local quote="'\\''" options=$1
    [[ ! $settings ]] || options+=" -c config_file='${settings//\'/"$quote"}'"
    "$bin/pg_ctl" start -D "$data" -w -t "$seconds" -s -l "$log" -o "$options" 9<&- >/dev/null
}

start_server() {
    local debian="^${PG_CLUSTER_CONF_ROOT:-/etc/postgresql}/([0-9.]+)/([^/]+)/postgresql\\.conf$"
    report doing "starting the database"
    if [[ $start_command ]]; then
        bash -c "$start_command" 9<&- >>"$data/startup.log" 2>&1 || fail "start_command failed. See $data/startup.log."
    elif [[ $settings =~ $debian ]] && command -v pg_ctlcluster >/dev/null; then
        pg_ctlcluster "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}" start -- -w -t "$seconds" 9<&- >>"$data/startup.log" 2>&1 ||
            fail "the database does not start: $(tail -n 3 "$data/startup.log"). See $data/startup.log."
    else
        pg_ctl_start '' || fail "the database does not start: $(tail -n 3 "$log"). See $log."
    fi
    login=''
    find_processes
}

# ---- Role and WAL position

number() { printf -v "$1" %d $(((0x${2%/*} << 32) + 0x${2#*/})); } # VARIABLE LSN

# Reads the control file. $history is the ancestry of $timeline: "TIMELINE:END " for each ancestor. WAL positions are numbers.
# $limits has the primary's values of the settings that a standby must not have lower, as rows of SQL.
read_control() {
    local output key text file
    limits=''
    LC_ALL=C retried capture output "$bin/pg_controldata" -D "$data" ||
        unreadable "pg_controldata cannot read $data${errors:+ ($errors)}. Check its volume, and data and bin in the configuration."
    while IFS=: read -r key text; do
        text=${text#"${text%%[! ]*}"}
        case $key in
        'Database system identifier') system=$text ;;
        'Database cluster state') state=$text ;;
        'Latest checkpoint location') number checkpoint "$text" ;;
        "Latest checkpoint's TimeLineID") checkpoint_timeline=$text ;;
        'Minimum recovery ending location') number recovered "$text" ;;
        "Min recovery ending loc's timeline") timeline=$text ;;
        'Bytes per WAL segment') segment_size=$text ;;
        max_*' setting') key=${key/xact/transaction} limits+="${limits:+, }('${key% setting}', $text)" ;;
        esac
    done <<<"$output"
    ((timeline > checkpoint_timeline)) || timeline=$checkpoint_timeline
    history=''
    printf -v file '%s/pg_wal/%08X.history' "$data" "$timeline"
    [[ -e $file ]] || return 0
    while read -r key text _; do
        if [[ $key == [0-9]* ]]; then
            number text "$text"
            history+="$key:$text "
        fi
    done <"$file"
}

# Did the server last run as a primary? Its shutdown checkpoint fails on a full disk, which leaves the state "shutting down".
ran_as_primary() { [[ $state == 'shut down' || $state == 'shutting down' || $state == 'in production' || $state == 'in crash recovery' ]]; }

# Sets $fork to the position at which a history leaves a timeline. Fails if that is no ancestor.
find_fork() { # HISTORY TIMELINE
    [[ " $1" =~ \ $2:([0-9]+) ]] && fork=${BASH_REMATCH[1]}
}

# Sets $role to what the server is, or will be when it starts: primary, promoting or standby.
inspect() {
    local copied=''
    # A base backup has the state of its source until its recovery has begun.
    [[ ! -e $data/backup_label ]] || copied=1
    find_processes
    read_control
    load_settings
    role=standby
    if [[ ! -e $data/standby.signal || ($postmaster && $state == 'in production' && ! $copied) ]]; then
        role=primary
    elif [[ $postmaster ]] && { [[ -e $data/promote ]] || { get fairway.promoting && [[ $value == "$postmaster ${pid_file[2]}" ]]; }; }; then
        role=promoting
    fi
}

# Does pg_wal hold a complete record at or after this position? Sets $record to yes, no or unknown.
has_record() { # TIMELINE POSITION
    local output
    record=unknown
    retried capture output read_wal "$data/pg_wal" "$1" "$2" -n 1 || return 1
    if [[ $output == *rmgr:* ]]; then record=yes; else record=no; fi
    [[ $record == yes ]]
}

last_record_from() { # POSITION FILTER
    read_wal "$data/pg_wal" "$timeline" "$1" | awk -v filter="$2" '/^rmgr:/ && (!last || $0 ~ filter) { last = $0 } END { print last }'
}

# Sets $last and $last_length for the last WAL record. The control file names it only after a clean shutdown of a primary.
# With a filter, it is the last record since the checkpoint that matches, or else the checkpoint. Fails if it is unknown.
find_last_record() { # [FILTER]
    local start=$checkpoint line pattern='/ *([0-9]+), tx: .* lsn: ([0-9A-F]+/[0-9A-F]+), prev'
    last=$checkpoint last_length=256
    [[ $state != 'shut down' ]] || return 0
    if ((timeline > checkpoint_timeline)); then start=${history##*:}; fi
    retried capture line last_record_from "$start" "${1:-}" || return 1
    [[ ${line%%desc:*} =~ $pattern ]] || return 1
    last_length=${BASH_REMATCH[1]}
    number last "${BASH_REMATCH[2]}"
}

# ---- SQL

query() { "$bin/psql" -XAtqw -v ON_ERROR_STOP=1 -d "$1" -c "$2" 9<&-; } # CONNINFO STATEMENT

# Sets $quoted to a value as a connection string needs it.
quote_conninfo() {
    quoted=${1//\\/\\\\}
    quoted="'${quoted//\'/\\\'}'"
}

# Chooses how to log in to this site's server: `admin`, else a superuser on the local socket, else `conninfo`.
log_in() {
    local superuser
    login=${login:-$admin}
    [[ ! $login ]] || return 0
    if [[ ${pid_file[4]:-} ]]; then
        [[ ${pid_file[4]} == [/@]* ]] || pid_file[4]=$data/${pid_file[4]}
        quote_conninfo "${pid_file[4]}"
        login="host=$quoted port=${pid_file[3]} dbname=postgres"
        if retried capture superuser query "$login" 'SHOW is_superuser' && [[ $superuser == on ]]; then return; fi
    fi
    login=$conninfo
}

# Runs a statement on this site's server and sets $result. After a failure that is the error message.
sql() {
    log_in
    result=$(query "$login" "$1" 2>&1) && return
    [[ $result != *'database system is'* ]] || login='' # choose again when it accepts connections
    return 1
}

# For waiting until a condition holds: it also fails if the server cannot be queried.
sql_true() { sql "$1" && [[ ${result##*$'\n'} == t ]]; }

# For decisions: these end the step if the server cannot be queried. The statement must change nothing.
read_sql() { retried sql "$1" || unknown "the state of the database" "$result"; }
holds() { read_sql "SELECT $1"; [[ ${result##*$'\n'} == t ]]; }

# Succeeds if settings of this server are lower (<) or higher (>) than the primary's, and names them in $result.
limits_differ() { # OPERATOR LIMITS
    read_sql "SELECT 'differ: ' || string_agg(format('%s is %s here and %s on the primary', name, setting, theirs), ', ')
         FROM pg_settings JOIN (VALUES $2) AS limits (name, theirs) USING (name) WHERE setting::int $1 theirs"
    [[ $result == *'differ: '* ]] && result=${result##*differ: }
}

# Commits a transaction that writes WAL and changes no table. Without WAL a commit would not wait for synchronous standbys.
# Sets $commit to writable, read_only or waits. Fails if that is unknown.
test_commit() { # SECONDS [STATEMENT to run first]
    local code=0
    log_in
    result=$(timeout --foreground "$1" "$bin/psql" -XAtqw -v ON_ERROR_STOP=1 -d "$login" 9<&- 2>&1 \
        -c "${2:-} SELECT current_setting('transaction_read_only'), pg_logical_emit_message(true, 'fairway', '')") || code=$?
    case $code/${result##*$'\n'} in
    0/off*) commit=writable ;;
    0/on*) commit=read_only result='it is read-only, because default_transaction_read_only is on' ;;
    124/*) commit=waits result='the commit waits, probably for a synchronous standby' ;;
    *) return 1 ;;
    esac
}

commits() { retried test_commit "$1" && [[ $commit == writable ]]; } # SECONDS

# ---- The fence

store_fence() {
    add_fence_settings
    if ! store_settings; then
        say "cannot write postgresql.auto.conf of $site: only standby.signal holds the fence"
        if get fairway.fenced && [[ $value == primary ]]; then : >>"$data/fairway.fenced" || true; fi
    fi
    : >>"$data/standby.signal" && sync "$data/standby.signal" "$data"
}

# The fence is stored first, so that it holds even if this step is interrupted or something restarts the server.
fence_server() { # [ARGUMENT... of stop_server]
    local stored=1
    report doing "storing the fence"
    store_fence || stored=''
    if [[ $postmaster ]]; then
        # The shutdown checkpoint must already know wal_keep_size, or it removes WAL that pg_rewind needs.
        reload 2>/dev/null || true
        sleep 0.2
    fi
    stop_server "$@"
    # A promotion that was under way has removed the file.
    [[ $stored && -e $data/standby.signal ]] || store_fence || hung "the database is stopped, but the fence cannot be stored in $data."
    inspect
}
