// What the nodes of a cluster compare of their zones, which of them offer one, and when they raise an alarm.
#include "policies/zones/differences.hpp"
#include "tests/unit/policies/builders.hpp"

#include <algorithm>
#include <random>

using namespace fairway;
using namespace fairway::policies;
using namespace fairway::policies::test;

namespace {

Name apex() { return *Name::parse("test"); }

Cluster cluster_in(std::initializer_list<const char*> datacenters) {
    Cluster cluster;
    for (const char* datacenter : datacenters)
        cluster.nodes.push_back({"ns" + std::to_string(cluster.nodes.size() + 1), datacenter, "", 0});
    return cluster;
}

Model clustered() {
    Model m = world(2);
    m.cluster = cluster_in({"east", "west", "north"});
    m.zones.push_back({.name = apex(), .records = {}});
    serve(m, "www", in_order(2));
    return m;
}

void add_record(Model& m, const char* owner, std::uint16_t type, const std::vector<std::uint8_t>& data) {
    m.zones[0].records.append(*Name::parse(owner), type, 300, data);
}

ZoneDigest digest_of(const Model& m) { return zone_digests(m).at(apex()); }

/// The zone with these keys, each a number and a state.
ZoneDigest signed_with(std::initializer_list<std::pair<std::uint8_t, ZoneKey::State>> keys) {
    Model m = clustered();
    for (const auto& [number, state] : keys) {
        m.zones[0].keys.push_back({state, 13, {1, 1, 3, 13, number}, {}});
        add_record(m, "test", rrtype::dnskey, m.zones[0].keys.back().record);
    }
    return digest_of(m);
}

std::uint64_t content(std::uint64_t records) { return ZoneDigest{records}.value(); }

/// A node that has `records`, and has last offered `offered` under `serial`.
ZoneStatus having(std::uint64_t records, std::uint64_t offered, std::uint32_t serial) {
    return {ZoneDigest{records}, true, records == offered, false, {content(offered), serial}};
}

ClusterView view_of(const std::vector<ZoneStatus>& others) {
    ClusterView view;
    for (const ZoneStatus& status : others)
        view.nodes["ns" + std::to_string(view.nodes.size() + 2)] =
            std::make_shared<const NodeZones>(NodeZones{{{apex(), status}}});
    return view;
}

OfferVerdict verdict(const ZoneStatus& own, const ClusterView& view) {
    return judge_offer(apex(), own.digest.value(), own.last, own.offers, view);
}

bool offers(const ZoneStatus& own, const std::vector<ZoneStatus>& others) {
    ClusterView view = view_of(others);
    if (own.frozen) view.frozen = {apex()};
    if (own.unread > 0) view.unread[apex()] = own.unread;
    return verdict(own, view).withheld.empty();
}

} // namespace

TEST_CASE("a zone's digest has its records and endpoints, and neither their order nor the serial") {
    Model a = clustered(), b = clustered();
    std::vector<std::uint8_t> soa(22);
    add_record(a, "test", rrtype::soa, soa);
    add_record(a, "a.test", rrtype::a, {192, 0, 2, 1});
    add_record(a, "b.test", rrtype::a, {192, 0, 2, 2});
    soa[5] = 1;
    add_record(b, "test", rrtype::soa, soa);
    Model swapped = b;
    add_record(b, "b.test", rrtype::a, {192, 0, 2, 2});
    add_record(b, "a.test", rrtype::a, {192, 0, 2, 1});
    add_record(swapped, "b.test", rrtype::a, {192, 0, 2, 1});
    add_record(swapped, "a.test", rrtype::a, {192, 0, 2, 2});
    REQUIRE((digest_of(a) == digest_of(b)));
    CHECK((digest_of(a) != digest_of(swapped)));

    const auto differs_after = [&](auto change) {
        Model m = a;
        change(m);
        return digest_of(m) != digest_of(a);
    };
    CHECK(differs_after([](Model& m) { serve(m, "zzz", All{}); }));
    CHECK(differs_after([](Model& m) { m.services[0].endpoints[1].addresses = {ip("192.0.2.9")}; }));
    CHECK(differs_after([](Model& m) { m.services[0].policy = ActivePassive{{1, 0}}; }));
    CHECK_FALSE(differs_after([](Model& m) { m.datacenters[0].name = "renamed"; }));
    CHECK_FALSE(differs_after([](Model& m) {
        for (Endpoint& e : serve(m, "zzz", All{}).endpoints) e.requested_weight = 1;
    }));
    a.cluster.nodes[0].witness = true;
    CHECK(zone_digests(a).empty());
}

