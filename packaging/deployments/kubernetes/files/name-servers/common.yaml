include: [node.yaml]
dns:
  listen: ["0.0.0.0:5353"]
  threads: 2
http:
  listen: ["0.0.0.0:9553"]
cluster:
  name: prod
  listen: ["0.0.0.0:9555"]
  tls:
    cert: /etc/fairway-secrets/node/tls.crt
    key: /etc/fairway-secrets/node/tls.key
    ca: /etc/fairway-secrets/node/ca.crt
  nodes:
    ns1:
      datacenter: east
      url: "https://10.1.0.9:9555"
    ns2:
      datacenter: west
      url: "https://10.2.0.9:9555"
    ns3:
      datacenter: north
      url: "https://10.3.0.9:9555"
zones:
  gtm.example.com:
    nameservers:
      ns1: [192.0.2.53]
      ns2: [198.51.100.53]
      ns3: [203.0.113.53]
datacenters:
  east:
    region: us-east
  west:
    region: us-west
  north:
    region: ca-central
self_doubt:    # outside all datacenters
  references: ["tcp://203.0.113.9:53", "tcp://203.0.113.8:53"]
checks:
  web:
    type: http
    port: 80
    path: /healthz
services:
  shop.gtm.example.com:
    policy: weighted
    application: web
    endpoints:
      east:
        kubernetes: ingress/shop/web
      west:
        kubernetes: ingress/shop/web
