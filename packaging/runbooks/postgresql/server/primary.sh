# shellcheck shell=bash disable=SC2154
# Runs on the machine of the new primary: promotes it, and relaxes and restores synchronous replication.

# Reports what a standby needs to know in order to follow this server.
describe_primary() { # [OUTCOME if it cannot be queried]
    local position slot standby_names
    retried sql "SELECT pg_current_wal_flush_lsn(), (SELECT setting FROM pg_settings WHERE name = 'primary_slot_name'),
                 current_setting('synchronous_standby_names')" ||
        stop_with "${1:-failed}" "cannot query the primary: $result"
    IFS='|' read -r position slot standby_names <<<"${result##*$'\n'}"
    if get fairway.standby_names; then standby_names=$value; fi
    report system "$system"
    report timeline "$timeline"
    report history "$history"
    report position "$position"
    report slot "$slot"
    report standby_names "$standby_names"
}

# Until the first checkpoint after a promotion, pg_rewind before version 16 sees the old timeline.
first_checkpoint() {
    ((checkpoint_timeline == timeline)) || sql CHECKPOINT || say "CHECKPOINT failed in $site, and pg_rewind may have to wait for one: $result"
}

# Refuses unless this standby has the old primary's last record. It need not have replayed it: promotion replays all WAL in pg_wal,
# also if replay is paused or delayed. Only a recovery target would end it earlier.
prove_caught_up() { # FROM FINAL OBSTACLE
    local its_system its_timeline its_last
    [[ ! $3 ]] || refuse "not promoted, because the final position of the old primary is unknown. $3"
    [[ $2 != standby ]] || refuse "not promoted, because $1 is a standby and not a fenced primary. Check FAIRWAY_FROM."
    read -r its_system its_timeline its_last <<<"$2"
    [[ $its_system == "$system" && $its_timeline -ge $timeline ]] || refuse "not promoted, because it is no standby of $1."
    holds "count(*) = 0 FROM pg_settings WHERE name ~ '^recovery_target(_lsn|_name|_time|_xid)?$' AND setting <> ''" ||
        refuse "not promoted, because a recovery target is set. Remove it."
    within $((seconds < 30 ? seconds / 6 : 5)) has_record "$its_timeline" "$its_last" && return
    [[ $record == no ]] || refuse "not promoted, because its WAL cannot be read: $errors"
    refuse "not promoted, because it lacks WAL of $1, whose last record is at $(lsn "$its_last"). Unfence $1 and fix replication."
}

# The same proof for the fence of a failover. It changes nothing.
confirm_receipt() { # FROM FINAL
    inspect
    [[ $postmaster && $role == standby ]] || refuse "the database is not a running standby."
    prove_caught_up "$1" "$2" ''
}

# The same proof afterwards, from the new timeline's history.
prove_nothing_lost() { # FROM FINAL OBSTACLE
    local its_system its_timeline its_last
    if [[ $3 ]]; then
        get fairway.proven && [[ $value == "$1" ]] && return
        fail "it is a primary already, but nothing proves that it has all writes of $1. $3"
    fi
    [[ $2 != standby ]] || return 0 # it has rejoined
    read -r its_system its_timeline its_last <<<"$2"
    [[ $its_system == "$system" ]] && find_fork "$history" "$its_timeline" && ((fork > its_last)) && return
    fail "it is a primary, but lacks WAL of $1, whose last record is at $(lsn "$its_last"). Compare both databases before you rejoin one."
}

