#!/bin/bash
# Hook `fence`: after it, the server of the old site accepts no write, also after a restart.
#
# A server that responds becomes read-only and keeps running, so that its replicas can fetch the rest of its binary log.
# One that hangs is killed. The site is cut off only if its machine is unreachable, the server cannot be killed, or the
# fence cannot be stored.
# shellcheck disable=SC2317 # run_fence calls the functions
set -euo pipefail
# shellcheck source=common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

fence() { at "$from" 12 ping && at "$from" "$(at_most 40 12)" fence "$no_loss"; }

# The fence holds whether or not this succeeds.
await_delivery() {
    local end=$((SECONDS + $(at_most "$SENDING_SECONDS" 6)))
    (($(left) > 6)) && look "$from" 3 && is "$from" running yes && ((SECONDS < end)) || return 0
    if at "$to" $((end - SECONDS + 2)) await_receipt "${fact[$from.history]}" "${fact[$from.position]}" "${fact[$from.id]}" $((end - SECONDS)); then
        note_delivery
    else
        echo "$to may not have received all transactions of $from: $said"
    fi
}

fence_site() {
    local result
    retry_while_closed fence || fail_as_call "$said"
    result=$said
    [[ $no_loss || $result != *' is read-only'* ]] || await_delivery
    fenced "$result"
}

run_fence
