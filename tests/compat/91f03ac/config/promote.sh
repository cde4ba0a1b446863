#!/bin/sh
# A hook that promotes the database of `lost`, and then fails.
cd "$(dirname "$0")" || exit 1
./hook.sh lost-promote
echo primary >"lost-$FAIRWAY_TO.role"
echo "output of a hook"
exit 1
