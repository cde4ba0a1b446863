// Everything that the daemon reports, in tables as wide as they have to be.
#include "config/counted.hpp"
#include "config/message.hpp"
#include "config/sentence.hpp"
#include "config/time.hpp"
#include "config/title.hpp"
#include "daemon/ctl/status_views.hpp"
#include "daemon/json/state_words.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <strings.h>
#include <tuple>

namespace fairway::ctl {

namespace {

using Rows = std::vector<std::vector<Cell>>;

// Limits that keep the status of a datacenter with hundreds of services on two screens.
constexpr std::size_t most_table_rows = 15, most_notes = 5;

/// Removes the entries beyond `most`, unless everything or one service was requested, and returns their
/// number.
template<class Entry> std::size_t shorten(const Context& c, std::vector<Entry>& entries, std::size_t most) {
    const bool everything = c.flag("wide") || (c.flag("members") && c.text("name").empty());
    const bool one_service = c.text("name").find('.') != std::string::npos;
    if (everything || one_service || entries.size() <= most) return 0;
    const std::size_t omitted = entries.size() - most;
    entries.erase(entries.begin() + static_cast<std::ptrdiff_t>(most), entries.end());
    return omitted;
}

void note_omitted(Context& c, std::size_t omitted, const std::string& noun) {
    if (omitted > 0) c.terminal.line(and_more(omitted, noun) + " (--wide lists all)", Colour::dim);
}

/// Prints an empty line and a table whose first row is its head, shortened like every other list.
void short_table(Context& c, Rows rows, const std::string& noun) {
    const std::size_t omitted = shorten(c, rows, 1 + most_table_rows);
    c.terminal.further_table(rows);
    note_omitted(c, omitted, noun);
}

/// The requested services, the most urgent first.
std::vector<JsonValue> requested_services(const Context& c, const JsonValue& report) {
    auto all = report.at("services").items();
    std::erase_if(all, [&](const JsonValue& s) { return !service_asked_for(c, s); });
    return by_urgency(all);
}

Cell health_cell(const std::string& verdict, bool degraded = false) {
    if (verdict == "ready") return degraded ? Cell("degraded", Colour::warn) : Cell("healthy", Colour::good);
    return {daemon::site_state(verdict), verdict == "unready" ? Colour::bad : Colour::warn};
}

std::string percent(const JsonValue& e, const char* field) {
    const auto share = e.number(field);
    if (!share) return "-";
    return *share > 0 && *share < 0.005 ? "<1 %" : std::to_string(std::lround(100 * *share)) + " %";
}

std::string lag(const JsonValue& e) {
    const auto ms = e.number("lag_ms");
    if (!ms) return "-";
    const auto whole = std::chrono::milliseconds(static_cast<long>(*ms));
    return whole < 10s ? std::to_string(whole.count()) + " ms" : brief(whole);
}

StatedFaults incidents_and_alarms(Context& c, const JsonValue& report) {
    const bool once = !c.text("name").empty() && !c.flag("wide");
    StatedFaults stated;
    auto all = requested_alarms(c, report);
    if (once) drop_target_alarms(all, report, stated);
    const std::size_t omitted = shorten(c, all, most_notes);
    if (once) {
        show_faults_once(c, report, all, stated);
    } else {
        show_incidents(c, report);
        for (const JsonValue& a : all) show_alarm(c, a, report);
    }
    note_omitted(c, omitted, "alarm");
    return stated;
}

std::string reason_cell(const JsonValue& service, const std::string& reason, const StatedFaults& stated) {
    const std::string rest = stated.rest_of(service.text("name"), reason);
    return rest.empty() && !reason.empty() ? "see above" : rest;
}

void services(Context& c, const JsonValue& report, const StatedFaults& stated) {
    if (report.at("services").items().empty()) return show_no_services(c);
    Rows rows{{"SERVICE", "STATE", "ACTIVE", "PREFERRED", "TTL", "SINCE", "REASON"}};
    for (const auto& s : requested_services(c, report))
        rows.push_back({s.text("name"),
                        {state_of(s), colour_of(s)},
                        or_hyphen(s.text("active")),
                        or_hyphen(s.text("preferred")),
                        s.text("ttl"),
                        or_hyphen(lasting(s, report.text("at"))),
                        reason_cell(s, s.text("reason"), stated)});
    const std::size_t omitted = shorten(c, rows, 1 + most_table_rows);
    c.terminal.table(rows);
    note_omitted(c, omitted, "service");
}

Cell use_cell(const JsonValue& d) {
    const auto use = d.number("use");
    return {percentage(use), use > 1.0 ? Colour::bad : use > 0.8 ? Colour::warn : Colour::none};
}

void datacenters(Context& c, const JsonValue& report) {
    Rows rows{{"DATACENTER", "SERVICES", "MEAN SHARE", "LOAD", "CAPACITY", "USE"}};
    const std::size_t services = report.at("services").items().size();
    for (const auto& d : report.at("datacenters").items())
        if (asked_for(c, "", d.text("name")))
            rows.push_back({d.text("name"), d.text("answers"), mean_share(d.number("services"), services),
                            short_number(d.number("load")), short_number(d.number("capacity")), use_cell(d)});
    c.terminal.further_table(rows);
}

Cell application_cell(const JsonValue& endpoint) {
    if (endpoint.flag("cold")) return {"cold", Colour::dim};
    return health_cell(endpoint.text("application"));
}

/// Empty for a service without a database.
Cell stateful_cell(const JsonValue& service, const JsonValue& endpoint) {
    if (!service.flag("has_database")) return "";
    return health_cell(endpoint.text("stateful"));
}

/// The role is the last one that the database has reported, however long ago.
std::string role_cell(const JsonValue& service, const JsonValue& endpoint) {
    const std::string followed = service.at("followed").text("datacenter");
    const bool is_replaced = !followed.empty() && followed != endpoint.text("datacenter") &&
                             endpoint.text("role") == "primary" && endpoint.text("stateful") != "ready";
    return is_replaced ? "old primary" : or_hyphen(endpoint.text("role"));
}

/// "40% limited by load".
std::string share_cell(const JsonValue& endpoint) {
    const std::string cap = endpoint.text("cap");
    const bool limited = !cap.empty() || endpoint.number("limit").value_or(1) < 1;
    return percent(endpoint, "share") + (limited ? " limited" : "") + (cap.empty() ? "" : " by " + cap);
}

void endpoints(Context& c, const JsonValue& report, const StatedFaults& stated) {
    Rows rows{{"SERVICE", "DATACENTER", "APPLICATION", "STATEFUL", "ROLE", "LAG", "SHARE", "OBSERVED", "LOAD",
               "ADDRESSES", "REASON"}};
    for (const auto& s : requested_services(c, report))
        for (const auto& e : s.at("endpoints").items())
            if (asked_for(c, s.text("name"), e.text("datacenter")))
                rows.push_back({s.text("name"), e.text("datacenter"), application_cell(e),
                                stateful_cell(s, e), role_cell(s, e), lag(e), share_cell(e),
                                percent(e, "observed_share"), use_cell(e),
                                or_hyphen(items_of(e.at("addresses"), " ")) +
                                    (e.text("source").empty() ? "" : " (" + e.text("source") + ")"),
                                reason_cell(s, e.text("reason"), stated)});
    short_table(c, std::move(rows), "endpoint");
}

std::string since_last(const JsonValue& m, const JsonValue& report) {
    const auto last = m.at("last");
    if (last.is_null()) return "not probed yet";
    const std::string facts = last.text("facts");
    const auto reason = parse_reason(last.text("reason"));
    const std::string words = reason ? std::string(in_words(*reason)) : last.text("reason");
    const std::string detail = last.text("detail");
    return last.text("outcome") + (reason == Reason::ok ? " " : ", ") + words +
           (detail.empty() || strcasecmp(detail.c_str(), words.c_str()) == 0 ? "" : ": " + detail) +
           (facts.empty() ? "" : " (" + facts + ")") + ", " + between(last.text("ended"), report.text("at")) +
           " ago";
}

/// One address may be looked at for many services, by many checks, each with a Host of its own.
std::string some_of(const std::vector<JsonValue>& services) {
    if (services.empty()) return "-";
    const std::size_t more = services.size() - 1;
    return services.front().text() + (more == 0 ? "" : " and " + std::to_string(more) + " more");
}

void members(Context& c, const JsonValue& report, bool all, const StatedFaults& stated) {
    Rows rows{{"TARGET", "CHECK", "SERVICE", "DATACENTER", "HEALTH", "FOR", "LAST RESULT"}};
    auto targets = report.at("members").items();
    std::ranges::stable_sort(targets, {}, [](const JsonValue& m) {
        return std::tuple(m.text("verdict") != "unready", m.text("verdict") == "ready", m.text("target"));
    });
    for (const auto& m : targets) {
        const bool well = m.text("verdict") == "ready" && m.text("requirements") != "unready" &&
                          !m.flag("held") && !is_incomplete(m);
        if (((well || m.flag("cold") || stated.has_target(m)) && !all) || !touches(c, m)) continue;
        const std::string verdict = m.flag("held") ? "held" : m.text("verdict");
        const bool unmet = verdict == "ready" && m.text("requirements") == "unready";
        rows.push_back({m.text("target"), m.text("check"), some_of(m.at("services").items()),
                        m.text("datacenter"),
                        unmet ? Cell("requirements not met", Colour::bad)
                              : health_cell(verdict, m.at("last").text("outcome") == "degraded"),
                        between(m.text("since"), report.text("at")), since_last(m, report)});
    }
    all ? c.terminal.further_table(rows) : short_table(c, std::move(rows), "target");
}

void disputes(Context& c, const JsonValue& report) {
    Rows rows{{"DISPUTED TARGET", "CHECK", "DATACENTER", "PASSES FOR", "FAILS FOR", "ERROR"}};
    for (const auto& m : report.at("members").items()) {
        const auto dispute = m.at("dispute");
        if (dispute.is_null() || !touches(c, m)) continue;
        for (const auto& failure : dispute.at("failing").items())
            rows.push_back({m.text("target"), m.text("check"), or_hyphen(m.text("datacenter")),
                            items_of(dispute.at("passing"), " "), failure.text("node"),
                            or_hyphen(failure.text("error"))});
    }
    if (rows.size() > 1) short_table(c, std::move(rows), "disputed target");
}

void switches(Context& c, const JsonValue& report, const StatedFaults& stated) {
    auto all = requested_services(c, report);
    std::erase_if(all, [](const JsonValue& s) { return s.at("switch").is_null(); });
    const std::size_t omitted = shorten(c, all, most_notes);
    for (const auto& s : all) {
        const auto w = s.at("switch");
        const auto unstated = [&](const char* field) {
            return stated.rest_of(s.text("name"), as_sentence(w.text(field)));
        };
        const std::string reason = unstated("reason");
        c.terminal.line("");
        c.terminal.line("switch " + w.text("id") + ": " + or_hyphen(w.text("from")) + " -> " + w.text("to") +
                            ", " + w.text("step") + " for " +
                            between(w.text("step_since"), report.text("at")) +
                            (reason.empty() ? "." : ". " + reason),
                        Colour::warn);
        // The alarm of a waiting switch has its reason, and its failure with the current figures.
        const bool has_alarm = w.text("step") == "awaiting approval" && stated.has_approval(s.text("name"));
        for (const std::string& trouble : {unstated("fence_warning"), has_alarm ? "" : unstated("failure")})
            if (!trouble.empty()) c.terminal.line("  " + trouble, Colour::bad);
        if (w.text("step") == "awaiting approval")
            c.terminal.message("To preview it: fairwayctl approve " + shell_word(w.text("id")) +
                               " --dry-run");
    }
    note_omitted(c, omitted, "switching service");
    show_progress(c, report);
}

void faults(Context& c, const JsonValue& report) {
    auto all = requested_services(c, report);
    std::erase_if(all, [&](const JsonValue& s) {
        const auto f = s.at("last_fault");
        return f.is_null() || !asked_for(c, s.text("name"), f.text("datacenter"));
    });
    const std::size_t omitted = shorten(c, all, most_notes);
    for (const auto& s : all) {
        const auto f = s.at("last_fault");
        const std::string what = s.at("followed").is_null() ? "failure" : "loss of the primary";
        c.terminal.line(s.text("name") + ": The last " + what + " began in " + f.text("datacenter") + " " +
                        between(f.text("at"), report.text("at")) + " ago. " +
                        (f.text("lag_ms").empty() ? "The replication lag at that time is unknown."
                                                  : "The replication lag at that time was " + lag(f) + "."));
    }
    note_omitted(c, omitted, "failure");
}

/// An override that names neither service nor datacenter is about all of them.
bool concerns(const Context& c, const JsonValue& o, const JsonValue& report) {
    const std::string service = o.text("service"), datacenter = o.text("datacenter");
    if (c.text("name").empty() || (service.empty() && datacenter.empty()) ||
        asked_for(c, service, datacenter))
        return true;
    const auto all =
        report.at("services").items(); // a service is asked for, and the datacenter is one of its own
    return service.empty() && std::ranges::any_of(all, [&](const JsonValue& s) {
               const auto endpoints = s.at("endpoints").items();
               return asked_for(c, s.text("name"), "") && std::ranges::any_of(endpoints, [&](auto& e) {
                          return e.text("datacenter") == datacenter;
                      });
           });
}

void overrides(Context& c, const JsonValue& report, const StatedFaults& stated) {
    Rows rows{{"OVERRIDE", "SERVICE", "DATACENTER", "OPERATOR", "EXPIRES IN", "REASON"}};
    for (const auto& o : report.at("overrides").items())
        if (concerns(c, o, report) && !stated.has_incident("override-" + o.text("id")))
            rows.push_back({{o.text("kind") + (o.text("detail").empty() ? "" : " " + o.text("detail")) +
                                 (o.flag("this_node") ? " (this node)" : ""),
                             Colour::warn},
                            or_hyphen(o.text("tag").empty() ? o.text("service") : "tag " + o.text("tag")),
                            or_hyphen(o.text("datacenter")),
                            o.text("operator"),
                            o.flag("open_ended") ? "never" : between(report.text("at"), o.text("expires")),
                            o.text("reason")});
    short_table(c, std::move(rows), "override");
}

}

bool asked_for(const Context& c, const std::string& service, const std::string& datacenter) {
    const std::string said = c.text("name");
    if (said.empty() || said == datacenter) return true;
    const auto title = Title::parse(said);
    return !service.empty() && means(title ? title->to_string() : said, service);
}

bool service_asked_for(const Context& c, const JsonValue& service) {
    const auto endpoints = service.at("endpoints").items();
    return asked_for(c, service.text("name"), "") || std::ranges::any_of(endpoints, [&](const JsonValue& e) {
               return asked_for(c, "", e.text("datacenter"));
           });
}

bool touches(const Context& c, const JsonValue& entry) {
    const auto whose = entry.at("services").items();
    return asked_for(c, "", entry.text("datacenter")) ||
           std::ranges::any_of(whose, [&](const JsonValue& s) { return asked_for(c, s.text(), ""); });
}

/// One line for each warning, however many services and targets have it.
static void show_preflight_warnings(Context& c, const std::vector<JsonValue>& services) {
    std::vector<std::string> lines;
    for (const JsonValue& s : services)
        for (const JsonValue& preflight : s.at("preflights").items())
            for (const JsonValue& warning : preflight.at("warnings").items()) {
                std::string line =
                    as_sentence("The preflight hook of " + s.text("name") + " warns: " + warning.text());
                if (std::ranges::find(lines, line) == lines.end()) lines.push_back(std::move(line));
            }
    const std::size_t omitted = shorten(c, lines, most_notes);
    for (const std::string& line : lines) c.terminal.paragraph(line);
    note_omitted(c, omitted, "preflight warning");
}

/// One line for each primary, however many services follow it.
static void show_untested_commits(Context& c, const std::vector<JsonValue>& services) {
    std::vector<std::string> lines;
    for (const JsonValue& s : services) {
        std::string line = s.text("untested_commits");
        if (!line.empty() && std::ranges::count(lines, line) == 0) lines.push_back(std::move(line));
    }
    const std::size_t omitted = shorten(c, lines, most_notes);
    for (const std::string& line : lines) c.terminal.paragraph(line);
    note_omitted(c, omitted, "such database");
}

/// One line for each target and time, however many services have them.
static void show_pending_failovers(Context& c, const std::vector<JsonValue>& services,
                                   const std::string& now) {
    std::map<std::string, std::vector<std::string>> pending;
    for (const JsonValue& s : services) {
        const JsonValue failover = s.at("automatic_failover").at("pending");
        if (failover.is_null()) continue;
        const std::string starts = failover.text("starts");
        pending[" to " + failover.text("to") +
                (starts > now ? " starts in " + between(now, starts) + " if this lasts." : " is due.")]
            .push_back(s.text("name"));
    }
    std::vector<std::string> lines;
    lines.reserve(pending.size());
    for (const auto& [prospect, names] : pending)
        lines.push_back("An automatic failover of " +
                        (names.size() > most_notes ? counted(names.size(), "service") : listed(names)) +
                        prospect);
    const std::size_t omitted = shorten(c, lines, most_notes);
    for (const std::string& line : lines) c.terminal.paragraph(line, "", Colour::warn);
    note_omitted(c, omitted, "pending failover");
}

void show_automatic_failovers(Context& c, const JsonValue& report, bool chosen, const StatedFaults& stated) {
    const auto requested = requested_services(c, report);
    show_pending_failovers(c, requested, report.text("at"));
    std::map<std::string, std::vector<std::string>> ready; // by the node of a pair that would fail over
    std::vector<std::string> others;
    for (const JsonValue& s : requested) {
        const JsonValue automatic = s.at("automatic_failover");
        if (!automatic.at("pending").is_null()) continue;
        const std::string why = automatic.text("why_not");
        const bool configured = automatic.flag("approval_required");
        const bool has_alarm =
            stated.rest_of(s.text("name"), "automatic failover is not ready: " + why).empty();
        if (automatic.flag("ready")) ready[automatic.text("node")].push_back(s.text("name"));
        else if (!why.empty() && !has_alarm && (!configured || chosen))
            others.push_back("Automatic failover of " + s.text("name") +
                             (configured ? " is off: " : " is not ready: ") + why + ".");
    }
    const std::size_t omitted = shorten(c, others, most_notes);
    for (const std::string& line : others) c.terminal.paragraph(line);
    note_omitted(c, omitted, "such service");
    for (const auto& [node, names] : ready)
        c.terminal.paragraph("Automatic failover of " +
                             (names.size() > most_notes ? counted(names.size(), "service") : listed(names)) +
                             " is ready." + (node.empty() ? "" : " " + node + " would run it."));
    show_preflight_warnings(c, requested);
    show_untested_commits(c, requested);
}

void show_ignored(Context& c, const JsonValue& report) {
    constexpr std::size_t most = 5;
    const auto all = report.at("ignored").items();
    if (all.empty() || !c.text("name").empty()) return;
    const std::size_t shown = c.flag("wide") ? all.size() : std::min(most, all.size());
    c.terminal.line("");
    for (std::size_t i = 0; i < shown; ++i)
        c.terminal.line(all[i].text("object") + ": " + all[i].text("why"), Colour::warn);
    if (shown < all.size())
        c.terminal.line("--wide lists " + std::to_string(all.size() - shown) + " more.", Colour::dim);
}

void show_locating(Context& c, const JsonValue& report) {
    const JsonValue clients = report.at("clients");
    const auto files = clients.at("files").items();
    const bool asked = clients.number("queries").value_or(0) > 0;
    if (!c.text("name").empty() || (files.empty() && !asked)) return;
    c.terminal.line("");
    for (const auto& f : files)
        c.terminal.line((f.text("kind") == "geoip" ? "GeoIP database " : "Latency map ") + f.text("file") +
                        ": " + between(f.text("made"), report.text("at")) + " old");
    if (asked)
        c.terminal.line("Queries that could not be located: " +
                        percentage(clients.number("unlocated_share")) + " of " + clients.text("queries"));
}

void show_drill(Context& c, const JsonValue& report) {
    const auto d = report.at("drill");
    if (!d.flag("running")) return;
    c.terminal.line("DRILL: " + d.text("operator") + " is simulating the loss of " + d.text("datacenter") +
                        " for another " + between(report.text("at"), d.text("until")) + ". To abort it:",
                    Colour::warn);
    c.terminal.command("fairwayctl drill abort");
}

void show_wide(Context& c, const JsonValue& report) {
    const StatedFaults stated = incidents_and_alarms(c, report);
    show_drill(c, report);
    if (report.flag("doubt"))
        c.terminal.line("This name server may be partitioned from the network, so it ignores probe timeouts.",
                        Colour::bad);
    services(c, report, stated);
    show_automatic_failovers(c, report, true, stated);
    datacenters(c, report);
    endpoints(c, report, stated);
    members(c, report, c.flag("members"), stated);
    disputes(c, report);
    switches(c, report, stated);
    faults(c, report);
    overrides(c, report, stated);
    show_ignored(c, report);
    show_locating(c, report);
}

} // namespace fairway::ctl
