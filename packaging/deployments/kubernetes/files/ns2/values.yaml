service:
  spec:
    loadBalancerIP: 198.51.100.53
controlService:
  type: LoadBalancer
  spec:
    loadBalancerIP: 10.2.0.9
    loadBalancerSourceRanges: [10.0.0.0/8]
secrets: [node, east]
files:
  node.yaml: |
    node:
      name: ns2
    kubernetes:
      west:
        server: https://kubernetes.default.svc.cluster.local
        ca: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
        token_file: /var/run/secrets/kubernetes.io/serviceaccount/token
      east:
        server: https://10.1.0.10:6443
        ca: /etc/fairway-secrets/east/ca.crt
        token_file: /etc/fairway-secrets/east/token
