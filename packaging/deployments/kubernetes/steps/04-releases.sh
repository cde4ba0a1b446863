# Run on: admin
release() {
    helm upgrade --install "$1" ./chart -n fairway --kube-context "$2" --values "files/$1/values.yaml" \
        --set-file config=files/name-servers/common.yaml --set image.repository=registry.example.com/fairway
}
release ns1 east
release ns2 west
release ns3 north
