// What one Alertmanager has to be sent: every current alert, repeatedly, and the end of each until it has
// been accepted.
//
// It remembers what is owed instead of a queue of messages, so it stays bounded however long the receiver is
// unreachable. It belongs to one thread.
#pragma once

#include "policies/report/report.hpp"

#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace fairway::daemon {

struct Alert {
    using Fields = std::map<std::string, std::string>;
    Fields labels, annotations; ///< without empty values; `instance` only if it is not this node
    Instant since{};
    policies::IncidentPage::Delivery delivery = policies::IncidentPage::Delivery::always;
    std::string resolution{}; ///< as in PageText
    bool outdated = false;    ///< as in IncidentPage
};

/// The alerts that stand for incidents: the pages, each cause that no page stands for, and dead datacenters.
/// packaging/prometheus/fairway-rules.yml makes the same of the metrics.
std::vector<Alert> incident_alerts(const policies::Report& report);

class AlarmLedger {
  public:
    /// Ended alarms that were not sent yet; beyond it the oldest are forgotten, which costs Alertmanager
    /// the time that an alarm takes to expire there.
    static constexpr std::size_t most_ended = 10'000;
    static constexpr std::size_t batch = 256; ///< alarms a message, as Prometheus sends them

    /// The open pages that any Alertmanager has accepted. The members of an Alertmanager cluster notify in
    /// turn, without end, while each has a page that the other lacks. So all ledgers of a node share this.
    using AcceptedPages = std::shared_ptr<std::set<Alert::Fields>>;

    /// `node` is the label "instance".
    explicit AlarmLedger(std::string node,
                         AcceptedPages accepted = std::make_shared<AcceptedPages::element_type>())
        : node_(std::move(node)), accepted_(std::move(accepted)) {}

    /// The alarms and incidents there are now. True if one has begun or ended. `steady`: the Alertmanager has
    /// accepted all messages for a while. `muted` only explains why a page ends.
    /// An alert about one of `services` that a team owns gets the label `team`.
    bool update(std::span<const policies::Alarm> alarms, Now now, std::vector<Alert> incidents = {},
                bool steady = true, std::span<const policies::Alarm> muted = {},
                std::span<const policies::ServiceReport> services = {});
    /// Call it after update(), with the groups whose pages this Alertmanager lacks and is not sent. It would
    /// report the end of an earlier revision as the end of the incident.
    void drop_ends(const std::set<std::string>& groups);
    bool empty() const { return entries_.empty(); }

    /// Takes over this node's alerts from a response to GET /api/v2/alerts. The next update() ends those that
    /// only the previous process had.
    void adopt(std::string_view response, Now now);

    /// Bodies for Alertmanager's API v2. A current alert ends after `expires`, unless it is sent again.
    /// Times follow the clock as it is now, which may have been set since: Alertmanager refuses an alert
    /// that ends before it begins (its types.Alert.Validate). Incidents begin first and end last, so that
    /// their alarms are inhibited throughout.
    std::vector<std::string> messages(Now now, Duration expires) const;
    void heard(); ///< all of the last messages were accepted

  private:
    struct Entry {
        Alert::Fields annotations;
        Instant starts{};
        std::optional<Instant> ended;
        bool paused = false;    ///< it is neither repeated nor ended for now
        bool delivered = false; ///< it was accepted as firing
        bool sure = true;       ///< other nodes may have delivered it
        std::string first_summary{}, resolution{};
    };
    void end_missing(const std::set<const Entry*>& current, Now now, bool steady, bool abstains,
                     std::span<const policies::Alarm> muted);
    void forget_oldest();
    std::string node_;
    AcceptedPages accepted_;
    std::map<Alert::Fields, Entry> entries_; ///< by labels
};

} // namespace fairway::daemon
