// When a node of a pair abstains, and when it answers without its peer (L30, rules 4 and 5).
#include "tests/sim/cluster/pair_story.hpp"

using namespace fairway::sim;
using fairway::Duration;
using namespace std::chrono_literals;

TEST_CASE("L30: the node of an isolated primary abstains after the fence, although it doubts itself") {
    in_both_directions([](PairStory& s) {
        s.isolate(s.home.site);
        s.runs(1min);
        CHECK(s.hooks_run() == s.failover_hooks());
        CHECK(s.answer(s.home) == "SERVFAIL");
        s.heal(s.home.site);
        s.runs(10s);
        CHECK(s.both_answer(s.away.site));
    });
}

TEST_CASE("L30: a site that boots before its links never names its replaced primary") {
    in_both_directions([](PairStory& s) {
        s.lose_power(s.home);
        s.runs(20s);
        s.links(false, false);
        s.answered = [&](const std::string& node, const std::string&, const std::string& answer) {
            if (node == s.home.node) CHECK_FALSE(mentions(answer, s.home.site));
        };
        s.regain_power(s.home);
        s.runs(1min);
        CHECK(s.answer(s.home) == "SERVFAIL");
        s.links(true, true);
        s.runs(30s);
        CHECK(s.hooks_run() == s.failover_hooks() + ", rejoin " + s.home.site);
        CHECK(s.both_answer(s.away.site));
    });
}

TEST_CASE("L30: a site that boots alone abstains without a limit, and pages with the command") {
    in_both_directions([](PairStory& s) {
        s.lose_power(s.home);
        s.runs(1min);
        s.lose_power(s.away);
        s.regain_power(s.home);
        s.runs(1h);
        CHECK(s.answer(s.home) == "SERVFAIL");
        CHECK(mentions(s.alarm(s.home.node, "abstains"), "--to " + s.home.site + " --accept-claim"));
        REQUIRE(s.accept_claim(s.home));
        s.runs(1s);
        CHECK(s.answer(s.home) == s.home.site);
        s.reboot(s.home);
        CHECK(s.answer(s.home) == s.home.site);
    });
}

TEST_CASE("L30: after the loss of both sites, neither acts alone") {
    in_both_directions([](PairStory& s) {
        s.lose_power(s.home);
        s.lose_power(s.away);
        s.runs(1min);
        s.regain_power(s.away);
        s.runs(10min);
        CHECK(s.answer(s.away) == s.home.site);
        s.lose_power(s.away);
        s.regain_power(s.home);
        s.runs(10min);
        CHECK(s.answer(s.home) == "SERVFAIL");
        s.regain_power(s.away);
        s.runs(1min);
        CHECK(s.both_answer(s.home.site));
        CHECK(s.hooks_run() == "");
        CHECK(s.waiting_switch(s.away) == "");
    });
}

TEST_CASE("L30: a survivor may restart its node and its database after five minutes, and not before") {
    for (const Duration alone : {Duration(4min), Duration(6min)})
        in_both_directions([&](PairStory& s) {
            s.lose_power(s.away);
            s.runs(alone);
            CHECK(s.answer(s.home) == s.home.site);
            s.reboot(s.home);
            s.database(s.home).crash();
            s.runs(20s);
            CHECK(s.answer(s.home) == "SERVFAIL");
            s.database(s.home).recover();
            s.runs(10s);
            CHECK(s.answer(s.home) == (alone > 5min ? s.home.site : "SERVFAIL"));
        });
}

TEST_CASE("L30: an outdated mark of a sole node causes no automatic failover") {
    in_both_directions([](PairStory& s) {
        s.lose_power(s.away);
        s.runs(10min);
        s.stop_node(s.home.node);
        s.regain_power(s.away);
        s.runs(2min);
        CHECK(mentions(s.not_ready(s.away), "first has to see the other name server"));
        s.kill(s.home.site);
        s.runs(2min);
        CHECK(s.hooks_run() == "");
        CHECK(s.waiting_switch(s.away) != "");
    });
}

TEST_CASE("L30: no node names the old primary after a promotion whose result was lost with its site") {
    in_both_directions([](PairStory& s) {
        s.lose_power(s.home);
        s.run_until_hook(fairway::Hook::Step::promote);
        s.runbook().interrupt(s.away.node, true);
        s.lose_power(s.away);
        s.runs(1min);
        s.regain_power(s.home);
        s.regain_power(s.away);
        s.database(s.away).starts_up();
        s.runs(1min);
        CHECK(s.both_answer("SERVFAIL"));
        s.database(s.away).recover();
        s.runs(1min);
        CHECK(s.both_answer(s.away.site));
        CHECK_FALSE(s.database(s.home).takes_writes());
    });
}

