# Run as root on: ns1 ns2
. ./this-machine.sh
this_machine
apt install ./fairway_*.deb
install -m 644 files/name-servers/etc/fairway/fairway.yaml /etc/fairway/
install -m 640 -g fairway "shared/$name"/* /etc/fairway/
fairwayctl check-config /etc/fairway/fairway.yaml
systemctl restart fairwayd
