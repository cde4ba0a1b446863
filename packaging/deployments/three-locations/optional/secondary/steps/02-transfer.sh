# Run as root on: ns1 ns2 ns3
install -m 640 -g fairway shared/transfer.key /etc/fairway/
sed -i '/^      ns3: \[/a\
      ns4: [203.0.113.70]\
    transfer:\
      secondaries: [203.0.113.70]\
      key: transfer.key' /etc/fairway/fairway.yaml
fairwayctl reload
