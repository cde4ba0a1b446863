#!/bin/bash
# Hook `rejoin`, or by hand `rejoin.sh FROM TO`: stops the application in FROM, and makes its image a copy of the primary TO. A diverged
# image is copied before it is resynchronized. Exit status 113: a site is down, and nothing was changed. Safe to run again.
set -euo pipefail
if (($# == 2)); then export FAIRWAY_FROM=$1 FAIRWAY_TO=$2; fi
. "$(dirname "$0")/common.sh"
require_both_sites

at "$from" step_down "${FAIRWAY_SUPERSEDED:-}" || fail "$problem"
at "$to" take_snapshot || fail "$problem"
at "$from" follow "${fact[snapshot]}" || fail "$problem${fact[saved]:+ The diverged image is saved as ${fact[saved]}.}"
if [[ ${fact[saved]:-} ]]; then
    echo "FAIRWAY_WARNING=The image in $from had diverged. It is saved there as ${fact[saved]}."
    echo "FAIRWAY_LOST_COMMITS=unknown ${fact[saved]}"
fi
