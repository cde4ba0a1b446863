# Run as root on: db1 db2
systemctl start take-backup.service
systemctl enable --now take-backup.timer
