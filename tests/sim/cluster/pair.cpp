// A pair of name servers (L30). Each scenario runs with the primary in east, and with the primary in west.
#include "tests/sim/cluster/pair_story.hpp"

using namespace fairway::sim;
using fairway::Duration;
using namespace std::chrono_literals;

TEST_CASE("L30: a pair fails over when the primary's site loses power, and back when the other one does") {
    in_both_directions([](PairStory& s) {
        CHECK(s.report(s.home.node).services.back().fails_over_on == s.away.node);
        s.lose_power(s.home);
        s.runs(15s);
        CHECK(s.hooks_run() == s.failover_hooks());
        CHECK(s.answer(s.away) == s.away.site);
        s.regain_power(s.home);
        s.runs(2min);
        CHECK(s.all_hooks_ran_on(s.away));
        REQUIRE(s.not_ready(s.home) + s.not_ready(s.away) == "");
        s.lose_power(s.away);
        s.runs(15s);
        CHECK(s.answer(s.home) == s.home.site);
    });
}

TEST_CASE("L30: in a partition only the standby's node fences, and the other one abstains") {
    in_both_directions([](PairStory& s) {
        s.links(false, false);
        s.runs(40s);
        CHECK(s.hooks_run() == s.failover_hooks());
        CHECK(s.all_hooks_ran_on(s.away));
        CHECK(s.answer(s.away) == s.away.site);
        CHECK(s.answer(s.home) == "SERVFAIL");
        s.database(s.home).recover();
        s.runs(10min);
        CHECK(s.answer(s.home) == "SERVFAIL");
        s.links(true, true);
        s.runs(1min);
        CHECK(s.both_answer(s.away.site));
    });
}

TEST_CASE("L30: if the fence fails in a partition, both nodes keep the primary") {
    in_both_directions([](PairStory& s) {
        s.runbook().power_switch = false;
        s.links(false, false);
        s.runs(10min);
        CHECK(s.hooks_run() == "fence " + s.home.site);
        CHECK(s.both_answer(s.home.site));
        CHECK(mentions(s.alarm(s.away.node, "approval"), "any writes since"));
    });
}

TEST_CASE("L30: a standby's site that was isolated for minutes needs approval, whatever max_lag allows") {
    for (const bool reversed : {false, true}) {
        std::string yaml = sites(2, {{"shop", pair_service}}, with_references);
        yaml.replace(yaml.find("max_lag: 10s"), 12, "max_lag: 1h");
        PairStory s(reversed, yaml);
        s.links(false, false);
        s.world().site(s.away.site).uplink = false;
        s.runs(4min);
        s.world().site(s.away.site).uplink = true;
        s.runs(2min);
        CHECK(s.hooks_run() == "");
        CHECK(s.both_answer(s.home.site));
        CHECK(mentions(s.alarm(s.away.node, "approval"), s.home.node + " is unreachable"));
        REQUIRE(s.approve(s.away.node, s.waiting_switch(s.away)).accepted);
        s.runs(20s);
        CHECK(s.hooks_run() == s.failover_hooks());
    }
}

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

TEST_CASE("L30: the loss of the private link moves nothing, and a later loss of the primary needs approval") {
    in_both_directions([](PairStory& s) {
        s.links(true, false);
        s.runs(10min);
        CHECK(s.both_answer(s.home.site));
        for (const PairSide& side : {s.home, s.away}) {
            CHECK(s.alarm(side.node, "seen_differently") != "");
            for (const auto& alarm : s.report(side.node).alarms)
                CHECK_MESSAGE(alarm.severity != fairway::policies::Severity::critical, alarm.text);
            CHECK(s.alarm(side.node, "no_primary") == "");
        }
        s.lose_power(s.home);
        s.runs(2min);
        CHECK(s.hooks_run() == "");
        CHECK(mentions(s.alarm(s.away.node, "approval"), "behind"));
    });
}

