// What Prometheus scrapes. States come from the report of the moment, counts from the transitions and the DNS
// workers.
//
// A state is one series of value 1 whose label names it, so that "undecided" is never read as up or down.
// Counting belongs to the control thread, the text to whichever thread serves it.
#pragma once

#include "daemon/base/logged_transition.hpp"
#include "daemon/base/notification_counts.hpp"
#include "daemon/base/secondary_vitals.hpp"
#include "daemon/kubernetes/kubernetes_clusters.hpp"
#include "daemon/serving/answer_counts.hpp"
#include "dns/answers/counters.hpp"
#include "dns/signing/signing.hpp"
#include "policies/engine/engine.hpp"

#include <memory>
#include <span>
#include <string>

namespace fairway::daemon {

/// What the DNS workers have counted since the start.
struct DnsCounts {
    dns::Counts udp, tcp;
    std::uint64_t signatures = 0;
    std::vector<dns::SignatureExpiry> expiries{};
    std::uint64_t by_location(dns::Location l) const {
        return udp.by_location[static_cast<std::size_t>(l)] + tcp.by_location[static_cast<std::size_t>(l)];
    }
};

/// What is not in the report: asked of whoever does the work.
struct Vitals {
    DnsCounts dns;
    AnswerCounts::Totals answers;
    std::vector<NotificationCounts> notifications;
    Duration probe_lag{};       ///< how late the looks' timers were at worst in the last 10 to 20 s
    unsigned event_streams = 0; ///< readers of /v1/events
    std::uint64_t refused_tokens = 0;
    std::vector<KubernetesVitals> kubernetes{};
    std::vector<SecondaryVitals> secondaries{};
};

class Metrics {
  public:
    Metrics();
    ~Metrics();
    /// What probes saw, of the engine's members: how long they took, by kind and datacenter.
    void seen(std::span<const Observation> batch, const policies::Engine& engine);
    void happened(const LoggedTransition& h);
    void answered(const AnswerCause& t, Instant published);

    /// `age`: of the report, when control could not make a fresh one.
    std::string text(const policies::Report& report, const Vitals& vitals, Duration age) const;

  private:
    struct State;
    std::unique_ptr<State> state_;
};

} // namespace fairway::daemon
