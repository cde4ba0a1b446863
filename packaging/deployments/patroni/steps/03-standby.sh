# Run as root on: db2
systemctl start patroni
curl --fail --silent --retry 60 --retry-delay 2 --retry-all-errors http://10.2.0.7:8008/standby-leader