# A promotion replays all WAL first, and max_standby_streaming_delay may let a query block that indefinitely.
end_blocking_sessions() {
    while sleep 1 >/dev/null 2>&1 && ((SECONDS < seconds)); do
        sql "SELECT 'ended ' || count(pg_terminate_backend(pid)) FROM pg_stat_activity
             WHERE backend_type = 'client backend' AND xact_start < now() - interval '1s' AND EXISTS (SELECT FROM pg_stat_activity
             WHERE backend_type = 'startup' AND (wait_event_type IN ('Lock', 'BufferPin') OR wait_event ~ '^(RecoveryConflict|BufferCleanup)'))" || continue
        [[ ${result##*ended } == 0 ]] || say "ended ${result##*ended } sessions in $site, because replay was blocked"
    done
}

promote() { # FROM FINAL OBSTACLE KEEP_WAL_MB OTHER_SITES; the second and third are empty if loss is allowed
    local if_unknown=failed
    begin_change
    [[ $role != standby ]] || if_unknown=refused
    [[ $postmaster ]] || stop_with "$if_unknown" "the database does not run. Start it."
    if [[ $role == standby ]]; then
        within 5 sql 'SELECT 1' || refuse "not promoted, because the hook cannot log in: $result"
        # Replay has paused for these settings, and a promotion would shut the server down.
        ! limits_differ '<' "$limits" || refuse "not promoted, because $result. Raise that, and restart it."
        [[ ! $2$3 ]] || prove_caught_up "$1" "$2" "$3"
        # The old primary and the other standbys will need the WAL from the last common checkpoint on.
        if ((version >= 13)) && holds "setting::bigint < $4 FROM pg_settings WHERE name = 'wal_keep_size'"; then
            override wal_keep_size "${4}MB"
        fi
        put fairway.replaced "$1"
        put fairway.proven "${2:+$1}"
        put fairway.promoting "$postmaster ${pid_file[2]}"
        if ! store_settings; then
            # The file may have been replaced nevertheless, and this note would prevent the rollback.
            drop fairway.promoting
            store_settings || true
            refuse "not promoted, because postgresql.auto.conf cannot be written. Check the disk."
        fi
        reload
    fi
    if_unknown=failed
    if [[ $role == primary ]]; then
        [[ ! -e $data/standby.signal ]] || fail "the database is a primary that is being fenced. Run the hook fence or unfence for it."
        say "the database of $site is the primary already"
    else
        report doing "replaying WAL for the promotion, which may still complete"
        end_blocking_sessions 9<&- &
        "$bin/pg_ctl" promote -D "$data" -w -t "$seconds" -s 9<&- || true # it fails if an earlier request has just completed
        kill $! 2>/dev/null || true
    fi
    within 10 sql_true 'SELECT NOT pg_is_in_recovery()' || fail "the promotion has not completed ($result). Read the server's log."
    [[ $role == primary ]] || say "promoted the database of $site"
    inspect
    if get fairway.promoting; then
        drop fairway.promoting
        if get fairway.fenced; then
            remove_fence_settings
            ((version < 13)) || override wal_keep_size "${4}MB"
        fi
        store_settings
        reload
    fi
    [[ ! $2$3 ]] || prove_nothing_lost "$1" "$2" "$3"
    (($5 == 0)) || first_checkpoint
    describe_primary
}

# Sets $able to the number of connected standbys that the parsed list names.
count_standbys() { # CONDITION
    local mark name
    able=0
    read_sql "SELECT 'name ' || application_name FROM pg_stat_replication WHERE $1"
    while read -r mark name; do
        [[ $mark == name ]] || continue
        if listed "$name" || listed '*'; then able=$((able + 1)); fi
    done <<<"$result"
}

# Only a commit that waits is a reason to relax synchronous replication.
confirmed() { # SECONDS
    retried test_commit "$1" 'SET synchronous_commit = on;' || fail "it is the primary, but does not commit: $result"
    [[ $commit != waits ]]
}

standby_names_are() { sql 'SHOW synchronous_standby_names' && [[ ${result##*$'\n'} == "$1" ]]; }

relax() { # WANTED NEW
    get fairway.standby_names || put fairway.standby_names "$1"
    override synchronous_standby_names "$2"
    store_settings
    reload
    within 5 standby_names_are "$2" || fail "it is the primary, but synchronous_standby_names cannot be changed. Is it set on the command line?"
}

ensure_commits() {
    local wanted patience
    begin_change
    read_sql 'SHOW synchronous_standby_names'
    wanted=${result##*$'\n'}
    if [[ $wanted ]]; then
        parse_standby_names "$wanted"
        count_standbys true
        # A standby that is connected may still be catching up. One that does not confirm in this time cannot.
        patience=$(((seconds - SECONDS) / 4 < 15 ? (seconds - SECONDS) / 4 + 1 : 15))
        if ((able < needed)) || ! confirmed "$patience"; then
            ((able < needed)) || able=$((needed - 1))
            while ((able > 0)); do
                relax "$wanted" "${wanted/$needed/$able}"
                confirmed "$patience" && break
                able=$((able - 1))
            done
            ((able > 0)) || relax "$wanted" ''
        fi
    fi
    commits 10 || fail "it is the primary, but does not commit: $result. Check its standbys and settings."
    if get fairway.standby_names; then
        wanted=$value
        get synchronous_standby_names || true
        report warning "Synchronous replication is relaxed in $site: synchronous_standby_names is '$value' instead of '$wanted' until rejoin restores it."
    fi
    first_checkpoint
}

prepare_rejoin() {
    begin_change
    [[ $role == primary && ! -e $data/standby.signal ]] || fail "the database is not a running primary. Check the order: rejoin.sh FROM TO."
    [[ $postmaster ]] || refuse "the database does not run."
    first_checkpoint
    describe_primary refused
}

enough_standbys() { count_standbys "state = 'streaming'"; ((able >= needed)); }

finish_rejoin() { # FROM APPLICATION_NAME
    local wanted='' renamed='' name
    begin_change
    get fairway.replaced || get fairway.standby_names || return 0
    if get fairway.replaced && [[ $value && $value != "$1" ]]; then return; fi
    if get fairway.standby_names; then
        wanted=$value
        get synchronous_standby_names || true
        name=$value
        get fairway.set_synchronous_standby_names || true
        [[ $name == "$value" ]] || wanted='' # an operator has set it since
    fi
    if [[ $wanted ]]; then
        parse_standby_names "$wanted"
        # A list that was copied from the old primary names this server where it now has to name the other one.
        if ! listed "$2" && ! listed '*' && listed "$site"; then
            [[ ${wanted,,} != *any*'('* ]] || renamed='ANY '
            renamed+="$needed ("
            for name in "${names[@]}"; do
                [[ $name != "${site,,}" ]] || name=$2
                renamed+="\"$name\", "
            done
            wanted="${renamed%, })"
            parse_standby_names "$wanted"
        fi
        within $((seconds < 60 ? seconds / 4 : 15)) enough_standbys ||
            fail "$1 streams as '$2', but synchronous_standby_names stays relaxed: '$wanted' would block commits. Start the missing standbys and run: rejoin.sh $1 $site"
    fi
    remove_promotion_settings
    [[ ! $renamed ]] || put synchronous_standby_names "$wanted"
    store_settings
    reload
    [[ $wanted ]] || return 0
    read_configured wanted synchronous_standby_names
    { within 5 standby_names_are "$wanted" && confirmed 15; } || fail "synchronous_standby_names is '$wanted' again, but no commit is confirmed. Check the standbys."
    say "synchronous_standby_names of $site is '$wanted' again"
}
