#include "config/load/source.hpp"
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::load;

namespace {

const std::string rest = R"(
datacenters: {east: {region: a}}
checks: {web: {type: http, port: 80}}
zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.53]}}}
services:
  www.gtm.example.com: {policy: weighted, application: web, endpoints: {east: ENDPOINT}}
)";

std::string with(const std::string& kubernetes,
                 const std::string& endpoint = "{kubernetes: ingress/shop/web}") {
    std::string text = "kubernetes: " + kubernetes + rest;
    return text.replace(text.find("ENDPOINT"), 8, endpoint);
}

const std::string kubeconfig = R"({"current-context": "a",
  "clusters": [{"name": "one", "cluster": {"server": "https://192.0.2.1:6443",
                                           "certificate-authority-data": "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0t"}}],
  "users": [{"name": "me", "user": {"token": "hunter2"}}],
  "contexts": [{"name": "a", "context": {"cluster": "one", "user": "me"}},
               {"name": "b", "context": {"cluster": "one", "user": "you"}}]})";

} // namespace

TEST_CASE("a kubeconfig may spell false as YAML 1.1 does, and may not switch verification off") {
    const auto loads = [](const std::string& value) {
        std::string text = kubeconfig;
        text.insert(text.find("\"server\""), "\"insecure-skip-tls-verify\": " + value + ", ");
        return Loaded(with("{east: {kubeconfig: east.json}}"), {{"east.json", text}}).model != nullptr;
    };
    for (const char* no : {"false", "False", "FALSE", "no"}) CHECK_MESSAGE(loads(no), no);
    CHECK_FALSE(loads("TRUE"));
}

TEST_CASE(
    "an endpoint names an object of the cluster in its datacenter, and a kubeconfig says how to reach it") {
    const Loaded l(with("{east: {kubeconfig: east.json}}"), {{"east.json", kubeconfig}});
    CAPTURE(l.told());
    REQUIRE(l.model);
    CHECK(l.model->services[0].endpoints[0].source() == "ingress shop/web in east");
    REQUIRE(l.model->kubernetes.size() == 1);
    const KubernetesCluster& c = l.model->kubernetes[0];
    CHECK(c.server == "https://192.0.2.1:6443");
    CHECK(c.ca.text == "-----BEGIN CERTIFICATE-----");
    CHECK(c.token == "hunter2");
}

TEST_CASE("what is wrong with a cluster or an object is told, and no secret") {
    struct Row {
        std::string kubernetes, endpoint, told;
    };
    const std::string good = "{east: {kubeconfig: east.json}}", web = "{kubernetes: ingress/shop/web}";
    for (const Row& row :
         {Row{"{east: {kubeconfig: gone.json}}", web, "cannot be read"},
          Row{"{east: {kubeconfig: east.json, context: c}}", web, "no context `c`"},
          Row{"{east: {kubeconfig: east.json, context: b}}", web, "no user `you`"},
          Row{"{west: {kubeconfig: east.json}}", web, "west"},
          Row{"{east: {server: \"http://192.0.2.1\", token_file: east.json}}", web, "https://HOST:PORT"},
          Row{"{east: {server: \"https://192.0.2.1\"}}", web, "needs a `kubeconfig`"},
          Row{"{east: {kubeconfig: east.json, addresses: external}}", web, "public"},
          Row{"{east: {kubeconfig: east.json}, services: [{kinds: [pod]}]}", web, "httproute"},
          Row{"{}", web, "`kubernetes` has no cluster in east"},
          Row{good, "{kubernetes: pod/shop/web}", "ingress/NAMESPACE/NAME"},
          Row{good, "{kubernetes: ingress/web}", "ingress/NAMESPACE/NAME"},
          Row{good, "{kubernetes: ingress/shop/web, addresses: [192.0.2.1]}", "exclude each other"}}) {
        CAPTURE(row.kubernetes);
        CAPTURE(row.endpoint);
        const Loaded l(with(row.kubernetes, row.endpoint), {{"east.json", kubeconfig}});
        CHECK_FALSE(l.model);
        CHECK(l.told().find(row.told) != std::string::npos);
        CHECK(l.told().find("hunter2") == std::string::npos);
    }
}

TEST_CASE("a daemon that starts without its kubeconfig leaves out the cluster, and nothing else") {
    const Folder files;
    Diagnostics problems(Diagnostics::Faults::leave_out);
    const auto model =
        load::load(files.write("fairway.yaml", with("{east: {kubeconfig: gone.json}}")), problems);
    REQUIRE(model);
    CHECK(model->services[0].endpoints[0].object);
    CHECK(model->kubernetes[0].server.empty());
}