TEST_CASE("L30: an old primary that restarts on a new timeline does not outrank the promoted standby") {
    in_both_directions([](PairStory& s) {
        s.lose_power(s.home);
        s.runs(30s);
        s.links(false, false);
        s.regain_power(s.home);
        s.database(s.home).promote_to(s.database(s.away).timeline());
        s.runs(1min);
        s.links(true, false);
        for (int n = 0; n < 100; ++n) {
            s.runs(100ms);
            REQUIRE(s.answer(s.home) != s.home.site);
        }
        CHECK(s.both_answer(s.away.site));
    });
}

TEST_CASE("L30: a node whose peer has said goodbye may restart at once") {
    in_both_directions([](PairStory& s) {
        s.stop_node(s.away.node);
        s.kill(s.away.site);
        s.runs(5s);
        s.reboot(s.home);
        CHECK(s.answer(s.home) == s.home.site);
    });
}

TEST_CASE("L30: a node that sees nothing of a site whose standby is connected does not become sole") {
    in_both_directions([](PairStory& s) {
        s.cut_streams();
        for (const Target* t : s.world().targets(s.away.site))
            s.target_for(s.home.node, t->name, saying::nothing());
        s.runs(20min);
        CHECK(s.both_answer(s.home.site));
        s.lose_power(s.home);
        s.runs(1min);
        s.regain_power(s.home);
        s.runs(3s);
        CHECK(s.answer(s.home) == "SERVFAIL");
    });
}

TEST_CASE("L30: a short restart is no break, and a long pause of the process is one") {
    in_both_directions([](PairStory& s) {
        s.lose_power(s.away);
        s.runs(30s);
        s.stop_node(s.home.node);
        s.runs(1s);
        s.start_node(s.home.node);
        s.runs(20s);
        CHECK(s.answer(s.home) == s.home.site);
        s.stall_node(s.home.node, 1min);
        s.runs(70s);
        CHECK(s.answer(s.home) == "SERVFAIL");
    });
}

TEST_CASE("L30: the other services of the database and of the group abstain too") {
    const std::string group = "groups: {one: {services: [shop.gtm.example.com, cdn.gtm.example.com]}}\n";
    ClusterStory s{
        sites(
            2,
            {{"shop", pair_service}, {"cdn", ordered("east, west")}, {"reports", follow}, {"www", weighted}},
            with_references + group),
        {{"ns1", "east"}, {"ns2", "west"}},
        as_pair};
    s.allow_outages();
    s.runs(1min);
    s.kill("west");
    s.power_off("ns1");
    s.runs(20s);
    s.start_node("ns1");
    s.runs(1min);
    for (const char* label : {"shop", "cdn", "reports"}) CHECK(s.answers("ns1", label) == "SERVFAIL");
    CHECK(s.answers("ns1", "www") == "east");
    REQUIRE(s.command("ns1", fairway::policies::Failover{"shop.gtm.example.com", "east", true}).accepted);
    s.runs(1s);
    for (const char* label : {"shop", "cdn", "reports"}) CHECK(s.answers("ns1", label) == "east");
}

TEST_CASE("L30: a node that returns with its old primary right after a failover abstains") {
    PairStory s(false);
    s.runs(5min);
    s.links(false, false);
    s.runs(2s);
    s.kill_node(s.home.node);
    s.run_until_hook(fairway::Hook::Step::promote);
    s.database(s.home).recover();
    s.start_node(s.home.node);
    s.runs(20s);
    CHECK(s.answer(s.home) == "SERVFAIL");
}

TEST_CASE("G4: on_all_down sends no client to a replaced primary") {
    std::string service = pair_service + "on_no_primary: on_all_down\n";
    service.replace(service.find("rejoin"), 6, "prepare");
    PairStory s(false, sites(2, {{"shop", service}}, with_references));
    s.lose_power(s.home);
    s.runs(1min);
    s.regain_power(s.home);
    s.runs(1min);
    s.lose_power(s.away);
    s.runs(5min);
    CHECK(s.answer(s.home) == s.away.site);
}

