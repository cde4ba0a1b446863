// Messages name the database to stop, and promise nothing that will not happen.
#include "tests/sim/cluster.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

bool mentions(const std::string& text, const std::string& part) { return text.find(part) != text.npos; }

} // namespace

TEST_CASE("messages: a stale claim names the address of the old primary") {
    Drill s{sites(2, {{"shop", follow}})};
    s.runs(1min);
    s.kill("east");
    s.runs(20s);
    s.database("west").promote();
    s.runs(10s);
    REQUIRE(s.answers("shop") == "west");
    s.revive("east");
    s.runs(30s);
    CHECK(alarm_text(s, "stale_claim") ==
          "Split brain: the old primary 10.1.0.1:5432 (east) accepts writes. Stop it. Traffic stays on west. "
          "To use it as the primary instead: fairwayctl failover shop.gtm.example.com --to east "
          "--accept-claim");
}

TEST_CASE("messages: two primaries are named by their addresses, with the one to stop") {
    Drill s{sites(2, {{"shop", follow}})};
    s.runs(1min);
    s.database("west").promote();
    s.runs(30s);
    CHECK(alarm_text(s, "two_primaries") ==
          "Split brain: the databases 10.1.0.1:5432 (east) and 10.2.0.1:5432 (west) accept writes. Traffic "
          "stays on east. "
          "The one in west has the higher epoch, so it was promoted later. If that was a failover or "
          "otherwise intended, stop the "
          "one in east. If it was a mistake, stop the promoted one.");
}

TEST_CASE("messages: a failed fence names the database, and other services of it promise no takeover") {
    Drill s{sites(2, {{"cart", automatic + "no_primary_hold: 10m\n"}, {"shop", automatic}})};
    s.program(Hook::Step::fence).failure = "exit 1";
    s.runs(1min);
    s.database("east").steps_down();
    s.runs(3min);
    REQUIRE_FALSE(s.waiting_switch("shop").empty());
    CHECK(mentions(alarm_text(s, "approval"),
                   "The fence of east failed, so the database 10.1.0.1:5432 may still accept writes."));
    CHECK(s.report("cart").reason ==
          "No database accepts writes. Traffic stays on east. A switch to west for "
          "shop.gtm.example.com, which shares the database, needs approval.");
}

TEST_CASE("messages: a takeover is promised only if it will happen without an operator") {
    const auto reason_of_cart = [](const std::string& cart, const std::string& shop, Duration after) {
        Drill s{sites(2, {{"cart", cart + "no_primary_hold: 10m\n"}, {"shop", shop}})};
        s.runs(1min);
        s.database("east").steps_down();
        s.runs(after);
        return s.report("cart").reason;
    };
    CHECK(reason_of_cart(by_approval, by_approval, 20s)
              .ends_with("west could take over, but not without approval."));
    CHECK(reason_of_cart(by_approval, by_approval, 2min)
              .ends_with(
                  "A switch to west for shop.gtm.example.com, which shares the database, needs approval."));
    CHECK(reason_of_cart(automatic, by_approval, 20s)
              .ends_with("west takes over if this lasts for 10m (no_primary_hold)."));
}

TEST_CASE("messages: a setting is named by its key, because the file may differ from what is in force") {
    Drill s{sites(2, {{"shop", by_approval}, {"www", weighted}})};
    s.runs(1min);
    CHECK(s.report("shop").automatic_off == "each failover needs approval (failover: approval)");
    s.application("east", saying::status(503));
    s.application("west", saying::status(503));
    s.runs(1min);
    CHECK(s.report("www").reason.starts_with(
        "All sites are unhealthy. DNS keeps answering as if they were healthy (on_all_down)."));
}

TEST_CASE("messages: a command that gets a datacenter in place of a service says so") {
    using namespace fairway::policies;
    ClusterStory s{sites(3, {{"shop", automatic}}), {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}};
    s.runs(1min);
    const std::string expected = "east is a datacenter, not a service.";
    CHECK(s.command("ns1", Failback{.service = "east"}).message == expected);
    CHECK(s.command("ns1", Failover{.service = "east", .to = "west"}).message == expected);
    CHECK(s.command("ns1", SetOverride{.scope = {.service = "east"}}).message == expected);
    CHECK(s.command("ns1", Failback{.service = "north"}).message == "There is no service north.");
}

TEST_CASE("messages: the history does not say that a hook runs before the node holds its lock") {
    ClusterStory s{
        sites(3, {{"shop", automatic}}), {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}, with_etcd};
    s.runbook().programs[Hook::Step::fence].takes = 8s;
    s.runs(1min);
    s.kill("east");
    for (int i = 0; i < 600 && s.runbook().runs().empty(); ++i) s.runs(100ms);
    REQUIRE(s.runbook().runs().size() == 1);
    s.kill_node(s.runbook().runs().back().to == "west" ? "ns2" : "ns3");
    s.runs(2min);
    CHECK(mentions(s.journal(), "fence hook starts as soon as this node holds the database's lock"));
    CHECK_FALSE(mentions(s.journal(), "hook runs"));
}