namespace {

const std::string joining = R"(
state: {directory: STATE}
kubernetes:
  east: {kubeconfig: east.json}
  west: {kubeconfig: east.json}
  services:
    - {clusters: [east], namespaces: [shop], names: ["*.gtm.example.com"], template: web}
datacenters: {east: {region: a}, west: {region: b}}
checks: {web: {type: http, port: 80}}
templates:
  web: {policy: weighted, application: web}
zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.53]}}}
services:
  www.gtm.example.com:
    {policy: weighted, application: web, kubernetes: join, endpoints: {west: {addresses: [192.0.2.1]}}}
  own.gtm.example.com: {policy: weighted, application: web, endpoints: {west: {addresses: [192.0.2.1]}}}
)";

/// The configuration with those who have joined, as the daemon has written them down.
struct Joined {
    Folder files;
    ModelPtr model;
    Diagnostics problems;
    std::shared_ptr<Source> source;

    /// `changes`: texts of the configuration, and what stands in their place.
    explicit Joined(const std::vector<Join>& joins, const std::map<std::string, std::string>& changes = {}) {
        std::string yaml = joining;
        for (const auto& [from, to] : changes) yaml.replace(yaml.find(from), from.size(), to);
        yaml.replace(yaml.find("STATE"), 5, files.path("state"));
        files.write("state/kubernetes.yaml", joins_text(joins));
        files.write("east.json", kubeconfig);
        model = load::load(files.write("fairway.yaml", yaml), problems, nullptr, nullptr, &source);
    }
    /// As the daemon does at run time. No file of the configuration is left.
    void rejoin(const std::vector<Join>& joins) {
        REQUIRE(model);
        std::filesystem::remove_all(files.path(""));
        auto next = std::make_shared<Model>(*model);
        source->join(*next, joins, problems);
        REQUIRE(problems.ok());
        model = next;
    }
    const Service& service(const std::string& name) const {
        return model->services.at(model->find_titled(name + ".gtm.example.com").value());
    }
    std::string endpoints(const std::string& name) const {
        const auto s = model ? model->find_service(*Name::parse(name + ".gtm.example.com")) : std::nullopt;
        std::string all;
        for (const Endpoint& e : s ? model->services[*s].endpoints : std::vector<Endpoint>())
            all += model->datacenters[e.datacenter].name + "=" + std::to_string(e.weight) + " ";
        return all;
    }
};

Join asks(const std::string& service, const std::string& cluster = "east",
          const std::string& space = "shop") {
    return {{KubernetesObject::Kind::ingress, space, "web", cluster}, service, 3};
}

} // namespace

TEST_CASE("an object joins a new service by its template, and one of the file that wants it") {
    const Joined j({asks("new.gtm.example.com"), asks("www.gtm.example.com")});
    CAPTURE(j.problems.to_string());
    CHECK(j.endpoints("new") == "east=3 ");
    CHECK(j.endpoints("www") == "west=1 east=3 ");
    CHECK(j.endpoints("own") == "west=1 ");
}

TEST_CASE("an annotation that no rule allows does nothing but a notice, and a wrong one harms no other") {
    struct Row {
        Join join;
        std::string told;
    };
    for (const Row& row :
         {Row{asks("new.gtm.example.com", "west"), "no rule"},
          Row{asks("new.gtm.example.com", "east", "mail"), "no rule"},
          Row{asks("new.example.org"), "no rule"}, Row{asks("own.gtm.example.com"), "kubernetes: join"},
          Row{asks("_acme-challenge.own.gtm.example.com"), "ACME"},
          Row{asks("ns1.gtm.example.com"), "ns1.gtm.example.com"}}) {
        CAPTURE(row.join.service);
        Join good = asks("good.gtm.example.com");
        good.object.name = "good";
        const Joined j({row.join, good});
        CAPTURE(j.problems.to_string());
        REQUIRE(j.model);
        CHECK(j.problems.to_string().find(row.told) != std::string::npos);
        CHECK(j.endpoints("good") == "east=3 ");
        CHECK(j.endpoints("own") == "west=1 ");
        CHECK(j.model->services.size() == 3);
    }
}

