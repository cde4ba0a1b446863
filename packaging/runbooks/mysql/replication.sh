# shellcheck shell=bash disable=SC2016,SC2034,SC2153,SC2154
# Runs on a database machine, after machine.sh: compares transactions, applies them, and changes the source.

# Prints the transactions of another server that this one lacks.
missing() { # HISTORY POSITION ID [GTIDS that count as present]
    if [ -z "$mariadb" ]; then
        sql "SELECT REPLACE(GTID_SUBTRACT(GTID_SUBTRACT('$1', '${4:-}'), @@gtid_executed), '\\n', '')"
        return
    fi
    # The sequence numbers of two branches overlap, so each writer's last transaction is compared. A server that began
    # as a backup has no record of earlier writers; these count only at the end of the other history.
    local own gtid
    local -A last
    own=$(sql "SELECT CONCAT_WS(',', @@gtid_binlog_state, @@gtid_slave_pos, '${4:-}')") || return
    for gtid in ${own//,/ }; do ((${last[${gtid%-*}]:-0} > ${gtid##*-})) || last[${gtid%-*}]=${gtid##*-}; done
    for gtid in ${1//,/ }; do
        [[ -n ${last[${gtid%-*}]:-} || $gtid == *-$3-* || ,$2, == *,$gtid,* ]] || continue
        ((${last[${gtid%-*}]:-0} >= ${gtid##*-})) || echo "$gtid"
    done | sort -u | paste -sd ,
}

# A report can hold a lock that the applier needs for as long as it likes. The process list shows no wait for a row lock, so this
# watches the applier's position. The blocking session may be idle, so all sessions are ended.
applier_position='' applier_moved=0
unblock_applier() {
    local position
    read_replica
    position=${replica[Relay_Source_Log_File]:-}:${replica[Exec_Source_Log_Pos]:-}
    if [[ ${replica[Replica_SQL_Running]:-} == Yes && $position == "$applier_position" &&
        $position != "${replica[Source_Log_File]}:${replica[Read_Source_Log_Pos]}" ]]; then
        ((SECONDS - applier_moved >= 2)) || return 0
        end_sessions || true
    fi
    applier_position=$position applier_moved=$SECONDS
}

await_history() { # HISTORY POSITION ID SECONDS
    local lacks deadline=$((SECONDS + $4))
    while :; do
        retried capture lacks missing "$1" "$2" "$3" || hung "the server does not answer${errors:+: $errors}"
        [ -n "$lacks" ] || return 0
        ((SECONDS < deadline)) || { echo "$lacks"; exit 3; }
        unblock_applier
        sleep 0.3
    done
}

# Like await_history, but the relay log is enough, and it changes nothing. It does not wait for a receiver that is stopped.
await_receipt() { # HISTORY POSITION ID SECONDS
    local lacks
    while :; do
        read_replica
        lacks=$(missing "$1" "$2" "$3" "${replica[Gtid_IO_Pos]:-}${replica[Retrieved_Gtid_Set]:-}") || hung "the server does not answer"
        [ -n "$lacks" ] || return 0
        [[ $SECONDS -lt $4 && ${replica[Replica_IO_Running]:-No} != No ]] || { echo "$lacks"; exit 3; }
        sleep 0.3
    done
}

# Applies everything in the relay log.
apply_received() { # SECONDS
    local received wait deadline=$((SECONDS + $1)) started=''
    read_replica
    if [ -n "$mariadb" ]; then
        received=${replica[Gtid_IO_Pos]:-} wait=MASTER_GTID_WAIT
    else
        received=${replica[Retrieved_Gtid_Set]:-} wait=WAIT_FOR_EXECUTED_GTID_SET
    fi
    until [[ -z $received || $(sql "SELECT $wait('$received', 1)") == 0 ]]; do
        read_replica
        if [ "${replica[Replica_SQL_Running]}" != Yes ]; then
            [ -z "$started" ] || fail "the relay log cannot be applied: ${replica[Last_SQL_Error]}"
            # In GTID mode MariaDB discards the relay log when a thread starts after both were stopped.
            [[ -z $mariadb || ${replica[Replica_IO_Running]} != No ]] || sql "CHANGE MASTER TO MASTER_USE_GTID = no,
                RELAY_LOG_FILE = '${replica[Relay_Log_File]}', RELAY_LOG_POS = ${replica[Relay_Log_Pos]}"
            sql "START $REPLICA SQL_THREAD"
            started=1
        fi
        ((SECONDS < deadline)) || fail "the relay log was not applied up to $received within $1 s"
        unblock_applier
    done
}

# For the target of a promotion. MariaDB keeps its relay log only with an explicit position, and MySQL only while it receives.
end_delay() {
    read_replica
    [ "${replica[SQL_Delay]:-0}" != 0 ] || return 0
    [ -n "$mariadb" ] || fail "it applies transactions with a delay of ${replica[SQL_Delay]} s: remove SOURCE_DELAY"
    sql_unblocked 'STOP SLAVE'
    read_replica
    sql "CHANGE MASTER TO MASTER_DELAY = 0, MASTER_USE_GTID = no, RELAY_LOG_FILE = '${replica[Relay_Log_File]}',
        RELAY_LOG_POS = ${replica[Relay_Log_Pos]}; START SLAVE SQL_THREAD"
}

# Stops receiving and applies what has arrived. If that fails, the server continues to replicate.
drain() { # SECONDS
    apply_received "$1"
    trap 'sql "START $REPLICA IO_THREAD"' EXIT
    sql_unblocked "STOP $REPLICA IO_THREAD"
    apply_received 10
    trap - EXIT
}

resume() { sql "START $REPLICA"; }

set_semi() { # source_side|replica_side PATTERN ON|OFF
    local name
    name=$(semi_variable "$2" | cut -f 1)
    [[ -n $name || $3 == OFF ]] || fail "semi-synchronous replication is not installed: load its plugins for both roles"
    [ -n "$name" ] || return 0
    state[$1]=$name=$3
    store
    sql "SET GLOBAL $name = $3"
}

# Prints the position with the highest sequence number of each domain.
latest() { tr , '\n' | sort -t - -k 1,1n -k 3,3nr | awk -F - 'NF == 3 && !seen[$1]++' | paste -sd ,; }

backup_position() {
    local short long
    short=$(print_files "$data"/{xtrabackup,mariadb_backup}_binlog_info | cut -s -f 3) || return
    long=$(print_files "$data"/{xtrabackup,mariadb_backup}_info | sed -n "s/^binlog_pos.*GTID of the last change '\(.*\)'.*/\1/p") || return
    echo "$short,$long" | latest
}

# MariaDB's gtid_slave_pos is a table, so a backup has the position at which its source last replicated. Replication from there would
# apply transactions twice. The true position is in the files of mariadb-backup, or in the binary log of a cold copy.
adopt_position() { # the primary's gtid_slave_pos and HISTORY
    local current logged inherited backup true_position
    [ -n "$mariadb" ] || return 0
    begin_change
    obtain backup "the position of the backup" backup_position
    current=$(sql 'SELECT @@gtid_current_pos' | latest)
    read_sql logged 'SELECT @@gtid_binlog_pos'
    inherited=$(echo "$1" | latest)
    # The files outlive a RESET MASTER. Once the server has a binary log, they count only if the primary's history has their position.
    [ -z "$logged" ] || backup=$(echo "$2" | tr , '\n' | awk -F - -v backup="$backup" '$3 > last[$1 "-" $2] { last[$1 "-" $2] = $3 }
        END { n = split(backup, gtids, ","); for (i = 1; i <= n; i++) { split(gtids[i], g); if (last[g[1] "-" g[2]] >= g[3]) print gtids[i] } }' | latest)
    true_position=$(echo "$current,$logged,$backup" | latest)
    read_replica
    if [ -n "${replica[Source_Host]:-}" ]; then
        [ "$(echo "$current,$backup" | latest)" = "$current" ] ||
            fail "it replicates at $current, before the position $backup of its backup, and may have applied transactions twice: restore it again"
    elif [[ -z $backup$logged && (-z $current || $current == "$inherited") ]]; then
        fail "it seems to be restored from a backup whose position is unknown: set gtid_slave_pos to that position, and run rejoin again"
    elif [ "$true_position" != "$current" ]; then
        sql "SET GLOBAL gtid_slave_pos = '$true_position'"
        echo "$site starts at $true_position, the position of its backup"
    fi
}

# Fails unless the data directory is the whole server, and can be exchanged.
check_rebuild() {
    local outside real_spare real_data
    [ -n "$mariadb" ] || fail "only MariaDB can be rebuilt: remove spare[$site]"
    [ -n "$backup" ] || fail "spare[$site] needs backup[$site]"
    obtain real_spare "the path $spare" realpath -m "$spare"
    obtain real_data "the path $data" realpath "$data"
    [[ -d $spare && -w $spare && $real_spare/ != "$real_data"/* ]] ||
        fail "spare[$site] must be a directory outside of $data that $(id -un) can write"
    hash "${backup%% *}" mbstream 2>/dev/null || fail "the program ${backup%% *} or mbstream is missing"
    read_sql outside "SELECT GROUP_CONCAT(LOWER(VARIABLE_NAME)) FROM information_schema.GLOBAL_VARIABLES
        WHERE VARIABLE_NAME RLIKE '^((log_bin|relay_log)_basename|innodb_(data_home|log_group_home)_dir|innodb_undo_directory|aria_log_dir_path)$'
        AND VARIABLE_VALUE LIKE '/%' AND LOCATE(@@datadir, CONCAT(VARIABLE_VALUE, '/')) <> 1"
    [ "$outside" = NULL ] || fail "$outside is outside of $data, so the server cannot be rebuilt: remove spare[$site]"
}

prepare_rebuild() {
    check_rebuild
    rm -rf "$spare/incoming"
    mkdir -m 700 "$spare/incoming"
}

# Between file systems a move is a copy. One that ran out of room would leave the only copy of the lost rows in two halves.
check_room() {
    local devices sizes free old new
    obtain devices "the file systems" stat -L -c %d "$data" "$spare"
    [[ ${devices%$'\n'*} != "${devices#*$'\n'}" ]] || return 0
    # du fails for lost+found, and for a file that the server has just removed.
    sizes=$(du -sm "$data/" "$spare/incoming" 2>/dev/null | cut -f 1) || true
    obtain free "the free space" df -m --output=avail "$spare" "$data"
    read -r -d '' old new < <(echo "$sizes") || true
    read -r -d '' -a free < <(echo "${free#*$'\n'}") || true
    ((old < free[0])) || fail "$spare needs $old MiB for the old data beside the backup, and has ${free[0]} MiB: make room there"
    ((new < old + free[1])) || fail "$data needs $new MiB for the backup, and has $((old + free[1])) MiB: make room there"
}

# Exchanges the server's files for the backup that has arrived, and prints where they are kept. The fence stays in place. No server starts
# without the directory mysql, so that leaves first and arrives last.
replace_data() {
    local log file kept
    log=$(eval "$backup --prepare --target-dir=\"\$spare/incoming\"" 2>&1) || fail "the backup cannot be prepared: ${log##*$'\n'}"
    check_room
    begin_change
    [ "${state[role]}" = fenced ] || fail "the server is no longer fenced"
    sql SHUTDOWN
    while find_processes; do sleep 0.2; done
    kept=$spare/diverged-$(date -u +%Y%m%dT%H%M%SZ)
    mkdir -m 700 "$kept"
    mv "$data/mysql" "$kept/"
    for file in "$data"/*; do
        case ${file##*/} in fairway.* | *.cnf | *.pem | *.flag | lost+found) ;; *) mv "$file" "$kept/" ;; esac
    done
    for file in "$spare"/incoming/*; do [ "${file##*/}" = mysql ] || mv "$file" "$data/"; done
    sync -f "$kept" "$data"
    mv "$spare/incoming/mysql" "$data/"
    sync -f "$data"
    echo "$kept"
}

# For statements that the locks of a dump can block. Sessions are ended only then.
sql_unblocked() {
    patience=3 sql "$1" || { (($? == 137)) && end_sessions && sql "$1"; }
}

follow() { # ADDRESS PORT ACKNOWLEDGE CHANNEL
    begin_change
    choose_channel "$4"
    sql_unblocked "STOP $REPLICA"
    [ "$3" != ON ] || set_semi replica_side "$REPLICA_SIDE" ON
    local source position
    source="@_HOST = $(quote "$1"), @_PORT = $2"
    if [ -n "$mariadb" ]; then
        position=$(sql 'SELECT @@gtid_current_pos')
        sql_unblocked "SET GLOBAL gtid_slave_pos = '$position'; CHANGE MASTER TO ${source//@_/MASTER_}, MASTER_USE_GTID = slave_pos,
            MASTER_USER = $(quote "$user"), MASTER_PASSWORD = $(quote "$password")$(channel_clauses)"
    else
        sql_unblocked "CHANGE REPLICATION SOURCE TO ${source//@_/SOURCE_}, SOURCE_AUTO_POSITION = 1,
            SOURCE_USER = $(quote "$user"), SOURCE_PASSWORD = $(quote "$password")$(channel_clauses)"
    fi
    resume
}

# The point of no return of a promotion. The server stays read-only.
detach() {
    begin_change
    if [ "${state[role]}" != promoting ]; then
        [[ ${state[role]} == fenced || ${state[role]} == replica ]] || state[events]=$(sql 'SELECT @@event_scheduler')
        state[role]=promoting
    fi
    note_channel promotion
    store
    # A replica's OFF may come from fairway.cnf, which no longer hides the server's own setting now.
    [ "${state[events]}" = ON ] || { state[events]=$(configured_events); store; }
    end_sessions
    sql "STOP $REPLICA; RESET $REPLICA ALL"
}
