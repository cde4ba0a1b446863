#!/bin/bash
# Hook `preflight`: checks the logins, paths and settings that a switch needs. It changes nothing.
set -euo pipefail
# shellcheck source=common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"
[ -n "$from" ] || fail "no site to come from"

for site in "$from" "$to"; do
    look "$site" || fail "Patroni of $site does not answer: $said"
    ! paused "$site" || fail "the cluster of $site is paused: run patronictl resume"
    leader_has "$site" responds || fail "the cluster of $site has no leader that answers: see patronictl list and api[$site]"
    # Only changes need a login. Patroni checks it first, and a null for an absent key changes nothing.
    ask "${door[$site]}/config" --request PATCH --header 'Content-Type: application/json' --data '{"fairway_preflight": null}' ||
        fail "the configuration of $site cannot be changed: $said"
    if has_shell "$site"; then
        other=$([ "$site" = "$from" ] && echo "$to" || echo "$from")
        at_all "$site" 20 preflight "${stream_host[$other]}" "$stream_port" || fail "$said"
        echo "$said" | grep '^FAIRWAY_WARNING=' || true
    else
        echo "FAIRWAY_WARNING=$configuration has no host[$site]: after a failover with lost writes, $site has to be rejoined by hand"
    fi
done
[ "$(of_leader "$from" database_system_identifier)" = "$(of_leader "$to" database_system_identifier)" ] || fail "$from and $to are different database systems"
{ is_standby "$to" && ! is_fenced "$to" && is_recovering "$to"; } || fail "$to is not a running standby cluster: run rejoin.sh $to $from"
! is_standby "$from" || is_fenced "$from" || fail "$from is a standby cluster, not the primary: check api[$from]"

if has_shell "$from"; then
    at_all "$from" 20 check_primary "$no_loss" "$configuration" "${discard_unlogged[@]}" || fail "$said"
    [ -z "$said" ] || echo "$said"
fi

# Patroni starts a standby with the primary's values if those are higher, so only a restart may be missing.
read -r -a limits < <(setting "$to" limits)
i=0
for limit in $(setting "$from" limits); do
    [[ ! ${limit#*=}${limits[i]#*=} =~ ^[0-9]+$ || ${limits[i]#*=} -ge ${limit#*=} ]] ||
        echo "FAIRWAY_WARNING=$to has ${limits[i]}, and $from has $limit. Raise it in $to, whose replay may pause otherwise."
    i=$((i + 1))
done
for slot in $(setting "$from" slots); do
    [[ $slot == "$(setting "$to" slot)" || " $(setting "$to" slots) " == *" $slot "* ]] ||
        echo "FAIRWAY_WARNING=A switch does not move the permanent slot $slot of $from, because the configuration of $to lacks it."
done
report_cut_off
echo "$from and $to are ready for a switch"