TEST_CASE("L30: a survivor that starts and finds the other database promoted abstains") {
    PairStory s(false);
    s.stop_node(s.away.node);
    s.runs(5s);
    s.lose_power(s.home);
    s.database(s.away).promote();
    s.runs(30s);
    s.regain_power(s.home);
    s.runs(1min);
    CHECK(s.answer(s.home) == "SERVFAIL");
    REQUIRE(s.accept_claim(s.home));
    s.runs(1min);
    CHECK(s.answer(s.home) == s.home.site);
}

TEST_CASE("L30: a promotion is followed although the node that ran it has lost its records") {
    in_both_directions([](PairStory& s) {
        s.lose_power(s.home);
        s.runs(30s);
        s.power_off(s.away.node);
        s.lose_disk(s.away.node);
        s.links(false, false);
        s.regain_power(s.home);
        s.runs(1min);
        s.links(true, true);
        s.runs(1min);
        REQUIRE(s.answer(s.home) == "SERVFAIL");
        s.start_node(s.away.node);
        s.runs(5s);
        CHECK(s.both_answer(s.away.site));
    });
}

TEST_CASE("L30: a reinstalled node does not make the pair follow a standby that was promoted by mistake") {
    in_both_directions([](PairStory& s) {
        s.database(s.away).promote();
        s.runs(30s);
        s.power_off(s.away.node);
        s.lose_disk(s.away.node);
        s.runs(30s);
        s.start_node(s.away.node);
        s.runs(30s);
        CHECK(s.both_answer(s.home.site));
    });
}

TEST_CASE("L30: a node abstains if a pooler hides its database, and the other one has been promoted") {
    in_both_directions([](PairStory& s) {
        s.world().site(s.home.site).uplink = false;
        s.target(s.database(s.home).address, saying::about_us());
        s.runs(10s);
        s.database(s.home).crash();
        s.database(s.away).promote();
        s.runs(15s);
        CHECK(s.answer(s.home) == "SERVFAIL");
    });
}

TEST_CASE("G4: a node that starts twice in quick succession still knows that it has been away") {
    in_both_directions([](PairStory& s) {
        s.runs(2min);
        s.lose_power(s.home);
        s.runs(20s);
        s.links(false, false);
        s.regain_power(s.home);
        s.runs(1100ms);
        s.stop_node(s.home.node);
        s.runs(500ms);
        s.start_node(s.home.node);
        s.runs(20s);
        CHECK(s.answer(s.home) != s.home.site);
    });
}

TEST_CASE("L30: a drill with hooks that has fenced nothing is no break") {
    std::string service = pair_service;
    service.replace(service.find("automatic"), std::string("automatic").size(), "approval");
    ClusterStory s{
        sites(2, {{"shop", service}}, with_references), {{"ns1", "east"}, {"ns2", "west"}}, as_pair};
    s.compare_answers(false);
    s.runs(1min);
    using namespace fairway::policies;
    REQUIRE(s.command("ns1", SetOverride{.scope = {"", "east"},
                                         .lasts = 10min,
                                         .kind = Override::Kind::drill,
                                         .with_hooks = true})
                .accepted);
    s.runs(30s);
    s.kill("west");
    s.runs(30s);
    CHECK(s.answers("ns1", "shop") == "east");
}

TEST_CASE("L30: no drill hides the standby from a node that abstains") {
    in_both_directions([](PairStory& s) {
        const bool drill_is_first = s.home.node == "ns1";
        if (drill_is_first) REQUIRE(s.lose(s.home.node, s.away.site).accepted);
        s.power_off(s.away.node);
        if (!drill_is_first) s.links(false, false);
        s.reboot(s.home);
        if (!drill_is_first) CHECK_FALSE(s.lose(s.home.node, s.away.site).accepted);
        s.links(true, true);
        s.runs(30s);
        CHECK(s.answer(s.home) == s.home.site);
    });
}

TEST_CASE("G4: an isolated node notices a fence although the primary is back within seconds") {
    for (int phase = 0; phase < 3; ++phase) {
        CAPTURE(phase);
        PairStory s(false,
                    sites(2, {{"shop", pair_service}},
                          with_references + "defaults: {check: {interval: 5s, timeout: 1s, fall: 1}}\n"));
        s.runs(1700ms * phase);
        s.isolate(s.home.site);
        const auto has_noticed = [&] {
            return std::ranges::any_of(s.report(s.home.node).members, [&](const auto& m) {
                return m.target == db_east && m.last->outcome == fairway::Outcome::fail;
            });
        };
        for (int n = 0; n < 300 && !has_noticed(); ++n) s.runs(100ms);
        s.runs(2500ms);
        s.database(s.home).recover();
        s.runs(10s);
        CHECK(s.answer(s.home) == "SERVFAIL");
    }
}

