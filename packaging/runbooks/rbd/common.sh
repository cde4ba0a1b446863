# shellcheck shell=bash disable=SC2034,SC2154
# Sourced by every hook and by the check: reads the settings for Ceph RBD.
configuration=${settings_file:-${FAIRWAY_RBD:-/etc/fairway/rbd.conf}}
site_settings=(image 'rbd_options?' 'restart_mirror?')
# A failover queries the old primary for so many seconds. If the fence has demoted it, its last writes may still arrive.
final_state_in_failover=3 fences_after_boot=1 before_switchover=prove_mirror
# shellcheck source=../cold/hooks.sh
. "${BASH_SOURCE[0]%/*}/hooks.sh"

# Ceph reports up+replaying with a fresh time while rbd-mirror cannot reach the primary's cluster, so only a snapshot that arrives shows
# that the final one will. This ends within 30 s, and leaves half of the hook's time for the fence.
prove_mirror() {
    local end=$((SECONDS + $(at_most 28 $(($(left) / 2)))))
    limit=$((end - SECONDS)) at "$from" snapshot_if_primary || fail_as_call "$problem"
    [[ ${fact[snapshot]:-} ]] || return 0 # An earlier run has demoted the image.
    limit=$((end - SECONDS)) at "$to" await_snapshot "${fact[snapshot]}" || refuse "${problem%.}. The application in $from was not stopped."
}
