# Run as root on: db1 db2
cat >> ~mysql/.ssh/authorized_keys <<END
restrict,from="10.1.0.53" $(cat shared/ns1.pub)
restrict,from="10.2.0.53" $(cat shared/ns2.pub)
END
chown mysql: ~mysql/.ssh/authorized_keys
