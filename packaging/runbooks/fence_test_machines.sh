# shellcheck shell=bash disable=SC2034,SC2154
# For test-fence.sh: observes the database machines of all sites. fence_test_product.sh adds check_commits, and may replace
# list_machines, members_are_running and inspect_machine.

unset site_of
declare -A site_of=()

is_among() { # WORD WORD...
    local word
    for word in "${@:2}"; do [[ $word != "$1" ]] || return 0; done
    return 1
}

add_machine() { # MACHINE SITE
    [[ ! ${site_of[$1]:-} ]] || fail "$configuration names $1 twice, so the test cannot switch off only the standby."
    site_of[$1]=$2
}

list_machines() {
    local site
    for site in "${!host[@]}"; do add_machine "${host[$site]}" "$site"; done
}

# The daemon's status covers a site with one machine.
members_are_running() { :; }

# Distinguishes machines and containers.
process_space() { echo "$(</proc/sys/kernel/random/boot_id) $(readlink /proc/self/ns/pid)"; }

# Runs on the machine. The name server that runs the test is recognized by its addresses, and any other also by its process.
describe_machine() { # PROCESS_SPACE of the test
    printf '\n@reached 1\n'
    echo "@names $HOSTNAME ${HOSTNAME%%.*} $(hostname -I 2>/dev/null)"
    if [[ -S /run/fairway/control.sock ]] || { [[ $(process_space) != "$1" ]] && grep -qsx fairwayd /proc/[0-9]*/comm; }; then
        echo "@name_server 1"
    fi
}

inspect_by_shell() { # MACHINE
    send_script "$1" "$1" 10 "$(declare -f process_space describe_machine); describe_machine '$(process_space)'" >/dev/null
}

# Sets `fact`, and after a failure $outcome and $problem, as remote_call does.
inspect_machine() { inspect_by_shell "$1"; } # MACHINE

# Probes all machines at once. $missing has those that do not respond, and $unreachable those of them that do not refuse either.
probe_machines() {
    local machine pipe state
    local -A pipes=() fact=()
    missing=() unreachable=()
    for machine in "${!site_of[@]}"; do
        exec {pipe}< <(if inspect_machine "$machine"; then echo responds; else echo "$outcome"; fi)
        pipes[$machine]=$pipe
    done
    for machine in "${!pipes[@]}"; do
        pipe=${pipes[$machine]}
        read -r -u "$pipe" state || state=failed
        exec {pipe}<&-
        [[ $state == responds ]] || missing+=("$machine")
        [[ $state != unreachable && $state != hung ]] || unreachable+=("$machine")
    done
}

# Refuses a standby whose loss would harm clients.
# shellcheck disable=SC2086 # lists of names and addresses
check_standby() {
    local machine name names primaries nodes own_addresses
    local -A fact=()
    names=$(from_status standby_hosts)
    primaries=$(from_status primary_hosts)
    nodes=$(from_status nodes)
    own_addresses=$(hostname -I 2>/dev/null) || true
    for name in $names; do ! is_among "$name" $own_addresses || fail "$name in $to is this name server, which the test must not switch off."; done
    for machine in "${!site_of[@]}"; do
        inspect_machine "$machine" || fail "Every database machine must respond. $problem"
        [[ ${site_of[$machine]} == "$to" ]] || continue
        [[ ! ${fact[name_server]:-} ]] || fail "$machine in $to runs a name server, which the test must not switch off."
        names+=" ${fact[names]:-}"
    done
    for name in $names; do
        ! is_among "$name" $nodes || fail "$name in $to runs a name server, which the test must not switch off."
        ! is_among "$name" $primaries || fail "$name in $to runs a primary, which the test must not switch off. Switch that database over first."
    done
    members_are_running || fail "Not every member in $to is running."
    check_commits
}

refuse_synchronous() { fail "Commits in $from wait for the standby in $to. Relax $1 for the time of the test."; } # SETTING
