// Broken configurations: each gives one precise message at the right place. The place is marked with a caret,
// which is taken out before the file is read.
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace fairway;
using namespace fairway::load;

namespace {

struct Row {
    const char* what;
    std::string text;
    const char* message;
};

std::string with_policy(const std::string& rest) { return service("    policy: weighted\n" + rest); }

/// The services `shop` and `cart`, and a group of `shop` and `with` (nothing: of both).
std::string
grouped(const std::string& shop, const std::string& cart, const std::string& with,
        const std::string& sites = "east: {addresses: [192.0.2.2]}, west: {addresses: [198.51.100.2]}") {
    const bool caret = with.starts_with('^');
    const std::string name = with.empty() ? "cart" : with.substr(caret);
    return service("    " + shop + "\n    application: web\n" + two_sites) + "  cart.gtm.example.com:\n    " +
           cart + "\n    application: web\n    endpoints: {" + sites +
           "}\ngroups:\n  checkout: {services: [shop.gtm.example.com, " + (caret ? "^" : "") + name +
           ".gtm.example.com]}\n";
}

const Row rows[] = {
    // the shape of the file
    {"not YAML", "^zones: {", "not YAML"},
    {"a list instead of a mapping", "^- a\n",
     "The configuration must be a mapping of `zones`, `datacenters`, `services` and so on, but it is a list"},
    {"two documents", "node: {name: a}\n---\nnode: {name: b}\n", "more than one YAML document"},
    {"unknown key", "^servces: {}\n", "There is no key `servces` (did you mean `services`?)"},
    {"unknown key without a neighbour", "dns: {^zzz: 1}\n",
     "There is no key `zzz`. The keys here are listen, threads, spin, nsid, cookies, chaos, rate_limit, "
     "proxy_from and tcp"},
    {"duplicate key", "node: {name: a}\n^node: {name: b}\n", "`node` is given twice. The first is at line 1"},
    {"duplicate key deep down", "node: {name: a, ^name: b}\n",
     "`name` is given twice. The first is at line 1"},
    {"merge key", "node: {^<<: {name: a}}\n",
     "Merge keys (`<<`) are not read. Write the keys, or use `templates`"},
    {"key that is a list", "? ^[a, b]\n: 1\n", "A key must be a word, but this one is a list"},
    {"wrong type: a list for a mapping", "node: ^[a]\n", "`node` must be a mapping, but it is a list"},
    {"wrong type: a mapping for a text", "node: {name: ^{a: b}}\n",
     "`name` must be a text, but it is a mapping"},
    {"nothing where something is expected", "node: {name: ^}\n", "`name` must be a text, but it is empty"},
    {"a yes that is none", "node: {runbook: ^yes}\n", "`runbook` must be true or false, but it is `yes`"},
    {"a quoted yes", "node: {runbook: ^\"true\"}\n",
     "`runbook` must be true or false, but it is `true` in quotes"},
    // settings
    {"node in no datacenter", base + "node: {datacenter: ^eats}\n",
     "There is no datacenter `eats` (did you mean `east`?)"},
    {"listen without a port", "dns: {listen: [^127.0.0.1]}\n",
     "Each entry of `listen` must be an address and a port such as 127.0.0.1:53 or [::1]:53, but it is "
     "`127.0.0.1`"},
    {"listen on a name", "dns: {listen: [^\"localhost:53\"]}\n",
     "Each entry of `listen` must be an address and a port such as 127.0.0.1:53 or [::1]:53, but it is "
     "`localhost:53`"},
    {"port out of range", "http: {listen: ^\"127.0.0.1:70000\"}\n",
     "Each entry of `listen` must be an address and a port such as 127.0.0.1:53 or [::1]:53, but it is "
     "`127.0.0.1:70000`"},
    {"listening nowhere", "dns: {listen: ^[]}\n",
     "`listen` must have at least one address, but it is an empty list"},
    {"no such number of threads", "dns: {threads: ^many}\n",
     "`threads` must be a whole number, but it is `many`"},
    {"zero threads", "dns: {threads: ^0}\n", "`threads` must be between 1 and 1024, but it is `0`"},
    {"secrets that are not there", "dns: {cookies: {secrets: ^/nowhere/secrets}}\n",
     "`/nowhere/secrets` cannot be read: No such file or directory"},
    {"slip of a word", "dns: {rate_limit: {responses_per_second: 5, slip: ^all}}\n",
     "`slip` must be a whole number, but it is `all`"},
    {"a network longer than its family", "dns: {rate_limit: {ipv4_prefix: ^33}}\n",
     "`ipv4_prefix` must be between 1 and 32, but it is `33`"},
    {"exempt host bits", "dns: {rate_limit: {exempt: [^192.0.2.1/24]}}\n",
     "Each entry of `exempt` must be a network such as 203.0.113.0/24, but it is `192.0.2.1/24`"},
    {"a version that fits in no string", "dns: {chaos: {version: ^" + std::string(256, 'x') + "}}\n",
     "`version` must be a text of at most 255 bytes, but it is "
     "`xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx`"},
    {"an idle time that is none", "dns: {tcp: {idle: ^10}}\n",
     "`idle` must be a duration with its unit such as 10s, but it is `10`"},
    {"socket path too long", "control: {socket: ^/" + std::string(120, 'x') + "}\n",
     "`socket` must be a path of at most 107 bytes, but it is "
     "`/xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx`"},
    {"bare number for a duration", "defaults: {check: {interval: ^2}}\n",
     "`interval` must be a duration with its unit such as 2s, but it is `2`"},
    {"unit that is none", "defaults: {check: {interval: ^2sec}}\n",
     "`interval` must be a duration such as 2s, but it is `2sec`"},
    {"interval too short", "defaults: {check: {interval: ^1ms}}\n",
     "`interval` must be between 100ms and 1h, but it is `1ms`"},
    {"fall of nothing", "defaults: {check: {fall: ^0}}\n", "`fall` must be between 1 and 100, but it is `0`"},
    {"TTL of half a second", "defaults: {ttl: ^500ms}\n", "ttl"},
    {"TTL upside down", "defaults: {ttl: {min: ^30s, max: 5s}}\n",
     "The `min` of `ttl`, 30s, is above its `max`, 5s"},
    {"TTL with only one bound", "defaults: {ttl: ^{min: 5s}}\n", "`ttl` has no `max`"},
    {"reference without a scheme", "self_doubt: {references: [^\"192.0.2.1:53\"]}\n",
     "Each entry of `references` must be tcp://ADDRESS:PORT or icmp://ADDRESS, but it is `192.0.2.1:53`"},
    {"reference by icmp with a port", "self_doubt: {references: [^\"icmp://192.0.2.1:7\"]}\n",
     "Each entry of `references` must be tcp://ADDRESS:PORT or icmp://ADDRESS, but it is "
     "`icmp://192.0.2.1:7`"},
    {"share without percent", "brake: {max_share: ^0.5}\n",
     "`max_share` must be a percentage such as 50%, but it is `0.5`"},
    {"share above all", "brake: {max_share: ^150%}\n",
     "`max_share` must be between 0% and 100%, but it is `150%`"},
    {"signed without a key", "zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.53]}, dnssec: ^{}}}\n",
     "`key` is missing"},
    {"transfer to nobody", "zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.53]}, transfer: ^{}}}\n",
     "allows no server to transfer the zone"},
    {"secondary without an address",
     "zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.53]}, transfer: {secondaries: ^[ns2]}}}\n",
     "must be a list of addresses"},
    {"transfer with a key that is not there",
     "zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.53]}, transfer: {allow: [192.0.2.0/24], key: "
     "^no-such.key}}}\n",
     "cannot be read: No such file or directory"},
    {"signed with a key that is not there",
     "zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.53]}, dnssec: {key: ^no-such.key}}}\n",
     "cannot be read: No such file or directory"},
    // datacenters and clients
    {"latitude alone", "datacenters: {east: {^latitude: 1}}\n",
     "Latitude and longitude only make sense together"},
    {"latitude beyond the pole", "datacenters: {east: {latitude: ^91, longitude: 0}}\n",
     "`latitude` must be between -90 and 90, but it is `91`"},
    {"datacenter that is no word", "datacenters: {^\"a b\": {}}\n", "`a b` cannot be a name"},
    {"host bits in a network", base + "clients: {networks: {^203.0.113.1/24: {region: us-east}}}\n",
     "bits beyond the length are set"},
    {"network without a length", base + "clients: {networks: {^203.0.113.0: {region: us-east}}}\n",
     "the length is missing"},
    {"latency map that is not there", base + "clients: {latency: ^no.csv}\n",
     "cannot be read: No such file or directory"},
    // checks
    {"check without a type", "checks: {web: ^{port: 80}}\n", "`type` is missing"},
    {"check of no type there is", "checks: {web: {type: ^htpps}}\n",
     "`type` must be http, https, tcp, tls, dns, grpc, icmp, agent, exec, prometheus, postgres, etcd, nats, "
     "push, mysql, redis, mongodb, patroni, zookeeper, rabbitmq, cassandra or kafka, but it is `htpps` (did "
     "you mean `https`?)"},
    {"key of another kind", "checks: {web: {type: tcp, port: 1, ^path: /x}}\n",
     "`path` has no meaning for a check of type tcp"},
    {"watch of what has no connection", "checks: {a: {type: icmp, ^watch: true}}\n",
     "`watch` has no meaning for a check of type icmp"},
    {"pattern that does not compile", "checks: {a: {type: http, body_regex: ^\"(a\"}}\n",
     "`body_regex` is no regular expression: missing closing parenthesis at offset 2"},
    {"JSON pointer without a slash", "checks: {a: {type: http, json: {^status: green}}}\n",
     "`status` is no JSON pointer such as /status"},
    {"order of what is no number", "checks: {a: {type: http, json: {/a: ^\"> red\"}}}\n",
     "Each entry of `json` must be a comparison such as green, != red or >= 3, but it is `> red`"},
    {"two sources of one family", "checks: {a: {type: http, ^source: [192.0.2.1, 192.0.2.2]}}\n",
     "`source` may have one address of each family"},
    {"dns without a question", "checks: {a: ^{type: dns}}\n",
     "A check of type dns needs a `query`, which is the name to ask for"},
    {"record type that is none", "checks: {a: {type: dns, query: x, record: ^HOST}}\n",
     "`record` must be a record type such as AAAA, but it is `HOST`"},
    {"record data of another type", "checks: {a: {type: dns, query: x, data: ^[x.example.]}}\n",
     "`x.example.` cannot be the `data`: `x.example.` is no IPv4 address"},
    {"data with a refusal", "checks: {a: {type: dns, query: x, rcode: REFUSED, ^data: [192.0.2.1]}}\n",
     "`data` only comes with the rcode NOERROR"},
    {"exec without a program", "checks: {a: ^{type: exec}}\n", "A check of type exec needs a `command`"},
    {"prometheus without a server", "checks: {a: ^{type: prometheus, query: up}}\n",
     "A check of type prometheus needs a `url`"},
    {"prometheus at no URL", "checks: {a: {type: prometheus, query: up, url: ^prometheus:9090}}\n",
     "`url` must be http://HOST[:PORT] or https://, but it is `prometheus:9090`"},
    {"port out of range of a check", "checks: {web: {type: http, port: ^0}}\n",
     "`port` must be a port, 1 to 65535, but it is `0`"},
    {"status that is none", "checks: {web: {type: http, status: ^2xx}}\n",
     "`status` must be a status code or a range such as 200-299, but it is `2xx`"},
    {"status upside down", "checks: {web: {type: http, status: ^299-200}}\n",
     "`status` must be a status code or a range such as 200-299, but it is `299-200`"},
    {"path without a slash", "checks: {web: {type: http, path: ^healthz}}\n",
     "`path` must be a path that starts with / and has no spaces, but it is `healthz`"},
    {"header that splits", "checks: {web: {type: http, headers: {^\"a b\": c}}}\n",
     "cannot be sent as a header"},
    {"password file that is not there", "checks: {db: {type: postgres, password_file: ^no.pw}}\n",
     "`no.pw` cannot be read"},
    {"certificate without key", "checks: {web: {type: https, tls: ^{cert: fairway.yaml}}}\n",
     "`cert` and `key` of `tls` only make sense together"},
    {"role that is none", "checks: {db: {type: postgres, role: ^master}}\n",
     "`role` must be primary, standby or any, but it is `master`"},
    {"watch that is neither", "checks: {web: {type: http, watch: ^60s}}\n",
     "`watch` must be true or false, but it is `60s`"},
    // services
    {"service without policy",
     base + "services:\n  ^shop.gtm.example.com:\n    application: web\n" + two_sites, "`policy` is missing"},
    {"service without endpoints", base + "services:\n  ^shop.gtm.example.com: {policy: weighted}\n",
     "`endpoints` is missing"},
    {"service outside every zone",
     base + "services:\n  ^shop.example.org:\n    policy: weighted\n    application: web\n" + two_sites,
     "shop.example.org lies in none of the zones"},
    {"service that is no name", base + "services:\n  ^a..b: {policy: weighted}\n",
     "`a..b` is not a domain name"},
    {"service twice under two spellings",
     with_policy("    application: web\n" + two_sites + "  ^SHOP.gtm.example.com.: {policy: weighted}\n"),
     "The service shop.gtm.example.com is given twice. The first is at fairway.yaml:10:3"},
    {"policy misspelt", service("    policy: ^wieghted\n    application: web\n" + two_sites),
     "(did you mean `weighted`?)"},
    {"key of another policy",
     service("    policy: {type: geo, ^order: [east]}\n    application: web\n" + two_sites),
     "`order` has no meaning for the policy geo"},
    {"cname beside addresses",
     service("    policy: weighted\n    unchecked: true\n"
             "    endpoints: {east: {addresses: [192.0.2.1], cname: ^lb.example.net.}, west: {addresses: "
             "[198.51.100.1]}}\n"),
     "`cname` and `addresses` exclude each other: give one of them"},
    {"cname that no check can look at",
     service("    policy: weighted\n    application: web\n"
             "    endpoints: {^east: {cname: lb.example.net.}, west: {addresses: [198.51.100.1]}}\n"),
     "No check can probe lb.example.net, which is returned as a CNAME. Add `targets: {web: "
     "[lb.example.net]}`"},
    {"cname that is no name",
     service("    policy: weighted\n    unchecked: true\n    endpoints: {east: {cname: ^a..b}}\n"),
     "`cname` must be a domain name, but it is `a..b`"},
    {"alias beside addresses",
     service("    policy: weighted\n    unchecked: true\n"
             "    endpoints: {east: {addresses: [192.0.2.1], alias: ^lb.example.net.}}\n"),
     "`alias` and `addresses` exclude each other: give one of them"},
    {"alias beside cname",
     service("    policy: weighted\n    unchecked: true\n"
             "    endpoints: {east: {cname: lb.example.net., alias: ^lb.example.net.}}\n"),
     "`alias` and `cname` exclude each other: give one of them"},
    {"alias of itself",
     service("    policy: weighted\n    unchecked: true\n    endpoints: {east: {alias: ^shop}}\n"),
     "`alias` names shop.gtm.example.com, which is this service itself"},
    {"alias that nothing looks at",
     service("    policy: weighted\n    endpoints: {^east: {alias: lb.example.net.}}\n"),
     "No check probes the addresses of lb.example.net. Name a check in the service, as in `application: "
     "web`, or set `unchecked: true`"},
    {"cname beside other records",
     "zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.1]}, records: [\"shop TXT x\"]}}\n"
     "datacenters: {east: {}}\nservices:\n  ^shop.gtm.example.com: {policy: weighted, unchecked: true,"
     " endpoints: {east: {cname: lb.example.net.}}}\n",
     "shop.gtm.example.com has other records in the zone gtm.example.com"},
    {"cname at the apex",
     "zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.1]}}}\n"
     "datacenters: {east: {}}\nservices:\n  ^gtm.example.com: {policy: weighted, unchecked: true,"
     " endpoints: {east: {cname: lb.example.net.}}}\n",
     "gtm.example.com has other records in the zone gtm.example.com"},
    {"weights given twice",
     service(
         "    policy: {type: weighted, weights: {east: 1, west: 1}}\n    application: web\n"
         "    endpoints: {east: {addresses: [192.0.2.1], weight: ^5}, west: {addresses: [198.51.100.1]}}\n"),
     "Weights are given twice: here, and at fairway.yaml:11:39"},
    {"weights of an unknown datacenter",
     service("    policy: {type: weighted, weights: {^wets: 1}}\n    application: web\n" + two_sites),
     "There is no datacenter `wets` (did you mean `west`?)"},
    {"min_healthy of nothing",
     service("    policy: weighted\n    min_healthy: ^0\n    application: web\n" + two_sites),
     "`min_healthy` must be between 1 and 1000, but it is `0`"},
    {"tag twice", service("    policy: weighted\n    tags: [a, ^a]\n    application: web\n" + two_sites),
     "The tag `a` is given twice"},
    {"key of another policy",
     service("    policy: {type: weighted, ^margin: 10ms}\n    application: web\n" + two_sites),
     "`margin` has no meaning for the policy weighted"},
    {"margin without percent",
     service(
         "    policy: {type: latency, margin: {absolute: 10ms, relative: ^0.15}}\n    application: web\n" +
         two_sites),
     "`relative` must be a percentage such as 50%, but it is `0.15`"},
    {"order names an unknown datacenter",
     service("    policy: {type: active_passive, order: [east, ^wets]}\n    application: web\n" + two_sites),
     "There is no datacenter `wets` (did you mean `west`?)"},
    {"order names a datacenter without endpoint",
     service("    policy: {type: active_passive, order: [east, west, ^eu]}\n    application: web\n" +
             two_sites),
     "`order` names `eu`, where this service has no endpoint"},
    {"order names one twice",
     service("    policy: {type: active_passive, order: [east, west, ^east]}\n    application: web\n" +
             two_sites),
     "`order` names `east` twice"},
    {"follow without a database",
     service("    policy: {type: active_passive, ^follow: primary}\n    application: web\n" + two_sites),
     "needs a required `stateful` check that reports a role"},
    {"unknown check", with_policy("    application: ^wbe\n" + two_sites),
     "There is no check `wbe` (did you mean `web`?)"},
    {"unknown check inside an expression",
     with_policy("    application: {any: [web, {not: ^wbe}]}\n" + two_sites),
     "There is no check `wbe` (did you mean `web`?)"},
    {"two operators at once", with_policy("    application: {all: [web], ^any: [web]}\n" + two_sites),
     "`any` and `all` exclude each other: give one of them"},
    {"more than there are", with_policy("    application: {at_least: ^3, of: [web, db]}\n" + two_sites),
     "`at_least` must be at most the 2 of `of`, but it is `3`"},
    {"at_least of nothing", with_policy("    application: {^at_least: 1}\n" + two_sites),
     "`at_least` needs `of`"},
    {"check in place with a name that is taken",
     with_policy("    application: {name: ^web, type: tcp, port: 1}\n" + two_sites),
     "A different check `web` exists already at fairway.yaml:6:3"},
    {"check without a port",
     base + "services:\n  ^shop.gtm.example.com:\n    policy: weighted\n    application: plain\n" + two_sites,
     "The check `plain` has no `port`, and its type has no usual one"},
    {"address that is none",
     with_policy("    application: web\n    endpoints: {east: {addresses: [^192.0.2.300]}}\n"),
     "Each entry of `addresses` must be an IP address, but it is `192.0.2.300`"},
    {"address nobody can reach",
     with_policy("    application: web\n    endpoints: {east: {addresses: [^0.0.0.0]}}\n"),
     "Each entry of `addresses` must be an address clients can reach, but it is `0.0.0.0`"},
    {"address twice",
     with_policy("    application: web\n    endpoints: {east: {addresses: [192.0.2.1, ^192.0.2.1]}}\n"),
     "192.0.2.1 is given twice"},
    {"endpoint without addresses", with_policy("    application: web\n    endpoints: {^east: {weight: 1}}\n"),
     "This endpoint has no `addresses`, `alias`, `kubernetes` or `cname`"},
    {"endpoint nowhere",
     with_policy("    application: web\n    endpoints: {^eats: {addresses: [192.0.2.1]}}\n"),
     "There is no datacenter `eats` (did you mean `east`?)"},
    {"nothing to answer",
     with_policy("    application: web\n    endpoints: {^east: {addresses: [192.0.2.1], weight: 0}}\n"),
     "Every endpoint has weight 0, so nothing could be answered"},
    {"address without a check", with_policy("    endpoints: {^east: {addresses: [192.0.2.1]}}\n"),
     "No check probes 192.0.2.1. Name a check in the service, as in `application: web`, or set `unchecked: "
     "true`"},
    {"address whose check looks elsewhere",
     with_policy("    application: web\n    endpoints: {^east: {addresses: [192.0.2.1], targets: {web: "
                 "[\"10.0.0.1\"]}}}\n"),
     "No check probes 192.0.2.1, because all have targets of their own"},
    {"unchecked and checked", with_policy("    application: web\n    ^unchecked: true\n" + two_sites),
     "`unchecked: true` and `application` exclude each other: give one of them"},
    {"targets of a check that is not used",
     with_policy(
         "    application: web\n    endpoints: {east: {addresses: [192.0.2.1], targets: {^wbe: [a.b]}}}\n"),
     "This service has no check `wbe` (did you mean `web`?)"},
    {"target that is a mistyped address",
     with_policy("    application: {all: [web, db]}\n    endpoints: {east: {addresses: [192.0.2.1], targets: "
                 "{db: [^10.0.0.300]}}}\n"),
     "Each entry of `targets` must be HOST or HOST:PORT, but it is `10.0.0.300`"},
    {"target with an impossible port",
     with_policy("    application: {all: [web, db]}\n    endpoints: {east: {addresses: [192.0.2.1], targets: "
                 "{db: [^\"a.b:99999\"]}}}\n"),
     "Each entry of `targets` must be HOST or HOST:PORT, but it is `a.b:99999`"},
    {"target without any port",
     with_policy("    application: {all: [web, plain]}\n    endpoints: {east: {addresses: [192.0.2.1], "
                 "targets: {plain: [^a.b]}}}\n"),
     "This target has no port, and neither has the check `plain`"},
    {"same_as what is not there",
     with_policy("    application: {all: [web, db]}\n    endpoints: {east: {addresses: [192.0.2.1], targets: "
                 "{db: {same_as: ^web}}}}\n"),
     "There is no list of targets `web`"},
    {"stateful targets of nothing",
     with_policy("    application: web\n    endpoints: {east: {addresses: [192.0.2.1], ^stateful: [a.b]}}\n"),
     "this service has no `stateful` check"},
    {"static answer without addresses",
     with_policy("    application: web\n    on_all_down: ^static\n" + two_sites),
     "`on_all_down` must be its addresses: {static: [192.0.2.99]}, but it is `static`"},
    {"on_all_down misspelt", with_policy("    application: web\n    on_all_down: ^lastgood\n" + two_sites),
     "(did you mean `last_good`?)"},
    {"unknown template",
     base +
         "services:\n  shop.gtm.example.com:\n    use: ^wbe3\n    policy: weighted\n    application: web\n" +
         two_sites,
     "There is no template `wbe3`"},
    {"template that uses another", "templates: {a: {use: ^b}}\n", "A template cannot use another"},
    {"unknown key in a template nobody uses", "templates: {a: {^polcy: latency}}\n",
     "There is no key `polcy` (did you mean `policy`?)"},
    {"hook with two ways",
     service("    policy: {type: active_passive}\n    application: web\n    hooks: {fence: ^{exec: [fence], "
             "http: \"https://a.b\"}}\n    failover: approval\n" +
             two_sites),
     "A hook has either `exec` or `http`"},
    {"hook in the clear",
     service("    policy: {type: active_passive}\n    application: web\n    hooks: {fence: {http: "
             "^\"http://a.b/\"}}\n    failover: approval\n" +
             two_sites),
     "`http` must be https://..., or http:// to loopback, but it is `http://a.b/`"},
    {"hook that is none",
     service("    policy: {type: active_passive}\n    application: web\n    hooks: {^pomote: {exec: [a]}}\n" +
             two_sites),
     "(did you mean `promote`?)"},
    {"lost share of an order",
     service("    policy: active_passive\n    application: web\n    stateful: db\n    failover: {lost_share: "
             "^spread}\n" +
             two_sites),
     "`lost_share` cannot be spread: with a `stateful` tier one site is active"},
    {"ramp that goes down", with_policy("    application: web\n    ramp: {^steps: [50%, 10%]}\n" + two_sites),
     "Each step of `ramp` must be more than the one before"},
    {"ramp of nothing", with_policy("    application: web\n    ramp: {steps: [^0%]}\n" + two_sites),
     "Each entry of `steps` must be between 1% and 100%, but it is `0%`"},
    {"each family by itself, of one primary",
     service("    policy: {type: active_passive, follow: primary}\n    application: web\n    stateful: db\n"
             "    families: ^independent\n" +
             two_sites),
     "`families: independent` is not possible for shop.gtm.example.com: it follows the primary, and that is "
     "in one datacenter"},
    {"each family by itself, where one site is written",
     service(
         "    policy: {type: active_passive, order: [east, west]}\n    application: web\n    stateful: db\n"
         "    families: ^independent\n" +
         two_sites),
     "lest two be written"},
    {"each family by itself, of a group",
     grouped("policy: weighted\n    families: ^independent", "policy: weighted", ""),
     "it moves together with other services"},
    {"each family by itself, of a name",
     with_policy("    application: web\n    families: ^independent\n    endpoints:\n      east: {addresses: "
                 "[192.0.2.1]}\n      west: {cname: lb.example.net., unchecked: true}\n"),
     "an endpoint answers with a CNAME, which is there for both"},
    // groups and rules
    {"group of an unknown service", grouped("policy: weighted", "policy: weighted", "^card"),
     "There is no service `card.gtm.example.com` (did you mean `cart.gtm.example.com`?)"},
    {"service in two groups",
     grouped("policy: weighted", "policy: weighted", "cart") +
         "  second: {services: [^shop.gtm.example.com]}\n",
     "shop.gtm.example.com is in two groups, checkout and second"},
    {"group of one service twice", grouped("policy: weighted", "policy: weighted", "^shop"),
     "shop.gtm.example.com is given twice"},
    {"group of one", grouped("policy: weighted", "policy: weighted", "") + "  second: {services: ^[]}\n",
     "second needs at least two services"},
    {"group without a common datacenter",
     grouped("policy: weighted", "policy: weighted", "^cart", "eu: {addresses: [203.0.113.2]}"),
     "have no datacenter in common with cart.gtm.example.com"},
    {"group of policies that do not go together",
     grouped("policy: active_passive", "policy: weighted", "^cart"),
     "cannot be grouped: active_passive answers one datacenter"},
    {"group with two orders",
     grouped("policy: {type: active_passive, order: [east, west]}",
             "policy: {type: active_passive, order: [west, east]}", "^cart"),
     "they prefer datacenters in a different order"},
    {"group in other datacenters",
     grouped("policy: active_passive", "policy: active_passive", "^cart", "east: {addresses: [192.0.2.2]}"),
     "they are not in the same datacenters"},
    {"group with two runbooks",
     grouped("policy: active_passive\n    failover: approval\n    hooks: {prepare: {exec: [/bin/true]}}",
             "policy: active_passive\n    failover: approval\n    hooks: {prepare: {exec: [/bin/true]}}",
             "^cart"),
     "both have hooks, and a group has one runbook"},
    {"group of two primaries",
     grouped("policy: {type: active_passive, follow: primary}\n    stateful: db",
             "policy: {type: active_passive, follow: primary}\n    stateful: db", "^cart"),
     "they follow different primaries"},
    {"time of the week", "rules: {hold_windows: [{when: ^\"Friday 18:00-Mon 06:00\"}]}\n",
     "`when` must be a time of the week such as \"Fri 18:00-Mon 06:00 Europe/Berlin\", but it is `Friday "
     "18:00-Mon 06:00`"},
    {"hour that is none", "rules: {hold_windows: [{when: ^\"Fri 24:00-Mon 06:00\"}]}\n",
     "`when` must be a time of the week such as \"Fri 18:00-Mon 06:00 Europe/Berlin\", but it is `Fri "
     "24:00-Mon 06:00`"},
    {"window of no length", "rules: {hold_windows: [{when: ^\"Fri 18:00-Fri 18:00\"}]}\n",
     "This window ends where it begins. To hold for good, use `freeze`"},
    {"unknown time zone", "rules: {hold_windows: [{when: ^\"Fri 18:00-Mon 06:00 Europe/Berlim\"}]}\n",
     "There is no time zone `Europe/Berlim` in /usr/share/zoneinfo. Without it this window holds all week"},
    {"window without a time", "rules: {hold_windows: [^{also_failover: true}]}\n", "`when` is missing"},
    // zones
    {"zone without name servers", "zones: {^gtm.example.com: {records: [\"www A 192.0.2.1\"]}}\n",
     "has no SOA"},
    {"name server without an address", "zones: {gtm.example.com: {nameservers: {^ns1: []}}}\n",
     "lies in the zone and needs an address"},
    {"name server with an address that is not ours",
     "zones: {gtm.example.com: {nameservers: {^ns.example.net.: [192.0.2.1]}}}\n",
     "its addresses are not ours to give"},
    {"record that is none",
     "zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.1]}, records: [^\"www A 192.0.2\"]}}\n",
     "The A record is wrong: `192.0.2` is no IPv4 address"},
    {"record outside the zone",
     "zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.1]}, records: [^\"www.example.org. A "
     "192.0.2.1\"]}}\n",
     "is outside the zone"},
    {"CNAME beside other data",
     "zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.1]}, records: [\"a CNAME b\", ^\"a TXT x\"]}}\n",
     "nothing else may stand beside it"},
    {"zone file that is not there", "zones: {gtm.example.com: {file: ^no.zone}}\n",
     "cannot be read: No such file or directory"},
    {"SOA minimum without a unit",
     "zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.1]}, soa: {minimum: ^5}}}\n",
     "`minimum` must be a duration with its unit such as 5s, but it is `5`"},
    {"a second SOA",
     "zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.1]}, soa: ^{minimum: 5s}, records: [\"@ SOA a b "
     "1 1 1 1 1\"]}}\n",
     "The zone's records have a SOA already. Write it in one place"},
    // include
    {"included file that is not there", "include: [^no.yaml]\n", "cannot be read"},
    {"include that is a mapping", "include: ^{a: b}\n",
     "`include` must be a list of files or globs, but it is a mapping"},
    {"file that includes itself", "include: [^fairway.yaml]\n", "is included twice"},
};

/// Takes the caret out of the text and says where it stood: "line:column".
std::string take_mark(std::string& text) {
    const std::size_t at = text.find('^');
    if (at == text.npos) return {};
    text.erase(at, 1);
    const std::size_t line_start = at == 0 ? 0 : text.rfind('\n', at - 1) + 1;
    const auto line = std::count(text.begin(), text.begin() + static_cast<std::ptrdiff_t>(at), '\n') + 1;
    return std::to_string(line) + ':' + std::to_string(at - line_start + 1);
}

} // namespace

