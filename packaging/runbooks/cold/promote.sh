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

# Even without the final state the target is queried: an earlier run may have promoted it.
at "$to" promote "$no_loss" "$final" "$obstacle" && exit 0
[[ $outcome != refused ]] || refuse "$problem"
fail "$problem"
