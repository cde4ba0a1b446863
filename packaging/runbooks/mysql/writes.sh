# shellcheck shell=bash disable=SC2016,SC2034,SC2153,SC2154
# Runs on a database machine, after machine.sh: stops all writes, also those of accounts that ignore read_only.
# MariaDB has no super_read_only.

# Fills a temporary table with the accounts that have SUPER (bit 15) or READ ONLY ADMIN (bit 33), or that may execute
# (bit 18) a routine which runs with such privileges; directly, through roles, or through PUBLIC. One statement a line.
find_privileged() {
    local name own exempt="'mariadb.sys'"
    own=$(eval "$client --help" | sed -n 's/^user  *//p') || return
    [[ -n $own && $own != '(No default value)' ]] || own=$(id -un) || return
    for name in $administrators "$own"; do exempt+=", $(quote "$name")"; done
    local access="CAST(JSON_VALUE(Priv, '\$.access') AS UNSIGNED)"
    local inherit="UNION SELECT m.User, m.Host FROM mysql.roles_mapping m JOIN r ON m.Role = r.User AND r.Host = ''
        UNION SELECT g.User, g.Host FROM mysql.global_priv g JOIN r ON r.User = 'PUBLIC' AND r.Host = '') SELECT * FROM r"
    local statements=(
        "SET SESSION sql_log_bin = 0"
        "CREATE TEMPORARY TABLE mysql.fairway_admins ENGINE=MEMORY WITH RECURSIVE r AS (
            SELECT User, Host FROM mysql.global_priv WHERE $access & (1 << 15 | 1 << 33) $inherit"
        "CREATE TEMPORARY TABLE mysql.fairway_routines ENGINE=MEMORY SELECT db, name FROM mysql.proc JOIN mysql.fairway_admins
            ON BINARY definer = CONCAT(User, '@', Host)
            WHERE security_type = 'DEFINER' AND db NOT IN ('mysql', 'sys') AND sql_data_access NOT IN ('NO_SQL', 'READS_SQL_DATA')"
        "INSERT INTO mysql.fairway_admins WITH RECURSIVE r AS (
            SELECT User, Host FROM mysql.global_priv, mysql.fairway_routines WHERE $access & 1 << 18
            UNION SELECT User, Host FROM mysql.db d JOIN mysql.fairway_routines f ON f.db LIKE d.Db WHERE Execute_priv = 'Y'
            UNION SELECT User, Host FROM mysql.procs_priv p JOIN mysql.fairway_routines f ON f.db = p.Db AND f.name = p.Routine_name
            $inherit"
        "DELETE FROM mysql.fairway_admins WHERE User IN ($exempt) OR JSON_EXISTS((SELECT Priv FROM mysql.global_priv g
            WHERE g.User = fairway_admins.User AND g.Host = fairway_admins.Host), '\$.is_role')"
    )
    printf '%s;\n' "${statements[@]//$'\n'/}"
}

lock_privileged() {
    find_privileged || return
    echo "UPDATE mysql.global_priv SET Priv = JSON_SET(Priv, '\$.account_locked', true, '\$.fairway_locked', true)" \
        "WHERE (User, Host) IN (SELECT * FROM mysql.fairway_admins) AND IFNULL(JSON_EXTRACT(Priv, '\$.account_locked'), '') NOT LIKE 'true';"
    echo "FLUSH LOCAL PRIVILEGES;"
}

LOCKED="FROM mysql.global_priv WHERE JSON_EXISTS(Priv, '\$.fairway_locked')"
ACCOUNTS="GROUP_CONCAT(DISTINCT User, '@', Host SEPARATOR ', ')"

unlock_privileged() {
    sql "SET SESSION sql_log_bin = 0; UPDATE mysql.global_priv SET Priv = JSON_REMOVE(Priv, '\$.account_locked', '\$.fairway_locked')
        WHERE JSON_EXISTS(Priv, '\$.fairway_locked'); FLUSH LOCAL PRIVILEGES"
}

CLIENTS="FROM information_schema.PROCESSLIST WHERE ID <> CONNECTION_ID() AND COMMAND NOT LIKE 'Binlog Dump%' AND COMMAND <> 'Daemon'
    AND USER NOT IN ('system user', 'event_scheduler')"

# A commit that waits for a replica is never acknowledged once its connection is closed.
end_sessions() {
    sessions=$(sql "SELECT ID $CLIENTS") || return
    # shellcheck disable=SC2086 # one statement for each number
    [ -z "$sessions" ] || run_client "$(printf 'KILL %s;' $sessions) DO 0" --force >/dev/null 2>&1 || true
}

stop_writes() { # STATEMENTS that lock the privileged accounts
    local patience=5 round events
    [ -z "$mariadb" ] || sql "$1 DO 0" || return
    retried capture events sql 'SELECT @@event_scheduler' || return
    [ "$events" != ON ] || sql 'SET GLOBAL event_scheduler = OFF' || return
    for round in 1 2 3; do
        ((round < 3)) && end_sessions || return
        ! sql "SET SESSION lock_wait_timeout = 3; SET GLOBAL $READ_ONLY = ON" || break
    done
    report stopped 1
    [ -n "$mariadb" ] || sql 'RESET PERSIST IF EXISTS read_only; RESET PERSIST IF EXISTS super_read_only' || return
    end_sessions || return
    for round in {1..15}; do
        [ "$(sql "SELECT $(is_on "$READ_ONLY"), COUNT(*) $CLIENTS AND ID IN (0${sessions:+, ${sessions//$'\n'/,}})")" != $'1\t0' ] || return 0
        sleep 0.2
    done
    return 1
}

# SIGKILL, because an orderly shutdown would release the commits that wait for a replica.
kill_server() {
    local round running
    for round in {1..25}; do
        find_processes || return 0
        # shellcheck disable=SC2086 # a list of numbers
        kill -KILL $running 2>/dev/null || true
        sleep 0.2
    done
    hung "the server cannot be killed"
}
