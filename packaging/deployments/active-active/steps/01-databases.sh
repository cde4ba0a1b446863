# Run as root on: db1 db2 db3
. ./this-machine.sh
this_machine
apt install mariadb-server mariadb-backup galera-4 python3-pymysql socat
systemctl stop mariadb
install -m 644 "files/$name/etc/mysql/mariadb.conf.d/90-machine.cnf" /etc/mysql/mariadb.conf.d/
install -m 644 files/databases/etc/mysql/mariadb.conf.d/99-galera.cnf /etc/mysql/mariadb.conf.d/
install -D -m 644 -t /etc/systemd/system/mariadb.service.d files/databases/etc/systemd/system/mariadb.service.d/rejoin.conf
useradd --system --shell /usr/sbin/nologin health
install -m 755 files/databases/usr/local/sbin/health-page /usr/local/sbin/
install -m 644 files/databases/etc/systemd/system/health-page.service /etc/systemd/system/
systemctl daemon-reload
systemctl enable --now health-page