TEST_CASE("the content of the majority is offered, whichever node has the highest serial") {
    CHECK_FALSE(offers(having(1, 1, 900), {having(2, 2, 100), having(2, 2, 100)}));
    ZoneStatus outvoted = having(1, 1, 900);
    outvoted.offers = false;
    CHECK((verdict(having(2, 2, 100), view_of({having(2, 2, 100), outvoted})) == OfferVerdict{"", 900}));
    // A rollout takes effect with the second of three nodes.
    CHECK_FALSE(offers(having(2, 1, 100), {having(1, 1, 100), having(1, 1, 100)}));
    CHECK(offers(having(2, 1, 100), {having(2, 1, 100), having(1, 1, 100)}));
}

TEST_CASE("in a tie the content that was offered last stays, and a survivor offers what it has") {
    CHECK_FALSE(offers(having(1, 1, 90), {having(2, 2, 100)}));
    CHECK(offers(having(2, 2, 100), {having(1, 1, 90)}));
    CHECK_FALSE(offers(having(2, 1, 102), {having(1, 1, 100)}));
    // The current node is changed again, which does not let the outdated one in.
    CHECK(offers(having(3, 2, 100), {having(1, 1, 90)}));
    CHECK_FALSE(offers(having(1, 1, 90), {having(3, 2, 100)}));
    CHECK_FALSE(offers({ZoneDigest{1}}, {having(2, 2, 100)})); // it has lost its state
    CHECK(offers(having(1, 1, 90), {}));
}

TEST_CASE("nodes that reach each other always offer exactly one content") {
    std::mt19937 random(52);
    for (int i = 0; i < 2000; ++i) {
        std::vector<ZoneStatus> nodes(2 + random() % 4);
        for (ZoneStatus& n : nodes)
            n = having(1 + random() % 3, 1 + random() % 3, static_cast<std::uint32_t>(1 + random() % 3));
        for (ZoneStatus& n : nodes) {
            n.frozen = random() % 4 == 0;
            n.unread = static_cast<unsigned>(random() % 3);
        }
        std::set<std::uint64_t> offered;
        for (std::size_t n = 0; n < nodes.size(); ++n) {
            std::ranges::rotate(nodes, nodes.begin() + 1);
            if (offers(nodes[0], {nodes.begin() + 1, nodes.end()})) offered.insert(nodes[0].digest.records);
        }
        REQUIRE(offered.size() == 1);
    }
}

TEST_CASE("a node that cannot transfer the zone has no vote") {
    const ZoneStatus unable{ZoneDigest{2}};
    CHECK(offers(having(1, 1, 90), {unable, unable}));
}

TEST_CASE("a node with a freeze of its own leaves the zone to one without") {
    ZoneStatus other = having(1, 1, 100);
    for (const bool both : {false, true}) {
        other.frozen = both;
        ClusterView view = view_of({other});
        view.frozen = {apex()};
        CHECK(verdict(having(1, 1, 100), view).withheld.empty() == both);
    }
}

