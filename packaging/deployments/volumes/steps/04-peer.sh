# Run as root on: ceph2
rbd mirror pool peer bootstrap import --direction rx-tx rbd shared/peer.token
