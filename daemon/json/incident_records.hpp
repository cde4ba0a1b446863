// Stored incidents as JSON: for the journal and webhooks, for state.db, and for the other nodes of a cluster.
#pragma once

#include "policies/incidents/stored_incident.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace fairway::daemon {

/// What readers are shown.
std::string incident_json(const policies::StoredIncident& incident);

/// The same with what the next process needs to continue the incident and its page.
std::string incident_record(const policies::StoredIncident& incident);
/// Returns nullopt for a record that is not one of these.
std::optional<policies::StoredIncident> parse_incident_record(std::string_view record);

std::string incident_news_json(const policies::IncidentNews& news);
std::optional<policies::IncidentNews> parse_incident_news(std::string_view json);

} // namespace fairway::daemon
