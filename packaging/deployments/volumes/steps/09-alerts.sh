# Run as root on: ns1 ns2
. ./this-machine.sh
this_machine
install -m 644 "files/$name/etc/default/prometheus-alertmanager" /etc/default/
sed 's|http://127.0.0.1:9099/|PAGER_URL_SECRET|' /usr/share/fairway/alertmanager.yml |
    install -m 640 -g prometheus /dev/stdin /etc/prometheus/alertmanager.yml
install -D -m 644 -t /etc/systemd/system/prometheus-alertmanager.service.d /usr/share/fairway/late-address.conf
systemctl daemon-reload
systemctl restart prometheus-alertmanager
