#include "daemon/kubernetes/feed.hpp"
#include "policies/health/coverage.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::daemon;
using namespace fairway::policies;
using namespace std::chrono_literals;

namespace {

using Kind = KubernetesObject::Kind;
using Need = Coverage::Need;
using Spaces = std::set<std::string>;

const Coverage::FeedState forbidden{.forbidden = true, .trouble = "403"},
    unknown{.unknown = true, .trouble = "404"};

ClusterObject parsed(Kind kind, const std::string& fields) {
    Feed feed(kind, "east");
    feed.ended(
        {200,
         R"({"metadata":{"resourceVersion":"1"},"items":[{"metadata":{"namespace":"shop","name":"web"},)" +
             fields + "}]}",
         ""},
        Instant(1s));
    return feed.take_news().list.value().at(0);
}

FindParent in(const Inventory& parents) {
    return [&parents](const KubernetesObject& id) { return parents.find(id); };
}

} // namespace

TEST_CASE("a refusal is a fault only if the objects are used, or if a rule could never work") {
    struct Row {
        Need need;
        Coverage::FeedState state;
        bool locked_out, fault, settled;
    };
    for (const Row& row :
         {Row{Need::spare, forbidden, true, false, true}, Row{Need::implied, forbidden, false, false, true},
          Row{Need::implied, forbidden, true, true, false}, Row{Need::named, forbidden, false, true, false},
          Row{Need::used, forbidden, false, true, false}, Row{Need::named, unknown, false, false, true},
          Row{Need::used, unknown, false, true, true},
          Row{Need::implied, {.trouble = "500"}, false, true, false}}) {
        CAPTURE(static_cast<int>(row.need));
        CAPTURE(row.state.trouble);
        Coverage c;
        c.need("", row.need);
        c.note("", row.state);
        const auto locked_out = [&](const std::string&) { return row.locked_out; };
        CHECK(c.trouble(locked_out).empty() != row.fault);
        CHECK(c.settled(locked_out) == row.settled);
    }
}

TEST_CASE("namespaces have feeds of their own while the cluster is forbidden") {
    const auto never = [](const std::string&) { return false; };
    Coverage c;
    CHECK(c.feeds().empty());
    c.need("shop", Need::used);
    c.need("mail", Need::used);
    CHECK(c.feeds() == Spaces{""});
    c.note("", forbidden);
    CHECK(c.feeds() == Spaces{"", "mail", "shop"});
    c.note("shop", {.listed = true});
    CHECK(c.trouble(never).empty());
    c.note("mail", forbidden);
    CHECK(c.trouble(never) == "403");
    CHECK(c.settled("shop", never));
    CHECK_FALSE(c.settled("mail", never));
    c.note("", {.listed = true});
    CHECK(c.feeds() == Spaces{""});
    CHECK(c.listed("mail"));
    CHECK(c.trouble(never).empty());
}

TEST_CASE("a feed of one namespace is forbidden until a watch is granted") {
    Feed feed(Kind::route, "east", "shop");
    CHECK(feed.path() == "/apis/route.openshift.io/v1/namespaces/shop/routes?limit=500");
    feed.ended({403, "", ""}, Instant(1s));
    feed.ended({200, R"({"metadata":{"resourceVersion":"1"},"items":[]})", ""}, Instant(2s));
    CHECK(feed.forbidden());
    feed.opened(Instant(3s));
    CHECK_FALSE(feed.forbidden());
}

TEST_CASE("the list of one namespace says nothing about another") {
    Inventory known({{.id = {Kind::ingress, "shop", "web", "east"}, .hosts = {}},
                     {.id = {Kind::ingress, "mail", "web", "east"}, .hosts = {}}});
    known.replace({}, 0, "mail");
    REQUIRE(known.missing().size() == 1);
    CHECK(known.missing()[0].space == "mail");
}

