# Run as root on: ceph1
rbd create --size 1G rbd/shop
rbd mirror image enable rbd/shop snapshot
rbd mirror pool peer bootstrap create rbd | install -m 600 /dev/stdin shared/peer.token
