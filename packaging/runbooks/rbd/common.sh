# shellcheck shell=bash disable=SC2034
# Sourced by every hook and by the check: reads the settings for Ceph RBD.
configuration=${settings_file:-${FAIRWAY_RBD:-/etc/fairway/rbd.conf}}
site_settings=(image 'rbd_options?' 'restart_mirror?')
# A failover queries the old primary for so many seconds. If the fence has demoted it, its last writes may still arrive.
final_state_in_failover=3 fences_after_boot=1
# shellcheck source=../cold/hooks.sh
. "${BASH_SOURCE[0]%/*}/hooks.sh"
