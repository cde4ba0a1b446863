// The reference of all alarms, which the runbook links of alerts point to. It has the content of
// docs/alarms.md.
#include "daemon/page/status.hpp"
#include "policies/report/alarm_texts.hpp"
#include "policies/report/alarms.hpp"

namespace fairway::daemon::page {

namespace {

/// The daemon does not serve the manual, so a Markdown link becomes its text and the name of its page.
std::string without_links(std::string text) {
    for (std::size_t middle; (middle = text.find("](")) != std::string::npos;) {
        const std::size_t begin = text.rfind('[', middle), end = text.find(')', middle);
        if (begin == std::string::npos || end == std::string::npos) break;
        text.insert(end, " in the manual");
        text.replace(middle, 1, " ");
        text.erase(begin, 1);
    }
    return text;
}

/// Escapes text from the alarm table, and renders its `code spans`.
std::string with_code_spans(std::string_view text) {
    std::string html;
    bool open = false;
    for (const char c : escape(without_links(std::string(text)))) {
        if (c == '`') html += (open = !open) ? "<code>" : "</code>";
        else html += c;
    }
    return open ? html + "</code>" : html;
}

std::string anchor_of(const policies::AlarmKind& kind) {
    return escape(kind.name.substr(0, kind.name.size() - (kind.name.ends_with('_') ? 1 : 0)));
}

std::string reference_entry(const policies::AlarmKind& kind) {
    using policies::Severity;
    const bool per_node = kind.name.ends_with('_');
    const Mood mood = kind.severity == Severity::critical  ? Mood::bad
                      : kind.severity == Severity::warning ? Mood::warn
                                                           : Mood::idle;
    return R"(<section class="reference" id=")" + anchor_of(kind) + "\"><h2>" + escape(kind.name) +
           (per_node ? "NODE " : " ") + state(mood, to_string(kind.severity)) + "</h2><p>" +
           with_code_spans(kind.meaning) + "</p><p><strong>Text:</strong> <q>" +
           escape(policies::usual_alarm_text(kind.name)) + "</q></p><p><strong>What to do:</strong> " +
           with_code_spans(kind.remedy) + "</p></section>\n";
}

} // namespace

std::string alarm_link(const policies::Alarm& alarm) {
    const policies::AlarmKind* kind = policies::find_alarm_kind(alarm.id);
    if (kind == nullptr) return escape(alarm.id);
    return "<a href=\"/docs/alarms.md#" + anchor_of(*kind) + "\">" + escape(alarm.id) + "</a>";
}

std::string alarm_reference(const Facts& f) {
    std::string html = "<h1>Alarms</h1>";
    for (const policies::AlarmKind& kind : policies::alarm_kinds()) html += reference_entry(kind);
    return frame(f, "Alarms", html);
}

} // namespace fairway::daemon::page
