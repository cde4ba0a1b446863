#!/bin/sh
# The hook of one step: writes the names of its variables and its standard input to files. After `promote` west has the primary.
set -e
cd "$(dirname "$0")"
env | sed -n 's/^\(FAIRWAY_[A-Z_]*\)=.*/\1/p' | sort >"$1.environment"
cat >"$1.input"
[ "$1" != promote ] || touch promoted
echo "${FAIRWAY_TOKEN-0}" >token.given
