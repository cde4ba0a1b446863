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

read_state() {
    state=cold
    [[ ! -e $data.state ]] || obtain state "$data.state" cat "$data.state"
}

state_is() { read_state; [[ $state == "$1" ]]; }
set_state() { echo "$1" >"$data.state.new" && sync "$data.state.new" && mv "$data.state.new" "$data.state" && sync "${data%/*}"; }
control() { pg_controldata "$1" | sed -n "s/^$2: *//p"; } # DIRECTORY FIELD
read_control() { obtain "$1" "the control file of $2" control "$2" "$3"; } # VARIABLE DIRECTORY FIELD
read_system() { read_control system "$1" 'Database system identifier'; } # DIRECTORY
megabytes() { du -sm "$1" | cut -f 1; }

# pg_ctl exits with 3 without a server, and with 4 without a data directory. It fails for the blank pid file that a power failure can leave.
server_status() {
    local message status=0
    message=$(pg_ctl status -D "$data" 2>&1) || status=$?
    if ((status == 0)); then
        echo running
    elif [[ $status == [34] || ! -s $data/postmaster.pid || $message == *'invalid data in PID file'* ]]; then
        echo stopped
    else
        echo "$message" >&2
        return 1
    fi
}

is_running() {
    local server
    obtain server "the status of PostgreSQL" server_status
    [[ $server == running ]]
}

# The fourth and fifth line of postmaster.pid are the port and the directory of the socket.
sql() { # STATEMENT [SECONDS]
    local lines
    mapfile -t lines <"$data/postmaster.pid" && ${2:+timeout "$2"} psql -XAtqw -h "${lines[4]:-}" -p "${lines[3]:-}" -d postgres -c "$1"
}

# A backup has its name, the time of its start, only when it is complete. A clock can be wrong, so the first WAL segment decides if
# a name is in the future. It does not otherwise, because a new database system begins its WAL anew.
# Sets $backup, which is empty if there is none.
find_newest_backup() {
    local age candidate segment highest='' manifests=("$backups"/[0-9]*T[0-9]*Z/backup_manifest)
    backup=''
    [[ -f ${manifests[-1]} ]] || return 0
    backup=${manifests[-1]%/*}
    read_age "$backup"
    ((age < 0)) || return 0
    for candidate in "${manifests[@]%/*}"; do
        read_control segment "$candidate" "Latest checkpoint's REDO WAL file"
        [[ $segment < $highest ]] || backup=$candidate highest=$segment
    done
}

# Sets $age, in seconds.
read_age() { # BACKUP
    local name=${1##*/} started
    obtain started "the time of $1" date -d "${name:0:8} ${name:9:2}:${name:11:2}:${name:13:2}" +%s
    age=$((EPOCHSECONDS - started))
}

# This needs no connection, so it also works while the application holds them all. A restored backup has the state of its source
# until its recovery has begun.
runs_as_primary() {
    local cluster_state
    [[ ! -e $data/backup_label || ! -e $data/standby.signal ]] && is_running || return 1
    read_control cluster_state "$data" 'Database cluster state'
    [[ $cluster_state == 'in production' ]]
}

# Prints true or false. The 2 s leave a check time to report the role of a server that hangs.
read_only_by_default() { sql "SELECT current_setting('default_transaction_read_only')::bool::text" 2; }

# For a fact that is left out if it is unknown.
report_if_known() { # NAME COMMAND...
    local output
    if capture output "${@:2}"; then report "$1" "$output"; fi
}

describe() {
    local backup age
    type -P pg_ctl >/dev/null || fail "pg_ctl is not in bin or in the PATH."
    if runs_as_primary; then
        report role primary
        report_if_known system control "$data" 'Database system identifier'
        report_if_known read_only read_only_by_default
        return
    fi
    report role none
    read_state
    case $state in
    primary) report unhealthy "PostgreSQL does not run as the primary" ;;
    fenced | switched) report unhealthy "PostgreSQL is fenced, and has not rejoined" ;;
    *)
        find_newest_backup
        [[ $backup ]] || { report unhealthy "$backups has no complete backup"; return; }
        read_age "$backup"
        printf '@role standby\n@lag %s\n@detail backup %s\n' "$age" "${backup##*/}"
        report_if_known system control "$backup" 'Database system identifier'
        ;;
    esac
}

