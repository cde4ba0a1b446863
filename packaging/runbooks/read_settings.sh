# shellcheck shell=bash disable=SC2034,SC2154
# Reads the settings file. It shares one shell with the hooks, which may reuse any name of its variables and functions. So its definitions
# are saved, and restored for each call of its code. Only names that begin with fairway_ are reserved.

# For the settings file.
fence_agent() { # SITE MACHINE AGENT OPTIONS_FILE [outside]
    [[ $# == 4 || ($# == 5 && $5 == outside) ]] || fail "$fairway_file: write fence_agent DATACENTER MACHINE AGENT OPTIONS_FILE [outside]"
    fairway_agents+=("$1" "$2" "$3" "$4" "${5:-}")
}

fairway_print_definitions() {
    local fairway_name
    while read -r fairway_name; do
        case $fairway_name in
        fairway_* | _ | BASH* | COMP_* | DIRSTACK | EPOCH*) ;;
        EUID | FUNCNAME | GROUPS | HISTCMD | LINENO | PIPESTATUS | PPID | RANDOM | SECONDS | SHELLOPTS | SRANDOM | UID) ;;
        *) declare -p "$fairway_name" ;;
        esac
    done < <(compgen -v)
    declare -f
}

# Replaces a subshell with a function or a program that the settings name. The declarations are local, and hide those of all callers.
fairway_exec() { # COMMAND...
    # A function may fill this variable on its first use, and must not find the fencing token there.
    local token=''
    eval "$fairway_definitions" 2>/dev/null || true
    [[ $(type -t "$1") != file ]] || exec "$@"
    "$@"
    exit "$?"
}

# Prints the problem of a regular file that is not text, and otherwise fails.
fairway_not_text() { # FILE
    [[ -f $1 && -r $1 ]] && LC_ALL=C IFS= read -r -d '' _ <"$1" || return 1
    echo "$1 has NUL bytes, so it is in UTF-16 or is not text: save it as UTF-8"
}

remote=() cut_off='' fairway_agents=() fairway_file=$configuration
# How many database machines a site has, if it is more than one.
declare -A machine_count=()
[[ -r $configuration ]] || fail "cannot read $configuration: create it from sites.conf"
! fairway_problem=$(fairway_not_text "$configuration") || fail "$fairway_problem"
fairway_own_functions=$(declare -f fail refuse without_passwords report_target check_token)
fairway_earlier_names=$'\n'$(compgen -A function)$'\n'

# The hooks could not reuse the name of a constant, so it becomes a variable. With -gG, `declare` chooses the scope as `readonly` does.
# The word after an alias that ends with a space is expanded, too.
shopt -s expand_aliases
alias -- readonly='declare -gG' declare='declare ' -r='' -ra=-a -ar=-a -rA=-A -Ar=-A -ri=-i -ir=-i -rx=-x -xr=-x
# The file is read outside of a function, in which its `declare` would be local.
# shellcheck source=/dev/null
if [[ -f $configuration ]] && LC_ALL=C grep -qs -e $'\r$' -e $'^\xef\xbb\xbf' "$configuration"; then
    . <(LC_ALL=C sed -e $'1s/^\xef\xbb\xbf//' -e $'s/\r$//' "$configuration")
else
    . "$configuration"
fi
unalias -a
shopt -u expand_aliases
fairway_definitions=$(fairway_print_definitions)

# The hooks also call a function that has the name of a program, such as curl.
while read -r fairway_name; do
    [[ $fairway_earlier_names == *$'\n'"$fairway_name"$'\n'* ]] || eval "function $fairway_name { (fairway_exec $fairway_name \"\$@\"); }"
done < <(compgen -A function)
eval "$fairway_own_functions"
configuration=$fairway_file hooks_directory=${BASH_SOURCE[0]%/*}
