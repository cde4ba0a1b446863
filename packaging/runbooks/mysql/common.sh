# shellcheck shell=bash disable=SC2034
# Sourced by every hook: reads the configuration, and runs the functions of machine.sh on the database machines.
declare -A host data client server start address port filters backup spare fact
administrators=(root mysql) replication_user='' replication_password='' replication_options=''
configuration=${FAIRWAY_MYSQL:-/etc/fairway/mysql.conf}
# shellcheck source=shared.sh
. "${BASH_SOURCE[0]%/*}/shared.sh"

for site in $from "$to"; do
    for setting in host data client server start address; do
        entry="${setting}[$site]"
        [ -n "${!entry:-}" ] || fail "$configuration has no $entry"
    done
done
find_others "${!host[@]}"

# Leaves the output of a function of machine.sh in $said.
at() { # SITE SECONDS FUNCTION ARGUMENT...
    local -A fact
    run_on_machine "$1" "${host[$1]}" "$2" 'commands.sh machine.sh writes.sh channel.sh replication.sh' "$(printf '%s=%q\n' data "${data[$1]:-}" client "${client[$1]:-}" \
        server "${server[$1]:-}" start "${start[$1]:-}" backup "${backup[$1]:-}" spare "${spare[$1]:-}" \
        administrators "${administrators[*]} $replication_user" user "$replication_user" password "$replication_password" \
        options "$replication_options")" "${@:3}" >/dev/null
}

must() { at "$@" || fail "$said"; }

# Reads lines NAME=VALUE of $said into ${fact[SITE.NAME]}.
note_facts() { # SITE
    local name value
    while IFS='=' read -r name value; do fact[$1.$name]=$value; done < <(echo "$said")
}

# See `facts` in machine.sh.
look() { at "$1" "${2:-20}" facts && note_facts "$1"; } # SITE [SECONDS]

is() { [ "${fact[$1.$2]:-}" = "$3" ]; } # SITE NAME VALUE
writable() { is "$1" running yes && is "$1" read_only 0; }
is_replica() { [ -n "${fact[$1.source]:-}" ]; }

# Succeeds if SITE has every transaction that OTHER had at the last `look`. Otherwise $said names the missing ones.
has_all_of() { # SITE OTHER [SECONDS-TO-WAIT]
    at "$1" $((${3:-0} + 20)) await_history "${fact[$2.history]}" "${fact[$2.position]}" "${fact[$2.id]}" "${3:-0}"
}

# This is not the negation of has_all_of: both fail if the server cannot be queried.
lacks_some_of() { # SITE OTHER
    local status=0
    has_all_of "$1" "$2" || status=$?
    ((status == 3))
}

# After lacks_some_of: does the list of missing transactions name one that this server wrote itself?
names_own() { [[ $said =~ (-${fact[$1.id]}-|${fact[$1.id]}:) ]]; } # SITE

follow() { # SITE SOURCE [ON: acknowledge commits] [CHANNEL, if the site has none of its own]
    at "$1" 40 follow "${address[$2]}" "${port[$2]:-3306}" "${3:-}" "${4:-}"
}

# Waits until a replica applies what its source sends. The threads also run for a moment before the source rejects them.
await_stream() { # SITE SOURCE SECONDS
    local deadline=$((SECONDS + $3)) seen='' extended='' position
    look "$2" || return
    while look "$1"; do
        position=${fact[$1.position]:-}
        if is "$1" threads 'Yes Yes'; then
            if [ -n "$seen" ] && { [ "$seen" != "at $position" ] || has_all_of "$1" "$2"; }; then return 0; fi
            # On a slow machine, the first query can take all the time. It still gets its confirmation.
            [[ $seen || $extended ]] || { extended=1; ((SECONDS + 1 < deadline)) || deadline=$((SECONDS + 2)); }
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
