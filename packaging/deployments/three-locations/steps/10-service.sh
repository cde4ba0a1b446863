# Run as root on: ns1 ns2 ns3
install -m 640 -g fairway -t /etc/fairway files/name-servers/etc/fairway/fairway.yaml files/name-servers/etc/fairway/*.password \
    "shared/$(hostname)/node.pem" "shared/$(hostname)/node.key" shared/cluster-ca.pem shared/etcd-ca.pem
fairwayctl check-config /etc/fairway/fairway.yaml
systemctl restart fairwayd
