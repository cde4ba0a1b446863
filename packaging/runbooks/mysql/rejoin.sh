#!/bin/bash
# Hook `rejoin`, or by hand as rejoin.sh FROM TO: makes the server of the old site a replica of the new primary.
#
# Transactions cannot be undone. A server that has some which the primary lacks is rebuilt from a backup of the primary if the settings
# allow that. Otherwise it stays fenced, and the hook fails.
if [ $# -eq 2 ]; then export FAIRWAY_FROM=$1 FAIRWAY_TO=$2; fi
set -euo pipefail
# shellcheck source=common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"
[ -n "$from" ] || fail "usage: rejoin.sh FROM TO"

unlock() { must "$from" 20 unlock_accounts; [ -z "$said" ] || echo "$said"; }

start_at_position() {
    must "$from" 3600 start_server
    must "$from" 20 adopt_position "${fact[$to.replicated]}" "${fact[$to.history]}"
    [ -z "$said" ] || echo "$said"
    look "$from" || fail "$said"
}

# The backup passes through this machine, because the database machines cannot log in to each other.
copy_backup() {
    local limit incoming
    limit="timeout $(at_most 86400 60)"
    printf -v incoming %q "${spare[$from]}/incoming"
    "${remote[@]}" "${host[$to]}" "$limit ${backup[$to]} --backup --stream=mbstream" </dev/null |
        "${remote[@]}" "${host[$from]}" "$limit mbstream --extract --directory=$incoming"
}

# MariaDB numbers the transactions of a domain consecutively, so those after the last common one are lost. MySQL's are not counted.
count_errant() {
    [[ ${fact[$from.history]} != *:* ]] || { echo unknown; return; }
    awk -v old="${fact[$from.history]}" -v new="${fact[$to.history]}" '
        function read(list, last,   n, gtids, part) {
            for (n = split(list, gtids, ","); n; n--)
                if (split(gtids[n], part, "-") == 3 && part[3] + 0 > last[part[1] "-" part[2]]) last[part[1] "-" part[2]] = part[3] + 0
        }
        BEGIN {
            read(old, ours); read(new, theirs)
            for (writer in ours) {
                domain = writer; sub(/-.*/, "", domain)
                both = ours[writer] < theirs[writer] + 0 ? ours[writer] : theirs[writer] + 0
                if (ours[writer] > end[domain]) end[domain] = ours[writer]
                if (both > common[domain]) common[domain] = both
            }
            for (domain in end) count += end[domain] - common[domain]
            print count ? count : "unknown"
        }'
}

rebuild() { # PROBLEM
    local log
    at "$from" 60 prepare_rebuild || fail "$1. It cannot be rebuilt: $said"
    echo "FAIRWAY_PROGRESS=$from: copying a backup of $to"
    if ! log=$(copy_backup 2>&1 | tail -n 2); then
        at "$from" 60 prepare_rebuild || true # frees the space
        fail "$1. The backup could not be copied: ${log//$'\n'/ }"
    fi
    at "$from" "$(at_most 3600 30)" replace_data || fail "$1. It could not be rebuilt: $said"
    echo "FAIRWAY_WARNING=$from had transactions that $to lacks, and was rebuilt. They are in the binary log of $said."
    echo "FAIRWAY_LOST_COMMITS=$lost $said"
    start_at_position
}

# Fairway retries a refusal. After a failure the old primary would stay writable.
look "$to" || {
    [[ $? == "$HUNG" || $outcome != failed ]] || fail "$said"
    refuse "$said; nothing was changed"
}
is "$to" running yes || refuse "the server of $to does not run; nothing was changed"
{ writable "$to" && ! is_replica "$to"; } || fail "the server of $to is not a primary: check the order of the arguments"

deadline=$((SECONDS + $(at_most 60 30)))
until at "$from" 12 ping; do
    status=$?
    # A machine that is booting refuses connections.
    [[ $status == "$SILENT" || $status == "$HUNG" || $outcome == closed ]] || fail "$said"
    ((SECONDS < deadline)) || refuse "$said; nothing was changed"
    sleep 2
done

has_lost_site() {
    [[ $outcome == unreachable || $outcome == closed ]] || { ! { at "$from" 8 ping && at "$to" 8 ping; } && [[ $outcome != failed ]]; }
}
fairway_refuses_if=has_lost_site

status=0
look "$from" || status=$?
((status == 0 || status == HUNG)) || fail "$said"
if ((status != 0)) || writable "$from"; then
    if [ -z "${FAIRWAY_SUPERSEDED:-}" ]; then
        ((status == 0)) || fail "$said: fence it first"
        { has_all_of "$to" "$from" && lacks_some_of "$from" "$to"; } ||
            fail "the server of $from is a writable primary, and $to does not continue its history: fence it first"
    fi
fi
if is "$from" threads 'Yes Yes' && is "$from" read_only 1 && ! is "$from" role fenced &&
    is "$from" source "${address[$to]}:${port[$to]:-3306}" && ! is "$to" semi_wanted ON && await_stream "$from" "$to" 20; then
    unlock
    echo "the server of $from replicates from $to already"
    exit 0
fi

must "$from" 45 fence ''
start_at_position
# A machine may boot before its link. Fairway ignores the lost commits of a refusal, so this precedes their count.
if ! at "$from" 30 reach_source "${address[$to]}" "${port[$to]:-3306}" "${fact[$to.channel]}"; then
    [[ $outcome == refused ]] || fail "$said"
    refuse "$said, and stays fenced until it can"
fi
if is_replica "$from"; then
    must "$from" 20 keep_channel
    # The relay log may be the only copy of some transactions.
    at "$from" 75 drain 60 || echo "$said"
    look "$from" || fail "$said"
fi
if has_all_of "$to" "$from"; then
    echo FAIRWAY_LOST_COMMITS=0
else
    (($? == 3)) || fail "$said"
    fairway_refuses_if=''
    lost=$(count_errant)
    echo "FAIRWAY_LOST_COMMITS=$lost"
    errant="$from has errant transactions that $to lacks ($said) and stays fenced"
    [[ ${spare[$from]:-} && ${backup[$to]:-} ]] || fail "$errant: keep its data directory, which has the only copy of them, and restore it from a backup of $to"
    rebuild "$errant"
    has_all_of "$to" "$from" || fail "$from was rebuilt, but has transactions that $to lacks: $said"
fi

semi=''
if is "$to" semi ON || is "$to" semi_wanted ON; then semi=ON; fi
if ! is_replica "$from" && { is "$from" semi ON || is "$from" semi_wanted ON; }; then semi=ON; fi
for site in "$to" "$from"; do [ -z "$semi" ] || must "$site" 20 want_semi; done
must "$from" 30 become_replica
follow "$from" "$to" "$semi" "${fact[$to.channel]}" || fail "$said"
if ! await_stream "$from" "$to" "$(at_most 120 15)"; then
    # 1236: the source cannot send its binary log from this position.
    [[ $said == *'error 1236'* ]] || fail "$from does not replicate from $to: $said"
    without_passwords "$said"
    copy="restore it from a backup of $to (mariadb-backup --backup --target-dir=DIRECTORY)"
    [[ ${fact[$to.history]} != *:* ]] || copy="restore it from a dump of $to (mysqldump --all-databases --single-transaction --routines --events)"
    fail "$from needs a binary log that $to cannot send. For a new copy, $copy, and run rejoin again."
fi
unlock
if [ -n "$semi" ]; then
    at "$to" 30 restore_semi 10 || fail "semi-synchronous replication stays off in $to: ${said:-too few replicas acknowledge commits}"
    must "$to" 20 semi_restored
fi
echo "the server of $from replicates from $to"
