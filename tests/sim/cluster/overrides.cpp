// L19: an override changes decisions, and never facts. Each scenario reads the pager and follows its
// commands.
#include "policies/report/service_outage.hpp"
#include "tests/sim/cluster/three_locations.hpp"
#include "tests/sim/offered.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

using OverrideKind = policies::Override::Kind;
const std::string shop_title = "shop.gtm.example.com", web_east = "10.1.0.1:8080", web_west = "10.2.0.1:8080";

/// A service without a database on the same three nodes.
class StatelessShop : public ClusterStory {
  public:
    explicit StatelessShop(const std::string& keys = "")
        : ClusterStory(sites(2, {{"shop", ordered("east, west") + keys}}, with_references),
                       {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}, with_etcd) {
        allow_outages();
        compare_answers(false);
        pager.runs(1min);
    }
    Pager pager{*this};
};

policies::CommandResult set_override(ClusterStory& s, OverrideKind kind, const std::string& site = "") {
    auto result = s.command(
        "ns3", policies::SetOverride{.scope = {"", site}, .reason = "work", .force = true, .kind = kind});
    REQUIRE_MESSAGE(result.accepted, result.message);
    return result;
}

policies::ServiceReport shop_report(const ClusterStory& s) { return s.report("ns3").services.front(); }

/// Gives the first offered command, which has to accept no risk, and returns it.
template<class Deployment> std::string follow_first_offer(Deployment& s) {
    const std::vector<std::string> offers = offered_commands(s.report("ns3"));
    REQUIRE_MESSAGE(!offers.empty(), s.pager.log());
    CHECK_FALSE(accepts_risk(offers.front()));
    const policies::Command command = parse_command(offers.front());
    const auto result = s.command("ns3", command.what, command.while_frozen);
    CHECK_MESSAGE(result.accepted, result.message);
    s.pager.runs(40s);
    return offers.front();
}

bool has_open_page(const ClusterStory& s) { return !s.report("ns3").pages.empty(); }

bool any_line_has(const policies::CommandResult& result, const std::string& words) {
    return std::ranges::any_of(result.details,
                               [&](const std::string& line) { return mentions(line, words); });
}

} // namespace

TEST_CASE("L19: an outage ends during a freeze, and so does its page") {
    for (const std::string keys : {"", "on_all_down: all\n"}) {
        StatelessShop s(keys);
        for (const std::string& target : {web_east, web_west}) s.target(target, saying::status(503));
        s.pager.runs(1min);
        set_override(s, OverrideKind::freeze);
        s.pager.take();
        for (const std::string& target : {web_east, web_west}) s.target_works(target);
        s.pager.runs(2min);
        CHECK_FALSE(shop_report(s).failing);
        CHECK(s.alarm("ns3", "all_down") == "");
        CHECK_FALSE(mentions(shop_report(s).reason, "unhealthy"));
        CHECK_FALSE(has_open_page(s));
        CHECK_FALSE(mentions(s.pager.take(), "critical"));
    }
}

TEST_CASE("L19: an outage begins during a freeze") {
    StatelessShop s;
    set_override(s, OverrideKind::freeze);
    for (const std::string& target : {web_east, web_west}) s.target(target, saying::status(503));
    s.pager.runs(1min);
    CHECK(mentions(s.alarm("ns3", "all_down"), "A freeze keeps the answer"));
}

TEST_CASE("L19: a frozen SERVFAIL remains an outage when the sites have recovered") {
    StatelessShop s("on_all_down: servfail\n");
    for (const std::string& target : {web_east, web_west}) s.target(target, saying::status(503));
    s.pager.runs(1min);
    set_override(s, OverrideKind::freeze);
    for (const std::string& target : {web_east, web_west}) s.target_works(target);
    s.pager.runs(2min);
    CHECK(shop_report(s).failing);
    CHECK(s.controller("ns3")->engine().client_view(0, s.clock("ns3")).no_answer);
    CHECK(follow_first_offer(s) == "fairwayctl unfreeze");
    CHECK(s.answers("ns3", "shop") == "east");
}

