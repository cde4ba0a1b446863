// The message that a webhook with `format: incidents` is posted. Slack's incoming webhooks, and the chats
// that imitate them, show its `text` and ignore the other fields.
#pragma once

#include "policies/incidents/incident_tracker.hpp"
#include "policies/incidents/page_text.hpp"

#include <string>

namespace fairway::daemon {

/// `page` is the text of the incident's page, or null if the page has ended.
std::string incident_message(const policies::IncidentTracker::Event& event, const policies::PageText* page,
                             const policies::Report& report);

} // namespace fairway::daemon
