// Outages as clients saw them, their objectives, the verdict of a drill, and the timeline of a report.
#include "policies/incidents/downtime.hpp"
#include "policies/incidents/outages.hpp"
#include "policies/incidents/timeline.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::policies;

namespace {

using End = ServiceOutage::End;
using Status = Achievement::Status;

Now second(int s) { return {Instant{} + std::chrono::seconds(s), WallTime{} + std::chrono::seconds(s)}; }

/// A service that has been served from east since second 0.
struct Tracked {
    OutageTracker tracker;
    ClientView view{.service = "shop",
                    .sites = {{.datacenter = "east", .answered = true}, {.datacenter = "west"}},
                    .ttl = 10s};
    Tracked() { tracker.published(view, second(0)); }
    ClientView::Site& east() { return view.sites[0]; }
    OutageTracker::Changes move_west(int at) {
        east().answered = false;
        view.sites[1].answered = true;
        return tracker.published(view, second(at));
    }
};

ServiceOutage finished(int began, int ended, Objectives objectives = {}) {
    return {.service = "shop",
            .began = second(began).wall,
            .ended = second(ended).wall,
            .end = End::failed_over,
            .ttl = 10s,
            .objectives = objectives,
            .has_database = true};
}

Downtime downtime_of(const std::vector<ServiceOutage>& all, int since = 0, int until = 1000) {
    Downtime d;
    for (const ServiceOutage& o : all) d.add(o, second(since).wall, second(until).wall, second(1000).wall);
    return d;
}

} // namespace

TEST_CASE("an outage lasts from the first failed probe until the new answer is published") {
    Tracked t;
    t.east().failing_since = second(100).mono;
    const auto changes = t.move_west(103);
    REQUIRE(changes.size() == 1);
    CHECK(changes[0].began == second(100).wall);
    CHECK(changes[0].ended == second(103).wall);
    CHECK(changes[0].end == End::failed_over);
    CHECK(changes[0].ttl == 10s);
    CHECK(t.tracker.watched().empty());
}

TEST_CASE(
    "the data loss of a primary that may have gone on writing is unknown until its commits are counted") {
    const auto loss = [](Unobserved writes, std::optional<std::uint64_t> commits) {
        Tracked t;
        t.east().failing_since = second(100).mono;
        t.view.has_database = true;
        t.view.unsampled = 4s;
        t.east().data_loss = 1s;
        t.east().unobserved_writes = writes;
        t.view.lost_writes = {.commits = 0, .datacenter = "east", .at = second(50).wall};
        const auto changes = t.move_west(120);
        REQUIRE(changes.size() == 1);
        CHECK(changes[0].data_loss.has_value() == (writes == Unobserved::none));
        t.view.lost_writes = {.commits = commits, .datacenter = "east", .at = second(500).wall};
        const ServiceOutage counted = t.tracker.review(t.view, second(501)).at(0);
        CHECK(t.tracker.review(t.view, second(502)).empty());
        return combined(changes[0], counted).data_loss;
    };
    CHECK(loss(Unobserved::none, 50) == 5s);
    CHECK(loss(Unobserved::until_fence, 0) == 0s);
    CHECK(loss(Unobserved::until_fence, 50) == 25s);
    CHECK(loss(Unobserved::until_fence, std::nullopt) == 25s);
    CHECK(loss(Unobserved::without_end, 0) == 0s);
    CHECK_FALSE(loss(Unobserved::without_end, 50));
}

TEST_CASE("neither a drain nor the failure of a standby is an outage") {
    Tracked t;
    CHECK(t.move_west(50).empty());
    t.east().failing_since = second(60).mono;
    CHECK(t.tracker.review(t.view, second(63)).empty());
}

TEST_CASE("the TTL of an outage is that of the answers that resolvers can still have") {
    Tracked t;
    t.view.ttl = 300s;
    t.tracker.published(t.view, second(10));
    t.view.ttl = 10s;
    t.tracker.published(t.view, second(100));
    t.east().failing_since = second(100).mono;
    CHECK(t.move_west(110).at(0).ttl == 290s);
}

