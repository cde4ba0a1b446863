#include "tests/sim/drill.hpp"
#include "tests/sim/long_lag.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;

TEST_CASE("L15: while the old site still reports a role, the runbook waits for no_primary_hold") {
    Drill s{sites(2, {{"shop", automatic}})};
    s.runs(1min);
    // when a switchover by other hands gets stuck half way: both are standbys
    auto down = s.now();
    s.database("east").steps_down();
    s.runs(55s);
    CHECK(s.runbook().runs().empty());
    s.runs(1min);
    // then
    REQUIRE(s.runbook().text() == "fence east, promote west");
    CHECK(s.runbook().runs().front().begun - down >= 60s);
    CHECK(s.answers("shop") == "west");
    CHECK(s.moves("shop", down) == 1);
}

TEST_CASE("L15: a database that fails alone in a living site has no_primary_hold to come back") {
    Drill s{sites(2, {{"shop", automatic + "no_primary_hold: 20s\n"}})};
    s.runs(1min);
    auto crash = s.now();
    s.database("east").crash();
    SUBCASE("it comes back") {
        s.runs(15s);
        s.database("east").recover();
        s.runs(10min);
        CHECK(s.runbook().runs().empty());
        CHECK(s.moves("shop", crash) == 0);
    }
    SUBCASE("it does not") {
        s.runs(1min);
        REQUIRE_FALSE(s.runbook().runs().empty());
        const auto waited = s.runbook().runs().front().begun - crash;
        CHECK(waited >= 20s);
        CHECK(waited <= 20s + 2s + 100ms);
        CHECK(s.answers("shop") == "west");
    }
}

