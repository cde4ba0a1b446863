apiVersion: v2
name: fairway
description: A global load balancer that answers by DNS
type: application
version: 0.7.0
appVersion: "0.7.0"
# A load balancer with both UDP and TCP is stable since 1.26.
kubeVersion: ">=1.26.0-0"
