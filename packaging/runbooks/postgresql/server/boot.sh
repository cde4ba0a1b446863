# shellcheck shell=bash disable=SC2154
# The boot fence of PostgreSQL; see at_boot.sh. The proof is a primary of the same system whose history continues this server's timeline.

# A recovery from a backup is an operator's decision. A data directory that others may write is being rewound, and does not start.
starts_writable() {
    [[ ! -e $data/standby.signal && ! -e $data/recovery.signal && $(stat -L -c %a "$data") != *2 ]] && stopped
}

# A primary prints its system and its history file, in which a reason follows each position. pg_rewind needs the same function.
ask() { # SITE
    in_time "$bin/psql" -XAtqw -v ON_ERROR_STOP=1 -d "${peers[$1]}" -c "SELECT CASE WHEN pg_is_in_recovery() THEN 'standby'
        ELSE concat(system_identifier, ' ', regexp_replace(encode(pg_read_binary_file(
            'pg_wal/' || left(pg_walfile_name(pg_current_wal_lsn()), 8) || '.history', 0, 1000000, true), 'escape'),
            '^([0-9]+)\s+(\S+).*$|^.+$', '\1:\2', 'gn')) END FROM pg_control_system()"
}

has_replaced() { # SYSTEM TIMELINE:END...
    local its_system ancestors ancestor end its_history=''
    read -r its_system ancestors <<<"$1"
    for ancestor in $ancestors; do
        [[ $ancestor =~ ^[0-9]+:[0-9A-F]+/[0-9A-F]+$ ]] || continue
        number end "${ancestor#*:}"
        its_history+="${ancestor%:*}:$end "
    done
    read_control
    [[ $its_system == "$system" && $its_history == "$history"* ]] && find_fork "$its_history" "$timeline"
}

fence_stopped() {
    begin_change
    starts_writable || fail "a hook has changed the database meanwhile."
    fence_server
}

check_own_state() { read_control; }
