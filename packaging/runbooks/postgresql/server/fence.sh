# shellcheck shell=bash disable=SC2154,SC2034
# Runs on the database machine: sets, examines and removes the fence.

# Sets $in_recovery to t or f for the server at this site's conninfo, and empties it if there is none. Fails if that is unknown.
query_conninfo() {
    local status=0
    in_recovery=''
    "$bin/pg_isready" -q -t 2 -d "$conninfo" || status=$?
    case $status in
    2) ;;
    3) say "conninfo of $site is not valid on its own machine, so only preflight verifies data" ;;
    # Something may have restarted the fenced server, which need not accept this login from its own machine.
    *) PGCONNECT_TIMEOUT=2 capture in_recovery query "$conninfo" 'SELECT pg_is_in_recovery()' || ! stopped ;;
    esac
}

# If `data` names another data directory, stopping its server proves nothing.
no_primary_answers() {
    retried query_conninfo ||
        fail "no server runs in $data, but a primary may run at this site's conninfo ($errors). Check data in the configuration."
    [[ $in_recovery != f ]] ||
        fail "no server runs in $data, but a primary answers at this site's conninfo. Check data in the configuration."
}

fence() { # NO_LOSS [SECONDS for the WAL senders in a failover]
    begin_change
    if stopped; then
        no_primary_answers
        fence_server
        report result "the database of $site does not run, and is fenced"
    else
        local is_writable=''
        [[ $role != primary || $state != 'in production' ]] || stopping || is_writable=1
        if [[ $1 ]]; then fence_server 5; else fence_server 1 "${2:-0}"; fi
        no_primary_answers
        report result "stopped and fenced the database of $site"
    fi
}

# Reports "SYSTEM TIMELINE POSITION" of the last WAL record of a fenced server.
final_position() {
    begin_change
    [[ $role == standby ]] || fail "the database is not fenced. Run the hook fence first."
    [[ $postmaster ]] || stopped || fail "processes of the database still run. Run the hook fence again."
    if ! get fairway.fenced && ! ran_as_primary; then
        report final standby
        return
    fi
    # After a shutdown that failed, as on a full disk, the standby may lack records that no client has seen acknowledged.
    find_last_record '^rmgr: Transaction .* desc: (COMMIT|PREPARE|ABORT_PREPARED)' || unknown "the final position from the WAL" "$errors"
    report final "$system $timeline $last"
}

confirm_standby() {
    begin_change
    [[ $role == standby ]] || refuse "the database is a primary, or is being promoted."
    report timeline "$timeline"
}

unfence() { # NEWEST_TIMELINE of the other sites
    begin_change
    (($1 <= timeline)) || fail "another site is on timeline $1, so it has been promoted since. Rejoin $site instead of unfencing it."
    get fairway.fenced || true
    [[ $role == primary || $value == primary ]] || ran_as_primary ||
        fail "the database is a standby, not a fenced primary. Check FAIRWAY_FROM."
    # A restart, unlike a promotion, keeps the timeline.
    if [[ $role != primary || ! $postmaster ]] || stopping; then stop_server; fi
    rm -f "$data/standby.signal" "$data/fairway.fenced"
    load_settings
    if get fairway.fenced; then
        remove_fence_settings
        store_settings
    fi
    sync "$data"
    if stopped; then start_server; else reload; fi
    within "$seconds" sql_true 'SELECT NOT pg_is_in_recovery()' || fail "the database is unfenced, but does not answer as a primary: $result"
    commits $(((seconds - SECONDS) / 2 < 15 ? (seconds - SECONDS) / 2 + 1 : 15)) ||
        fail "the database runs as the primary again, but does not commit: $result. Check its standbys and settings."
    say "the database of $site is the primary and accepts writes"
}
