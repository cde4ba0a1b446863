#!/bin/bash
# Hook `unfence`: rolls a switch back. Makes the fenced server the writable primary again, unless another site has been promoted.
# Safe to run again, and after a fence that did not finish.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/common.sh"
[[ $from ]] || fail "FAIRWAY_FROM must name the datacenter to unfence."

newest=0
for site in "$to" "${others[@]}"; do
    if limit=$((deadline / 3)) at "$site" fence confirm_standby; then
        ((fact[timeline] <= newest)) || newest=${fact[timeline]}
    elif [[ $outcome == unreachable && ${FAIRWAY_POWERED_OFF:-} == "$site" ]]; then
        echo "$site is declared powered off. Continuing without it."
    elif [[ $site == "$to" || $outcome == refused ]]; then
        fail "$problem $from is not unfenced, because that could make two primaries."
    else
        echo "$problem Continuing without it."
    fi
done
at "$from" fence unfence "$newest" || fail "$problem"
