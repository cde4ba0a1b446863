# Run on: admin
release() {
    helm upgrade --install "$1" ./chart -n fairway --kube-context "$2" --values "files/$1/values.yaml" \
        --set-file config=files/name-servers/common.yaml --set image.repository=registry.example.com/fairway
}
failed=0    # an unreachable cluster does not hold back the others
release ns1 east || failed=1
release ns2 west || failed=1
release ns3 north || failed=1
[ "$failed" = 0 ]
