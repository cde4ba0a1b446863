# Run as root on: ns1
export ETCDCTL_ENDPOINTS=https://10.1.0.9:2379 ETCDCTL_CACERT=/etc/etcd/etcd-ca.pem ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s
etcdctl endpoint health --cluster
etcdctl role add fairway
etcdctl role grant-permission fairway readwrite --prefix /fairway/prod/
etcdctl user add fairway --interactive=false < files/name-servers/etc/fairway/etcd.password
etcdctl user grant-role fairway fairway
etcdctl role add root
echo 'ETCD_ROOT_PASSWORD' | etcdctl user add root --interactive=false
etcdctl user grant-role root root
etcdctl auth enable
