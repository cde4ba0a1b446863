#include "daemon/ctl/report_markdown.hpp"

#include "config/sentence.hpp"
#include "config/text.hpp"
#include "config/time.hpp"

#include <algorithm>
#include <cctype>
#include <cmath>

namespace fairway::ctl {

namespace {

using daemon::JsonValue;
using Cells = std::vector<std::string>;

class MarkdownWriter {
  public:
    void heading(const char* marks, const std::string& text) { block(marks + (" " + markdown_text(text))); }
    void fact(const char* name, const std::string& text) {
        if (lines_.empty() || !lines_.back().starts_with("* ")) lines_.emplace_back();
        lines_.push_back(std::string("* **") + name + ":** " + markdown_text(text));
    }
    void block(std::string markdown) {
        if (!lines_.empty()) lines_.emplace_back();
        lines_.push_back(std::move(markdown));
    }
    /// A section with one row for each item, or with "None."
    void table(const char* title, const Cells& head, const JsonValue& items,
               Cells (*cells)(const JsonValue&)) {
        heading("##", title);
        const auto all = items.items();
        if (all.empty()) return block("None.");
        block(row(head));
        lines_.push_back(row(Cells(head.size(), "---")));
        for (const JsonValue& item : all) lines_.push_back(row(cells(item)));
    }
    std::vector<std::string> lines() && { return std::move(lines_); }

