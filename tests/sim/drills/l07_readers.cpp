// A name for the readers of a database, and a service with one site under maintenance (L7, L19).
#include "tests/sim/drill.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

std::string with_readers(int count, const std::string& policy = "weighted") {
    const std::string readers = "policy: " + policy +
                                "\nstateful: {name: standby, type: postgres, port: 5432, "
                                "user: fairway, dbname: postgres, role: standby, max_lag: 10s}\n";
    return sites(count, {{"shop", automatic}, {"reads", readers}});
}

bool has_alarm_for(const Story& s, const std::string& service) {
    return std::ranges::any_of(s.report().alarms, [&](const policies::Alarm& a) {
        return a.service.starts_with(service) && a.severity > policies::Severity::info;
    });
}

} // namespace

TEST_CASE("L7: a working primary gets no readers beside a standby, and raises nothing") {
    Drill s{with_readers(2)};
    s.runs(2min);
    CHECK(s.answers("reads") == "west");
    CHECK_FALSE(s.named("reads", "east", Moment{}));
    CHECK_FALSE(has_alarm_for(s, "reads"));
    for (const Entry& e : s.journal()) CHECK(e.what.transition.severity == policies::Severity::info);
}

TEST_CASE("L7: the primary serves the readers while no standby can") {
    for (const std::string policy : {"weighted", "active_passive"}) {
        Drill s{with_readers(2, policy)};
        s.runs(1min);
        s.database("west").crash();
        s.runs(5s);
        CHECK(s.answers("reads") == "east");
        CHECK(has_alarm_for(s, "reads"));
        CHECK_FALSE(s.alarm("all_down"));
        s.database("west").recover();
        s.runs(1min);
        CHECK(s.answers("reads") == "west");
    }
}

TEST_CASE("L7: the readers follow the standbys through a failover") {
    Drill s{with_readers(2)};
    s.runs(1min);
    const Moment lost = s.kill("east");
    s.runs(2min);
    REQUIRE(s.answers("shop") == "west");
    CHECK(s.moves("reads", lost) == 0);
    CHECK_FALSE(s.critical("reads", lost));
    s.revive("east");
    s.database("east").rejoin();
    s.runs(2min);
    CHECK(s.answers("reads") == "east");
    CHECK_FALSE(has_alarm_for(s, "reads"));
}

TEST_CASE("L7: the only standby can be drained, because the primary takes its readers") {
    Drill s{with_readers(2)};
    s.runs(1min);
    CHECK(s.drain("reads", "west").accepted);
    s.runs(1s);
    CHECK(s.answers("reads") == "east");
}

TEST_CASE("L1: for readers, `max_lag` limits what a standby has applied") {
    Drill s{with_readers(3)};
    s.runs(1min);
    REQUIRE(s.answers("reads") == "eu+west");
    s.database("west").applies_from = s.now() + 1h;
    s.runs(30s);
    CHECK(s.answers("reads") == "eu");
}

TEST_CASE("L19: the only site of a service keeps its answer under maintenance, and its failure is planned") {
    Drill s{sites(1, {{"www", weighted}})};
    s.runs(1min);
    const policies::SetOverride work{.scope = {"", "east"},
                                     .reason = "power",
                                     .lasts = 10min,
                                     .kind = policies::Override::Kind::maintenance};
    REQUIRE(s.command(work).accepted);
    const Moment began = s.application("east", saying::refused());
    s.runs(5min);
    CHECK(s.answers("www") == "east");
    CHECK_FALSE(s.critical("www", began));
    CHECK_FALSE(has_alarm_for(s, "www"));
    s.runs(6min);
    CHECK(s.alarm("all_down"));
}
