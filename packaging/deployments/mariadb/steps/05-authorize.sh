# Run as root on: db1 db2
. ./this-machine.sh
this_machine
ls shared/ns1.pub shared/ns2.pub "shared/$name.boot-fence" # fails if they have not been copied here
cat >> ~mysql/.ssh/authorized_keys <<END
restrict,from="10.1.0.53" $(cat shared/ns1.pub)
restrict,from="10.2.0.53" $(cat shared/ns2.pub)
END
chown mysql: ~mysql/.ssh/authorized_keys
bash "shared/$name.boot-fence" --install mariadb
