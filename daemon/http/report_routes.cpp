// The routes from which operators read past incidents, their reports, and the traffic of a period.
#include "daemon/http/control_api.hpp"

#include "config/text.hpp"
#include "config/title.hpp"
#include "daemon/base/clock.hpp"
#include "daemon/report/incident_report.hpp"
#include "daemon/report/traffic_json.hpp"
#include "daemon/store/traffic_format.hpp"
#include "daemon/store/traffic_reader.hpp"
#include "policies/report/alarms.hpp"

#include <algorithm>

namespace fairway::daemon {

namespace {

struct RequestedPeriod {
    WallTime since{}, until{};
    std::string problem{};
};

RequestedPeriod requested_period(const HttpRequest& request, WallTime now) {
    RequestedPeriod period{.until = now};
    for (const auto& [key, time] : {std::pair("since", &period.since), std::pair("until", &period.until)}) {
        const std::string text = request.argument(key);
        if (const auto at = parse_moment(text, now)) *time = *at;
        else if (!text.empty())
            return {.problem = std::string(key) +
                               " must be a time such as 2026-11-20T07:00:00Z, or an age such as 2h"};
    }
    if (period.since >= std::min(period.until, now))
        period.problem = "since must be in the past, and before until";
    period.until = std::min(period.until, now);
    return period;
}

HttpResponse list_incidents(const HttpRequest& request, JournalReader& journal) {
    const WallTime now = clock_now().wall;
    const RequestedPeriod period = requested_period(request, now);
    if (!period.problem.empty()) return error(400, period.problem);
    const std::string text = request.argument("limit");
    const auto limit = text.empty() ? 50 : exact_integer<std::int64_t>(text).value_or(0);
    if (limit < 1 || limit > History::most)
        return error(400, "limit must be a number from 1 to " + std::to_string(History::most));
    // Without `until`, a clock that was set back must not hide anything.
    const WallTime until = request.argument("until").empty() ? WallTime::max() : period.until;
    return {200, incident_list_json(
                     past_events(journal, period.since, until, static_cast<std::size_t>(limit)), now)};
}

std::optional<WallTime> journal_fails_since(NewestReport& reports) {
    const auto report = reports.latest().report;
    if (!report) return std::nullopt;
    for (const policies::Alarm& a : report->alarms)
        if (a.id == policies::AlarmId::store && a.subject == journal_part) return report->at.wall_at(a.since);
    return std::nullopt;
}

HttpResponse write_report(const HttpRequest& request, JournalReader& journal, const std::string& node,
                          std::optional<WallTime> unwritten_since) {
    const WallTime now = clock_now().wall;
    const RequestedPeriod period = requested_period(request, now);
    const std::string id = request.argument("id");
    if (!period.problem.empty()) return error(400, period.problem);
    if (id.empty() == request.argument("since").empty() ||
        (!id.empty() && !request.argument("until").empty()))
        return error(400, "give either id, or since with an optional until");
    ReportSubject subject{.event = {},
                          .since = period.since,
                          .until = period.until,
                          .now = now,
                          .node = node,
                          .unwritten_since = unwritten_since};
    subject.traffic = [&](WallTime since, WallTime until) {
        return read_traffic(traffic_file_beside(journal.file()), {since, until, now});
    };
    if (!id.empty()) subject.event = find_past_event(journal, id);
    if (!id.empty() && !subject.event)
        return error(404,
                     "the journal has no incident or drill " + id + ". To list them: fairwayctl incidents");
    return {200, incident_report_json(journal, subject)};
}

/// The figures of the status page's graphs, which anybody may read.
HttpResponse show_traffic(const HttpRequest& request, const History& history, NewestReport& reports) {
    const WallTime now = clock_now().wall;
    const RequestedPeriod period = requested_period(request, now);
    if (!period.problem.empty()) return error(400, period.problem);
    if (request.argument("since").empty()) return error(400, "since is missing. Give an age such as 2h");
    const std::string typed = request.argument("service");
    const auto title = Title::parse(trimmed(typed));
    const std::string service = typed.empty() || !title ? typed : title->to_string();
    try {
        const Traffic traffic =
            read_traffic(traffic_file_beside(history.file()), {period.since, period.until, now, service});
        if (!service.empty() && traffic.sites.empty()) {
            const auto report = reports.latest().report;
            if (report && std::ranges::count(report->services, service, &policies::ServiceReport::name) == 0)
                return error(404, "there is no service " + service);
        }
        return {200, traffic_json(traffic)};
    } catch (const std::runtime_error& e) {
        return error(503, std::string("the traffic cannot be read: ") + e.what());
    }
}

/// These routes can read the whole journal, and quote targets and hooks, so they are for operators only.
template<class Answer> Routes::Handler journal_route(History& history, Answer answer) {
    return [&history, answer](const HttpRequest& request, const Asker&) {
        if (request.anybody)
            return error(403, "reports are available on the control socket and by remote control");
        try {
            JournalReader journal(history.file(), JournalReader::View::snapshot);
            return answer(request, journal);
        } catch (const std::runtime_error& e) {
            return error(503, std::string("the journal cannot be read: ") + e.what());
        }
    };
}

} // namespace

void add_report_routes(Routes& routes, History& history, NewestReport& reports, const std::string& node) {
    constexpr auto queue = RouteOptions::Queue::comparisons; // so that `status` does not wait behind a report
    routes.add("GET /v1/traffic", {.parameters = {"since", "until", "service"}},
               [&](auto& request, auto&) { return show_traffic(request, history, reports); });
    routes.add("GET /v1/incidents", {.queue = queue, .parameters = {"since", "until", "limit"}},
               journal_route(history, list_incidents));
    routes.add("GET /v1/report", {.queue = queue, .parameters = {"id", "since", "until"}},
               journal_route(history, [node, &reports](const HttpRequest& request, JournalReader& journal) {
                   return write_report(request, journal, node, journal_fails_since(reports));
               }));
}

} // namespace fairway::daemon
