// Sends alarms to Alertmanager, and transitions or incidents to webhooks. Each target is a job of the HTTP
// client, so a slow target delays neither the control thread nor another target.
//
// counts() may be called by any thread. Everything else belongs to the control thread.
#pragma once

#include "daemon/base/notification_counts.hpp"
#include "daemon/client/client.hpp"
#include "daemon/log/log.hpp"
#include "daemon/report/newest_report.hpp"
#include "policies/incidents/incident_tracker.hpp"

#include <memory>
#include <mutex>
#include <vector>

namespace fairway::daemon {

class Alerts {
  public:
    /// `log` must outlive the client.
    Alerts(client::Client& client, NewestReport& reports, const Log& log);
    ~Alerts(); ///< what is not sent yet is not sent any more

    /// Replaces all targets, if they are others than before. `node` is who we say we are.
    void configure(const AlertSettings& settings, const std::string& node);

    /// Something happened: `transition` is its JSON, `id` its number.
    void happened(std::uint64_t id, const std::shared_ptr<const std::string>& transition);

    /// `report` is the one in which the tracker has found these events.
    void incidents_changed(std::span<const policies::IncidentTracker::Event> events,
                           const policies::Report& report);

    std::vector<NotificationCounts> counts() const;
    /// Names the targets that refuse messages or have been unreachable for a while; empty: there is none.
    std::string trouble(Instant now) const;

  private:
    struct Target;
    class Sender;
    class Alertmanager;
    class Webhook;
    client::Client& client_;
    NewestReport& reports_;
    const Log& log_;
    AlertSettings settings_;
    std::vector<std::unique_ptr<client::Job<Alertmanager>>> alertmanagers_;
    std::vector<std::unique_ptr<client::Job<Webhook>>> webhooks_, incident_webhooks_;
    mutable std::mutex mutex_; ///< guards targets_
    std::vector<std::shared_ptr<Target>> targets_;
};

} // namespace fairway::daemon