TEST_CASE("L19: the offered commands lead past a drain and a freeze") {
    StatelessShop s;
    set_override(s, OverrideKind::drain, "west");
    set_override(s, OverrideKind::freeze);
    s.target(web_east, saying::refused());
    s.pager.runs(1min);
    CHECK(mentions(s.pager.last_description(), "also frozen"));
    CHECK(follow_first_offer(s) == "fairwayctl undrain --datacenter west --while-frozen");
    CHECK(s.answers("ns3", "shop") == "west");
}

TEST_CASE("L19: the offered commands end every override that hides another") {
    for (const bool freezes : {true, false}) {
        StatelessShop s;
        const std::string site = freezes ? "" : "west";
        set_override(s, freezes ? OverrideKind::freeze : OverrideKind::drain, site);
        const policies::SetOverride second{.scope = {shop_title, site},
                                           .reason = "work",
                                           .force = true,
                                           .kind =
                                               freezes ? OverrideKind::freeze : OverrideKind::maintenance};
        REQUIRE(s.command("ns3", second).accepted);
        s.target(web_east, saying::refused());
        s.pager.runs(1min);
        for (const std::string& line : offered_commands(s.report("ns3"))) {
            const policies::Command command = parse_command(line);
            CHECK_MESSAGE(s.command("ns3", command.what, command.while_frozen).accepted, line);
        }
        s.pager.runs(10s);
        CHECK(s.answers("ns3", "shop") == "west");
    }
}

TEST_CASE("L19: the failure of a site that is forced up is an alarm, an outage and downtime") {
    StatelessShop s;
    set_override(s, OverrideKind::force_up, "east");
    s.target(web_east, saying::refused());
    s.pager.runs(1min);
    CHECK(shop_report(s).failing);
    CHECK(shop_report(s).endpoints[0].fit);
    CHECK(shop_report(s).endpoints[0].application == policies::Readiness::unready);
    CHECK(mentions(shop_report(s).reason, "east is unhealthy"));
    CHECK(mentions(s.alarm("ns3", "endpoint_unfit"), "connection refused"));
    CHECK(s.controller("ns3")->engine().client_view(0, s.clock("ns3")).sites[0].failing_since);
    CHECK(follow_first_offer(s) == "fairwayctl force off --datacenter east");
    CHECK(s.answers("ns3", "shop") == "west");
}

TEST_CASE("L19: the fault of a drained site is listed, and pages nobody") {
    ThreeLocations s;
    set_override(s, OverrideKind::drain, "west");
    s.west().lags(5min);
    s.pager.runs(10min);
    const policies::Report report = s.report("ns3");
    REQUIRE(report.muted.size() == 1);
    CHECK(mentions(report.muted[0].text, "lag"));
    CHECK(report.muted[0].planned);
    CHECK(s.alarm("ns3", "endpoint_unfit") == "");
    CHECK(s.pager.take() == "");
}

TEST_CASE("L19: a page that a maintenance ends does not call the fault over") {
    StatelessShop s;
    s.target(web_west, saying::refused());
    s.pager.runs(1min);
    set_override(s, OverrideKind::maintenance, "west");
    s.pager.runs(2min);
    REQUIRE(s.pager.notifications().back().state == "resolved");
    CHECK(mentions(s.pager.notifications().back().summary, "It is still unhealthy"));
}

TEST_CASE("L19: the reason does not name a failure that has ended in a drained site") {
    StatelessShop s;
    s.target(web_east, saying::refused());
    s.pager.runs(1min);
    set_override(s, OverrideKind::drain, "east");
    s.target_works(web_east);
    s.pager.runs(2min);
    CHECK(shop_report(s).reason.starts_with("east is out of rotation"));
}

