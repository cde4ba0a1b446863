#include "daemon/alerts/incident_message.hpp"

#include "daemon/json/incident_records.hpp"
#include "daemon/json/parts.hpp"
#include "policies/incidents/switch_notes.hpp"

namespace fairway::daemon {

namespace {

/// Slack splits a message of more than 4,000 characters.
std::string first_lines(const std::string& text, std::size_t most) {
    if (text.size() <= most) return text;
    const std::size_t end = text.rfind('\n', most);
    return text.substr(0, end == text.npos ? most : end) + "\n...";
}

/// In Slack these three characters make mentions and links, and a probe's output may contain them.
std::string slack_escaped(std::string_view text) {
    std::string escaped;
    for (const char c : text) {
        if (c == '&') escaped += "&amp;";
        else if (c == '<') escaped += "&lt;";
        else if (c == '>') escaped += "&gt;";
        else escaped += c;
    }
    return escaped;
}

std::string chat_text(const policies::StoredIncident& i, const policies::PageText* page) {
    if (i.ended) {
        constexpr std::size_t most_services = 10;
        std::string text = "Resolved after " + brief(std::max(*i.ended, i.since) - i.since) + ": " + i.text;
        for (const std::string& line :
             {switches_text(i.switches, *i.ended, most_services), way_back(i.switches)})
            if (!line.empty()) text += "\n" + line;
        return text;
    }
    if (!page) return "No longer needs attention: " + i.text;
    constexpr std::size_t most_summary = 800, most_description = 2400;
    std::string text = (i.page->severity == policies::Severity::critical ? "Critical: " : "Warning: ") +
                       first_lines(page->summary, most_summary);
    if (!page->description.empty()) text += "\n" + first_lines(page->description, most_description);
    if ((text + "\n").find("\n" + page->command + "\n") == text.npos) text += "\nNext:\n" + page->command;
    if (!page->status_url.empty()) text += "\nStatus: " + page->status_url;
    return text + "\nRunbook: " + page->runbook_url;
}

} // namespace

std::string incident_message(const policies::IncidentTracker::Event& event, const policies::PageText* page,
                             const policies::Report& report) {
    std::string body = parts::dump({{"text", slack_escaped(chat_text(event.incident, page))},
                                    {"node", report.node},
                                    {"event", to_string(event.kind)},
                                    {"status_url", page ? page->status_url : report.status_url},
                                    {"runbook_url", page ? page->runbook_url : ""}});
    body.pop_back();
    return body + R"(,"incident":)" + incident_json(event.incident) + "}";
}

} // namespace fairway::daemon
