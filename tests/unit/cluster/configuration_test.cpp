// cluster: which node this one is, and what is warned of.
#include "config/load/text_file.hpp"
#include "config/load/writing.hpp"
#include "config/load/yaml.hpp"
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::load;

namespace {

const std::string tls = "  tls: {cert: pem, key: pem, ca: pem}\n";

Loaded with(const std::string& node, const std::string& nodes, const std::string& more = "") {
    return Loaded(base + "node: " + node + "\n" + "cluster:\n  name: prod\n" + tls + more + "  nodes:\n" +
                      nodes,
                  {{"pem", ""}});
}

std::string node(const std::string& name, const std::string& datacenter, const std::string& more = "") {
    return "    " + name + ": {datacenter: " + datacenter + ", url: \"https://" + name +
           ".example.net:9555\"" + more + "}\n";
}

const std::string references = "\nself_doubt: {references: [\"tcp://192.0.2.9:53\"]}";
const std::string three = node("ns2", "west") + node("ns1", "east") + node("eye", "cloud", ", role: witness");

} // namespace

TEST_CASE("a node finds itself by its name, and stands where the cluster says") {
    const Loaded l = with("{name: ns1}", three);
    INFO(l.told());
    REQUIRE(l.model);
    const Cluster& c = l.model->cluster;
    CHECK(c.nodes[0].name == "eye"); // sorted: all nodes number them alike
    CHECK(c.nodes[c.self].name == "ns1");
    CHECK(c.nodes[c.self].host == "ns1.example.net");
    CHECK(c.nodes[c.self].port == 9555);
    CHECK(l.model->datacenters[*l.model->node.datacenter].name == "east");
    CHECK_FALSE(l.model->dns.listen.empty());
}

TEST_CASE("nodes compare the sections that should be equal, whatever their order and layout") {
    const auto sections = [](const Loaded& l) { return l.model->sections; };
    const auto first = sections(with("{name: ns1}", three));
    const std::string reordered =
        node("eye", "cloud", ", role: witness") + "# a comment\n" + node("ns1", "east") + node("ns2", "west");
    CHECK(first == sections(with("{name: ns2}", reordered, "  listen: [\"127.0.0.1:9555\"]\n")));
    const auto other = sections(with("{name: ns1}", three, "  no_quorum: hold\n"));
    CHECK(other.at("cluster") != first.at("cluster"));
    CHECK(other.at("datacenters") == first.at("datacenters"));
}

TEST_CASE("nodes may reach a Kubernetes cluster by different addresses and credentials") {
    const auto hash = [](const std::string& clusters) {
        Diagnostics problems;
        const auto document = parse_yaml("kubernetes: {" + clusters + "}", "fairway.yaml", problems);
        return section_hashes(document.value()).at("kubernetes");
    };
    const auto first = hash("east: {server: a, ca: b, token_file: c}");
    CHECK(first == hash("east: {kubeconfig: d, context: e}"));
    CHECK(first != hash("east: {kubeconfig: d, addresses: public}"));
    CHECK(first != hash("east: {kubeconfig: d}, ca: {kubeconfig: d}"));
    CHECK(first != hash("east: {kubeconfig: d}, services: [{template: web}]"));
}

TEST_CASE("a witness answers no queries") {
    const Loaded l = with("{name: eye}", three);
    REQUIRE(l.model);
    CHECK(l.model->dns.listen.empty());
    CHECK_FALSE(l.model->node.datacenter);
    CHECK(with("{name: eye, role: witness}", three).model);
    CHECK(with("{name: eye, role: full}", three).told().find("are different") != std::string::npos);
    CHECK(Loaded(base + "node: {name: eye, role: witness}\n").told().find("needs a `cluster`") !=
          std::string::npos);
}

