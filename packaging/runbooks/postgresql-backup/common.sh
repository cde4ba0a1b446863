# shellcheck shell=bash disable=SC2034
# Sourced by every hook and by the check: reads the settings for PostgreSQL with backups.
configuration=${settings_file:-${FAIRWAY_POSTGRESQL_BACKUP:-/etc/fairway/postgresql-backup.conf}}
site_settings=(data backups backup_command start_command stop_command)
bin=''
final_state_in_failover=0 # a failover restores the backup whose age was approved
# shellcheck source=../cold/hooks.sh
. "${BASH_SOURCE[0]%/*}/hooks.sh"
