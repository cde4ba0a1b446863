node:
  name: ns1
  datacenter: east
  runbook: false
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
  alertmanager: ["http://127.0.0.1:9093"]
checks:
  web:
    type: https
    path: /healthz
  volume:
    type: exec
    command: [/usr/libexec/fairway/rbd/check.sh]
    interval: 10s
    timeout: 10s
    max_lag: 5m
services:
  shop.gtm.example.com:
    policy:
      type: active_passive
      follow: primary
    standby: cold    # the application runs only beside the primary image
    failover: automatic
    hooks:    # settings in /etc/fairway/rbd.conf
      use: rbd
      promote:
        timeout: 5m
    application: web
    stateful: volume
    endpoints:
      east:
        addresses: [192.0.2.20]
        stateful: ["10.1.0.7"]
      west:
        addresses: [198.51.100.20]
        stateful: ["10.2.0.7"]
