#!/bin/bash
# The hooks of a DRBD resource, on a name server. Exit status 113 is a refusal.
#
#     FAIRWAY_STEP=HOOK FAIRWAY_FROM=DATACENTER FAIRWAY_TO=DATACENTER drbd-hook.sh
case ${1:-} in -h | --help) exec sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "$0" ;; esac
set -eu
declare -A host=([east]=10.1.0.7 [west]=10.2.0.7)
power_off=/etc/fairway/power-off
from=$FAIRWAY_FROM to=$FAIRWAY_TO no_loss=${FAIRWAY_NO_LOSS:-}

at() { # DATACENTER STEP [SECONDS]
    timeout --foreground "${3:-0}" ssh -nT -i /etc/fairway/drbd_hook_key -o UserKnownHostsFile=/etc/fairway/known_hosts \
        -o BatchMode=yes -o ConnectTimeout=5 -o ServerAliveInterval=5 "root@${host[$1]}" "$2"
}
refuse() { echo "$1"; exit 113; }

case $FAIRWAY_STEP in
preflight)
    at "$from" inspect
    at "$to" inspect
    [[ -x $power_off ]] || echo "FAIRWAY_CANNOT_FENCE=$power_off is not an executable program" ;;
fence)
    if [[ $no_loss == 1 ]]; then
        at "$to" require-current
        at "$from" stop
    elif ! at "$from" stop 20; then
        "$power_off" "$from"
        echo "FAIRWAY_POWERED_OFF=${host[$from]} was switched off"
    fi ;;
promote)
    if [[ $no_loss == 1 ]]; then at "$to" take-over; else at "$to" start; fi ;;
unfence)
    # An unreachable target (255) is one reason for a rollback.
    role=$(at "$to" role) || (($? == 255))
    [[ $role != Primary ]] || refuse "$to has been promoted, so $from stays fenced."
    at "$from" start ;;
rejoin)
    [[ $(at "$to" role) == Primary ]] || refuse "$to is not a running primary."
    role=$(at "$from" role) || refuse "$from is unreachable, or has not loaded DRBD."
    [[ $role != Primary || ${FAIRWAY_SUPERSEDED:-} != 1 ]] || at "$from" stop
    at "$to" connect
    at "$from" follow
    at "$to" connect ;; # a split brain disconnects both sides
*) refuse "There is no hook $FAIRWAY_STEP." ;;
esac