TEST_CASE("a broken configuration gives one precise message at the right place") {
    std::size_t tried = 0;
    for (const Row& row : rows) {

        INFO(std::string(row.what));
        std::string text = row.text;
        const std::string place = take_mark(text);
        // The rows are about errors. unsafe_settings_test.cpp has the other refusals.
        if (const auto at = text.find("db: {type: postgres}"); at != text.npos)
            text.insert(at + 19, ", role: any");
        if (text.find("follow: primary") != text.npos) text += only_fairway;
        const Loaded loaded(text);
        const std::string told = loaded.told();
        CAPTURE(told);
        CHECK_FALSE(loaded.model);
        CHECK(loaded.problems.errors() == 1);
        for (const Diagnostic& d : loaded.problems.all()) {
            if (d.severity != Diagnostic::Severity::error) continue;
            CHECK(told.find(row.message) != std::string::npos);
            if (place.empty()) continue;
            CHECK(std::to_string(d.place.line) + ':' + std::to_string(d.place.column) == place);
        }
        ++tried;
    }
    CHECK(tried >= 40);
}

TEST_CASE("every problem of a file is reported at once") {
    const Loaded loaded(base + R"(dns: {listen: ["127.0.0.1"]}
servces: {}
brake: {max_share: 2}
node: {datacenter: eats}
services:
  shop.gtm.example.com:
    policy: wieghted
    application: wbe
    ttl: 10
    endpoints: {east: {addresses: [1.2.3]}}
)");
    CHECK(loaded.problems.errors() == 8);
    CHECK(loaded.told().starts_with("fairway.yaml:9:16: error: Each entry of `listen`"));
    CHECK(loaded.told().find("fairway.yaml:18:36: error: Each entry of `addresses`") != std::string::npos);
}
