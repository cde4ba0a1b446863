// L3a: when a `push` or `prometheus` check without results has failed.
#include "tests/sim/cluster.hpp"
#include "tests/sim/drill.hpp"

#include <random>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string push_check =
    "{type: push, ttl: 15s, rise: 2, hold_down: 20s, tokens: {east: /dev/null, west: /dev/null}}";
const std::string prometheus_check = "{type: prometheus, url: 'http://p:9090', port: 9100, interval: 5s,"
                                     " query: 'up{instance=\"$address\"}', value: '== 1'}";
const Sight no_sample{.outcome = Outcome::unknown, .reason = Reason::no_data};

std::string reported_service(const std::string& name, const std::string& checks) {
    return "  " + name + ".gtm.example.com:\n    policy: {type: active_passive, order: [east, west]}\n" +
           "    failback: auto\n    " + checks +
           "\n    endpoints: {east: {addresses: [10.1.0.1]}, west: {addresses: [10.2.0.1]}}\n";
}

/// The service `shop` depends on the check `says` alone.
std::string reported_shop(const std::string& check = push_check, const std::string& more = "") {
    return "datacenters: {east: {}, west: {}}\nchecks: {web: {type: http, port: 8080}, says: " + check +
           "}\nservices:\n" + reported_service("shop", "application: says") + more;
}

void report_for(Drill& s, Duration time, std::initializer_list<const char*> reporting) {
    for (const auto until = s.now() + time; s.now() < until; s.runs(5s))
        for (const char* site : reporting) s.pushes("says", site, {});
}

struct ReportedShop : Drill {
    explicit ReportedShop(const std::string& more = "") : Drill(reported_shop(push_check, more)) {
        start();
        report_for(*this, 2min, {"east", "west"});
        REQUIRE(answers("shop") == "east");
    }
};

} // namespace

TEST_CASE("L3a: a site without reports leaves after three ttls, and returns after its hold-down") {
    ReportedShop s;
    report_for(s, 35s, {"west"});
    CHECK(s.answers("shop") == "east");
    report_for(s, 10s, {"west"});
    CHECK(s.answers("shop") == "west");
    report_for(s, 10min, {"west"});
    CHECK(s.count(Change::member_down) == 1);
    CHECK(s.endpoint("shop", "east").reason.find("its results are missing") != std::string::npos);
    const auto incidents = s.report().incidents;
    REQUIRE(incidents.size() == 1);
    CHECK_MESSAGE(incidents[0].text.find("has been failing since") != std::string::npos, incidents[0].text);
    report_for(s, 15s, {"east", "west"});
    CHECK(s.answers("shop") == "west");
    report_for(s, 15s, {"east", "west"});
    CHECK(s.answers("shop") == "east");
}

TEST_CASE("L3a: one report does not bring a site back") {
    ReportedShop s;
    report_for(s, 1min, {"west"});
    const auto left = s.now();
    for (int i = 0; i < 3; ++i) {
        report_for(s, 5s, {"east", "west"});
        report_for(s, 2min, {"west"});
    }
    CHECK_FALSE(s.named("shop", "east", left));
}

TEST_CASE(
    "L3a: a service that probes the site, or has a stateful tier, keeps it although they share the check") {
    ReportedShop s(reported_service("probed", "application: {all: [web, says]}") +
                   reported_service("watched", "application: {all: [says, {check: web, required: false}]}") +
                   "  stored.gtm.example.com:\n    policy: weighted\n    application: says\n"
                   "    stateful: {type: tcp, port: 8080}\n"
                   "    endpoints: {east: {addresses: [10.1.0.1]}, west: {addresses: [10.2.0.1]}}\n");
    report_for(s, 5min, {"west"});
    CHECK(s.answers("shop") == "west");
    CHECK(s.answers("watched") == "west");
    CHECK(s.moves("probed", s.now() - 5min) == 0);
    CHECK(s.endpoint("stored", "east").fit);
}

