# shellcheck shell=bash disable=SC2154
# What all hooks share on a database machine. run_on_machine sends it there, with $site, $seconds, $token and check_token.
set -euo pipefail

# The name server may be gone, and a step must not stop halfway for that reason.
say() { echo "$*" 2>/dev/null || true; }
report() { say "@$1 ${2//$'\n'/ }"; } # NAME VALUE

stop_with() { report outcome "$1"; report error "$2"; exit 1; } # OUTCOME MESSAGE
fail() { stop_with failed "$*"; }
refuse() { stop_with refused "$*"; }
# In a failover, the machine is then cut off.
hung() { stop_with hung "$*"; }

# For preflight: warns about data that have a volume of their own.
inspect_volume() { # DIRECTORY
    local used mount keys=${HOME:-}/.ssh/authorized_keys risks=''
    read -r used mount < <(df --output=pcent,target "$1" 2>/dev/null | tail -n 1) || return 0
    [[ $mount != / ]] || return 0
    [[ ! -s $keys || $(stat -L -c %d "$keys") != "$(stat -L -c %d "$1")" ]] ||
        risks=" It also has $keys, so its loss would lock the fence out. Move that key."
    [[ ! $used =~ ^(9[0-9]|100)%$ ]] || risks+=" It is $used full."
    [[ ! $risks ]] || say "FAIRWAY_WARNING=$site: the data are on the volume $mount.$risks"
}
