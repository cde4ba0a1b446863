# shellcheck shell=bash disable=SC2034,SC2154
# What the hooks of all products share. Each common.sh sources it after setting $configuration and the defaults of its settings.

fail() { echo "$*" >&2; exit 1; }
# For promote and failback: the target is still a standby. For rejoin: the site cannot be reached, and is unchanged.
refuse() { echo "$*" >&2; exit 113; }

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

# ---- cut_off: a function of the settings, or the path of a program

is_program() { [[ $1 == /* && -f $1 && -x $1 ]]; }

# Succeeds if there is a cut_off to run. Otherwise $lack is the reason.
has_cut_off() {
    ! declare -F cut_off >/dev/null || return 0
    lack="$configuration has no cut_off"
    [[ $cut_off ]] || return 1
    lack="cut_off in $configuration is $cut_off, which is not the absolute path of an executable file"
    is_program "$cut_off"
}

# The last resort of a fence. Ends the hook.
fence_by_cut_off() { # CAUSE
    local program=$cut_off advice="make sure that the databases of $from are off"
    has_cut_off || fail "${1%.}, and $lack: $advice"
    ! declare -F cut_off >/dev/null || program=cut_off
    echo "$1"
    "$program" "$from" || fail "${1%.}, and cut_off failed: $advice"
    echo "cut off $from"
    exit 0
}

# For preflight, which cannot try cut_off. Of a function it checks the program, if the function begins with an absolute path.
report_cut_off() {
    local first_word=$'^[^{]*\\{ *\n *(/[-+./_[:alnum:]]+)[ ;\n]'
    if has_cut_off; then
        [[ $(declare -f cut_off) =~ $first_word ]] && ! is_program "${BASH_REMATCH[1]}" || return 0
        lack="cut_off in $configuration runs ${BASH_REMATCH[1]}, which is not an executable file"
    fi
    echo "FAIRWAY_CANNOT_FENCE=$lack"
}
