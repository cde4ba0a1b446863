# shellcheck shell=bash disable=SC2034,SC2154
# What the hooks of all products share. Each common.sh sources it after setting $configuration and the defaults of its settings.

fail() { echo "$*" >&2; exit 1; }
# For promote and failback: the target is still a standby. For rejoin: a site is down, and nothing was changed.
refuse() { echo "$*" >&2; exit 113; }

# For preflight: names the server that `promote` will act on.
report_target() { # HOST [PORT]
    if [[ $1 == *:* && ${2:-} ]]; then echo "FAIRWAY_PROMOTES=[$1]:$2"; else echo "FAIRWAY_PROMOTES=$1${2:+:$2}"; fi
}

# ---- The settings

# The file is read outside of a function, in which its `declare` would be local.
remote=() cut_off=''
[[ -r $configuration ]] || fail "cannot read $configuration: create it from sites.conf"
# shellcheck source=/dev/null
if [[ -f $configuration ]] && LC_ALL=C grep -qs -e $'\r$' -e $'^\xef\xbb\xbf' "$configuration"; then
    . <(LC_ALL=C sed -e $'1s/^\xef\xbb\xbf//' -e $'s/\r$//' "$configuration")
else
    . "$configuration"
fi

# ---- The sites and the time

hooks_directory=${BASH_SOURCE[0]%/*}
from=${FAIRWAY_FROM:-} to=${FAIRWAY_TO:?must name the target datacenter} no_loss=${FAIRWAY_NO_LOSS:-}
[[ $from != "$to" ]] || fail "The old primary and the target are both $to: name two datacenters."

find_others() { # SITE...
    local site
    others=()
    for site; do [[ $site == "$from" || $site == "$to" ]] || others+=("$site"); done
}

left() { echo $((${FAIRWAY_SECONDS_LEFT:-600} - SECONDS)); }

# Prints a number of seconds, or what remains of this hook's time after a reserve if that is less.
at_most() { # SECONDS RESERVE
    local seconds=$(($(left) - $2))
    echo $((seconds > $1 ? $1 : seconds > 1 ? seconds : 1))
}

hook() { FAIRWAY_SECONDS_LEFT=$(left) "$hooks_directory/$1.sh" "${@:2}"; } # NAME [ARGUMENT...]

# For failback, whose own FAIRWAY_WARNING would mean that replication is relaxed.
unmark_warnings() { sed 's/^FAIRWAY_WARNING=/Warning: /'; }

# ---- The remote call

# Only its messages show why ssh has exited with 255, so it must not be quiet. A script of that name is a wrapper, not ssh.
is_ssh=''
if [[ /${remote[0]:-} == */ssh ]] && path=$(type -P "${remote[0]}") && LC_ALL=C read -r -n 4 magic <"$path" && [[ $magic == ?ELF ]]; then
    is_ssh=1 words=("${remote[0]}" -o LogLevel=ERROR)
    for word in "${remote[@]:1}"; do [[ $word == -q ]] || words+=("$word"); done
    remote=("${words[@]}")
fi

