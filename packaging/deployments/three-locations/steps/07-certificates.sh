# Run as root on: admin
apt install openssl
umask 077
mkdir -p shared
request() { openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "$@"; }
sign() { openssl x509 -req -CA "shared/$1.pem" -CAkey "/root/$1.key" -days 825 -copy_extensions copy -out "$2"; }
request -x509 -days 3650 -subj /CN=prod -keyout /root/cluster-ca.key -out shared/cluster-ca.pem
request -x509 -days 3650 -subj /CN=etcd -keyout /root/etcd-ca.key -out shared/etcd-ca.pem
cp shared/cluster-ca.pem shared/etcd-ca.pem /root/
for node in ns1=10.1.0.9 ns2=10.2.0.9 ns3=10.3.0.9; do
    name=${node%=*} address=${node#*=}
    mkdir "shared/$name"
    request -subj "/CN=$name" -addext "subjectAltName=DNS:$name" -keyout "shared/$name/node.key" | sign cluster-ca "shared/$name/node.pem"
    request -subj /O=etcd -addext "subjectAltName=IP:$address" -keyout "shared/$name/etcd.key" | sign etcd-ca "shared/$name/etcd.pem"
done
