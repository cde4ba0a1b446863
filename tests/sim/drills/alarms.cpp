// Each beginning and end of an alarm is in the journal once.
#include "tests/sim/drill.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;
using fairway::policies::Override;

namespace {

const auto seven = sites(3, {{"a", weighted},
                             {"b", weighted},
                             {"c", weighted},
                             {"d", weighted},
                             {"e", weighted},
                             {"f", weighted},
                             {"shop", by_approval}});

/// The `alarm-raised` and `alarm-cleared` entries, after a last review.
std::string added(const Story& s, Moment since = {}) {
    s.report();
    std::string text;
    for (const Entry& e : s.journal()) {
        const auto& t = e.what.transition;
        if (e.at < since || (t.change != Change::alarm_raised && t.change != Change::alarm_cleared)) continue;
        text += (t.change == Change::alarm_raised ? "+" : "-") + t.subject + "(" + t.service + ")";
    }
    return text;
}

void run_with_reviews(Story& s, fairway::Duration time) {
    for (const Moment end = s.now() + time; s.now() < end; s.report()) s.runs(2s);
}

} // namespace

TEST_CASE("alarms: a datacenter that dies and returns, a restart and a freeze add no entries") {
    Drill s{seven};
    s.runs(1min);
    s.kill("east");
    run_with_reviews(s, 90s);
    REQUIRE(s.alarm("approval"));
    s.restart(2s);
    run_with_reviews(s, 30s);
    REQUIRE(s.alarm("endpoint_unfit"));
    s.revive("east");
    run_with_reviews(s, 90s);
    REQUIRE_FALSE(s.alarm("endpoint_unfit"));
    REQUIRE(s.sets(Override::Kind::freeze, "", "").accepted);
    REQUIRE(s.alarm("frozen"));
    REQUIRE(s.ends(Override::Kind::freeze, "", "").accepted);
    CHECK(added(s) == "");
}

TEST_CASE("alarms: the drain of a dead datacenter ends the alarms of all its services with one entry") {
    Drill s{seven};
    s.runs(1min);
    s.kill("eu");
    s.runs(1min);
    REQUIRE(s.drain("", "eu").accepted);
    CHECK(added(s) == "-endpoint_unfit()");
    s.runs(10s);
    const Moment undrained = s.now();
    REQUIRE(s.undrain("", "eu").accepted);
    CHECK(added(s, undrained) == "+endpoint_unfit()");
}

TEST_CASE("alarms: the end of a partial failure is reported, although it has no transition of its own") {
    Drill s{sites(2, {{"shop", by_approval}})};
    s.runs(1min);
    s.application("east", saying::status(503));
    s.runs(20s);
    REQUIRE(s.alarm("partial_failure"));
    s.application_works("east");
    s.runs(2min);
    CHECK(s.count(Change::partial_failure) == 1);
    CHECK(added(s) == "-partial_failure(shop.gtm.example.com)");
}