TEST_CASE("what contradicts the list of nodes is an error that names both lines") {
    const Loaded other = with("{name: ns3}", three);
    CHECK_FALSE(other.model);
    CHECK(other.told().find("`ns3` (did you mean `ns") != std::string::npos);
    CHECK(other.told().find("is not among `cluster.nodes`") != std::string::npos);
    const Loaded elsewhere = with("{name: ns1, datacenter: west}", three);
    CHECK_FALSE(elsewhere.model);
    CHECK(elsewhere.told().find("`node.datacenter` is west, but `cluster.nodes` says that ns1 is in east") !=
          std::string::npos);
}

TEST_CASE("with an etcd every node but a witness may run the hooks, unless it says otherwise") {
    const std::string shared =
        "  etcd: {endpoints: [\"https://10.0.0.9:2379/\", \"https://10.1.0.9:2379\"]}\n";
    const auto runs = [&](const std::string& self) {
        const Loaded l = with(self, three, shared);
        INFO(l.told());
        REQUIRE(l.model);
        CHECK(l.model->cluster.etcd.endpoints[0] == "https://10.0.0.9:2379");
        CHECK(l.told().find("2 members survives no more losses than one of 1") != std::string::npos);
        return l.model->node.runbook;
    };
    CHECK(runs("{name: ns1}"));
    CHECK_FALSE(runs("{name: ns1, runbook: false}"));
    CHECK_FALSE(runs("{name: eye}"));
    CHECK_FALSE(with("{name: ns1}", three, "  etcd: {endpoints: [\"10.0.0.9:2379\"]}\n").model);
}

TEST_CASE("two datacenters need no `no_quorum`, and get a warning") {
    const std::string two = node("ns1", "east") + node("ns2", "west");
    const Loaded hold = with("{name: ns1}" + references, two);
    CHECK(hold.model);
    CHECK(hold.told().find("Fewer than three datacenters") != std::string::npos);
    const Loaded one = with("{name: ns1}", node("ns1", "east") + node("ns2", "east"), "  no_quorum: act\n");
    CHECK(one.told().find("name servers of the cluster are in east") != std::string::npos);
}

TEST_CASE("a url is https, a host and a port") {
    for (const char* url : {"http://ns1:1", "https://ns1", "https://ns1:0", "https://ns1:70000",
                            "https://a/b:1", "ns1:1", "https://user@ns1:1", "https://:1"}) {
        CAPTURE(url);
        CHECK_FALSE(with("{name: ns1}" + references,
                         std::string("    ns1: {datacenter: east, url: \"") + url + "\"}\n")
                        .model);
    }
    const Loaded v6 = with("{name: ns1}" + references,
                           "    ns1: {datacenter: east, url: \"https://[2001:db8::1]:9555/\"}\n");
    INFO(v6.told());
    REQUIRE(v6.model);
    CHECK(v6.model->cluster.nodes[0].host == "2001:db8::1");
}

TEST_CASE("a check has one name on all nodes, whatever its rhythm, files and accounts") {
    const auto name = [](const std::string& check) {
        const Loaded l(base + "services:\n  shop.gtm.example.com:\n    policy: weighted\n    application: " +
                           check + "\n" + two_sites,
                       {{"pem", ""}});
        INFO(l.told());
        REQUIRE(l.model);
        ProbeSpec p{.check = l.model->checks.back(),
                    .target = *IpAddress::parse("192.0.2.1"),
                    .port = 80,
                    .host = "shop"};
        return p.shared_name();
    };
    const auto plain = name("{type: http, name: a}");
    CHECK(plain == name("{type: http, name: b, interval: 10s, fall: 5, method: GET, path: /}"));
    CHECK(plain != name("{type: http, name: a, path: /healthz}"));
    CHECK(plain != name("{type: https, name: a}"));
    const auto tls_check = name("{type: https, name: a}");
    CHECK(tls_check == name("{type: https, name: a, tls: {ca: pem}}"));
}

