# Run as root on: ceph1 ceph2
. ./this-machine.sh
this_machine
apt install ceph-mon ceph-mgr ceph-osd
for daemon in mon mgr osd; do
    install -D -m 644 -t "/etc/systemd/system/ceph-$daemon@.service.d" files/clusters/etc/systemd/system/ceph-mon@.service.d/late-address.conf
done
install -m 644 "files/$name/etc/ceph/ceph.conf" /etc/ceph/
echo "fsid = $(cat /proc/sys/kernel/random/uuid)" >> /etc/ceph/ceph.conf
ceph-authtool --create-keyring /etc/ceph/ceph.client.admin.keyring --gen-key -n client.admin \
    --cap mon 'allow *' --cap mgr 'allow *' --cap osd 'allow *'
ceph-authtool --create-keyring mon.keyring --gen-key -n mon. --cap mon 'allow *' --import-keyring /etc/ceph/ceph.client.admin.keyring
mkdir -p "/var/lib/ceph/mon/ceph-$name" "/var/lib/ceph/mgr/ceph-$name" /var/lib/ceph/osd/ceph-0
ceph-mon --mkfs -i "$name" --keyring mon.keyring
rm mon.keyring
chown -R ceph: /var/lib/ceph /var/log/ceph
systemctl enable --now ceph.target ceph-mon.target "ceph-mon@$name"

ceph auth get-or-create "mgr.$name" mon 'allow profile mgr' osd 'allow *' -o "/var/lib/ceph/mgr/ceph-$name/keyring"
osd=$(cat /proc/sys/kernel/random/uuid)
ceph osd new "$osd"
ceph auth get-or-create osd.0 mon 'allow profile osd' mgr 'allow profile osd' osd 'allow *' -o /var/lib/ceph/osd/ceph-0/keyring
ceph-osd --mkfs -i 0 --osd-uuid "$osd"
chown -R ceph: /var/lib/ceph /var/log/ceph
systemctl enable --now ceph-mgr.target "ceph-mgr@$name" ceph-osd.target ceph-osd@0
ceph osd pool create rbd 8 --autoscale-mode=off
rbd pool init rbd
