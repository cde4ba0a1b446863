// L16: time in which nothing in the primary's datacenter responded is possible data loss.
#include "tests/sim/cluster.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string web_east = "10.1.0.1:8080";
const std::string in_west = "node: {name: ns2, datacenter: west}\n" + with_references;

std::string shop(const std::string& keys = automatic) { return sites(2, {{"shop", keys}}, in_west); }

/// West, with the name server and the standby, loses its uplink. Only the references are back after `lasts`.
void isolate_west(Story& s, Duration lasts) {
    s.partition("east");
    s.references(saying::nothing());
    s.runs(lasts);
    s.references_work();
}

std::string preview(Story& s) {
    std::string text;
    for (const std::string& line : s.approve(s.waiting_switch("shop"), false, true).details)
        text += line + "\n";
    return text;
}

void check_states_loss(Story& s, const std::string& statement = "any writes since 07:0") {
    REQUIRE_FALSE(s.waiting_switch("shop").empty());
    for (const std::string& text : {preview(s), s.report("shop").stake->loss, alarm_text(s, "approval")}) {
        CAPTURE(text);
        CHECK(text.find(statement) != text.npos);
        CHECK(text.find("data loss is expected") == text.npos);
    }
    std::string outcomes; // as the brief `status` and the pager show them
    for (const auto& incident : s.report().incidents) outcomes += incident.outcome;
    CHECK(outcomes.find(statement) != outcomes.npos);
}

} // namespace

TEST_CASE("L16: a name server that returns from an isolation does not promote its outdated standby") {
    Drill s{shop()};
    s.runs(1min);
    isolate_west(s, 70s);
    s.runs(20s);
    CHECK(s.runbook().text() == "");
    check_states_loss(s);
    SUBCASE("east returns") {
        s.heal("east");
        s.runs(2min);
        CHECK(s.waiting_switch("shop").empty());
        CHECK(s.report("shop").automatic_off == "");
        s.kill("east");
    }
    SUBCASE("the operator accepts the loss") { REQUIRE(s.approve(s.waiting_switch("shop")).accepted); }
    s.runs(30s);
    CHECK(s.runbook().text() == "fence east, promote west");
}

