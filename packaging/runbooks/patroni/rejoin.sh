#!/bin/bash
# Hook `rejoin`, or by hand as rejoin.sh FROM TO: makes the old cluster a standby cluster of the new primary.
#
# A member with commits that the new primary lacks first gets a copy beside its data directory, which needs a shell on the machines.
# Then Patroni rewinds the members. Where pg_rewind cannot work, they get a fresh copy and the old directories are kept.
# rejoin.sh --new-copy FROM TO gives them a fresh copy in any case.
# rejoin.sh --discard FROM TO keeps no old data, so the rows that only FROM has are lost for good.
# Exit status 113: run it again, because a site is unreachable, FROM cannot connect to TO yet, or the copy is not finished.
new_copy='' fairway_discards=''
while [[ ${1:-} == --new-copy || ${1:-} == --discard ]]; do
    if [ "$1" = --new-copy ]; then new_copy=1; else fairway_discards=1; fi
    shift
done
if [ $# -eq 2 ]; then export FAIRWAY_FROM=$1 FAIRWAY_TO=$2; fi
unset FAIRWAY_NO_LOSS
set -euo pipefail
# shellcheck source=common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"
[ -n "$from" ] || fail "usage: rejoin.sh [--new-copy] [--discard] FROM TO"
fairway_discard_command=$(discard_command FAIRWAY_PATRONI "$from" ${new_copy:+--new-copy})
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

is_unanswered() { [[ $verdict == absent || $verdict == hung ]]; }
has_lost_site() { is_unanswered || { ! { look "$from" && look "$to"; } && is_unanswered; }; }
[[ $new_copy ]] || fairway_refuses_if=has_lost_site

is_continued() {
    look "$from" && read_history "$from" && read_history "$to" && is_primary "$from" && continues "$to" "$from" "$(leader "$from")"
}

if ! is_standby "$from" && [ -z "${FAIRWAY_SUPERSEDED:-}" ] && ! is_continued && ! { has_shell "$from" && at_all "$from" 15 is_disabled; }; then
    fail "$from is a primary cluster, and $to does not continue its history: fence it first"
fi
if ! is_standby "$from" || has_writable_member "$from" || paused "$from"; then
    hook fence --no-cut-off || exit_failed
    look "$from" || fail "$said"
fi

# The configuration keeps the cluster a standby from here on.
! has_shell "$from" || at_all "$from" 15 enable || (($? == SILENT)) || fail "$said"

has_settled() { look "$from" && is_recovering "$from"; }
source=("${stream_host[$to]}" "$stream_port")

give_up() { # STATUS of at_all, MESSAGE
    (($1 != 113)) || refuse "$2"
    [[ $1 != "$SILENT" || ! $fairway_refuses_if ]] || refuse "$2"
    fail "$2"
}

if has_shell "$from" && ! streams "$from" "$to"; then
    at_all "$from" 15 reach "${source[@]}" || (($? != 113)) || refuse "$said"
fi

# All members stop before any starts again, so that none follows a member with the old data.
replace_data() { # [HAS_DIVERGED]
    at_all "$from" 86400 fetch_copy "${source[@]}" "$fairway_discards" || return
    fairway_refuses_if=''
    at_all "$from" 30 disable && at_all "$from" 3600 swap_copy "$fairway_discards" "${1:-}"
}

# Whatever becomes of the copies, the members start again. The reserve is for that.
copy_data() {
    local status=0 output
    echo "FAIRWAY_PROGRESS=copying the data directories of $from"
    at_all "$from" "$(at_most 86400 10)" save_data "$fairway_discards" || status=$?
    output=$said
    at_all "$from" 15 enable || return
    said=$output
    ((status == 0)) || return "$status"
    await "$(at_most 45 30)" has_settled || true
}

stay_fenced() { # STATUS of at_all
    local cause=$said
    ! at_all "$from" 10 report_saved '' || echo "$said"
    give_up "$1" "$from stays fenced. $cause"
}

if [[ $new_copy ]]; then
    replace_data || give_up $? "$said"
    echo "$said"
    { await 10 look "$from" && { points_at "$from" "$to" || point_at "$from" "$to"; }; } || fail "cannot change the configuration of $from: $said"
elif ! points_at "$from" "$to" && ! streams "$from" "$to"; then
    await "$(at_most 45 30)" has_settled || true
    if ! can_follow "$from" "$to"; then
        has_shell "$from" ||
            fail "$from may have writes that $to lacks, and stays fenced: set host[$from] in $configuration, so that the hook can save them"
        { read_history "$from" && read_history "$to"; } || fail "$said"
        at_all "$from" 3600 save_wal "${source[@]}" "$(! is_fenced "$from" || echo 1)" || give_up $? "$from stays fenced. $said"
        saved=$said timeline=$(of_leader "$from" timeline)
        echo "$saved"
        if [[ $saved == *'needs a copy'* ]] || ! is "$from" use_pg_rewind || has_own_timeline "$from" "$to" "${timeline:-1}"; then
            replace_data 1 || stay_fenced $?
        else
            [[ $saved != *'may have lost writes'* ]] || copy_data || stay_fenced $?
            at_all "$from" 60 make_writable || stay_fenced $?
        fi
        [ -z "$said" ] || echo "$said"
        at_all "$from" 10 report_saved 1 || fail "$from stays fenced. $said"
        echo "$said"
        [[ ! $said =~ FAIRWAY_LOST_COMMITS=[^0] ]] || fairway_refuses_if=''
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
    [[ ! $fairway_refuses_if ]] || ! is_unanswered || refuse "$said"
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
