node:
  name: ns1
  datacenter: east
dns:
  listen: ["0.0.0.0:53", "[::]:53"]
self_doubt:
  references: ["tcp://203.0.113.9:53", "tcp://203.0.113.8:53"]

zones:
  example.com:
    nameservers:
      ns1: [192.0.2.53]
      ns2: [198.51.100.53]
    file: example.com.zone

datacenters:
  east:
    region: us-east
  west:
    region: us-west

checks:
  web:
    type: https
    path: /healthz

services:
  example.com:
    policy:
      type: active_passive
      order: [east, west]
    application: web
    endpoints:
      east:
        addresses: [192.0.2.10]
      west:
        addresses: [198.51.100.10]
