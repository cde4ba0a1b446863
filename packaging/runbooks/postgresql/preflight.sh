#!/bin/bash
# Hook `preflight`: checks the logins, paths, grants and settings that the other hooks need on both sites. Changes nothing.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/common.sh"
[[ $from ]] || fail "FAIRWAY_FROM must name the datacenter of the primary."
[[ $keep_wal_mb =~ ^[0-9]+$ ]] || fail "keep_wal_mb in $configuration must be a number."

problems=''
limit=$((deadline / 2)) at "$from" preflight preflight "$to" "${conninfo[$to]}" || problems=$problem
at "$to" preflight preflight "$from" "${conninfo[$from]}" || problems+=${problems:+ }$problem
report_cut_off
[[ ! $problems ]] || fail "$problems"
