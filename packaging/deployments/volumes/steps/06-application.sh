# Run as root on: db1
systemctl enable --now shop
