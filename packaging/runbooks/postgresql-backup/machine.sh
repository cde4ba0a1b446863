# shellcheck shell=bash disable=SC2034,SC2154
# Runs on a database machine as the owner of the data directory, after host.sh, which describes the functions.
#
# The file DATA.state has the site's part. Without it the site is cold.
#   primary   the database has to run here
#   fenced    a failover has fenced it, so its data may have writes that the new primary lacks. It starts only as a standby.
#   switched  a switchover has fenced it, and it runs as a standby without a source until the final backup is taken
data=${data%/}
lock_file=$data.lock
PATH=${bin:+$bin:}$PATH

state() { cat "$data.state" 2>/dev/null || echo cold; }
set_state() { echo "$1" >"$data.state.new" && sync "$data.state.new" && mv "$data.state.new" "$data.state" && sync "${data%/*}"; }
control() { pg_controldata "$1" 2>/dev/null | sed -n "s/^$2: *//p" || true; } # DIRECTORY FIELD
is_running() { pg_ctl status -D "$data" &>/dev/null; }
megabytes() { du -sm "$1" 2>/dev/null | cut -f 1 || true; }

# The fourth and fifth line of postmaster.pid are the port and the directory of the socket.
sql() {
    local lines
    mapfile -t lines <"$data/postmaster.pid" && psql -XAtqw -h "${lines[4]:-}" -p "${lines[3]:-}" -d postgres -c "$1"
}

# A backup has its name, the time of its start, only when it is complete. A clock can be wrong, so the first WAL segment decides if
# a name is in the future. It does not otherwise, because a new database system begins its WAL anew.
newest_backup() {
    local backup manifests=("$backups"/[0-9]*T[0-9]*Z/backup_manifest)
    [[ -f ${manifests[-1]} ]] || return 0
    (($(age_of "${manifests[-1]%/*}") < 0)) || { echo "${manifests[-1]%/*}"; return; }
    for backup in "${manifests[@]%/*}"; do
        echo "$(control "$backup" "Latest checkpoint's REDO WAL file") $backup"
    done | sort | tail -n 1 | cut -d ' ' -f 2-
}

age_of() { # BACKUP
    local name=${1##*/}
    echo $((EPOCHSECONDS - $(date -d "${name:0:8} ${name:9:2}:${name:11:2}:${name:13:2}" +%s)))
}

describe() {
    local backup
    type -P pg_ctl >/dev/null || fail "pg_ctl is not in bin or in the PATH."
    # This needs no connection, so it also works while the application holds them all. A restored backup has the state of its source
    # until its recovery has begun.
    if [[ ! -e $data/backup_label || ! -e $data/standby.signal ]] && is_running &&
        [[ $(control "$data" 'Database cluster state') == 'in production' ]]; then
        printf '@role primary\n@system %s\n' "$(control "$data" 'Database system identifier')"
        return
    fi
    backup=$(newest_backup)
    case $(state) in
    primary) printf '@role none\n@unhealthy PostgreSQL does not run as the primary\n' ;;
    fenced | switched) printf '@role none\n@unhealthy PostgreSQL is fenced, and has not rejoined\n' ;;
    *)
        [[ $backup ]] || { printf '@role none\n@unhealthy %s has no complete backup\n' "$backups"; return; }
        printf '@role standby\n@lag %s\n@detail backup %s\n' "$(age_of "$backup")" "${backup##*/}"
        echo "@system $(control "$backup" 'Database system identifier')"
        ;;
    esac
}

has_room_for() { (($(df -m --output=avail "${data%/*}" | tail -n 1) > $(megabytes "$1"))); }

