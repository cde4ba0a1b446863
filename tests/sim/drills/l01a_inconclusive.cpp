// L1a: an inconclusive failure makes a target ineligible, and neither starts a hook nor ends a claim.
// L20: `unknown` only holds something that exists.
#include "tests/sim/drill.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

Sight too_many_requests() {
    Sight sight = saying::status(429);
    sight.perhaps_ours = true;
    return sight;
}

const std::string vault_east = "10.1.0.1:8200", web_east = "10.1.0.1:8080";
const std::string with_vault = "stateful: {type: http, port: 8200, status: 200}\n";
const std::string by_order = ordered("east, west") + "failover: {mode: automatic, after: 0s}\n" + with_vault;
const std::string notifying = "hooks: {after_failover: {exec: [/srv/notify]}}\n";

} // namespace

TEST_CASE("L1a: an inconclusive failure makes an endpoint ineligible until it recovers") {
    Drill s{sites(2, {{"shop", by_order + "failback: auto\n"}, {"www", weighted + with_vault}})};
    s.runs(1min);
    s.target(vault_east, too_many_requests());
    s.runs(10s);
    CHECK(s.answers("shop") == "west");
    CHECK(s.answers("www") == "west");
    s.target_works(vault_east);
    s.runs(2min);
    CHECK(s.answers("shop") == "east");
    CHECK(s.answers("www") == "east+west");
}

TEST_CASE("L1a: an inconclusive failure starts no hook, also after a restart; a conclusive one then does") {
    for (const std::string& runbook : {hooks, notifying}) {
        CAPTURE(runbook);
        Drill s{sites(2, {{"shop", by_order + runbook}})};
        s.runs(1min);
        s.target(vault_east, too_many_requests());
        s.runs(5min);
        s.target(web_east, saying::refused()); // for less than `fall` probes
        const sim::Target& web = s.world().target(web_east);
        REQUIRE(s.runs_until([&, before = web.looks] { return web.looks > before; }, 3s));
        s.runs(100ms);
        s.target_works(web_east);
        s.runs(1min);
        s.restart();
        s.runs(5min);
        CHECK(s.runbook().runs().empty());
        CHECK_FALSE(s.waiting_switch("shop").empty());
        s.target(vault_east, saying::status(503));
        s.runs(5min);
        CHECK_FALSE(s.runbook().runs().empty());
        CHECK(s.answers("shop") == "west");
    }
}

TEST_CASE("L1a: an inconclusive failure in a group starts no hook of its leader") {
    for (const std::string& leader : {automatic, ordered("east, west") + notifying}) {
        CAPTURE(leader);
        Drill s{sites(
            2, {{"shop", leader}, {"cart", by_order}},
            "groups: {all: {services: [shop.gtm.example.com, cart.gtm.example.com], together: true}}\n")};
        s.runs(1min);
        s.target(vault_east, too_many_requests());
        s.runs(10min);
        CHECK(s.runbook().runs().empty());
        CHECK(s.answers("shop") == "east");
    }
}

TEST_CASE("L1a: an inconclusive failure ends no claim, and the loss of the site afterwards does") {
    Drill s{sites(2, {{"shop", automatic}}, with_references)};
    s.runs(1min);
    const auto begun = s.target(db_east, too_many_requests());
    s.runs(5min);
    s.restart();
    s.runs(5min);
    CHECK(s.answers("shop") == "east");
    CHECK(s.runbook().runs().empty());
    CHECK(s.count(Change::no_primary, begun) == 0);
    CHECK(s.alarm("database_unreadable"));
    SUBCASE("it recovers") {
        s.target_works(db_east);
        s.runs(2min);
        CHECK(s.endpoint("shop", "east").fit);
        CHECK(s.report("shop").automatic_off.empty());
    }
    SUBCASE("the site is lost") {
        s.kill("east");
        s.runs(1min);
        CHECK(s.count(Change::no_primary, begun) == 1);
    }
}

TEST_CASE("L1a: a check without a role that has recovered no longer counts as unreadable") {
    Drill s{sites(2, {{"shop", by_order}})};
    s.runs(1min);
    s.target(vault_east, saying::about_us());
    s.runs(2min);
    s.target_works(vault_east);
    s.runs(1min);
    s.target(vault_east, saying::about_us());
    s.runs(4s);
    CHECK_FALSE(s.alarm("unreadable")); // its patience begins anew
    s.runs(2min);
    CHECK(s.alarm("unreadable"));
}

TEST_CASE("L20: at a first start an unreadable database does not outrank a site that can take writes") {
    Drill s{sites(2, {{"shop", by_order + "failback: manual\n"}, {"www", weighted + with_vault}})};
    s.target(vault_east, saying::about_us());
    s.runs(3s);
    CHECK(s.answers("shop") == "west");
    CHECK(s.answers("www") == "west");
    s.runs(1min);
    s.target_works(vault_east);
    s.runs(1min);
    CHECK(s.answers("shop") == "west"); // the return is a failback
    CHECK(s.answers("www") == "east+west");
}

TEST_CASE("L20: an unreadable database keeps its place, and is not passed over for a standby") {
    SUBCASE("it was served before the restart") {
        Drill s{sites(2, {{"shop", by_order}})};
        s.runs(1min);
        s.target(vault_east, saying::about_us());
        s.restart(10min);
        s.runs(1min);
        CHECK(s.answers("shop") == "east");
    }
    SUBCASE("the other site has a standby") {
        Drill s{sites(2, {{"shop", ordered("east, west") + "stateful: db\n"}})};
        s.target(db_east, saying::about_us());
        s.runs(1min);
        CHECK(s.answers("shop") == "east");
    }
}
