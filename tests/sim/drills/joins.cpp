// Run-time data is an event: joins, their drains and learned latencies change only what they concern.
#include "tests/sim/drill.hpp"
#include "tests/sim/teams.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

struct JoinDrill : Drill {
    explicit JoinDrill(const std::string& policy = "weighted")
        : Drill(sites(3, {{"www", weighted}}, Teams::yaml({"east", "west", "eu"}, policy))) {
        runs(1min);
        teams.publish("shop", "east", "10.1.9.1");
        teams.publish("shop", "west", "10.2.9.1");
        teams.publish("shop", "eu", "10.3.9.1");
        runs(1min);
    }
    Teams teams{*this};
};

} // namespace

TEST_CASE("a drain by annotation is answered at once, and its end needs no new probe") {
    for (const char* policy : {"weighted", "all", "{type: weighted, weights: {east: 3, west: 2, eu: 1}}"}) {
        CAPTURE(policy);
        JoinDrill s(policy);
        REQUIRE(s.answers("shop") == "east+eu+west");
        const auto begun = s.now();
        s.teams.publish("shop", "east", "10.1.9.1", 0);
        CHECK(s.answers("shop") == "eu+west");
        s.teams.publish("shop", "east", "10.1.9.1");
        CHECK(s.answers("shop") == "east+eu+west");
        CHECK(s.count(Change::plan_changed, begun, "www") == 0);
    }
}

TEST_CASE("a drain by annotation outlasts a join and a reload") {
    JoinDrill s;
    s.teams.publish("shop", "east", "10.1.9.1", 0);
    const auto drained = s.now() + 1ms;
    s.runs(1s);
    s.teams.publish("mail", "east", "10.1.9.2");
    s.reload(sites(3, {{"www", weighted}}, Teams::yaml({"east", "west", "eu"})));
    s.runs(1min);
    CHECK(s.answers("shop") == "eu+west");
    CHECK_FALSE(s.named("shop", "east", drained));
}

TEST_CASE("a drain by annotation waits while the other endpoints have no address") {
    JoinDrill s;
    s.teams.publish("mail", "east", "10.1.9.2", 0);
    s.runs(1min);
    const auto answered = s.now();
    REQUIRE(s.answers("mail") == "east");
    s.teams.publish("mail", "west", "10.2.9.2");
    s.runs(1min);
    CHECK(s.answers("mail") == "west");
    CHECK_FALSE(s.said("mail", "SERVFAIL", answered));
}

TEST_CASE("joins, drains, deletions and learned latencies end no drill") {
    JoinDrill s;
    REQUIRE(s.loses("east", 10min).accepted);
    s.runs(1min);
    s.teams.publish("new", "west", "10.2.9.2");
    s.teams.publish("only", "east", "10.1.9.3");
    s.runs(1min);
    CHECK(s.answers("new") == "west");
    CHECK(s.endpoint("only", "east").fit); // nobody has checked that it can bear the drill
    s.teams.publish("shop", "west", "10.2.9.1", 0);
    s.teams.withdraw("new", "west");
    s.learns({{.network = *Prefix::parse("203.0.113.0/24"), .sites = {{.datacenter = "eu", .used_ms = 9}}}});
    s.runs(1min);
    CHECK(s.engine().in_drill());
    CHECK(s.answers("shop") == "eu");
    CHECK(s.answers("www") == "eu+west");
    s.runs(10min);
    CHECK(s.report().drill->ended == "it has expired");
    CHECK(s.answers("www") == "east+eu+west");
}

TEST_CASE("an endpoint that joins during a drill ends it by a failure only if it has been healthy") {
    JoinDrill s;
    s.teams.publish("mail", "eu", "10.3.9.2");
    s.runs(1min);
    REQUIRE(s.loses("east", 10min).accepted);
    for (const char* address : {"10.2.9.2", "10.2.9.3"})
        s.world().aim({.target = *IpAddress::parse(address), .port = 8080, .datacenter = "west"}).says =
            saying::status(503);
    s.teams.publish("new", "west", "10.2.9.2");
    s.teams.publish("mail", "west", "10.2.9.3");
    s.runs(1min);
    CHECK(s.engine().in_drill());
    s.target_works("10.2.9.3:8080");
    s.runs(2min);
    s.target("10.2.9.3:8080", saying::status(503));
    s.runs(1min);
    CHECK_FALSE(s.engine().in_drill());
}