TEST_CASE(
    "a datacenter that recovers in place ends its outage with the first good probe, and without a TTL") {
    Tracked t;
    t.east().failing_since = second(100).mono;
    CHECK(t.tracker.review(t.view, second(103)).at(0).end == End::open);
    CHECK(t.tracker.review(t.view, second(104)).empty());
    CHECK(t.tracker.watched().contains("shop"));
    t.east().failing_since.reset();
    t.east().passing_since = second(120).mono;
    const ServiceOutage o = t.tracker.review(t.view, second(121)).at(0);
    CHECK(o.end == End::recovered);
    CHECK(o.ended == second(120).wall);
    CHECK(o.ttl == 0s);
}

TEST_CASE("a failover to a datacenter that fails too does not end the outage, and the removal of the service "
          "does") {
    Tracked t;
    t.east().failing_since = t.view.sites[1].failing_since = second(100).mono;
    CHECK(t.move_west(103).at(0).end == End::open);
    const ServiceOutage o = t.tracker.retain([](const std::string&) { return false; }, second(200)).at(0);
    CHECK(o.end == End::removed);
    CHECK(o.began == second(100).wall);
}

TEST_CASE("an outage of the previous process stays open until its datacenter has been probed") {
    Tracked t;
    t.tracker = {};
    t.tracker.resume({.service = "shop", .datacenter = "east", .began = second(5).wall}, second(100));
    t.east().undecided = true;
    CHECK(t.tracker.published(t.view, second(100)).empty());
    const ServiceOutage o = t.move_west(104).at(0);
    CHECK(o.began == second(5).wall);
    CHECK(o.spans_restart);
}

TEST_CASE("each outage is judged by its own objectives, and a period counts only its part of the downtime") {
    const Downtime d =
        downtime_of({finished(10, 40, {.rto = 35s}), finished(100, 200, {.rto = 1h})}, 20, 150);
    CHECK(d.total == 70s);
    CHECK(d.rto.status == Status::missed);
    CHECK(d.rto.achieved == Duration(40s));
    CHECK(downtime_of({finished(10, 40, {.rpo = 1s})}).rpo->status == Status::unknown);
    ServiceOutage open = finished(900, 0, {.rto = 1h});
    open.end = End::open;
    CHECK(downtime_of({open}).rto.status == Status::unknown);
    open.objectives.rto = 1min;
    CHECK(downtime_of({open}).rto.status == Status::missed);
}

TEST_CASE("a drill passes only if it has shown a failover within the objectives") {
    const DrillReport drill{.datacenter = "east"};
    const auto passes = [&](const std::vector<ServiceOutage>& all) {
        return judge_drill(drill, {.outages = all}).passed;
    };
    const ServiceOutage moved = finished(0, 5, {.rto = 20s});
    ServiceOutage stayed = moved, untested = moved;
    stayed.end = untested.end = End::drill_ended;
    untested.needs_hooks = true;
    CHECK(passes({}));
    CHECK(passes({moved, untested}));
    CHECK_FALSE(passes({untested}));
    CHECK_FALSE(passes({moved, stayed}));
    CHECK_FALSE(passes({finished(0, 15, {.rto = 20s})}));
    CHECK_FALSE(passes({finished(0, 5, {.rpo = 1s})}));
    CHECK_FALSE(judge_drill(drill, {.interrupted = true}).passed);
    CHECK_FALSE(judge_drill(drill, {.observed = false}).passed);
}

TEST_CASE("a timeline is bounded and accounts for every entry") {
    Timeline timeline;
    constexpr int entries = 20'000;
    for (int n = 0; n < entries; ++n) {
        timeline.add({.at = second(n / 5).wall, .what = "failover", .service = std::to_string(n % 500)});
        if (n == 49) CHECK(timeline.rows().size() == Timeline::examples + 1);
    }
    std::size_t counted = timeline.omitted();
    for (const auto& row : timeline.rows()) counted += std::max<std::size_t>(row.summarized, 1);
    CHECK(timeline.rows().size() == Timeline::max_rows);
    CHECK(counted == entries);
}
