#!/bin/bash
# Hook `rejoin`, or by hand as rejoin.sh FROM TO: makes the old cluster a standby cluster of the new primary.
#
# WAL that only the old cluster has is first saved beside each data directory, which needs a shell on the machines. Then
# Patroni rewinds the members. Where pg_rewind cannot work, they get a fresh copy and the old directories are kept.
# rejoin.sh --new-copy FROM TO gives them a fresh copy in any case.
new_copy=''
if [ "${1:-}" = --new-copy ]; then new_copy=1 && shift; fi
if [ $# -eq 2 ]; then export FAIRWAY_FROM=$1 FAIRWAY_TO=$2; fi
unset FAIRWAY_NO_LOSS
set -euo pipefail
# shellcheck source=common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"
[ -n "$from" ] || fail "usage: rejoin.sh [--new-copy] FROM TO"
[[ ! $new_copy ]] || has_shell "$from" || fail "a new copy needs host[$from] in $configuration"

# Fairway retries a refusal. After a failure the old primary would stay writable.
await 10 look "$to" || {
    [ "$verdict" != local ] || fail "cannot ask Patroni of $to: $said"
    refuse "Patroni of $to does not answer ($said); nothing was changed"
}
! is_standby "$to" || fail "the cluster of $to is not a primary: check the order of the arguments"
is_primary "$to" || refuse "the cluster of $to has no running primary; nothing was changed"
await "$(at_most 60 30)" look "$from" || {
    [ "$verdict" != local ] || fail "cannot ask Patroni of $from: $said"
    # Its PostgreSQL may still run as a primary.
    if [ -n "${FAIRWAY_SUPERSEDED:-}" ] && has_shell "$from" && at_all "$from" 20 disable; then
        echo "$said"
        fail "Patroni of $from does not answer, so its PostgreSQL was fenced: start Patroni, and run rejoin.sh $from $to"
    fi
    refuse "Patroni of $from does not answer; nothing was changed"
}

is_continued() {
    look "$from" && read_history "$from" && read_history "$to" && is_primary "$from" && continues "$to" "$from" "$(leader "$from")"
}

if ! is_standby "$from" && [ -z "${FAIRWAY_SUPERSEDED:-}" ] && ! is_continued && ! { has_shell "$from" && at_all "$from" 15 is_disabled; }; then
    fail "$from is a primary cluster, and $to does not continue its history: fence it first"
fi
if ! is_standby "$from" || has_writable_member "$from" || paused "$from"; then
    hook fence --no-cut-off || exit 1
    look "$from" || fail "$said"
fi

# The configuration keeps the cluster a standby from here on.
! has_shell "$from" || at_all "$from" 15 enable || (($? == SILENT)) || fail "$said"

has_settled() { look "$from" && is_recovering "$from"; }
source=("${stream_host[$to]}" "$stream_port")

# All members stop before any starts again, so that none follows a member with the old data.
replace_data() { at_all "$from" 86400 fetch_copy "${source[@]}" && at_all "$from" 30 disable && at_all "$from" 30 swap_copy; }

if [[ $new_copy ]]; then
    replace_data || fail "$said"
    echo "$said"
    { await 10 look "$from" && { points_at "$from" "$to" || point_at "$from" "$to"; }; } || fail "cannot change the configuration of $from: $said"
elif ! points_at "$from" "$to" && ! streams "$from" "$to"; then
    await "$(at_most 45 30)" has_settled || true
    if ! can_follow "$from" "$to"; then
        has_shell "$from" ||
            fail "$from may have writes that $to lacks, and stays fenced: set host[$from] in $configuration, so that the hook can save its WAL"
        { read_history "$from" && read_history "$to"; } || fail "$said"
        at_all "$from" 3600 save_wal "${source[@]}" "$(! is_fenced "$from" || echo 1)" || fail "$said; $from stays fenced"
        saved=$said timeline=$(of_leader "$from" timeline)
        echo "$saved"
        if [[ $saved == *'needs a copy'* ]] || ! is "$from" use_pg_rewind || has_own_timeline "$from" "$to" "${timeline:-1}"; then
            replace_data || fail "$said; $from stays fenced"
        else
            at_all "$from" 60 make_writable || fail "$said; $from stays fenced"
        fi
        [ -z "$said" ] || echo "$said"
    else
        echo FAIRWAY_LOST_COMMITS=0
    fi
    { look "$from" && point_at "$from" "$to"; } || fail "cannot change the configuration of $from: $said"
fi

all_stream() {
    local name
    streams "$from" "$to" || return
    for name in $(members "$from"); do
        ! member_has "$from" "$name" responds || [[ $(of_member "$from" "$name" timeline) == "$(of_leader "$to" timeline)" ]] || return 1
    done
}

# The other members may still be connected to their leader, so one member that lacks WAL is enough.
wal_is_gone() {
    has_shell "$from" && has_shell "$to" && ! streams "$from" "$to" && at_all "$to" 10 oldest_segment && [[ $said =~ ^[0-9A-F]{16}$ ]] &&
        at_all "$from" 15 report_missing_wal "$said" && [[ $said == *'lacks WAL'* ]]
}

next_check=$((SECONDS + 4))
streams_or_cannot() {
    all_stream && return
    ((SECONDS >= next_check)) || return 1
    ! wal_is_gone || fail "$from needs WAL that $to has removed. For a new copy, run as $(id -un): $hooks_directory/rejoin.sh --new-copy $from $to"
    next_check=$((SECONDS + 4))
    return 1
}
await "$(at_most 86400 5)" streams_or_cannot || fail "not every member of $from streams from $to: see patronictl list and Patroni's log"

! is_relaxed "$from" || restore "$from" || fail "cannot restore synchronous replication in $from: $said"
if is_relaxed "$to"; then
    restore "$to" || fail "cannot restore synchronous replication in $to: $said"
    if ! await "$(at_most 25 3)" is_confirmed "$to"; then
        relax "$to" || true
        fail "$from streams, but synchronous replication stays off in $to: its settings name no standby that is connected"
    fi
fi
slots=$(setting "$from" slots)
[ -z "$slots" ] || echo "FAIRWAY_WARNING=The standby cluster of $from has permanent slots, which retain WAL while nothing uses them: $slots."
echo "the cluster of $from streams from $to"
