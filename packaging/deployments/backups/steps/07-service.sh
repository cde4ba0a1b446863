# Run as root on: ns1 ns2
install -m 640 -g fairway "files/$(hostname)/etc/fairway/fairway.yaml" /etc/fairway/
fairwayctl check-config /etc/fairway/fairway.yaml
systemctl restart fairwayd
