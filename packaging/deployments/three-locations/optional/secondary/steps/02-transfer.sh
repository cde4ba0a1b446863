# Run as root on: ns1 ns2 ns3
install -m 640 -g fairway shared/transfer.key /etc/fairway/
cp -p /etc/fairway/fairway.yaml /etc/fairway/fairway.yaml.new
sed -i '/^      ns3: \[/a\
      ns4: [203.0.113.70]\
    transfer:\
      secondaries: [203.0.113.70]\
      key: transfer.key' /etc/fairway/fairway.yaml.new
fairwayctl check-config --verify /etc/fairway/fairway.yaml.new
cp -p /etc/fairway/fairway.yaml /etc/fairway/fairway.yaml.old
mv /etc/fairway/fairway.yaml.new /etc/fairway/fairway.yaml
fairwayctl reload
