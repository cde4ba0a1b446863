# shellcheck shell=bash disable=SC2034,SC2154
# Runs on the machine that uses the image, after host.sh, which describes the functions.
read -ra options <<<"$rbd_options"
lock_file=$HOME/.fairway-rbd-${image//\//-}

# Without a monitor or a manager, rbd waits indefinitely. --foreground keeps it in the process group that the hook's time limit ends.
rbd() { timeout --foreground "${patience:-$seconds}" rbd "${options[@]}" "$@" 9>&-; }
must() { local said; said=$(rbd "$@" 2>&1) || fail "rbd $* failed: ${said:-timeout}"; }

# Sets $primary to true, false, or `missing` while a resynchronization has deleted the image, and $system to its global id.
read_image() {
    local info mode
    if ! info=$(rbd info --format json "$image" 2>&1); then
        [[ $info ]] || stop_with hung "Ceph did not respond in time."
        [[ $info == *"error opening image"*"(2) No such file"* ]] || fail "rbd info $image failed: $info"
        primary=missing system=''
        return
    fi
    read -r mode primary system < <(jq -r '.mirroring | "\(.mode) \(.primary) \(.global_id)"' <<<"${info##*$'\n'}") ||
        fail "Cannot read the output of rbd info. Is jq installed?"
    [[ $mode == snapshot ]] || fail "Snapshot mirroring is not enabled for $image."
}

# Prints the newest complete mirror snapshot: `own` or `copy`, its state, and its id in the cluster that took it.
newest_snapshot() {
    rbd snap ls --all --format json "$image" | jq -r '
        map(select(.namespace.type == "mirror" and .namespace.complete and .namespace.primary_mirror_uuid != "")) | max_by(.id) // empty
        | if .namespace.primary_mirror_uuid then "copy \(.namespace.state) \(.namespace.primary_snap_id)"
          else "own \(.namespace.state) \(.id)" end'
}

read_snapshot() { obtain snapshot "the snapshots of $image" newest_snapshot; }

is_complete_copy() {
    local snapshot
    [[ $primary == false ]] || return 1
    read_snapshot
    [[ $snapshot == copy* ]]
}

# Sets $state and $description as rbd-mirror has last reported them, and $as_of to the time of the copy's data if that is known.
# local_snapshot_timestamp is the time at which the primary took the newest snapshot that the copy has completely.
read_status() {
    IFS=$'\t' read -r state description as_of < <(rbd mirror image status --format json "$image" 2>/dev/null | jq -r '
        [.state // "down+unknown", (.description // "" | sub(", [{].*"; "") | if . == "" then "-" else . end),
         if .description == "remote image is not primary" and $demoted then .last_update | strptime("%Y-%m-%d %H:%M:%S") | mktime
         else (.description // "" | capture("\"local_snapshot_timestamp\":(?<time>[0-9]+)").time) // "" end] | @tsv' \
        --argjson demoted "${1:-false}") || state=unknown description="rbd mirror image status did not respond" as_of=''
}

describe() {
    local snapshot demoted=false
    read_image
    echo "@system $system"
    case $primary in
    true) echo "@role primary"; return ;;
    missing) printf '@role none\n@unhealthy %s does not exist\n' "$image"; return ;;
    esac
    # A demoted image may have diverged, so it is a standby only once it has received a snapshot.
    echo "@role none"
    read_snapshot
    if [[ $snapshot != copy* ]]; then
        printf '@unhealthy %s is not primary, and has no snapshot of the current primary\n' "$image"
        return
    fi
    [[ $snapshot != 'copy demoted'* ]] || demoted=true
    patience=3 read_status "$demoted"
    printf '@role standby\n@detail %s: %s\n' "$state" "$description"
    [[ ! $as_of ]] || echo "@lag $((EPOCHSECONDS - as_of))"
    [[ $description != split-brain* ]] || echo "@unhealthy $state: $description"
}

inspect() { # ROLE
    local program
    for program in rbd jq flock; do type -P "$program" >/dev/null || fail "$program is not installed."; done
    [[ -w $HOME && (! -e $lock_file || -w $lock_file) ]] || fail "$HOME or $lock_file is not writable."
    inspect_settings start_application stop_application restart_mirror
    [[ $restart_mirror ]] ||
        say "FAIRWAY_WARNING=A failover to $site cannot complete if the primary's cluster is lost during the transfer of a snapshot. Set restart_mirror[$site]."
    patience=10 read_image
    echo "@system $system"
    if [[ $1 == primary ]]; then
        [[ $primary == true ]] || fail "$image is not primary."
    else
        is_complete_copy || fail "$image is not a complete copy of the primary."
        patience=10 read_status
        [[ $state == up+* && $state != up+error ]] || fail "rbd-mirror does not replay $image ($state: $description)."
    fi
}

take_snapshot() { # [OPTION...]
    local said
    said=$(rbd mirror image snapshot "$@" "$image" 2>&1) || fail "rbd mirror image snapshot failed: ${said:-timeout}"
    echo "@snapshot ${said##*Snapshot ID: }"
}

# rbd-mirror watches the primary's image. If it has just lost its link, the request to quiesce waits 30 s for it, while a client with a
# quiesce hook keeps its file system frozen.
snapshot_if_primary() {
    unwritable=hung lock
    read_image
    [[ $primary != true ]] || take_snapshot --skip-quiesce
}

# A later snapshot counts, too: its id is higher, and rbd-mirror removes the earlier ones.
has_received() { # ID
    local origin id
    read -r origin _ id <<<"$(newest_snapshot 2>/dev/null)"
    [[ $origin == copy ]] && ((id >= $1))
}

await_snapshot() { # ID
    progress "waiting for a snapshot of $image, to test the mirror"
    until has_received "$1"; do
        (($(seconds_left) > 3)) ||
            refuse "A new snapshot of $image has not arrived in time. Check that rbd-mirror reaches the primary's cluster, and try again."
        sleep 1
    done
}

demote() {
    read_image
    [[ $primary != true ]] || must mirror image demote "$image"
}

fence() { # NO_LOSS
    local said
    unwritable=hung lock
    if [[ ! $1 && $(patience=3 read_image && echo "$primary") == true ]]; then report writable 1; fi
    run_setting stop_application
    report stopped 1
    if [[ $1 ]]; then
        demote
    elif ! said=$(patience=10 demote); then
        # The failure of Ceph may be the reason for this failover.
        echo "$site: the application is stopped, but $image is not demoted: ${said##*@error }"
        return
    fi
    echo "$site: the application is stopped, and $image is demoted"
}

unfence() {
    lock
    read_image
    [[ $primary == true ]] || must mirror image promote "$image"
    run_setting start_application
}

final_state() {
    local snapshot
    read_snapshot
    [[ $snapshot == 'own demoted '* ]] || fail "$image is not demoted."
    echo "@final ${snapshot##* }"
}

await_final_snapshot() { # ID SECONDS
    local end=$((SECONDS + $2))
    progress "waiting for the final snapshot of $image"
    until [[ $(patience=10 newest_snapshot 2>/dev/null) == "copy demoted $1" ]]; do
        ((SECONDS < end)) || return 1
        sleep 1
    done
}

# Ceph rolls an incomplete snapshot back, but first waits until rbd-mirror has closed the image. A daemon that is reading from a lost
# cluster never does (src/librbd/mirror/snapshot/PromoteRequest.cc).
force_promotion() {
    local promotion end=$((SECONDS + 8))
    progress "promoting $image at its newest complete snapshot"
    must mirror image promote --force "$image" &
    promotion=$!
    while kill -0 "$promotion" 2>/dev/null && ((SECONDS < end)); do sleep 0.2; done
    if [[ $restart_mirror ]] && kill -0 "$promotion" 2>/dev/null; then
        progress "restarting rbd-mirror, which keeps $image open"
        run_setting restart_mirror
    fi
    wait "$promotion"
}

prepare_copy() { # NO_LOSS FINAL OBSTACLE
    lock
    read_image
    if [[ $primary != true ]]; then
        if_unknown=refused is_complete_copy || refuse "$image is not a complete copy of the primary."
        [[ ! $1 || $2 ]] || refuse "The final snapshot is unknown. $3"
        if [[ $2 ]] && await_final_snapshot "$2" $(($(seconds_left) / (${1:-0} ? 2 : 4))); then
            must mirror image promote "$image"
            echo "$site: $image has the final snapshot $2, and is promoted"
        else
            [[ ! $1 ]] || refuse "The final snapshot $2 has not arrived. Check rbd-mirror, or raise the timeout of promote."
            force_promotion
            echo "$site: $image is promoted by force"
        fi
    fi
}

# A forced promotion can be undone only by deleting the copy, so the old primary yields. `rejoin` saves its writes.
confirm_fence() {
    case $(patience=4 read_image && echo "$primary") in
    false | missing) ;;
    true) echo "@writable 1"; fence '' ;;
    *) lock; run_setting stop_application ;; # its Ceph cluster may still be starting
    esac
}