TEST_CASE("the last address of a deleted object is reported as critical") {
    JoinDrill s;
    s.teams.publish("mail", "east", "10.1.9.2");
    s.runs(1min);
    const auto deleted = s.now();
    s.teams.withdraw("mail", "east");
    s.runs(10s);
    CHECK(s.critical("mail", deleted));
}

TEST_CASE("a drain that would leave a service only the drilled site waits") {
    JoinDrill s;
    REQUIRE(s.loses("east", 10min).accepted);
    s.runs(1min);
    s.teams.publish("shop", "west", "10.2.9.1", 0);
    s.teams.publish("shop", "eu", "10.3.9.1", 0);
    s.runs(5s);
    CHECK(s.engine().in_drill());
    CHECK(s.answers("shop") == "eu+west");
}

TEST_CASE("a drain by annotation waits while no other datacenter can serve, and says so") {
    for (const char* policy : {"weighted", "all", "{type: active_passive, order: [east, west, eu]}"}) {
        CAPTURE(policy);
        JoinDrill s(policy);
        s.teams.withdraw("shop", "eu");
        s.target("10.2.9.1:8080", saying::status(503));
        s.runs(2min);
        s.teams.review();
        const auto drained = s.now();
        s.teams.publish("shop", "east", "10.1.9.1", 0);
        s.runs(1min);
        CHECK(s.answers("shop") == "east");
        CHECK(s.moves("shop", drained) == 0);
        CHECK(alarm_text(s, "kubernetes").find("no other datacenter can serve") != std::string::npos);
        s.target_works("10.2.9.1:8080");
        s.runs(1min);
        CHECK(s.answers("shop") == "west");
        CHECK_FALSE(s.alarm("kubernetes"));
        s.teams.publish("mail", "east", "10.1.9.2"); // the requests are stored with their weights
        s.reload(sites(3, {{"www", weighted}}, Teams::yaml({"east", "west", "eu"}, policy)));
        const auto restarted = s.now();
        s.restart(5min);
        s.runs(1min);
        CHECK_FALSE(s.named("shop", "east", restarted));
        s.target("10.2.9.1:8080", saying::status(503));
        s.runs(2min);
        CHECK(s.answers("shop") == "east");
    }
}

TEST_CASE("a datacenter that cannot be probed does not replace one that is drained by annotation") {
    JoinDrill s;
    s.teams.publish("mail", "east", "10.1.9.2", 0);
    s.teams.publish("mail", "west", "10.2.9.2");
    s.runs(1min);
    s.teams.publish("mail", "eu", "10.3.9.2");
    s.target("10.3.9.2:8080", saying::about_us(Reason::bad_response));
    s.runs(1min);
    REQUIRE(s.answers("mail") == "west");
    s.target("10.2.9.2:8080", saying::refused());
    s.runs(15s);
    CHECK(s.answers("mail") == "east");
    s.target_works("10.3.9.2:8080");
    s.runs(1min);
    CHECK(s.answers("mail") == "eu");
}

TEST_CASE("a stream of joins does not delay the failover of another service") {
    const auto time_to_leave = [](bool joins) {
        JoinDrill s;
        const auto death = s.kill("east");
        for (int n = 0; n < 100 && s.answers("www") != "eu+west"; ++n) {
            if (joins) s.teams.publish("n" + std::to_string(n), "west", "10.2.8." + std::to_string(n + 1));
            s.runs(200ms);
        }
        return seconds(s.now() - death);
    };
    const double alone = time_to_leave(false);
    CHECK(alone < 10);
    CHECK(time_to_leave(true) <= alone + 1);
}
