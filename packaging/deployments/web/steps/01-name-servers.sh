# Run as root on: ns1 ns2
apt install ./fairway_*.deb
install -m 644 "files/$(hostname)/etc/fairway/fairway.yaml" /etc/fairway/
fairwayctl check-config /etc/fairway/fairway.yaml
systemctl restart fairwayd
