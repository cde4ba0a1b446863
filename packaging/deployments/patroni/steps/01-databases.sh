# Run as root on: db1 db2
. ./this-machine.sh
this_machine
apt install postgresql-15 patroni python3-etcd etcd-server openssh-server curl
systemctl stop postgresql@15-main
echo disabled > /etc/postgresql/15/main/start.conf
install -m 644 files/databases/etc/default/etcd /etc/default/
install -m 640 -g postgres "files/$name/etc/patroni/config.yml" /etc/patroni/
echo '*:5432:*:replicator:REPLICATION_PASSWORD' | install -m 600 -o postgres -g postgres /dev/stdin ~postgres/.pgpass
install -D -m 644 -t /etc/systemd/system/patroni.service.d files/databases/etc/systemd/system/patroni.service.d/late-address.conf
systemctl daemon-reload
systemctl restart etcd
install -D -m 644 /etc/ssh/ssh_host_ed25519_key.pub "shared/$name.pub"
