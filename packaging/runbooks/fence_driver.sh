# shellcheck shell=bash disable=SC2004,SC2034,SC2154
# Runs the fence of every product. In a failover it repeats the product's attempts beside the fence agents of each machine, in their
# order, and cut_off.
#
# A product defines fence_site, which makes one attempt to fence the whole site. It runs in a subshell without `set -e`, and ends with
# `fenced`, `cannot_fence`, `fail` or `fail_as_call`, and in a switchover also with `refuse`.

# A call may hang on one lost request, or only be slow. So it continues, and after this time another order starts beside it. Most agents
# end earlier, after their power_timeout of 20 s.
REORDER_SECONDS=25
# The pause before an agent's next query or order grows by a second with each failure, up to this.
LONGEST_PAUSE_SECONDS=5

# The number of the current attempt of a failover, whether its latest one needs the power cut, whether an order or cut_off has begun,
# and whether an attempt has stopped a running primary.
attempt_number=0 needs_power_off='' is_powering_off='' has_stopped_primary=''

# ---- For fence_site

fenced() { echo "$*" >&2; exit 0; }

# For a failure that cutting the site off would fix: a machine is unreachable, hangs or cannot store the fence.
cannot_fence() { without_passwords "$*" >&2; exit "$HUNG"; }

# For the failure of the latest run_on_machine.
fail_as_call() { if [[ $outcome == unreachable || $outcome == hung ]]; then cannot_fence "$*"; else fail "$*"; fi; }

notify_driver() { ((attempt_number == 0)) || send_event "$1" "$attempt_number" "${2:-}"; } # KIND [TEXT]

# From now until the end of this attempt, no order and no cut_off begins.
note_login() { notify_driver login; }

# For a running primary that accepts writes, and that the attempt is about to stop. Later attempts see $found_primary, too.
found_primary=''
note_writable_primary() { found_primary=1; notify_driver writable; }

# Clients can no longer write. It counts only after note_writable_primary, in this attempt or an earlier one.
note_stop() { notify_driver stopped; }

# The target has received the final position of the stopped primary.
note_delivery() { notify_driver delivered; }

# The first login counts for the site. A product with several machines sets $machine_logins and calls note_login itself.
machine_logins=''
note_fact() { # NAME
    case $1 in
    reached) [[ $machine_logins ]] || note_login ;;
    writable) note_writable_primary ;;
    stopped) note_stop ;;
    esac
}

# ---- Jobs

# Sets $attempt_status, and $conclusion to the attempt's final message.
attempt_fence() {
    attempt_status=0
    { conclusion=$(exec 2>&1 >&3 3>&- && on_fact=note_fact fence_site) || attempt_status=$?; } 3>&1
}

