# shellcheck shell=bash disable=SC2034,SC2154
# The last resort of a fence: the fence agents of each machine in their order, and then cut_off, a function or a program of the settings.

agent_site=() agent_machine=() agent_program=() agent_options=() agent_is_outside=() agent_reply=()
# How many database machines a site has, if it is more than one.
declare -A machine_count=()

# For the settings file.
fence_agent() { # SITE MACHINE AGENT OPTIONS_FILE [outside]
    [[ $# == 4 || ($# == 5 && $5 == outside) ]] || fail "$configuration: write fence_agent DATACENTER MACHINE AGENT OPTIONS_FILE [outside]"
    agent_site+=("$1") agent_machine+=("$2") agent_program+=("$3") agent_options+=("$4") agent_is_outside+=("${5:-}")
}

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

# Prints the agent's output as one line, without the secrets of its options. The last `action` overrides one in the file.
run_agent() { # NUMBER ACTION SECONDS
    local program options output status=0 name value
    program=$(PATH=$PATH:/usr/sbin type -P "${agent_program[$1]}") || { echo "it is not installed"; return 1; }
    options=$(LC_ALL=C sed -e $'1s/^\xef\xbb\xbf//' -e $'s/\r$//' "${agent_options[$1]}" 2>/dev/null) ||
        { echo "$(id -un) cannot read ${agent_options[$1]}"; return 1; }
    output=$(PYTHONWARNINGS=ignore timeout -k 1 "$3" "$program" 2>&1 < <(printf '%s\naction=%s\n' "$options" "$2")) || status=$?
    while IFS='=' read -r name value; do
        value=${value#\"} value=${value%\"}
        [[ ! ${name,,} =~ pas|secret|token|key || ! $value ]] || output=${output//"$value"/***}
    done < <(echo "$options")
    output=$(echo "$output" | sed -E 's/^[-0-9]+ [0-9:,]+ [A-Z]+: *//; /^ *$/d' | tail -n 3 | paste -sd ' ')
    echo "${output:0:300}"
    return "$status"
}

# Prints on, off, silent, or what is wrong. Status 2 alone is no proof, because it also stands for wrong arguments.
agent_state() { # NUMBER SECONDS
    local output status=0
    output=$(run_agent "$1" status "$2") || status=$?
    case $status/$output in
    0/*'Status: ON'*) echo on ;;
    2/*'Status: OFF'*) echo off ;;
    124/* | 137/*) echo silent ;;
    *) echo "${output:-it exits with $status}" ;;
    esac
}

# Asks all agents of a site at once, in the background. Each reply is a line on ${agent_reply[NUMBER]}.
ask_agents() { # SITE SECONDS SECONDS_IF_OUTSIDE
    local i reply
    for i in $(agents_of "$1"); do
        exec {reply}< <(exec </dev/null 2>/dev/null; agent_state "$i" "$([[ ${agent_is_outside[i]} ]] && echo "$3" || echo "$2")")
        agent_reply[i]=$reply
    done
}

# For the start of a fence, so that an agent that is dead with its site runs into its timeout while ssh does.
prepare_cut_off() { [[ $no_loss ]] || ask_agents "$from" 5 5; }

agent_switches_off() { # NUMBER SECONDS
    local output
    if output=$(run_agent "$1" off "$2"); then
        output=$(agent_state "$1" "$(at_most 20 1)")
        [[ $output != off ]] || { echo "${agent_program[$1]} has switched off ${agent_machine[$1]}."; return 0; }
        output="the power is not reported as off ($output)"
    fi
    echo "${agent_program[$1]} for ${agent_machine[$1]} failed: ${output:-it did not finish in time}."
    return 1
}

# An agent that hangs leaves a share of the time to each later method. One outside the site that was only slow is tried last.
switch_off_machine() { # MACHINE
    local i state usable=() slow=() methods=0
    for i in $(agents_of "$from" "$1"); do
        read -r -u "${agent_reply[i]}" state || state=silent
        case $state/${agent_is_outside[i]} in
        on/* | off/*) usable+=("$i") ;;
        silent/outside) slow+=("$i") ;;
        silent/) echo "${agent_program[i]} for $1 does not respond." ;;
        *) echo "${agent_program[i]} for $1 failed: ${state%.}." ;;
        esac
    done
    usable+=("${slow[@]}")
    ! has_cut_off || methods=1
    methods=$((methods + ${#usable[@]}))
    for i in "${usable[@]}"; do
        ! agent_switches_off "$i" "$(at_most $(($(left) / methods + 1)) 3)" || return 0
        methods=$((methods - 1))
    done
    return 1
}

# Otherwise $lack is the reason.
has_agents_for_all() { # SITE
    local listed
    listed=$(machines_with_agents "$1" | wc -l)
    lack="$configuration has fence agents for $listed of the ${machine_count[$1]:-1} machines in $1"
    ((listed >= ${machine_count[$1]:-1}))
}

switch_off_site() {
    local machine job jobs=() status=0
    ((${#agent_reply[@]})) || prepare_cut_off
    while read -r machine; do
        switch_off_machine "$machine" &
        jobs+=($!)
    done < <(machines_with_agents "$from")
    for job in "${jobs[@]}"; do wait "$job" || status=1; done
    has_agents_for_all "$from" || { echo "$lack."; return 1; }
    return "$status"
}

# The kernel cannot run a script whose first line ends with CR LF.
is_program() {
    local first=''
    [[ $1 == /* && -f $1 && -x $1 ]] || return 1
    [[ ! -r $1 ]] || LC_ALL=C IFS= read -r -n 256 first <"$1" || true
    [[ $first != '#!'*$'\r' ]]
}

# Succeeds if there is a cut_off to run. Otherwise $lack is the reason.
has_cut_off() {
    ! declare -F cut_off >/dev/null || return 0
    lack="$configuration has no cut_off"
    [[ $cut_off ]] || return 1
    lack="cut_off in $configuration is $cut_off, which is not the absolute path of an executable file, or has CR LF line ends"
    is_program "$cut_off"
}

# Ends the hook.
fence_by_cut_off() { # CAUSE
    local advice="make sure that the databases of $from are off" agents
    agents=$(agents_of "$from")
    [[ $agents ]] || has_cut_off || fail "${1%.}, and $lack: $advice"
    without_passwords "$1"
    if [[ ! $agents ]] || ! switch_off_site; then
        has_cut_off || fail "${1%.}, and its fence agents failed: $advice"
        # Fairway must get the report below, also if the function exits.
        if declare -F cut_off >/dev/null; then (cut_off "$from"); else "$cut_off" "$from"; fi || fail "${1%.}, and cut_off failed: $advice"
    fi
    echo "FAIRWAY_POWERED_OFF=$from"
    echo "cut off $from"
    exit 0
}

# ---- For preflight

# It cannot try cut_off. Of a function it checks the program, if the function begins with an absolute path.
cut_off_is_usable() {
    local first_word=$'^[^{]*\\{ *\n *(/[-+./_[:alnum:]]+)[ ;\n]'
    has_cut_off || return 1
    [[ $(declare -f cut_off) =~ $first_word ]] && ! is_program "${BASH_REMATCH[1]}" || return 0
    lack="cut_off in $configuration runs ${BASH_REMATCH[1]}, which is not an executable file, or has CR LF line ends"
    return 1
}

# Warns of each agent that does not work. Fails unless every machine has a working one outside its site, and then sets $lack.
inspect_agents() { # SITE
    local machine i state uncovered=''
    while read -r machine; do
        local covered=''
        for i in $(agents_of "$1" "$machine"); do
            read -r -u "${agent_reply[i]}" state || state=silent
            # One of several members may be off.
            [[ $state != off || ${machine_count[$1]:-1} == 1 ]] || state=on
            case $state in
            on) covered+=${agent_is_outside[i]}; continue ;;
            off) state="it reports the power as off, so it may control another machine" ;;
            silent) state="it does not respond" ;;
            esac
            echo "FAIRWAY_WARNING=The fence agent ${agent_program[i]} for $machine in $1 fails: ${state%.}. Check ${agent_options[i]}."
        done
        [[ $covered ]] || uncovered+=${uncovered:+, }$machine
    done < <(machines_with_agents "$1")
    has_agents_for_all "$1" || return 1
    lack="no fence agent outside of $1 works for $uncovered"
    [[ ! $uncovered ]]
}

report_cut_off() {
    local site
    for site in "$from" "$to"; do ask_agents "$site" 5 "$(at_most 20 2)"; done
    inspect_agents "$to" || true
    if [[ $(agents_of "$from") ]]; then
        inspect_agents "$from" || (cut_off_is_usable) || echo "FAIRWAY_CANNOT_FENCE=$lack"
    else
        cut_off_is_usable || echo "FAIRWAY_CANNOT_FENCE=$lack, and there is no fence_agent for $from"
    fi
}