TEST_CASE("a node that cannot read a Kubernetes cluster leaves the zone to one that reads more") {
    const auto node = [](unsigned unread, bool offering, std::uint32_t serial = 100) {
        ZoneStatus status = having(1, 1, serial);
        status.unread = unread;
        status.offers = offering;
        return status;
    };
    CHECK_FALSE(offers(node(1, true), {node(0, false)}));
    CHECK_FALSE(offers(node(2, true), {node(1, true)}));
    CHECK(offers(node(1, false), {}));
    // The cluster fails for the others, too. Their objects are still the newer ones.
    CHECK_FALSE(offers(node(1, false), {node(1, true)}));
    CHECK(offers(node(1, true), {node(1, true), node(1, false)}));
    CHECK(offers(node(1, false), {node(1, false)}));
    // What it has sent before it noticed the fault is replaced.
    CHECK(verdict(node(0, true), view_of({node(1, false, 900)})).superseded == 900);
}

TEST_CASE("an isolated node withholds its zones, unless it is half of the cluster or is told to act") {
    Cluster three = cluster_in({"east", "west", "north"});
    CHECK(cluster_contact(three, {"ns1"}, true).isolated);
    CHECK_FALSE(cluster_contact(three, {"ns1"}, false).isolated);
    CHECK_FALSE(cluster_contact(cluster_in({"east", "west"}), {"ns1"}, true).isolated);
    three.no_quorum = Cluster::NoQuorum::act;
    CHECK_FALSE(cluster_contact(three, {"ns1"}, true).isolated);
    CHECK(cluster_contact({}, {}, false).majority);
    CHECK_FALSE(verdict(having(1, 1, 100), {.isolated = true}).withheld.empty());
}

TEST_CASE("a difference raises an alarm after a rollout, and keys with nothing in common within a minute") {
    using enum ZoneKey::State;
    const std::vector steps{signed_with({}), signed_with({{1, active}}),
                            signed_with({{1, active}, {2, published}}),
                            signed_with({{1, retired}, {2, active}}), signed_with({{2, active}})};
    const auto alarms = [](const ZoneDigest& own, const ZoneStatus& other, Duration after) {
        DifferenceWatch watch;
        watch.review({{apex(), own}}, view_of({other}), dawn);
        const auto found = watch.review({{apex(), own}}, view_of({other}), dawn + after);
        return std::string(found.zones.empty() ? "" : "zones") + (found.keys.empty() ? "" : "keys");
    };
    for (std::size_t i = 1; i < steps.size(); ++i) {
        CHECK(alarms(steps[i], {steps[i - 1]}, 9min).empty());
        CHECK(alarms(steps[i], {steps[i - 1]}, 10min) == "zones");
        CHECK(alarms(steps[i], {steps[i]}, 1h).empty());
    }
    CHECK(alarms(steps[4], {steps[1]}, 40s) == "keys");
    CHECK(alarms(steps[4], {steps[1]}, 1h) == "keys");
    CHECK(alarms({1}, {ZoneDigest{2}}, 10min) == "zones");
    CHECK(compare_zones({{apex(), {}}}, {}).records.size() == 1);
}

TEST_CASE("a withheld zone is a late warning while another node offers it, and critical when none does") {
    WithheldWatch watch;
    const auto severity = [&](Duration after, const ClusterView& view) {
        const auto found = watch.review({{apex(), "it differs"}}, view, dawn + after);
        return std::string(found.critical.empty() ? "" : "critical") +
               (found.warning.empty() ? "" : "warning");
    };
    const ClusterView offered = view_of({having(2, 2, 100)});
    CHECK(severity(0s, offered).empty());
    CHECK(severity(9min, offered).empty());
    CHECK(severity(10min, offered) == "warning");
    CHECK(severity(10min + 30s, {}) == "warning");
    CHECK(severity(11min, {}) == "critical");
    watch.review({}, {}, dawn + 12min);
    CHECK(severity(13min, {}).empty());
    CHECK(severity(14min, {}) == "critical");
}

TEST_CASE("a node of a pair withholds a zone while it abstains for one of its services") {
    ClusterView view;
    CHECK(verdict({}, view).withheld.empty());
    view.abstaining = {apex()};
    CHECK(verdict({}, view).withheld.find("abstains") != std::string::npos);
}
