// The log tells an incident when it has lasted for a moment, and again only when something else came of it.
#include "daemon/log/incidents.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::daemon;
using namespace fairway::policies;
using namespace std::chrono_literals;

namespace {

Incident dead_east(const std::string& outcome) {
    return {.id = "datacenter-east",
            .severity = Severity::critical,
            .text = "East is down since 15:43 UTC.",
            .outcome = outcome,
            .since = Instant(1h),
            .kind = IncidentKind::datacenter};
}

struct LoggedIncidents {
    IncidentTracker tracker{{}, Instant(1h)};

    /// The lines of a step, each with its severity.
    std::string step(std::vector<Incident> causes, std::chrono::milliseconds t) {
        Report report{.at = {Instant(1h) + t, WallTime(1'760'000'000'000ms) + t},
                      .incidents = std::move(causes)};
        std::string text;
        for (const auto& event : tracker.update(report).events) {
            const IncidentLine line = incident_line(event);
            text += std::string(to_string(line.severity)) + " " + logfmt(line.id, line.fields) + "\n";
        }
        return text;
    }
};

} // namespace

TEST_CASE("an incident is a line when it begins, when something else came of it, and when it ends") {
    LoggedIncidents log;
    const std::vector moved{dead_east("1 service is answered elsewhere.")};
    CHECK(log.step({dead_east("1 service is down.")}, 0s).empty()); // services still move
    CHECK(log.step(moved, 1s).empty());
    CHECK(log.step(moved, 5s).starts_with(
        "critical msg=incident-began incident=datacenter-east text=\"East is down since 15:43 UTC.\" "
        "outcome=\"1 service is answered elsewhere.\""));
    CHECK_FALSE(log.tracker.waits());

    auto later = moved;
    later[0].text = "East is down since 20 November, 15:43 UTC."; // the same, a day later
    log.step(later, 10s);
    CHECK(log.step(later, 20s).empty());

    later[0].next = {"fairwayctl approve shop:e1:west"};
    log.step(later, 30s);
    const std::string changed = log.step(later, 40s);
    CHECK(changed.starts_with("critical msg=incident-changed incident=datacenter-east "));
    CHECK(changed.find("next=\"fairwayctl approve shop:e1:west\"") != std::string::npos);

    log.step({}, 60s);
    CHECK(log.step({}, 70s).starts_with(
        "info msg=incident-ended incident=datacenter-east text=\"Resolved after 1m: East is down"));
    CHECK(log.tracker.empty());
}

TEST_CASE("what lasts for a moment only is no incident in the log, and planned work is a notice") {
    LoggedIncidents log;
    log.step({dead_east("")}, 0s);
    CHECK(log.step({}, 2s).empty());
    CHECK(log.step({}, 20s).empty());
    CHECK(log.tracker.empty());
    auto drain = dead_east("");
    drain.planned = true;
    log.step({drain}, 30s);
    CHECK(log.step({drain}, 40s).starts_with("info msg=incident-began"));
}
