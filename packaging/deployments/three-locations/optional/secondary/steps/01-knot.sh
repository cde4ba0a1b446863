# Run as root on: ns4
apt install knot
keymgr -t ns4.gtm.example.com hmac-sha256 | install -m 640 -g knot /dev/stdin /etc/knot/transfer.key
install -D -m 600 -t shared /etc/knot/transfer.key
install -m 640 -g knot optional/secondary/files/ns4/etc/knot/knot.conf /etc/knot/
systemctl restart knot
