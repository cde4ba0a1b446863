// The switches of a pair of name servers (L30). Most scenarios run with the primary in east, and in west.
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

TEST_CASE("G3: in a partition, an approval needs --without-cluster while the peer may run its rejoin") {
    in_both_directions([](PairStory& s) {
        s.links(false, true);
        s.run_until_hook(fairway::Hook::Step::rejoin);
        s.runs(2min); // The node of the old primary cannot know that the hook has ended.
        const std::string back = s.waiting_switch(s.home);
        REQUIRE(back != "");
        const auto refusal = s.approve(s.home.node, back);
        CHECK_FALSE(refusal.accepted);
        CHECK_MESSAGE(mentions(refusal.message, "--without-cluster"), refusal.message);
        s.runs(1min);
        s.links(true, true);
        s.runs(2min);
        CHECK(s.hooks_run() == s.failover_hooks() + ", rejoin " + s.home.site);
        CHECK(s.both_answer(s.away.site));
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

TEST_CASE("L30: without a required fence a pair is never ready, and a partition promotes nothing") {
    std::string service = pair_service;
    service.replace(service.find("timeout: 10s"), 12, "required: false");
    ClusterStory s{sites(2, {{"shop", service}}, with_references + unsafe_file),
                   {{"ns1", "east"}, {"ns2", "west"}},
                   as_pair};
    s.runs(1min);
    CHECK(mentions(s.report("ns1").services[0].automatic_off, "needs approval"));
    s.cut("east", "west");
    s.runs(2min);
    CHECK(s.runbook().text() == "");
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

TEST_CASE("L30: a failover goes on when a reload changes the list of nodes while the peer is lost") {
    PairStory s(false);
    s.lose_power(s.home);
    s.runs(4s);
    s.rename(s.home.site, "ashburn");
    std::string yaml = sites(2, {{"shop", pair_service}}, with_references);
    for (std::size_t at = 0; (at = yaml.find("east", at)) != std::string::npos;)
        yaml.replace(at, 4, "ashburn");
    s.reload(s.away.node, yaml, {{"ns1", "ashburn"}, {"ns2", "west"}});
    s.runs(20s);
    CHECK(s.answer(s.away) == s.away.site);
}

TEST_CASE("L30: a reload that changes the list of nodes keeps the permission to fail over") {
    PairStory s(false);
    s.lose_power(s.home);
    s.runs(500ms); // The loss of the peer is not noticed yet.
    s.rename(s.home.site, "ashburn");
    std::string yaml = sites(2, {{"shop", pair_service}}, with_references);
    for (std::size_t at = 0; (at = yaml.find("east", at)) != std::string::npos;)
        yaml.replace(at, 4, "ashburn");
    s.reload(s.away.node, yaml, {{"ns1", "ashburn"}, {"ns2", "west"}});
    s.runs(25s);
    CHECK(s.answer(s.away) == s.away.site);
}

TEST_CASE("G5: a node that sees the application recover disputes its failure during the hold-down") {
    PairStory s(false);
    s.target("10.1.0.1:8080", saying::refused());
    s.runs(45s);
    s.target_works("10.1.0.1:8080");
    s.target_for(s.away.node, "10.1.0.1:8080", saying::nothing());
    s.runs(2min);
    CHECK(s.hooks_run() == "");
    CHECK(s.both_answer(s.home.site));
}

TEST_CASE("L30: a primary that responds late after a start does not stay `last seen`") {
    for (const auto delay : {2s, 5s, 8s}) {
        PairStory s(false);
        for (const std::string& node : s.running()) s.kill_node(node);
        s.world().target("10.1.0.1:5432").slow = 1min;
        s.runs(10min);
        for (const std::string& node : {s.home.node, s.away.node}) s.start_node(node);
        s.runs(delay);
        s.world().target("10.1.0.1:5432").slow = {};
        s.runs(2min);
        for (const std::string& node : s.running())
            CHECK(s.report(node).services.back().reason == "The primary database is in east (epoch 1).");
    }
}

TEST_CASE("L30: a new node that learns the primary from its peer gives that as the reason of its answer") {
    in_both_directions([](PairStory& s) {
        s.power_off(s.away.node);
        s.lose_disk(s.away.node);
        s.world().target("10.1.0.1:5432").slow = 1900ms;
        s.world().target("10.2.0.1:5432").slow = 1900ms;
        s.runs(10s);
        s.start_node(s.away.node);
        s.runs(1min);
        const std::string reason = s.report(s.away.node).services.back().reason;
        CHECK_MESSAGE(reason.find("primary database is in " + s.home.site) != std::string::npos, reason);
    });
}