TEST_CASE("L16: the stated loss begins where the standby's data ends") {
    Drill s{shop()};
    s.runs(90s);
    s.world().cut("east", "west");
    s.runs(5min);
    s.kill("east");
    s.runs(30s);
    check_states_loss(s, "any writes since 07:01 UTC would be lost.");

    s.restart();
    for (const auto& incident : s.report().incidents)
        CHECK(incident.text.find("recovering") == std::string::npos);
    s.runs(2min);
    check_states_loss(s, "would be lost. Earlier writes may be missing too");
    CHECK(s.report("shop").endpoints[1].stateful == policies::Readiness::unready);
    REQUIRE(s.approve(s.waiting_switch("shop")).accepted);
    s.runs(30s);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("L16: a silence still counts when the datacenter responds again without its primary") {
    Drill s{shop()};
    s.runs(1min);
    isolate_west(s, 70s);
    s.database("east").crash();
    s.target(web_east, saying::status(503));
    s.heal("east");
    SUBCASE("at once") {}
    SUBCASE("and its link flaps") {
        for (int n = 0; n < 12; ++n) {
            s.runs(5s);
            s.partition("east");
            s.runs(7s);
            s.heal("east");
        }
    }
    SUBCASE("and the name server restarts") { s.runs(20s), s.restart(); }
    s.runs(5min);
    CHECK(s.runbook().text() == "");
    CHECK_FALSE(s.waiting_switch("shop").empty());
}

TEST_CASE("L16: a silence ends with the next sample of the primary") {
    Drill s{shop()};
    s.runs(1min);
    isolate_west(s, 70s);
    s.heal("east");
    s.runs(1min);
    s.database("east").crash();
    s.runs(2min);
    CHECK(s.runbook().text() == "fence east, promote west");
}

TEST_CASE("L16: a database that times out beside a failing application is no silence") {
    Drill s{shop()};
    s.runs(1min);
    s.database("east").freeze();
    s.target(web_east, saying::status(503));
    s.runs(2min);
    CHECK(s.runbook().text() == "fence east, promote west");
}

TEST_CASE("L16: the time of hooks is no silence, and a name server's downtime after them is") {
    Drill s{
        shop(follow +
             "failover: {mode: automatic, after: 0s}\nhooks: {prepare: {exec: [/srv/prepare], timeout: 2m}, "
             "fence: {exec: [/srv/fence], timeout: 1m}, promote: {exec: [/srv/promote]}}\n")};
    s.program(Hook::Step::prepare).takes = 90s;
    s.program(Hook::Step::fence).takes = 50s;
    s.runs(1min);
    s.partition("east");
    REQUIRE(s.runs_until([&] { return s.runbook().runs().size() == 2; }, 2min));
    bool promotes = true;
    SUBCASE("they complete") {}
    SUBCASE("a restart interrupts the fence") { s.runs(45s), s.restart(10s); }
    SUBCASE("the name server is down for long") { s.restart(10min), promotes = false; }
    s.runs(3min);
    CHECK((s.answers("shop") == "west") == promotes);
    CHECK(s.waiting_switch("shop").empty() == promotes);
}

TEST_CASE("L16: after a failed fence the approval does not deny the loss, and is not needed twice") {
    Drill s{shop()};
    s.program(Hook::Step::fence).failure = "exit status 1";
    s.runs(1min);
    s.partition("east");
    SUBCASE("soon") { s.runs(15s); }
    SUBCASE("later") { s.runs(45s); }
    check_states_loss(s);
    s.program(Hook::Step::fence).failure.clear();
    REQUIRE(s.approve(s.waiting_switch("shop")).accepted);
    s.runs(30s);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("L16: only a primary that can never commit without the standby is exempt") {
    for (const bool strict : {false, true}) {
        CAPTURE(strict);
        Drill s{shop()};
        s.database_of("shop").synchronous = true;
        s.database_of("shop").strict = strict;
        s.runs(1min);
        isolate_west(s, 70s);
        s.runs(30s);
        CHECK(s.runbook().text() == (strict ? "fence east, promote west" : ""));
        for (const Promotion& p : s.runbook().promotions()) CHECK(p.lost < 10ms);
    }
}

TEST_CASE("L16: an operator's failover from a silent datacenter starts, and states the loss") {
    Drill s{shop()};
    s.runs(1min);
    REQUIRE(s.sets(policies::Override::Kind::freeze, "shop", "").accepted);
    s.partition("east");
    s.runs(70s);
    const auto result = s.command(policies::Failover{.service = "shop.gtm.example.com", .to = "west"}, true);
    CHECK(result.accepted);
    CHECK(result.message.find("any writes since") != std::string::npos);
}

TEST_CASE("L16: what responds to another node is no silence") {
    ClusterStory s{sites(2, {{"shop", automatic}}, with_references),
                   {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "cloud"}},
                   with_etcd};
    s.runs(1min);
    s.world().database("east").crash();
    s.target(web_east, saying::status(503));
    for (const std::string& target : {web_east, db_east}) s.target_for("ns2", target, saying::nothing());
    s.runs(2min);
    INFO(s.journal());
    CHECK(s.runbook().text() == "fence east, promote west");
}

TEST_CASE("L16: a failover that has waited for etcd while the primary was silent needs approval") {
    ClusterStory s{sites(2, {{"shop", automatic}}, with_references),
                   {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "cloud"}},
                   with_etcd};
    s.runs(1min);
    s.isolate("east");
    s.etcd().stopped = true;
    s.runs(2min);
    s.etcd().stopped = false;
    s.runs(1min);
    CHECK(s.runbook().text() == "");
    CHECK(s.alarm("ns2", "approval").find("any writes since") != std::string::npos);
}
