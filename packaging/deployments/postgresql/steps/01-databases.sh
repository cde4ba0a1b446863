# Run as root on: db1 db2
. ./this-machine.sh
this_machine
apt install postgresql-15 openssh-server sudo
install -m 644 files/databases/etc/postgresql/15/main/conf.d/fairway.conf /etc/postgresql/15/main/conf.d/
install -m 640 -o postgres -g postgres files/databases/etc/postgresql/15/main/pg_hba.conf /etc/postgresql/15/main/
install -m 440 files/databases/etc/sudoers.d/fairway /etc/sudoers.d/
echo '*:5432:*:replicator:REPLICATION_PASSWORD' | install -m 600 -o postgres -g postgres /dev/stdin ~postgres/.pgpass
systemctl restart postgresql@15-main
install -D -m 644 /etc/ssh/ssh_host_ed25519_key.pub "shared/$name.pub"
