service:
  spec:
    loadBalancerIP: 192.0.2.53
controlService:
  type: LoadBalancer
  spec:
    loadBalancerIP: 10.1.0.9
    loadBalancerSourceRanges: [10.0.0.0/8]
secrets: [node, west]
files:
  node.yaml: |
    node:
      name: ns1
    kubernetes:
      east:
        server: https://kubernetes.default.svc.cluster.local
        ca: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
        token_file: /var/run/secrets/kubernetes.io/serviceaccount/token
      west:
        server: https://10.2.0.10:6443
        ca: /etc/fairway-secrets/west/ca.crt
        token_file: /etc/fairway-secrets/west/token
