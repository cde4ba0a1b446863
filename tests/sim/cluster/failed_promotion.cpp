// L18: a promote hook that fails after its database has become the primary.
#include "tests/sim/cluster.hpp"
#include "tests/sim/drill.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string all_hooks = follow +
                              "failover: {mode: automatic, after: 0s}\nhooks: {fence: {exec: [/srv/fence]}, "
                              "unfence: {exec: [/srv/unfence]}, "
                              "promote: {exec: [/srv/promote, \"it's\"]}, rejoin: {exec: [/srv/rejoin]}}\n";
const Program late_failure{.failure = "exit status 1: no worker responds", .fails_late = true};

} // namespace

TEST_CASE("L18: a failed promotion completes its switch, and its alarm outlasts a restart and a reload") {
    const std::string yaml = sites(2, {{"shop", all_hooks}, {"api", follow}}, with_references);
    Drill s{yaml};
    s.runbook().verifies = true;
    s.program(Hook::Step::promote) = late_failure;
    s.runs(1min);
    REQUIRE(s.move("shop", "west").accepted);
    s.runs(2min);
    REQUIRE(s.answers("shop") == "west");
    CHECK(s.report("shop").last_switch->done);
    CHECK(s.report("shop").last_switch->promote_error.ends_with("no worker responds"));
    s.restart(15min);
    s.runs(30s);
    s.reload(yaml);
    s.runs(1min);
    const std::string text = unmarked(alarm_text(s, "promote_failed"));
    CHECK(text.find("no worker responds") != text.npos);
    CHECK(text.find("FAIRWAY_FROM=east FAIRWAY_TO=west /srv/promote 'it'\\''s'") != text.npos);
    CHECK(without_foreign_text(alarm_text(s, "promote_failed")).find("/srv") == text.npos);
    CHECK_FALSE(s.gives_up("shop").accepted);
    SUBCASE("an operator ends it, by any service of the database") {
        CHECK(s.gives_up("api", true).accepted);
    }
    SUBCASE("the primary moves away and back by other means") {
        for (const auto& [from, to] : {std::pair("west", "east"), std::pair("east", "west")}) {
            s.database(from).steps_down();
            s.database(to).promote();
            s.database(from).rejoin();
            s.runs(1min);
            REQUIRE(s.answers("shop") == to);
        }
    }
    s.runs(5s);
    s.restart();
    s.runs(30s);
    CHECK_FALSE(s.alarm("promote_failed"));
    CHECK(s.runbook().text().find("unfence") == text.npos);
}

TEST_CASE("L18: neither a refusal nor a failure that a second run has made good leaves an alarm") {
    for (const bool refuses : {true, false}) {
        Drill s{sites(2, {{"shop", all_hooks}}, with_references)};
        s.program(Hook::Step::promote).failure = refuses ? "exit status 113" : "exit status 1";
        s.runs(1min);
        s.kill("east");
        s.runs(30s);
        s.program(Hook::Step::promote) = {};
        if (refuses) s.database("west").promote();
        else REQUIRE(s.approve(s.waiting_switch("shop")).accepted);
        s.runs(30s);
        REQUIRE(s.answers("shop") == "west");
        CHECK_FALSE(s.alarm("promote_failed"));
    }
}

TEST_CASE(
    "L18: every node reports a failed promotion, and one command ends that, also on a node that is away") {
    ClusterStory s{
        sites(3, {{"shop", all_hooks}}), {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}, with_etcd};
    s.runbook().programs[Hook::Step::promote] = late_failure;
    s.runs(1min);
    s.kill("east");
    s.runs(1min);
    s.revive("east");
    s.runs(2min);
    for (const char* node : {"ns1", "ns2", "ns3"}) CHECK(s.alarm(node, "promote_failed") != "");
    s.stop_node("ns2");
    REQUIRE(s.command("ns1", policies::Abort{"shop.gtm.example.com", true}).accepted);
    s.runs(10s);
    s.start_node("ns2");
    s.runs(20s);
    for (const char* node : {"ns1", "ns2", "ns3"}) CHECK(s.alarm(node, "promote_failed") == "");
}
