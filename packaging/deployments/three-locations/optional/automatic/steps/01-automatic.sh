# Run as root on: ns1 ns2 ns3
cp -p /etc/fairway/fairway.yaml /etc/fairway/fairway.yaml.new
sed -i 's/^    failover: approval$/    failover: automatic/' /etc/fairway/fairway.yaml.new
fairwayctl check-config --verify /etc/fairway/fairway.yaml.new
cp -p /etc/fairway/fairway.yaml /etc/fairway/fairway.yaml.old
mv /etc/fairway/fairway.yaml.new /etc/fairway/fairway.yaml
fairwayctl reload
