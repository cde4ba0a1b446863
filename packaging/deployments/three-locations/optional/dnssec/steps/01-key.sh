# Run as root on: ns1
fairwayctl key new gtm.example.com
cp /etc/fairway/gtm.example.com.key shared/
