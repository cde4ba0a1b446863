#!/bin/sh
# The program of an exec check: writes the names of its variables to a file, and reports a weight.
set -e
cd "$(dirname "$0")"
env | sed -n 's/^\(FAIRWAY_[A-Z_]*\)=.*/\1/p' | sort >"check.environment.$$"
mv "check.environment.$$" check.environment
echo '{"weight": 0.5}'
