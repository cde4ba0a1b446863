# The example of each section of docs/configuration.md. Empty lines separate them, and each is loaded on its own.

include:
  - services.yaml

templates:
  website:
    policy: weighted
    application: web

node:
  name: ns1
  datacenter: east

cluster:
  name: production
  tls:
    cert: /etc/fairway/node.pem
    key: /etc/fairway/node.key
    ca: /etc/fairway/ca.pem
  nodes:
    ns1:
      datacenter: east
      url: https://192.0.2.53:9555
    ns2:
      datacenter: west
      url: https://198.51.100.53:9555
  no_quorum: hold

kubernetes:
  east:
    kubeconfig: /etc/fairway/east.kubeconfig

dns:
  listen:
    - 192.0.2.53:53
    - "[2001:db8::53]:53"

http:
  listen:
    - 10.1.0.53:9553
  hosts:
    - fairway.example.com

control:
  listen:
    - 10.1.0.53:9554
  tls:
    cert: /etc/fairway/control.pem
    key: /etc/fairway/control.key
  tokens: /etc/fairway/control.tokens

log:
  format: json

state:
  directory: /var/lib/fairway
  journal:
    keep: 90d

probes:
  threads: 2

defaults:
  ttl: 10s
  check:
    interval: 5s
    fall: 3

self_doubt:
  references:
    - tcp://203.0.113.1:443
    - icmp://198.51.100.1

zones:
  gtm.example.org:
    nameservers:
      ns1: 192.0.2.53
      ns2: 198.51.100.53
    records:
      - static A 192.0.2.80

datacenters:
  east:
    region: us-east
  west:
    region: us-west

clients:
  networks:
    203.0.113.0/24:
      region: office
      country: DE

checks:
  web:
    type: https
    path: /healthz
  database:
    type: postgres
    user: fairway
    password_file: /etc/fairway/postgres.password
    max_lag: 10s

services:
  shop.example.com:
    policy:
      type: active_passive
      order:
        - east
        - west
    application: web
    endpoints:
      east:
        addresses: 192.0.2.10
      west:
        addresses: 198.51.100.10

brake:
  max_share: 50%
  within: 1m

groups:
  store:
    services:
      - www.example.com
      - api.example.com

teams:
  blog:
    names:
      - blog.example.com
    networks:
      east:
        - 192.0.2.64/26

rules:
  switch_at_most_every: 10m
  hold_windows:
    - when: Fri 18:00-Mon 06:00 Europe/Berlin

alerts:
  alertmanager:
    - http://10.1.0.9:9093
  status_url: https://fairway.example.com
