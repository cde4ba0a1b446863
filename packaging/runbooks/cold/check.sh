#!/bin/bash
# check.sh [--unless-port PORT] [SETTINGS]: the role of FAIRWAY_DATACENTER and the age of its copy, as JSON for a check of type exec.
# Changes nothing.
case ${1:-} in -h | --help) exec sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "$0" ;; esac

# With that option another check reports the role, and the primary's health does not depend on a login to its machine.
reports_role=1
if [[ ${1:-} == --unless-port ]]; then
    reports_role=''
    # shellcheck disable=SC2016 # the inner shell expands them
    if timeout 1 bash -c ': <>"/dev/tcp/$0/$1"' "${FAIRWAY_ADDRESS:-}" "${2:-}" 2>/dev/null; then
        echo '{"outcome": "pass", "detail": "the database runs here"}'
        exit 0
    fi
    set -- "${@:3}"
fi

quoted() { printf '"%s"' "$(printf %s "${1:0:300}" | tr -d '"\134' | tr '\000-\037' ' ')"; }

probe() {
    set -euo pipefail
    FAIRWAY_FROM='' FAIRWAY_TO=${FAIRWAY_DATACENTER:?must name the datacenter} settings_file=${1:-}
    # shellcheck source=../rbd/common.sh
    . "$(dirname "$0")/common.sh"
    if ! limit=15 at "$to" observe >/dev/null && [[ $outcome != failed || ! ${fact[changing]:-} ]]; then
        [[ $outcome == unreachable || $outcome == hung ]] || fail "$problem"
        echo "{\"outcome\": \"unreachable\", \"detail\": $(quoted "$problem")}"
        return
    fi
    # Between two roles a site looks broken. That is no fault, and it is no standby either. The hook reports its own failure.
    if [[ ${fact[changing]:-} && ${fact[role]:-} != primary ]]; then
        echo '{"outcome": "pass", "detail": "a hook is changing the role of this site"}'
        return
    fi
    # Clocks may differ by a minute. Beyond that, the age of the copy is unknown.
    if ((${fact[lag]:-0} < -60)); then
        fact[unhealthy]="the copy is dated ${fact[lag]#-} s in the future (${fact[detail]:-}). Check the clocks" fact[lag]=''
    fi
    local fields=''
    [[ ${fact[role]} == none || ! $reports_role ]] || fields+=", \"role\": \"${fact[role]}\""
    [[ ! ${fact[read_only]:-} || ! $reports_role ]] || fields+=", \"read_only\": ${fact[read_only]}"
    [[ ! ${fact[lag]:-} ]] || fields+=", \"lag\": $((fact[lag] > 0 ? fact[lag] : 0))"
    [[ ! ${fact[system]:-} ]] || fields+=", \"system\": $(quoted "${fact[system]}")"
    if [[ ${fact[unhealthy]:-} ]]; then
        echo "{\"outcome\": \"fail\", \"detail\": $(quoted "${fact[unhealthy]}")$fields}"
    else
        echo "{\"outcome\": \"pass\", \"detail\": $(quoted "${fact[detail]:-${fact[role]}}")$fields}"
    fi
}

# As the condition of an `if`, the probe would run without `set -e`.
report=$(probe "$@" 2>&1)
status=$?
if ((status == 0)); then
    echo "${report##*$'\n'}"
else
    echo "{\"outcome\": \"unknown\", \"detail\": $(quoted "$report")}" # a wrong setting, a rejected login or a failed program
fi
