// The routes from which programs read the state of the daemon.
#include "daemon/http/control_api.hpp"

#include "daemon/base/clock.hpp"
#include "daemon/report/first_answers.hpp"

namespace fairway::daemon {

namespace {

HttpResponse health(const Liveness& liveness) {
    if (!liveness.is_stuck(clock_now().mono)) return {200, "ok\n", plain_text};
    return {503, "the control thread is stuck, so answers no longer change. Restart fairwayd\n", plain_text};
}

HttpResponse readiness(NewestReport& reports, const std::string& also_awaited) {
    const auto latest = reports.latest_for_strangers();
    if (!latest.report) return no_report();
    const std::string undecided = also_awaited + awaited_answers(*latest.report);
    if (!undecided.empty()) return {503, undecided, plain_text};
    std::string text = "ready\n"; // and what ails this node itself, which goes on answering all the same
    for (const auto& a : latest.report->alarms)
        if (a.service.empty() && a.datacenter.empty()) text += "but " + a.id + ": " + a.text + "\n";
    return {200, std::move(text), plain_text};
}

}

void add_status_routes(Routes& routes, NewestReport& reports, const Liveness& liveness, const About& about,
                       std::function<std::string()> also_awaited) {
    const RouteOptions probe{.queue = RouteOptions::Queue::none, .monitoring = true};
    routes.add("/healthz", probe, [&](auto&, auto&) { return health(liveness); });
    routes.add("/readyz", probe, [&reports, more = std::move(also_awaited)](auto&, auto&) {
        return readiness(reports, more ? more() : "");
    });
    routes.add("/status", {}, [&](auto&, auto&) {
        const auto latest = reports.latest_for_strangers();
        return latest.report ? HttpResponse{.shared = reports.json(latest.report)} : no_report();
    });
    routes.add("GET /v1/status", {}, [&](auto& request, auto&) {
        const auto latest = request.anybody ? reports.latest_for_strangers() : reports.latest();
        const bool current = latest.report && latest.age < ControlThread::timeout;
        if (!current) return busy();
        const StatusView view{request.argument("view") == "summary", request.argument("service")};
        if (!view.summary && view.service.empty()) return HttpResponse{.shared = reports.json(latest.report)};
        return HttpResponse{200, unmarked(to_json(*latest.report, view))};
    });
    routes.add("GET /v1/version", {.queue = RouteOptions::Queue::none}, [about](auto&, auto&) {
        return HttpResponse{200, to_json(about)};
    });
}

void add_metrics_route(Routes& routes, MetricSources from) {
    routes.add("/metrics", {.queue = RouteOptions::Queue::metrics, .monitoring = true}, [from](auto&, auto&) {
        const auto latest = from.reports.latest();
        if (!latest.report) return no_report();
        const Vitals vitals{from.front.counts(),      from.front.answers(),
                            from.alerts.counts(),     from.worker.lag(),
                            from.listeners.streams(), from.listeners.refused_tokens(),
                            from.kubernetes.vitals(), from.secondaries()};
        return HttpResponse{200, from.carried.over(from.metrics.text(*latest.report, vitals, latest.age)),
                            "text/plain; version=0.0.4; charset=utf-8"};
    });
}

} // namespace fairway::daemon
