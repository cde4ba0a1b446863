#!/bin/bash
# Hook `rejoin`, or by hand `rejoin.sh FROM TO`: stops the application and the database in FROM, and takes a first backup of the primary
# TO there. The data directory stays. Exit status 113: a site is down, and nothing was changed. Safe to run again.
set -euo pipefail
if (($# == 2)); then export FAIRWAY_FROM=$1 FAIRWAY_TO=$2; fi
. "$(dirname "$0")/common.sh"
require_both_sites

at "$from" rejoin "${FAIRWAY_SUPERSEDED:-}" || fail "$problem"
