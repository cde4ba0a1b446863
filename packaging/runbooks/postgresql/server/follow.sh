# shellcheck shell=bash disable=SC2154,SC2034
# Runs on the machine of an old primary or of a further standby: makes it stream from the new primary.

# The arguments come from `remember_primary` in ../common.sh.
meet_primary() {
    leader=$1 source=$2 leader_system=$3 leader_timeline=$4 leader_history=$5 leader_position=$6 leader_names=$7 leader_slot=$8
    discards='' is_rewound=''
    begin_change
}

# Does the primary's history continue this server's timeline? Sets $fork if so.
superseded() { [[ $system == "$leader_system" && $leader_history == "$history"* ]] && find_fork "$leader_history" "$timeline"; }
same_timeline() { [[ $system == "$leader_system" && $timeline == "$leader_timeline" && $history == "$leader_history" ]]; }
replayed_beyond_fork() { ((checkpoint >= fork || recovered > fork)); }

# Does this server have WAL that the primary lacks? Sets $diverged to yes, no or unknown.
find_divergence() {
    diverged=no
    superseded || return 0
    if replayed_beyond_fork; then
        diverged=yes
    elif [[ $state != 'shut down' ]]; then # after a clean shutdown the checkpoint is the last record
        has_record "$timeline" "$fork" || true
        diverged=$record
    fi
}

# The status alone is not enough: it is briefly "streaming" before the primary reports a missing segment.
streams() {
    sql_true "SELECT count(*) > 0 FROM pg_stat_wal_receiver WHERE status = 'streaming' AND received_tli = $leader_timeline
              AND latest_end_lsn >= '$leader_position' AND flushed_lsn >= '$leader_position'"
}

# Prints the last sentences of a failure that a base backup repairs.
new_copy_advice() {
    local special='s/["$`\\]/\\&/g'
    printf 'For a new copy, stop it, move its data directory aside, and run there as %s: pg_basebackup -R -c fast -D %q -d "%s" ' \
        "$(id -un)" "$data" "$(echo "$source" | sed "$special")"
    echo "(then restore its own configuration files, and run rejoin again)."
}

list_processes() { find_processes; echo "${processes[*]}"; }

