#!/bin/bash
# Hook `promote`: makes the copy in the target datacenter the primary, and starts the application there. With FAIRWAY_NO_LOSS it first
# proves that the copy has the final state of the fenced primary. Exit status 113: refused, and the target is still a standby.
# Safe to run again.
set -euo pipefail
# shellcheck source=../rbd/common.sh
. "$(dirname "$0")/common.sh"

final='' obstacle="No old primary is named."
if [[ $no_loss ]]; then patience=20; else patience=$final_state_in_failover; fi
if [[ $from ]] && ((patience)); then
    if limit=$patience at "$from" final_state; then final=${fact[final]}; else obstacle=$problem; fi
fi

in_target() { # FUNCTION
    at "$to" "$1" "$no_loss" "$final" "$obstacle" && return
    [[ $outcome != refused ]] || refuse "$problem"
    fail "$problem"
}

# A machine that was cut off may boot during a restore. It then has newer data than the backup, and its clients have never left.
refuse_if_returned() {
    local end=$((SECONDS + 30)) reason
    until limit=20 at "$from" confirm_fence; do
        if [[ $outcome == refused || ($outcome == failed && ${fact[reached]:-}) ]]; then
            reason=$problem
            at "$to" stop_database || true
            refuse "$reason"
        fi
        [[ $outcome == closed ]] && ((SECONDS < end)) || return 0
        sleep 2
    done
}

# Even without the final state the target is queried: an earlier run may have promoted it.
if [[ ${restores:-} ]]; then
    in_target restore_newest
    if [[ $from && ! $no_loss && ${fact[restored]:-} ]]; then refuse_if_returned; fi
fi
in_target promote
