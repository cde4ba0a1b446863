#!/bin/bash
# check.sh [SETTINGS]: the role of FAIRWAY_DATACENTER and the age of its copy, as JSON for a check of type exec. Changes nothing.
readonly NO_RESPONSE=69

quoted() { printf '"%s"' "$(printf %s "${1:0:300}" | tr -d '"\134' | tr '\000-\037' ' ')"; }

probe() {
    set -euo pipefail
    FAIRWAY_FROM='' FAIRWAY_TO=${FAIRWAY_DATACENTER:?must name the datacenter} settings_file=${1:-}
    # shellcheck source=../rbd/common.sh
    . "$(dirname "$0")/common.sh"
    if ! limit=15 at "$to" describe >/dev/null; then
        [[ $outcome == unreachable || $outcome == hung ]] || fail "$problem"
        echo "$problem"
        exit "$NO_RESPONSE"
    fi
    local fields=''
    [[ ${fact[role]} == none ]] || fields+=", \"role\": \"${fact[role]}\""
    [[ ! ${fact[lag]:-} ]] || fields+=", \"lag\": $((fact[lag] > 0 ? fact[lag] : 0))"
    [[ ! ${fact[system]:-} ]] || fields+=", \"system\": $(quoted "${fact[system]}")"
    if [[ ${fact[unhealthy]:-} ]]; then
        echo "{\"outcome\": \"fail\", \"detail\": $(quoted "${fact[unhealthy]}")$fields}"
    else
        echo "{\"outcome\": \"pass\", \"detail\": $(quoted "${fact[detail]:-${fact[role]}}")$fields}"
    fi
}

report=$(probe "$@" 2>&1)
case $? in
0) echo "${report##*$'\n'}" ;;
"$NO_RESPONSE")
    # Any exit status is a response to fairwayd, and a datacenter counts as lost only if nothing there responds. So the probe times out.
    [[ ! ${FAIRWAY_CHECK:-} ]] || sleep 60
    echo "$report"
    exit 1
    ;;
*) echo "{\"outcome\": \"unknown\", \"detail\": $(quoted "$report")}" ;; # a wrong setting or a rejected login
esac
