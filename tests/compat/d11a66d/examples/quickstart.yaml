# Two datacenters, one database, two services: the configuration of the quick start.
dns:
  listen: ["127.0.0.1:5300"]              # UDP and TCP
http:
  listen: "127.0.0.1:9553"                # /metrics, /healthz, /readyz, status page

zones:
  gtm.example.com:                        # the zone that is delegated to this node
    nameservers: {ns1: [127.0.0.1]}

datacenters:
  east: {region: us-east, latitude: 40.7, longitude: -74.0}
  west: {region: us-west, latitude: 37.8, longitude: -122.4}

checks:
  web: {type: http, port: 8080, path: /healthz}
  db:  {type: postgres, port: 5432, user: fairway, dbname: postgres, max_lag: 10s}

services:
  shop.gtm.example.com:                   # active/passive: traffic follows the primary database
    policy: {type: active_passive, follow: primary}
    failover: automatic                   # runs the hooks: fence, then promote
    hooks:
      fence:   {exec: [./demo/fence.sh], timeout: 10s}
      promote: {exec: [./demo/promote.sh], timeout: 30s}
    application: web
    stateful: db
    endpoints:
      east: {addresses: [127.0.1.1]}
      west: {addresses: [127.0.2.1]}
  www.gtm.example.com:                    # active/active: 70% east, 30% west while both are healthy
    policy: weighted
    application: web
    endpoints:
      east: {addresses: [127.0.1.1], weight: 70}
      west: {addresses: [127.0.2.1], weight: 30}
