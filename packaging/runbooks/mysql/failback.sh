#!/bin/bash
# Hook `failback`: a switchover that loses no write: fence, promote, rejoin.
#
# If the target cannot be shown to have everything, the old primary is unfenced and the exit status is 113.
export FAIRWAY_NO_LOSS=1
unset FAIRWAY_SUPERSEDED
set -euo pipefail
# shellcheck source=common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"
[ -n "$from" ] || fail "no site to come from"

roll_back() { # CAUSE
    hook unfence || refuse "$1; $from could not be unfenced: run unfence.sh"
    refuse "$1; $from is still the primary"
}

look "$to" || fail "$said"
if is_replica "$to" && ! is "$to" role promoting; then
    look "$from" || refuse "$said"
    if ! is "$from" role fenced; then
        is "$to" threads 'Yes Yes' || refuse "$to does not replicate: repair that, or run rejoin.sh $to $from"
        output=$(hook preflight 2>&1) || refuse "$output"
    fi
    output=$(hook fence 2>&1) || roll_back "$output"
    echo "$output"
fi
output=$(hook promote 2>&1) || { (($? == 113)) || fail "$output"; roll_back "$output"; }
echo "$output" | grep -v '^FAIRWAY_WARNING='
rejoin_after_promotion "$output"