TEST_CASE("L19: under force up, only the database or the loss of the site starts a failover") {
    ThreeLocations s;
    s.target(web_east, saying::status(500));
    s.pager.runs(10s);
    set_override(s, OverrideKind::force_up, "east");
    bool fails_over = false;
    SUBCASE("the application responds") {}
    SUBCASE("the application refuses connections") { s.target(web_east, saying::refused()); }
    SUBCASE("the probes of the database time out") { s.target(db_east, saying::nothing()); }
    SUBCASE("the database is dead") { s.east().crash(), fails_over = true; }
    SUBCASE("the site is lost") { s.kill("east"), fails_over = true; }
    s.pager.runs(5min);
    CHECK(s.runbook().runs().empty() != fails_over);
    CHECK(s.answers("ns3", "shop") == (fails_over ? "west" : "east"));
}

TEST_CASE("L19: excluding the primary's site starts no hook, and its page offers the failover") {
    for (const OverrideKind kind :
         {OverrideKind::force_down, OverrideKind::drain, OverrideKind::maintenance}) {
        ThreeLocations s;
        s.target(web_east, saying::status(503));
        s.pager.runs(10s);
        set_override(s, kind, "east");
        s.pager.runs(3min);
        CHECK(s.runbook().text() == "");
        CHECK(s.alarm("ns3", "partial_failure") != "");
        CHECK(follow_first_offer(s) == "fairwayctl failover " + shop_title + " --to west");
        CHECK(s.serves());
    }
}

TEST_CASE("L19: a freeze during the fence takes effect when the switch has ended") {
    ThreeLocations s;
    s.runbook().programs[Hook::Step::fence].takes = 10s;
    s.target(web_east, saying::status(503));
    s.run_until_hooks("fence east");
    s.pager.runs(1s);
    CHECK(any_line_has(set_override(s, OverrideKind::freeze), "when it ends or needs an operator"));
    SUBCASE("its node runs") {}
    SUBCASE("its node is lost") { s.power_off(s.runbook().runs().back().node); }
    s.pager.runs(3min);
    INFO(s.journal());
    CHECK(s.west().takes_writes());
    for (const std::string& node : s.running()) CHECK(s.answers(node, "shop") == "west");
    CHECK_FALSE(mentions(s.runbook().text(), "rejoin"));
}

TEST_CASE("L19: a freeze of either service during the fence strands neither") {
    for (const std::string frozen : {"api", "shop"}) {
        const std::string keys = shipped_service("automatic");
        ThreeLocations s({}, sites(2, {{"api", keys}, {"shop", keys}}, with_references));
        s.kill("east");
        s.run_until_hooks("fence east");
        REQUIRE(s.command("ns3", policies::SetOverride{.scope = {frozen + ".gtm.example.com"},
                                                       .reason = "release",
                                                       .kind = OverrideKind::freeze})
                    .accepted);
        s.pager.runs(2min);
        for (const std::string& node : s.running()) {
            CHECK(s.answers(node, "api") == "west");
            CHECK(s.answers(node, "shop") == "west");
        }
    }
}

TEST_CASE("L19: a switch that a freeze holds before its fence is not called in progress") {
    ThreeLocations s({}, sites(2,
                               {{"shop", automatic.substr(0, automatic.size() - 2) +
                                             ", prepare: {exec: [/srv/prepare], timeout: 30s}}\n"}},
                               with_references));
    s.runbook().programs[Hook::Step::prepare].takes = 10s;
    s.east().crash();
    s.run_until_hooks("prepare west");
    set_override(s, OverrideKind::freeze);
    s.pager.runs(2min);
    CHECK(s.runbook().text() == "prepare west");
    CHECK(shop_report(s).switch_held);
    CHECK_FALSE(shop_report(s).fails_over);
    CHECK(mentions(s.alarm("ns3", "no_primary"), "A freeze holds the switch to west"));
    CHECK(follow_first_offer(s) == "fairwayctl unfreeze");
    CHECK(s.serves());
}

TEST_CASE("L19: a request for approval ends with its cause during a freeze") {
    ThreeLocations s("approval");
    s.east().crash();
    s.pager.runs(2min);
    REQUIRE(s.alarm("ns3", "approval") != "");
    set_override(s, OverrideKind::freeze);
    s.east().recover();
    s.pager.runs(2min);
    for (const std::string& node : s.running()) CHECK(s.alarm(node, "approval") == "");
    CHECK_FALSE(has_open_page(s));
}

