#!/bin/bash
# Prints the boot fence of one database machine. This is a command for operators, and no hook.
# shellcheck disable=SC2034,SC2154
set -euo pipefail

usage() {
    echo "Usage: boot-fence.sh DATACENTER >FILE
Prints the script with which the database of DATACENTER fences itself before it starts, if another server has replaced it.
The script contains settings of the hooks, including any password. Copy it to the database machine, and run there as root:
  bash FILE --install UNIT"
}
case $#/${1:-} in
1/-h | 1/--help) usage; exit 0 ;;
1/[!-]*) ;;
*) usage >&2; exit 2 ;;
esac

export FAIRWAY_FROM='' FAIRWAY_TO=$1 FAIRWAY_SECONDS_LEFT=600 FAIRWAY_TOKEN=''
# shellcheck source=/dev/null
. "$(dirname "$0")/common.sh"
((${#others[@]})) || fail "$configuration has no other datacenter than $to."

# The script has the settings and the code that `at` sends for a fence, so it stores the same fence.
run_on_machine() { machine_files=$4 machine_settings=$5 machine_call=${*:6}; }
declare -A peers
# shellcheck source=/dev/null
. "$hooks_directory/boot_product.sh"

echo '#!/bin/bash'
echo "# Fairway's boot fence. boot-fence.sh has generated it from the settings of the hooks, so do not edit it."
printf 'site=%q seconds=60 token=\n%s\ndeclare -A peers\n' "$to" "$machine_settings"
for site in "${others[@]}"; do printf 'peers[%q]=%q\n' "$site" "${peers[$site]}"; done | LC_ALL=C sort
for file in on_machine.sh at_boot.sh $machine_files; do cat "$hooks_directory/$file"; done
echo "$machine_call"
