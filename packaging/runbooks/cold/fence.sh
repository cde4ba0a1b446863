#!/bin/bash
# Hook `fence`: stops the application in the old primary's datacenter, and makes its data read-only. A machine that is unreachable,
# hangs or cannot store the fence is cut off, except in a switchover. Safe to run again.
set -euo pipefail
# shellcheck source=../rbd/common.sh
. "$(dirname "$0")/common.sh"
[[ $from ]] || { echo "there is no old primary: nothing to fence"; exit 0; }
prepare_cut_off

# A third of the time is reserved for cut_off.
# shellcheck disable=SC2317 # retry_while_closed calls it
fence() { limit=$(($(left) * 2 / 3)) at "$from" fence "$no_loss"; }
retry_while_closed fence && exit 0

[[ $outcome == unreachable || $outcome == hung ]] || fail "$problem"
[[ ! $no_loss ]] || fail "$problem A switchover cuts nothing off: check the machine."
fence_by_cut_off "$problem"