# Sets $total to its size in MB.
has_room_for() { # BACKUP
    local free
    obtain free "the free space in ${data%/*}" df -m --output=avail "${data%/*}"
    obtain total "the size of $1" megabytes "$1"
    ((${free##*$'\n'} > total))
}

# Older versions of mountpoint have the same exit status for "no" and for a failure.
is_mount_point() { # DIRECTORY
    local said
    [[ -e $1 ]] || return 1
    said=$(mountpoint "$1" 2>&1) && return
    [[ $said == *'is not a mountpoint' ]] || unknown "the mount point of $1" "$said"
    return 1
}

inspect() { # ROLE
    local program backup earlier age system
    for program in pg_ctl pg_controldata pg_verifybackup psql flock; do
        type -P "$program" >/dev/null || fail "$program is not in bin or in the PATH."
    done
    inspect_settings start_application stop_application start_command stop_command backup_command
    [[ -w ${data%/*} && -w $backups ]] || fail "${data%/*} and $backups must be writable directories."
    if [[ -L $data ]] || is_mount_point "$data"; then fail "$data is a link or a mount point, so a restore cannot rename it."; fi
    inspect_volume "${data%/*}"
    if [[ $1 == primary ]]; then
        state_is primary || fail "$data.state does not contain the word primary."
        [[ $(sql 'SELECT pg_is_in_recovery()' 2>&1) == f ]] || fail "PostgreSQL is not a primary, or rejects the local login."
        ! compgen -G "$data/pg_tblspc/*" >/dev/null || fail "The database has tablespaces, which these hooks do not restore."
        # Only an unlogged relation has an initialization fork.
        ! compgen -G "$data/base/*/*_init" >/dev/null ||
            say "FAIRWAY_WARNING=The database in $site has unlogged tables. No backup has their contents, so they are empty after a switch."
        read_system "$data"
    else
        find_newest_backup
        state_is cold || fail "This site has not rejoined."
        [[ $backup ]] || fail "$backups has no complete backup."
        read_age "$backup"
        ((age >= -60)) || fail "$backup is dated in the future. Check the clock, and take a backup."
        is_being_proved || has_room_for "$backup" || fail "${data%/*} has no room to restore $backup."
        for earlier in "$backups"/earlier-*; do
            [[ ! -d $earlier ]] ||
                fail "The primary was replaced or set back. $earlier is the last backup of its earlier history: restore it, or move it away."
        done
        read_system "$backup"
        require_proof "$backup"
    fi
    report system "$system"
}

stop_database() {
    run_setting stop_command
    ! is_running || fail "PostgreSQL still runs after stop_command[$site]."
}

# With standby.signal the server accepts no write, whoever starts it.
shut_down() { # STATE
    run_setting stop_application
    report stopped 1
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

# The subshell keeps a failed program from ending the fence.
accepts_writes() { (runs_as_primary && [[ $(read_only_by_default) == false ]]) &>/dev/null; }

fence() { # NO_LOSS
    local cluster_state
    require_storage
    unwritable=hung lock
    if [[ $1 ]]; then
        shut_down switched
        read_control cluster_state "$data" 'Database cluster state'
        [[ $cluster_state == 'shut down'* ]] || fail "PostgreSQL did not shut down cleanly."
        start_database
    else
        if accepts_writes; then report writable 1; fi
        shut_down fenced
    fi
    echo "$site: the application is stopped, and PostgreSQL accepts no writes"
}

# A restart instead of a promotion keeps the timeline, and the contents of unlogged tables.
unfence() {
    lock
    ! state_is cold || fail "This site is cold, so its data are outdated."
    if [[ -e $data/standby.signal ]]; then
        stop_database
        rm "$data/standby.signal"
    fi
    open_for_writes
}

final_state() {
    local position system
    read_state
    case $state in
    switched) ;;
    fenced) lock && start_database ;;
    *) refuse "PostgreSQL is not fenced." ;;
    esac
    obtain position "the final position" sql 'SELECT pg_last_wal_replay_lsn()'
    [[ $position ]] || fail "PostgreSQL does not run as a standby."
    read_system "$data"
    echo "@final $system $position"
}

confirm_fence() {
    is_running || require_storage
    lock
    state_is primary || return 0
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

rejoin() { # SUPERSEDED
    local said before
    lock
    read_state
    before=$state
    if [[ $before == primary ]]; then
        [[ $1 ]] || fail "This site is a primary, and Fairway has not replaced it. Run fence.sh first."
        before=fenced
    fi
    shut_down "$before"
    take_backup "the first backup" '' || fail "The first backup of the new primary failed: $said"
    set_state cold
    [[ $before == fenced ]] || return 0
    echo "FAIRWAY_WARNING=$data in $site may have writes that the restored backup lacked. The next restore renames it."
    echo "FAIRWAY_LOST_COMMITS=unknown $data"
}
