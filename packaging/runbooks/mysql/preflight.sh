#!/bin/bash
# Hook `preflight`: checks the logins, paths, grants and settings that a switch needs, and the data path. It changes nothing.
set -euo pipefail
# shellcheck source=common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"
[ -n "$from" ] || fail "no site to come from"
[ -n "$replication_user" ] || fail "$configuration has no replication_user"

inspect_site() { # SITE OTHER
    must "$1" 25 preflight "${address[$2]}" "${port[$2]:-3306}" "${fact[$2.present_channel]:-}"
    note_facts "$1"
    grep '^FAIRWAY_WARNING=' < <(echo "$said") || true
}

report_target "${address[$to]}" "${port[$to]:-3306}"
# A primary that cannot be read is reported first.
look "$from" || inspect_site "$from" "$to"
# The old primary will take over the options of the target's channel.
inspect_site "$to" "$from"
inspect_site "$from" "$to"
{ look "$to" && look "$from"; } || fail "$said"
! is "$to" id "${fact[$from.id]}" || fail "$from and $to have the same server identifier: change one"
[[ ${fact[$from.semi]} != ON || -n ${fact[$to.semi]} ]] || fail "$to cannot be a semi-synchronous primary: load the plugin there"
is "$to" peer "${fact[$from.id]}" || fail "address[$from] and host[$from] lead to different servers: check $configuration"
is "$from" peer "${fact[$to.id]}" || fail "address[$to] and host[$to] lead to different servers: check $configuration"
# Unless it verifies the certificate, MariaDB replicates in clear text from a server without TLS.
! is "$to" encrypted yes || is "$from" encrypted yes || fail "replication has TLS now, and would lose it after a switch: enable TLS on the server of $to"
writable "$from" || ! is_replica "$from" || fail "the server of $from is a replica, not the primary: set host[$from] and address[$from] to the primary"
[[ ${fact[$to.threads]} == *Yes || -z ${fact[$to.applier_error]} ]] || fail "$to does not apply transactions: ${fact[$to.applier_error]}"
[[ ! $no_loss ]] || ! is_replica "$to" || is "$to" threads 'Yes Yes' || fail "$to does not replicate: repair that, or run rejoin.sh $to $from"
if ! is "$to" delay 0; then
    [ -z "$no_loss" ] || fail "$to applies transactions with a delay of ${fact[$to.delay]} s: set MASTER_DELAY = 0 before a switchover"
    echo "FAIRWAY_WARNING=$to is delayed. If it restarts while the primary is down, it loses the transactions that it has not applied."
fi
[[ ${#replication_password} -le 96 && $replication_password != *$'\n'* ]] ||
    fail "replication_password has a line break or more than 96 characters, which the server rejects"

# A replica counts the GTIDs of the transactions that it filters out, so equal positions prove nothing about them.
for site in "$to" "$from"; do
    found=${fact[$site.filters]}
    [ "$found" != "$(echo "${filters[$site]:-}" | tr -s ' ' '\n' | LC_ALL=C sort -u | paste -sd ' ' | sed 's/^ //')" ] || continue
    if [ "${fact[$from.filters]}" != "${fact[$to.filters]}" ]; then
        fail "$from and $to have different replication filters, so a switch could lose data: make them equal, or add to $configuration: filters[$site]='$found'"
    fi
    [[ -z $found || $site == "$from" ]] || echo "FAIRWAY_WARNING=A switch loses what these replication filters exclude: $found."
done
[ -z "${fact[$from.privileged]:-}" ] ||
    echo "FAIRWAY_WARNING=These accounts can write on a replica in spite of read_only, and a fence locks them until the rejoin: ${fact[$from.privileged]}."
for site in "$from" "$to"; do
    [ -z "${fact[$site.unsynced]}" ] ||
        echo "FAIRWAY_WARNING=After a power failure, $site can lose transactions and reuse their GTIDs, which no hook detects. Set ${fact[$site.unsynced]} to 1."
    [ -z "${fact[$site.rebuild]}" ] || echo "FAIRWAY_WARNING=A server with errant transactions could not be rebuilt. $site: ${fact[$site.rebuild]}."
done
report_cut_off
echo "$from and $to are ready for a switch"
