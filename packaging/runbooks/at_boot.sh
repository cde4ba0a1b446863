# shellcheck shell=bash disable=SC2154
# The part of a boot fence that all products share. boot-fence.sh puts it between on_machine.sh and the product's files, which define:
#   starts_writable      succeeds if the server is stopped, and would accept writes after a start
#   ask SITE             prints the state of another server. It must start its client through `in_time`.
#   has_replaced ANSWER  succeeds only if that state proves that the other server has replaced this one
#   fence_stopped        stores the fence
#   check_own_state      for preflight: fails if has_replaced could not read the state of this server

ANSWER_SECONDS=5
REJECTED=113 # the status of `ask` for a login that must not be repeated, because the server may lock the account
script_file=$(realpath "$0")

# No hook reads this output.
report() { :; }
stop_with() { say "$2"; exit 1; }

update_file() { # PATH MODE GROUP CONTENT
    [[ ! -f $1 || $(<"$1") != "$4" || $(stat -c '%a %G' "$1") != "$2 $3" ]] || return 0
    (umask 022 && mkdir -p "${1%/*}" && umask 077 && printf '%s\n' "$4" >"$1.new")
    chgrp "$3" "$1.new"
    chmod "$2" "$1.new"
    sync "$1.new"
    mv -f "$1.new" "$1"
    say "Wrote $1."
}

install_for() { # UNIT
    local unit owner group script
    ((EUID == 0)) || fail "Run --install as root."
    [[ $(systemctl show --value -p LoadState -- "$1") == loaded ]] || fail "systemd has no unit $1. Name the one that starts the database."
    unit=$(systemctl show --value -p Id -- "$1")
    # Debian's postgresql.service only groups the units of the clusters.
    [[ $unit == *.service && $(systemctl show --value -p ExecStart -- "$unit") != *'path=/bin/true '* ]] ||
        fail "$unit does not start a database. Name the unit of the server, such as postgresql@15-main."
    { owner=$(stat -L -c %U "$data") && [[ $owner != root ]]; } || fail "$data is not a data directory. Is this the database machine of $site?"
    group=$(id -gn "$owner") script=$BOOT_FENCES/${unit%.service}
    update_file "$script" 750 "$group" "$(<"$script_file")"
    update_file "/etc/systemd/system/$unit.d/fairway-boot-fence.conf" 644 root "\
# Fences a primary that another server has replaced. With \"-\" the database also starts after an error.
# With \"+\" the script sees the same files as the hooks, which the unit may hide.
[Service]
ExecStartPre=-+$(command -v runuser) -u $owner -- timeout -k 1 $seconds $script"
    systemctl daemon-reload
}

# In hundredths of a second. The wall clock may jump during a boot.
read_uptime() { read -r uptime _ </proc/uptime && uptime=$((10#${uptime/./})); }

in_time() { # COMMAND...
    local left
    read_uptime
    left=$((deadline > uptime ? deadline - uptime : 1))
    timeout --foreground -s KILL "${left}e-2" "$@"
}

# The network may come up after this script has started, so a failure is retried.
keep_asking() { # SITE
    local answer status cause='it does not respond'
    until capture answer ask "$1"; do
        status=$?
        [[ ! $errors || $errors == *Killed* ]] || cause=$errors
        read_uptime
        ((status != REJECTED && uptime + 50 < deadline)) || { printf 'failed %s %s\n' "$1" "${cause//[$'\n\t']/ }"; return; }
        sleep 0.2
    done
    printf 'answered %s %s\n' "$1" "${answer//$'\n'/ }"
}

# Prints a line for each other server as soon as it has answered or the time is over. The lock keeps long lines whole.
ask_all() {
    local other line
    read_uptime
    deadline=$((uptime + ANSWER_SECONDS * 100))
    for other in "${!peers[@]}"; do
        { line=$(keep_asking "$other") && flock 8 && echo "$line"; } 8<"$script_file" 2>/dev/null &
    done
    wait
}

check_boot_fence() {
    local status other answer problems=''
    check_own_state
    while read -r status other answer; do
        [[ $status == answered ]] || problems+="${problems:+; }it cannot query $other (${answer%.})"
    done < <(ask_all)
    [[ ! $problems ]] || fail "$problems"
}

fence_if_replaced() {
    local status other answer
    # A hook holds this lock while it starts the server.
    flock -n "$data" true && starts_writable || return 0
    while read -r -u 7 status other answer; do
        if [[ $status != answered ]]; then
            say "Fairway's boot fence cannot query $other: $answer"
        elif has_replaced "$answer"; then
            fence_stopped
            say "The primary in $other has replaced this database, so it is fenced and starts read-only. The hook rejoin makes it a standby."
            return
        fi
    done 7< <(ask_all)
    say "Fairway's boot fence has no proof that this database was replaced, so it starts writable."
}

# The last line of the script calls this.
boot_fence() { "$action"; }

case $#/${1:-} in
0/) action=fence_if_replaced ;;
2/--install) install_for "$2"; exit ;;
3/--check) [[ $2 == "$site" && $3 -ef $data ]] || exit 3; action=check_boot_fence ;; # for preflight, with a datacenter and a data directory
*) say "Usage: bash $0 --install UNIT"; [[ ${1:-} == --help ]]; exit ;;
esac