namespace {

Join record(const std::string& name, const std::string& space = "shop", const std::string& cluster = "east") {
    return {{KubernetesObject::Kind::record, {}, name, cluster}, name, 2, space};
}

} // namespace

TEST_CASE("a record of ExternalDNS joins the service of its name, by the same rules") {
    const Joined j({record("new.gtm.example.com"), record("*.apps.gtm.example.com"),
                    record("www.gtm.example.com"), record("own.gtm.example.com"),
                    record("mail.gtm.example.com", "mail"), record("some.gtm.example.com", ""),
                    record("west.gtm.example.com", "shop", "west")});
    CAPTURE(j.problems.to_string());
    CHECK(j.endpoints("new") == "east=2 ");
    CHECK(j.endpoints("*.apps") == "east=2 ");
    CHECK(j.endpoints("www") == "west=1 east=2 ");
    CHECK(j.endpoints("own") == "west=1 ");
    for (const std::string name : {"mail", "some", "west"}) CHECK(j.endpoints(name).empty());
    CHECK(j.problems.to_string().find("record is ignored: no rule") != std::string::npos);
}

TEST_CASE("the rules say beforehand who may not join, and why") {
    const Folder files;
    std::string yaml = joining;
    yaml.replace(yaml.find("STATE"), 5, files.path("state"));
    files.write("east.json", kubeconfig);
    std::shared_ptr<Source> source;
    Diagnostics problems;
    REQUIRE(load::load(files.write("fairway.yaml", yaml), problems, nullptr, nullptr, &source));
    const JoinRules& rules = source->rules();
    CHECK(rules.clusters() == std::vector<std::string>{"east"});
    struct Row {
        Join join;
        std::string why;
    };
    Join taken = record("www.gtm.example.com");
    taken.object.cluster = "west";
    for (const Row& row : {Row{record("new.gtm.example.com"), ""}, Row{record("www.gtm.example.com"), ""},
                           Row{record("own.gtm.example.com"), "kubernetes: join"},
                           Row{record("new.example.org"), "no rule"}, Row{taken, "no rule"}}) {
        CAPTURE(row.join.service);
        const std::string why = rules.refusal(row.join);
        CHECK(why.empty() == row.why.empty());
        CHECK(why.find(row.why) != std::string::npos);
    }
}

TEST_CASE("a cluster that only ExternalDNS tells of has no objects, and needs a place to be told at") {
    const std::string only = "{east: {external_dns_token_file: east.json}}";
    const Loaded object(with(only), {{"east.json", kubeconfig}});
    CHECK_FALSE(object.model);
    CHECK(object.told().find("no cluster in east") != std::string::npos);
    const Loaded by_hand(with(only, "{kubernetes: external-dns/www.gtm.example.com}"),
                         {{"east.json", kubeconfig}});
    CHECK_FALSE(by_hand.model);
    const Loaded told(with(only, "{addresses: [192.0.2.1]}"), {{"east.json", kubeconfig}});
    REQUIRE(told.model);
    CHECK_FALSE(told.model->kubernetes[0].watched);
    CHECK(told.told().find("nowhere to send") != std::string::npos);
}

TEST_CASE("who has joined is read as it was written") {
    const std::vector<Join> all{asks("b.example.com", "west", "mail"), asks("a.example.com"),
                                record("*.c.example.com")};
    CHECK(joins_in(joins_text(all)) == all);
}

TEST_CASE("a cluster may have both a kubeconfig and an ExternalDNS") {
    const Loaded l(with("{east: {kubeconfig: east.json, external_dns_token_file: east.json}}"),
                   {{"east.json", kubeconfig}});
    REQUIRE(l.model);
    CHECK_FALSE(l.model->kubernetes[0].external_dns_token_file.empty());
}

