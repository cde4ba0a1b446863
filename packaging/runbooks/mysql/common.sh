# shellcheck shell=bash disable=SC2034
# Sourced by every hook: reads the configuration, and runs the functions of machine.sh on the database machines.
declare -A host data client server start address port fact
administrators=(root mysql) replication_user='' replication_password='' replication_options=''
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
configuration=${FAIRWAY_MYSQL:-/etc/fairway/mysql.conf}
# shellcheck source=shared.sh
. "$here/shared.sh"

from=${FAIRWAY_FROM:-} to=${FAIRWAY_TO:?is the datacenter to go to} no_loss=${FAIRWAY_NO_LOSS:-}
[ "$from" != "$to" ] || fail "$to is both the old and the new site"
for site in $from "$to"; do
    for setting in host data client server start address; do
        entry="${setting}[$site]"
        [ -n "${!entry:-}" ] || fail "$configuration has no $entry"
    done
done
others=()
for site in "${!host[@]}"; do
    [[ $site == "$from" || $site == "$to" ]] || others+=("$site")
done

left() { echo $((${FAIRWAY_SECONDS_LEFT:-600} - SECONDS)); }

# Prints a number of seconds, or what remains of this hook's time after a reserve if that is less.
at_most() { # SECONDS RESERVE
    local seconds=$(($(left) - $2))
    echo $((seconds > $1 ? $1 : seconds > 1 ? seconds : 1))
}

hook() { FAIRWAY_SECONDS_LEFT=$(left) "$here/$1.sh"; }

# Statuses of `at`. Any other failure has a cause that cutting off the machine would not fix.
SILENT=69 HUNG=70

# Runs a function of machine.sh and leaves its output in $said. The script goes through standard input, so that no command
# line shows the password. It times out on the machine even if this hook is killed.
at() { # SITE SECONDS FUNCTION ARGUMENT...
    local site=$1 seconds status=0
    seconds=$(at_most "$2" 1)
    shift 2
    said=$({
        echo '{'
        printf '%s=%q\n' site "$site" data "${data[$site]:-}" client "${client[$site]:-}" server "${server[$site]:-}" \
            start "${start[$site]:-}" administrators "${administrators[*]} $replication_user" token "${FAIRWAY_TOKEN:-}" \
            user "$replication_user" password "$replication_password" options "$replication_options"
        cat "$here/machine.sh"
        printf '%q ' "$@"
        printf '\n} </dev/null\n'
    } 2>/dev/null | LC_ALL=C timeout --foreground -k 1 $((seconds + 1)) "${remote[@]}" "${host[$site]}" "timeout $seconds bash -s" 2>&1) || status=$?
    # Warnings of ssh precede the marker.
    if [[ $said == *'--- fairway'* ]]; then
        said=${said#*--- fairway} said=${said#$'\n'}
    elif ((status == 0)); then
        said="remote in $configuration does not pass its standard input to $site" status=1
    fi
    case $status in
    124 | 137) said="$site did not answer within $seconds s" status=$HUNG ;;
    255)
        case ${said##*$'\n'} in
        '' | *'timed out'* | *'No route to host'* | *'is unreachable'* | *'Host is down'* | *'not responding'* | *'Broken pipe'* | *'closed by remote host'*)
            said="$site does not answer${said:+ (${said//[$'\r\n']/ })}" status=$SILENT ;;
        *) said="cannot log in to ${host[$site]}: ${said//[$'\r\n']/ }" ;;
        esac ;;
    esac
    return "$status"
}

must() { at "$@" || fail "$said"; }

# Reads the facts of a server into ${fact[SITE.NAME]}: see `facts` in machine.sh.
look() { # SITE [SECONDS]
    local name value
    at "$1" "${2:-20}" facts || return
    while IFS='=' read -r name value; do fact[$1.$name]=$value; done < <(echo "$said")
}

is() { [ "${fact[$1.$2]:-}" = "$3" ]; } # SITE NAME VALUE
writable() { is "$1" running yes && is "$1" read_only 0; }
is_replica() { [ -n "${fact[$1.source]:-}" ]; }

# Succeeds if SITE has every transaction that OTHER had at the last `look`. Otherwise $said names the missing ones.
has_all_of() { # SITE OTHER [SECONDS-TO-WAIT]
    at "$1" $((${3:-0} + 20)) await_history "${fact[$2.history]}" "${fact[$2.position]}" "${fact[$2.id]}" "${3:-0}"
}

# After a failed has_all_of: does the list of missing transactions name one that this server wrote itself?
names_own() { [[ $said =~ (-${fact[$1.id]}-|${fact[$1.id]}:) ]]; } # SITE

follow() { at "$1" 40 follow "${address[$2]}" "${port[$2]:-3306}" "${3:-}"; } # SITE SOURCE [ON: acknowledge commits]

# Waits until a replica applies what its source sends. The threads also run for a moment before the source rejects them.
await_stream() { # SITE SOURCE SECONDS
    local deadline=$((SECONDS + $3)) seen='' position
    look "$2" || return
    while look "$1"; do
        position=${fact[$1.position]:-}
        if is "$1" threads 'Yes Yes'; then
            if [ -n "$seen" ] && { [ "$seen" != "at $position" ] || has_all_of "$1" "$2"; }; then return 0; fi
            seen="at $position"
        else
            seen=''
        fi
        said=${fact[$1.error]:-} said=${said:-it makes no progress}
        [[ $SECONDS -lt $deadline && ${fact[$1.threads]:-No} != *No* ]] || return 1
        sleep 0.5
    done
    return 1
}
