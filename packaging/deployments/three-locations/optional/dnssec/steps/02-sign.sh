# Run as root on: ns1 ns2 ns3
install -m 640 -g fairway shared/gtm.example.com.key /etc/fairway/
sed -i '/^  gtm.example.com:$/a\
    dnssec:\
      key: gtm.example.com.key' /etc/fairway/fairway.yaml
fairwayctl reload
