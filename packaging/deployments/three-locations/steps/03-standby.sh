# Run as root on: db2
systemctl stop postgresql@15-main
mv -T /var/lib/postgresql/15/main /var/lib/postgresql/15/main.old
runuser -l postgres -c "pg_basebackup -d 'host=10.1.0.7 user=replicator application_name=west' \
    -D /var/lib/postgresql/15/main --write-recovery-conf --checkpoint=fast"
systemctl start postgresql@15-main