# Runs a command on a machine, and passes standard input on. The command must enforce the time limit, too, so that nothing is still
# running when the next hook starts on another name server. It must first print "@reached 1": what precedes that is from ssh.
# Lines "@NAME VALUE" go to the associative array `fact`. The others are printed, and kept in $said.
# On failure $problem is a sentence about NAME, and $outcome is one of:
#   unreachable  the machine does not respond      closed  it responds, but accepts no ssh connection
#   hung         the call did not end in time      failed  anything else, including every local cause
remote_call() { # NAME HOST SECONDS COMMAND
    local end=$((SECONDS + $3 + 1)) stream caller line messages=''
    fact=() said='' outcome=failed
    exec {stream}< <(
        "${remote[@]}" "$2" "$4" <&0 2>&1 &
        trap 'kill $! 2>/dev/null' TERM
        wait $! && status=0 || status=$?
        printf '\n@status %s\n' "$status" 2>/dev/null
    )
    caller=$!
    while [[ ! ${fact[status]:-} ]] && ((SECONDS < end)) && IFS= read -r -t $((end - SECONDS)) -u "$stream" line; do
        line=${line%$'\r'}
        if [[ $line =~ ^@([a-z_]+)\ (.*) ]]; then
            fact[${BASH_REMATCH[1]}]=${BASH_REMATCH[2]}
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
    dead+='|timed out during banner exchange|Connection to .* timed out|Timeout, server .* not responding'
    local closed='Connection (refused|reset|closed)|closed by remote host|Broken pipe|System is (booting up|going down)'
    if [[ ${fact[reached]:-} ]]; then
        case $status in
        124 | 137 | 143 | 255) outcome=hung problem="$1: the machine stopped responding or ran out of time${fact[doing]:+ while ${fact[doing]}}." ;;
        *) problem="$1: a command failed with status $status${last:+ ($last)}. Fix the cause and run the hook again." ;;
        esac
    elif ((status == 124)); then
        outcome=hung problem="$1: the machine did not respond in time${3:+ ($3)}."
    elif [[ $status == 255 && ($3 =~ $dead || ! $3$is_ssh) ]]; then
        outcome=unreachable problem="$1: the machine is unreachable${3:+ ($3)}."
    else
        local suspects='remote and host'
        [[ $status != 255 || ! $3 =~ $closed ]] || outcome=closed suspects="its ssh server, and $suspects"
        problem="$1: cannot run commands on $2 (status $status${3:+: ${3:0:400}}). Check $suspects in $configuration."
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

# Runs a function of the product's machine.sh, and returns its status. $said is its output, or the problem with the call.
# The script goes through standard input, so that no command line shows a password.
run_on_machine() { # NAME HOST SECONDS ASSIGNMENTS FUNCTION [ARGUMENT...]
    local -A fact
    local seconds
    seconds=$(at_most "$3" 1)
    remote_call "$1" "$2" "$seconds" "timeout $seconds bash -s" >/dev/null < <(
        exec 2>/dev/null
        printf '{\necho "@reached 1"\n%s\n%s\n' "$4" "$(<"$hooks_directory/machine.sh")"
        printf '%q ' "${@:5}"
        printf '\n} </dev/null\n'
    ) && return
    [[ $outcome != failed || ! ${fact[reached]:-} ]] || return "${fact[status]}"
    said=${problem%.}
    [[ ${fact[status]:-} != 0 ]] || said="remote in $configuration does not pass its standard input to $1"
    case $outcome in unreachable) return "$SILENT" ;; hung) return "$HUNG" ;; *) return 1 ;; esac
}

# ---- cut_off: a function of the settings, or the path of a program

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

# The last resort of a fence. Ends the hook.
fence_by_cut_off() { # CAUSE
    has_cut_off || fail "${1%.}, and $lack: make sure that the databases of $from are off"
    echo "$1"
    if declare -F cut_off >/dev/null; then cut_off "$from"; else "$cut_off" "$from"; fi ||
        fail "${1%.}, and cut_off failed: make sure that the databases of $from are off"
    echo "cut off $from"
    exit 0
}

# For preflight, which cannot try cut_off. Of a function it checks the program, if the function begins with an absolute path.
report_cut_off() {
    local first_word=$'^[^{]*\\{ *\n *(/[-+./_[:alnum:]]+)[ ;\n]'
    if has_cut_off; then
        [[ $(declare -f cut_off) =~ $first_word ]] && ! is_program "${BASH_REMATCH[1]}" || return 0
        lack="cut_off in $configuration runs ${BASH_REMATCH[1]}, which is not an executable file, or has CR LF line ends"
    fi
    echo "FAIRWAY_CANNOT_FENCE=$lack"
}
