# Run on: admin
umask 077
request() { openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "$@"; }
[ -e cluster-ca.key ] || request -x509 -days 3650 -subj /CN=prod -keyout cluster-ca.key -out cluster-ca.pem
for name in ns1 ns2 ns3; do
    mkdir -p "shared/$name"
    cp cluster-ca.pem "shared/$name/ca.crt"
    request -subj "/CN=$name" -addext "subjectAltName=DNS:$name" -keyout "shared/$name/tls.key" |
        openssl x509 -req -CA cluster-ca.pem -CAkey cluster-ca.key -days 825 -copy_extensions copy -out "shared/$name/tls.crt"
done
