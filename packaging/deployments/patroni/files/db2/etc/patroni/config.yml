scope: west
name: db2
etcd3: {host: "127.0.0.1:2379"}
restapi:
  listen: 10.2.0.7:8008
  connect_address: 10.2.0.7:8008
  authentication: {username: fairway, password: API_PASSWORD}
postgresql:
  listen: 10.2.0.7:5432
  connect_address: 10.2.0.7:5432
  data_dir: /var/lib/postgresql/15/shop
  bin_dir: /usr/lib/postgresql/15/bin
  pgpass: /var/lib/postgresql/patroni.pgpass    # Patroni overwrites this file
  use_unix_socket: true
  parameters: {unix_socket_directories: /run/postgresql}
  basebackup: {checkpoint: fast}
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator, password: REPLICATION_PASSWORD}
    rewind: {username: replicator, password: REPLICATION_PASSWORD}
  pg_hba:
    - local all,replication      all                     peer
    - host  postgres             fairway    10.1.0.53/32 scram-sha-256
    - host  postgres             fairway    10.2.0.53/32 scram-sha-256
    - host  postgres,replication replicator 10.1.0.7/32  scram-sha-256
    - host  postgres,replication replicator 10.2.0.7/32  scram-sha-256
    - host  shop                 shop       10.1.0.20/32 scram-sha-256
    - host  shop                 shop       10.2.0.20/32 scram-sha-256
bootstrap:
  initdb: [data-checksums, {encoding: UTF8}]
  dcs:
    postgresql: {use_pg_rewind: true, parameters: {wal_keep_size: 1GB}}
    standby_cluster: {host: 10.1.0.7, port: 5432}
