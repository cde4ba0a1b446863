#!/bin/bash
# Hook `promote`: makes the copy in the target datacenter the primary, and starts the application there. With FAIRWAY_NO_LOSS it first
# proves that the copy has the final state of the fenced primary. Exit status 113: refused, and the target is still a standby.
# Safe to run again.
set -euo pipefail
# shellcheck source=../rbd/common.sh
. "$(dirname "$0")/common.sh"

final='' obstacle="No old primary is named."
if [[ $no_loss ]]; then patience=20; else patience=$final_state_in_failover; fi

read_final_state() {
    if limit=$patience at "$from" final_state; then final=${fact[final]}; else obstacle=$problem; fi
}

in_target() { # FUNCTION
    at "$to" "$1" "$no_loss" "$final" "$obstacle" && return
    [[ $outcome != refused ]] || refuse "$problem"
    fail "$problem"
}

# A machine that was cut off has no stored fence, and its clients have never left. One that is booting gets 30 s to accept the login.
fence_holds() {
    local end=$((SECONDS + 30))
    [[ $from && ! $no_loss ]] || return 0
    until limit=40 at "$from" confirm_fence; do
        [[ ! ${fact[writable]:-} && ($outcome != failed || ! ${fact[reached]:-}) ]] || return 1
        [[ $outcome == closed ]] && ((SECONDS < end)) || return 0
        sleep 2
    done
}

require_fence() {
    fence_holds || fail "The old primary may accept writes: ${problem%.}. Fence it or switch it off, and run promote again."
}

if [[ $from ]]; then
    read_final_state
    # An old primary that is back already can still pass its writes on.
    if [[ ${fences_after_boot:-} && ! $final && ! $no_loss && ($outcome == failed || $outcome == closed) ]]; then
        require_fence
        read_final_state
    fi
fi

# Even without the final state the target is queried: an earlier run may have promoted it.
in_target prepare_copy
if [[ ${fact[restored]:-} ]]; then
    if ! fence_holds; then
        reason=$problem
        at "$to" stop_database || true
        refuse "$reason"
    fi
elif [[ ! $final ]]; then
    require_fence
fi
in_target start_site
warning=${fact[warning]:-}
[[ $no_loss || ! ${failover_warning:-} ]] || warning+=${warning:+ }$failover_warning
[[ ! $warning ]] || echo "FAIRWAY_WARNING=$warning"
