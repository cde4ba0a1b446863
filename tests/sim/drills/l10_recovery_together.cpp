// Delays hold back a return, and never end a stay (L10). A start without an uplink is no outage (L4).
#include "tests/sim/cluster.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string stays_in_east = ordered("east, west") + "failback: manual\n";
const std::string web_in_east = "10.1.0.1:8080", web_in_west = "10.2.0.1:8080";

std::string with_check_keys(std::string yaml, const std::string& keys) {
    const std::string path = "path: /healthz";
    return yaml.insert(yaml.find(path) + path.size(), keys);
}

/// Both applications fail at one moment, and recover at another. Returns the second, or nothing if the
/// service has rightly left east at the first.
template<class S>
std::optional<Moment> fail_and_recover_together(S& s, const Sight& failure, const auto& in_east) {
    s.runs(1min);
    s.target(web_in_west, failure);
    s.runs(12s);
    s.target(web_in_east, failure);
    s.runs(20s);
    if (!in_east()) return std::nullopt;
    s.target_works(web_in_west);
    const Moment recovered = s.target_works(web_in_east);
    s.runs(3min);
    return recovered;
}

} // namespace

TEST_CASE("L10: a service stays when its site recovers together with another, and no hook runs") {
    for (const std::string& keys : {stays_in_east, stays_in_east + hooks})
        for (const char* timing : {"", ", rise: 1, hold_down: 0s", ", rise: 4"})
            for (std::uint64_t seed = 1; seed <= 6; ++seed) {
                CAPTURE(timing);
                Drill s{with_check_keys(sites(2, {{"www", keys}}, with_references), timing), seed};
                const Sight failure = seed % 2 == 0 ? saying::status(503) : saying::nothing();
                REQUIRE(fail_and_recover_together(s, failure, [&] { return s.answers("www") == "east"; }));
                CHECK(s.count(Change::failover) == 0);
                CHECK(s.runbook().runs().empty());
                CHECK(s.answers("www") == "east");
            }
}

TEST_CASE("L10: a group stays when one of its services recovers in both sites") {
    const std::string group =
        "  api.gtm.example.com: {policy: {type: active_passive, order: [east, west]}, failback: manual, "
        "application: web, endpoints: {east: {addresses: [10.1.0.2]}, west: {addresses: [10.2.0.2]}}}\n"
        "groups: {both: {services: [api.gtm.example.com, www.gtm.example.com], together: true}}\n";
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
        Drill s{sites(2, {{"www", stays_in_east}}) + group, seed};
        REQUIRE(
            fail_and_recover_together(s, saying::status(503), [&] { return s.answers("www") == "east"; }));
        CHECK(s.count(Change::failover) == 0);
    }
}

TEST_CASE("L10: a cluster stays when both sites recover together") {
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        ClusterStory s{
            sites(3, {{"www", stays_in_east}}), {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}, "", seed};
        const auto recovered = fail_and_recover_together(s, saying::status(503),
                                                         [&] { return s.answers("ns1", "www") == "east"; });
        REQUIRE(recovered);
        CHECK_MESSAGE(s.moves("www", *recovered) == 0, s.journal());
    }
}

TEST_CASE("L10: a site that fails again during its hold-down is left at once") {
    Drill s{sites(2, {{"www", stays_in_east}})};
    s.runs(1min);
    s.application("west", saying::status(503));
    s.runs(10s);
    s.application("east", saying::status(503));
    s.runs(10s);
    s.application_works("east");
    s.application_works("west");
    s.runs(10s);
    s.application("east", saying::status(503));
    s.runs(3s);
    CHECK(s.answers("www") == "west");
}

TEST_CASE("L10: a weighted site that was used at once stays in rotation until its hold-down is over") {
    Drill s{sites(2, {{"www", weighted}})};
    s.runs(1min);
    s.application("east", saying::status(503));
    s.application("west", saying::status(503));
    s.runs(20s);
    s.application_works("west");
    s.runs(10s);
    s.application_works("east");
    s.runs(10s);
    const Moment both = s.now();
    REQUIRE(s.answers("www") == "east+west");
    s.runs(2min);
    CHECK(s.moves("www", both) == 0);
}

TEST_CASE("L4: a name server that starts before its uplink doubts itself") {
    const std::string keys = stays_in_east + "on_all_down: {static: [192.0.2.99]}\n";
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        Drill s{sites(2, {{"www", keys}}), seed};
        s.runs(1min);
        const Moment off = s.cut_uplink();
        s.restart(10min);
        s.runs(1min);
        CHECK(s.alarm("self_doubt"));
        s.mend_uplink();
        s.runs(1min);
        CHECK_FALSE(s.alarm("self_doubt"));
        CHECK(s.count(Change::all_down, off) == 0);
        CHECK(s.count(Change::failover) == 0);
        CHECK(s.answers("www") == "east");
    }
}

TEST_CASE("L4: targets that were down before a start are no witnesses") {
    Drill s{sites(2, {{"www", stays_in_east + "on_all_down: {static: [192.0.2.99]}\n"}})};
    s.runs(1min);
    s.kill("west");
    s.runs(10min);
    s.kill("east");
    s.runs(1min);
    s.restart(10min);
    s.runs(1min);
    CHECK_FALSE(s.alarm("self_doubt"));
    CHECK(s.alarm("all_down"));
}

TEST_CASE("L10: neither damping nor a group keeps a strict branch from its last working site") {
    const std::string strict =
        "application: web\npolicy: {type: geo, branches: [{when: {networks: [192.0.2.0/24]}, "
        "strict: true, policy: {type: active_passive, order: [west, east]}}, "
        "{policy: weighted}]}\n";
    std::string yaml = sites(3, {{"www", strict}});
    bool grouped = false;
    SUBCASE("damping") {}
    SUBCASE("a group") { grouped = true; }
    if (grouped)
        yaml += "  api.gtm.example.com: {policy: weighted, application: web, endpoints: {east: {addresses: "
                "[10.1.0.2]}, west: {addresses: [10.2.0.2]}, eu: {addresses: [10.3.0.2]}}}\n"
                "groups: {both: {services: [api.gtm.example.com, www.gtm.example.com]}}\n";
    Drill s{yaml};
    s.runs(1min);
    if (grouped) s.target("10.1.0.2:8080", saying::refused());
    for (int i = 0; i < 2; ++i) {
        if (!grouped) s.target(web_in_east, saying::refused());
        s.runs(10s);
        s.target_works(web_in_east);
        s.runs(1min);
    }
    s.target(web_in_west, saying::refused());
    s.runs(10s);
    CHECK(s.answers("www", "192.0.2.1") == "east");
}

TEST_CASE("a group does not fail over to a site in which all addresses of one service are drained") {
    const std::string keys = ordered("east, west, eu");
    const std::string group =
        "  www.gtm.example.com: {policy: {type: active_passive, order: [east, west, eu]}, application: web, "
        "endpoints: {east: {addresses: [10.1.0.2]}, west: {addresses: [10.2.0.2]}, eu: {addresses: "
        "[10.3.0.2]}}}\n"
        "groups: {both: {services: [api.gtm.example.com, www.gtm.example.com], together: true}}\n";
    Drill s{sites(3, {{"api", keys}}, with_references) + group};
    s.runs(1min);
    REQUIRE(s.command(fairway::policies::SetOverride{.scope = {.address = "10.2.0.2"}, .reason = "work"})
                .accepted);
    s.kill("east");
    s.runs(20s);
    CHECK(s.answers("api") == "eu");
    CHECK(s.answers("www") == "eu");
}
