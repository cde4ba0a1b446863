# Run as root on: db1 db2
. ./this-machine.sh
this_machine
apt install mariadb-server mariadb-backup openssh-server sudo
systemctl stop mariadb
install -d -m 700 -o mysql -g mysql /home/mysql /home/mysql/.ssh /var/lib/mysql-spare
usermod --home /home/mysql --shell /bin/bash mysql
install -m 640 -o mysql -g mysql /dev/null /var/lib/mysql/fairway.cnf
install -m 644 "files/$name/etc/mysql/mariadb.conf.d/90-machine.cnf" /etc/mysql/mariadb.conf.d/
install -m 644 files/databases/etc/mysql/mariadb.conf.d/99-fairway.cnf /etc/mysql/mariadb.conf.d/
install -m 440 files/databases/etc/sudoers.d/fairway /etc/sudoers.d/
install -m 755 files/databases/usr/local/sbin/restore-replica /usr/local/sbin/
systemctl start mariadb
install -D -m 644 /etc/ssh/ssh_host_ed25519_key.pub "shared/$name.pub"
