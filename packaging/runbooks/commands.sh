# shellcheck shell=bash disable=SC2154
# For preflight, on a database machine: checks that the login may run the shell commands of the settings. It runs none of them.
# The functions fail for a command that cannot run. If they cannot tell, they set $doubt to the reason.

# Whether their command can run depends on their arguments.
LAUNCHERS='sh|bash|dash|env|nice|ionice|nohup|setsid|timeout|flock|xargs|ssh'
# They get their permission from a policy or a daemon.
GATEKEEPERS='sudo|doas|su|runuser|pkexec|systemctl|systemd-run|service|docker|podman'

# The last matching rule decides. This knows only plain commands and wildcards, so a failure does not prove that a password is needed.
has_rule_without_password() { # OUTPUT of sudo -ll, USER, COMMAND as sudo has resolved it
    local line program default=1 status=1 rule_status='' applies=''
    while IFS= read -r line; do
        case $line in
        'Sudoers entry:'* | 'LDAP Role:'*) rule_status=$default applies='' ;;
        '    RunAsUsers: '*) [[ " ${line//,/} " != *\ @(ALL|"$2")\ * ]] || applies=1 ;;
        '    Options: '*'!authenticate'*) rule_status=0 ;;
        '    Options: '*authenticate*) rule_status=1 ;;
        $'\t'*)
            line=${line#$'\t'} program=${line%% *}
            [[ ! $program -ef ${3%% *} ]] || line=${3%% *}${line#"$program"}
            # shellcheck disable=SC2053 # a rule may have wildcards
            [[ $applies && ($line == ALL || $3 == $line || ${3%% *} == $line) ]] || continue
            status=$rule_status
            ;;
        *) [[ $rule_status || ! $line =~ (^\ +|,\ )!authenticate(,|$) ]] || default=0 ;;
        esac
    done < <(echo "$1")
    return "$status"
}

# `sudo -l COMMAND` also succeeds for a rule that needs a password, if any other rule needs none.
inspect_sudo() { # SETTING SUDO ARGUMENT...
    local setting=$1 sudo=(env LC_ALL=C "$2" -n -k) user=root resolved rules errors
    shift 2
    while [[ ${1:-} == -* ]]; do
        case $1 in
        -n | --non-interactive | -H | --set-home | --) ;;
        -u | --user) user=${2:-} && shift ;;
        *) doubt="it gives sudo the option ${1%%=*}"; return 0 ;;
        esac
        shift || break
    done
    [[ ${1:-=} != *=* ]] || { doubt="it gives sudo a variable, or no program"; return 0; }
    if ! retried capture rules "${sudo[@]}" -ll; then
        # With `listpw`, only the list may need a password.
        "${sudo[@]}" -v &>/dev/null || fail "sudo does not permit $setting without a password (${errors##*$'\n'}). Add a NOPASSWD rule for $(id -un)."
        doubt="sudo does not list its rules"
    elif ! retried capture resolved "${sudo[@]}" -l -u "$user" -- "$@"; then
        fail "sudo does not permit $setting${errors:+ (${errors##*$'\n'})}. Compare it with the output of sudo -l for $(id -un)."
    elif ((EUID != 0)) && ! has_rule_without_password "$rules" "$user" "$resolved"; then
        doubt="the sudo rule that permits it may need a password"
    fi
}

is_script_with_gatekeeper() { # PROGRAM
    local first=''
    [[ -r $1 ]] && LC_ALL=C IFS= read -r -n 256 first <"$1" || return 1
    [[ $first =~ ^#!.*[/\ ](ba|da)?sh(\ |$) ]] && grep -Eq "^([^#]*[[:space:];&|(/])?($GATEKEEPERS)[[:space:]]" "$1"
}

inspect_program() { # SETTING PROGRAM [ARGUMENT...]
    local path name=${2##*/}
    if [[ $2 == *=* ]]; then
        doubt="it sets a variable"
    elif [[ $(type -t -- "$2") == @(builtin|keyword) ]]; then
        [[ $2 == @(:|true|echo) ]] || doubt="it uses the shell's $2"
    elif ! path=$(type -P -- "$2") || [[ ! -x $path ]]; then
        fail "$1 runs $2, which is not installed, or which $(id -un) may not execute."
    elif [[ $name == sudo ]]; then
        inspect_sudo "$@"
    elif [[ $name =~ ^($LAUNCHERS)$ ]]; then
        doubt="it runs another program through $name"
    elif ((EUID != 0)) && { [[ $name =~ ^($GATEKEEPERS)$ ]] || is_script_with_gatekeeper "$path"; }; then
        doubt="$name may need a permission that $(id -un) lacks"
    fi
}

# Understands words without expansions, the operators && ; and &, and redirections that discard output. It stops at the first doubt,
# because the rest may depend on that part.
inspect_command_list() { # SETTING COMMAND
    local rest="$2;" words=()
    local word=$'^ *(([-+,./:=@%_[:alnum:]]|\'[^\']*\'|"[^"$`\\]*")+)([ ;&\n].*)' discard='^ *([12&]?>>? */dev/null|< */dev/null|2>&1)(.*)'
    local operator=$'^ *(&&|[;&\n])(.*)'
    while [[ $rest && ! $doubt ]]; do
        if [[ $rest =~ $discard ]]; then
            rest=${BASH_REMATCH[2]}
        elif [[ $rest =~ $word ]]; then
            rest=${BASH_REMATCH[3]}
            eval "words+=(${BASH_REMATCH[1]})" # only removes the quotes
        elif [[ ! $rest =~ ^\ *\&\> && $rest =~ $operator ]]; then
            rest=${BASH_REMATCH[2]}
            ((${#words[@]} == 0)) || inspect_program "$1" "${words[@]}"
            words=()
        else
            ((${#words[@]} == 0)) || inspect_program "$1" "${words[0]}"
            doubt="it is not a plain command"
        fi
    done
}

# The messages omit the command, which may have a password.
inspect_command() { # NAME of the setting, COMMAND
    local doubt=''
    inspect_command_list "$1[$site]" "$2"
    [[ ! $doubt ]] || say "FAIRWAY_WARNING=It is unknown whether $1[$site] can run, because $doubt. Try it as $(id -un) on the standby." >&2
}

inspect_settings() { # NAME...
    local setting_name
    for setting_name; do inspect_command "$setting_name" "${!setting_name}"; done
}
