# shellcheck shell=bash disable=SC2034,SC2154
# What the hooks for cold standbys share on the name server. Each common.sh sources it after setting $configuration, and $site_settings:
# the names of its settings that have an entry for each datacenter. A name that ends with ? is optional.
site_settings+=(host start_application stop_application)
declare -A fact "${site_settings[@]%\?}"
# shellcheck source=../shared.sh
. "${BASH_SOURCE[0]%/*}/shared.sh"

for site in ${from:+"$from"} "$to"; do
    for name in "${site_settings[@]}"; do
        entry="${name%\?}[$site]"
        [[ $name == *\? || ${!entry:-} ]] || fail "$configuration does not set $entry."
    done
done

# Runs a function of machine.sh on a site's machine, for at most $limit seconds (default: the time that is left).
at() { # SITE FUNCTION [ARGUMENT...]
    local name entry settings
    printf -v settings 'bin=%q lag_ms=%q\n' "${bin:-}" "${FAIRWAY_LAG_MS:-}"
    for name in "${site_settings[@]%\?}"; do
        entry="${name}[$1]"
        settings+=$(printf '%s=%q' "$name" "${!entry:-}")$'\n'
    done
    run_on_machine "$1" "${host[$1]}" "$(at_most "${limit:-$(left)}" 2)" "commands.sh host.sh machine.sh ${machine_parts:-}" "$settings" "${@:2}"
}

# For rejoin. Refuses while a machine is off or booting, or the new primary does not run.
require_both_sites() {
    local site
    [[ $from ]] || fail "usage: rejoin.sh FROM TO"
    for site in "$from" "$to"; do
        limit=20 at "$site" describe && continue
        [[ $outcome != failed ]] || fail "$problem"
        refuse "$problem Nothing was changed; run rejoin again when it is back."
    done
    [[ ${fact[role]:-} == primary ]] || refuse "$to is not a running primary. Nothing was changed; run rejoin again when it is."
}
