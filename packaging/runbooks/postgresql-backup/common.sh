# shellcheck shell=bash disable=SC2034
# Sourced by every hook and by the check: reads the settings for PostgreSQL with backups.
configuration=${settings_file:-${FAIRWAY_POSTGRESQL_BACKUP:-/etc/fairway/postgresql-backup.conf}}
site_settings=(data backups backup_command start_command stop_command)
bin=''
machine_parts='start.sh restore.sh proof.sh'
# A failover gives the fenced primary so many seconds to start for a final backup.
final_state_in_failover=120
failover_warning="Nobody takes backups of ${FAIRWAY_TO:-} now."
# shellcheck source=../cold/hooks.sh
. "${BASH_SOURCE[0]%/*}/hooks.sh"
