# shellcheck shell=bash disable=SC2004,SC2034,SC2154
# The fence agents of the settings: their options, and single calls of them. An agent is known by its number.

# A cloud's API may need this long to report the power's state.
QUERY_SECONDS=20

unset agent_site agent_machine agent_program agent_options agent_is_outside agent_reply agent_twin
agent_site=() agent_machine=() agent_program=() agent_options=() agent_is_outside=() agent_reply=() agent_twin=()

add_agents() { # the five words of each fence_agent
    while (($#)); do
        agent_site+=("$1") agent_machine+=("$2") agent_program+=("$3") agent_options+=("$4") agent_is_outside+=("$5")
        shift 5
    done
}
add_agents "${fairway_agents[@]}"

# Print one on each line.
machines_with_agents() { # SITE
    local i
    local -A printed
    for i in $(agents_of "$1"); do [[ ${printed[${agent_machine[i]}]:-} ]] || { printed[${agent_machine[i]}]=1 && echo "${agent_machine[i]}"; }; done
}
agents_of() { # SITE [MACHINE]
    local i
    for i in "${!agent_site[@]}"; do [[ ${agent_site[i]} != "$1" || ${agent_machine[i]} != "${2:-${agent_machine[i]}}" ]] || echo "$i"; done
}

# Otherwise $lack is the reason.
has_agents_for_all() { # SITE
    local listed
    listed=$(machines_with_agents "$1" | wc -l)
    lack="$configuration has fence agents for $listed of the ${machine_count[$1]:-1} machines in $1"
    ((listed >= ${machine_count[$1]:-1}))
}

agent_title() { echo "${agent_program[$1]} for ${agent_machine[$1]}"; } # NUMBER
agent_path() { PATH=$PATH:/usr/sbin type -P "${agent_program[$1]}"; }   # NUMBER

# ---- Options

# On a failure it prints the problem instead.
read_options() { # NUMBER
    local file=${agent_options[$1]}
    ! fairway_not_text "$file" || return 1
    LC_ALL=C sed -e $'1s/^\xef\xbb\xbf//' -e $'s/\r$//' "$file" 2>/dev/null || { echo "$(id -un) cannot read $file"; return 1; }
}

# Prints the options as the agents' library reads them, sorted, and without those that cannot select a machine. An account can.
effective_options() { # NUMBER
    local options line name value
    local -A values=()
    options=$(read_options "$1") || return 1
    while read -r line; do
        name=${line%%=*} value=${line#*=}
        name=${name//-/_}
        [[ $value != \"*\" ]] || value=${value:1:-1}
        case $name in
        '' | '#'* | action | delay | quiet | verbose* | debug* | *_timeout | power_wait | retry_on | stonith_status_sleep) continue ;;
        ipaddr) name=ip ;;
        port) name=plug ;;
        login) name=username ;;
        passwd*) name=${name/passwd/password} ;;
        esac
        case ${value,,} in yes | on | true) value=1 ;; no | off | false) value=0 ;; esac
        values[$name]=$value
    done < <(printf '%s\n' "$options")
    for name in "${!values[@]}"; do printf '%s=%s\n' "$name" "${values[$name]}"; done | LC_ALL=C sort
}

# An agent is ambiguous if another machine has the same one with the same options. Sets ${agent_twin[NUMBER]} to that other agent.
# Links to one program are different agents, because it may act on its name.
find_ambiguous_agents() {
    local i j path options paths=() identities=()
    for i in "${!agent_site[@]}"; do
        path=$(agent_path "$i") || continue
        options=$(effective_options "$i") || continue
        paths[i]=$path identities[i]="${path##*/} $options"
        for j in "${!identities[@]}"; do
            [[ ${identities[j]} == "${identities[i]}" && ${paths[j]} -ef $path ]] || continue
            [[ ${agent_site[j]}/${agent_machine[j]} == "${agent_site[i]}/${agent_machine[i]}" ]] || agent_twin[i]=$j agent_twin[j]=$i
        done
    done
}

