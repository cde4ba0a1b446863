# The configuration that the recorded state belongs to. Its addresses are those of a network namespace of the test's own.
node: {name: compat}
dns: {listen: ["127.0.77.53:5353"]}
http: {listen: "127.0.77.53:9553"}
control: {socket: control.sock}
state: {directory: state}
log: {format: json}
defaults: {check: {interval: 2s, timeout: 15s, retest: 100ms, hold_down: 1s, fall: 2, rise: 2}}
self_doubt: {references: ["tcp://127.0.77.1:8080"]}
alerts: {alertmanager: ["http://127.0.77.9:8099"], repeat: 5s, heartbeat: true}

zones:
  gtm.example.com: {nameservers: {ns1: [127.0.77.53]}}

datacenters: {east: {region: us-east}, west: {region: us-west}}

checks:
  web: {type: http, port: 8080, path: /healthz}
  db: {type: http, port: 8080, path: /db, max_lag: 10s, facts: {role: /role, epoch: /epoch, system: /system, lag: /lag}}
  program: {type: exec, command: [./check.sh]}
  lost: {type: http, port: 8085, path: /lost, max_lag: 5m, facts: {role: /role, lag: /lag}}

templates:
  pair: {application: web, endpoints: {east: {addresses: [127.0.77.1]}, west: {addresses: [127.0.77.2]}}}

services:
  www.gtm.example.com: {use: pair, policy: weighted}
  joined.gtm.example.com: {use: pair, policy: all, application: program}
  latched.gtm.example.com: {use: pair, policy: {type: active_passive, order: [east, west]}, failback: manual}
  shop.gtm.example.com:
    use: pair
    policy: {type: active_passive, follow: primary}
    failover: approval
    stateful: db
    hooks:
      fence: {exec: [./hook.sh, fence], timeout: 60s}
      promote: {exec: [./hook.sh, promote], timeout: 60s}
      after_failover: {http: "http://127.0.77.9:8099/hook", timeout: 60s}
  lost.gtm.example.com:
    use: pair
    policy: {type: active_passive, follow: primary}
    failover: automatic
    no_primary_hold: 15s
    stateful: lost
    hooks: {fence: {exec: [./hook.sh, lost-fence]}, promote: {exec: [./promote.sh]}}
