# Run on: admin
kubectl --context north create namespace fairway
for site in east west north; do
    kubectl --context "$site" label namespace fairway pod-security.kubernetes.io/enforce=restricted
done
secret() { kubectl --context "$1" create secret generic "$2" -n fairway --from-file="shared/$3"; }
secret east node ns1
secret east west west
secret west node ns2
secret west east east
secret north node ns3
secret north east east
secret north west west
