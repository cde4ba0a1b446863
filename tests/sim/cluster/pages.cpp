// A cluster has one incident for a cause, and sends one page and one resolution for it.
#include "tests/sim/cluster/pager.hpp"

#include <algorithm>
#include <cstdlib>

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::vector<Stands> paging_nodes{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};
const std::string with_rejoin =
    follow + "failover: {mode: automatic, after: 0s}\nhooks: {fence: {exec: [/srv/fence], timeout: 10s}, "
             "promote: {exec: "
             "[/srv/promote], timeout: 30s}, rejoin: {exec: [/srv/rejoin], timeout: 30s}}\n";

struct OnCallCluster {
    ClusterStory story;
    Pager pager{story};

    /// The seed shifts the nodes' steps against each other.
    explicit OnCallCluster(const std::string& yaml, std::uint64_t seed = 1)
        : story(yaml, paging_nodes, with_etcd, seed) {
        story.without_invariants();
        for (const char* node : {"ns2", "ns3"}) story.kill_node(node);
        for (const char* node : {"ns2", "ns3"}) story.runs(130ms * (seed * 7 % 16)), story.start_node(node);
        pager.runs(1min + 250ms * (seed % 8));
    }
    void isolate(const std::string& site, const std::string& node, bool cut = true) {
        cut ? story.isolate(site) : story.heal(site);
        story.cut_off(node, cut);
        if (cut) pager.cut_off.insert(node);
        else pager.cut_off.erase(node);
    }
    /// The notifications without their severity, which depends on how fast the failover is.
    std::string pages() {
        std::string text = pager.take();
        for (const std::string severity : {"critical", "warning"})
            for (std::size_t at = 0; (at = text.find(severity)) != text.npos;)
                text.replace(at, severity.size(), "page");
        return text;
    }
};

std::string shop_and_www() { return sites(2, {{"shop", with_rejoin}, {"www", weighted}}, with_references); }
std::string only_www() { return sites(2, {{"www", weighted}}, with_references); }
std::string shop_alone() { return sites(2, {{"shop", with_rejoin}}, with_references); }
std::uint64_t paging_seeds() { return std::getenv("FAIRWAY_LONG") ? 20 : 2; }

} // namespace

TEST_CASE("pages: the loss and the return of a site with its node are one page and one resolution") {
    for (std::uint64_t seed = 1; seed <= paging_seeds(); ++seed)
        for (const std::string site : {"east", "west", "eu"}) {
            OnCallCluster c(shop_and_www(), seed);
            c.story.kill(site);
            c.pager.runs(45s + 7s * seed);
            const std::string during = c.pages();
            c.story.revive(site);
            c.pager.runs(150s);
            INFO(site, " ", seed, "\n", c.pager.log());
            CHECK(during == "page site-" + site);
            CHECK(c.pages() == "resolved site-" + site);
            CHECK(c.pager.history("ns1") == c.pager.history("ns2"));
            CHECK(c.pager.history("ns1") == c.pager.history("ns3"));
        }
}

TEST_CASE("pages: an old primary that returns with its site pages only if the rejoin hook is late") {
    for (const bool late : {false, true}) {
        OnCallCluster c(shop_and_www());
        c.story.runbook().programs[fairway::Hook::Step::rejoin].takes = 15s;
        c.story.runbook().programs[fairway::Hook::Step::rejoin].hangs = late;
        c.story.kill("east");
        c.pager.runs(1min);
        c.pages();
        c.story.revive("east");
        c.story.world().database("east").recover();
        c.pager.runs(12s);
        REQUIRE(c.story.alarm("ns3", "stale_claim") != "");
        c.pager.runs(48s);
        INFO(c.pager.log());
        CHECK((c.pages().find("page alarm-stale_claim") != std::string::npos) == late);
    }
}

