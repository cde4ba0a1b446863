# Run as root on: ns1 ns2
install -m 640 -g fairway files/name-servers/etc/fairway/db.password files/name-servers/etc/fairway/fairway.yaml /etc/fairway/
install -m 640 -g fairway "shared/$(hostname)"/* /etc/fairway/
fairwayctl check-config /etc/fairway/fairway.yaml
systemctl restart fairwayd
