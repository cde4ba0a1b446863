# The configuration of ns2, whose state is beside this file. It has failed over to west without its peer.
node: {name: ns2}
dns: {listen: ["127.0.77.54:5353"]}
http: {listen: "127.0.77.54:9553"}
control: {socket: control.sock}
state: {directory: state}
log: {format: json}
defaults: {check: {interval: 2s, timeout: 15s, retest: 100ms, hold_down: 1s, fall: 2, rise: 2}}
self_doubt: {references: ["tcp://127.0.77.9:8099"]}

cluster:
  name: compat
  pair: true
  listen: ["127.0.77.54:9555"]
  tls: {cert: ns2.pem, key: ns2.key, ca: ca.pem}
  nodes:
    ns1: {datacenter: east, url: "https://127.0.77.53:9555"}
    ns2: {datacenter: west, url: "https://127.0.77.54:9555"}

zones: {gtm.example.com: {nameservers: {ns1: [127.0.77.53], ns2: [127.0.77.54]}}}
datacenters: {east: {region: us-east}, west: {region: us-west}}

checks:
  web: {type: http, port: 8080, path: /healthz}
  db: {type: http, port: 8080, path: /db, max_lag: 10s, facts: {role: /role, epoch: /epoch, system: /system, lag: /lag}}

services:
  shop.gtm.example.com:
    policy: {type: active_passive, follow: primary}
    failover: automatic
    no_primary_hold: 2s
    hooks: {fence: {exec: [./hook.sh, fence]}, promote: {exec: [./hook.sh, promote]}}
    application: web
    stateful: db
    endpoints: {east: {addresses: [127.0.77.1]}, west: {addresses: [127.0.77.2]}}