TEST_CASE("L3a: the time counts from a start, and a failure outlasts a restart and a reload") {
    ReportedShop s;
    report_for(s, 30s, {"west"});
    s.restart();
    report_for(s, 40s, {"west"});
    CHECK(s.answers("shop") == "east");
    s.reload(reported_shop(push_check, reported_service("other", "application: web")));
    report_for(s, 10s, {"west"});
    REQUIRE(s.answers("shop") == "west");
    const auto left = s.now();
    s.restart();
    report_for(s, 20s, {"west"});
    s.reload(reported_shop());
    report_for(s, 2min, {"west"});
    CHECK_FALSE(s.named("shop", "east", left));
}

TEST_CASE("L3a: a drill of a reporting site moves its clients, and they return when it ends") {
    ReportedShop s;
    REQUIRE(s.loses("east", 2min).accepted);
    report_for(s, 90s, {"east", "west"});
    CHECK(s.answers("shop") == "west");
    report_for(s, 40s, {"east", "west"});
    CHECK(s.answers("shop") == "east");
}

TEST_CASE("L3a: random outages of Prometheus move nothing, and a site without samples leaves") {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        std::mt19937_64 random(seed);
        const auto up_to = [&](Duration most) { return Duration(random() % most.count()); };
        Drill s(reported_shop(prometheus_check), seed);
        s.runs(2min);
        const auto begun = s.now();
        for (int outage = 0; outage < 6; ++outage) {
            for (const char* target : {"10.1.0.1:9100", "10.2.0.1:9100"}) s.target(target, no_sample);
            s.runs(up_to(1min));
            if (random() % 3 == 0) s.restart();
            s.target_works("10.2.0.1:9100");
            s.runs(up_to(5s));
            s.target_works("10.1.0.1:9100");
            s.runs(10s + up_to(30s));
        }
        CHECK(s.count(Change::member_down, begun) == 0);
        CHECK_FALSE(s.named("shop", "west", begun));
        s.target("10.1.0.1:9100", no_sample);
        s.runs(9s);
        CHECK(s.answers("shop") == "east");
        s.runs(12s);
        CHECK(s.answers("shop") == "west");
    }
}

TEST_CASE("L3a: no site fails if all reports stop, and resume one after the other") {
    ReportedShop s;
    report_for(s, 10s, {"west"});
    report_for(s, 10min, {});
    CHECK(s.alarm("own_fault"));
    report_for(s, 30s, {"west"});
    report_for(s, 1min, {"east", "west"});
    CHECK(s.count(Change::member_down) == 0);
}

TEST_CASE("L3a: a site is not missing while another node receives its reports") {
    ClusterStory s(reported_shop(), {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}});
    const auto run = [&](Duration time, std::initializer_list<const char*> east_reports_to) {
        for (const auto until = s.now() + time; s.now() < until; s.runs(5s)) {
            for (const char* node : east_reports_to) s.push(node, "says", "east", {});
            for (const char* node : {"ns2", "ns3"}) s.push(node, "says", "west", {});
        }
    };
    const auto all_answer = [&](const std::string& site) {
        return s.equal("shop") && s.answers("ns2", "shop") == site;
    };
    s.runs(1s);
    run(5min, {"ns1", "ns3"});
    CHECK(all_answer("east"));
    for (const char* node : {"ns1", "ns2", "ns3"}) CHECK(s.alarm(node, "own_fault") == "");
    run(50s, {});
    CHECK(all_answer("west"));
    run(1min, {"ns1"});
    CHECK(all_answer("east"));
}

TEST_CASE("L3a: the survivor of a pair leaves the lost site, and both nodes agree after a partition") {
    for (const bool is_lost : {true, false}) {
        CAPTURE(is_lost);
        ClusterStory s(reported_shop() + with_references, {{"ns1", "east"}, {"ns2", "west"}}, as_pair);
        const auto run = [&](Duration time) {
            for (const auto until = s.now() + time; s.now() < until; s.runs(5s)) {
                s.push("ns1", "says", "east", {});
                s.push("ns2", "says", "west", {});
            }
        };
        s.runs(1s);
        run(2min);
        REQUIRE(s.answers("ns2", "shop") == "east");
        s.compare_answers(false);
        s.allow_outages();
        is_lost ? s.kill("east") : s.cut_streams();
        run(1min);
        CHECK(s.answers("ns2", "shop") == "west");
        is_lost ? s.revive("east") : s.mend_streams();
        run(3min);
        CHECK(s.answers("ns1", "shop") == "east");
        CHECK(s.answers("ns2", "shop") == "east");
    }
}
