# shellcheck shell=bash disable=SC2034,SC2154
# For test-fence.sh: switches the power off and on, and judges what happens.

# A probe that began before the power went may still succeed.
SETTLING_SECONDS=5

# $current_agent is set from its first order until all is as before. Until $order_pending_until, that order may still take effect.
current_agent='' order_pending_until=0 is_interrupted=''
# By the machine's name in fence_agent: the one that its agents have switched off.
unset machine_named
declare -A machine_named=()

# The terminal may be gone.
tell() { echo "$*" 2>/dev/null || true; }
print_command() { tell "   $(printf ' %q' "$@")"; }
quietly() { "$@" >/dev/null; }

power_on_command() { tell "$(printf '    { cat %q; echo; echo action=on; } | %q' "${agent_options[$1]}" "$(agent_path "$1")")"; } # NUMBER

stop_if_interrupted() { if [[ $is_interrupted ]] || ! kill -0 $$ 2>/dev/null; then fail "Interrupted."; fi; }
fail_agent() { fail "FAILED: $(agent_title "$current_agent") ${1%.}. Check ${agent_options[current_agent]}."; } # TEXT

# Only one machine of the standby may be missing: the same for all agents of one name, and another one for each name.
check_missing_machines() {
    local machine name=${agent_machine[current_agent]}
    for machine in "${missing[@]}"; do
        [[ ${site_of[$machine]} == "$to" ]] || fail_agent "controls the wrong machine: $machine in ${site_of[$machine]} has stopped responding"
        if [[ ! ${machine_named[$name]:-} ]] && ! is_among "$machine" "${machine_named[@]}"; then machine_named[$name]=$machine; fi
        [[ ${machine_named[$name]:-} == "$machine" ]] || fail_agent "controls the wrong machine: $machine in $to has stopped responding"
    done
}

watch_for_surprises() {
    stop_if_interrupted
    probe_machines
    ((${#unreachable[@]} == 0)) || order_pending_until=0
    check_missing_machines
    status_has_no primary_problem || fail_agent "was ordered to switch off the standby, and now $finding"
}

# Repeats the order, as the fence does.
switch_off() {
    local begin=$SECONDS end=$((SECONDS + fairway_off_seconds)) state=unconfirmed error='it did not finish in time'
    order_pending_until=$end
    until [[ $state == switched ]]; do
        ((SECONDS < end)) || fail_agent "has not switched the power off within $fairway_off_seconds s (${error%.}). Its account may lack the permission"
        [[ $state != unconfirmed ]] || start_job switch_power "$current_agent" off $((end - SECONDS))
        state=ordered
        sleep 1
        watch_for_surprises
        while has_event; do
            read_event
            state=$event_kind
            [[ $state != failed ]] || ((SECONDS >= end)) || error=$event_text
        done
    done
    order_pending_until=0
    stop_jobs
    tell "  The power is reported as off within $((SECONDS - begin)) s."
}

await_silence() {
    local end=$((SECONDS + SETTLING_SECONDS))
    while watch_for_surprises; ((${#unreachable[@]} == 0)); do
        ((SECONDS < end)) || fail_agent "reports the power as off, but the standby still responds, so it controls another machine"
        sleep 1
    done
    tell "  Only ${unreachable[0]} has stopped responding."
}

# Proves that the machine is the one which Fairway probes, and that a healthy status afterwards is a new one. It need not probe each of several.
await_failed_probe() {
    local end=$((SECONDS + fairway_boot_seconds))
    ((${machine_count[$to]:-1} == 1)) || return 0
    until [[ $(from_status standby_problem) ]]; do
        ((SECONDS < end)) || fail "FAILED: The standby of $service still passes its checks, so $configuration describes another machine."
        sleep 1
        watch_for_surprises
    done
}

switches_on() { # NUMBER
    local state=''
    start_job switch_power "$1" on "$fairway_off_seconds"
    # A signal ends the wait.
    while kill -0 "${job_pids[0]}" 2>/dev/null; do wait "${job_pids[0]}" || true; done
    while has_event; do
        read_event
        state=$event_kind
        [[ $state != failed ]] || tell "  $(agent_title "$1") cannot switch the power on: ${event_text%.}."
    done
    stop_jobs
    [[ $state == switched ]]
}

# The machine's other agents help one that may only switch off. They may control another machine, so their success proves nothing.
switch_on() {
    local i
    ! switches_on "$current_agent" || return 0
    for i in $(agents_of "$to" "${agent_machine[current_agent]}"); do [[ $i == "$current_agent" ]] || switches_on "$i" || true; done
    return 1
}

# Repeats the order while a machine is missing, because one that is still stopping ignores it. On failure $finding is what is still wrong.
restore_power() {
    local end=$((SECONDS + fairway_boot_seconds)) is_on=''
    stop_jobs
    tell "  Switching the power on, and waiting for the databases."
    while true; do
        if [[ ! $is_on ]] && switch_on; then is_on=1; fi
        probe_machines
        if ((${#missing[@]})); then
            finding="${missing[*]} does not respond" is_on=''
            ((${#unreachable[@]} == 0)) || order_pending_until=0
        elif [[ ! $is_on ]]; then
            finding="the power is not reported as on"
        elif ((SECONDS < order_pending_until)); then
            finding="the order to switch off may still take effect" is_on=''
        elif ! members_are_running; then
            finding="not every member in $to is running"
        elif status_has_no problem; then
            return 0
        fi
        ((SECONDS < end)) || return 1
        sleep 2
    done
}

# The overrides stay after a failure, so that no failover overtakes a primary that is booting.
recover() {
    local agent=$current_agent status=0
    restore_power || status=1
    current_agent=''
    if ((status != 0)); then
        tell "FAILED: After $fairway_boot_seconds s, $finding. Restore the power with:"
        power_on_command "$agent"
        ((${#own_holds[@]} == 0)) || tell "No failover starts until the overrides of the test expire. To end them, run:"
        for_each_release print_command
        own_holds=()
    elif ((order_pending_until > 0)); then
        tell "  All machines are running. If the device carries out the order later, restore the power with:"
        power_on_command "$agent"
    else
        tell "  The power is on, the primary is healthy, and the standby has caught up."
    fi
    return "$status"
}

# The checks may pass before all that a switch needs has started, such as rbd-mirror.
await_preflight() {
    local end=$((SECONDS + fairway_boot_seconds))
    until passes_preflight; do
        stop_if_interrupted
        ((SECONDS < end)) || fail "FAILED: $fairway_boot_seconds s after the standby has started, $finding"
        sleep 2
    done
}

finish() { # STATUS
    set +e
    [[ ! $current_agent ]] || recover
    for_each_release quietly && exit "$1"
    tell "If fairwayctl status shows overrides of the test, end them with:"
    for_each_release print_command
    exit 1
}

test_agents() {
    local number
    trap 'is_interrupted=1' INT TERM HUP PIPE
    trap 'finish $?' EXIT
    for number in "${tested_agents[@]}"; do
        # Much time may have passed at the confirmation.
        check_service
        check_standby
        hold_failover $((2 * (fairway_off_seconds + fairway_boot_seconds) + 60))
        tell "Testing $(agent_title "$number") (${agent_options[number]})."
        stop_if_interrupted
        current_agent=$number
        switch_off
        await_silence
        await_failed_probe
        recover || exit 1
    done
    await_preflight
    has_agents_for_all "$to" || tell "Warning: $lack."
    tell "Every fence agent of $to works."
}