  private:
    static std::string row(const Cells& cells) {
        std::string line = "|";
        for (const std::string& cell : cells) line += " " + markdown_text(cell) + " |";
        return line;
    }
    std::vector<std::string> lines_;
};

/// "2026-11-20 07:00:13.042".
std::string report_clock(const JsonValue& of, const char* key, const char* otherwise = "") {
    std::string time = of.text(key);
    if (time.size() < 20) return otherwise;
    time[10] = ' ';
    time.pop_back();
    return time;
}

std::string achievement_text(const JsonValue& a) {
    if (a.is_null()) return "no database";
    const std::string status = a.text("status"), achieved = brief_ms(a.number("achieved_ms"));
    if (status == "no_objective") return achieved + " (no objective)";
    return achieved + " (objective " + brief_ms(a.number("objective_ms")) + ": " + status + ")";
}

std::string outage_text(const JsonValue& service) {
    const JsonValue last = service.at("last_outage");
    const std::string end = last.text("end"), to = last.text("to"), from = last.text("datacenter");
    std::string text = service.number("outages") > 1 ? service.text("outages") + " outages. The last: " : "";
    text += last.flag("planned") ? "switchover from " + from
            : from.empty()       ? "no datacenter in the answer"
                                 : last.text("cause") + " failed in " + from;
    if (end == "open") text += "; still failing";
    else if (end == "failed_over") text += "; then served from " + to;
    else if (end == "drill_ended")
        text += last.flag("needs_hooks") ? "; not tested without hooks" : "; did not fail over";
    else text += "; " + end;
    if (service.flag("partial")) text += "; only some clients";
    if (service.flag("spans_restart")) text += "; includes a restart of fairwayd";
    return text;
}

Cells downtime_cells(const JsonValue& s) {
    const bool unfinished = s.at("until").is_null() || s.at("last_outage").text("end") == "drill_ended";
    const bool bound = unfinished && s.number("outages") == 1;
    return {s.text("name"),
            report_clock(s, "since"),
            brief_ms(s.number("downtime_ms")),
            brief_ms(s.number("ttl_ms")),
            (bound ? "at least " : "") + achievement_text(s.at("rto")),
            achievement_text(s.at("rpo")),
            outage_text(s)};
}

Cells incident_cells(const JsonValue& i) {
    return {i.text("id"), report_clock(i, "since"), report_clock(i, "ended", "open"),
            i.text("type") == "drill" ? "drill: " + i.text("result")
            : i.flag("planned")       ? "planned"
                                      : i.text("severity"),
            i.text("cause")};
}

std::string with_place(const JsonValue& of) {
    const std::string service = of.text("service"), datacenter = of.text("datacenter");
    return service + (service.empty() || datacenter.empty() ? "" : ", ") + datacenter;
}

Cells action_cells(const JsonValue& a) {
    const std::string who = a.text("operator"), from = a.text("from"), id = a.text("switch");
    std::string result = a.text("message");
    for (const JsonValue& detail : a.at("details").items()) result += " " + detail.text();
    return {report_clock(a, "at"),
            who.empty() || from.empty() ? who + from : who + " (" + from + ")",
            a.text("command") + (id.empty() ? "" : " " + id),
            with_place(a),
            a.text("reason"),
            result};
}

Cells traffic_cells(const JsonValue& d) {
    Cells cells{d.text("name").empty() ? "(static addresses)" : d.text("name"), d.text("answers"),
                percent(d.number("share").value_or(0))};
    for (const char* state : {"healthy_ms", "degraded_ms", "down_ms", "taken_out_ms", "unknown_ms"})
        cells.push_back(d.number(state) > 0 ? brief_ms(d.number(state)) : "-");
    return cells;
}

/// A daemon of release 0.6.0 sends no figures.
void write_traffic(MarkdownWriter& out, const JsonValue& traffic) {
    if (traffic.size_at("/datacenters") == 0) return;
    out.table("Traffic and health by datacenter",
              {"Datacenter", "Answers", "Share", "Healthy", "Degraded", "Down", "Taken out", "Unknown"},
              traffic.at("datacenters"), traffic_cells);
    out.block("These are the answers of this name server for all services, from " +
              report_clock(traffic, "answers_since").substr(0, 16) + " until " +
              report_clock(traffic, "answers_until").substr(0, 16) + ".");
}

Cells restart_cells(const JsonValue& r) {
    const std::string kind = r.text("kind");
    return {kind == "stop" ? "orderly stop" : kind, report_clock(r, "last_alive", "unknown"),
            report_clock(r, "started"), r.text("version")};
}

Cells timeline_cells(const JsonValue& e) {
    const std::string who = e.text("operator");
    return {report_clock(e, "at"), e.text("what") + (e.flag("drill") ? " (drill)" : ""), with_place(e),
            (who.empty() ? "" : who + ": ") + e.text("text")};
}

void write_summary(MarkdownWriter& out, const JsonValue& report) {
    const std::string type = report.text("type");
    const JsonValue incident = report.at("incident"), drill = report.at("drill");
    out.heading("#", type == "period"  ? "Report of a period"
                     : type == "drill" ? "Drill report: " + report.text("id")
                                       : "Incident report: " + report.text("id"));
    if (!drill.text("result_reason").empty())
        out.fact("Result", drill.text("result") + ". " + drill.text("result_reason"));
    if (type != "period") out.fact("Cause", report.text("cause"));
    if (!incident.text("outcome").empty()) out.fact("Outcome", incident.text("outcome"));
    if (!incident.is_null())
        out.fact("Severity", incident.flag("planned") ? "planned work" : incident.text("severity"));
    if (!drill.is_null()) out.fact("Hooks", drill.flag("with_hooks") ? "enabled" : "disabled");
    out.fact("From", report_clock(report, "since"));
    const std::string because = drill.text("ended_because");
    out.fact("Until",
             report_clock(report, "until", "still open") + (because.empty() ? "" : " (" + because + ")"));
    out.fact("Crashes of fairwayd", report.text("crashes"));
    out.fact("Generated",
             report_clock(report, "generated") + " by " + report.text("node") + ". All times are UTC.");
    for (const JsonValue& note : report.at("notes").items()) out.fact("Note", note.text());
}

} // namespace

std::string markdown_text(std::string_view text) {
    std::string spaced(text);
    std::ranges::replace_if(
        spaced, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
    const std::string plain = presentable(spaced);
    const auto is_word = [&](std::size_t i) {
        return i < plain.size() && std::isalnum(static_cast<unsigned char>(plain[i])) != 0;
    };
    std::string escaped;
    for (std::size_t i = 0; i < plain.size(); ++i) {
        const char c = plain[i];
        const bool emphasis = c == '_' && !(i > 0 && is_word(i - 1) && is_word(i + 1));
        const bool link = c == ':' && plain.compare(i, 3, "://") == 0;
        if (emphasis || link || std::string_view("\\`*[]<|&~$#@").find(c) != std::string_view::npos)
            escaped += '\\';
        escaped += c;
    }
    return escaped;
}

std::string brief_ms(std::optional<double> ms) {
    return ms ? brief(std::chrono::milliseconds(std::llround(*ms))) : "unknown";
}

std::vector<std::string> report_markdown(const JsonValue& report) {
    const std::string type = report.text("type");
    MarkdownWriter out;
    write_summary(out, report);
    out.table(type == "drill" ? "Simulated downtime" : "Downtime",
              {"Service", "First failed probe", "Downtime", "TTL", "RTO", "RPO", "What happened"},
              report.at("services"), downtime_cells);
    if (report.size_at("/services") > 0)
        out.block(
            "Downtime runs from the first failed probe until a working answer was published. Resolvers can "
            "keep the old answer for the TTL after that, so the RTO is an outage plus its TTL. The RPO is "
            "the replication lag at the failure, or an upper bound if the old primary has lost commits.");
    write_traffic(out, report.at("traffic"));
    if (type == "period" || report.size_at("/incidents") > 0)
        out.table(type == "period" ? "Incidents and drills" : "Overlapping incidents",
                  {"ID", "From", "Until", "Severity", "Cause"}, report.at("incidents"), incident_cells);
    out.table("Approvals and commands", {"Time", "Operator", "Command", "Object", "Reason", "Result"},
              report.at("actions"), action_cells);
    out.table("Crashes and restarts of fairwayd", {"Kind", "Last alive", "Started", "Version"},
              report.at("restarts"), restart_cells);
    out.table("Timeline", {"Time", "Event", "Object", "Details"}, report.at("timeline"), timeline_cells);
    return std::move(out).lines();
}

} // namespace fairway::ctl
