# Run as root on: ns1 ns2 ns3
apt install etcd-server etcd-client
systemctl stop etcd
mv -T /var/lib/etcd/default /var/lib/etcd/default.single
install -D -m 640 -g etcd -t /etc/etcd shared/etcd-ca.pem "shared/$(hostname)/etcd.pem" "shared/$(hostname)/etcd.key"
install -m 644 "files/$(hostname)/etc/default/etcd" /etc/default/
systemctl start --no-block etcd