start_site() {
    lock
    progress "starting the application"
    run_setting start_application
}

# ---- Rejoin

step_down() { # SUPERSEDED
    lock
    read_image
    [[ $primary != true || $1 ]] || fail "$image is primary, and Fairway has not replaced it. Run fence.sh first."
    run_setting stop_application
    demote
}

# The copy has its final name only when it is complete.
save_diverged() {
    local copy
    copy=$image.diverged-$(date +%Y%m%dT%H%M%SZ)
    progress "saving the diverged image as $copy"
    rbd rm --no-progress "$image.saving" &>/dev/null || true
    must cp --no-progress "$image" "$image.saving"
    must rename "$image.saving" "$copy"
    echo "@saved $copy"
}

# Waits until a snapshot of the new primary has arrived. A resynchronization deletes the image, so it follows a successful copy only.
follow() { # SNAPSHOT
    local origin id resynchronizing=''
    lock
    progress "waiting for rbd-mirror to replay $image"
    while (($(seconds_left) > 20)); do
        read -r origin _ id <<<"$(patience=5 newest_snapshot 2>/dev/null)"
        patience=5 read_status
        if [[ $origin == copy ]] && ((id >= $1)) && [[ $as_of ]]; then
            echo "$site: $image replays the new primary"
            return
        fi
        if [[ $description == split-brain* && $origin && ! $resynchronizing ]]; then
            save_diverged
            must mirror image resync "$image"
            resynchronizing=1
            progress "resynchronizing $image"
        fi
        sleep 2
    done
    # A large image takes longer than the hook. The check fails until the copy is complete.
    [[ $state == up+syncing || $state == up+replaying ]] || fail "rbd-mirror does not replay $image ($state: $description)."
    echo "$site: $image is still being synchronized"
}
