# shellcheck shell=bash disable=SC2004,SC2034,SC2154
# The last resort of a fence: the fence agents, and cut_off, a function or a program of the settings. fence_driver.sh runs them.

# An agent has this long before the next one of its machine starts, too.
HEAD_START_SECONDS=5

# The kernel cannot run a script whose first line ends with CR LF, or that begins with the byte order mark of UTF-16.
is_program() {
    local first=''
    [[ $1 == /* && -f $1 && -x $1 ]] || return 1
    [[ ! -r $1 ]] || LC_ALL=C IFS= read -r -n 256 first <"$1" || true
    [[ $first != '#!'*$'\r' && $first != $'\xff\xfe'* && $first != $'\xfe\xff'* ]]
}

# Succeeds if there is a cut_off to run. Otherwise $lack is the reason.
has_cut_off() {
    ! declare -F cut_off >/dev/null || return 0
    lack="$configuration has no cut_off"
    [[ $cut_off ]] || return 1
    lack="cut_off in $configuration is $cut_off, which is not the absolute path of an executable file, or has CR LF line ends, or is in UTF-16"
    is_program "$cut_off"
}

cut_off_command() { if declare -F cut_off >/dev/null; then echo cut_off; else echo "$cut_off"; fi; }

# ---- For preflight

# It cannot try cut_off. Of a function it checks the program, if the function begins with an absolute path.
cut_off_is_usable() {
    local first_word=$'^[^{]*\\{ *\n *(/[-+./_[:alnum:]]+)[ ;\n]'
    has_cut_off || return 1
    [[ $(fairway_exec declare -f cut_off) =~ $first_word ]] && ! is_program "${BASH_REMATCH[1]}" || return 0
    lack="cut_off in $configuration runs ${BASH_REMATCH[1]}, which is not an executable file, or has CR LF line ends, or is in UTF-16"
    return 1
}

# Before it stops an instance, fence_aws looks for its own one in the same region. The query of the state works without that.
warn_of_race_check() { # NUMBER
    [[ /${agent_program[$1]} == */fence_aws ]] || return 0
    if [[ $(effective_options "$1") == *skip_race_check=1* ]] && grep -qs skip_race_check "$(agent_path "$1")"; then return 0; fi
    echo "FAIRWAY_WARNING=$(agent_title "$1") stops nothing from outside that machine's region without skip_race_check=1," \
        "which the agent of Debian 12 lacks. Use the example fence-ec2, or a newer agent with that option."
}

# Warns of each agent that does not work. Fails unless every machine has a working one outside its site, and then sets $lack.
inspect_agents() { # SITE
    local machine i state uncovered=''
    while read -r machine; do
        local covered=''
        for i in $(agents_of "$1" "$machine"); do
            warn_of_race_check "$i"
            state=${agent_reply[i]}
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

warn_of_untried_cut_off() {
    echo "FAIRWAY_WARNING=Only cut_off can fence a lost machine in $from, and preflight cannot try it. Try it on the standby, or add a" \
        "fence agent that works from outside."
}

report_cut_off() {
    local ambiguous
    # shellcheck disable=SC2046 # lists of numbers
    ask_agents "$HEAD_START_SECONDS" "$(at_most "$QUERY_SECONDS" 2)" $(agents_of "$from") $(agents_of "$to")
    find_ambiguous_agents
    ambiguous=("${!agent_twin[@]}")
    inspect_agents "$to" || true
    if ((${#ambiguous[@]})); then
        inspect_agents "$from" || true
        echo "FAIRWAY_CANNOT_FENCE=$(describe_ambiguity "${ambiguous[0]}")"
    elif [[ $(agents_of "$from") ]]; then
        inspect_agents "$from" && return
        if (cut_off_is_usable); then warn_of_untried_cut_off; else echo "FAIRWAY_CANNOT_FENCE=$lack"; fi
    elif cut_off_is_usable; then
        warn_of_untried_cut_off
    else
        echo "FAIRWAY_CANNOT_FENCE=$lack, and there is no fence_agent for $from"
    fi
}
