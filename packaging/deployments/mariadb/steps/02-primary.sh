# Run as root on: db1
mariadb <<'END'
CREATE USER fairway@'10.%.0.53' IDENTIFIED BY 'CHECK_PASSWORD';
GRANT SLAVE MONITOR, PROCESS ON *.* TO fairway@'10.%.0.53';
CREATE USER replicator@'10.%.0.7' IDENTIFIED BY 'REPLICATION_PASSWORD';
GRANT REPLICATION SLAVE, SLAVE MONITOR ON *.* TO replicator@'10.%.0.7';
CREATE DATABASE shop;
CREATE USER shop@'10.%.0.20' IDENTIFIED BY 'APPLICATION_PASSWORD';
GRANT ALL ON shop.* TO shop@'10.%.0.20';
END
mariadb-backup --backup --user=root --target-dir=shared/backup
mariadb-backup --prepare --target-dir=shared/backup
