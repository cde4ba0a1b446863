#!/bin/bash
# Tests each fence agent of a standby by switching its machine off and on again. This is a command for operators, and no hook.
# shellcheck disable=SC2034,SC2154
set -euo pipefail

usage() {
    echo "Usage: test-fence.sh [--yes] [--fence-timeout SECONDS] [--timeout SECONDS] SERVICE DATACENTER
Switches the standby in DATACENTER off and on again with each of its fence agents.
  --yes            Do not ask for confirmation.
  --fence-timeout  The time in which an agent must switch the machine off: the timeout of the fence hook (default 60).
  --timeout        The time in which the machine must start and catch up (default 600)."
}
reject_arguments() { usage >&2; exit 2; }

# The settings file may set any other name.
fairway_confirmed='' fairway_off_seconds=60 fairway_boot_seconds=600 fairway_words=()
while (($#)); do
    case $1 in
    -h | --help) usage; exit 0 ;;
    --yes) fairway_confirmed=1 ;;
    --fence-timeout | --timeout)
        [[ ${2:-} =~ ^[1-9][0-9]{0,4}s?$ ]] || reject_arguments
        if [[ $1 == --timeout ]]; then fairway_boot_seconds=${2%s}; else fairway_off_seconds=${2%s}; fi
        shift
        ;;
    -* | '') reject_arguments ;;
    *) fairway_words+=("$1") ;;
    esac
    shift
done
((${#fairway_words[@]} == 2)) || reject_arguments

# Each wait has a limit of its own.
export FAIRWAY_FROM='' FAIRWAY_TO=${fairway_words[1]} FAIRWAY_SECONDS_LEFT=1000000 FAIRWAY_TOKEN='' FAIRWAY_NO_LOSS=''
# shellcheck source=/dev/null
. "$(dirname "$0")/common.sh"
for part in daemon machines power product; do
    # shellcheck source=/dev/null
    . "$hooks_directory/fence_test_$part.sh"
done

check_agents() {
    local i
    mapfile -t tested_agents < <(agents_of "$to")
    ((${#tested_agents[@]})) || fail "$configuration has no fence_agent for $to. This command never runs cut_off."
    find_ambiguous_agents
    for i in "${!agent_twin[@]}"; do fail "$(describe_ambiguity "$i")."; done
    ask_agents 20 20 "${tested_agents[@]}"
    for i in "${tested_agents[@]}"; do
        [[ ${agent_reply[i]} == on ]] || fail "$(agent_title "$i") does not report the power as on (${agent_reply[i]}). Check ${agent_options[i]}."
    done
}

# On failure $finding is the reason.
passes_preflight() {
    local output
    output=$(FAIRWAY_FROM=$from FAIRWAY_SECONDS_LEFT=600 "$hooks_directory/preflight.sh" 2>&1 </dev/null) && return 0
    finding="preflight fails: ${output##*$'\n'}"
    return 1
}

# The settings must describe the same roles as the daemon sees.
check_settings() { passes_preflight || fail "$finding"; }

confirm() {
    local i reply
    echo "This test switches the standby of $service in $to off and on again, once with each fence agent. No failover starts meanwhile."
    echo "WARNING: A wrong agent cuts the power of the primary in $from, or of another machine. The test then switches it on again."
    echo "If it cannot, restore the power with the command for that agent:"
    for i in "${tested_agents[@]}"; do power_on_command "$i"; done
    [[ ! $fairway_confirmed ]] || return 0
    printf 'Type the name of the datacenter (%s) to continue: ' "$to"
    read -r reply || true
    [[ $reply == "$to" ]] || fail "Not confirmed. Nothing was switched off."
}

for program in fairwayctl jq; do command -v "$program" >/dev/null || fail "The program $program is missing on this name server: install it."; done
find_service "${fairway_words[0]}"
check_service
check_agents
check_settings
list_machines
check_standby
confirm

# The tests run in a process group of their own, so that the power is restored even if this process is killed, as runuser does 2 s after
# a signal. A second signal ends only the waiting.
set -m
test_agents </dev/null &
set +m
tester=$!
trap 'trap - INT TERM HUP; kill -TERM "$tester" 2>/dev/null || true' INT TERM HUP
result=0
wait "$tester" || result=$?
((result < 128)) || wait "$tester" || true
exit $((result != 0))