TEST_CASE("L19: a failed fence is still reported when a drain of the target has ended the failover") {
    ThreeLocations s;
    s.runbook().shipped_fence.reset();
    s.runbook().programs[Hook::Step::fence].failure = "exit status 1: Permission denied";
    s.target(web_east, saying::refused());
    s.run_until_hooks("fence east");
    s.pager.runs(30s);
    set_override(s, OverrideKind::drain, "west");
    s.pager.runs(1min);
    REQUIRE_FALSE(shop_report(s).running);
    for (const std::string node : {"ns1", "ns2", "ns3"})
        CHECK(mentions(s.alarm(node, "partial_failure"), "the fence of east had failed"));
}

TEST_CASE("L19: the rollback of a failed fence waits for the end of a freeze") {
    ThreeLocations s;
    s.runbook().shipped_fence.reset();
    s.runbook().programs[Hook::Step::fence].failure = "exit status 1: Permission denied";
    s.target(web_east, saying::status(503));
    s.pager.runs(3min);
    REQUIRE(s.alarm("ns3", "approval") != "");
    const std::string hooks_before = s.runbook().text();
    set_override(s, OverrideKind::freeze);
    s.target_works(web_east);
    s.pager.runs(2min);
    CHECK(s.runbook().text() == hooks_before);
    CHECK(s.alarm("ns3", "approval") == "");
    CHECK(follow_first_offer(s) == "fairwayctl unfreeze");
    CHECK(s.runbook().text() == hooks_before + ", unfence east");
}

TEST_CASE("L19: a freeze holds the rejoin, and the page offers it before the claim") {
    ThreeLocations s;
    s.runbook().shipped_fence.reset();
    s.kill("east");
    s.pager.runs(2min);
    REQUIRE(s.serves());
    set_override(s, OverrideKind::freeze);
    s.revive("east");
    s.east().unfence();
    s.pager.runs(1min);
    REQUIRE(s.east().takes_writes());
    CHECK(mentions(s.alarm("ns3", "rejoin"), "a freeze holds its rejoin hook"));
    CHECK(follow_first_offer(s) == "fairwayctl rejoin " + shop_title + " --while-frozen");
    CHECK_FALSE(s.east().takes_writes());
}

TEST_CASE("L18a: no dry run denies a loss if the old primary would keep running") {
    Drill s{sites(2, {{"shop", follow + "failover: approval\nhooks: {promote: {exec: [/srv/promote]}}\n"}})};
    s.runs(1min);
    const auto preview = s.command(policies::Failover{
        .service = shop_title, .to = "west", .accept_two_primaries = true, .dry_run = true});
    REQUIRE(preview.accepted);
    CHECK(any_line_has(preview, "split brain"));
    CHECK_FALSE(any_line_has(preview, "o data loss"));
}

TEST_CASE("L19: a dry run that succeeds names the refusal of its command") {
    Drill s{sites(2, {{"shop", by_approval}}, with_references)};
    s.runs(1min);
    CHECK_FALSE(any_line_has(s.move("shop", "west", true), "would be refused"));
    s.kill("east");
    s.runs(1min);
    REQUIRE(s.sets(OverrideKind::freeze, "shop", "").accepted);
    const auto preview = s.approve(s.waiting_switch("shop"), false, true);
    CHECK(preview.accepted);
    CHECK(any_line_has(preview, "add --while-frozen"));
    CHECK_FALSE(any_line_has(s.approve(s.waiting_switch("shop"), true, true), "would be refused"));
}

TEST_CASE("L19: a switch may follow the end of a drain at once, on any node") {
    for (const char* node : {"ns1", "ns2", "ns3"}) {
        ThreeLocations s;
        REQUIRE(s.drain(node, "shop", "west").accepted);
        s.pager.runs(10s);
        REQUIRE(s.undrain(node, "shop", "west").accepted);
        const auto result = s.command(node, policies::Move{.service = shop_title, .to = "west"});
        CHECK_MESSAGE(result.accepted, result.message);
    }
}
