# Run as root on: db1 db2
. ./this-machine.sh
this_machine
apt install postgresql-15 openssh-server sudo
systemctl stop postgresql@15-main
echo manual > /etc/postgresql/15/main/start.conf
install -m 644 files/servers/etc/postgresql/15/main/conf.d/fairway.conf /etc/postgresql/15/main/conf.d/
install -m 640 -o postgres -g postgres files/servers/etc/postgresql/15/main/pg_hba.conf /etc/postgresql/15/main/
install -m 440 files/servers/etc/sudoers.d/fairway /etc/sudoers.d/
install -m 755 files/servers/usr/local/sbin/take-backup /usr/local/sbin/
install -m 644 files/servers/etc/systemd/system/take-backup.* shop.service /etc/systemd/system/
install -D -m 644 -t /etc/systemd/system/postgresql@15-main.service.d files/servers/etc/systemd/system/postgresql@15-main.service.d/*
install -d -m 700 -o postgres -g postgres /var/backups/postgresql
install -m 600 -o postgres -g postgres "files/$name/var/lib/postgresql/.pg_service.conf" ~postgres/
systemctl daemon-reload
install -D -m 644 /etc/ssh/ssh_host_ed25519_key.pub "shared/$name.pub"
