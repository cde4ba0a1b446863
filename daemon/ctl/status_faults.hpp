// The incidents and alarms at the top of a detailed status. With a NAME, each fault is stated once.
#pragma once

#include "daemon/ctl/command.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace fairway::ctl {

/// What the top of the status has reported, so that the tables below it do not repeat it.
class StatedFaults {
  public:
    void add(const std::string& service, const std::string& text);
    /// The sentences of a text about this service that are new.
    std::string rest_of(const std::string& service, const std::string& text) const;

    void add_target(const daemon::JsonValue& member) { targets_.insert(member.text("id")); }
    bool has_target(const daemon::JsonValue& member) const { return targets_.contains(member.text("id")); }
    void add_approval(const std::string& service) { approvals_.insert(service); }
    bool has_approval(const std::string& service) const { return approvals_.contains(service); }
    void add_incident(const daemon::JsonValue& incident) { incidents_.insert(incident.text("id")); }
    bool has_incident(const std::string& id) const { return incidents_.contains(id); }

  private:
    std::set<std::string> approvals_, incidents_;
    std::map<std::string, std::set<std::string>> clauses_; ///< by service
    std::set<std::string> targets_;
};

/// The target passes, but its check could not read everything.
bool is_incomplete(const daemon::JsonValue& member);
/// The alarms of what was named and of its targets, the worst first.
std::vector<daemon::JsonValue> requested_alarms(const Context& c, const daemon::JsonValue& report);
/// Removes the alarms that only repeat the error of a target, which its incident or its row reports.
void drop_target_alarms(std::vector<daemon::JsonValue>& alarms, const daemon::JsonValue& report,
                        StatedFaults& stated);

void show_alarm(Context& c, const daemon::JsonValue& alarm, const daemon::JsonValue& report,
                const StatedFaults& stated = {});
/// Each incident with its alarms and commands, and then the remaining alarms.
void show_faults_once(Context& c, const daemon::JsonValue& report, std::vector<daemon::JsonValue> alarms,
                      StatedFaults& stated);

} // namespace fairway::ctl
