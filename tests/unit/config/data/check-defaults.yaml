# Valid in 0.6.0, which gave its probes the names and keys in check-defaults.names.
zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.53]}}}
datacenters: {east: {}}
checks:
  both: {type: postgres, password_file: pw, max_lag: 10s}
  asked: {type: postgres, port: 5433, write_test: true}
  declined: {type: postgres, port: 5434, write_test: false}
  postgres-ca: {type: postgres, port: 5435, tls: {ca: ca.pem}}
  postgres-verify: {type: postgres, port: 5436, tls: {ca: ca.pem, mode: verify-ca}}
  mysql: {type: mysql, password_file: pw}
  mysql-ca: {type: mysql, port: 3307, password_file: pw, tls: {ca: ca.pem}}
  redis: {type: redis, password_file: pw}
  etcd: {type: etcd, user: u, password_file: pw}
  rabbitmq: {type: rabbitmq, user: u, password_file: pw}
  cassandra: {type: cassandra, user: u, password_file: pw}
  kafka: {type: kafka, user: u, password_file: pw, mechanism: plain}
services:
  follows.gtm.example.com:
    policy: {type: active_passive, follow: primary}
    stateful: {all: [both, asked, declined, postgres-ca, postgres-verify, mysql, mysql-ca, redis]}
    endpoints: {east: {addresses: [192.0.2.1]}}
  reads.gtm.example.com:
    policy: weighted
    stateful: {all: [both, etcd, rabbitmq, cassandra, kafka]}
    endpoints: {east: {addresses: [192.0.2.1]}}