# An event is one line, and short enough for an atomic write to the pipe.
report_attempt() {
    attempt_fence
    ((${#conclusion} <= 2000)) || conclusion=${conclusion: -2000}
    notify_driver attempt "$attempt_status ${conclusion//$'\n'/ }"
}

run_attempt() { run_guarded "$(($(left) + 2))" 1 report_attempt || notify_driver attempt "1 The fence of $from was interrupted."; }

# Its time, its grace period and its input are those of the hook.
run_cut_off() {
    local result=succeeded
    run_guarded "$(($(left) + 2))" 2 fairway_exec "$(cut_off_command)" "$from" <&"$hook_input" || result=failed
    send_event cut_off 0 "$result"
}

# ---- The failover. These functions work on the variables of drive_failover.

# A hook that is killed, or whose output is long, must not hide that the machine may be off. So this precedes the first order, and is
# repeated at the end. Only a fence that succeeds prints FAIRWAY_POWERED_OFF, on which scripts may rely to skip a machine.
report_power_off() { [[ ! $is_powering_off ]] || echo "FAIRWAY_POWER_OFF_ORDERED=$from"; }

begin_power_off() {
    [[ ! $is_powering_off ]] || return 0
    is_powering_off=1
    report_power_off
}

# Fairway undoes a fence that fails after this. For the same reasons, it is printed at once and repeated at the end.
report_stop() { [[ ! $has_stopped_primary ]] || echo "FAIRWAY_STOPPED_PRIMARY=$from"; }

record_stop() {
    [[ $found_primary && ! $has_stopped_primary ]] || return 0
    has_stopped_primary=1
    report_stop
}

end_fence() { # COMMAND... that prints the last line
    stop_jobs
    report_stop
    if [[ $is_powering_off && $1 != fail ]]; then echo "FAIRWAY_POWERED_OFF=$from"; else report_power_off; fi
    is_powering_off='' has_stopped_primary=''
    "$@"
    exit 0
}

report_success() { # CONCLUSION
    [[ ! $found_primary || ! $is_delivered ]] || echo "FAIRWAY_DELIVERED=$from"
    echo "$1"
}

# An agent that has failed delays neither the next one nor cut_off.
note_failure() { head_start_end[$1]=0 share_end[$1]=0 last_failure[$1]=$2; } # NUMBER TEXT

print_failures() {
    local i sentence
    for i in "${!last_failure[@]}"; do
        [[ ${printed_failure[i]:-} != "${last_failure[i]}" ]] || continue
        printed_failure[i]=${last_failure[i]}
        sentence="$(agent_title "$i") failed: ${last_failure[i]%.}."
        printf '%s\nFAIRWAY_PROGRESS=%s\n' "$sentence" "$sentence"
    done
}

lengthen_pause() { ((${pause[$1]:-0} == LONGEST_PAUSE_SECONDS)) || pause[$1]=$((${pause[$1]:-0} + 1)); } # NUMBER

# A first attempt that fails for another reason than an unreachable or hung machine ends the hook. A later one only withholds first
# orders and cut_off, because an earlier order may still take effect.
end_attempt() { # STATUS CONCLUSION
    local i needed=$needs_power_off
    (($1 != 0)) || { has_stopped_primary=$found_primary; end_fence report_success "$2"; }
    cause=${2:-The fence of $from failed with status $1.} needs_power_off=''
    (($1 != HUNG)) || needs_power_off=1
    ((attempt_number > 1)) || [[ $needs_power_off ]] || end_fence fail "$cause"
    [[ $(agents_of "$from") ]] || has_cut_off || end_fence fail "${cause%.}, and $lack: $advice"
    [[ $needs_power_off == "$needed" ]] || echo "$cause"
    ((attempt_number > 1)) || printf %s "$obstacles"
    for i in "${!stage[@]}"; do [[ ${stage[i]} != responded || ! $needs_power_off ]] || stage[i]=cleared; done
    # An attempt that logs in holds the orders back. So that a hung machine is switched off, they then get as much time as it took.
    next_attempt=$((now + 1000))
    [[ $attempt_state != logged_in ]] || ((now - attempt_start < 1000)) || next_attempt=$((2 * now - attempt_start))
    attempt_state=ended
}

apply_state() { # NUMBER STATE
    [[ ${stage[$1]} == querying || ${stage[$1]} == pausing ]] || return 0
    case $2 in
    on | off) stage[$1]=responded pause[$1]=0 ;;
    silent) ;;
    *)
        note_failure "$1" "$2"
        lengthen_pause "$1"
        stage[$1]=pausing next_call[$1]=$((now + pause[$1] * 1000))
        ;;
    esac
}

apply_event() {
    local i=$event_number
    case $event_kind in
    login) [[ $i != "$attempt_number" || $attempt_state != running ]] || attempt_state=logged_in ;;
    attempt) end_attempt "${event_text%% *}" "$([[ $event_text != *' '* ]] || echo "${event_text#* }")" ;;
    writable) found_primary=1 ;;
    stopped) record_stop ;;
    delivered) is_delivered=1 ;;
    state) apply_state "$i" "$event_text" ;;
    failed) note_failure "$i" "$event_text" ;;
    unconfirmed)
        lengthen_pause "$i"
        next_call[i]=$((now + pause[i] * 1000))
        ;;
    switched)
        echo "${agent_program[i]} has switched off ${agent_machine[i]}."
        is_off[${agent_machine[i]}]=1
        ;;
    cut_off) cut_off_state=$event_text ;;
    esac
}

# The queries begin with the hook, so that an agent that is dead with its site uses up its head start while ssh runs into its timeout.
# A slow query continues beside the next. They end with the first response, because a device may admit only one session.
send_queries() {
    local i
    for i in "${!stage[@]}"; do
        [[ (${stage[i]} == querying || ${stage[i]} == pausing) && ! ${is_off[${agent_machine[i]}]:-} ]] || continue
        ((now >= next_call[i])) || continue
        [[ ${stage[i]} == pausing || ${last_failure[i]:-} ]] || note_failure "$i" "it does not respond"
        start_job report_state "$i" "$QUERY_SECONDS"
        stage[i]=querying next_call[i]=$((now + HEAD_START_SECONDS * 1000))
    done
}

# An agent that responds again may have returned together with its site, so its first order waits for an attempt that fails after that.
# One that does not respond could deliver its order just when the site returns, so it gets none.
is_order_due() { # NUMBER
    case ${stage[$1]} in
    ordering) ((now >= next_call[$1])) ;;
    cleared) [[ $needs_power_off ]] ;;
    *) false ;;
    esac
}

