#!/bin/bash
# Hook `preflight`: checks the logins, paths, grants and settings that the other hooks need on both sites, and the data path.
# Changes nothing.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/common.sh"
[[ $from ]] || fail "FAIRWAY_FROM must name the datacenter of the primary."
[[ $keep_wal_mb =~ ^[0-9]+$ ]] || fail "keep_wal_mb in $configuration must be a number."

# Prints a parameter of a site's conninfo, unless it is a list or a socket.
parameter() { # SITE NAME
    local pattern=".*[[:space:]]$2 *= *'?([-_.:[:alnum:]]+)['[:space:]]"
    [[ ! " ${conninfo[$1]:-} " =~ $pattern ]] || echo "${BASH_REMATCH[1]}"
}

address=$(parameter "$to" host)
[[ ! $address ]] || report_target "$address" "$(parameter "$to" port)"
further=()
for site in "${others[@]}"; do further+=("$site" "$(parameter "$site" host)"); done

problems=''
limit=$((deadline / 2)) at "$from" preflight check_primary "$to" "${conninfo[$to]}" "${further[*]}" \
    "$no_loss" "$configuration" "${discard_unlogged[@]}" || problems=$problem
server=${fact[server]:-} peer=${fact[peer]:-} slots=${fact[slots]:-} enabled=${fact[enabled]:-}
at "$to" preflight check_target "$from" "${conninfo[$from]}" "${fact[limits]:-}" "${fact[standby_names]:-}" "$no_loss" ||
    problems+=${problems:+ }$problem
report_cut_off
[[ ! $problems ]] || fail "$problems"
[[ ${fact[peer]} == "$server" ]] || fail "conninfo[$from] and host[$from] lead to different servers. Check $configuration."
[[ ${fact[server]} == "$peer" ]] || fail "conninfo[$to] and host[$to] lead to different servers. Check $configuration."

lacking=''
for setting in $enabled; do [[ " ${fact[enabled]:-} " == *" $setting "* ]] || lacking+=${lacking:+, }$setting; done
[[ ! $lacking ]] || echo "FAIRWAY_WARNING=These are set in $from but not in $to, so a switch turns them off: $lacking. Set them in $to."

left_behind=''
for slot in $slots; do [[ " ${fact[slot]} ${fact[synchronized]:-} " == *" $slot "* ]] || left_behind+=${left_behind:+, }$slot; done
[[ ! $left_behind ]] ||
    echo "FAIRWAY_WARNING=A switch does not move these replication slots of $from: $left_behind. Their consumers need new slots in $to."
