#!/bin/sh
# standby.sh SERVICE STEP: a hook that sets the role of a site in SERVICE-SITE.role, and prints the lines that fairwayd reads.
# It fails if the file SERVICE-STEP.fails exists, and waits while SERVICE-STEP.waits does.
set -e
cd "$(dirname "$0")"
./hook.sh "$1-$2${FAIRWAY_NO_LOSS:+-without-loss}"
if [ -e "$1-$2.fails" ]; then
    echo "output of a hook"
    exit 1
fi
[ "$1-$2" != halted-rejoin ] || [ "$(cat halted-east.role)" != fenced ] || exit 113 # its machine is still off
echo "FAIRWAY_PROGRESS=copied 40%"
while [ -e "$1-$2.waits" ]; do sleep 0.2; done
case $2 in
preflight) [ ! -e findings ] || printf 'FAIRWAY_%s\n' "WARNING=a slot stays behind" "CANNOT_FENCE=no power switch" PROMOTES=127.0.77.2:8081 ;;
fence) echo fenced >"$1-$FAIRWAY_FROM.role" ;;
promote) echo primary >"$1-$FAIRWAY_TO.role" ;;
unfence) echo primary >"$1-$FAIRWAY_FROM.role" ;;
rejoin) echo standby >"$1-$FAIRWAY_FROM.role" ;;
esac
if [ "$1-$2" = partial-promote ]; then # it fails after the promotion
    echo "output of a hook"
    exit 1
fi
case $2${FAIRWAY_NO_LOSS:+-without-loss} in
fence) echo "FAIRWAY_POWERED_OFF=$FAIRWAY_FROM" ;;
rejoin) [ "$1" = volume ] || echo "FAIRWAY_LOST_COMMITS=7 /srv/$1.before" ;;
esac
