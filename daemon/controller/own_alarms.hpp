// The alarms of the daemon about itself: its configuration, its files, its certificate and the process that
// runs hooks. Alarms about services are decided in policies/.
//
// Belongs to the control thread, except where a function says otherwise.
#pragma once

#include "daemon/controller/controller.hpp"
#include "daemon/hooks/link.hpp"
#include "daemon/log/log.hpp"
#include "daemon/report/newest_report.hpp"
#include "policies/clock_evidence.hpp"
#include "policies/report/alarms.hpp"
#include "policies/zones/keys.hpp"
#include "probes/async/loop.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>

namespace fairway::daemon {

class OwnAlarms {
  public:
    /// Reads from the journal beside `state_file` which alarms the previous process left open.
    OwnAlarms(Loop& loop, Log& log, Controller& controller, NewestReport& reports, std::string state_file);

    /// The configuration file is not what is served, and why; or it is, and `why` is empty.
    void configuration(const std::string& file, OperatorMessage why, bool at_start = false);
    /// A start serves the file, although a reload would refuse it.
    void faulty_configuration(const std::string& file, const std::string& why);
    /// The configuration that is served cannot be kept for a later start, and why; or it is kept. Any thread.
    void configuration_copy(const std::string& error);
    /// A newer version has stored records that this one does not know. `until`: the last of them expires.
    void unknown_state(std::span<const std::string> sentences, WallTime until);
    /// The process that runs hooks has died, or a new one could not be started.
    void hook_helper(const HookLink::Loss& loss);
    /// A reader asked for the status page by a name that is not ours. Any thread.
    void unknown_host(const std::string& name);
    void hosts_configured() { end(policies::AlarmId::http_host); }
    /// Remote control answers nobody, or keeps its old certificate and tokens.
    void remote_control(policies::Severity severity, const OperatorMessage& why);
    void remote_control_loaded() { end(policies::AlarmId::remote_control); }
    /// A condition of the cluster's, by its policies::alarm_name(); without a text it is over.
    void cluster(const std::string& id, const OperatorMessage& text);

    /// A Kubernetes cluster cannot be watched, or misses too much; without a text that is over.
    void kubernetes(const std::string& datacenter, const OperatorMessage& text);
    /// With signed zones, when the last process was `alive`: signatures go by the clock.
    void signs(std::optional<WallTime> alive);
    /// `invalid`: the zones that are served without valid signatures now. `error`: why the last renewal
    /// failed. Call it at an interval.
    void signatures(const std::vector<std::string>& invalid, const std::string& error);
    /// The keys that the configuration in force has dropped.
    void zone_keys(const policies::KeyLosses& losses);
    /// What the clocks of others say of ours.
    void clocks(std::span<const Observation> batch) { clocks_.add(batch, loop_.now()); }
    /// Objects of clusters that have joined services are no endpoints yet, and why; or they are, and `why` is
    /// empty.
    void kubernetes_joins(const std::string& why);
    /// A replaced latency map or GeoIP database cannot be read, and why; or `why` is empty. Adds the faults
    /// of the model in force.
    void data_files(const std::string& why);

    /// Why a receiver of alerts accepts no messages; or `why` is empty. `no_pager`: no Alertmanager does.
    void notifications(const std::string& why, bool no_pager);

    /// Checks what changes without an event, and has the controller review all alarms. Call it at an
    /// interval. `certificate_ends`: that of remote control.
    void review(std::optional<WallTime> certificate_ends);

  private:
    /// As Controller::alarm().
    bool set(policies::Alarm alarm, bool announced = false);
    /// An alarm about something that is over: people have to see it all the same.
    void raise_for(Duration time, policies::AlarmId id, const std::string& text);
    void end(policies::AlarmId id);
    void review_descriptors();
    void review_addresses();
    void review_clock();
    void review_state_file();
    void review_space();
    void review_certificate(std::optional<WallTime> ends);

    Loop& loop_;
    Log& log_;
    Controller& controller_;
    NewestReport& reports_;
    const std::string state_file_;
    std::map<policies::AlarmId, Instant> ends_; ///< of alarms that end by themselves
    std::pair<std::uint64_t, std::uint64_t>
        in_use_; ///< device and number of the state file; zero: not seen yet
    policies::ClockEvidence clocks_;
    bool started_on_other_ = false; ///< no file has been accepted since a start with an earlier one
    std::optional<Instant> address_missing_since_;
    std::optional<Instant> invalid_since_; ///< unset: all signatures are valid
    std::optional<WallTime>
        zero_; ///< the time of day when the loop's clock was zero; it changes if one is set
};

} // namespace fairway::daemon
