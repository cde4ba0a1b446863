#!/bin/bash
# Hook `fence`: stops the application in the old primary's datacenter, and makes its data read-only. A machine that is unreachable,
# hangs or cannot store the fence is cut off, except in a switchover. Safe to run again.
# Exit status 113: a switchover is refused, because the mirror does not work. Nothing was stopped.
# shellcheck disable=SC2317 # run_fence calls the functions
set -euo pipefail
# shellcheck source=../rbd/common.sh
. "$(dirname "$0")/common.sh"

# In a failover, a third of the time is reserved for cut_off.
fence() {
    local limit=''
    [[ $no_loss ]] || limit=$(($(left) * 2 / 3))
    at "$from" fence "$no_loss"
}

fence_site() {
    [[ ! $no_loss ]] || "${before_switchover:-:}"
    retry_while_closed fence || fail_as_call "$problem"
    fenced "$from is fenced"
}

run_fence
