// history: what happened, who did what and what came of it, from the daemon's journal.
#include "config/load/node.hpp"
#include "config/title.hpp"
#include "daemon/ctl/names.hpp"
#include "policies/incidents/moments.hpp"

#include <algorithm>
#include <charconv>

namespace fairway::ctl {

namespace {

constexpr int usual = 50;       // fits a scrolled terminal
constexpr int page = 1000;      // what the daemon gives at once at most
constexpr int most = 1'000'000; // more than the journal holds

/// Newest first, as the daemon says them.
struct Found {
    std::vector<JsonValue> entries;
    bool more = false; ///< there are older ones
};

std::string query(const Context& c) {
    std::string q;
    for (const char* key : {"since", "until", "service", "datacenter", "kind"})
        if (!c.text(key).empty()) q += "&" + std::string(key) + "=" + percent_encode(c.text(key));
    return q;
}

/// Reads page after page; unless it returns `ok`, it has complained.
int read(Context& c, std::size_t limit, Found& found) {
    std::string before;
    do {
        const auto now = std::min<std::size_t>(limit - found.entries.size(), page);
        const Answer answer = c.client.get("/v1/history?limit=" + std::to_string(now) + query(c) + before);
        if (!answer.ok()) return complain(c, answer);
        for (auto& e : answer.body.at("entries").items()) found.entries.push_back(std::move(e));
        found.more = !answer.body.at("next").is_null();
        before = "&before=" + answer.body.text("next");
    } while (found.more && found.entries.size() < limit);
    return ok;
}

std::string arrow(const JsonValue& record) {
    const std::string from = record.text("from"), to = record.text("to");
    if (from == "unfit" || to == "unfit") return {}; // the reason has it in words
    return from.empty() && to.empty() ? "" : or_hyphen(from) + " -> " + or_hyphen(to) + ": ";
}

/// The flags that a command was given with: "[--accept-unknown] ".
std::string given_flags(const JsonValue& record) {
    std::string text;
    for (std::string name : record.keys()) {
        if (!record.flag(name)) continue;
        std::ranges::replace(name, '_', '-');
        text += (text.empty() ? "[--" : " --") + name;
    }
    return text.empty() ? "" : text + "] ";
}

/// What it was about, in a sentence.
std::string story(const JsonValue& e) {
    const JsonValue record = e.at("record"), result = e.at("result");
    const std::string reason = record.text("reason"), target = record.text("subject");
    // The checks of a target are no service's, so nothing else in the line names the target.
    if (result.is_null() && e.text("what").starts_with("member-") && reason.find(target) == reason.npos)
        return target + ": " + reason;
    if (result.is_null()) return arrow(record) + reason;
    if (e.text("kind") == "hook")
        return arrow(record) + (result.flag("ok") ? "succeeded" : "failed: " + result.text("detail"));
    if (record.flag("dry_run") && result.flag("accepted")) return "Dry run; nothing was changed.";
    const std::string scope = record.text("scope");
    return given_flags(record) + (scope.empty() ? "" : scope + ": ") +
           (result.flag("accepted") ? "" : "refused: ") + result.text("message") +
           (reason.empty() ? "" : " (" + reason + ")");
}

Colour colour(const JsonValue& e) {
    const JsonValue result = e.at("result");
    if (!result.is_null()) return result.flag("accepted") || result.flag("ok") ? Colour::none : Colour::bad;
    const std::string severity = e.at("record").text("severity");
    return severity == "critical" ? Colour::bad : severity == "warning" ? Colour::warn : Colour::none;
}

std::string who(const JsonValue& e) {
    const std::string name = e.text("operator"), from = e.text("from");
    return or_hyphen(name.empty() || from.empty() ? name + from : name + ", " + from);
}

void evidence(Context& c, const JsonValue& e) {
    for (const char* part : {"record", "result"})
        for (const char* list : {"evidence", "details"})
            for (const auto& line : e.at(part).at(list).items())
                c.terminal.line("    " + line.text(), Colour::dim);
}

std::vector<Cell> row(const JsonValue& e) {
    return {e.text("at"),
            {e.text("what"), colour(e)},
            or_hyphen(e.text("service")) + (e.text("team").empty() ? "" : " (team " + e.text("team") + ")"),
            or_hyphen(e.text("datacenter")),
            who(e),
            (e.flag("drill") && !e.at("result").is_null() ? "Drill: " : "") + story(e)};
}

/// What happened together is one line, unless somebody looks for something or wants each.
bool tells_each(const Context& c) {
    bool each = c.json || c.flag("each") || c.flag("evidence");
    for (const char* filter : {"service", "datacenter", "kind"}) each |= !c.text(filter).empty();
    return each;
}

std::vector<policies::Moment> moments(const Context& c, const std::vector<JsonValue>& entries) {
    std::vector<policies::HistoryEntry> all;
    for (const JsonValue& e : entries) {
        const auto at = seconds_of(e.text("at"));
        const bool names_author =
            e.text("what").starts_with("override-") || e.text("what").starts_with("drill-");
        if (tells_each(c) || !at || names_author || e.text("kind") != "transition") all.emplace_back();
        else
            all.push_back({WallTime(std::chrono::seconds(*at)), e.text("what"), e.text("service"),
                           e.text("datacenter")});
    }
    return policies::moments_of(all);
}

std::string drill_prefix(std::span<const JsonValue> entries, const policies::Moment& m) {
    const auto marked = std::ranges::count_if(entries.subspan(m.first, m.count),
                                              [](const JsonValue& e) { return e.flag("drill"); });
    return marked == 0 ? "" : std::cmp_equal(marked, m.count) ? "Drill: " : "Partly a drill: ";
}

/// The newest last, where the eye is.
void show(Context& c, const Found& found) {
    std::vector<std::vector<Cell>> rows{{"TIME", "WHAT", "SERVICE", "DATACENTER", "BY", "WHY"}};
    const std::vector<JsonValue> entries(found.entries.rbegin(), found.entries.rend());
    for (const policies::Moment& m : moments(c, entries)) {
        const JsonValue& first = entries[m.first];
        if (m.text.empty()) rows.push_back(row(first));
        else
            rows.push_back(
                {first.text("at"), std::to_string(m.count) + " changes", "-", "-", "-",
                 drill_prefix(entries, m) + (found.more && m.first == 0 ? "at least " : "") + m.text});
    }
    if (c.text("limit").empty() && rows.size() > usual + 1) rows.erase(rows.begin() + 1, rows.end() - usual);
    if (!c.flag("evidence")) return c.terminal.table(rows);
    for (const JsonValue& e : entries) {
        c.terminal.line(separated(row(e), "  ", &Cell::text), colour(e));
        evidence(c, e);
    }
}

void document(const Context& c, const Found& found) {
    const std::string all = separated(found.entries, ",\n", &JsonValue::pretty);
    c.terminal.document("{\"entries\": [" + all + "],\n\"more\": " + (found.more ? "true" : "false") + "}");
}

/// One that the configuration no longer has may well be in the journal: no more than a hint.
std::string unknown_service(Context& c) {
    const auto title = Title::parse(c.text("service"));
    const Answer answer = c.client.status(false);
    if (c.text("service").empty() || !title || !answer.ok()) return {};
    std::vector<std::string> known;
    for (const auto& s : answer.body.at("services").items()) known.push_back(s.text("name"));
    if (std::ranges::find(known, title->to_string()) != known.end()) return {};
    return " There is no service " +
           load::with_nearest(title->to_string(), std::vector<std::string_view>(known.begin(), known.end()));
}

int run_history(Context& c) {
    int limit = usual;
    if (const std::string said = c.text("limit"); !said.empty()) {
        const auto [end, error] = std::from_chars(said.data(), said.data() + said.size(), limit);
        if (error != std::errc{} || end != said.data() + said.size() || limit < 1 || limit > most)
            return complain(c, "--limit must be a number from 1 to " + std::to_string(most));
    }
    Found found;
    if (const int failed = complete_scope(c)) return failed;
    if (c.text("limit").empty() && !tells_each(c))
        limit = page; // a datacenter that dies is a line of hundreds
    if (const int failed = read(c, static_cast<std::size_t>(limit), found)) return failed;
    if (c.json) return document(c, found), ok;
    show(c, found);
    if (found.entries.empty()) c.terminal.note("The journal has no matching entries." + unknown_service(c));
    else if (found.more) c.terminal.note("Older entries are not shown. To see them, add --limit or --until.");
    return ok;
}

}

Command history() {
    using enum Argument::Kind;
    return {
        "history",
        "Show state changes, commands, hooks and reloads from the journal.",
        {{positional, "what", "Show only the entries of this service or datacenter."},
         {option, "since",
          "Show entries since this time: an age such as 2h, or a timestamp such as 2026-11-20T07:00:00Z."},
         {option, "until", "Show entries up to this time, in the format of --since."},
         {option, "service", "Show only this service."},
         {option, "datacenter", "Show only this datacenter."},
         {option, "kind",
          "Show only transitions, commands, hooks or reloads, or one message ID such as member-down."},
         {option, "limit", "Show at most this many of the newest entries (default 50)."},
         {flag, "each", "Show every change on its own line, without summarizing simultaneous ones."},
         {flag, "evidence", "Show what each decision was based on."}},
        run_history};
}

} // namespace fairway::ctl