inspect() { # ROLE
    local program backup earlier
    for program in pg_ctl pg_controldata pg_verifybackup psql flock; do
        type -P "$program" >/dev/null || fail "$program is not in bin or in the PATH."
    done
    inspect_settings start_application stop_application start_command stop_command backup_command
    [[ -w ${data%/*} && -w $backups ]] || fail "${data%/*} and $backups must be writable directories."
    if [[ -L $data ]] || mountpoint -q "$data"; then fail "$data is a link or a mount point, so a restore cannot rename it."; fi
    inspect_volume "${data%/*}"
    if [[ $1 == primary ]]; then
        [[ $(state) == primary ]] || fail "$data.state does not contain the word primary."
        [[ $(sql 'SELECT pg_is_in_recovery()' 2>&1) == f ]] || fail "PostgreSQL is not a primary, or rejects the local login."
        [[ ! $(ls -A "$data/pg_tblspc") ]] || fail "The database has tablespaces, which these hooks do not restore."
        echo "@system $(control "$data" 'Database system identifier')"
    else
        backup=$(newest_backup)
        [[ $(state) == cold ]] || fail "This site has not rejoined."
        [[ $backup ]] || fail "$backups has no complete backup."
        (($(age_of "$backup") >= -60)) || fail "$backup is dated in the future. Check the clock, and take a backup."
        is_being_proved || has_room_for "$backup" || fail "${data%/*} has no room to restore $backup."
        for earlier in "$backups"/earlier-*; do
            [[ ! -d $earlier ]] ||
                fail "The primary was replaced or set back. $earlier is the last backup of its earlier history: restore it, or move it away."
        done
        require_proof "$backup"
        echo "@system $(control "$backup" 'Database system identifier')"
    fi
}

stop_database() {
    run_setting stop_command
    ! is_running || fail "PostgreSQL still runs after stop_command[$site]."
}

# ---- The limits: five settings that a server in recovery must not have lower than the primary that wrote the WAL

RAISED='# raised for a recovery'

# Prints "NAME VALUE" for each. The control file has the values of the backup, and then those of the WAL that has been replayed.
needed_limits() { pg_controldata "$data" 2>/dev/null | sed -n 's/_xact/_transaction/; s/^\(max_[a-z_]*\) setting: */\1 /p'; }

# Sets all of them, because only a running server shows its settings. Fails if that changes nothing.
raise_limits() {
    local name value before file=$data/postgresql.auto.conf status=1
    [[ -e $data/standby.signal ]] || return 1
    [[ -s $file ]] || echo >"$file" # sed appends only after a line
    while read -r name value; do
        before=$(sed -n "s/^$name = \([0-9]*\) $RAISED\$/\1/p" "$file")
        ((value > ${before:--1})) || continue
        { sed -i -e "\$a $name = $value $RAISED" -e "/^$name = .* $RAISED\$/d" "$file" && sync "$file"; } || return 1
        status=0
    done < <(needed_limits)
    return "$status"
}

# Replay then pauses until a restart.
lacks_limits() {
    [[ $(sql "SELECT bool_or(setting::int < needed) FROM pg_settings
              JOIN (VALUES $(needed_limits | sed "s/\(.*\) \(.*\)/('\1', \2)/" | paste -sd ,)) AS limits (name, needed) USING (name)" 2>&1) == t ]]
}

# Keeps only those that are higher than the site's own settings, because postgresql.auto.conf hides later changes of these.
release_limits() {
    local name value file=$data/postgresql.auto.conf
    while read -r name _ value _; do
        if [[ $(sql "SELECT $value <= coalesce((SELECT setting FROM pg_file_settings WHERE name = '$name' ORDER BY seqno DESC OFFSET 1 LIMIT 1),
                     boot_val)::int FROM pg_settings WHERE name = '$name'" 2>&1) == t ]]; then
            sed -i "/^$name = .* $RAISED\$/d" "$file"
        else
            echo "$site: postgresql.auto.conf raises $name to $value, as on the old primary"
        fi
    done < <(grep "$RAISED\$" "$file")
}

# ---- Settings of an earlier recovery: a primary ignores them, but with standby.signal they stop the replay, or even promote

OVERRIDDEN='# overridden for a recovery'

make_standby() { # DIRECTORY
    local setting file=$1/postgresql.auto.conf
    touch "$1/standby.signal" || return
    [[ -s $file ]] || echo >"$file" || return # sed appends only after a line
    for setting in recovery_target{,_lsn,_name,_time,_xid}" = ''" 'recovery_target_timeline = latest' 'recovery_min_apply_delay = 0'; do
        sed -i -e "\$a $setting $OVERRIDDEN" -e "/^$setting $OVERRIDDEN\$/d" "$file" || return
    done
    sync "$file" "$1"
}

# ---- Starting

# Prints the files in which the server may log: that of its Debian cluster, of pg_ctl's option, and of the logging collector.
log_files() {
    pg_lsclusters --no-header 2>/dev/null | awk -v data="$data" '$6 == data { print $7 }' || true
    [[ ! $start_command =~ \ (-l\ *|--log[=\ ])[\"\']?(/[^\ \"\']+) ]] || echo "${BASH_REMATCH[2]}"
    printf '%s\n' "$data"/log/*
}

declare -A log_size
note_log_sizes() {
    local file
    while read -r file; do log_size[$file]=$(stat -L -c %s "$file" 2>/dev/null) || true; done < <(log_files)
}

# Fails with the last fatal error that the server has logged since note_log_sizes. Rejected clients are logged as such, too.
fail_with_log() { # MESSAGE
    local file reason
    reason=$(while read -r file; do tail -c "+$((${log_size[$file]:-0} + 1))" "$file" 2>/dev/null || true; done < <(log_files) | awk '
        /(FATAL|PANIC): / && !/the database system is|terminating connection/ { sub(/.*(FATAL|PANIC): +/, ""); reason = $0; line = NR }
        line && NR == line + 1 && sub(/.*DETAIL: +/, "") { reason = reason ": " $0 }
        END { print reason }')
    fail "${reason:+PostgreSQL has stopped: ${reason%.}. }$1"
}

# Returns when it accepts queries. A recovery may outlast the timeout of the start command, and ends with the hook's time.
start_database() {
    local said problem="PostgreSQL does not run after start_command[$site]. See its log."
    note_log_sizes
    said=$(run_setting start_command) || problem=${said##*@error }
    until said=$(PGCONNECT_TIMEOUT=3 sql 'SELECT 1' 2>&1); do
        if ! is_running; then
            raise_limits || fail_with_log "$problem"
            restart_database
            return
        fi
        (($(seconds_left) > 5)) || fail "PostgreSQL runs, but has accepted no query within the timeout of the hook: $said"
        sleep 1
    done
}

restart_database() {
    stop_database
    start_database
}

# The promotion replays the rest of the WAL, which may need higher limits.
promote_database() {
    local said=''
    until [[ $(sql 'SELECT pg_is_in_recovery()' 2>&1) == f ]]; do
        (($(seconds_left) > 5)) || fail "PostgreSQL was not promoted within the timeout of the hook. ${said#f}"
        if ! is_running || lacks_limits; then
            raise_limits || fail_with_log "PostgreSQL was not promoted. See its log."
            restart_database
        fi
        said=$(sql 'SELECT pg_promote(true, 1)' 2>&1) || sleep 1
    done
}

# A transactional message changes no data, but its commit waits for synchronous standbys like any other.
commits() { # SECONDS
    local lines
    mapfile -t lines <"$data/postmaster.pid"
    said=$(timeout "$1" psql -XAtqw -h "${lines[4]:-}" -p "${lines[3]:-}" -d postgres -c "SELECT pg_logical_emit_message(true, 'fairway', '')" 2>&1)
}

# A backup names the synchronous standbys of the old primary, which do not follow a restored database.
require_commit() {
    local said names
    names=$(sql 'SHOW synchronous_standby_names' 2>&1) || names=''
    if [[ $names ]] && ! commits 5; then
        sql "ALTER SYSTEM SET synchronous_standby_names = ''" && sql 'SELECT pg_reload_conf()' >/dev/null
        report warning "No standby confirms commits in $site, so synchronous_standby_names is empty instead of $names."
    fi
    commits 20 || fail "PostgreSQL is the primary, but does not commit. $said"
}

open_for_writes() {
    set_state primary
    start_database
    promote_database
    require_commit
    release_limits
    sed -i "/$OVERRIDDEN\$/d" "$data/postgresql.auto.conf"
    progress "starting the application"
    run_setting start_application
}

# With standby.signal the server accepts no write, whoever starts it.
shut_down() { # STATE
    run_setting stop_application
    [[ ! -d $data ]] || make_standby "$data" || stop_with hung "The fence cannot be stored in $data."
    set_state "$1"
    stop_database
}

# A volume that is lost, read-only or full cannot hold the fence, so the machine has to be cut off. That does not apply to wrong settings.
require_storage() {
    local said process directory directories probe=$data.probe-$$ status=0
    said=$({ echo >"$probe" && sync "$probe"; } 2>&1) || status=$?
    rm -f "$probe" 2>/dev/null || true
    ((status != 0)) || return 0
    [[ ! -e $data || -O $data ]] || fail "$data does not belong to $(id -un). Check host[$site]."
    for process in /proc/[0-9]*; do
        [[ -e $process/cwd/postmaster.pid && ! $process/cwd -ef $data ]] || continue
        directory=$(readlink "$process/cwd") || continue
        ! grep -qsx primary "$directory.state" || fail "The primary runs in $directory, not in $data. Check data[$site]."
    done
    directories=$(pg_lsclusters --no-header 2>/dev/null | awk '{ print $6 }') || true
    [[ -e $data ]] || grep -qxF "$data" <(echo "$directories") || for directory in $directories; do
        ! grep -qsx primary "$directory.state" || fail "The primary's data are in $directory, not in $data. Check data[$site]."
    done
    stop_with hung "The fence cannot be stored in ${data%/*} (${said##*: }). Check its volume, and data[$site]."
}

fence() { # NO_LOSS
    require_storage
    unwritable=hung lock
    if [[ $1 ]]; then
        shut_down switched
        [[ $(control "$data" 'Database cluster state') == 'shut down'* ]] || fail "PostgreSQL did not shut down cleanly."
        start_database
    else
        shut_down fenced
    fi
    echo "$site: the application is stopped, and PostgreSQL accepts no writes"
}

# A restart instead of a promotion keeps the timeline, and the contents of unlogged tables.
unfence() {
    lock
    [[ $(state) != cold ]] || fail "This site is cold, so its data are outdated."
    if [[ -e $data/standby.signal ]]; then
        stop_database
        rm "$data/standby.signal"
    fi
    open_for_writes
}

final_state() {
    local position
    case $(state) in
    switched) ;;
    fenced) lock && start_database ;;
    *) refuse "PostgreSQL is not fenced." ;;
    esac
    position=$(sql 'SELECT pg_last_wal_replay_lsn()' 2>&1) || true
    [[ $position =~ ^[0-9A-F]+/[0-9A-F]+$ ]] || fail "PostgreSQL does not run as a standby. $position"
    echo "@final $(control "$data" 'Database system identifier') $position"
}

# Passes the progress of pg_basebackup on. On failure $said has the last error, or else the last other line.
# The child of pg_basebackup that streams WAL outlives it, and would keep the lock of the backups. So the command gets a process group
# from `timeout`, which is ended after a failure, or when the next line of progress ends the script of an interrupted hook.
take_backup() { # TITLE FINAL
    local line output status=1
    said=''
    progress "taking $1"
    # shellcheck disable=SC2016 # the inner shell expands them
    exec {output}< <(FAIRWAY_FINAL=$2 exec timeout "$seconds" bash -c 'bash -c "$0"; printf "\n@exit %s\n" $?' "$backup_command" 2>&1 9>&-)
    backup_group=$!
    trap 'kill -- "-$backup_group"' EXIT
    while IFS= read -r -u "$output" line; do
        if [[ $line =~ ^@exit\ ([0-9]+)$ ]]; then status=${BASH_REMATCH[1]}; break
        elif [[ $line =~ kB\ \(([0-9]+%)\) ]]; then progress "taking $1: ${BASH_REMATCH[1]}"
        elif [[ $line && ($said != *error:* || $line == *error:*) ]]; then said=$line
        fi
    done
    ((status == 0)) || kill -- "-$backup_group" 2>/dev/null || true
    trap - EXIT
    exec {output}<&-
    return "$status"
}

# Nothing in the data directory changes before the copy is verified, and then the directory is only renamed.
restore() { # BACKUP
    local copy total said aside end
    end_proof
    rm -rf "$data.restoring"
    has_room_for "$1" || refuse "${data%/*} has no room to restore $1."
    total=$(megabytes "$1")
    cp -a "$1" "$data.restoring" &
    copy=$!
    # If the hook is interrupted, the next line of progress ends this script. The copy would keep the lock.
    trap 'kill "$copy"' EXIT
    while kill -0 "$copy" 2>/dev/null; do
        said=$(megabytes "$data.restoring")
        progress "restoring backup ${1##*/}: ${said:-0} of $total MB ($((100 * ${said:-0} / total))%)"
        end=$((SECONDS + 5))
        while kill -0 "$copy" 2>/dev/null && ((SECONDS < end)); do sleep 0.2; done
    done
    trap - EXIT
    wait "$copy" || refuse "Cannot copy $1 to $data.restoring."
    progress "verifying backup ${1##*/} ($total MB)"
    said=$(pg_verifybackup --exit-on-error "$data.restoring" 2>&1) || refuse "$1 is damaged. Remove it to restore the one before. $said"
    chmod 700 "$data.restoring"
    make_standby "$data.restoring"
    sync -f "$data.restoring"
    stop_database
    if [[ -e $data ]]; then
        aside=$(mktemp -d "$data.before-$(date +%Y%m%dT%H%M%SZ).XXX")
        mv -T "$data" "$aside"
        echo "$site: the previous data directory is kept as $aside"
    fi
    mv -T "$data.restoring" "$data"
    set_state cold
}

# The operator has approved the age that the check had reported, and a backup may have been removed since. Once the check has had time to
# report this one, a further approval counts: a check of the user's own may measure something else, such as an archive.
require_approved_age() { # BACKUP
    local approved=$((${lag_ms%.*} / 1000)) age refused=$data.refused-${1##*/}
    age=$(age_of "$1")
    ((age > approved * 11 / 10 + 600)) || return 0
    [[ -e $refused ]] || touch "$refused"
    ((EPOCHSECONDS - $(stat -c %Y "$refused") >= 30)) ||
        refuse "The newest backup, ${1##*/}, is $((age / 60)) minutes old, but $((approved / 60)) minutes were approved. Read fairwayctl status in 30 s, and approve again."
}

# Whether the fenced primary continues the history of this backup.
continues() { # FINAL BACKUP
    local start now=${1#* }
    start=$(sed -n 's/^START WAL LOCATION: \([^ ]*\).*/\1/p' "$2/backup_label")
    [[ $(control "$2" 'Database system identifier') == "${1% *}" ]] &&
        (((16#${now%/*} << 32 | 16#${now#*/}) >= (16#${start%/*} << 32 | 16#${start#*/})))
}

restore_and_start() { # BACKUP [FINAL]
    local said
    restore "$1"
    progress "replaying the WAL of backup ${1##*/}"
    said=$(start_database) || refuse "${said##*@error }"
    if [[ ${2:-} ]] && ! has_reached "$2"; then
        stop_database
        refuse "The restored backup $1 lacks the final position ${2#* } of the old primary."
    fi
    printf '%s: restored %s\n@restored 1\n' "$site" "$1"
}

restore_final_backup() { # FINAL
    local said
    take_backup "the final backup" 1 || refuse "The final backup failed: $said"
    [[ $(newest_backup) ]] || refuse "$backups has no complete backup."
    restore_and_start "$(newest_backup)" "$1"
}

# For a failover, in which the approved backup remains if this fails. As the condition of an `if` it would run without `set -e`.
try_final_backup() { # FINAL
    local line
    while IFS= read -r line; do
        case $line in
        '@outcome '*) ;;
        '@error '*) echo "$site: ${line#@error }" ;;
        '@restored 1') echo "$line" && has_final=1 ;;
        *) echo "$line" ;;
        esac
    done < <(restore_final_backup "$1")
}

prepare_copy() { # NO_LOSS FINAL OBSTACLE
    local approved earlier has_final=''
    lock
    # The data of a site that is primary already are newer than its backups.
    [[ $(state) != primary ]] || return 0
    if [[ $1 ]]; then
        [[ $2 ]] || refuse "The final position is unknown. $3"
        restore_final_backup "$2"
        return
    fi
    for earlier in "$backups"/earlier-*; do
        [[ ! -d $earlier ]] || echo "FAIRWAY_WARNING=The primary had been replaced or set back. Its earlier data are only in $earlier."
    done
    approved=$(newest_backup)
    if [[ $2 && $approved ]] && ! continues "$2" "$approved"; then
        echo "$site: the old primary has another history than the backup, so no final backup is taken"
    elif [[ $2 ]]; then
        try_final_backup "$2"
    fi
    [[ ! $has_final ]] || return 0
    [[ $approved ]] || refuse "$backups has no complete backup."
    [[ ! $lag_ms ]] || require_approved_age "$approved"
    restore_and_start "$approved"
    rm -f "$data".refused-*
}

confirm_fence() {
    is_running || require_storage
    lock
    [[ $(state) == primary ]] || return 0
    if is_running; then
        echo "@writable 1"
        refuse "The old primary runs again, and has newer data than the backup."
    fi
    shut_down fenced
}

start_site() {
    lock
    open_for_writes
}

has_reached() { # FINAL
    local end=$((SECONDS + 5))
    [[ $(control "$data" 'Database system identifier') == "${1% *}" ]] || return 1
    until [[ $(sql "SELECT pg_last_wal_replay_lsn() >= '${1#* }'") == t ]]; do
        ((SECONDS < end)) || return 1
        sleep 1
    done
}

rejoin() { # SUPERSEDED
    local said before
    lock
    before=$(state)
    if [[ $before == primary ]]; then
        [[ $1 ]] || fail "This site is a primary, and Fairway has not replaced it. Run fence.sh first."
        before=fenced
    fi
    shut_down "$before"
    take_backup "the first backup" '' || fail "The first backup of the new primary failed: $said"
    set_state cold
    [[ $before != fenced ]] ||
        echo "FAIRWAY_WARNING=$data in $site may have writes that the restored backup lacked. The next restore renames it."
}
