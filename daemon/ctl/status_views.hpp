// The two forms of `fairwayctl status`: what a person needs first, in 80 columns, and everything.
#pragma once

#include "daemon/ctl/command.hpp"
#include "daemon/ctl/status_faults.hpp"
#include "daemon/json/trailing_command.hpp"

namespace fairway::ctl {

inline constexpr std::size_t most_status_incidents = 15;

/// Is it what was asked for: the service, or the datacenter, or was nothing named?
bool asked_for(const Context& c, const std::string& service, const std::string& datacenter);
/// Does the service, or one of its datacenters, have the name that was asked for?
bool service_asked_for(const Context& c, const daemon::JsonValue& service);
/// Is the incident or the member about what was named, if anything was?
bool touches(const Context& c, const daemon::JsonValue& entry);

std::string state_of(const daemon::JsonValue& service); ///< in a word or two
Colour colour_of(const daemon::JsonValue& service);     ///< by its state and by its alarms
/// Pending approvals first, then critical, warning and healthy services, each by name.
std::vector<daemon::JsonValue> by_urgency(const std::vector<daemon::JsonValue>& services);
/// For how long a service is in its state; empty while it is well, when nobody needs to know.
std::string lasting(const daemon::JsonValue& service, const std::string& now);

/// Where the runbook would not start by itself if the followed site died now, and why. `chosen`: also where
/// it never would, because the configuration says so.
void show_automatic_failovers(Context& c, const daemon::JsonValue& report, bool chosen,
                              const StatedFaults& stated = {});
/// The age of the latency map and the GeoIP databases, and the share of clients that they did not locate.
void show_locating(Context& c, const daemon::JsonValue& report);
/// Lists the Kubernetes objects whose requests are refused.
void show_ignored(Context& c, const daemon::JsonValue& report);
/// What the running hooks have reported of their work.
void show_progress(Context& c, const daemon::JsonValue& report);
void show_no_services(Context& c);
void show_drill(Context& c, const daemon::JsonValue& report);
/// What is wrong, by its cause, with the commands that wait; of what was named, if anything was.
void show_incidents(Context& c, const daemon::JsonValue& report);
void show_incident_text(Context& c, const daemon::JsonValue& incident, const std::string& outcome,
                        const daemon::JsonValue& report);
/// The commands of an incident, each below its condition, except those that are `printed` already.
void show_commands(Context& c, const daemon::JsonValue& incident, const std::set<std::string>& printed = {});
/// Separates the command that `promote_failed` quotes. `id` is that of the alarm or the incident with this
/// text.
daemon::MessageParts split_hook_command(const std::string& id, const std::string& text);
/// The text of an alarm without the offers at its end.
std::string alarm_prose(const daemon::JsonValue& alarm);

void show_brief(Context& c, const daemon::JsonValue& report);
void show_wide(Context& c, const daemon::JsonValue& report);
void show_cluster(Context& c, const daemon::JsonValue& report); ///< who sees what

} // namespace fairway::ctl
