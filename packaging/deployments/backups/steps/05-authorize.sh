# Run as root on: db1 db2
ls shared/ns1.pub shared/ns2.pub # fails if they have not been copied here
install -d -m 700 -o postgres -g postgres ~postgres/.ssh
cat >> ~postgres/.ssh/authorized_keys <<END
restrict,from="10.1.0.53" $(cat shared/ns1.pub)
restrict,from="10.2.0.53" $(cat shared/ns2.pub)
END
chown postgres: ~postgres/.ssh/authorized_keys