TEST_CASE("an HTTPRoute has the addresses of the gateways that it names and that have accepted it") {
    ClusterObject route = parsed(Kind::httproute, R"("spec":{"parentRefs":[
        {"name":"near"},{"namespace":"edge","name":"far"},{"name":"refusing"},{"group":"","kind":"Service","name":"mesh"}]},
      "status":{"parents":[
        {"parentRef":{"namespace":"shop","name":"near"},"conditions":[{"type":"Accepted","status":"True"}]},
        {"parentRef":{"namespace":"edge","name":"far"},"conditions":[{"type":"Accepted","status":"True"}]},
        {"parentRef":{"name":"former"},"conditions":[{"type":"Accepted","status":"True"}]},
        {"parentRef":{"name":"refusing"},"conditions":[{"type":"Accepted","status":"False"},{"type":"ResolvedRefs","status":"True"}]},
        {"parentRef":{"group":"","kind":"Service","name":"mesh"},"conditions":[{"type":"Accepted","status":"True"}]}, 7]})");
    const KubernetesObject near{Kind::gateway, "shop", "near", "east"},
        far{Kind::gateway, "edge", "far", "east"};
    REQUIRE(route.parents == std::vector<ParentReference>{{near}, {far}});

    const IpAddress address = *IpAddress::parse("192.0.2.1");
    Inventory gateways({{.id = near, .addresses = {address}, .hosts = {}},
                        {.id = far, .addresses = {address}, .hosts = {"lb.test"}}});
    Inventory routes({route});
    routes.follow_parents(in(gateways));
    CHECK(routes.find(route.id)->addresses == std::vector{address});
    CHECK(routes.find(route.id)->hosts == std::vector<std::string>{"lb.test"});
    routes.replace({});
    gateways.remove(far);
    routes.follow_parents(in(gateways));
    CHECK(routes.find(route.id)->hosts.empty());
    CHECK(routes.missing().size() == 1);
}

TEST_CASE("an HTTPRoute without hostnames routes the hosts of the listeners that it is attached to") {
    ClusterObject gateway = parsed(Kind::gateway, R"("spec":{"listeners":[
        {"name":"tls","port":443,"protocol":"TLS","hostname":"tls.test","allowedRoutes":{"namespaces":{"from":"All"}}},
        {"name":"own","port":80,"protocol":"HTTP","hostname":"own.test"},
        {"name":"www","port":443,"protocol":"HTTPS","hostname":"www.test","allowedRoutes":{"namespaces":{"from":"All"}}},
        {"name":"below","port":81,"protocol":"HTTP","hostname":"*.example.com"},
        {"name":"any","port":82,"protocol":"HTTP"}]})");
    gateway.id.space = "edge";
    const Inventory gateways({gateway});
    const std::string service = "shop.gtm.example.com";
    for (const auto& [reference, host] :
         std::map<std::string, std::string>{{"", "www.test"},
                                            {R"(,"sectionName":"own")", "own.test"},
                                            {R"(,"port":443)", "www.test"},
                                            {R"(,"port":81)", service},
                                            {R"(,"sectionName":"any")", service}}) {
        const std::string fields = reference;
        CAPTURE(fields);
        ClusterObject route = parsed(
            Kind::httproute, R"("spec":{"parentRefs":[{"namespace":"edge","name":"web")" + fields + R"(}]},
          "status":{"parents":[{"parentRef":{"namespace":"edge","name":"web"},"conditions":[{"type":"Accepted","status":"True"}]}]})");
        route.service = service;
        route.inherits_hosts = true;
        inherit_from_parents(route, in(gateways));
        CHECK(route.routed == std::vector{host});
    }
}

TEST_CASE("a ListenerSet has its Gateway as parent once it is accepted, and cannot be an endpoint") {
    const std::string spec = R"("spec":{"parentRef":{"namespace":"edge","name":"front"}},)";
    const KubernetesObject front{Kind::gateway, "edge", "front", "east"};
    CHECK(parsed(Kind::listenerset, spec + R"("status":{"conditions":[{"type":"Accepted","status":"True"}]})")
              .parents == std::vector<ParentReference>{{front}});
    CHECK(parsed(Kind::listenerset,
                 spec + R"("status":{"conditions":[{"type":"Accepted","status":"Unknown"}]})")
              .parents.empty());
    CHECK_FALSE(KubernetesObject::parse("listenerset/shop/web"));
    CHECK_FALSE(kubernetes_kind("listenerset"));
}

TEST_CASE("a Route of OpenShift has the names of the routers that have admitted it, and never its own host") {
    const ClusterObject route = parsed(Kind::route, R"("status":{"ingress":[
        {"host":"shop.test","routerCanonicalHostname":"a.test","conditions":[{"type":"Admitted","status":"True"}]},
        {"host":"shop.test","routerCanonicalHostname":"b.test","conditions":[{"type":"Admitted","status":"False"}]},
        {"host":"shop.test","conditions":[{"type":"Admitted","status":"True"}]}]})");
    CHECK(route.hosts == std::vector<std::string>{"a.test"});
}

TEST_CASE("a cluster selects public or private addresses of both families") {
    using enum KubernetesCluster::Addresses;
    for (const auto& [text, is_public] : {std::pair("192.0.2.1", true),
                                          {"172.32.0.1", true},
                                          {"2001:db8::1", true},
                                          {"172.31.0.1", false},
                                          {"100.64.0.1", false},
                                          {"fd00::1", false}})
        for (const auto addresses : {all, only_public, only_private}) {
            KubernetesCluster cluster;
            cluster.addresses = addresses;
            CHECK(cluster.selects(*IpAddress::parse(text)) ==
                  (addresses != (is_public ? only_private : only_public)));
        }
}
