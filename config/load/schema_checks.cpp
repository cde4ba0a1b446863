// The keys of checks.
#include "config/load/schema.hpp"

namespace fairway::load {
namespace {

using enum Type;

constexpr Key checks_keys[] = {
    {"checks", mapping, "",
     "Health checks, which services refer to by name. A check probes targets: by default, each address of an "
     "endpoint."},
    {"checks.*", mapping, "",
     "A check, by its name. Where a description begins with check types, the key applies only to those "
     "types; `http` includes `https`."},
    Key{"checks.*.type", word, "", "The protocol or product that the check probes."}
        .one_of(
            "http | https | tcp | tls | dns | grpc | icmp | agent | exec | prometheus | postgres | etcd | "
            "nats | push | mysql | redis | mongodb | patroni | zookeeper | rabbitmq | "
            "cassandra | kafka")
        .always(),
    {"checks.*.name", text, "its type and port",
     "The name under which a check is shown if it is defined inline in a service."},
    Key{"checks.*.port", port, "the standard port of the check type",
        "The port to probe. A port that is given with a target takes precedence."}
        .within(1, 65535),
    Key{"checks.*.interval", duration, "2s",
        "The time from the start of one probe of a target to the start of the next."}
        .within(0.1, 3600),
    Key{"checks.*.timeout", duration, "2s",
        "The time limit for one whole probe, including the connection setup."}
        .within(0.01, 60),
    Key{"checks.*.retest", duration, "250ms",
        "The delay before a failed probe is repeated, until the target passes or is unhealthy."}
        .within(0.01, 60),
    Key{"checks.*.hold_down", duration, "30s",
        "How long an unhealthy target must pass continuously before it is healthy. `rise` applies as "
        "well."}
        .within(0, 86400),
    Key{"checks.*.fall", count, "3",
        "The number of consecutive failed probes after which a target is unhealthy."}
        .within(1, 100),
    Key{"checks.*.rise", count, "5",
        "The number of consecutive successful probes after which a target is healthy. `hold_down` applies "
        "as well."}
        .within(1, 100),
    Key{"checks.*.max_failure_rate", share, "20%",
        "A target is unhealthy when this percentage of its last 30 probes has failed, and another target or "
        "datacenter fails far less. It is healthy again at half the percentage. `100%` turns this off. The "
        "key "
        "applies to applications that are probed over the network, except in a service or group with "
        "`follow: "
        "primary` or hooks."}
        .within(0.1, 1),
    {"checks.*.watch", boolean, "false",
     "Whether an idle connection to the target is kept open. When it closes, the target is probed "
     "immediately."},
    {"checks.*.proxy", socket, "", "An HTTP proxy through which the probe connects to the target (CONNECT)."},
    {"checks.*.proxy_protocol", boolean, "false",
     "Whether each connection begins with a PROXY protocol header, for targets that require one."},
    {"checks.*.source", list, "chosen by the routing table",
     "The source address of the probes, or one address for each IP family."},
    {"checks.*.source.[]", address, "", "An address of this machine."},
    Key{"checks.*.addresses", word, "one",
        "Which addresses are probed if a target is a host name: `one` (the one that passed last) or `all`."}
        .one_of("one | all"),
    {"checks.*.method", text, "GET", "`http`: the request method."},
    {"checks.*.path", text, "/", "`http`: the request path."},
    {"checks.*.headers", mapping, "",
     "`http`: additional request headers. Each replaces a default header of the same name."},
    {"checks.*.headers.*", text, "", "The value of the header of this name."},
    {"checks.*.status", list, "200-299",
     "`http`: the status codes that pass. If this key is set, every other status fails."},
    {"checks.*.status.[]", text, "", "A status code, or a range such as `200-299`."},
    Key{"checks.*.http_version", word, "1.1",
        "`http`: the HTTP version. HTTP/2 is negotiated with TLS, and used with prior knowledge without TLS."}
        .one_of("1.1 | 2"),
    {"checks.*.reuse", boolean, "false", "`http`: whether the connection is kept open for the next probe."},
    Key{"checks.*.redirects", count, "0",
        "`http`: the maximum number of redirects to follow. A redirect that leaves the target fails."}
        .within(0, 10),
    {"checks.*.body", text, "", "`http`: a string that the response body must contain."},
    {"checks.*.body_regex", text, "", "`http`: a PCRE2 pattern that the response body must match."},
    {"checks.*.json", mapping, "",
     "`http`: conditions on a JSON response body. Each key is a JSON pointer, such as `/status`."},
    {"checks.*.json.*", text, "",
     "The condition for the value at this pointer, such as `green`, `!= red` or `>= 3`."},
    Key{"checks.*.body_window", count, "65536",
        "`http`: the maximum number of bytes that are read from the response body."}
        .within(1, 16777216),
    {"checks.*.host", text, "the name of the service", "`http`, `grpc`: the Host header."},
    {"checks.*.sni", text, "the value of `host`",
     "The server name that is sent (SNI) and verified in TLS. Database checks default to the name or address "
     "of the target; `postgres` and `mysql` always use that."},
    {"checks.*.tls", mapping,
     "`verify-full` for https, tls and an https `url`; `prefer` for postgres and mysql; otherwise `off`",
     "TLS settings for `https`, `tls`, `grpc`, `prometheus` and all database checks. A single word sets "
     "`mode`."},
    Key{"checks.*.tls.mode", word,
        "`verify-full`; for postgres and mysql `verify-ca` with a `ca`, otherwise `prefer`",
        "Whether TLS is used and how the certificate is verified, like `sslmode` in PostgreSQL: `require` "
        "only encrypts, `verify-ca` also verifies the chain, and `verify-full` also the name. `off` is for "
        "`grpc` and database checks, and `prefer` for `postgres` and `mysql`. Unless `postgres` verifies the "
        "certificate, libpq sends the password to any server that asks for it in clear text, under `prefer` "
        "also without TLS. `mysql` never sends it under `prefer`, so an account with `caching_sha2_password` "
        "needs `ca` or `require`."}
        .one_of("off | prefer | require | verify-ca | verify-full"),
    {"checks.*.tls.ca", path, "the system's CAs", "The CAs to trust for the target's certificate (PEM)."},
    {"checks.*.tls.cert", path, "",
     "A client certificate to present to the target (PEM). Not supported for `postgres`."},
    {"checks.*.tls.key", path, "",
     "The private key of the client certificate (PEM). Not supported for `postgres`."},
    Key{"checks.*.tls.expiry_warning", duration, "14d",
        "A certificate chain that expires within this time is reported, but the check still passes. For "
        "`postgres` and `mysql` the time is always 14d."}
        .within(0, 31536000),
    {"checks.*.send", text, "", "`tcp`, `tls`, `agent`: a string to send after connecting."},
    {"checks.*.expect", text, "",
     "`tcp`, `tls`: a string that must occur in the first 64 KiB that the target sends."},
    {"checks.*.service", text, "the server as a whole",
     "`grpc`: the service name in the health check request."},
    {"checks.*.query", text, "",
     "`dns`: the name to query. `prometheus`: the PromQL expression, in which `$address`, `$port`, `$host` "
     "and `$datacenter` are substituted. `cassandra`: a SELECT statement that must succeed at LOCAL_QUORUM."},
    {"checks.*.record", text, "A", "`dns`: the record type to query."},
    Key{"checks.*.rcode", word, "NOERROR", "`dns`: the expected response code."}.one_of(
        "NOERROR | NXDOMAIN | SERVFAIL | REFUSED | NOTIMP | FORMERR | NOTAUTH"),
    {"checks.*.data", list, "", "`dns`: records that the answer must contain."},
    {"checks.*.data.[]", text, "", "The data of a record in zone file syntax, with fully qualified names."},
    {"checks.*.command", list, "", "`exec`: the program to run, and its arguments. No shell is used."},
    {"checks.*.command.[]", text, "", "The path of the program, relative to this file, or an argument."},
    {"checks.*.url", url, "",
     "`prometheus`: the URL of the server, `http://HOST[:PORT]` or `https://HOST[:PORT]`."},
    {"checks.*.value", text, "", "`prometheus`: the condition that every sample must meet, such as `< 0.8`."},
    {"checks.*.user", text, "`fairway` for postgres and mysql, otherwise none",
     "`postgres`, `mysql`, `redis`, `etcd`, `rabbitmq`, `cassandra`, `kafka`: the user name to log in with."},
    {"checks.*.dbname", text, "`postgres` for postgres, none for mysql",
     "`postgres`, `mysql`: the database to connect to."},
    {"checks.*.write_test", boolean, "`true` for a service with `follow: primary`, otherwise `false`",
     "`postgres`: whether a primary has to write a temporary table every 30 s. After an error that would "
     "affect every writer, such as a full disk, it cannot commit. If the account may not create the table, "
     "`fairwayctl status` notes that, and an explicit `true` raises `incomplete_check`."},
    {"checks.*.password_file", path, "",
     "A file whose first line is the password for the database login. `redis`, `etcd`, `rabbitmq`, "
     "`cassandra`, and `kafka` with `mechanism: plain` send the password itself, so they also need the key "
     "`tls`. `tls: off` accepts clear text."},
    Key{"checks.*.mode", word, "server",
        "`redis`: whether the target is a single server, a Sentinel or a node of a Redis Cluster."}
        .one_of("server | sentinel | cluster"),
    {"checks.*.group", text, "", "`redis` with `mode: sentinel`: the master name that Sentinel monitors."},
    Key{"checks.*.mechanism", word, "scram-sha-512", "`kafka`: the SASL mechanism for the login."}.one_of(
        "scram-sha-512 | scram-sha-256 | plain"),
    {"checks.*.topics", list, "all topics, if there are few",
     "`kafka`: the topics whose partitions must all accept writes. Without this key, the check fails when "
     "half of all partitions do not."},
    {"checks.*.topics.[]", text, "", "The name of a topic."},
    {"checks.*.untested", boolean, "false",
     "Marks a check that has not been tested against the real product. `fairwayctl check-config` warns about "
     "it."},
    {"checks.*.facts", mapping, "",
     "`http`, `prometheus`: values to extract besides pass or fail, such as the role and the replication "
     "lag. `http` reads the JSON response body. `prometheus` reads its single sample, at `/value/1` and "
     "`/metric/LABEL`."},
    {"checks.*.facts.role", mapping, "",
     "How to read whether the database is a primary or a standby. A single string sets `at`."},
    Key{"checks.*.facts.role.at", text, "", "A JSON pointer to the role."}.always(),
    {"checks.*.facts.role.primary", list, "primary", "The values that identify a primary."},
    {"checks.*.facts.role.primary.[]", text, "", "A value that identifies a primary."},
    {"checks.*.facts.role.standby", list, "standby",
     "The values that identify a standby. A value in neither list means that the target has no role."},
    {"checks.*.facts.role.standby.[]", text, "", "A value that identifies a standby."},
    {"checks.*.facts.quorum", mapping, "",
     "How to read whether the database has a quorum. A single string sets `at`."},
    Key{"checks.*.facts.quorum.at", text, "", "A JSON pointer to the value that `is` tests."}.always(),
    {"checks.*.facts.quorum.is", text, "true",
     "The condition that holds if the database has a quorum, such as `green`, `!= red` or `>= 3`."},
    {"checks.*.facts.read_only", mapping, "",
     "How to read whether the database rejects writes. A single string sets `at`."},
    Key{"checks.*.facts.read_only.at", text, "", "A JSON pointer to the value that `is` tests."}.always(),
    {"checks.*.facts.read_only.is", text, "true", "The condition that holds if the database rejects writes."},
    {"checks.*.facts.lag", mapping, "", "How to read the replication lag. A single string sets `at`."},
    Key{"checks.*.facts.lag.at", text, "",
        "A JSON pointer to the lag: a number, or a duration such as `1.5s`."}
        .always(),
    Key{"checks.*.facts.lag.unit", duration, "1s", "The unit of a lag that is reported as a plain number."}
        .within(0.000000001, 86400),
    {"checks.*.facts.epoch", text, "",
     "A JSON pointer to an integer that increases with each promotion, such as a timeline or a term."},
    {"checks.*.facts.position", text, "",
     "A JSON pointer to the replication position: the number of log bytes written or received."},
    {"checks.*.facts.system", text, "",
     "A JSON pointer to the identifier that all replicas of one database share."},
    {"checks.*.facts.weight", text, "",
     "A JSON pointer to the fraction of its normal traffic that the target requests, such as `75%` or "
     "`0.75`."},
    {"checks.*.facts.load", text, "",
     "A JSON pointer to the current load, as a number in the unit of `capacity`."},
    Key{"checks.*.role", word, "any",
        "The replication role that a target must have to pass. An explicit `any` also declares that an "
        "`active_passive` service works beside a standby, because it only reads or uses a remote primary."}
        .one_of("primary | standby | any"),
    Key{"checks.*.max_lag", duration, "",
        "The maximum replication lag. A target that is further behind is not used, even as a backup, and a "
        "failover to it needs approval."}
        .within(0, week),
    {"checks.*.quorum", boolean, "true",
     "Whether the target must have a quorum to pass. Applies only to check types that report a quorum."},
    Key{"checks.*.require", word, "any",
        "How many targets must pass if the check has several targets in one datacenter, such as the members "
        "of a database cluster."}
        .one_of("any | majority | all"),
    {"checks.*.tokens", mapping, "", "`push`: the token file of each datacenter that may send reports."},
    {"checks.*.tokens.*", path, "",
     "A file whose first line is the token of this datacenter, at least 20 characters long."},
    Key{"checks.*.ttl", duration, "15s",
        "`push`: how long a report is valid. Without a newer report, the state of the datacenter then "
        "becomes unknown. After three times as long the check fails, if it is the only evidence of an "
        "endpoint's health and another datacenter still reports."}
        .within(1, 3600),
};

} // namespace

std::span<const Key> keys_of_checks() { return checks_keys; }

} // namespace fairway::load
