# Run as root on: db1 db2
. ./this-machine.sh
this_machine
apt install ceph-common rbd-mirror jq openssh-server sudo
adduser --system --group --home /var/lib/runbook --shell /bin/sh runbook
install -m 644 "shared/$name/ceph.conf" /etc/ceph/
install -m 640 -g runbook "shared/$name/ceph.client.shop.keyring" /etc/ceph/
install -m 640 -g ceph "shared/$name/ceph.client.mirror.keyring" /etc/ceph/
install -m 440 files/servers/etc/sudoers.d/fairway /etc/sudoers.d/
install -m 644 shop.service /etc/systemd/system/
systemctl enable --now ceph.target ceph-rbd-mirror.target ceph-rbd-mirror@mirror
install -m 644 /etc/ssh/ssh_host_ed25519_key.pub "shared/$name.pub"
