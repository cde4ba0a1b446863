service:
  spec:
    loadBalancerIP: 203.0.113.53
controlService:
  type: LoadBalancer
  spec:
    loadBalancerIP: 10.3.0.9
    loadBalancerSourceRanges: [10.0.0.0/8]
rbac:
  create: false
secrets: [node, east, west]
files:
  node.yaml: |
    node:
      name: ns3
    kubernetes:
      east:
        server: https://10.1.0.10:6443
        ca: /etc/fairway-secrets/east/ca.crt
        token_file: /etc/fairway-secrets/east/token
      west:
        server: https://10.2.0.10:6443
        ca: /etc/fairway-secrets/west/ca.crt
        token_file: /etc/fairway-secrets/west/token
