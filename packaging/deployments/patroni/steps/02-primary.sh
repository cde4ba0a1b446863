# Run as root on: db1
systemctl start patroni
curl --fail --silent --retry 60 --retry-delay 2 --retry-all-errors http://10.1.0.7:8008/primary
runuser -l postgres -c 'psql -v ON_ERROR_STOP=1' <<'END'
CREATE ROLE fairway LOGIN CONNECTION LIMIT 50 PASSWORD 'CHECK_PASSWORD' IN ROLE pg_monitor;
CREATE ROLE shop LOGIN PASSWORD 'APPLICATION_PASSWORD';
CREATE DATABASE shop OWNER shop;
END
