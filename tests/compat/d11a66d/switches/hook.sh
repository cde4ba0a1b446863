#!/bin/sh
# Every hook. It appends its step to NAME.ran, and sets the role and the epoch of a site in NAME-SITE.role.
# The file NAME.STEP can name a fault: `hangs` or `fails`, each also `-at-end`, `is-slow` (its effect is delayed) or `breaks-target`.
set -e
cd "$(dirname "$0")"
name=${FAIRWAY_SERVICE%%.*}
fault=$(cat "$name.$FAIRWAY_STEP" 2>/dev/null || true)
become() { echo "$2" >"$name.$$" && mv "$name.$$" "$name-$1.role"; }
promote() { grep -q primary "$name-$FAIRWAY_TO.role" || become "$FAIRWAY_TO" "primary 4"; }

echo "$FAIRWAY_STEP $FAIRWAY_FROM $FAIRWAY_TO ${FAIRWAY_NO_LOSS:-0} $FAIRWAY_ID" >>"$name.ran"
case $fault in
hangs) exec sleep 600 ;;
fails) exit 1 ;;
is-slow) exit 0 ;;
breaks-target) touch "$name-$FAIRWAY_TO.unhealthy" && sleep 3 ;; # until the probes have noticed it
esac
case $FAIRWAY_STEP in
fence) become "$FAIRWAY_FROM" "fenced 3" ;;
unfence) become "$FAIRWAY_FROM" "primary 3" ;;
promote) promote ;;
failback) become "$FAIRWAY_FROM" "fenced 3" && promote ;;
rejoin) become "$FAIRWAY_FROM" "standby 4" ;;
esac
[ "$fault" != hangs-at-end ] || exec sleep 600
[ "$fault" != fails-at-end ]