# pg_rewind needs the same function, so the role may call it.
wal_is_gone() {
    local oldest
    find_processes
    recovery_is_idle "${processes[@]}" || return 1
    oldest=$(query "$source" "SELECT min(substr(name, 9) COLLATE \"C\") FROM pg_ls_dir('pg_wal', true, false) AS name
                              WHERE name ~ '^[0-9A-F]{24}$'" 2>/dev/null) && [[ $oldest ]] && lacks_wal "$oldest" list_processes
}

# Fairway ignores the lost commits that a refusal reports, and the next run after a rewind would not report them again.
require_source() { [[ $is_rewound ]] || require_reachable "$source"; }

fail_for_wal() { fail "the database needs WAL that $leader has removed. $(new_copy_advice)"; }

# The start of a rewound server does not end before it has the primary's WAL.
start_standby() {
    local starter next=$((SECONDS + 2))
    start_server 9<&- &
    starter=$!
    while kill -0 "$starter" 2>/dev/null; do
        sleep 0.1
        ((SECONDS >= next)) || continue
        next=$((SECONDS + 1))
        wal_is_gone || continue
        kill "$starter" 2>/dev/null || true
        stop_server
        fail_for_wal
    done
    wait "$starter" || exit
    login=''
    find_processes
}

# Sets $name to the application_name of this standby: one that the primary waits for, else the one it had, else the site's.
choose_name() {
    local pattern="application_name *= *('([^']*)'|([^ ]+))" own='' candidate
    get fairway.was_primary_conninfo || read_configured value primary_conninfo
    if [[ $value =~ $pattern ]]; then own=${BASH_REMATCH[2]}${BASH_REMATCH[3]}; fi
    name=${own:-$site}
    [[ $leader_names ]] || return 0
    parse_standby_names "$leader_names"
    read_configured value cluster_name
    for candidate in "$name" "$site" "$value"; do
        if listed "$candidate"; then name=$candidate; return; fi
    done
}

# Replaces the fence, if there is one, by the settings of a standby, and starts or reloads the server.
attach() { # SLOT to use if the server names none
    choose_name
    read_configured slot primary_slot_name
    if [[ ! $slot && $1 ]]; then
        slot=$1
        put primary_slot_name "$slot"
    fi
    if [[ $slot ]]; then
        result=$(query "$source" "SELECT pg_create_physical_replication_slot('$slot', true)
                                  WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = '$slot')" 2>&1) ||
            { require_source; fail "cannot create the replication slot $slot in $leader: $result"; }
    fi
    remove_fence_settings
    remove_promotion_settings
    quote_conninfo "$name"
    put primary_conninfo "$source application_name=$quoted"
    store_settings
    if stopped; then start_standby; else reload; fi
}

rewind_if_diverged() {
    [[ $diverged != no ]] || return 0
    fence_server
    rewind
}

rejoin() { # PRIMARY... SUPERSEDED DISCARDS
    local default_slot=''
    meet_primary "$@"
    discards=${10}
    if rewind_interrupted; then
        resume_rewind
    elif [[ $role != standby ]]; then
        [[ $9 ]] || superseded ||
            fail "the database is a primary, and the history of $leader does not continue it. Nothing was changed. Check the order: rejoin.sh FROM TO."
        fence_server
        say "the database of $site was a primary, and is fenced"
    fi
    get fairway.fenced || true
    superseded || { [[ $value != primary ]] && same_timeline; } ||
        fail "the history of $leader does not continue this database, so it cannot be rewound. $(new_copy_advice)"

    if [[ $postmaster ]] && ! get fairway.fenced && streams; then
        say "the database of $site is a standby already"
        choose_name
        if get fairway.replaced || get fairway.standby_names; then # it is a copy of the new primary
            remove_promotion_settings
            store_settings
            reload
        fi
    else
        require_source
        find_divergence
        if superseded && [[ $diverged == no ]]; then
            say FAIRWAY_LOST_COMMITS=0
            confirm_report # of an earlier failover
        fi
        rewind_if_diverged
        [[ $postmaster ]] || stop_server
        if [[ $leader_slot ]]; then # the new primary used a slot when it was a standby
            default_slot=${site,,}
            default_slot=${default_slot//[^a-z0-9_]/_}
        fi
        attach "$default_slot"
        report doing "waiting for it to stream"
        within $((seconds - SECONDS - 8)) streams_or_died ||
            { require_source; fail "the database is a standby, but does not stream from $leader. Read its log."; }
    fi
    repeat_report
    say "the database of $site streams from $leader"
    report name "$name"
    if holds "count(*) > 0 FROM pg_replication_slots WHERE NOT active"; then report idle_slots 1; fi
}

streams_or_died() {
    streams && return
    ! stopped || fail "the database has stopped instead of streaming. Read its log."
    ! wal_is_gone || fail_for_wal
    return 1
}

may_receive() { ! sql_true 'SELECT count(*) = 0 FROM pg_stat_wal_receiver'; }

# For a further standby. One that gets the new timeline through a cascade keeps its upstream server.
redirect() { # PRIMARY... MAY_REWIND
    meet_primary "$@"
    [[ $role == standby ]] || fail "the database is not a standby."
    [[ $postmaster ]] || fail "the database does not run."
    ! get fairway.fenced || fail "the database is fenced."
    superseded || same_timeline || fail "the history of $leader does not continue this database."
    find_divergence
    [[ $diverged != unknown ]] || unknown "its WAL" "$errors."
    if [[ $diverged == no ]] && may_receive && within 2 streams; then
        read_configured slot primary_slot_name
        report slot "$slot"
        return
    fi
    # It may have received more in that time.
    [[ $diverged == yes ]] || find_divergence
    # The copy before a rewind can take hours, for which a promotion must not wait.
    [[ $diverged == no || $9 ]] || fail "the database has WAL that $leader lacks."
    rewind_if_diverged
    attach ''
    report slot "$slot"
    within 10 streams || fail "the database is redirected, but does not stream."
    say "the database of $site streams from $leader"
}

# Drops the named slots if they are inactive, and warns of the inactive ones that remain.
drop_slots() { # NAME...
    local IFS=,
    begin_change
    sql "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots
         WHERE slot_type = 'physical' AND NOT active AND slot_name = ANY (string_to_array('$*', ','))" ||
        fail "cannot drop the replication slots that are no longer used: $result"
    read_sql "SELECT 'slots ' || string_agg(slot_name, ', ') FROM pg_replication_slots WHERE NOT active AND restart_lsn IS NOT NULL"
    [[ $result != *'slots '* ]] ||
        say "FAIRWAY_WARNING=Inactive replication slots in $site retain WAL without limit: ${result##*slots }. Drop those that nothing will use."
}
