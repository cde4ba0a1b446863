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

# Runs a function of machine.sh on a site's machine, for at most $limit seconds (default: the time that is left). Its output is printed
# as it arrives. On failure $problem and $outcome are those of remote_call, or `refused` if the function declined.
at() { # SITE FUNCTION [ARGUMENT...]
    local site=$1 seconds name entry
    seconds=$(at_most "${limit:-$(left)}" 2)
    remote_call "$site" "${host[$site]}" "$seconds" "timeout -k 1 $seconds bash -s" < <(
        exec 2>/dev/null
        printf '{\necho "@reached 1"\nsite=%q seconds=%q token=%q bin=%q\n' "$site" "$seconds" "${FAIRWAY_TOKEN:-}" "${bin:-}"
        for name in "${site_settings[@]%\?}"; do
            entry="${name}[$site]"
            printf '%s=%q\n' "$name" "${!entry:-}"
        done
        cat "$hooks_directory/host.sh" "$hooks_directory/machine.sh"
        printf '%q ' "${@:2}"
        printf '\necho "@done 1"\n} </dev/null\n'
    ) && [[ ${fact[done]:-} ]] && return
    [[ ${fact[status]:-} != 0 ]] || outcome=failed problem="remote in $configuration does not pass its standard input to $site."
    [[ ! ${fact[error]:-} ]] || outcome=${fact[outcome]} problem="$site: ${fact[error]}"
    return 1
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