TEST_CASE("a service outlives a cluster that leaves or is drained, whatever its policy names") {
    struct Row {
        std::string policy;
        std::map<std::string, unsigned> joined;
        std::string endpoints;
    };
    const std::string order = "{type: active_passive, order: [west, east]}";
    const std::string weights = "{type: weighted, weights: {east: 70, west: 30}}";
    const std::string geo = "{type: geo, branches: [{when: {networks: [10.0.0.0/8]}, policy: {type: "
                            "active_passive, order: [west]}}, {policy: " +
                            order + "}]}";
    for (const Row& row : {Row{order, {{"east", 1}}, "east=1 "}, Row{geo, {{"east", 1}}, "east=1 "},
                           Row{weights, {{"east", 1}, {"west", 1}}, "east=70 west=30 "},
                           Row{weights, {{"east", 0}, {"west", 1}}, "east=0 west=30 "},
                           Row{weights, {{"east", 0}}, "east=70 "},
                           Row{"weighted", {{"east", 0}, {"west", 1}}, "east=0 west=1 "},
                           Row{"weighted", {{"east", 0}, {"west", 0}}, "east=1 west=1 "},
                           Row{"{type: active_passive, order: [wets, east]}", {{"east", 1}}, ""}}) {
        std::vector<Join> joins;
        for (const auto& [cluster, weight] : row.joined)
            joins.emplace_back(asks("new.gtm.example.com", cluster)).weight = weight;
        const Joined j(
            joins, {{"clusters: [east], ", ""}, {"web: {policy: weighted", "web: {policy: " + row.policy}});
        CAPTURE(row.policy);
        CAPTURE(j.problems.to_string());
        CHECK(j.endpoints("new") == row.endpoints);
    }
}

TEST_CASE("an error in what objects would join refuses the file, whoever has joined, but not a start") {
    using Change = std::pair<std::string, std::string>;
    const std::string web = "web: {policy: weighted, application: web}";
    for (const Change& change :
         {Change{web, "web: {policy: weighted, application: wbe}"},
          Change{web, "web: {policy: {type: weighted, bogus: 1}, application: web}"},
          Change{web, "web: {policy: {type: active_passive, order: [west]}, application: web}"},
          Change{web, "web: {policy: weighted}"}, Change{web, "web: {application: web}"},
          Change{"web, kubernetes: join, endpoints: {west: {addresses: [192.0.2.1]}}",
                 "wbe, kubernetes: join"}}) {
        CAPTURE(change.second);
        CHECK_FALSE(Joined({}, {change}).model);
        const Joined j({asks("new.gtm.example.com")}, {change});
        CHECK_FALSE(j.model);
        CHECK(j.source->template_fault().find("fairway.yaml:") != std::string::npos);
        Diagnostics start(Diagnostics::Faults::leave_out);
        CHECK(load::load(j.files.path("fairway.yaml"), start));
        CHECK(start.to_string().find("left out: ") != std::string::npos);
    }
}

TEST_CASE("a request that a valid template cannot serve refuses no file") {
    const Joined j({asks("new.gtm.example.com"), asks("good.gtm.example.com", "west")},
                   {{"clusters: [east], ", ""},
                    {"web: {policy: weighted", "web: {policy: {type: active_passive, order: [west]}"}});
    CHECK(j.endpoints("new") == "");
    CHECK(j.endpoints("good") == "west=3 ");
}

TEST_CASE("a service of the file may name a datacenter that has not joined") {
    const Joined j({},
                   {{"    {policy: weighted", "    {policy: {type: active_passive, order: [east, west]}"}});
    CHECK(j.endpoints("www") == "west=1 ");
}

TEST_CASE("a cluster that is no longer watched takes only its own endpoints away") {
    for (const std::string west : {"", "west: {external_dns_token_file: east.json}"}) {
        const Joined j({asks("new.gtm.example.com"), asks("new.gtm.example.com", "west")},
                       {{"clusters: [east], ", ""}, {"west: {kubeconfig: east.json}", west}});
        CHECK(j.endpoints("new") == "east=3 ");
    }
}

TEST_CASE("many wrong annotations and odd letters harm no other service") {
    std::vector<Join> joins{asks("good.gtm.example.com")};
    SUBCASE("names outside of the zones") {
        for (int n = 0; n < 20; ++n) joins.push_back(asks("n" + std::to_string(n) + ".example.com"));
    }
    SUBCASE("a quotation mark") { joins.push_back(record("odd.gtm.example.com", "a\"b")); }
    CHECK(Joined(joins, {{"*.gtm.example.com", "*.example.com"}}).endpoints("good") == "east=3 ");
}

TEST_CASE("names of rules and services are compared as DNS compares them") {
    const Joined j({asks("www.gtm.example.com")}, {{"*.gtm.example.com", "*.GTM.example.com."},
                                                   {"www.gtm.example.com", "WWW.gtm.example.com."}});
    CHECK(j.endpoints("www") == "west=1 east=3 ");
}