describe_ambiguity() { # NUMBER
    local twin=${agent_twin[$1]}
    echo "${agent_program[$1]} has the same options for ${agent_machine[$1]} in ${agent_site[$1]} and ${agent_machine[twin]} in" \
        "${agent_site[twin]}: correct ${agent_options[$1]} or ${agent_options[twin]}"
}

# ---- Calls, which need a job

# Sets $agent_output. The last `action` overrides one in the file.
run_agent() { # NUMBER ACTION SECONDS
    local program options
    program=$(agent_path "$1") || { agent_output="it is not installed"; return 1; }
    options=$(read_options "$1") || { agent_output=$options; return 1; }
    agent_output=$(PYTHONWARNINGS=ignore run_guarded "$3" 0 fairway_exec "$program" < <(printf '%s\naction=%s\n' "$options" "$2" 2>/dev/null))
}

# Prints $agent_output as one line, without the secrets of the options. The trace of a verbose agent has session keys, and hides the error.
agent_error() { # NUMBER STATUS
    local output=$agent_output name value stamp='^[-0-9]+ [0-9:,]+'
    (($2 != 137)) || { echo "it did not finish in time"; return 0; }
    while IFS='=' read -r name value; do
        value=${value#\"} value=${value%\"}
        [[ ! ${name,,} =~ pas|secret|token|key || ! $value ]] || output=${output//"$value"/***}
    done < <(read_options "$1"; echo)
    [[ $output != *' DEBUG: '* ]] || output=$(echo "$output" | sed -En "/$stamp (ERROR|WARNING): |^[.[:alnum:]]+(Error|Exception): /p")
    output=$(echo "$output" | sed -E "s/$stamp [A-Z]+: *//; /^ *\$/d" | tail -n 3 | paste -sd ' ')
    output=${output:-it exits with $2}
    echo "${output:0:300}"
}

# Prints on, off, silent, or what is wrong. Status 2 alone is no proof, because it also stands for wrong arguments.
agent_state() { # NUMBER SECONDS
    local status=0
    run_agent "$1" status "$2" || status=$?
    case $status/$agent_output in
    0/*'Status: ON'*) echo on ;;
    2/*'Status: OFF'*) echo off ;;
    137/*) echo silent ;;
    *) agent_error "$1" "$status" | sed -E 's/^(on|off|silent)$/it prints only "&"/' ;;
    esac
}

# ---- Jobs

report_state() { send_event state "$1" "$(agent_state "$1" "$2")"; } # NUMBER SECONDS

# Gives one order, and asks for the result. An order that has failed, as after the agent's power_timeout, may still take effect.
# The events are `failed` as soon as that is known, and finally `switched` or `unconfirmed`.
switch_power() { # NUMBER on|off SECONDS
    local status=0 state
    run_agent "$1" "$2" "$3" || status=$?
    ! job_is_stopped || return 0
    ((status == 0)) || send_event failed "$1" "$(agent_error "$1" "$status")"
    state=$(agent_state "$1" "$QUERY_SECONDS")
    [[ $state != "$2" ]] || { send_event switched "$1"; return 0; }
    ((status != 0)) || send_event failed "$1" "the power is not reported as $2 ($state)"
    send_event unconfirmed "$1"
}

# Asks agents at once, and sets ${agent_reply[NUMBER]} to the state of each.
ask_agents() { # SECONDS SECONDS_IF_OUTSIDE NUMBER...
    local i
    (($# > 2)) || return 0
    for i in "${@:3}"; do
        agent_reply[i]=silent
        if [[ ${agent_is_outside[i]} ]]; then start_job report_state "$i" "$2"; else start_job report_state "$i" "$1"; fi
    done
    wait "${job_pids[@]}" || true
    while has_event; do
        read_event
        agent_reply[event_number]=$event_text
    done
    stop_jobs
}