TEST_CASE("the URL of a node is https://HOST:PORT, and an address matches in any spelling") {
    const auto with_url = [](const std::string& url, const std::string& more = "") {
        return with("{name: ns1}", three + "    ns3: {datacenter: east, url: '" + url + "'" + more + "}\n",
                    "  etcd: {endpoints: ['https://[2001:DB8:0:0::9]:2379']}\n");
    };
    for (const std::string url : {"http://ns3:9555", "https://ns3", "https://ns3:0", "https://me@ns3:9555",
                                  "https://ns3:9555/path", "https://ns3:9555?query"})
        CHECK_MESSAGE(!with_url(url).model, url);
    for (const Loaded& l : {with_url("https://[2001:db8::9]:443/"),
                            with_url("https://ns3:9555", ", etcd_host: '[2001:DB8:0:0::9]'")}) {
        REQUIRE_MESSAGE(l.model, l.told());
        CHECK(l.model->cluster.etcd.hosts.at(0) == l.model->cluster.find("ns3"));
    }
}

TEST_CASE("an etcd password that would leave the machine in clear text causes a warning") {
    const auto warns = [](const std::string& url,
                          const std::string& login = ", user: u, password_file: pem") {
        const Loaded l = with("{name: ns1}", three, "  etcd: {endpoints: ['" + url + "']" + login + "}\n");
        REQUIRE_MESSAGE(l.model, l.told());
        return l.told().find("clear text") != std::string::npos;
    };
    CHECK(warns("http://10.0.0.9:2379"));
    CHECK(warns("http://127.example.com:2379"));
    CHECK_FALSE(warns("http://127.0.0.1:2379"));
    CHECK_FALSE(warns("https://10.0.0.9:2379"));
    CHECK_FALSE(warns("http://10.0.0.9:2379", ""));
}

TEST_CASE("etcd_host locates a member of etcd that has another address than its node") {
    const auto with_host = [](const std::string& host) {
        return with("{name: ns1}", three + node("ns3", "east", ", etcd_host: '" + host + "'"),
                    "  etcd: {endpoints: ['https://ns1.example.net:2379', 'https://10.2.0.9:2379', "
                    "'https://[2001:db8::9]:2379']}\n");
    };
    for (const char* host : {"10.2.0.9", "2001:db8::9", "[2001:db8::9]"})
        CHECK(with_host(host).told().find("loses its quorum if east is lost") != std::string::npos);
    CHECK(with_host("10.2.0.8").told().find("`etcd_host` of ns3 is 10.2.0.8") != std::string::npos);
}

TEST_CASE("a cluster is warned of missing references, an etcd in one place, and too many probes") {
    const auto warns = [](const Loaded& l, const char* words) {
        REQUIRE_MESSAGE(l.model, l.told());
        return l.told().find(words) != std::string::npos;
    };
    CHECK(warns(with("{name: ns1}", three), "no `self_doubt.references`"));
    CHECK_FALSE(warns(with("{name: ns1}", three, "  no_quorum: hold\n"), "no `self_doubt.references`"));
    const auto etcd = [](const std::string& second) {
        return with("{name: ns1}", three + node("ns3", "east"),
                    "  etcd: {endpoints: ['https://ns1.example.net:2379', 'https://" + second +
                        ".example.net:2379', 'https://[2001:db8::9]:2379']}\n");
    };
    CHECK(warns(etcd("ns3"), "etcd cluster loses its quorum if east is lost"));
    CHECK_FALSE(warns(etcd("ns2"), "etcd cluster loses its quorum"));
    const auto probed = [](const std::string& interval) {
        return Loaded("node: {name: ns1}\nzones: {example.com: {nameservers: {ns1: [192.0.2.53]}}}\n"
                      "datacenters: {east: {}}\nchecks: {web: {type: tcp, port: 80, interval: " +
                          interval +
                          "}}\n"
                          "services: {a.example.com: {policy: weighted, application: web, "
                          "endpoints: {east: {addresses: [192.0.2.1]}}}}\n"
                          "cluster:\n  name: prod\n" +
                          tls + "  nodes:\n" + three,
                      {{"pem", ""}});
    };
    CHECK(warns(probed("250ms"), "probe 192.0.2.1:80 12 times a second"));
    CHECK_FALSE(warns(probed("1s"), "times a second"));
}

