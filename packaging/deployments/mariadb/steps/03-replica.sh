# Run as root on: db2
restore-replica shared/backup
mariadb <<'END'
CHANGE MASTER TO master_host = '10.1.0.7', master_user = 'replicator', master_password = 'REPLICATION_PASSWORD',
    master_use_gtid = slave_pos, master_connect_retry = 5;
START SLAVE;
END
