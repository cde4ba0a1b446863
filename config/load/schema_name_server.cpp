// The keys of the name server itself: where it listens, what it keeps, its zones, and where clients are.
#include "config/load/schema.hpp"

namespace fairway::load {
namespace {

using enum Type;

constexpr Key name_server_keys[] = {
    {"include", list, "",
     "Files or glob patterns, relative to this file, whose mappings are merged into this file."},
    {"templates", mapping, "", "Named sets of service settings, which a service inherits with `use`."},
    {"templates.*", mapping, "",
     "A template, with the same keys as `services.*`. A key that the service sets itself replaces the "
     "template's key as a whole."},

    {"node", mapping, "", "The identity and location of this name server."},
    {"node.name", text, "the host name",
     "The name of this name server in logs, in metrics and in the cluster. Without it, a node whose host "
     "name is not in `cluster.nodes` is the one node that its certificate names."},
    {"node.datacenter", text, "none of the datacenters",
     "The datacenter in which this name server runs. It requires `self_doubt.references`, except in a "
     "cluster "
     "of three locations."},
    Key{"node.role", word, "full",
        "A `witness` probes targets and votes, but serves no DNS. In a cluster, the role must match the one "
        "in `cluster.nodes`."}
        .one_of("full | witness"),
    {"node.runbook", boolean, "false",
     "Outside a cluster, true declares that this is the only Fairway, although the zone lists several name "
     "servers. In a cluster without etcd, it designates the one node that runs the hooks. With "
     "`cluster.etcd` "
     "it defaults to true on every node except witnesses. A pair (`cluster.pair`) excludes it."},

    {"cluster", mapping, "",
     "Joins several name servers into a cluster that votes on health. This section must be identical on all "
     "nodes."},
    Key{"cluster.name", text, "",
        "The name of the cluster. Its keys in etcd have the prefix `/fairway/NAME/`."}
        .always(),
    Key{"cluster.nodes", mapping, "", "All nodes of the cluster, including this one, by their `node.name`."}
        .always(),
    {"cluster.nodes.*", mapping, "", "One node of the cluster."},
    Key{"cluster.nodes.*.datacenter", text, "",
        "The datacenter in which the node runs. It may be one that hosts no services."}
        .always(),
    Key{"cluster.nodes.*.url", url, "",
        "The URL at which the other nodes reach this node: `https://HOST:PORT`."}
        .always(),
    {"cluster.nodes.*.etcd_host", text, "the host of `url`",
     "The address or name by which `cluster.etcd.endpoints` lists the member of etcd on this node's machine. "
     "It tells Fairway which datacenter takes that member with it."},
    Key{"cluster.nodes.*.role", word, "full", "A `witness` probes targets and votes, but serves no DNS."}
        .one_of("full | witness"),
    Key{"cluster.tls", mapping, "",
        "The certificates with which the nodes authenticate each other (mutual TLS)."}
        .always(),
    Key{"cluster.tls.cert", path, "",
        "The certificate of this node (PEM). It must contain the node's name as a DNS name."}
        .always(),
    Key{"cluster.tls.key", path, "", "The private key of the node's certificate (PEM)."}.always(),
    Key{"cluster.tls.ca", path, "",
        "The certificate authority (CA) that signs the nodes' certificates (PEM). Use it for nothing else."}
        .always(),
    {"cluster.listen", list, "all addresses, on the port of this node's `url`",
     "The addresses on which this node accepts connections from the other nodes."},
    {"cluster.listen.[]", socket, "", "An address to listen on."},
    {"cluster.pair", boolean, "false",
     "Makes two nodes in two datacenters a pair, which fails over in both directions without etcd. It needs "
     "`self_doubt.references`, and excludes `cluster.etcd`, `cluster.no_quorum` and `node.runbook`."},
    Key{"cluster.no_quorum", word, "hold",
        "What this node does while most other locations and all `self_doubt.references` are unreachable. "
        "`hold` keeps the DNS answers unchanged. `act` decides from this node's own probes, so in a network "
        "partition each side serves only itself."}
        .one_of("hold | act"),
    {"cluster.etcd", mapping, "",
     "An etcd cluster for locks and shared records. With it, any node may run the hooks, one node at a "
     "time."},
    Key{"cluster.etcd.endpoints", list, "", "The client URLs of the etcd members."}.always(),
    {"cluster.etcd.endpoints.[]", url, "", "A client URL: `https://HOST:PORT`."},
    {"cluster.etcd.user", text, "", "The user name, if etcd requires authentication."},
    {"cluster.etcd.password_file", path, "", "A file whose first line is the password of the etcd user."},
    {"cluster.etcd.ca", path, "cluster.tls.ca",
     "The CA that signs the certificates of the etcd members (PEM)."},
    {"cluster.etcd.cert", path, "", "A client certificate, if etcd requires one (PEM)."},
    {"cluster.etcd.key", path, "", "The private key of the etcd client certificate (PEM)."},

    {"kubernetes", mapping, "",
     "The Kubernetes clusters whose objects supply the addresses of endpoints, by datacenter."},
    {"kubernetes.services", list, "",
     "Rules that define which services Kubernetes objects may join with the annotation `fairway.io/service: "
     "NAME`, and which services ExternalDNS records may join by name. The first matching rule applies."},
    {"kubernetes.services.[]", mapping, "", "One rule for joining services."},
    {"kubernetes.services.[].clusters", list, "all clusters",
     "The clusters to which the rule applies, by datacenter."},
    {"kubernetes.services.[].clusters.[]", text, "", "The name of a datacenter."},
    {"kubernetes.services.[].namespaces", list, "all namespaces",
     "The namespaces to which the rule applies."},
    {"kubernetes.services.[].namespaces.[]", text, "", "The name of a namespace."},
    {"kubernetes.services.[].kinds", list, "[service, ingress, gateway]",
     "The kinds of objects to which the rule applies."},
    Key{"kubernetes.services.[].kinds.[]", word, "", "A kind of object. `route` is the OpenShift Route."}
        .one_of("service | ingress | gateway | httproute | route"),
    Key{"kubernetes.services.[].names", list, "", "The names of the services that matching objects may join."}
        .always(),
    {"kubernetes.services.[].names.[]", text, "", "A service name, or `*.NAME` for all names below NAME."},
    Key{"kubernetes.services.[].template", text, "",
        "The template from which a joined service is created if the configuration does not define it."}
        .always(),
    {"kubernetes.*", mapping, "", "The Kubernetes cluster in the datacenter of this name."},
    Key{"kubernetes.*.addresses", word, "all",
        "Which addresses of the cluster's objects are used: all, only public ones, or only private ones."}
        .one_of("all | public | private"),
    {"kubernetes.*.kubeconfig", path, "", "A kubeconfig file with the API server and the credentials."},
    {"kubernetes.*.context", text, "the file's current-context",
     "The context to use from the kubeconfig file."},
    {"kubernetes.*.server", url, "",
     "The URL of the API server, if there is no `kubeconfig`: `https://HOST:PORT`."},
    {"kubernetes.*.ca", path, "the system's CAs",
     "The CA that signs the certificate of the API server (PEM)."},
    {"kubernetes.*.token_file", path, "",
     "A file whose first line is a service account token. It is read for each connection."},
    {"kubernetes.*.external_dns_token_file", path, "",
     "A file whose first line is the token of this cluster's ExternalDNS. The token permits only setting the "
     "records of this datacenter."},

    {"dns", mapping, "", "The authoritative DNS server."},
    {"dns.listen", list, "[\"0.0.0.0:53\", \"[::]:53\"]",
     "The addresses on which DNS is served over UDP and TCP. `0.0.0.0` and `[::]` stand for every address of "
     "this machine."},
    {"dns.listen.[]", socket, "", "An address to listen on."},
    Key{"dns.threads", count, "auto",
        "The number of threads that answer UDP queries. `auto` starts one per CPU core."}
        .within(1, 1024),
    Key{"dns.spin", duration, "0s",
        "How long an idle UDP thread polls for queries before it sleeps. Polling lowers latency, but each "
        "thread of each address keeps a CPU core busy."}
        .within(0, 0.01),
    {"dns.nsid", text, "",
     "The name server identifier (NSID) that is returned to clients that request it (RFC 5001)."},
    {"dns.cookies", mapping, "",
     "DNS cookies, which protect against forged source addresses (RFC 7873, RFC 9018)."},
    {"dns.cookies.enabled", boolean, "true",
     "Whether DNS cookies are used. Set it to false if other servers on the same address do not support "
     "them."},
    {"dns.cookies.secrets", path, "a random secret",
     "A file of cookie secrets, each a line of 32 hexadecimal digits, shared by all servers of the zones. "
     "The first secret creates cookies; a second one is also accepted. A reload rereads the file."},
    {"dns.cookies.required", boolean, "false",
     "Whether a client that supports cookies gets BADCOOKIE for a UDP query without a valid cookie."},
    {"dns.chaos", mapping, "",
     "The answers to TXT queries of class CH. Queries without a configured answer are refused."},
    {"dns.chaos.version", text, "", "The answer to `version.bind` and `version.server`."},
    {"dns.chaos.identity", text, "", "The answer to `id.server` and `hostname.bind`."},
    {"dns.rate_limit", mapping, "",
     "Response rate limiting (RRL) for UDP, per client network and kind of response. Without it, responses "
     "are not limited."},
    Key{"dns.rate_limit.responses_per_second", count, "",
        "The responses per second to one client network, for each kind of response without its own limit. 0 "
        "means no limit."}
        .within(0, 1e9),
    Key{"dns.rate_limit.answer", count, "responses_per_second",
        "The limit for responses with records, per second and client network."}
        .within(0, 1e9),
    Key{"dns.rate_limit.nodata", count, "responses_per_second",
        "The limit for NODATA responses (the name has no record of the type), per second and client network."}
        .within(0, 1e9),
    Key{"dns.rate_limit.nxdomain", count, "responses_per_second",
        "The limit for NXDOMAIN responses (the name does not exist), per second and client network."}
        .within(0, 1e9),
    Key{"dns.rate_limit.referral", count, "responses_per_second",
        "The limit for referrals to other name servers, per second and client network."}
        .within(0, 1e9),
    Key{"dns.rate_limit.error", count, "responses_per_second",
        "The limit for all other responses, per second and client network."}
        .within(0, 1e9),
    Key{"dns.rate_limit.slip", count, "2",
        "Above the limit, one in this many queries gets a truncated response (or BADCOOKIE), so that the "
        "client retries. The others are dropped. 0 drops all."}
        .within(0, 100),
    Key{"dns.rate_limit.ipv4_prefix", count, "24", "The prefix length, in bits, of an IPv4 client network."}
        .within(1, 32),
    Key{"dns.rate_limit.ipv6_prefix", count, "56", "The prefix length, in bits, of an IPv6 client network."}
        .within(1, 128),
    {"dns.rate_limit.exempt", list, "", "Client networks that are exempt from rate limiting."},
    {"dns.rate_limit.exempt.[]", prefix, "", "An exempt network."},
    {"dns.proxy_from", list, "",
     "The proxies that send the client's address at the start of each TCP connection (PROXY protocol version "
     "2). The header is required from them, and rejected from all others."},
    {"dns.proxy_from.[]", prefix, "", "A network of proxies."},
    {"dns.tcp", mapping, "", "Limits for DNS over TCP."},
    Key{"dns.tcp.connections", count, "4000",
        "The maximum number of TCP connections. At the limit, the connection that has been idle longest is "
        "closed."}
        .within(10, 1e6),
    Key{"dns.tcp.per_client", count, "100",
        "The maximum number of TCP connections from one IPv4 address or one IPv6 /64."}
        .within(1, 1e6),
    Key{"dns.tcp.idle", duration, "10s",
        "A connection is closed after this time without a complete query, or with responses that the client "
        "does not read."}
        .within(0.1, 6000),
    Key{"dns.tcp.total", duration, "5m", "The maximum lifetime of a TCP connection, even a busy one."}.within(
        1, 86400),

    {"http", mapping, "",
     "The read-only HTTP server for the status page, `/metrics`, `/healthz`, `/readyz` and the API under "
     "`/v1`."},
    {"http.listen", list, "127.0.0.1:9553", "The addresses on which the HTTP server listens."},
    {"http.listen.[]", socket, "", "An address to listen on."},
    {"http.hosts", list, "",
     "Additional host names under which browsers may request the status page. `localhost`, the names of this "
     "machine and this node, and the name servers of the zones are always allowed."},
    {"http.hosts.[]", text, "", "A host name, or `*` for any name."},
    Key{"http.connections", count, "64",
        "The maximum number of HTTP connections per listening address. At the limit, the connection that has "
        "been stalled longest is closed."}
        .within(4, 10000),
    Key{"http.per_client", count, "16",
        "The maximum number of HTTP connections from one client. Raise it if many clients share a proxy."}
        .within(1, 10000),
    Key{"http.streams", count, "16",
        "The maximum number of open event streams. Each stream occupies a connection."}
        .within(0, 10000),
    Key{"http.streams_per_client", count, "6", "The maximum number of open event streams of one client."}
        .within(0, 10000),

    {"control", mapping, "",
     "The interfaces for `fairwayctl`: the local control socket, and remote control over HTTPS."},
    {"control.socket", path, "/run/fairway/control.sock", "The path of the Unix control socket."},
    {"control.listen", list, "",
     "The addresses on which remote control listens. Requires `control.tls` and `control.tokens`."},
    {"control.listen.[]", socket, "", "An address to listen on."},
    {"control.tls", mapping, "", "The server certificate for remote control."},
    {"control.tls.cert", path, "", "The server certificate, followed by its chain (PEM)."},
    {"control.tls.key", path, "", "The private key of the server certificate (PEM)."},
    Key{"control.connections", count, "64",
        "The maximum number of remote control connections. At the limit, the connection that has been "
        "stalled longest is closed."}
        .within(4, 10000),
    Key{"control.per_client", count, "16",
        "The maximum number of remote control connections from one client. Raise it if many clients share a "
        "proxy."}
        .within(1, 10000),
    Key{"control.streams", count, "16",
        "The maximum number of open event streams. Each stream occupies a connection."}
        .within(0, 10000),
    Key{"control.streams_per_client", count, "6", "The maximum number of open event streams of one client."}
        .within(0, 10000),
    {"control.tokens", path, "",
     "The file of tokens for remote control. Each line is `NAME TOKEN`, optionally followed by `read-only`, "
     "`commands=A,B`, `services=A,B` or `team=NAME`."},

    {"log", mapping, "", "The log, which is written to standard error."},
    Key{"log.format", word, "logfmt",
        "The format of log lines. Under the systemd journal it is always `logfmt`."}
        .one_of("logfmt | json"),

    {"state", mapping, "", "The state that persists across restarts."},
    {"state.directory", path, "/var/lib/fairway", "The directory that holds the state and the journal."},
    {"state.journal", mapping, "",
     "The journal of state changes, commands, hooks and reloads, which `fairwayctl history` shows."},
    Key{"state.journal.keep", duration, "90d", "The retention time of journal entries."}.within(
        3600, 10 * 365 * 86400.0),
    Key{"state.journal.megabytes", count, "256",
        "The maximum size of the journal in MiB. Above it, single transitions are deleted first."}
        .within(1, 1e6),

    {"probes", mapping, "", "The threads that run health checks."},
    Key{"probes.threads", count, "auto",
        "The number of probe threads, among which the targets are divided. With `auto` it follows from the "
        "estimated cost of the checks at the start, up to the number of CPU cores."}
        .within(1, 64),

    {"defaults", mapping, "", "Defaults for all services and checks that do not set their own values."},
    {"defaults.ttl", mapping, "10s",
     "The default for `services.*.ttl`. A single duration sets both `min` and `max`."},
    Key{"defaults.ttl.min", seconds, "",
        "The TTL from the first failed probe until the service has been stable for the duration of `max`."}
        .within(0, week),
    Key{"defaults.ttl.max", seconds, "", "The TTL while the service is stable."}.within(0, week),
    {"defaults.check", mapping, "", "The default timing of all checks."},
    Key{"defaults.check.interval", duration, "2s",
        "The time from the start of one probe of a target to the start of the next."}
        .within(0.1, 3600),
    Key{"defaults.check.timeout", duration, "2s",
        "The time limit for one whole probe, including the connection setup."}
        .within(0.01, 60),
    Key{"defaults.check.retest", duration, "250ms",
        "The delay before a failed probe is repeated, until the target passes or is unhealthy."}
        .within(0.01, 60),
    Key{"defaults.check.hold_down", duration, "30s",
        "How long an unhealthy target must pass continuously before it is healthy. `rise` applies as "
        "well."}
        .within(0, 86400),
    Key{"defaults.check.fall", count, "3",
        "The number of consecutive failed probes after which a target is unhealthy."}
        .within(1, 100),
    Key{"defaults.check.rise", count, "5",
        "The number of consecutive successful probes after which a target is healthy. `hold_down` applies "
        "as well."}
        .within(1, 100),

    {"self_doubt", mapping, "",
     "How this name server distinguishes a failure of its own network from a failure of the targets."},
    {"self_doubt.references", list, "",
     "Independent servers that should stay reachable when the targets fail. If most targets time out and no "
     "reference responds, Fairway suspects its own network and marks no target as unhealthy."},
    {"self_doubt.references.[]", url, "", "A reference server: `tcp://ADDRESS:PORT` or `icmp://ADDRESS`."},

    {"zones", mapping, "", "The zones for which this name server is authoritative."},
    {"zones.*", mapping, "", "A zone, by its fully qualified name."},
    {"zones.*.nameservers", mapping, "",
     "The name servers of the zone, with their addresses. They become the zone's NS, A and AAAA records."},
    {"zones.*.nameservers.*", list, "",
     "The addresses of the name server of this name. A name outside the zone needs none."},
    {"zones.*.nameservers.*.[]", address, "", "An address of the name server."},
    {"zones.*.file", path, "", "A zone file with static records (RFC 1035)."},
    {"zones.*.records", list, "",
     "Static records in zone file syntax. Names without a trailing dot are relative to the zone."},
    {"zones.*.records.[]", text, "", "One record: `NAME [TTL] TYPE DATA`."},
    {"zones.*.soa", mapping, "", "The fields of the SOA record."},
    {"zones.*.soa.mname", name, "the first name server", "The name of the primary name server."},
    {"zones.*.soa.rname", name, "hostmaster",
     "The email address of the zone's administrator, written as a domain name."},
    Key{"zones.*.soa.serial", count, "a fingerprint of the records, or a counter with `transfer`",
        "The serial number of the zone."}
        .within(0, 4294967295.0),
    Key{"zones.*.soa.refresh", seconds, "1h", "How often secondary name servers check the serial number."}
        .within(1, 2147483647),
    Key{"zones.*.soa.retry", seconds, "10m",
        "How soon a secondary name server retries after a failed refresh."}
        .within(1, 2147483647),
    Key{"zones.*.soa.expire", seconds, "14d, or 7d with `dnssec`",
        "How long a secondary name server keeps serving the zone while it cannot reach the primary."}
        .within(1, 2147483647),
    Key{"zones.*.soa.minimum", seconds, "5s, or the smallest service TTL if that is less",
        "How long resolvers cache a negative answer (NXDOMAIN or NODATA)."}
        .within(0, week),
    Key{"zones.*.soa.ttl", seconds, "1h", "The TTL of the SOA record itself."}.within(0, week),
    {"zones.*.dnssec", mapping, "", "Signs the zone with DNSSEC."},
    Key{"zones.*.dnssec.key", path, "",
        "The key file of the zone, as `fairwayctl key new` creates it. It must be identical on every name "
        "server. A reload rereads it."}
        .always(),
    {"zones.*.dnssec.cds", boolean, "true",
     "Whether CDS and CDNSKEY records are published. Set it to false if the zone has a second signer."},
    {"zones.*.acme_zone", name, "",
     "The zone to which ACME DNS-01 challenges are delegated: `_acme-challenge.SERVICE` becomes a CNAME to "
     "`SERVICE.ACME_ZONE`."},
    {"zones.*.transfer", mapping, "no transfers", "Who may transfer the zone (AXFR)."},
    {"zones.*.transfer.secondaries", list, "",
     "The secondary name servers. Each may transfer the zone, and is notified when it changes (NOTIFY)."},
    {"zones.*.transfer.secondaries.[]", text, "",
     "The address of a secondary, with its port if that is not 53."},
    {"zones.*.transfer.allow", list, "",
     "Additional networks that may transfer the zone. They are not notified."},
    {"zones.*.transfer.allow.[]", prefix, "", "A network that may transfer the zone."},
    {"zones.*.transfer.key", path, "no key",
     "A file of TSIG keys, in the format of `tsig-keygen`, `keymgr -t` or `dig -y`. A transfer request must "
     "be signed with one of them."},

    {"datacenters", mapping, "", "The datacenters to which clients can be sent."},
    {"datacenters.*", mapping, "", "A datacenter, by the name that services and commands use for it."},
    {"datacenters.*.region", text, "",
     "The region of the datacenter. Datacenters with the same region and zone form one failure domain: they "
     "are expected to fail together."},
    {"datacenters.*.zone", text, "", "The availability zone within the region."},
    Key{"datacenters.*.latitude", decimal, "",
        "The latitude of the datacenter in degrees, for choosing by distance. North is positive."}
        .within(-90, 90),
    Key{"datacenters.*.longitude", decimal, "",
        "The longitude of the datacenter in degrees, for choosing by distance. East is positive."}
        .within(-180, 180),
    Key{"datacenters.*.capacity", decimal, "",
        "The load that the datacenter can handle, in the unit that the check in `services.*.load.from` "
        "reports."}
        .within(0, 1e18),

    {"clients", mapping, "",
     "The locations of clients and their latency to each datacenter, for the `geo` and `latency` policies."},
    {"clients.networks", mapping, "",
     "The locations of client networks, by prefix. The longest matching prefix applies."},
    {"clients.networks.*", mapping, "",
     "The location of the clients in this network, such as `203.0.113.0/24`."},
    {"clients.networks.*.region", text, "", "The region of the clients."},
    {"clients.networks.*.country", text, "", "The country of the clients (ISO 3166-1), such as DE."},
    {"clients.networks.*.continent", text, "", "The continent of the clients: AF, AN, AS, EU, NA, OC or SA."},
    Key{"clients.networks.*.asn", count, "", "The autonomous system number of the clients."}.within(
        1, 4294967295.0),
    Key{"clients.networks.*.latitude", decimal, "that of a datacenter in the region",
        "The latitude of the clients in degrees. North is positive."}
        .within(-90, 90),
    Key{"clients.networks.*.longitude", decimal, "that of a datacenter in the region",
        "The longitude of the clients in degrees. East is positive."}
        .within(-180, 180),
    {"clients.latency", path, "",
     "A latency map: a CSV file with lines of the form `prefix,datacenter,milliseconds`."},
    {"clients.learned", mapping, "",
     "How Fairway retains the round-trip times that are reported to it, for example with `fairwayctl latency "
     "--add`."},
    Key{"clients.learned.networks", count, "4096",
        "The maximum number of client networks with measurements. Above it, those with the fewest "
        "measurements are dropped."}
        .within(0, 16384),
    Key{"clients.learned.half_life", duration, "1h",
        "The age at which a measurement has half the weight of a new one."}
        .within(60, 2592000),
    {"clients.geoip", list, "",
     "MaxMind DB files that locate the clients that `clients.networks` does not cover. The first file that "
     "contains a client applies."},
    {"clients.geoip.[]", path, "", "A database file, such as `GeoLite2-City.mmdb` or `GeoLite2-ASN.mmdb`."},
};

} // namespace

std::span<const Key> keys_of_name_server() { return name_server_keys; }

} // namespace fairway::load