namespace {

const std::string two = node("ns1", "east") + node("ns2", "west");

bool reports(const Loaded& l, const std::string& text) { return l.told().find(text) != std::string::npos; }

} // namespace

TEST_CASE("both nodes of a pair run hooks, and no witness is suggested") {
    const Loaded l = with("{name: ns2}" + references, two, "  pair: true\n");
    INFO(l.told());
    REQUIRE(l.model);
    CHECK(l.model->cluster.pair);
    CHECK(l.model->cluster.nodes[l.model->cluster.peer()].name == "ns1");
    CHECK(l.model->node.runbook);
    CHECK_FALSE(reports(l, "witness"));
    CHECK_FALSE(with("{name: ns2}" + references, two, "  pair: false\n").model->node.runbook);
}

TEST_CASE("automatic failover with a fence is a warning in a pair, and only there") {
    const auto warns = [](const std::string& failover, bool pair) {
        const std::string service =
            "services:\n  shop.gtm.example.com:\n    policy: {type: active_passive, follow: primary}\n"
            "    application: {type: tcp, port: 80}\n"
            "    stateful: {type: postgres, user: fairway, max_lag: 10s}\n"
            "    hooks: {fence: {exec: [/bin/true]}, promote: {exec: [/bin/true]}}\n"
            "    endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}\n    "
            "failover: " +
            failover + "\n";
        const Loaded l =
            with("{name: ns1}" + references, (pair ? two : three) + service, pair ? "  pair: true\n" : "");
        REQUIRE_MESSAGE(l.model, l.told());
        return reports(l, "synchronous replication");
    };
    CHECK(warns("automatic", true));
    CHECK_FALSE(warns("approval", true));
    CHECK_FALSE(warns("automatic", false));
}

TEST_CASE("a pair refuses what it excludes") {
    const auto refuses = [](const Loaded& l, const std::string& cause) {
        return !l.model && reports(l, cause);
    };
    const std::string pair = "  pair: true\n", ns1 = "{name: ns1}" + references;
    CHECK(refuses(with("{name: ns1}", two, pair), "needs `self_doubt.references`"));
    CHECK(refuses(with(ns1, three, pair), "exactly two nodes"));
    CHECK(refuses(with(ns1, node("ns1", "east"), pair), "exactly two nodes"));
    CHECK(refuses(with(ns1, node("ns1", "east") + node("ns2", "east"), pair), "two different datacenters"));
    CHECK(
        refuses(with(ns1, node("ns1", "east") + node("ns2", "west", ", role: witness"), pair), "no witness"));
    CHECK(refuses(with(ns1, two, pair + "  no_quorum: hold\n"), "excludes `cluster.no_quorum`"));
    CHECK(refuses(with(ns1, two, pair + "  etcd: {endpoints: [\"http://192.0.2.1:2379\"]}\n"),
                  "excludes `cluster.etcd`"));
    CHECK(refuses(with("{name: ns1, runbook: false}" + references, two, pair), "excludes `node.runbook`"));
}

TEST_CASE("the file of a pair needs a node's host name, unless it is checked for any host") {
    const std::string unnamed = "{role: full}" + references;
    CHECK(reports(with(unnamed, two, "  pair: true\n"), "defaults to the host name"));
    const Reading reading({.for_any_host = true});
    const Loaded l = with(unnamed, two, "  pair: true\n");
    REQUIRE(l.model);
    CHECK(reports(l, "checked for ns1"));
    CHECK_FALSE(with(unnamed, two).model);
    CHECK(reports(with(unnamed, three), "the file is checked for"));
}
