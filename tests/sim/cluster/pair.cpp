// A pair of name servers (L30). Each scenario runs with the primary in east, and with the primary in west.
#include "policies/incidents/incidents.hpp"
#include "tests/sim/cluster/pager.hpp"

#include <algorithm>

using namespace fairway::sim;
using fairway::Duration;
using namespace std::chrono_literals;

namespace {

const std::string pair_service =
    follow + "failover: automatic\n" +
    "hooks: {fence: {exec: [/srv/fence], timeout: 10s}, promote: {exec: [/srv/promote], timeout: 30s}, "
    "unfence: {exec: [/srv/unfence]}, rejoin: {exec: [/srv/rejoin], timeout: 2m}}\n";

struct PairSide {
    std::string site, node;
};

/// A pair that is ready. `home` has the primary, and `away` the standby.
class PairStory : public ClusterStory {
  public:
    explicit PairStory(bool reversed,
                       const std::string& yaml = sites(2, {{"shop", pair_service}}, with_references))
        : ClusterStory(yaml, {{"ns1", "east"}, {"ns2", "west"}}, as_pair) {
        allow_outages();
        compare_answers(false);
        hooks_end_with_process = runbook().verifies = true;
        runbook().power_switch = true;
        runs(1min);
        if (reversed) {
            REQUIRE(command("ns1", fairway::policies::Move{shop, "west"}).accepted);
            std::swap(home, away);
            runs(3min);
        }
        began_ = now();
        REQUIRE(both_answer(home.site));
        REQUIRE(not_ready(home) + not_ready(away) == "");
    }

    PairSide home{"east", "ns1"}, away{"west", "ns2"};
    const std::string shop = "shop.gtm.example.com";

    Database& database(const PairSide& side) { return world().database(side.site); }
    std::string answer(const PairSide& side) const { return answers(side.node, "shop"); }
    bool both_answer(const std::string& site) const { return answer(home) == site && answer(away) == site; }
    std::string not_ready(const PairSide& side) const {
        return report(side.node).services.back().automatic_off;
    }
    std::string hooks_run() { return runbook().text(began_); }
    std::string failover_hooks() const { return "fence " + home.site + ", promote " + away.site; }
    bool all_hooks_ran_on(const PairSide& side) {
        return std::ranges::all_of(runbook().runs(),
                                   [&](const Run& r) { return r.begun < began_ || r.node == side.node; });
    }
    void links(bool public_link, bool private_link) {
        world().public_link = public_link;
        world().private_link = private_link;
        world().settle();
    }
    void lose_power(const PairSide& side) {
        power_off(side.node);
        kill(side.site);
    }
    /// Everything boots, also a database that a fence has switched off.
    void regain_power(const PairSide& side) {
        revive(side.site);
        database(side).recover();
        start_node(side.node);
    }
    void reboot(const PairSide& side) {
        power_off(side.node);
        runs(30s);
        start_node(side.node);
        runs(30s);
    }
    void run_until_hook(fairway::Hook::Step step) {
        const auto has_begun = [&](const Run& r) { return r.begun >= began_ && r.step == step; };
        for (int n = 0; n < 3000 && std::ranges::none_of(runbook().runs(), has_begun); ++n) runs(100ms);
        REQUIRE(std::ranges::any_of(runbook().runs(), has_begun));
    }
    bool accept_claim(const PairSide& side) {
        return command(side.node, fairway::policies::Failover{shop, side.site, true}).accepted;
    }
    std::string waiting_switch(const PairSide& side) const {
        const auto running = report(side.node).services.back().running;
        return running && running->waits() ? running->id : "";
    }

  private:
    Moment began_{};
};

template<class F> void in_both_directions(F scenario) {
    for (const bool reversed : {false, true}) {
        CAPTURE(reversed);
        PairStory s(reversed);
        scenario(s);
    }
}

bool mentions(const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
}

} // namespace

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
        s.kill_node(s.home.node);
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

namespace {

struct OnCallPair {
    ClusterStory story{
        sites(2, {{"shop", pair_service}}, with_references), {{"ns1", "east"}, {"ns2", "west"}}, as_pair};
    Pager pager{story};

    OnCallPair() {
        story.without_invariants();
        story.runbook().verifies = true;
        story.runbook().power_switch = true;
        pager.runs(1min);
    }
    /// How many notifications there have been since the last call, without those of resolutions.
    std::size_t pages() {
        const std::string text = pager.take();
        std::size_t n = 0;
        for (const std::string severity : {"critical", "warning"})
            for (std::size_t at = 0; (at = text.find(severity, at)) != std::string::npos; ++at) ++n;
        return n;
    }
};

} // namespace

TEST_CASE("pages: each site of a pair pages once, although its old primary returns and rejoins slowly") {
    OnCallPair c;
    c.story.runbook().programs[fairway::Hook::Step::rejoin].takes = 55s;
    for (const std::string site : {"east", "west"}) {
        c.story.kill(site);
        c.pager.runs(1min);
        c.story.revive(site);
        c.story.world().database(site).recover();
        c.pager.runs(3min);
        INFO(c.pager.log());
        CHECK(c.story.runbook().runs().back().ok);
        CHECK(c.pages() == 1);
    }
}

TEST_CASE("pages: a pair warns of a dead node, and not of a switchover") {
    OnCallPair c;
    c.story.runbook().programs[fairway::Hook::Step::promote].takes = 14s;
    REQUIRE(c.story.command("ns1", fairway::policies::Move{"shop.gtm.example.com", "west"}).accepted);
    c.pager.runs(3min);
    CHECK(c.pager.take() == "");
    c.story.power_off("ns1");
    c.pager.runs(1min);
    CHECK(c.pager.take().starts_with("warning"));
    CHECK(mentions(c.pager.last_description(), "ns1"));
}

TEST_CASE("pages: the loss of a pair's private link is one warning") {
    OnCallPair c;
    c.story.world().private_link = false;
    c.story.world().settle();
    c.pager.runs(5min);
    c.story.world().private_link = true;
    c.story.world().settle();
    c.pager.runs(3min);
    INFO(c.pager.log());
    CHECK_FALSE(mentions(c.pager.log(), "critical"));
    CHECK(c.pages() == 1);
}

TEST_CASE("pages: a node that abstains adds its command to the page of the lost site") {
    OnCallPair c;
    c.story.kill("west");
    c.pager.runs(1min);
    c.story.power_off("ns1");
    c.pager.runs(30s);
    c.story.start_node("ns1");
    c.pager.runs(1min);
    INFO(c.pager.log());
    CHECK(mentions(c.pager.take(), "critical"));
    CHECK(mentions(c.pager.last_description(), "--to east --accept-claim"));
    CHECK(mentions(fairway::policies::headline(c.story.report("ns1")), "ns1 abstains"));
}

TEST_CASE(
    "L30: a site that has failed once during a partition returns to both nodes when they connect again") {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        ClusterStory s{sites(2, {{"www", weighted}}, with_references),
                       {{"ns1", "east"}, {"ns2", "west"}},
                       as_pair,
                       seed};
        s.compare_answers(false);
        s.runs(1min);
        s.world().public_link = false;
        s.target("10.1.0.1:8080", saying::refused());
        s.runs(10s);
        s.target_works("10.1.0.1:8080");
        s.runs(1min + 700ms * seed);
        s.world().public_link = true;
        s.runs(2min);
        CHECK(s.count("ns1", Change::endpoint_suppressed) == 0);
        CHECK(mentions(s.answers("ns2", "www"), "east"));
        CHECK(s.equal("www"));
    }
}
