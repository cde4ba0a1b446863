# shellcheck shell=bash disable=SC2154
# What the hooks for cold standbys share on a site's machine. `at` in hooks.sh sends it there, followed by the product's machine.sh.
#
# A machine.sh sets $lock_file, and defines these functions:
#   describe                        reports @role (primary, standby, or none), and for a healthy one @lag in seconds and @system;
#                                   or @unhealthy with the reason. A primary may report @read_only (true or false).
#   inspect ROLE                    verifies what the other functions need, for preflight
#   fence NO_LOSS                   in a failover reports @writable for a primary that accepts writes, and then @stopped as soon as
#                                   its application is stopped
#   unfence
#   final_state                     reports @final: what the standby must have in order to lose no write of this fenced primary
#   prepare_copy NO_LOSS FINAL OBSTACLE
#                                   the slow part of a promotion, after which no client writes yet. OBSTACLE is the reason why FINAL is
#                                   empty. Reports @restored if the site is still a standby, which `stop_database` then makes cold again.
#   confirm_fence                   fences an old primary that has booted, or refuses. Reports @writable if it accepts writes.
#   start_site                      completes the promotion, and starts the application
export LC_ALL=C TZ=UTC

progress() { echo "FAIRWAY_PROGRESS=$site: $*"; }
seconds_left() { echo $((seconds - SECONDS)); }

# Runs the shell command in a setting. What it starts inherits neither the lock nor the connection.
run_setting() { # NAME
    local log status=0
    log=$(mktemp)
    bash -c "${!1}" >"$log" 2>&1 9>&- || status=$?
    [[ $status == 0 ]] || set -- "$1" "$(tail -n 3 "$log")"
    rm -f "$log"
    [[ $status == 0 ]] || fail "$1[$site] exited with $status${2:+: $2}"
}

# Excludes other hooks until this one ends, and rejects a fencing token that is lower than an earlier one.
# A fence sets $unwritable to `hung`, so that a machine with a read-only or full disk is cut off.
lock() {
    local highest problem="$lock_file cannot be written. Check its volume."
    [[ ! -e $lock_file || -O $lock_file || -w $lock_file ]] || fail "$lock_file does not belong to $(id -un)."
    exec 9>>"$lock_file" || stop_with "${unwritable:-failed}" "$problem"
    flock -w $((seconds / 2)) 9 || fail "Another hook is changing this machine. Run the step again."
    [[ $token ]] || return 0
    highest=$(tail -n 1 "$lock_file") || stop_with "${unwritable:-failed}" "$problem"
    check_token "$highest" "$lock_file"
    { echo "$token" >&9 && sync "$lock_file"; } || stop_with "${unwritable:-failed}" "$problem"
}

is_locked() {
    local status=0
    [[ ! -r $lock_file ]] || flock --nonblock --shared --conflict-exit-code 75 8 8<"$lock_file" || status=$?
    ((status == 75))
}

# For the check: `describe`, and @changing if a hook was at work meanwhile.
observe() {
    ! is_locked || echo "@changing 1"
    describe
    ! is_locked || echo "@changing 1"
}
