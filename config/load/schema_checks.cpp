// The keys of checks.
#include "config/load/schema.hpp"

namespace fairway::load {
namespace {

using enum Type;

constexpr Key checks_keys[] = {
    {"checks", mapping, "", "How targets are checked. Each check has a name."},
    {"checks.*", mapping, "", "A check."},
    Key{"checks.*.type", word, "", "What kind of check it is."}
        .one_of(
            "http | https | tcp | tls | dns | grpc | icmp | agent | exec | prometheus | postgres | etcd | "
            "nats | push | mysql | redis | mongodb | patroni | zookeeper | rabbitmq | "
            "cassandra | kafka")
        .always(),
    {"checks.*.name", text, "its type and port", "The name of a check that is written within a service."},
    Key{"checks.*.port", port, "the target's, else the kind's", "The port to connect to."}.within(1, 65535),
    Key{"checks.*.interval", duration, "2s", "The time from the start of one check to the start of the next."}
        .within(0.1, 3600),
    Key{"checks.*.timeout", duration, "2s", "How long one check may take altogether."}.within(0.01, 60),
    Key{"checks.*.retest", duration, "250ms",
        "How soon a target is checked again after a failure, until it is clear whether it is down."}
        .within(0.01, 60),
    Key{"checks.*.hold_down", duration, "30s",
        "How long a target has to pass without a break before it counts as up again."}
        .within(0, 86400),
    Key{"checks.*.fall", count, "3", "After so many failures in a row a target is down."}.within(1, 100),
    Key{"checks.*.rise", count, "5", "A target has to pass so many times in a row before it is up again."}
        .within(1, 100),
    {"checks.*.watch", boolean, "false",
     "Keeps a connection to the target open. When it breaks, the target is checked at once."},
    {"checks.*.proxy", socket, "",
     "The ADDRESS:PORT of an HTTP proxy that connects to the target (CONNECT)."},
    {"checks.*.proxy_protocol", boolean, "false",
     "Set this if the target stands behind a proxy and expects the PROXY protocol."},
    {"checks.*.source", list, "as routed",
     "The address from which the checks come, or one address of each family."},
    {"checks.*.source.[]", address, "", "An address of this machine."},
    Key{"checks.*.addresses", word, "one",
        "Which addresses of a target are checked that is given by name: the one that passed last, or all."}
        .one_of("one | all"),
    {"checks.*.method", text, "GET", "http: the method of the request."},
    {"checks.*.path", text, "/", "http: the path that is requested."},
    {"checks.*.headers", mapping, "", "http: more headers of the request."},
    {"checks.*.headers.*", text, "", "The value of the header."},
    {"checks.*.status", list, "200-299", "http: the statuses that pass. If set, any other one fails."},
    {"checks.*.status.[]", text, "", "A code, or a range such as 200-299."},
    Key{"checks.*.http_version", word, "1.1",
        "http: the version. With TLS version 2 is negotiated, and without TLS it is used at once."}
        .one_of("1.1 | 2"),
    {"checks.*.reuse", boolean, "false", "http: keeps the connection for the next check."},
    Key{"checks.*.redirects", count, "0",
        "http: how many redirects are followed. They have to stay at this target."}
        .within(0, 10),
    {"checks.*.body", text, "", "http: a text that the body has to contain."},
    {"checks.*.body_regex", text, "", "http: a PCRE2 pattern that the body has to match."},
    {"checks.*.json", mapping, "", "http: JSON pointers into the body, and what each has to find there."},
    {"checks.*.json.*", text, "", "A comparison such as green, != red or >= 3."},
    Key{"checks.*.body_window", count, "65536", "http: how many bytes of the body are read."}.within(
        1, 16777216),
    {"checks.*.host", text, "the service's name", "http, grpc: the Host header."},
    {"checks.*.sni", text, "the host",
     "The server name that TLS sends and verifies. For databases it is the name of the target, or its "
     "address; postgres and mysql take no other."},
    {"checks.*.tls", mapping, "", "How a TLS connection is made. It is for grpc and for all databases."},
    Key{"checks.*.tls.mode", word, "verify-full; postgres, mysql: prefer",
        "How strictly the certificate is checked."}
        .one_of("off | prefer | require | verify-ca | verify-full"),
    {"checks.*.tls.ca", path, "the system's", "The authorities to trust (PEM)."},
    {"checks.*.tls.cert", path, "", "The certificate that Fairway shows (PEM). postgres does not take one."},
    {"checks.*.tls.key", path, "", "The key of that certificate. postgres does not take one."},
    Key{"checks.*.tls.expiry_warning", duration, "14d",
        "A certificate chain that expires sooner is reported, although the check passes. For postgres and "
        "mysql this is always 14d."}
        .within(0, 31536000),
    {"checks.*.send", text, "", "tcp, tls, agent: what Fairway sends when the connection is open."},
    {"checks.*.expect", text, "", "tcp, tls: a text that has to come then, within 64 KiB."},
    {"checks.*.service", text, "the server as a whole", "grpc: the service whose health is requested."},
    {"checks.*.query", text, "",
     "dns: the name that is asked for. prometheus: the expression, in which $address, $port, $host and "
     "$datacenter are replaced. cassandra: a SELECT that has to succeed at LOCAL_QUORUM."},
    {"checks.*.record", text, "A", "dns: the type of record that is asked for."},
    Key{"checks.*.rcode", word, "NOERROR", "dns: the response code that passes."}.one_of(
        "NOERROR | NXDOMAIN | SERVFAIL | REFUSED | NOTIMP | FORMERR | NOTAUTH"),
    {"checks.*.data", list, "", "dns: records that have to be among the answers."},
    {"checks.*.data.[]", text, "", "The data of a record as in a zone file, with full names."},
    {"checks.*.command", list, "", "exec: the path of a program, and its arguments. No shell is used."},
    {"checks.*.command.[]", text, "", "The program, relative to this file, or an argument."},
    {"checks.*.url", url, "", "prometheus: the server, as http://HOST[:PORT] or https://HOST[:PORT]."},
    {"checks.*.value", text, "", "prometheus: what each sample has to be, such as < 0.8."},
    {"checks.*.user", text, "postgres, mysql: fairway; others: none", "The user name for the login."},
    {"checks.*.dbname", text, "postgres: postgres; mysql: none",
     "postgres, mysql: the database to connect to."},
    {"checks.*.password_file", path, "", "A file whose first line is the password."},
    Key{"checks.*.mode", word, "server",
        "redis: whether the server itself, a Sentinel or a cluster is asked."}
        .one_of("server | sentinel | cluster"),
    {"checks.*.group", text, "", "redis with mode: sentinel: the name by which Sentinel knows the master."},
    Key{"checks.*.mechanism", word, "scram-sha-512", "kafka: how the user logs in (SASL)."}.one_of(
        "scram-sha-512 | scram-sha-256 | plain"),
    {"checks.*.topics", list, "all, while they are few",
     "kafka: topics whose partitions all have to take writes. Without it a part of them may fail."},
    {"checks.*.topics.[]", text, "", "The name of a topic."},
    {"checks.*.untested", boolean, "false",
     "Nobody has seen this check work with the product itself. check-config warns of it."},
    {"checks.*.facts", mapping, "",
     "What Fairway reads besides whether the check passes. http: from the JSON of the answer. prometheus: "
     "from the one sample, at /value/1 and /metric/LABEL."},
    {"checks.*.facts.role", mapping, "", "Whether the database is the primary."},
    Key{"checks.*.facts.role.at", text, "", "A JSON pointer to a word."}.always(),
    {"checks.*.facts.role.primary", list, "primary", "The words that mean a primary."},
    {"checks.*.facts.role.primary.[]", text, "", "A word."},
    {"checks.*.facts.role.standby", list, "standby",
     "The words that mean a standby. Any other word is no role."},
    {"checks.*.facts.role.standby.[]", text, "", "A word."},
    {"checks.*.facts.quorum", mapping, "", "Whether it has a majority."},
    Key{"checks.*.facts.quorum.at", text, "", "A JSON pointer."}.always(),
    {"checks.*.facts.quorum.is", text, "true",
     "A comparison that holds if it has a majority, such as green, != red or >= 3."},
    {"checks.*.facts.read_only", mapping, "", "Whether it refuses writes."},
    Key{"checks.*.facts.read_only.at", text, "", "A JSON pointer."}.always(),
    {"checks.*.facts.read_only.is", text, "true", "A comparison that holds if it refuses writes."},
    {"checks.*.facts.lag", mapping, "", "How far its data are behind."},
    Key{"checks.*.facts.lag.at", text, "", "A JSON pointer to a number, or to a duration such as 1.5s."}
        .always(),
    Key{"checks.*.facts.lag.unit", duration, "1s", "The unit of a plain number."}.within(0.000000001, 86400),
    {"checks.*.facts.epoch", text, "", "A JSON pointer to a whole number that grows with each new primary."},
    {"checks.*.facts.position", text, "",
     "A JSON pointer to a whole number: how many bytes of log were written or received."},
    {"checks.*.facts.system", text, "", "A JSON pointer to the identity of the replicated system."},
    {"checks.*.facts.weight", text, "",
     "A JSON pointer to the share of its traffic that it asks for, such as 75% or 0.75."},
    {"checks.*.facts.load", text, "", "A JSON pointer to a number."},
    Key{"checks.*.role", word, "any", "The role that a target has to have."}.one_of(
        "primary | standby | any"),
    Key{"checks.*.max_lag", duration, "",
        "A target whose data are further behind is not used. It also counts for a backup."}
        .within(0, week),
    {"checks.*.quorum", boolean, "true",
     "Whether the target has to have a majority. Only some kinds of check report that."},
    Key{"checks.*.require", word, "role if any has it, quorum if any reports it",
        "How many of several targets have to meet this."}
        .one_of("any | majority | all"),
    {"checks.*.tokens", mapping, "", "push: a file with a token for each datacenter that may report."},
    {"checks.*.tokens.*", path, "",
     "A file whose first line is the token of that datacenter, with 20 characters at least."},
    Key{"checks.*.ttl", duration, "15s",
        "push: how long a report counts. After that nothing is known of the datacenter."}
        .within(1, 3600),
};

} // namespace

std::span<const Key> keys_of_checks() { return checks_keys; }

} // namespace fairway::load
