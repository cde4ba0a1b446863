# shellcheck shell=bash disable=SC2034,SC2154
# What the hooks of all products share. Each common.sh sources it after setting $configuration and the defaults of its settings.

# The comment at the top of each hook is its help.
if [[ " $* " == *' --help '* || " $* " == *' -h '* ]]; then
    echo "Usage: FAIRWAY_FROM=DATACENTER FAIRWAY_TO=DATACENTER ${0##*/}"
    sed -n '1d; /^#/!q; /^# shellcheck/d; s/^# \{0,1\}//p' "$0"
    echo "The settings are in $configuration."
    exit 0
fi

# Clients repeat statements and URLs in their errors, and the output of a hook reaches the pager's vendor.
without_passwords() { # TEXT
    [[ ${1,,} =~ password|pwd=|:// ]] || { printf '%s\n' "$1"; return 0; }
    sed -E -e "s/String '.*' (is too long for)/The string \\1/" -e "s/(_password )'[^']*'?/\\1***/gI" \
        -e "s/(password *= *|pwd=)('([^'\\]|''|\\\\.)*'?|[^ ]+)/\\1***/gI" -e 's,(://[^:/@ ]+:)[^/ ]+@,\1***@,g' < <(printf '%s\n' "$1")
}

# A link can fail, or a slow power switch act, while `rejoin` runs. So a failure is a refusal if this command finds that a site is or was
# unreachable. Fairway ignores the lost commits of a refusal, so `rejoin` clears the command when it has some to report.
fairway_refuses_if=''
exit_failed() {
    local has_lost_site=$fairway_refuses_if
    fairway_refuses_if=''
    [[ $has_lost_site ]] && "$has_lost_site" && exit 113
    exit 1
}

fail() { without_passwords "$*" >&2; exit_failed; }
# For promote: the target is still a standby. For fence and rejoin: nothing was changed.
refuse() { without_passwords "$*" >&2; exit 113; }

# For preflight: names the server that `promote` will act on.
report_target() { # HOST [PORT]
    if [[ $1 == *:* && ${2:-} ]]; then echo "FAIRWAY_PROMOTES=[$1]:$2"; else echo "FAIRWAY_PROMOTES=$1${2:+:$2}"; fi
}

# Fails if a later hook has been here. The machines get this function, too.
check_token() { # HIGHEST WHERE_IT_IS_STORED
    ((${1:-0} <= token)) || fail "hook number $1 has made a later change, so number $token does nothing (see $2)."
}

hooks_directory=${BASH_SOURCE[0]%/*}
# shellcheck source=read_settings.sh
. "$hooks_directory/read_settings.sh"
# shellcheck source=jobs.sh
. "$hooks_directory/jobs.sh"
# shellcheck source=agents.sh
. "$hooks_directory/agents.sh"
# shellcheck source=cut_off.sh
. "$hooks_directory/cut_off.sh"

# ---- The sites and the time

token=${FAIRWAY_TOKEN:-}
from=${FAIRWAY_FROM:-} to=${FAIRWAY_TO:?must name the target datacenter} no_loss=${FAIRWAY_NO_LOSS:-}
[[ $from != "$to" ]] || fail "The old primary and the target are both $to: name two datacenters."

# In a failover, the fence gives a running primary this long to send its remaining writes.
SENDING_SECONDS=10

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

# For rejoin with PostgreSQL and Patroni: prints the command that rewinds a site without keeping a copy of its data.
discard_command() { # VARIABLE that names the settings file, SITE, [OPTION]
    printf 'runuser -u %q -- ' "$(id -un)"
    [[ ! ${!1:-} ]] || printf 'env %s=%q ' "$1" "$configuration"
    printf '%q %s--discard %q %q' "$hooks_directory/rejoin.sh" "${3:+$3 }" "$2" "$to"
}

hook() { FAIRWAY_SECONDS_LEFT=$(left) "$hooks_directory/$1.sh" "${@:2}"; } # NAME [ARGUMENT...]

# shellcheck source=remote_call.sh
. "$hooks_directory/remote_call.sh"
# shellcheck source=fence_driver.sh
. "$hooks_directory/fence_driver.sh"
