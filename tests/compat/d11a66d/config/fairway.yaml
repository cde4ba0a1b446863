# The configuration that the recorded state belongs to. Its addresses are those of a network namespace of the test's own.
node: {name: compat}
dns: {listen: ["127.0.77.53:5353", "192.0.2.53:5353"]}    # the machine does not have the second address
http: {listen: "127.0.77.53:9553", hosts: [status.example.com]}
control: {socket: control.sock, listen: ["127.0.77.53:9554"], tls: {cert: ns1.pem, key: ns1.key}, tokens: control.tokens}
state: {directory: state}
log: {format: json}
probes: {threads: auto}
defaults: {check: {interval: 2s, timeout: 15s, retest: 100ms, hold_down: 1s, fall: 2, rise: 2}}
self_doubt: {references: ["tcp://127.0.77.1:8080"]}
alerts:
  webhooks: ["http://127.0.77.9:8099/webhook", {url: "http://127.0.77.9:8099/chat", format: incidents}]
  status_url: https://status.example.com/
  alertmanager: ["http://127.0.77.9:8099"]
  repeat: 5s
  heartbeat: true

zones:
  gtm.example.com:
    nameservers: {ns1: [127.0.77.53]}
    acme_zone: acme.example.net
    records: ["txt TXT \"static\"", "old CNAME www"]
  copied.example: {file: copied.zone, transfer: {allow: [127.0.0.0/8], key: transfer.key}}
  rolling.example: {nameservers: {ns1: [127.0.77.53]}, dnssec: {key: rolling.example.key}}
  leaving.example: {nameservers: {ns1: [127.0.77.53]}, dnssec: {key: leaving.example.key}}
  bare.example: {nameservers: {ns1: [127.0.77.53]}, dnssec: {key: bare.example.key}}

datacenters:
  east: {region: us-east, latitude: 40.7, longitude: -74.0, capacity: 100}
  west: {region: us-west, latitude: 37.8, longitude: -122.4, capacity: 100}
  north: {region: ca-central, latitude: 45.5, longitude: -73.6, capacity: 100}

kubernetes:
  east: {kubeconfig: east.kubeconfig, external_dns_token_file: east-dns.token}
  west: {server: "https://127.0.77.2:6443", ca: ca.pem, token_file: token}
  services: [{clusters: [east, west], namespaces: [shop], names: ["*.gtm.example.com"], template: team}]

clients:
  networks: {192.0.2.0/24: {region: us-east, country: US}, 198.51.100.0/24: {region: us-west, country: US}}
  learned: {networks: 100, half_life: 1h}
  latency: map.csv

brake: {max_share: 100%, within: 1s}

checks:
  web: {type: http, port: 8080, path: /healthz}
  db:
    type: http
    port: 8080
    path: /db
    max_lag: 10s
    facts: {role: {at: /role}, epoch: /epoch, system: /system, lag: {at: /lag}, load: /load}
  program: {type: exec, command: [./check.sh]}
  started: {type: http, port: 8081, path: /application}
  volume: {type: http, port: 8082, path: /volume, max_lag: 5m, facts: {role: /role, lag: /lag}}
  restored: {type: http, port: 8083, path: /restored, max_lag: 1h, facts: {role: /role, lag: /lag}}
  warm: {type: http, port: 8081, path: /warm, max_lag: 10s, facts: {role: /role, lag: /lag, system: /system, position: /position}}
  dump: {type: http, port: 8081, path: /dump, max_lag: 1h, interval: 10s, facts: {lag: /lag}}
  halted: {type: http, port: 8084, path: /halted, max_lag: 5m, facts: {role: /role, lag: /lag}}
  lost: {type: http, port: 8085, path: /lost, max_lag: 5m, facts: {role: /role, lag: /lag}}
  partial: {type: http, port: 8087, path: /partial, max_lag: 5m, facts: {role: /role, lag: /lag}}
  locked: {type: http, port: 8086, path: /locked}
  says: {type: push, ttl: 1h, tokens: {east: token}}

templates:
  team: {policy: weighted, application: web}
  follows: {policy: {type: active_passive, follow: primary}, endpoints: {east: {addresses: [127.0.77.1]}, west: {addresses: [127.0.77.2]}}}
  pair: {application: web, endpoints: {east: {addresses: [127.0.77.1]}, west: {addresses: [127.0.77.2]}}}

