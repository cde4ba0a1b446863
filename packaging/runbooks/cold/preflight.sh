#!/bin/bash
# Hook `preflight`: checks the logins, programs and data that the other hooks need on both sites. Changes nothing.
set -euo pipefail
# shellcheck source=../rbd/common.sh
. "$(dirname "$0")/common.sh"
[[ $from ]] || fail "FAIRWAY_FROM must name the datacenter of the primary."

problems=''
limit=$(($(left) / 2)) at "$from" inspect primary || problems=$problem
system=${fact[system]:-}
at "$to" inspect standby || problems+=${problems:+ }$problem
report_cut_off
[[ ! $problems ]] || fail "$problems"
[[ ${fact[system]} == "$system" ]] || fail "The data in $to are not a copy of those in $from. Check $configuration."