# Starts the orders that are due for one machine. An agent shares the remaining time equally with the later ones and cut_off.
give_orders() { # NUMBER...
    while (($#)); do
        if is_order_due "$1"; then
            begin_power_off
            start_job switch_power "$1" off "$(at_most "$(left)" 0)"
            stage[$1]=ordering next_call[$1]=$((now + REORDER_SECONDS * 1000))
            head_start_end[$1]=${head_start_end[$1]:-$((now + HEAD_START_SECONDS * 1000))}
            share_end[$1]=${share_end[$1]:-$((now + ($(left) / ($# + 1) + 1) * 1000))}
        fi
        [[ ${head_start_end[$1]:-} ]] && ((now >= head_start_end[$1])) || return 0
        shift
    done
}

have_used_their_shares() { # NUMBER...
    local i
    for i; do [[ ${share_end[i]:-} ]] && ((now >= share_end[i])) || return 1; done
}

fail_after_all_methods() {
    local i last_method=cut_off
    [[ $is_powering_off || $needs_power_off ]] || end_fence fail "$cause"
    for i in "${!share_end[@]}"; do
        [[ ${is_off[${agent_machine[i]}]:-}${last_failure[i]:-} ]] || note_failure "$i" "it did not finish in time"
    done
    print_failures
    [[ $cut_off_state == failed ]] || last_method="its fence agents"
    end_fence fail "${cause%.}, and $last_method failed: $advice"
}

# Ends the hook as soon as every machine is off, cut_off has succeeded, or nothing is left to try. The agents continue during and after
# cut_off, which runs once.
escalate_to_power() {
    local machine numbers all_are_off=$is_complete is_trying='' needs_cut_off=''
    print_failures
    for machine in "${!usable[@]}"; do
        [[ ! ${is_off[$machine]:-} ]] || continue
        # shellcheck disable=SC2206 # a list of numbers
        numbers=(${usable[$machine]}) all_are_off=''
        ((${#numbers[@]} > 0 && SECONDS < agents_end)) || { needs_cut_off=1; continue; }
        is_trying=1
        [[ $attempt_state == logged_in ]] || give_orders "${numbers[@]}"
        ! have_used_their_shares "${numbers[@]}" || needs_cut_off=1
    done
    [[ ! $all_are_off && $cut_off_state != succeeded ]] || end_fence echo "cut off $from"
    [[ $attempt_state != logged_in ]] || return 0
    if [[ $cut_off_state == waiting && $needs_power_off && ($needs_cut_off || ! $is_trying) ]]; then
        begin_power_off
        start_job run_cut_off
        cut_off_state=running
    fi
    [[ $is_trying || $cut_off_state == running ]] || fail_after_all_methods
}

is_attempt_due() {
    [[ $attempt_state == ended ]] && ((SECONDS < agents_end)) || return 1
    ((now >= next_attempt)) || [[ $needs_power_off && " ${stage[*]} " == *' responded '* ]]
}

start_attempt() {
    attempt_number=$((attempt_number + 1)) attempt_state=running attempt_start=$now
    start_job run_attempt
}

# Sets ${usable[MACHINE]} to the numbers of its agents, and $obstacles to lines about those that are missing or skipped.
choose_agents() {
    local i
    [[ $(agents_of "$from") ]] || return 0
    if has_agents_for_all "$from"; then is_complete=1; else obstacles="$lack."$'\n'; fi
    find_ambiguous_agents
    for i in $(agents_of "$from"); do
        usable[${agent_machine[i]}]+=''
        if [[ ${agent_twin[i]:-} ]]; then
            obstacles+="Skipped: $(describe_ambiguity "$i")."$'\n'
        else
            usable[${agent_machine[i]}]+=" $i" stage[i]=pausing next_call[i]=0
        fi
    done
}

drive_failover() {
    local advice="make sure that the databases of $from are off" cause='' obstacles='' is_complete='' cut_off_state=absent hook_input
    # This is in terms of $SECONDS. The other times are in milliseconds, like $now.
    local agents_end=$((SECONDS + $(at_most "$(left)" 2)))
    local now=$((${EPOCHREALTIME//[!0-9]/} / 1000)) attempt_state attempt_start next_attempt is_delivered=''
    # By agent. Its stages are querying and pausing in turn, then responded, cleared (for its first order) and ordering.
    local stage=() next_call=() head_start_end=() share_end=() pause=() last_failure=() printed_failure=()
    local -A usable=() is_off=()
    { exec {hook_input}<&0; } 2>/dev/null || exec {hook_input}</dev/null
    at_exit 'report_stop; report_power_off; stop_jobs'
    start_attempt
    ! has_cut_off || cut_off_state=waiting
    choose_agents
    while true; do
        now=$((${EPOCHREALTIME//[!0-9]/} / 1000))
        while has_event; do
            read_event
            apply_event
        done
        send_queries
        [[ ! $cause ]] || escalate_to_power
        ! is_attempt_due || start_attempt
        sleep 0.1
    done
}

# Ends the hook. In a switchover, or if the product has emptied $may_cut_off, it makes one attempt and cuts nothing off.
may_cut_off=1
run_fence() {
    [[ $from ]] || { echo "there is no old primary: nothing to fence"; exit 0; }
    [[ $no_loss || ! $may_cut_off ]] || drive_failover
    attempt_fence
    ((attempt_status != 0)) || end_fence echo "$conclusion"
    ((attempt_status != 113)) || refuse "$conclusion"
    [[ $attempt_status != "$HUNG" || ! $no_loss ]] || fail "${conclusion%.}. A planned switch cuts nothing off: check the machine."
    fail "$conclusion"
}
