# Run as root on: db1 db2
. ./this-machine.sh
this_machine
ls shared/ns1.pub shared/ns2.pub "shared/$name.boot-fence" # fails if they have not been copied here
# The home of postgres is on the data volume, whose loss must not lock the fence out.
install -d -m 755 /etc/ssh/authorized_keys
echo 'AuthorizedKeysFile .ssh/authorized_keys .ssh/authorized_keys2 /etc/ssh/authorized_keys/%u' > /etc/ssh/sshd_config.d/fairway.conf
cat >> /etc/ssh/authorized_keys/postgres <<END
restrict,from="10.1.0.53" $(cat shared/ns1.pub)
restrict,from="10.2.0.53" $(cat shared/ns2.pub)
END
chmod 644 /etc/ssh/authorized_keys/postgres
systemctl reload ssh
bash "shared/$name.boot-fence" --install postgresql@15-main
