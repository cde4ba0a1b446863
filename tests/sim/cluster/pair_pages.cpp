// What the pager hears from a pair of name servers (L30).
#include "policies/incidents/incidents.hpp"
#include "policies/incidents/page_text.hpp"
#include "tests/sim/cluster/pager.hpp"
#include "tests/sim/cluster/pair_story.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;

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
    CHECK(mentions(c.pager.notifications().back().summary, "The name server ns1"));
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

TEST_CASE("pages: commits that fail without the standby belong to the incident of its site") {
    OnCallPair c;
    c.story.kill("west");
    c.pager.runs(1min);
    c.story.world().database("east").read_only = true;
    c.pager.runs(1min);
    INFO(c.pager.log());
    CHECK(c.pager.take() == "warning site-west, critical site-west");
}

TEST_CASE("pages: a standby that catches up after a failure of the private link belongs to that incident") {
    OnCallPair c;
    c.story.world().private_link = false;
    c.pager.runs(25s);
    c.story.world().database("west").lags(30s);
    c.story.world().private_link = true;
    c.pager.runs(40s);
    c.story.world().database("west").lags(2ms);
    c.pager.runs(2min);
    INFO(c.pager.log());
    const std::string pages = c.pager.take();
    CHECK(mentions(pages, "warning database-link"));
    CHECK_FALSE(mentions(pages, "check-db"));
}

TEST_CASE(
    "pages: a deployment under the drain of a service pages nobody, and the loss of that site's node does") {
    ClusterStory story{sites(2, {{"www", ordered("east, west")}}, with_references),
                       {{"ns1", "east"}, {"ns2", "west"}},
                       as_pair};
    Pager pager{story};
    pager.runs(1min);
    REQUIRE(story.drain("ns1", "www", "east").accepted);
    pager.runs(15s);
    story.target("10.1.0.1:8080", saying::refused());
    pager.runs(2min);
    CHECK(pager.take() == "");
    story.kill("east");
    pager.runs(1min);
    CHECK(pager.take().starts_with("warning"));
}

TEST_CASE("pages: a mistyped check pages as what it is, and a later failure pages again") {
    std::string yaml = sites(2, {{"www", ordered("east, west")}}, with_references);
    ClusterStory story{yaml, {{"ns1", "east"}, {"ns2", "west"}}, as_pair};
    story.compare_answers(false);
    Pager pager{story};
    pager.runs(1min);
    for (const char* target : {"10.1.0.1:8080", "10.2.0.1:8080"})
        story.target_for("ns1", target, saying::status(404));
    story.reload("ns1", yaml.replace(yaml.find("/healthz"), 8, "/helthz"));
    pager.runs(2min);
    INFO(pager.log());
    CHECK(pager.take() == "critical alarm-checks_never_passed");
    CHECK_FALSE(mentions(pager.log(), "are failing"));
    story.target("10.1.0.1:8080", saying::status(503));
    pager.runs(1min);
    CHECK(mentions(pager.take(), "site-east"));
}

TEST_CASE("pages: no moment of a failover reports the service as served from the lost site") {
    OnCallPair c;
    c.story.runbook().programs[fairway::Hook::Step::promote].takes = 14s;
    c.story.kill("east");
    int texts = 0;
    for (int n = 0; n < 400; ++n) {
        c.story.runs(100ms);
        for (const auto& [uid, text] : fairway::policies::page_texts(c.story.report("ns2"))) {
            CHECK_FALSE(mentions(text.summary, "is served from east"));
            ++texts;
        }
    }
    CHECK(texts > 0);
    CHECK(c.story.answers("ns2", "shop") == "west");
}

TEST_CASE("pages: an abstention belongs to the unreachable site, while the node's own site recovers") {
    PairStory s(false);
    s.lose_power(s.home);
    s.runs(2min);
    s.links(false, false);
    s.regain_power(s.home);
    s.target("10.1.0.1:8080", saying::refused());
    s.runs(5s);
    s.target_works("10.1.0.1:8080");
    s.runs(15s);
    auto report = s.report(s.home.node);
    fairway::policies::group_incidents(report);
    const auto alarm = std::ranges::find_if(report.alarms, [](const auto& a) { return a.id == "abstains"; });
    REQUIRE(alarm != report.alarms.end());
    CHECK(alarm->incident == "datacenter-west");
}
