# Run as root on: ns1 ns2
. ./this-machine.sh
this_machine
install -m 640 -g fairway files/name-servers/etc/fairway/db.password files/name-servers/etc/fairway/fairway.yaml /etc/fairway/
install -m 640 -g fairway "shared/$name"/* /etc/fairway/
sed "s/OWN_ADDRESS/$address/" files/name-servers/etc/fairway/local.d/http.yaml |
    install -D -m 644 /dev/stdin /etc/fairway/local.d/http.yaml
fairwayctl check-config /etc/fairway/fairway.yaml
systemctl restart fairwayd