services:
  www.gtm.example.com: {use: pair, policy: weighted, tags: [shopfront]}
  forced.gtm.example.com: {use: pair, policy: weighted}
  works.gtm.example.com: {use: pair, policy: sticky}
  frozen.gtm.example.com: {use: pair, policy: weighted}
  near.gtm.example.com: {use: pair, policy: latency}
  by-place.gtm.example.com: {use: pair, policy: geo}
  all.gtm.example.com: {use: pair, policy: all}
  program.gtm.example.com: {use: pair, policy: weighted, application: program}
  latched.gtm.example.com:
    use: pair
    policy: {type: active_passive, order: [east, west]}
    failback: manual
  shop.gtm.example.com:
    use: pair
    policy: {type: active_passive, follow: primary}
    failover: approval
    hooks:
      preflight: {exec: [./hook.sh, preflight], timeout: 60s}
      prepare: {exec: [./hook.sh, prepare], timeout: 60s}
      fence: {exec: [./hook.sh, fence], timeout: 60s}
      promote: {exec: [./hook.sh, promote], timeout: 60s}
      after_failover: {http: "http://127.0.77.9:8099/hook", timeout: 60s}
    stateful: db
    objectives: {rto: 5m, rpo: 1m}
  both.gtm.example.com:
    policy: weighted
    families: independent
    unchecked: true
    endpoints: {east: {addresses: [192.0.2.10, "2001:db8::10"]}, west: {addresses: [198.51.100.10, "2001:db8::20"]}}
  elsewhere.gtm.example.com:
    policy: {type: active_passive, order: [west, east]}
    application: web
    endpoints: {west: {alias: lb.cloud.test.}, east: {addresses: [127.0.77.1]}}
  cdn.gtm.example.com:
    policy: weighted
    unchecked: true
    endpoints: {east: {cname: cdn.example.net.}, west: {cname: cdn.example.org.}}
  named.gtm.example.com: {use: team, kubernetes: join, endpoints: {east: {kubernetes: service/shop/front}, north: {addresses: [192.0.2.30], unchecked: true}}}
  g1.gtm.example.com: {use: pair, policy: {type: active_passive, order: [east, west]}, failback: manual}
  g2.gtm.example.com: {use: pair, policy: {type: active_passive, order: [east, west]}, failback: manual}
  canary.gtm.example.com: {use: pair, policy: weighted}
  cooled.gtm.example.com: {use: pair, policy: weighted}
  spare.gtm.example.com: {use: pair, policy: weighted, endpoints: {east: {addresses: [127.0.77.1]}, west: {addresses: [127.0.77.2], backup: true}}}
  pool.gtm.example.com:
    policy: weighted
    unchecked: true
    endpoints:
      east: {select: order, addresses: [192.0.2.11, 192.0.2.12, 192.0.2.13]}
      west: {select: weighted, addresses: [{address: 198.51.100.11, weight: 3}, {address: 198.51.100.12, weight: 0}]}
  resident.gtm.example.com:
    use: pair
    policy: {type: geo, branches: [{when: {region: us-east}, strict: true, policy: {type: latency, datacenters: [west]}}, {policy: latency}]}
  volume.gtm.example.com:
    use: follows
    standby: {mode: cold, start_timeout: 1h}
    failover: approval
    application: started
    stateful: volume
    hooks:
      fence: {exec: [./standby.sh, volume, fence]}
      promote: {exec: [./standby.sh, volume, promote]}
      unfence: {exec: [./standby.sh, volume, unfence]}
      rejoin: {exec: [./standby.sh, volume, rejoin]}
  restored.gtm.example.com:
    use: follows
    standby: backup
    failover: approval
    application: started
    stateful: restored
    hooks: {fence: {exec: [./standby.sh, restored, fence]}, promote: {exec: [./standby.sh, restored, promote]}}
  warm.gtm.example.com:
    use: follows
    standby: warm
    failover: {mode: auto, after: 0s}
    application: web
    stateful: {all: [warm, {check: dump, required: false}]}
    hooks: {preflight: {exec: [./standby.sh, warm, preflight]}, fence: {exec: [./standby.sh, warm, fence]}, promote: {exec: [./standby.sh, warm, promote]}}
  refused.gtm.example.com:
    use: pair
    policy: {type: active_passive, order: [east, west]}
    failback: automatic
    hooks: {preflight: {exec: [./standby.sh, refused, preflight]}}
  several.gtm.example.com: {use: pair, policy: all, endpoints: {east: {addresses: [127.0.77.1, 127.0.77.3]}, west: {addresses: [127.0.77.2]}}}
  halted.gtm.example.com:
    use: follows
    failover: {mode: automatic, after: 0s}
    no_primary_hold: 15s
    application: web
    stateful: halted
    hooks: {fence: {exec: [./standby.sh, halted, fence]}, promote: {exec: [./standby.sh, halted, promote]}, rejoin: {exec: [./standby.sh, halted, rejoin]}}
  lost.gtm.example.com:
    use: follows
    failover: {mode: automatic, after: 0s}
    no_primary_hold: 15s
    application: web
    stateful: lost
    hooks: {fence: {exec: [./standby.sh, lost, fence]}, promote: {exec: [./standby.sh, lost, promote]}, rejoin: {exec: [./standby.sh, lost, rejoin]}}
  partial.gtm.example.com:
    use: follows
    failover: {mode: automatic, after: 0s}
    no_primary_hold: 15s
    application: web
    stateful: partial
    hooks: {fence: {exec: [./standby.sh, partial, fence]}, promote: {exec: [./standby.sh, partial, promote]}}
  locked.gtm.example.com: {use: pair, policy: all, stateful: locked}
  hosted.gtm.example.com: {use: pair, policy: all, endpoints: {east: {addresses: [127.0.77.1], host: east.cloud.test}, west: {addresses: [127.0.77.2]}}}

groups:
  together: {services: [g1.gtm.example.com, g2.gtm.example.com]}