TEST_CASE("pages: a partition is one page and one resolution") {
    for (std::uint64_t seed = 1; seed <= paging_seeds(); ++seed)
        for (const Stands& stands : paging_nodes) {
            const std::string &node = stands.node, &site = stands.datacenter;
            OnCallCluster c(shop_and_www(), seed);
            c.isolate(site, node);
            c.pager.runs(seed % 2 == 0 ? 20s + 1s * seed : 2min);
            c.isolate(site, node, false);
            c.pager.runs(150s);
            INFO(site, " ", seed, "\n", c.pager.log());
            CHECK(c.pages() == "page site-" + site + ", resolved site-" + site);
        }
}

TEST_CASE("pages: an incident keeps its page and its id while each node restarts") {
    OnCallCluster c(only_www());
    c.story.target("10.1.0.1:8080", saying::refused());
    c.pager.runs(1min);
    CHECK(c.pages() == "page site-east");
    const std::string uid = c.story.report("ns1").pages.at(0).uid;
    for (const Stands& each : paging_nodes) {
        c.story.stop_node(each.node);
        if (each.node == "ns2") c.story.lose_disk(each.node);
        c.pager.runs(3s);
        c.story.start_node(each.node);
        c.pager.runs(30s);
        CHECK(c.story.report(each.node).pages.at(0).uid == uid);
    }
    c.story.target_works("10.1.0.1:8080");
    c.pager.runs(90s);
    INFO(c.pager.log());
    CHECK(c.pages() == "resolved site-east");
}

TEST_CASE("pages: a node that was off when the incident ended does not page for it again") {
    OnCallCluster c(only_www());
    c.story.target("10.1.0.1:8080", saying::refused());
    c.pager.runs(1min);
    c.story.power_off("ns3");
    c.pager.runs(1min);
    c.story.target_works("10.1.0.1:8080");
    c.pager.runs(2min);
    c.story.start_node("ns3");
    c.pager.runs(2min);
    INFO(c.pager.log());
    CHECK(c.pages() == "page site-east, page site-eu, resolved site-east, resolved site-eu");
    CHECK(c.pager.history("ns3") == c.pager.history("ns1"));
}

TEST_CASE("pages: G7 holds for the last node, and for nodes that do not reach each other") {
    for (const bool dead : {true, false}) {
        OnCallCluster c(only_www());
        if (dead) c.story.power_off("ns1"), c.story.power_off("ns2");
        else c.story.cut_streams();
        for (const char* target : {"10.1.0.1:8080", "10.2.0.1:8080"})
            c.story.target(target, saying::refused());
        c.pager.runs(50s);
        INFO(c.pager.log());
        CHECK(c.pager.take().find("critical") != std::string::npos);
        CHECK(c.pager.log().find("www") != std::string::npos);
    }
}

TEST_CASE("pages: a rollout of ten minutes pages nobody, and an unfinished one pages once") {
    const std::string next = sites(2, {{"www", ordered("west, east")}, {"shop", follow}}, with_references);
    OnCallCluster c(only_www());
    for (const Stands& each : paging_nodes) {
        c.story.reload(each.node, next);
        c.pager.runs(each.node == "ns3" ? 1min : 295s);
    }
    CHECK_MESSAGE(c.pages() == "", c.pager.log());
    c.story.reload("ns2", only_www());
    c.pager.runs(12min);
    CHECK_MESSAGE(c.pages() == "page node-checks_differ", c.pager.log());
    CHECK(std::ranges::count_if(c.story.report("ns2").alarms,
                                [](const auto& a) { return a.id.starts_with("checks_differ"); }) == 1);
    c.story.reload("ns2", next);
    c.pager.runs(1min);
    CHECK_MESSAGE(c.pages() == "resolved node-checks_differ", c.pager.log());
}

