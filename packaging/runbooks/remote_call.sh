# shellcheck shell=bash disable=SC2004,SC2034,SC2154
# Runs a function on a database machine. on_machine.sh is the other side.

# Only its messages show why ssh has exited with 255, and that about a server that stops responding has the level INFO.
# So this removes the options that suppress or divert them: -q, -y and -E FILE, also where they follow other letters.
unmute_ssh() {
    local letters rest
    set -- "${remote[@]}"
    remote=("$1" -o LogLevel=INFO)
    while shift && (($#)); do
        [[ $1 =~ ^-([46AaCfGgKkMNnqsTtVvXxYy]*)(.*) ]] || { remote+=("$1"); continue; }
        letters=${BASH_REMATCH[1]//[qy]/} rest=${BASH_REMATCH[2]}
        [[ $rest != E ]] || shift
        [[ $rest == E* ]] || letters+=$rest
        [[ ! $letters ]] || remote+=("-$letters")
    done
}

# A script of that name is a wrapper, not ssh.
is_ssh=''
if [[ /${remote[0]:-} == */ssh ]] && path=$(type -P "${remote[0]}") && LC_ALL=C read -r -n 4 magic <"$path" && [[ $magic == ?ELF ]]; then
    is_ssh=1
    unmute_ssh
fi

# The command that gets the name of each fact as soon as it arrives.
on_fact=:

# Runs a command on a machine, and passes standard input on. The command must enforce the time limit, too, so that nothing is still
# running when the next hook starts on another name server. It must first print "@reached 1": what precedes that is from ssh.
# That may be the server's banner, which can be long and need not end with a newline.
# Lines "@NAME VALUE" go to the associative array `fact`. The others are printed, and kept in $said.
# On failure $problem is a sentence about NAME, and $outcome is one of:
#   unreachable  the machine does not respond      closed  it responds, but accepts no ssh connection
#   hung         the login or the call hangs       failed  anything else, including every local cause
remote_call() { # NAME HOST SECONDS COMMAND
    local end=$((SECONDS + $3 + 1)) stream caller line messages=''
    fact=() said='' outcome=failed
    exec {stream}< <(
        fairway_exec "${remote[@]}" "$2" "$4" <&0 2>&1 &
        trap 'kill $! 2>/dev/null' TERM
        wait $! && status=0 || status=$?
        printf '\n@status %s\n' "$status" 2>/dev/null
    )
    caller=$!
    while [[ ! ${fact[status]:-} ]] && ((SECONDS < end)) && IFS= read -r -t $((end - SECONDS)) -u "$stream" line; do
        line=${line%$'\r'}
        [[ $line == @* || ! ${line,,} =~ password|pwd=|:// ]] || line=$(without_passwords "$line")
        if [[ $line =~ ^@([a-z_]+)\ (.*) ]]; then
            fact[${BASH_REMATCH[1]}]=${BASH_REMATCH[2]}
            "$on_fact" "${BASH_REMATCH[1]}"
        elif [[ $line && ${fact[reached]:-} ]]; then
            said+=${said:+$'\n'}$line
            echo "$line"
        elif [[ $line ]]; then
            messages+=${messages:+ }$line
        fi
    done
    exec {stream}<&-
    [[ ${fact[status]:-} ]] || kill "$caller" 2>/dev/null || true
    [[ ${fact[status]:-} != 0 || ! ${fact[reached]:-} ]] || return 0
    classify "$1" "$2" "$messages"
    return 1
}

classify() { # NAME HOST MESSAGES_OF_SSH
    local status=${fact[status]:-124} last=${said##*$'\n'}
    local dead='(connect to host .*|connect failed): (Connection timed out|Operation timed out|No route to host|Host is down|Network is unreachable)'
    dead+='|timed out during banner exchange|Connection to [^ ]+( port [0-9]+)? timed out'
    local stalled='Timeout, server [^ ]+ not responding' messages=$3
    ((${#messages} <= 400)) || messages=...${messages: -400}
    local closed='Connection (refused|reset|closed)|closed by remote host|Broken pipe|System is (booting up|going down)'
    if [[ ${fact[reached]:-} ]]; then
        case $status in
        124 | 137 | 143 | 255) outcome=hung problem="$1: the machine stopped responding or ran out of time${fact[doing]:+ while ${fact[doing]}}." ;;
        *) problem="$1: a command failed with status $status${last:+ ($last)}. Fix the cause and run the hook again." ;;
        esac
    elif [[ $status == 124 || ($status == 255 && ($3 =~ $stalled || ($is_ssh && ! $3))) ]]; then
        outcome=hung problem="$1: the machine did not respond in time${3:+ ($messages)}."
    elif [[ $status == 255 && ($3 =~ $dead || ! $3) ]]; then
        outcome=unreachable problem="$1: the machine is unreachable${3:+ ($messages)}."
    else
        local suspects='remote and host'
        [[ $status != 255 || ! $3 =~ $closed ]] || outcome=closed suspects="its ssh server, and $suspects"
        problem="$1: cannot run commands on $2 (status $status${3:+: $messages}). Check $suspects in $configuration."
    fi
}

# For the fence of a failover. A machine that shuts down or boots refuses ssh, and is then either unreachable or usable, so the call is
# repeated. The 120 s cover systemd's default of 90 s to stop a unit. A third of the time, and at least 20 s, remain for the fence.
# A hook that is run by hand has no FAIRWAY_SECONDS_LEFT, and does not wait.
retry_while_closed() { # COMMAND...
    local result total=${FAIRWAY_SECONDS_LEFT:-0}
    until "$@"; do
        result=$?
        [[ $outcome == closed && ! $no_loss ]] && ((SECONDS < 120 && SECONDS < total * 2 / 3 && SECONDS < total - 20)) || return "$result"
        sleep 1
    done
}

# Statuses of run_on_machine. Any other failure has a cause that cutting off the machine would not fix.
SILENT=69 HUNG=70

# Sends a script through standard input, so that no command line shows a password. With $input_is_optional, a wrapper that passes no
# input on, or that allocates a terminal, gets the script in its command instead.
send_script() { # NAME HOST SECONDS SCRIPT
    local command="timeout -k 1 $3 bash -s" quote="'\\''"
    [[ ! ${input_is_optional:-} ]] || command="test -t 0 || exec $command"
    if [[ ! ${input_is_lost:-} ]]; then
        remote_call "$1" "$2" "$3" "$command" < <(printf %s "$4" 2>/dev/null) && return 0
        [[ ${fact[status]:-} == 0 ]] || return 1
        problem="remote in $configuration does not pass its standard input to $1."
        [[ ${input_is_optional:-} ]] || return 1
        input_is_lost=1
    fi
    remote_call "$1" "$2" "$3" "exec timeout -k 1 $3 bash -c '${4//\'/"$quote"}'" </dev/null
}

# Runs a function of FILES on a machine, after the shell code SETTINGS. It sets the variables of remote_call, and $outcome may also be
# `refused`: the function declined and changed nothing. Returns SILENT, HUNG or the function's status. After a failure, $said ends with
# the problem.
run_on_machine() { # NAME HOST SECONDS FILES SETTINGS FUNCTION [ARGUMENT...]
    local seconds script file
    seconds=$(at_most "$3" 1)
    printf -v script '{\necho\necho "@reached 1"\nsite=%q seconds=%q token=%q\n%s\n%s\n' "$1" "$seconds" "$token" "$5" "$(declare -f check_token)"
    for file in on_machine.sh $4; do script+=$(<"$hooks_directory/$file")$'\n'; done
    script+=$(printf '%q ' "${@:6}")$'\nreport "done" 1\n} </dev/null\n'
    if send_script "$1" "$2" "$seconds" "$script"; then
        [[ ! ${fact[done]:-} ]] || return 0
        classify "$1" "$2" '' # The wrapper has lost the exit status.
        fact[status]=1
    fi
    if [[ ${fact[error]:-} ]]; then
        outcome=${fact[outcome]:-failed} problem="$1: $(without_passwords "${fact[error]}")"
        said+=${said:+$'\n'}$problem
    elif [[ $outcome != failed || ! ${fact[reached]:-} ]]; then
        said=${problem%.}
    fi
    case $outcome in unreachable) return "$SILENT" ;; hung) return "$HUNG" ;; esac
    [[ ${fact[reached]:-} ]] || return 1
    return "${fact[status]:-1}" # The time may end between the error and the status.
}
