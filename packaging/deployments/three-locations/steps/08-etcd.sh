# Run as root on: ns1 ns2 ns3
. ./this-machine.sh
this_machine files/name-servers/etc/default/etcd
apt install etcd-server etcd-client
systemctl stop etcd
mv -T /var/lib/etcd/default /var/lib/etcd/default.single
install -D -m 640 -g etcd -t /etc/etcd shared/etcd-ca.pem "shared/$name/etcd.pem" "shared/$name/etcd.key"
sed "s/OWN_NAME/$name/; s/OWN_ADDRESS/$address/g" files/name-servers/etc/default/etcd > /etc/default/etcd
install -D -m 644 -t /etc/systemd/system/etcd.service.d /usr/share/fairway/late-address.conf
systemctl daemon-reload
systemctl start --no-block etcd
