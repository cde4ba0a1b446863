# shellcheck shell=bash disable=SC2154
# Runs on the database machine: checks what the other hooks will need there. Takes no lock and changes nothing.

# Distinguishes the servers of one database system.
STARTED='SELECT extract(epoch FROM pg_postmaster_start_time())'

check_files() {
    local program parent=$saved_wal
    ((version >= 13)) || fail "PostgreSQL $version is too old for the hook rejoin, which needs version 13."
    for program in "$bin"/{postgres,psql,pg_isready,pg_controldata,pg_waldump,pg_rewind} flock sync base64 realpath find; do
        command -v "$program" >/dev/null || fail "$program is missing. Install it."
    done
    [[ -w $data ]] || fail "$data is not writable, so a fence cannot be stored. Check the file system."
    [[ ! -e $log || -w $log ]] || fail "$log is not writable, so the server could not be started. Remove it."
    [[ ! $token || -w ${data%/*}/ ]] || fail "$data.fairway-token cannot be written. Make its directory writable."
    until [[ -e $parent/ || $parent != */* ]]; do parent=${parent%/*}; done
    [[ $saved_wal == /* && -w $parent/ ]] || fail "divergent WAL cannot be saved in $saved_wal. Create that directory, or set saved_wal."
    result=$(configured data_directory 2>&1) || fail "the server could not be started: $result. Check settings in the configuration."
    [[ $result -ef $data ]] || fail "its configuration file names the data directory $result. Check data and settings in the configuration."
}

# Fails with a message unless a condition holds on this site's server.
require() { holds "$1" || fail "$2"; }

check_server() {
    [[ $postmaster ]] || fail "no server runs in $data. Start it, or check data in the configuration."
    ! get fairway.fenced || fail "the settings of a fence are in effect. Run the hook rejoin for a standby, or unfence for the primary."
    retried sql 'SHOW is_superuser' || fail "cannot log in: $result. Check admin and conninfo in the configuration."
    [[ $result == *on ]] || fail "the hooks have no superuser login on this machine. Allow one on the local socket, or set admin."
    read_sql 'SHOW data_directory'
    [[ ${result##*$'\n'} -ef $data ]] || fail "the login reaches the server in $result, not in $data. Check the configuration."
    require "(current_setting('wal_log_hints')::bool OR current_setting('data_checksums')::bool) AND current_setting('full_page_writes')::bool" \
        "pg_rewind needs full_page_writes, and data checksums or wal_log_hints. Turn them on."
    require "count(*) = 0 FROM pg_settings WHERE name ~ '^recovery_target(_lsn|_name|_time|_xid)?$' AND setting <> ''
             OR name = 'recovery_target_timeline' AND setting <> 'latest'" "a recovery target is set, so it could not follow a new primary. Remove it."
}

check_peer() { # SITE CONNINFO
    result=$(query "$2" "SELECT bool_and(has_function_privilege(f, 'EXECUTE')) FROM unnest(ARRAY['pg_ls_dir(text, boolean, boolean)',
        'pg_stat_file(text, boolean)', 'pg_read_binary_file(text)', 'pg_read_binary_file(text, bigint, bigint, boolean)']) f" 2>&1) ||
        fail "cannot log in to $1: $result. Check conninfo, pg_hba.conf and .pgpass."
    [[ ${result##*$'\n'} == t ]] || fail "the role in conninfo of $1 may not execute the functions that pg_rewind needs. Grant them."
    result=$(query "$2 replication=true" IDENTIFY_SYSTEM 2>&1) ||
        fail "cannot open a replication connection to $1: $result. Check the role's REPLICATION attribute and pg_hba.conf."
    [[ ${result##*$'\n'} == "$system|"* ]] || fail "conninfo of $1 leads to another database system. Check the configuration."
    obtain result "the start time of $1" query "$2" "$STARTED"
    report peer "$result"
}

check_site() { # OTHER_SITE ITS_CONNINFO
    check_files
    inspect_settings start_command
    inspect_volume "$data"
    inspect
    check_server
    check_peer "$@"
    inspect_boot_fence
    read_sql "$STARTED"
    report server "${result##*$'\n'}"
    read_sql "SELECT 'enabled ' || coalesce(string_agg(name, ' '), '') FROM pg_settings WHERE setting NOT IN ('', 'off', '(disabled)')
              AND name IN ('archive_mode', 'archive_command', 'archive_library', 'shared_preload_libraries')"
    report enabled "${result##*enabled }"
}

archive_is_current() { waiting=("$data"/pg_wal/archive_status/*.ready); ((${#waiting[@]} == 0)); }

# Reports the slots that no further site uses. A site is recognized by its name or its address.
check_primary() { # TARGET ITS_CONNINFO FURTHER_SITES NO_LOSS SETTINGS_FILE UNLOGGED_TABLE...
    check_site "$1" "$2"
    [[ $role == primary ]] || fail "the server in $data is a standby, not the primary. Set host and conninfo to the primary's machine."
    report limits "$limits"
    read_configured value synchronous_standby_names
    report standby_names "$value"
    sql "SELECT 'slots ' || coalesce(string_agg(slot_name, ' '), '') FROM pg_replication_slots LEFT JOIN pg_stat_replication ON pid = active_pid
         WHERE NOT temporary AND (slot_type = 'logical' OR NOT ARRAY[slot_name::text, application_name, host(client_addr)] && string_to_array('$3', ' ', ''))" ||
        fail "cannot read the replication slots: $result"
    report slots "${result##*slots }"
    check_unlogged "$login" "${@:4}"
    within 3 archive_is_current ||
        say "FAIRWAY_WARNING=${#waiting[@]} WAL files in $site wait for the archive. A switch can leave a gap in it; then take a new base backup."
    say "$site is ready ($role)"
}

check_target() { # PRIMARY ITS_CONNINFO ITS_LIMITS ITS_STANDBY_NAMES NO_LOSS
    local streaming="count(*) > 0 FROM pg_stat_wal_receiver WHERE status = 'streaming'"
    check_site "$1" "$2"
    read_configured value primary_slot_name
    report slot "$value"
    if ((version >= 17)); then
        read_sql "SELECT 'slots ' || coalesce(string_agg(slot_name, ' '), '') FROM pg_replication_slots
                  WHERE synced AND NOT temporary AND invalidation_reason IS NULL AND current_setting('sync_replication_slots')::bool"
        report synchronized "${result##*slots }"
    fi
    if [[ $3 ]]; then
        ! limits_differ '<' "$3" || fail "$result, so it cannot replay WAL. Raise that, and restart it."
        ! limits_differ '>' "$3" || say "FAIRWAY_WARNING=$site: $result. After a switch, $1 cannot rejoin until that is raised there."
    fi
    [[ ! $4 ]] || read_configured value synchronous_standby_names
    [[ ! $4 || $value ]] ||
        say "FAIRWAY_WARNING=synchronous_standby_names is set in $1 but not in $site. After a switch, replication is asynchronous."
    if [[ $role == standby ]] && ! within 2 holds "$streaming"; then
        # Beside an idle primary it has no lag, but it would not receive the shutdown checkpoint.
        [[ ! $5 ]] || fail "the standby does not stream, so a switchover would stop $1 in vain. Read its log, or run: rejoin.sh $site $1"
        say "FAIRWAY_WARNING=The standby in $site does not stream, so it may lack writes of $1. Read its log."
    fi
    say "$site is ready ($role)"
}