TEST_CASE("L15: a site in which nothing answers any more is left at once") {
    Drill s{sites(2, {{"shop", automatic}})};
    s.runs(1min);
    auto off = s.application("east", saying::refused());
    s.database("east").crash();
    s.runs(30s);
    REQUIRE_FALSE(s.runbook().runs().empty());
    CHECK(s.runbook().runs().front().begun - off <= 2800ms + 6 * 10ms + 100ms);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("L15: while nothing can be stored no switch starts by itself; once it can, it does") {
    Drill s{with_long_lag(sites(2, {{"shop", automatic}, {"www", ordered("east, west")}}))};
    s.disk().failure = "read-only";
    s.runs(1min);
    CHECK(s.report("shop").automatic_off.find("the state cannot be written to disk") != std::string::npos);
    const auto death = s.kill("east");
    s.runs(5min);
    CHECK(s.runbook().runs().empty());
    CHECK_FALSE(s.waiting_switch("shop").empty());
    CHECK(s.answers("www") == "west"); // what has no hooks moves as ever
    SUBCASE("a person lets it go on") { CHECK(s.approve(s.waiting_switch("shop")).accepted); }
    SUBCASE("the disk works again") { s.disk().failure.clear(); }
    s.runs(1min);
    CHECK(s.runbook().text() == "fence east, promote west");
    CHECK(s.answers("shop") == "west");
    CHECK(s.moves("shop", death) == 1);
}

TEST_CASE("L15: silence without a witness asks a person, and check-config's advice helps: a reference") {
    const std::string home = "node: {datacenter: west}\n";
    SUBCASE("this node is in the only other site") {
        Drill s{sites(2, {{"shop", automatic}}, home)};
        s.runs(1min);
        CHECK(s.report("shop").automatic_off.find("A third site or a reference") != std::string::npos);
        s.kill("east");
        s.runs(10min);
        CHECK(s.runbook().runs().empty());
        CHECK_FALSE(s.waiting_switch("shop").empty());
    }
    SUBCASE("the refusals of a check under `not` are from before the outage") {
        std::string yaml = sites(2, {{"shop", automatic}}, home);
        yaml.replace(yaml.find("application: web"), 16, "application: {all: [web, {not: closed}]}");
        yaml.insert(yaml.find("checks:\n") + 8, "  closed: {type: tcp, port: 8099}\n");
        Drill s{yaml};
        for (const char* target : {"10.1.0.1:8099", "10.2.0.1:8099"}) s.target(target, saying::refused());
        s.runs(1min);
        s.kill("east");
        s.runs(10min);
        CHECK(s.runbook().runs().empty());
        CHECK_FALSE(s.waiting_switch("shop").empty());
    }
    SUBCASE("a reference answers") {
        Drill s{sites(2, {{"shop", automatic}}, home + with_references)};
        s.runs(1min);
        CHECK(s.report("shop").automatic_off.empty());
        s.kill("east");
        s.runs(1min);
        CHECK(s.runbook().text() == "fence east, promote west");
    }
}

TEST_CASE("L15: a firewall that drops our packets to the database alone fences nobody") {
    Drill s{sites(2, {{"shop", automatic}})};
    s.runs(1min);
    auto dropped = s.target("10.1.0.1:5432", saying::nothing());
    s.runs(1h);
    CHECK(s.runbook().runs().empty());
    CHECK(s.moves("shop", dropped) == 0);
    CHECK(s.critical("shop", dropped));
}

TEST_CASE("L15: a dead database machine behind a passing application asks for approval") {
    Drill s{sites(2, {{"shop", automatic}})};
    s.runs(1min);
    s.database("east").freeze();
    s.runs(50s);
    CHECK(s.waiting_switch("shop").empty());
    s.runs(30s);
    const std::string id = s.waiting_switch("shop");
    REQUIRE_FALSE(id.empty());
    CHECK_FALSE(s.report("shop").automatic_off.empty());
    CHECK(s.runbook().runs().empty());
    SUBCASE("and fails over with it") {
        REQUIRE(s.approve(id).accepted);
        s.runs(1min);
        CHECK(s.answers("shop") == "west");
    }
    SUBCASE("and keeps asking when the site is lost, because the application may have written") {
        s.kill("east");
        s.runs(2min);
        CHECK(s.runbook().runs().empty());
        CHECK(alarm_text(s, "approval").find("Any writes since") != std::string::npos);
        REQUIRE(s.approve(s.waiting_switch("shop")).accepted);
        s.runs(1min);
        CHECK(s.answers("shop") == "west");
    }
    SUBCASE("and withdraws the request when the database returns") {
        s.database("east").recover();
        s.runs(1min);
        CHECK(s.waiting_switch("shop").empty());
        CHECK(s.runbook().runs().empty());
    }
}

TEST_CASE("L16: a standby that is ahead of a restored primary is not promoted automatically") {
    Drill s{sites(2, {{"shop", automatic}}, with_references)};
    s.runs(20s);
    Sight primary{.facts = s.database("east").facts(s.now())};
    Sight standby{.facts = s.database("west").facts(s.now())};
    *primary.facts.position = *standby.facts.position - 100;
    standby.facts.receives = false;
    standby.facts.upstream.clear();
    standby.facts.told_position.reset();
    s.world().target(db_east).script = [&] { return primary; };
    s.world().target(db_west).script = [&] { return standby; };
    s.runs(1min);
    CHECK(alarm_text(s, "not_promotable").find("is ahead of the primary") != std::string::npos);
    CHECK_FALSE(s.report("shop").automatic_off.empty());
    s.kill("east");
    s.runs(2min);
    CHECK(s.runbook().runs().empty());
    CHECK_FALSE(s.waiting_switch("shop").empty());
}

TEST_CASE("L15: an application that turns our request away moves nothing by the runbook") {
    for (int status : {401, 403, 407, 429}) {
        CAPTURE(status);
        Drill s{sites(2, {{"shop", automatic}})};
        s.runs(1min);
        auto turned = saying::status(status);
        turned.perhaps_ours = true;
        s.application("east", turned);
        s.runs(10min);
        CHECK(s.runbook().runs().empty());
        CHECK(s.answers("shop") == "east");
    }
}

TEST_CASE("L15: a primary that has come and gone three times waits for a person") {
    Drill s{sites(2, {{"shop", automatic}})};
    s.runs(1min);
    bool restarted = false;
    SUBCASE("") {}
    SUBCASE("and a restart of fairwayd forgets none of it") { restarted = true; }
    for (int i = 0; i < 3; ++i) {
        CHECK(s.waiting_switch("shop").empty());
        if (restarted) s.restart();
        s.runs(10s);
        s.database("east").crash();
        s.runs(20s);
        if (i < 2) s.database("east").recover();
        if (i < 2) s.runs(60s);
    }
    CHECK_FALSE(s.waiting_switch("shop").empty());
    CHECK(s.runbook().runs().empty());
}

TEST_CASE("L15: restarts of fairwayd during one failure of the primary count as no further failures") {
    Drill s{sites(2, {{"shop", automatic}})};
    s.runs(1min);
    s.database("east").crash();
    s.runs(15s);
    s.restart();
    s.runs(15s);
    s.database("east").recover();
    s.runs(2min);
    s.database("east").crash();
    s.runs(2min);
    CHECK(s.runbook().text() == "fence east, promote west");
}

TEST_CASE("L15: two services on one database have one switch") {
    std::string yaml = sites(2, {{"cart", automatic}, {"shop", automatic}});
    for (const std::string of_its_own : {"10.1.0.2", "10.2.0.2"})
        for (auto at = yaml.find(of_its_own); at != yaml.npos; at = yaml.find(of_its_own)) yaml[at + 7] = '1';
    Drill s{yaml};
    s.runs(1min);
    s.kill("east");
    s.runs(2min);
    CHECK(s.answers("shop") == "west");
    CHECK(s.answers("cart") == "west");
    CHECK(s.runbook().text() == "fence east, promote west");
}

TEST_CASE("L15: a primary that is only restarting gets `fall` looks, not more; one blip starts nothing") {
    Drill s{sites(2, {{"shop", automatic}})};
    s.runs(1min);
    auto restart = s.now();
    s.database("east").starts_up();
    s.runs(400ms); // back before the third look
    s.database("east").recover();
    s.runs(10min);
    CHECK(s.runbook().runs().empty());
    CHECK(s.moves("shop", restart) == 0);
}

TEST_CASE("L15: of several standbys the one with the least lag is promoted") {
    Drill s{sites(3, {{"shop", automatic}})};
    s.database("west").lags(5s);
    s.runs(1min);
    auto death = s.kill("east");
    s.runs(1min);
    CHECK(s.runbook().text() == "fence east, promote eu");
    CHECK(s.answers("shop") == "eu");
    CHECK(s.moves("shop", death) == 1);
}

TEST_CASE("L15: a tie goes by order; a standby whose application is down is not eligible") {
    SUBCASE("by order") {
        Drill s{sites(3, {{"shop", automatic}})};
        s.runs(1min);
        s.database_of("shop").write(0); // idle: both have everything
        s.runs(1min);
        s.kill("east");
        s.runs(1min);
        CHECK(s.runbook().text() == "fence east, promote west");
    }
    SUBCASE("by application") {
        Drill s{sites(3, {{"shop", automatic}})};
        s.runs(1min);
        s.application("west", saying::status(503));
        s.runs(1min);
        s.kill("east");
        s.runs(1min);
        CHECK(s.runbook().text() == "fence east, promote eu");
    }
    SUBCASE("nor is a drained one") {
        Drill s{sites(3, {{"shop", automatic}})};
        s.runs(1min);
        REQUIRE(s.drain("shop", "west").accepted);
        s.kill("east");
        s.runs(1min);
        CHECK(s.runbook().text() == "fence east, promote eu");
    }
}

TEST_CASE("L15: while it waits for a switchover by hand, status says for what and how long at most") {
    Drill s{sites(2, {{"shop", automatic}})};
    s.runs(1min);
    s.database("east").steps_down();
    s.runs(30s);
    CHECK(s.report("shop").reason == "No database accepts writes. Traffic stays on east. west takes over if "
                                     "this lasts for 1m (no_primary_hold).");
}
