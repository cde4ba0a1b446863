# Run as root on: ns1 ns2 ns3
. ./this-machine.sh
this_machine
ls shared/db1.pub shared/db2.pub # fails if they have not been copied here
apt install ./fairway_*.deb fence-agents ipmitool jq openssh-client prometheus-alertmanager
install -m 640 -g fairway files/name-servers/etc/fairway/postgresql.conf /etc/fairway/
install -D -m 640 -g fairway -t /etc/fairway/fence files/name-servers/etc/fairway/fence/*
ssh-keygen -q -t ed25519 -N '' -f /etc/fairway/runbook_key
chgrp fairway /etc/fairway/runbook_key
chmod 640 /etc/fairway/runbook_key
cp /etc/fairway/runbook_key.pub "shared/$name.pub"
install -m 644 /dev/stdin /etc/fairway/known_hosts <<END
10.1.0.7 $(cat shared/db1.pub)
10.2.0.7 $(cat shared/db2.pub)
END
/usr/libexec/fairway/postgresql/boot-fence.sh east > shared/db1.boot-fence
/usr/libexec/fairway/postgresql/boot-fence.sh west > shared/db2.boot-fence