TEST_CASE("the endpoints of a template stay beside those that join") {
    const std::string own = "web: {endpoints: {west: {addresses: [192.0.2.1]}}, policy";
    CHECK(Joined({asks("new.gtm.example.com")}, {{"web: {policy", own}}).endpoints("new") ==
          "west=1 east=3 ");
    CHECK(Joined({asks("new.gtm.example.com", "west")}, {{"web: {policy", own}, {"clusters: [east], ", ""}})
              .endpoints("new") == "west=3 ");
}

TEST_CASE("records of one name may come from several namespaces, if each is allowed") {
    const Joined j({record("a.gtm.example.com", "mail,shop"), record("b.gtm.example.com", "other,shop")},
                   {{"[shop]", "[shop, mail]"}});
    CHECK(j.endpoints("a") == "east=2 ");
    CHECK(j.endpoints("b") == "");
}

TEST_CASE("a rule for a cluster that does not exist is a notice") {
    CHECK(Joined({}, {{"[east]", "[eats]"}}).problems.to_string().find("no cluster in eats") !=
          std::string::npos);
}

TEST_CASE("objects join and leave without the files, and other services keep their binding") {
    Joined j({asks("www.gtm.example.com")});
    const unsigned revision = j.service("www").revision;
    j.rejoin({asks("www.gtm.example.com"), record("new.gtm.example.com"), record("ns1.gtm.example.com")});
    CHECK(j.endpoints("new") == "east=2 ");
    CHECK(j.endpoints("ns1") == "");
    CHECK(j.service("www").revision == revision);
    j.rejoin({});
    CHECK(j.endpoints("new") == "");
    CHECK(j.endpoints("www") == "west=1 ");
    CHECK(j.service("www").revision != revision);
}

TEST_CASE("checks, client networks and the negative TTL are ready for a template that nobody has used yet") {
    Joined j({}, {{"web: {policy: weighted, application: web}",
                   "web: {ttl: 2s, application: {type: tcp, port: 81}, policy: {type: geo, branches: ["
                   "{when: {networks: [10.0.0.0/8]}, policy: weighted}, {policy: weighted}]}}"}});
    const Model before = *j.model;
    j.rejoin({asks("new.gtm.example.com")});
    CHECK(j.endpoints("new") == "east=3 ");
    CHECK(j.model->checks == before.checks);
    CHECK(j.model->clients->lists == before.clients->lists);
    CHECK(before.clients->networks.size() == 1);
    for (std::size_t i = 0; i < before.zones[0].records.size(); ++i)
        if (const RecordView r = before.zones[0].records[i]; r.type == rrtype::soa)
            CHECK(r.rdata.back() == 2);
}

TEST_CASE("a service of the file without endpoints exists while an object has joined it") {
    Joined j({}, {{"join, endpoints: {west: {addresses: [192.0.2.1]}}", "join"}});
    j.rejoin({asks("www.gtm.example.com")});
    CHECK(j.endpoints("www") == "east=3 ");
    j.rejoin({});
    CHECK(j.model->services.size() == 1);
}

TEST_CASE("services of a group get a datacenter together, and hold up no other service") {
    const std::string open = "{policy: active_passive, application: web, kubernetes: join, endpoints: {west: "
                             "{addresses: [192.0.2.1]}}}\n";
    Joined j({}, {{"services:\n  www", "groups: {both: {services: [b.gtm.example.com, c.gtm.example.com]}}\n"
                                       "services:\n  b.gtm.example.com: " +
                                           open + "  c.gtm.example.com: " + open + "  www"}});
    j.rejoin({record("a.gtm.example.com"), record("b.gtm.example.com")});
    CHECK(j.endpoints("a") == "east=2 ");
    CHECK(j.endpoints("b") == "west=1 ");
    j.rejoin({record("a.gtm.example.com"), record("b.gtm.example.com"), record("c.gtm.example.com")});
    CHECK(j.endpoints("b") == "west=1 east=2 ");
    CHECK(j.model->groups.at(0).services == std::vector<ServiceIndex>{1, 2});
}

TEST_CASE("many names join at once beside a group") {
    Joined j({},
             {{"services:\n  www", "groups: {both: {services: [own.gtm.example.com, www.gtm.example.com]}}\n"
                                   "services:\n  www"}});
    std::vector<Join> joins;
    for (int n = 0; n < 100; ++n) joins.push_back(record("n" + std::to_string(n) + ".gtm.example.com"));
    j.rejoin(joins);
    CHECK(j.model->groups.at(0).services == std::vector<ServiceIndex>{100, 101});
}
