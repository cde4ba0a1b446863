# shellcheck shell=bash disable=SC2016,SC2034,SC2153,SC2154
# The part of the hooks that runs on a database machine. `at` in common.sh sends it, after the site's settings.
export LC_ALL=C

run_client() { # STATEMENTS OPTION...
    local statements=$1
    shift
    printf '%s;\n' "$statements" | timeout -s KILL "${patience:-10}" bash -c "$client --batch $*"
}

# The value that the option files give to an option; ON for one without a value.
configured() { # PATTERN
    eval "$server --print-defaults" | tr ' ' '\n' | sed -En "s/^--(loose[-_])?$1\$/ON/p; s/^--(loose[-_])?$1=//p" | tail -n 1
}

# If the server has its data in another directory, the settings are wrong. Otherwise the volume is lost, and may return with a primary
# that has no fence.
if ! problem=$({ ls "$data/mysql/" && { [ ! -e "$data/fairway.cnf" ] || cat "$data/fairway.cnf"; }; } 2>&1 >/dev/null); then
    if own=$(configured datadir 2>/dev/null) && [[ -e ${own:=/var/lib/mysql}/fairway.cnf && ! $own -ef $data ]]; then
        fail "$data is not a data directory, and the server uses $own: correct data[$site]"
    fi
    output=$(patience=5 run_client 'SELECT @@datadir' --skip-column-names 2>&1) && status=0 || status=$?
    if [[ $status == 137 || $output =~ ERROR\ (1053|2002|2003|2006|2013) || (${output##*$'\n'} == "${data%/}/" && $problem != *denied) ]]; then
        hung "$data cannot be read (${problem##*: }): check its volume, and data[$site]"
    fi
    fail "$data is not a data directory that $(id -un) can read: correct data[$site]"
fi
[ -O "$data" ] || fail "$data does not belong to $(id -un): correct host[$site]"
version=$(eval "$server --version" 2>&1) || fail "cannot run server[$site]: $version"
if [[ $version == *MariaDB* ]]; then
    mariadb=1 REPLICA=SLAVE READ_ONLY=read_only
else
    mariadb='' REPLICA=REPLICA READ_ONLY=super_read_only
fi

# ---- SQL

# An expression that is 1 or 0. Since MariaDB 12.0, read_only is a word such as OFF or NO_LOCK.
is_on() { echo "(CONCAT(@@$1) NOT IN ('0', 'OFF'))"; } # VARIABLE

sql() {
    local status=0
    run_client "$1" --skip-column-names 2> >(grep -v -i 'warning' >&2) || status=$?
    wait $! || true # Otherwise the error may arrive after the script has ended.
    return "$status"
}

quote() { local text=${1//\\/\\\\}; printf "'%s'" "${text//\'/\'\'}"; }

# For a statement that changes nothing.
read_sql() { obtain "$1" "the state of the server" sql "$2"; } # VARIABLE STATEMENT

# Prints the files that exist.
print_files() { # FILE...
    local file
    for file; do [ ! -e "$file" ] || cat "$file" || return; done
}

# Sets $running to the server's process, also while it is starting and has written no pid file. Fails if there is none.
find_processes() {
    local process name file inode inodes='' locks major minor device='[0-9a-f]+:[0-9a-f]+'
    # /proc/locks has the device of the mount, which on btrfs is not the one that stat reports.
    if IFS=': ' read -r major minor < <(findmnt -no MAJ:MIN -T "$data" 2>/dev/null | tail -n 1); then
        printf -v device '%02x:%02x' "$major" "$minor"
    fi
    for file in "$data/ibdata1" "$data/aria_log_control"; do
        [ -e "$file" ] || continue
        if_unknown=hung obtain inode "$file" stat -c %i "$file"
        inodes+=${inodes:+|}$inode
    done
    obtain locks /proc/locks print_files /proc/locks
    running=''
    for process in /proc/[0-9]*; do
        read -r name 2>/dev/null <"$process/comm" || continue
        [[ $name == mysqld || $name == mariadbd ]] || continue
        # The working directory of a process that has changed its user is hidden, but its file locks are not.
        if [[ $process/cwd -ef $data || $locks =~ \ ${process#/proc/}\ $device:($inodes)\  ]]; then running+=" ${process#/proc/}"; fi
    done
    [ -n "$running" ]
}

# Status 0: the server responds. 1: it does not run. 2: it runs and does not respond. A rejected login ends the script.
# Sets $hangs if it accepts connections and does not serve them.
answers() {
    local output status=0
    hangs=''
    output=$(run_client 'SELECT @@datadir' --skip-column-names 2>&1) || status=$?
    if ((status == 0)); then
        [[ ${output##*$'\n'} -ef $data ]] || fail "client[$site] reaches the server of ${output##*$'\n'}, not that of $data"
        return 0
    fi
    # 1040: too many connections; 1053: shutting down; 2002, 2003: nothing listens; 2006, 2013: connection lost.
    [[ $status == 137 || $output =~ ERROR\ (1040|1053|2002|2003|2006|2013) ]] || fail "client[$site] cannot log in: ${output//$'\n'/ }"
    find_processes || return 1
    if [[ $status == 137 || $output == *'ERROR 1040'* ]]; then hangs=1; fi
    return 2
}

declare -A replica
read_replica() {
    local line name='' output
    replica=()
    output=$(run_client "SHOW $REPLICA STATUS" --vertical --column-names 2>&1) || fail "cannot read the replication status: $output"
    while read -r line; do
        if [[ $line =~ ^([A-Z][A-Za-z_]+):\ ?(.*) ]]; then
            name=${BASH_REMATCH[1]/Slave/Replica} name=${name/Master/Source}
            replica[$name]=${BASH_REMATCH[2]}
        elif [ -n "$name" ]; then
            replica[$name]+=$line # a GTID set has a line for each server
        fi
    done < <(echo "$output")
}

# MariaDB and MySQL's two plugins differ in these names. The output is empty without semi-synchronous replication.
semi_variable() { sql "SHOW GLOBAL VARIABLES WHERE Variable_name RLIKE '^rpl_semi_sync_($1)$'"; }
semi_value() { semi_variable "$1" | cut -f 2; }
read_semi() { obtain "$1" "the settings of semi-synchronous replication" semi_value "$2"; } # VARIABLE PATTERN
SOURCE_SIDE='(master|source)_enabled' REPLICA_SIDE='(slave|replica)_enabled'

# ---- The stored role: fairway.cnf has the server's options, and the state of the hooks as comments.

# role             fenced, replica, promoting or primary
# events           event_scheduler as a primary
# source_side      an option that overrides semi-synchronous replication as a primary; replica_side: as a replica
# semi_wanted      ON if semi-synchronous replication has to be enabled as soon as this is a primary with enough replicas
# channel          the options of its last replication channel (channel.sh); channel_end: promotion or restore
# token            the highest FAIRWAY_TOKEN that changed this server
declare -A state
load() {
    local mark entry
    state=([role]='' [events]='' [source_side]='' [replica_side]='' [semi_wanted]='' [channel]='' [channel_end]='' [token]='')
    [ -e "$data/fairway.cnf" ] || return 0
    while read -r mark entry; do
        [ "$mark" != '#:' ] || state[${entry%%=*}]=${entry#*=}
    done <"$data/fairway.cnf"
}
load

replace() { cat >"$1.new" && chmod 640 "$1.new" && sync "$1.new" && mv "$1.new" "$1" && sync "$data"; } # FILE

read_only_options() { # ON|OFF
    echo "read_only=$1"
    [ -n "$mariadb" ] || echo "super_read_only=$1"
}

option_file() { # PERSISTED settings
    local name
    echo "# Written by Fairway's hooks. To lift a fence, run unfence.sh or rejoin.sh."
    for name in "${!state[@]}"; do echo "#: $name=${state[$name]}"; done
    echo '[mysqld]'
    case ${state[role]} in
    primary) read_only_options OFF ;;
    fenced | replica) read_only_options ON && echo event_scheduler=OFF ;;
    promoting) read_only_options ON ;;
    esac
    if [ "${state[role]}" = fenced ]; then
        [ -z "$mariadb" ] || echo "init_file=$data/fairway.sql"
        # SET PERSIST outranks option files.
        [[ $1 != *'read_only"'* ]] || echo persisted_globals_load=OFF
    fi
    for name in source_side replica_side; do echo "${state[$name]:+loose_${state[$name]}}"; done
}

store() {
    local persisted
    persisted=$(print_files "$data/mysqld-auto.cnf") || return
    option_file "$persisted" | replace "$data/fairway.cnf"
}

# The value of event_scheduler after a restart. SET PERSIST outranks option files, and MySQL's default is ON.
configured_events() {
    local value
    value=$(print_files "$data/mysqld-auto.cnf" | sed -En 's/.*"event_scheduler" *: *\{ *"Value" *: *"([^"]*)".*/\1/p') || return
    [ -n "$value" ] || value=$(configured 'event[-_]scheduler') || return
    if [ -n "$mariadb" ]; then echo "${value:-OFF}"; else echo "${value:-ON}"; fi
}

# Fails unless the server will read fairway.cnf when it starts.
check_included() {
    local process first files=(/etc/my.cnf /etc/my.cnf.d /etc/mysql ~/.my.cnf)
    find_processes || true
    for process in $running; do
        first=$(tr '\0' '\n' <"/proc/$process/cmdline" | sed -n 2p)
        [[ $first != --no-defaults && ($first != --defaults-* || $server == *"${first#*=}"*) ]] ||
            fail "the server was started with $first, so server[$site] does not describe it and a fence would not survive a restart"
    done
    if [[ $server =~ --defaults-(extra-)?file=[\"\']?([^\ \"\']+) ]]; then
        [ -n "${BASH_REMATCH[1]}" ] || files=()
        files+=("${BASH_REMATCH[2]}")
    fi
    [[ $(eval "$server --print-defaults") == *"$data/fairway.sql"* ]] || grep -REqs '^!include +.*/fairway\.cnf *$' "${files[@]}" ||
        fail "a fence would not survive a restart: end the server's option file with \"!include $data/fairway.cnf\""
}

# Every change begins here. It waits for a change that a killed hook left running, and yields to a later hook.
begin_change() {
    exec 9<"$data"
    flock -w 15 9 || fail "another hook is changing this server: run the step again"
    load
    [ -n "$token" ] || return 0
    check_token "${state[token]}" "$data/fairway.cnf"
    state[token]=$token
}

# ---- What the hooks call

ping() { :; }

facts() {
    local status=0 name values output semi
    answers || status=$?
    ((status != 2)) || hung "the server runs but does not answer client[$site]"
    for name in role semi_wanted channel; do echo "$name=${state[$name]}"; done
    ((status == 0)) || { printf '%s\n' running=no source= read_only=; return 0; }
    if [ -n "$mariadb" ]; then
        values="@@server_id, CONCAT_WS(',', @@gtid_binlog_state, @@gtid_slave_pos), @@gtid_current_pos, @@gtid_slave_pos"
    else
        values="@@server_uuid, REPLACE(@@gtid_executed, '\\n', ''), REPLACE(@@gtid_executed, '\\n', '')"
    fi
    read_sql output "SELECT CONCAT_WS('|', $(is_on read_only), $values)"
    read_semi semi "$SOURCE_SIDE"
    IFS='|' read -r -a values < <(echo "$output")
    read_replica
    printf '%s\n' running=yes "read_only=${values[0]}" "id=${values[1]}" "history=${values[2]:-}" "position=${values[3]:-}" \
        "source=${replica[Source_Host]:+${replica[Source_Host]}:${replica[Source_Port]}}" \
        "threads=${replica[Replica_IO_Running]:-} ${replica[Replica_SQL_Running]:-}" \
        "error=${replica[Last_IO_Error]:-}${replica[Last_SQL_Error]:-}" "semi=$semi" \
        "applier_error=${replica[Last_SQL_Error]:-}" "delay=${replica[SQL_Delay]:-0}" "replicated=${values[4]:-}"
}

fence() { # PLANNED
    local status=0 locking='' read_only
    begin_change
    answers || status=$?
    [[ -z $1 || $status == 0 ]] || fail "the server does not answer, so a switch without loss is impossible"
    check_included
    [[ $status != 0 || ${state[role]} == fenced || ${state[role]} == replica ]] || state[events]=$(sql 'SELECT @@event_scheduler')
    if ((status == 0)) && patience=3 retried capture read_only sql "SELECT $(is_on read_only)" && [ "$read_only" = 0 ]; then report writable 1; fi
    state[role]=fenced
    [ -z "$mariadb" ] || obtain locking "the account of client[$site]" lock_privileged
    if ! { [ -z "$mariadb" ] || echo "$locking" | replace "$data/fairway.sql"; } || ! store; then
        [ -z "$1" ] || fail "cannot store the fence in $data"
        kill_server
        report stopped 1
        hung "the server was killed, but the fence cannot be stored in $data"
    fi
    obtain read_only "the server's options" configured 'read[-_]only'
    [ "$read_only" = ON ] || fail "a later option overrides the fence: move \"!include $data/fairway.cnf\" to the end"
    if ((status == 0)) && stop_writes "$locking"; then
        echo "the server of $site is read-only, and stays so after a restart"
        return 0
    fi
    [ -z "$1" ] || fail "the server did not become read-only: a commit may be waiting for a replica"
    kill_server
    report stopped 1
    echo "the server of $site is stopped, and will start read-only"
}

start_server() {
    local status=0
    answers || status=$?
    # A fenced server serves no client, so one that hangs is restarted. One that recovers refuses connections, and is left alone.
    if [[ $status == 2 && -n $hangs && ${state[role]} == fenced ]] && ! answers && [ -n "$hangs" ]; then
        kill_server
        status=1
    fi
    if ((status == 1)); then
        [ "${state[role]}" = fenced ] || fail "the server does not run: start it"
        setsid -w bash -c "$start" >"$data/fairway.start.log" 2>&1 || fail "start[$site] failed: $(tail -n 1 "$data/fairway.start.log")"
    fi
    until answers; do sleep 1; done
}

want_semi() {
    begin_change
    state[semi_wanted]=ON
    store
}

# Enables semi-synchronous replication if enough replicas acknowledge within that time. Otherwise disables it (status 3).
restore_semi() { # SECONDS
    local needed clients deadline=$((SECONDS + $1))
    read_semi needed '(master|source)_wait_for_(slave|replica)_count'
    while :; do
        clients=$(sql "SHOW GLOBAL STATUS WHERE Variable_name RLIKE '^Rpl_semi_sync_(master|source)_clients$'" | cut -f 2)
        ((${clients:-0} < ${needed:-1} && SECONDS < deadline)) || break
        sleep 0.3
    done
    begin_change
    if ((${clients:-0} < ${needed:-1})); then
        set_semi source_side "$SOURCE_SIDE" OFF
        exit 3
    fi
    set_semi source_side "$SOURCE_SIDE" ON
}

semi_restored() {
    begin_change
    state[semi_wanted]=''
    store
}

# With the source side enabled, a replica waits for acknowledgements that nobody sends. Unless that wait is short, the
# setting is deferred until the next promotion.
become_replica() {
    local enabled waits timeout
    begin_change
    read_semi enabled "$SOURCE_SIDE"
    state[role]=replica
    if [[ (${state[semi_wanted]} == ON && -n ${state[source_side]}) || $enabled == ON ]]; then
        state[semi_wanted]=ON
        read_semi waits '(master|source)_wait_no_(slave|replica)'
        read_semi timeout '(master|source)_timeout'
        set_semi source_side "$SOURCE_SIDE" "$([[ $waits == OFF || (${#timeout} -le 5 && $timeout -le 10000) ]] && echo ON || echo OFF)"
    fi
    store
}

# For a replica that runs. Its site may need these accounts to read, or it could never become the primary again.
unlock_accounts() {
    local accounts
    [ -n "$mariadb" ] || return 0
    accounts=$(sql "SELECT IFNULL($ACCOUNTS, '') $LOCKED")
    [ -n "$accounts" ] || return 0
    begin_change
    [ "${state[role]}" != fenced ] || fail "the server is fenced again"
    unlock_privileged
    echo "FAIRWAY_WARNING=These accounts are unlocked in $site, and can write on that replica in spite of read_only: $accounts."
}

become_primary() {
    local before read_only
    begin_change
    before=${state[role]} state[role]=primary
    # The read lock of a dump would block these statements, and then the application. A repeated call leaves the application's sessions.
    read_sql read_only "SELECT $(is_on read_only)"
    [ "$read_only" = 0 ] || end_sessions
    if [ -n "$mariadb" ]; then
        unlock_privileged
    else
        sql 'RESET PERSIST IF EXISTS read_only; RESET PERSIST IF EXISTS super_read_only'
    fi
    store
    sql 'SET GLOBAL read_only = OFF'
    [[ -n ${state[events]} || $before != fenced ]] || state[events]=$(configured_events)
    # A scheduler that is DISABLED cannot be started.
    if [[ ${state[events]^^} =~ ^(ON|1)$ && $(sql 'SELECT @@event_scheduler') != DISABLED ]]; then sql 'SET GLOBAL event_scheduler = ON'; fi
    state[events]=''
    store
    # This changes no data, but it gets a GTID and waits for semi-synchronous replicas like any commit.
    patience=20 sql 'DROP DATABASE IF EXISTS `fairway commit probe`' || fail "the server is writable, but a commit did not complete: check its replicas and its disk"
}

# Prints the filters of the binary log and of replication, as OPTION=VALUE. Only a replica shows the latter in its status.
filters() {
    local name value defaults pattern='^--(loose[-_])?((binlog|replicate)[-_](do|ignore|wild|rewrite)[-_a-z]*)=(.+)'
    defaults=$(eval "$server --print-defaults") || return
    {
        set -f
        for value in $defaults; do
            [[ $value =~ $pattern && (${BASH_REMATCH[3]} == binlog || -z ${replica[Source_Host]:-}) ]] || continue
            echo "${BASH_REMATCH[2]//-/_} ${BASH_REMATCH[5]}"
        done
        for name in "${!replica[@]}"; do
            [[ $name != Replicate_* ]] || echo "${name,,} ${replica[$name]//[() ]/}"
        done
    } | awk '{ n = split($2, values, ","); for (i = 1; i <= n; i++) print $1 "=" values[i] }' | sort -u | paste -sd ' '
}

# PREPARE parses the statement, and does not run it. 1064 is a syntax error.
check_options() {
    local statement="CHANGE MASTER TO MASTER_PORT = 3306" output
    [ -n "$options" ] || return 0
    [ -n "$mariadb" ] || statement="CHANGE REPLICATION SOURCE TO SOURCE_PORT = 3306"
    output=$(run_client "PREPARE options FROM $(quote "$statement, $options")" 2>&1) && return
    [[ $output == *'ERROR '*' at line '* && $output != *'ERROR 20'* ]] || fail "cannot check replication_options: $output"
    [[ $output != *'ERROR 1064'* ]] || fail "the server rejects replication_options ${output##*syntax to use }"
}

# Prints the facts `filters`, `unsynced` and `privileged`, and those of check_channel.
preflight() { # OTHER-ADDRESS OTHER-PORT OTHER-CHANNEL
    local name grants problem statements filtered
    answers || fail "the server does not answer client[$site]"
    check_included
    [[ -w $data && -r $data/fairway.cnf ]] || fail "$data must be writable and contain fairway.cnf, which may be empty"
    for name in flock setsid; do command -v "$name" >/dev/null || fail "the program $name is missing"; done
    [[ ! -e $data/fairway.start.log || -w $data/fairway.start.log ]] || fail "start[$site] could not write $data/fairway.start.log: remove it"
    inspect_settings start
    if [ -n "$mariadb" ]; then
        problem=$(sql "SELECT CASE WHEN NOT @@log_bin THEN 'log_bin' WHEN NOT @@log_slave_updates THEN 'log_slave_updates' ELSE '' END")
    else
        problem=$(sql "SELECT CASE WHEN NOT @@log_bin THEN 'log_bin' WHEN NOT @@log_replica_updates THEN 'log_replica_updates'
            WHEN @@gtid_mode <> 'ON' THEN 'gtid_mode' ELSE '' END")
    fi
    [ -z "$problem" ] || fail "enable $problem"
    read_replica
    [[ ${replica[Using_Gtid]:-} != No && ${replica[Auto_Position]:-} != 0 ]] || fail "replication does not use GTIDs: enable MASTER_USE_GTID or SOURCE_AUTO_POSITION"
    [[ -n $mariadb || ${replica[SQL_Delay]:-0} == 0 ]] || fail "a delayed replica of MySQL cannot be promoted: remove SOURCE_DELAY"
    check_options
    read_sql grants 'SHOW GRANTS'
    grants=$(echo "$grants" | sed -n '/ ON \*\.\* /p')
    [[ $grants == *'ALL PRIVILEGES'* || ($grants == *SUPER* && $grants == *RELOAD* && $grants == *PROCESS* && $grants == *DROP*) ]] ||
        fail "the account of client[$site] needs all privileges"
    check_channel "$@"

    inspect_volume "$data"
    inspect_boot_fence
    # A failover does not depend on it.
    [ -z "$spare" ] || problem=$(check_rebuild && inspect_command backup "$backup --backup --stream=mbstream") || true
    obtain filtered "the replication filters" filters
    printf '%s\n' "rebuild=${problem##*@error }" "filters=$filtered" "${channel_facts[@]}"
    sql "SELECT CONCAT('unsynced=', CONCAT_WS(' and ', IF(@@sync_binlog = 1, NULL, 'sync_binlog'),
        IF(@@innodb_flush_log_at_trx_commit IN (1, 3), NULL, 'innodb_flush_log_at_trx_commit')))"
    [ -n "$mariadb" ] || return 0
    obtain statements "the account of client[$site]" find_privileged
    sql "$statements SELECT CONCAT('privileged=', IFNULL($ACCOUNTS, '')) FROM mysql.fairway_admins"
}