TEST_CASE("L30: failed probes that the peer has outvoted are no break when it is lost") {
    PairStory s(false);
    s.target_for(s.home.node, db_east, saying::refused());
    s.runs(4s);
    s.target_works_for(s.home.node, db_east);
    s.runs(10s);
    s.lose_power(s.away);
    s.runs(20s);
    CHECK(s.answer(s.home) == s.home.site);
}

TEST_CASE(
    "G4: a node that has lost its disk during a promotion does not adopt the record of the old primary") {
    in_both_directions([](PairStory& s) {
        s.lose_power(s.home);
        s.run_until_hook(fairway::Hook::Step::promote);
        s.runs(20s);
        s.power_off(s.away.node);
        s.lose_disk(s.away.node);
        s.regain_power(s.home);
        s.runs(15s);
        s.answered = [&](const std::string&, const std::string&, const std::string& answer) {
            CHECK_FALSE(mentions(answer, s.home.site));
        };
        s.start_node(s.away.node);
        s.runs(10s);
        CHECK(s.both_answer(s.away.site));
    });
}

TEST_CASE("G4: a node that has started alone abstains if the standby is promoted after it has seen it") {
    PairStory s(false);
    s.lose_power(s.home);
    s.power_off(s.away.node);
    s.runs(30s);
    s.regain_power(s.home);
    s.runs(5s);
    REQUIRE(s.answer(s.home) == s.home.site);
    s.database(s.away).promote();
    s.runs(5s);
    CHECK(s.answer(s.home) == "SERVFAIL");
    s.start_node(s.away.node);
    s.runs(30s);
    CHECK(s.answer(s.home) != "SERVFAIL");
    CHECK(s.answer(s.home) == s.answer(s.away));
}

TEST_CASE("L30: a node whose standby was promoted in its absence never names the replaced primary") {
    for (const bool linked : {false, true})
        in_both_directions([&](PairStory& s) {
            CAPTURE(linked);
            s.power_off(s.away.node);
            s.runs(20s);
            s.database(s.home).crash();
            s.runs(2min);
            REQUIRE(s.approve(s.home.node, s.waiting_switch(s.home), true).accepted);
            s.runs(30s);
            s.links(linked, linked);
            s.answered = [&](const std::string&, const std::string&, const std::string& answer) {
                CHECK_FALSE(mentions(answer, s.home.site));
            };
            s.start_node(s.away.node);
            s.runs(15s);
            CHECK(s.answer(s.away) == s.away.site);
        });
}

TEST_CASE("L30: the standby's node boots alone, and answers if it sees the standby or the primary") {
    for (const bool crashed : {false, true})
        in_both_directions([&](PairStory& s) {
            CAPTURE(crashed);
            s.power_off(s.away.node);
            s.power_off(s.home.node);
            if (crashed) s.database(s.away).crash();
            s.runs(1min);
            s.links(crashed, crashed);
            s.start_node(s.away.node);
            s.runs(3s);
            CHECK(s.answer(s.away) == s.home.site);
        });
}

TEST_CASE("G4: the standby's node boots, and sees neither its peer nor a database") {
    for (const std::string end : {"standby", "peer"})
        in_both_directions([&](PairStory& s) {
            CAPTURE(end);
            s.power_off(s.away.node);
            s.database(s.away).crash();
            s.runs(1min);
            s.links(false, false);
            s.start_node(s.away.node);
            s.runs(10min);
            CHECK(s.answer(s.away) == "SERVFAIL");
            s.stop_node(s.away.node); // A quick restart or an upgrade brings no news.
            s.start_node(s.away.node);
            s.runs(1min);
            CHECK(s.answer(s.away) == "SERVFAIL");
            CHECK(s.answer(s.home) == s.home.site);
            CHECK(mentions(s.alarm(s.away.node, "abstains"), "in its absence"));
            CHECK_FALSE(mentions(s.alarm(s.away.node, "abstains"), "--accept-claim")); // It would be refused.
            if (end == "standby") s.database(s.away).recover();
            if (end == "peer") s.links(true, true);
            s.runs(20s);
            CHECK(s.answer(s.away) == s.home.site);
        });
}
