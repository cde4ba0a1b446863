// Single lines of the journal: the transitions below an entry of the timeline, and the list of all of them.
#include "config/sentence.hpp"
#include "daemon/json/value.hpp"
#include "daemon/page/status.hpp"

#include <algorithm>

namespace fairway::daemon::page {

namespace {

std::string who(const JournalEntry& e) { return e.who.empty() ? e.from : e.who; }

/// The id of an event, in words.
std::string event_title(std::string what) {
    if (what == "member-up") return "check healthy";
    if (what == "member-down") return "check unhealthy";
    if (what == "endpoint-fit") return "endpoint healthy";
    if (what == "endpoint-unfit") return "endpoint unhealthy";
    if (what == "stale-claim" || what == "two-primaries") return "split brain";
    if (what.ends_with("-over") && what != "handed-over")
        what = event_title(what.substr(0, what.rfind('-'))) + " resolved";
    std::ranges::replace(what, '-', ' ');
    return what;
}

} // namespace

std::string journal_line(const JournalLine& l) {
    const JournalEntry& e = l.entry;
    const auto record = JsonValue::parse(e.record).value_or(JsonValue()),
               result = JsonValue::parse(e.result).value_or(JsonValue());
    // The datacenter of a hook is the target of its switch, but these hooks act on the old primary.
    const bool is_hook = e.kind == JournalEntry::Kind::hook;
    const bool at_source = is_hook && (e.what == "fence" || e.what == "unfence" || e.what == "rejoin");
    const std::string site = at_source ? record.text("from") : e.datacenter;
    const char* relation = is_hook && !at_source ? ", target " : " in ";
    std::string text = "<strong>" + escape(event_title(e.what)) + "</strong> " + link("service", e.service) +
                       (e.service.empty() || site.empty() ? "" : relation) + link("datacenter", site);
    if (e.kind == JournalEntry::Kind::transition) {
        if (e.service.empty() && !record.text("subject").empty())
            text += ": " + escape(record.text("subject"));
        const std::string from = record.text("from"), to = record.text("to");
        const bool in_title = to == "fit" || to == "unfit" || to == "up" || to == "down";
        if ((!from.empty() || !to.empty()) && !in_title)
            text += ", " + escape(from.empty() ? "-" : from) + " → " + escape(to.empty() ? "-" : to);
        return text + "<br><span class=\"note\">" + message(as_sentence(record.text("reason"))) + "</span>";
    }
    const bool ok = result.flag("accepted") || result.flag("ok");
    const std::string said = record.flag("dry_run") && ok         ? "Dry run."
                             : e.kind == JournalEntry::Kind::hook ? result.text("detail")
                                                                  : result.text("message");
    return text + (who(e).empty() ? "" : " by " + escape(who(e))) +
           (ok ? "" : ": <strong>refused or failed</strong>") + "<br><span class=\"note\">" + escape(said) +
           "</span>";
}

std::string journal_lines(const Facts& f) {
    std::string items;
    for (const JournalLine& line : f.history) {
        const std::string stamp = to_string(line.entry.at);
        const std::string severity =
            JsonValue::parse(line.entry.record).value_or(JsonValue()).text("severity");
        items += "<li class=\"" + escape(severity.empty() ? "done" : severity) + "\"><time datetime=\"" +
                 stamp + "\">" + stamp.substr(0, 19).replace(10, 1, " ") + "</time><div>" +
                 journal_line(line) + "</div></li>";
    }
    const std::string none = f.history_problem.empty() ? "No events." : escape(f.history_problem);
    return items.empty() ? "<p class=\"note\">" + none + "</p>" : "<ol class=\"timeline\">" + items + "</ol>";
}

} // namespace fairway::daemon::page