TEST_CASE("pages: after a failed fence all nodes give both commands, and then the alarm unfenced") {
    OnCallCluster c(shop_and_www());
    c.story.runbook().programs[fairway::Hook::Step::fence].failure = "no route";
    c.story.kill("east");
    c.pager.runs(80s);
    INFO(c.pager.log());
    const std::string id = "shop.gtm.example.com:e1:west";
    const std::string& text = c.pager.last_description();
    CHECK(text.find("run the fence again:\nfairwayctl approve " + id + "\n") != text.npos);
    CHECK(text.find("skip the fence:\nfairwayctl approve " + id + " --accept-two-primaries\n") != text.npos);
    REQUIRE(c.story.command("ns3", fairway::policies::Approve{.switch_id = id, .accept_two_primaries = true})
                .accepted);
    c.pager.runs(30s);
    for (const char* node : {"ns2", "ns3"}) CHECK(c.story.alarm(node, "unfenced") != "");
}

TEST_CASE("pages: the page of a lost node says that automatic failover is off") {
    OnCallCluster c(shop_and_www());
    c.story.kill("eu");
    c.pager.runs(1min);
    INFO(c.pager.log());
    CHECK(c.pages() == "page site-eu");
    CHECK(c.story.report("ns1").pages.at(0).outcome.starts_with("Automatic failover is off for shop"));
}

TEST_CASE("pages: a partition of a site that has an incident already is a second one, and ends by itself") {
    OnCallCluster c(shop_and_www());
    c.story.target(db_west, saying::refused());
    c.pager.runs(90s);
    CHECK(c.pages() == "page site-west");
    c.isolate("west", "ns2");
    c.pager.runs(75s);
    c.isolate("west", "ns2", false);
    c.pager.runs(3min);
    INFO(c.pager.log());
    for (const Stands& each : paging_nodes)
        CHECK(std::ranges::none_of(c.story.report(each.node).pages,
                                   [](const auto& page) { return page.id == "datacenter-west"; }));
    c.pages();
    c.story.target_works(db_west);
    c.pager.runs(3min);
    CHECK(c.pages() == "resolved site-west");
}

TEST_CASE("pages: a site that is damped after its second failure does not page again when it recovers") {
    OnCallCluster c(only_www());
    for (int failure = 0; failure < 2; ++failure) {
        c.story.target("10.2.0.1:8080", saying::refused());
        c.pager.runs(1min);
        c.story.target_works("10.2.0.1:8080");
        c.pager.runs(failure == 0 ? 3min : 12min);
        INFO(failure, "\n", c.pager.log());
        CHECK(c.pages() == "page site-west, resolved site-west");
    }
}

TEST_CASE("pages: the hold-down after a short failure that one node has seen pages nobody") {
    OnCallCluster c(only_www());
    c.story.target_for("ns3", "10.2.0.1:8080", saying::refused());
    c.pager.runs(7s);
    c.story.target_works("10.2.0.1:8080");
    c.pager.runs(90s);
    CHECK_MESSAGE(c.pages() == "", c.pager.log());
}

TEST_CASE("pages: all nodes show the warning of the promote hook until the old primary has rejoined") {
    OnCallCluster c(shop_and_www());
    c.story.runbook().programs[fairway::Hook::Step::promote].warning = "Synchronous replication is off.";
    c.story.kill("east");
    c.pager.runs(80s);
    for (const char* node : {"ns2", "ns3"})
        CHECK(fairway::unmarked(c.story.alarm(node, "replication_relaxed"))
                  .ends_with("Synchronous replication is off."));
    c.story.revive("east");
    c.pager.runs(150s);
    for (const Stands& each : paging_nodes) CHECK(c.story.alarm(each.node, "replication_relaxed") == "");
    CHECK_MESSAGE(c.pages() == "page site-east, resolved site-east", c.pager.log());
}

TEST_CASE("pages: a wrong clock does not date the page on the other nodes") {
    OnCallCluster c(only_www());
    c.story.step_clock("ns1", -4min);
    c.pager.runs(1min);
    c.story.target("10.2.0.1:8080", saying::refused());
    c.pager.runs(40s);
    for (const Stands& each : paging_nodes) {
        const auto report = c.story.report(each.node);
        const auto page =
            std::ranges::find(report.pages, "site-west", &fairway::policies::IncidentPage::group);
        REQUIRE(page != report.pages.end());
        CHECK((page->since <= report.at.wall && page->since > report.at.wall - 40s));
    }
}

