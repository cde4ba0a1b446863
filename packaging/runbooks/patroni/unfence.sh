#!/bin/bash
# Hook `unfence`: rolls back a switch that promoted nothing. The old cluster becomes the primary again.
set -euo pipefail
# shellcheck source=common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"
[ -n "$from" ] || fail "no site to unfence"

# A cluster without a standby_cluster section is about to be promoted, whatever its members report now.
slot=''
if await 10 look "$to"; then
    { is_standby "$to" && ! has_writable_member "$to"; } || fail "$to is not a standby cluster, so $from stays fenced: finish the switch with promote.sh and rejoin.sh"
    slot=$(setting "$to" fairway_slot)
elif [[ ${FAIRWAY_POWERED_OFF:-} != "$to" ]]; then
    fail "Patroni of $to does not answer ($said); $from stays fenced, because $to may be a primary"
fi
for site in "${others[@]}"; do
    if patience=2 look "$site" && { ! is_standby "$site" || has_writable_member "$site"; }; then fail "$site is a primary, so $from stays fenced"; fi
done

service=${FAIRWAY_SERVICE:-SERVICE}
way_out="If it is lost, promote $to instead, which loses the writes that have not arrived there:"
way_out+=" fairwayctl switch $service --abort --force, and then fairwayctl failover $service --to $to (or approve the failover, if one awaits approval)."
await 10 look "$from" || fail "Patroni of $from does not answer ($said): start it, and run the step again. $way_out"
! is_standby "$from" || is_fenced "$from" || fail "$from is a standby cluster, not a fenced primary: use promote.sh"
[ -z "$slot" ] || configure "$to" "\"standby_cluster\": {\"primary_slot_name\": \"$slot\"}, \"fairway_slot\": null" || fail "$said"
! has_shell "$from" || at_all "$from" 15 enable || (($? == SILENT)) || fail "$said"

# The lock may have passed to a member that lacks the last writes.
leader_has_everything() {
    local last
    look "$from" || return
    last=$(setting "$from" fairway_primary)
    [[ -z $last || $last == "$(leader "$from")" ]] && return 0
    last=$(of_member "$from" "$last" replayed_location)
    [[ -n $last && $(of_leader "$from" replayed_location) -ge $last ]]
}

if is_fenced "$from"; then
    await "$(at_most 45 20)" leader_has_everything ||
        fail "the leader of $from may lack writes of $(setting "$from" fairway_primary): start that member, and switch over to it with patronictl. $way_out"
    configure "$from" '"standby_cluster": null, "fairway_primary": null, "fairway_address": null' || fail "cannot change the configuration of $from: $said"
fi
accepts_writes() { look "$from" && is_primary "$from" && { ! needs_confirmation "$from" || is_confirmed "$from"; } && commits "$from"; }
await "$(at_most 600 5)" accepts_writes || fail "$from does not accept writes yet: see patronictl list, and check its synchronous standbys"
echo "the cluster of $from is the primary again"
