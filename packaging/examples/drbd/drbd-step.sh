#!/bin/sh
# The forced command of the hooks' key, on a DRBD machine. The resource has one volume and one peer.
#
#     SSH_ORIGINAL_COMMAND=STEP drbd-step.sh
case ${1:-} in -h | --help) exec sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "$0" ;; esac
set -eu
resource=shop device=/dev/drbd0 directory=/srv/shop unit=shop.service saved=/var/backups
PATH=/usr/sbin:/usr/bin:/sbin:/bin

has() {
    state=$(drbdsetup events2 "$resource" --now) || exit 1
    echo "$state" | grep -Eq "^exists $1"
}
is_primary() { has 'resource .* role:Primary'; }
is_stand_alone() { ! has 'connection ' || has 'connection .* connection:StandAlone'; }
refuse() { echo "$(hostname): $1"; exit 113; }

require_current() {
    has 'peer-device .* replication:(Established|Verify)' || refuse "the copy is disconnected or resynchronizing."
    has 'device .* disk:UpToDate' || refuse "the copy is not UpToDate."
}

start() {
    drbdadm primary "$resource"
    mountpoint -q "$directory" || mount "$device" "$directory"
    systemctl start "$unit"
}

save_volume() {
    image=$(mktemp "$saved/$resource-$(date +%F)-XXXXXX")
    dd if="$(drbdadm sh-ll-dev "$resource")" of="$image" bs=1M iflag=direct conv=fsync || { rm "$image"; exit 1; }
    echo "FAIRWAY_LOST_COMMITS=unknown $image"
}

# A step whose hook has timed out may still be running.
exec 9>"/run/drbd-step-$resource.lock"
flock -w 10 9 || { echo "$(hostname): another step is still running." >&2; exit 1; }

case ${SSH_ORIGINAL_COMMAND:-} in
inspect) ls -d "$device" "$directory" "$saved" >/dev/null && systemctl cat "$unit" >/dev/null ;;
role) if is_primary; then echo Primary; else echo Secondary; fi ;;
require-current) require_current ;;
start) start ;;
take-over)
    # The demotion arrives through the same connection as the writes, and after them.
    if ! is_primary; then
        has 'connection .* role:Secondary' || refuse "the copy has not received the demotion of its peer."
        require_current
    fi
    start ;;
stop)
    systemctl stop "$unit"
    if mountpoint -q "$directory"; then umount "$directory"; fi
    if [ -e /proc/drbd ] && is_primary; then drbdadm secondary "$resource"; fi ;;
connect) if is_stand_alone; then drbdadm connect "$resource"; fi ;;
follow)
    has 'resource .* role:Secondary' || refuse "the resource is down, or still primary."
    if is_stand_alone; then
        save_volume
        drbdadm connect --discard-my-data "$resource"
    else
        has 'peer-device .* replication:(Established|SyncTarget)' || refuse "the copy has not connected yet."
    fi ;;
*) refuse "unknown step." ;;
esac