TEST_CASE("pages: a node that is cut off has one page of its own") {
    for (const Stands& each : paging_nodes) {
        OnCallCluster c(shop_and_www());
        c.isolate(each.datacenter, each.node);
        c.pager.runs(3min);
        CHECK_MESSAGE(c.story.report(each.node).pages.size() == 1, c.pager.log());
    }
}

TEST_CASE("pages: the loss of a site that a switchover has just left is not planned, and pages once") {
    for (std::uint64_t seed = 1; seed <= paging_seeds(); ++seed) {
        OnCallCluster c(shop_alone(), seed);
        REQUIRE(c.story.command("ns2", fairway::policies::Move{"shop.gtm.example.com", "west"}).accepted);
        c.pager.runs(90s);
        c.isolate("east", "ns1");
        c.pager.runs(90s);
        for (const char* node : {"ns2", "ns3"}) {
            const auto report = c.story.report(node);
            CHECK(report.pages.size() == 1);
            CHECK(std::ranges::none_of(report.incidents, &fairway::policies::Incident::planned));
        }
        c.isolate("east", "ns1", false);
        c.pager.runs(20s);
        CHECK(c.story.report("ns2").pages.size() == 1);
        c.pager.runs(150s);
        CHECK_MESSAGE(c.pages() == "page site-east, resolved site-east", c.pager.log());
    }
}

TEST_CASE("pages: a service that is added during a slow switchover belongs to its page") {
    const std::string added = sites(2, {{"shop", with_rejoin}, {"billing", with_rejoin}}, with_references);
    for (const auto before_reload : {1s, 3s, 8s}) {
        CAPTURE(before_reload.count());
        OnCallCluster c(shop_alone());
        c.story.runbook().verifies = true;
        c.story.runbook().programs[fairway::Hook::Step::promote].takes = 29s;
        REQUIRE(c.story.command("ns2", fairway::policies::Move{"shop.gtm.example.com", "west"}).accepted);
        while (c.story.runbook().text() != "fence east, promote west" && c.story.now() < 3min)
            c.pager.runs(250ms);
        c.pager.runs(before_reload);
        for (const Stands& node : paging_nodes) c.story.reload(node.node, added);
        c.pager.runs(3min);
        INFO(c.pager.log());
        CHECK(c.pages() == "page alarm-no_primary, resolved alarm-no_primary");
    }
}

TEST_CASE("pages: a second failure neither resolves the lag of a standby nor repeats an outdated one") {
    OnCallCluster c(shop_alone());
    auto& world = c.story.world();
    const auto stall = [&](bool stalls) {
        world.database("west").stream_stalls = stalls;
        for (auto& database : world.clusters()) database.settle();
    };
    INFO(c.pager.log());
    stall(true);
    c.pager.runs(3min);
    REQUIRE(c.pages() == "page site-west");
    SUBCASE("of the standby's application") {
        world.target("10.2.0.1:8080").says = saying::status(503);
        c.pager.runs(3min);
        for (const char* node : {"ns1", "ns2", "ns3"}) CHECK(c.pager.history(node) == "");
        world.target("10.2.0.1:8080").says.reset();
        stall(false);
        c.pager.runs(3min);
        CHECK(c.pages().ends_with("resolved site-west"));
    }
    SUBCASE("of the primary's application") {
        world.target("10.1.0.1:8080").says = saying::status(503);
        c.pager.runs(3min);
        const auto alarms = c.story.report("ns1").alarms;
        const auto approval = std::ranges::find(alarms, "approval", &fairway::policies::Alarm::id);
        REQUIRE(approval != alarms.end());
        INFO(approval->text);
        CHECK(approval->text.find("behind") != std::string::npos);
        CHECK(approval->text.find("behind") == approval->text.rfind("behind"));
    }
}
