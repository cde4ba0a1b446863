# Run on: admin
umask 077
for site in east west; do
    kubectl --context "$site" apply -f reader.yaml
    field() { kubectl --context "$site" get secret fairway-token -n fairway -o "jsonpath={.data.$1}" | base64 -d; }
    for _ in $(seq 60); do [ -z "$(field token)" ] || break; sleep 1; done
    mkdir -p "shared/$site"
    field token > "shared/$site/token"
    field 'ca\.crt' > "shared/$site/ca.crt"
    test -s "shared/$site/token"
done
