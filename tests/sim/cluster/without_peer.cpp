// What a node of a pair reports while it cannot reach the other one (L30).
#include "policies/incidents/page_text.hpp"
#include "tests/sim/cluster/pager.hpp"
#include "tests/sim/cluster/pair_story.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

struct PagedPair {
    ClusterStory story;
    Pager pager{story};

    explicit PagedPair(const std::string& keys, const std::string& first_site = "east")
        : story(sites(2, {{"shop", keys}}, with_references), {{"ns1", first_site}, {"ns2", "west"}},
                as_pair) {
        story.without_invariants();
        story.runbook().verifies = true;
        story.runbook().power_switch = true;
        pager.runs(50s);
    }

    /// All notifications from this moment on.
    std::string pages(Moment since = {}) const {
        std::string text;
        for (const Pager::Notification& n : pager.notifications())
            if (n.at >= since) text += n.state + ": " + n.summary + "\n" + n.description + "\n";
        return text;
    }
};

} // namespace

TEST_CASE("pages: a partition asks for approval, and reports no outage") {
    PagedPair p(by_approval);
    p.story.cut("east", "west");
    p.pager.runs(1min);
    p.story.mend("east", "west");
    p.pager.runs(1min);
    INFO(p.pages());
    CHECK(
        mentions(p.pages(), "critical: ns2 cannot tell whether clients of shop.gtm.example.com are served"));
    CHECK(mentions(p.pages(), "ns2 lost contact with east"));
    CHECK(mentions(p.pages(), "check from another network whether east still serves clients"));
    for (const char* claim : {"are failing", "been down", "1 service is down", "No database accepts"})
        CHECK_FALSE(mentions(p.pages(), claim));
    CHECK(p.story.runbook().text() == "");
}

TEST_CASE("pages: one that outlasts a partition no longer asks for approval") {
    PagedPair p(by_approval);
    p.story.cut("east", "west");
    p.pager.runs(20s);
    p.story.mend("east", "west");
    std::string late;
    for (int second = 0; second < 60; ++second) {
        p.pager.runs(1s);
        for (const auto& [uid, text] : policies::page_texts(p.story.report("ns2")))
            if (mentions(text.summary, "Earlier report:")) late += text.summary;
    }
    INFO(late);
    CHECK(mentions(late, "lost contact with"));
    CHECK_FALSE(mentions(late, "needs approval"));
}

TEST_CASE("pages: a node whose primary was fenced behind a partition abstains, and reports no outage") {
    PagedPair p(pair_service);
    p.story.cut("east", "west");
    p.pager.runs(15s);
    REQUIRE(p.story.answers("ns2", "shop") == "west");
    const Moment resumed = p.story.now();
    p.pager.runs(1min);
    INFO(p.pages());
    CHECK(mentions(p.pages(), "critical: ns1 cannot tell"));
    CHECK(mentions(p.pages(), "--to east --accept-claim"));
    p.story.world().database("east").recover();
    p.pager.runs(2min);
    CHECK_FALSE(mentions(p.pages(), "This is over"));
    p.story.mend("east", "west");
    p.pager.runs(1min);
    CHECK_FALSE(mentions(p.pages(resumed), "are failing"));
    CHECK(mentions(p.pages(), "The fence powered off"));
}

TEST_CASE("pages: a waiting switch says first that the primary is fenced") {
    PagedPair p(pair_service);
    p.story.runbook().programs[Hook::Step::promote].failure = "exit status 1";
    p.story.kill("east");
    p.pager.runs(1min);
    INFO(p.pages());
    CHECK(mentions(
        p.pages(),
        "critical: Fairway has switched off the primary in east for a failover, which cannot continue."));
}

TEST_CASE("pages: with approval, a machine that cannot be fenced is a warning") {
    PagedPair p(follow + "failover: approval\nhooks: {use: postgresql}\n");
    p.story.runbook().programs[Hook::Step::preflight].cannot_fence = "no fence agent";
    for (const char* node : {"ns1", "ns2"})
        REQUIRE(p.story.command(node, fairway::policies::Preflight{"shop.gtm.example.com"}).accepted);
    p.pager.runs(1min);
    CHECK(p.pager.take() == "warning alarm-cannot_fence");
}

TEST_CASE("pair: a node in a misnamed datacenter withdraws readiness, and names the nearest one") {
    const PagedPair p(pair_service, "East");
    for (const char* node : {"ns1", "ns2"}) {
        CHECK(p.story.report(node).services.front().automatic_off != "");
        CHECK(mentions(p.story.alarm(node, "unknown_datacenter"), "`east`"));
    }
}

TEST_CASE("pages: the loss of the new primary two minutes after a switchover is critical at once") {
    PagedPair p(pair_service);
    REQUIRE(p.story.command("ns1", policies::Move{"shop.gtm.example.com", "west"}).accepted);
    p.pager.runs(2min);
    REQUIRE(p.pages().empty());
    p.story.world().database("west").crash();
    p.pager.runs(40s);
    INFO(p.pages());
    CHECK(p.pages().starts_with("critical: Clients of shop.gtm.example.com are failing"));
}
