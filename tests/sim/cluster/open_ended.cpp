// L19: a drain, maintenance or force-down without `--for` lasts until an operator ends it.
#include "policies/commands.hpp"
#include "tests/sim/cluster.hpp"
#include "tests/sim/drill.hpp"
#include "tests/sim/offered.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string slow_shop = sites(2, {{"shop", weighted}}, "defaults: {check: {interval: 60s}}\n");
const std::vector<Stands> three_nodes{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};
constexpr auto year = 24h * 366;

policies::SetOverride without_for(const std::string& route) {
    const auto kinds = policies::command_kinds();
    auto set = std::get<policies::SetOverride>(
        std::ranges::find(kinds, route, &policies::CommandKind::route)->blank.what);
    set.scope = {"", "east"};
    set.reason = "wrong prices";
    return set;
}

bool is_open_ended(const policies::Report& r) {
    return r.overrides.size() == 1 && r.overrides[0].open_ended &&
           r.overrides[0].expires > r.at.wall + 10 * year;
}

} // namespace

TEST_CASE("L19: an override without --for outlasts a day, and is then a warning that offers its end") {
    for (const std::string route : {"drain", "maintenance", "force-down"}) {
        CAPTURE(route);
        Drill s{slow_shop};
        s.runs(5min);
        const auto given = s.now();
        CHECK(s.command(without_for(route)).message.ends_with("until an operator ends the override."));
        s.runs(23h);
        CHECK(s.report().incidents.at(0).planned == (route != "force-down"));
        s.runs(2h);
        CHECK_FALSE(s.named("shop", "east", given + 1s));
        const policies::Report report = s.report();
        REQUIRE(report.incidents.size() == 1);
        CHECK((!report.incidents[0].planned && report.incidents[0].severity == policies::Severity::warning));
        const auto offers = offered_commands(report);
        REQUIRE_FALSE(offers.empty());
        CHECK(s.command(parse_command(offers.front()).what).accepted);
        s.runs(5min);
        CHECK(s.named("shop", "east", s.now() - 1s));
    }
}

TEST_CASE("L19: an open-ended override that was set with a clock in 1970 survives the correction") {
    for (const bool while_stopped : {false, true}) {
        CAPTURE(while_stopped);
        Drill s{slow_shop};
        s.runs(5min);
        s.step_clock(-55 * year);
        s.runs(1min);
        REQUIRE(s.command(without_for("drain")).accepted);
        s.runs(1min);
        if (while_stopped) s.kill_daemon();
        s.step_clock(55 * year);
        if (while_stopped) s.start();
        s.runs(1h);
        CHECK(is_open_ended(s.report()));
        CHECK(s.answers("shop") == "west");
    }
}

TEST_CASE("L27: an open-ended override reaches every node as such, by a message or through etcd") {
    ClusterStory s(sites(2, {{"shop", weighted}}, with_references), three_nodes, with_etcd);
    s.runs(1min);
    REQUIRE(s.command("ns1", without_for("maintenance")).accepted);
    s.runs(10s);
    s.step_clock("ns2", 2 * year);
    s.kill_node("ns3");
    s.lose_disk("ns3");
    s.start_node("ns3");
    s.runs(1min);
    for (const Stands& n : three_nodes) CHECK_MESSAGE(is_open_ended(s.report(n.node)), n.node);
    for (const Stands& n : three_nodes) s.kill_node(n.node);
    s.lose_disk("ns3");
    s.start_node("ns3");
    s.runs(1min);
    CHECK(is_open_ended(s.report("ns3")));
}

TEST_CASE("L27: the copy of an open-ended drain that 0.6.0 passes on does not make it expire") {
    ClusterStory s(sites(2, {{"shop", weighted}}, with_references), three_nodes);
    s.runs(1min);
    REQUIRE(s.command("ns1", without_for("drain")).accepted);
    s.runs(10s);
    const Now now = s.clock("ns2");
    policies::NodeMessage relayed{.records = {.overrides = s.report("ns2").overrides}};
    relayed.records.overrides.at(0).open_ended = false;
    relayed.records.overrides.at(0).expires = now.wall + year;
    s.controller("ns2")->told(2, relayed);
    s.runs(10s);
    CHECK(is_open_ended(s.report("ns2")));
}
