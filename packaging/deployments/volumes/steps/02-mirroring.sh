# Run as root on: ceph1 ceph2
. ./this-machine.sh
this_machine
case $name in ceph1) site=east server=db1 ;; ceph2) site=west server=db2 ;; esac
rbd mirror pool enable --site-name "$site" rbd image
# The manager's module may still be starting.
timeout 120 sh -c 'until rbd mirror snapshot schedule add --pool rbd 1m; do sleep 2; done'
install -d -m 700 "shared/$server"
ceph config generate-minimal-conf > "shared/$server/ceph.conf"
ceph auth get-or-create client.shop mon 'profile rbd' mgr 'profile rbd pool=rbd' osd 'profile rbd pool=rbd' \
    -o "shared/$server/ceph.client.shop.keyring"
ceph auth get-or-create client.mirror mon 'profile rbd-mirror' osd 'profile rbd' -o "shared/$server/ceph.client.mirror.keyring"
