#!/bin/bash
# Hook `preflight`: checks the logins, paths, grants and settings that a switch needs. It changes nothing.
set -euo pipefail
# shellcheck source=common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"
[ -n "$from" ] || fail "no site to come from"
[ -n "$replication_user" ] || fail "$configuration has no replication_user"

must "$from" 25 preflight "${address[$to]}" "${port[$to]:-3306}"
[ -z "$said" ] || echo "$said"
must "$to" 25 preflight "${address[$from]}" "${port[$from]:-3306}"
{ look "$to" && look "$from"; } || fail "$said"
! is "$to" id "${fact[$from.id]}" || fail "$from and $to have the same server identifier: change one"
[[ ${fact[$from.semi]} != ON || -n ${fact[$to.semi]} ]] || fail "$to cannot be a semi-synchronous primary: load the plugin there"
report_cut_off
echo "$from and $to are ready for a switch"
