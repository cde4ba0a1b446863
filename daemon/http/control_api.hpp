// The routes of the control API, of monitoring and of the status page, in groups. Each function registers one
// group.
//
// The handlers keep the references that they are given, so the listeners must close before those parts end.
// They use a part that belongs to the control thread only through ControlThread.
#pragma once

#include "daemon/base/liveness.hpp"
#include "daemon/controller/operators.hpp"
#include "daemon/http/history.hpp"
#include "daemon/http/listeners.hpp"
#include "daemon/http/routes.hpp"
#include "daemon/kubernetes/kubernetes_clusters.hpp"
#include "daemon/lifecycle/handover.hpp"
#include "daemon/teams/team_store.hpp"
#include "probes/push.hpp"
#include "probes/worker.hpp"

namespace fairway::daemon {

/// Reading the largest configuration, with all its checks, takes less than this.
inline constexpr Duration loading_timeout = 60s;

/// Copies the optional `reason` of a request to `asker`. Returns the response if it is invalid.
std::optional<HttpResponse> read_reason(const JsonValue& body, Asker& asker);

/// /healthz, /readyz, /status, /v1/status and /v1/version. `also_awaited` has lines for /readyz.
void add_status_routes(Routes& routes, NewestReport& reports, const Liveness& liveness, const About& about,
                       std::function<std::string()> also_awaited = {});

struct MetricSources {
    NewestReport& reports;
    const Metrics& metrics;
    const CarriedCounters& carried;
    const DnsFront& front;
    const Alerts& alerts;
    const probes::ProbeWorker& worker;
    const HttpListeners& listeners;
    const KubernetesClusters& kubernetes;
    std::function<std::vector<SecondaryVitals>()> secondaries;
};
void add_metrics_route(Routes& routes, MetricSources from);

/// The status page with its assets, and /v1/history.
void add_page_routes(Routes& routes, ControlThread& control, NewestReport& reports,
                     const Operators& operators, History& history, const std::string& node);

/// /v1/incidents and /v1/report.
void add_report_routes(Routes& routes, History& history, NewestReport& reports, const std::string& node);

/// /v1/explain, and the commands of daemon/json/requests.cpp.
void add_command_routes(Routes& routes, ControlThread& control, OperatorRequests& operators);

/// /v1/reload, /v1/upgrade and /v1/kubernetes-accept.
void add_admin_routes(Routes& routes, ControlThread& control, Loader& loader, Handover& handover,
                      KubernetesClusters& kubernetes, Recorder& recorder);

struct TeamRouteParts {
    const TeamStore& store;
    ControlThread& control;
    const Controller& controller;
};
/// /v1/names and /v1/acme.
void add_team_routes(Routes& routes, const TeamRouteParts& parts);

/// /v1/test-page.
void add_test_page_route(Routes& routes, ControlThread& control, Alerts& alerts, Recorder& recorder);

/// /v1/what-if, /v1/baseline and /v1/compare. `configuration` is the file that the daemon was started with.
void add_preview_routes(Routes& routes, ControlThread& control, const Controller& controller, Loader& loader,
                        NewestReport& reports, DnsFront& front, const std::string& configuration);

/// /v1/latency receives measured round-trip times, and lists the known ones.
void add_latency_routes(Routes& routes, ControlThread& control, const Controller& controller,
                        Learner& learner, Recorder& recorder);

/// /v1/push/CHECK receives the report of a datacenter about itself.
void add_push_route(Routes& routes, ControlThread& control, const Controller& controller,
                    probes::PushDesk& reports);

/// /v1/zone lists the zones and names that are served.
void add_zone_route(Routes& routes, ControlThread& control, const DnsFront& front,
                    const Controller& controller);

} // namespace fairway::daemon