TEST_CASE("L30: if the primary's site loses its public uplink, the fence runs over the private link") {
    in_both_directions([](PairStory& s) {
        s.world().site(s.home.site).uplink = false;
        s.runs(50s);
        CHECK(s.hooks_run() == "");
        s.runs(1min);
        CHECK(s.hooks_run().starts_with(s.failover_hooks()));
        CHECK(s.all_hooks_ran_on(s.away));
        CHECK(s.both_answer(s.away.site));
        CHECK(s.waiting_switch(s.home) == "");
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

TEST_CASE("L30: a switch from before a start waits for the peer, whose record voids it") {
    in_both_directions([](PairStory& s) {
        s.runbook().programs[fairway::Hook::Step::promote].hangs = true;
        s.lose_power(s.home);
        s.run_until_hook(fairway::Hook::Step::promote);
        s.lose_power(s.away);
        s.runbook().programs[fairway::Hook::Step::promote].hangs = false;
        s.regain_power(s.home);
        s.runs(1min);
        REQUIRE(s.accept_claim(s.home));
        s.links(false, false);
        s.regain_power(s.away);
        s.runs(5min);
        CHECK(s.waiting_switch(s.away) != "");
        s.links(true, true);
        s.runs(1min);
        CHECK(s.hooks_run() == s.failover_hooks());
        CHECK(s.both_answer(s.home.site));
        CHECK(s.waiting_switch(s.away) == "");
        CHECK_FALSE(s.database(s.away).takes_writes());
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

TEST_CASE("L30: a failover that has fenced the primary outlasts a short failure of the target") {
    PairStory s(false);
    s.runbook().programs[fairway::Hook::Step::fence].takes = 8s;
    s.lose_power(s.home);
    s.run_until_hook(fairway::Hook::Step::fence);
    s.target("10.2.0.1:8080", saying::refused());
    s.runs(30s);
    CHECK(s.count(s.away.node, Change::switch_obsolete) == 0);
    s.target_works("10.2.0.1:8080");
    s.runs(1min);
    REQUIRE(s.approve(s.away.node, s.waiting_switch(s.away)).accepted);
    s.runs(20s);
    CHECK(s.hooks_run() == s.failover_hooks());
    CHECK(s.answer(s.away) == s.away.site);
}

TEST_CASE("L30: a switchover that loses both links after its fence promotes nothing on the other node") {
    in_both_directions([](PairStory& s) {
        REQUIRE(s.command(s.home.node, fairway::policies::Move{s.shop, s.away.site}).accepted);
        s.run_until_hook(fairway::Hook::Step::promote);
        s.runbook().programs[fairway::Hook::Step::promote].failure = "exit status 113: no final position";
        s.runbook().interrupt(s.away.node, false);
        s.kill_node(s.away.node);
        s.links(false, false);
        s.start_node(s.away.node);
        s.runs(5min);
        CHECK(s.all_hooks_ran_on(s.away));
        for (const auto& promotion : s.runbook().promotions()) CHECK(promotion.lost == 0s);
        CHECK_FALSE(s.database(s.home).takes_writes());
        CHECK(s.alarm(s.home.node, "abstains") != "");
    });
}

TEST_CASE("L30: commands on both nodes at once lead to one switch, on the node of the standby") {
    in_both_directions([](PairStory& s) {
        CHECK(s.command(s.home.node, fairway::policies::Move{s.shop, s.away.site}).accepted);
        CHECK_FALSE(s.command(s.away.node, fairway::policies::Move{s.shop, s.home.site}).accepted);
        CHECK_FALSE(s.failback(s.away.node, "shop").accepted);
        s.runs(2min);
        CHECK(s.hooks_run() == s.failover_hooks() + ", rejoin " + s.home.site);
        CHECK(s.all_hooks_ran_on(s.away));
    });
}

TEST_CASE("L30: a rejoin from before a start waits for the peer, and never stops the new primary") {
    in_both_directions([](PairStory& s) {
        s.runbook().programs[fairway::Hook::Step::rejoin].takes = 25s;
        s.lose_power(s.home);
        s.runs(20s);
        s.regain_power(s.home);
        s.run_until_hook(fairway::Hook::Step::rejoin);
        s.runbook().interrupt(s.away.node, true); // It has done its work, and its node never learns that.
        s.runs(1min);
        s.lose_power(s.away);
        s.runs(30s);
        REQUIRE(s.approve(s.home.node, s.waiting_switch(s.home)).accepted); // The hook may still run.
        s.runs(30s);
        REQUIRE(s.answer(s.home) == s.home.site);
        const Moment returned = s.now();
        s.links(false, true);
        s.stop_node(s.home.node);
        s.regain_power(s.away);
        s.runs(3min);
        CHECK(s.runbook().text(returned) == "");
        s.links(true, true);
        s.start_node(s.home.node);
        s.runs(2min);
        CHECK(s.runbook().text(returned) == "rejoin " + s.away.site);
        CHECK(s.both_answer(s.home.site));
    });
}

TEST_CASE("L30: without the standby's node, the other one fails over only with --without-cluster") {
    in_both_directions([](PairStory& s) {
        s.power_off(s.away.node);
        s.runs(20s);
        CHECK(s.not_ready(s.home) != "");
        s.database(s.home).crash();
        s.runs(2min);
        const std::string id = s.waiting_switch(s.home);
        CHECK_FALSE(s.approve(s.home.node, id).accepted);
        CHECK(s.hooks_run() == "");
        REQUIRE(s.approve(s.home.node, id, true).accepted);
        s.runs(30s);
        CHECK(s.answer(s.home) == s.away.site);
        s.start_node(s.away.node);
        s.runs(2min);
        CHECK(s.hooks_run() == s.failover_hooks() + ", rejoin " + s.home.site);
        CHECK(s.both_answer(s.away.site));
    });
}

TEST_CASE("L30: a failover stays automatic while the primary's node is down for long") {
    in_both_directions([](PairStory& s) {
        s.power_off(s.home.node);
        s.runs(1h);
        CHECK(s.not_ready(s.away) == "");
        s.kill(s.home.site);
        s.runs(15s);
        CHECK(s.answer(s.away) == s.away.site);
        s.reboot(s.away);
        CHECK(s.answer(s.away) == s.away.site);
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

TEST_CASE("L30: a switchover without the peer needs approval, or continues when the peer returns") {
    in_both_directions([](PairStory& s) {
        s.power_off(s.home.node);
        s.runs(20s);
        REQUIRE(s.command(s.away.node, fairway::policies::Move{s.shop, s.away.site}).accepted);
        s.runs(2min);
        CHECK(s.hooks_run() == "");
        CHECK(s.waiting_switch(s.away) != "");
        s.start_node(s.home.node);
        s.runs(1min);
        CHECK(s.both_answer(s.away.site));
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

TEST_CASE("L30: without a required fence a pair is never ready, and a partition promotes nothing") {
    std::string service = pair_service;
    service.replace(service.find("timeout: 10s"), 12, "required: false");
    ClusterStory s{
        sites(2, {{"shop", service}}, with_references), {{"ns1", "east"}, {"ns2", "west"}}, as_pair};
    s.runs(1min);
    CHECK(mentions(s.report("ns1").services[0].automatic_off, "required fence"));
    s.cut("east", "west");
    s.runs(2min);
    CHECK(s.runbook().text() == "");
}

TEST_CASE("L30: a site that has failed once while its uplink was down returns when the nodes connect again") {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        ClusterStory s{sites(2, {{"www", weighted}}, with_references),
                       {{"ns1", "east"}, {"ns2", "west"}},
                       as_pair,
                       seed};
        s.compare_answers(false);
        s.runs(1min);
        s.world().site("east").uplink = false;
        s.target("10.1.0.1:8080", saying::refused());
        s.runs(10s);
        s.target_works("10.1.0.1:8080");
        s.runs(1min + 700ms * seed);
        s.world().site("east").uplink = true;
        s.runs(2min);
        CHECK(s.count("ns1", Change::endpoint_suppressed) == 0);
        CHECK(mentions(s.answers("ns2", "www"), "east"));
        CHECK(s.equal("www"));
    }
}

TEST_CASE("L30: a partition and one failure of a site are no flapping") {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        ClusterStory s{sites(2, {{"www", weighted}}, with_references),
                       {{"ns1", "east"}, {"ns2", "west"}},
                       as_pair,
                       seed};
        s.compare_answers(false);
        s.runs(1min);
        s.world().public_link = false;
        s.runs(1min + 700ms * seed);
        s.world().public_link = true;
        s.runs(2min);
        for (const char* target : {"10.1.0.1:8080", "10.2.0.1:8080"}) {
            s.target(target, saying::refused());
            s.runs(10s);
            s.target_works(target);
            s.runs(1min);
        }
        for (const char* node : {"ns1", "ns2"}) CHECK(s.count(node, Change::endpoint_suppressed) == 0);
    }
}

TEST_CASE("L30: the timeouts of a partition take no site out when the nodes connect again") {
    ClusterStory s{sites(3, {{"www", ordered("east, west, eu")}}, with_references),
                   {{"ns1", "east"}, {"ns2", "west"}},
                   as_pair};
    s.compare_answers(false);
    s.runs(1min);
    s.cut("east", "west");
    s.runs(1min);
    s.answered = [](const std::string&, const std::string&, const std::string& answer) {
        CHECK_FALSE(mentions(answer, "eu"));
    };
    s.mend("east", "west");
    s.runs(5s);
    CHECK(s.equal("www"));
    for (const char* node : {"ns1", "ns2"})
        for (const auto& endpoint : s.report(node).services.back().endpoints) CHECK(endpoint.fit);
}

TEST_CASE("L30: a site whose uplink fails twice is flapping") {
    ClusterStory s{
        sites(2, {{"www", weighted}}, with_references), {{"ns1", "east"}, {"ns2", "west"}}, as_pair};
    s.compare_answers(false);
    for (int n = 0; n < 2; ++n) {
        s.runs(2min);
        s.isolate("west");
        s.runs(30s);
        s.heal("west");
    }
    s.runs(2min);
    CHECK(s.answers("ns1", "www") == "east");
    CHECK(s.answers("ns2", "www") == "east");
}

TEST_CASE("L30: if the standby is down, that is the reason why failover is not ready") {
    in_both_directions([](PairStory& s) {
        s.database(s.away).crash();
        s.runs(20s);
        for (const PairSide& side : {s.home, s.away}) CHECK(s.not_ready(side) == "no standby can take over");
    });
}

TEST_CASE("L30: the first node to be linked runs no hooks beside a peer that is still a lone server") {
    const std::string yaml = sites(2, {{"shop", pair_service}}, with_references);
    ClusterStory s{yaml, {{"ns1", "east"}, {"ns2", "west"}}, as_pair};
    s.without_invariants();
    s.without_cluster();
    s.runs(1min);
    s.power_off("ns1");
    s.with_cluster();
    s.reload("ns2", yaml);
    s.runs(1min);
    s.world().database("east").crash();
    s.runs(2min);
    const auto waiting = s.report("ns2").services.back().running;
    REQUIRE(waiting);
    CHECK_FALSE(s.approve("ns2", waiting->id).accepted);
}

TEST_CASE("L30: a pair fails over no later than a lone name server beside the standby") {
    constexpr int losses = 12;
    for (const std::string timing : {"interval: 2s, timeout: 2s", "interval: 10s, timeout: 10s"}) {
        const auto mean_outage = [&](bool linked) {
            Duration sum{};
            for (int n = 0; n < losses; ++n) {
                const std::string more = with_references + "defaults: {check: {" + timing + "}}\n";
                std::string yaml = sites(2, {{"shop", pair_service}}, more);
                yaml.replace(yaml.find("max_lag: 10s"), 12, "max_lag: 5m");
                ClusterStory s{yaml, {{"ns1", "east"}, {"ns2", "west"}}, as_pair};
                if (linked) s.without_invariants();
                else s.without_cluster();
                s.runbook().power_switch = true;
                s.runs(2min + 833ms * n);
                const Moment lost = s.kill("east");
                while (s.answers("ns2", "shop") != "west" && s.now() - lost < 2min) s.runs(50ms);
                REQUIRE(s.answers("ns2", "shop") == "west");
                sum += s.now() - lost;
            }
            return sum / losses;
        };
        CAPTURE(timing);
        const Duration lone = mean_outage(false), pair = mean_outage(true);
        CHECK(pair <= lone + 100ms);
    }
}

TEST_CASE("L30: a standby beside a database that is not seen ends no abstention") {
    const std::string endpoints = "east: {addresses: [10.1.0.1], stateful: [10.1.100.1]}\n"
                                  "west: {addresses: [10.2.0.1], stateful: [10.2.100.1, 10.2.100.2]}\n";
    PairStory s(false, sites_with(2, {"shop", pair_service}, endpoints, with_references));
    s.lose_power(s.home);
    s.runs(30s);
    s.target_for(s.home.node, s.database(s.away).cluster().primary()->address, saying::nothing());
    s.links(false, true);
    s.power_off(s.away.node);
    s.regain_power(s.home);
    s.runs(1min);
    CHECK(s.answer(s.home) == "SERVFAIL");
}

TEST_CASE("L30: a node takes over no switch beside its own for the same database") {
    std::string approved = pair_service;
    approved.replace(approved.find("automatic"), 9, "approval");
    PairStory s(false, sites(2, {{"api", approved}, {"shop", pair_service}}, with_references));
    s.runbook().programs[fairway::Hook::Step::fence].takes = 5s;
    s.lose_power(s.home);
    s.run_until_hook(fairway::Hook::Step::fence);
    s.stop_node(s.away.node);
    s.regain_power(s.home);
    s.runs(30s);
    REQUIRE(s.command(s.home.node, fairway::policies::Move{"api.gtm.example.com", s.away.site}).accepted);
    s.runs(1min);
    s.start_node(s.away.node);
    s.runs(2min);
    Moment free{};
    for (const Run& run : s.runbook().runs()) {
        CHECK_MESSAGE(run.begun >= free, s.hooks_run());
        free = run.ended.value_or(s.now());
    }
    CHECK(s.equal("shop"));
}

TEST_CASE("L27: a node that confirms its peer's move at its start offers the failback") {
    ClusterStory s{sites(2, {{"www", ordered("east, west") + "failback: manual\n"}}, with_references),
                   {{"ns1", "east"}, {"ns2", "west"}},
                   as_pair};
    s.runs(1min);
    s.power_off("ns1");
    s.runs(20s);
    s.target("10.1.0.1:8080", saying::refused());
    s.runs(10s);
    s.target_works("10.1.0.1:8080");
    s.runs(2min);
    s.start_node("ns1");
    s.runs(1min);
    for (const char* node : {"ns1", "ns2"}) CHECK(s.alarm(node, "awaiting_failback") != "");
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

TEST_CASE("L25: a node that restarts just after the loss of the other site takes that site out") {
    for (int delay = 0; delay < 24; ++delay) {
        ClusterStory s{sites(2, {{"www", weighted}},
                             with_references + "defaults: {check: {timeout: 1s, fall: 2, retest: 500ms}}\n"),
                       {{"ns1", "east"}, {"ns2", "west"}},
                       as_pair};
        s.runs(1min);
        s.kill("east");
        s.runs(500ms + 100ms * delay);
        s.stop_node("ns2");
        s.runs(1s);
        s.start_node("ns2");
        s.runs(15s);
        CAPTURE(delay);
        CHECK(s.answers("ns2", "www") == "west");
    }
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
