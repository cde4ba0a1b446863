cluster:
  name: prod
  pair: true
  tls:
    cert: node.pem
    key: node.key
    ca: cluster-ca.pem
  nodes:    # by host name, at their public addresses
    ns1:
      datacenter: east
      url: "https://192.0.2.53:9555"
    ns2:
      datacenter: west
      url: "https://198.51.100.53:9555"
zones:
  gtm.example.com:
    nameservers:
      ns1: [192.0.2.53]
      ns2: [198.51.100.53]
datacenters:
  east:
    region: us-east
  west:
    region: us-west
self_doubt:    # outside both datacenters
  references: ["tcp://203.0.113.9:53", "tcp://203.0.113.8:53"]
alerts:
  alertmanager: ["http://10.1.0.53:9093", "http://10.2.0.53:9093"]
checks:
  web:
    type: https
    path: /healthz
  db:    # the role
    type: postgres
    user: fairway
    password_file: db.password
    dbname: postgres
  backup:    # the age of the newest backup, where no database runs
    type: exec
    command: [/usr/libexec/fairway/postgresql-backup/check.sh, --unless-port, "5432"]
    interval: 5s
    timeout: 5s
    max_lag: 1h
services:
  shop.gtm.example.com:
    policy:
      type: active_passive
      follow: primary
    standby: backup    # a failover restores a backup, and needs approval
    hooks:
      use: postgresql-backup    # settings in /etc/fairway/postgresql-backup.conf
      promote:    # a backup and a restore
        timeout: 4h
      rejoin:    # a backup
        timeout: 2h
    application: web
    stateful:
      all: [db, backup]
    endpoints:
      east:
        addresses: [192.0.2.20]
        stateful: ["10.1.0.7"]
      west:
        addresses: [198.51.100.20]
        stateful: ["10.2.0.7"]
