// The status page, which http.listen serves to people, and the history that it shows.
#include "config/load/idna.hpp"
#include "config/text.hpp"
#include "daemon/http/control_api.hpp"
#include "daemon/page/assets.hpp"
#include "daemon/page/status.hpp"
#include "daemon/report/strangers.hpp"
#include "daemon/store/traffic_format.hpp"
#include "daemon/store/traffic_reader.hpp"

#include <algorithm>
#include <charconv>
#include <mutex>

namespace fairway::daemon {

namespace {

constexpr const char* html_type = "text/html; charset=utf-8";
constexpr std::string_view service_root = "/service/", datacenter_root = "/datacenter/";
constexpr std::size_t recent_events_shown = 10, events_a_page = 50, lines_of_an_event = 50, most_opened_events = 10;
constexpr std::int64_t lines_a_page = 200;
constexpr std::size_t marks_of_a_graph = 40;

std::int64_t number(const HttpRequest& request, const char* key) {
    const std::string text = request.argument(key);
    std::int64_t n = 0;
    std::from_chars(text.data(), text.data() + text.size(), n);
    return std::max<std::int64_t>(n, 0);
}

/// Resolvers ask for an international name in its ASCII form, and so it is configured.
std::string ascii_form(const std::string& typed) {
    std::string ignored;
    const std::string name(trimmed(typed));
    return is_ascii(name) ? name : load::ascii_name(name, ignored).value_or(name);
}

/// A name may be typed in any letter case, with a final dot, or as `fairwayctl status` shortens it.
const policies::ServiceReport* typed_service(const policies::Report& report, const std::string& typed) {
    const auto title = Title::parse(ascii_form(typed));
    if (!title) return nullptr;
    const std::string name = title->to_string();
    std::vector<const policies::ServiceReport*> shortened;
    for (const policies::ServiceReport& s : report.services) {
        if (means(name, s.name)) return &s;
        if (s.name.starts_with(name + ".")) shortened.push_back(&s);
    }
    return shortened.size() == 1 ? shortened.front() : nullptr;
}

/// Returns the configured spelling, or else the typed one.
std::string typed_datacenter(const policies::Report& report, const std::string& typed) {
    std::string name(trimmed(typed));
    if (std::ranges::count(report.datacenters, name, &policies::DatacenterReport::name) > 0) return name;
    for (const policies::DatacenterReport& d : report.datacenters)
        if (lower_case(d.name) == lower_case(name)) return d.name;
    return name;
}

page::EventFilter::Service events_of(const policies::ServiceReport& s) {
    page::EventFilter::Service filter{s.name, {}, s.tags};
    for (const policies::EndpointReport& e : s.endpoints) filter.datacenters.push_back(e.datacenter);
    return filter;
}

struct Pages {
    HttpResponse html(const HttpRequest& request) const;
    HttpResponse service(const HttpRequest& request, page::Facts& facts, const policies::ServiceReport& s) const;
    HttpResponse timeline(const HttpRequest& request, page::Facts& facts) const;
    void add_lines(page::Facts& facts, const JournalQuery& query) const;
    void add_events(const HttpRequest& request, page::Facts& facts, const page::EventFilter& filter, std::size_t most) const;
    std::vector<JournalLine> lines_of(const page::Event& event, WallTime now) const;
    /// The graph and the recent events.
    void add_past(const HttpRequest& request, page::Facts& facts, const page::EventFilter& filter) const;
    /// Asks control only while a decision waits, and once for each report.
    void preview(page::Facts& facts, const std::shared_ptr<const policies::Report>& report,
                 const std::vector<std::string>& switches) const;

    ControlThread& control_;
    NewestReport& reports_;
    const Operators& operators_;
    History& history_;
    const std::string node_;
    mutable std::mutex mutex_{};
    mutable std::weak_ptr<const policies::Report> previewed_{}; ///< under the mutex
    mutable IfApproved previews_{};                             ///< under the mutex: of that report
    mutable page::EventIndex index_{};                          ///< under the mutex
};

}

void add_page_routes(Routes& routes, ControlThread& control, NewestReport& reports,
                     const Operators& operators, History& history, const std::string& node) {
    const std::shared_ptr<const Pages> pages(new Pages{control, reports, operators, history, node});
    const RouteOptions asset{.queue = RouteOptions::Queue::none};
    routes.add("/style.css", asset, [](auto&, auto&) {
        return HttpResponse{200, std::string(page::style_css), "text/css; charset=utf-8"};
    });
    routes.add("/live.js", asset, [](auto&, auto&) {
        return HttpResponse{200, std::string(page::live_js), "text/javascript; charset=utf-8"};
    });
    routes.add("/icon.svg", asset, [](auto& request, auto&) {
        return HttpResponse{200, page::icon(request.argument("state")), "image/svg+xml"};
    });
    routes.add("*", {}, [pages](auto& request, auto&) { return pages->html(request); });
    routes.add("GET /v1/history", {}, [&](auto& request, auto&) {
        History::Teams teams;
        if (const auto report = reports.latest().report)
            for (const policies::ServiceReport& s : report->services)
                if (!s.team.empty()) teams.emplace(s.name.substr(0, s.name.find(' ')), s.team);
        return history.answer(request, teams);
    });
}

HttpResponse Pages::html(const HttpRequest& request) const {
    const auto latest = reports_.latest_for_strangers();
    if (!latest.report) return no_report();
    page::Facts facts{*latest.report, node_, latest.age, {}, {}};
    const std::string& path = request.path;
    if (path == "/") {
        add_past(request, facts, {});
        preview(facts, latest.report, page::decisions_shown(*latest.report));
        const page::Listing listing{
            ascii_form(request.argument("find")),
            request.argument("state"),
            request.argument("site"),
            request.argument("tag"),
            request.argument("policy"),
            static_cast<std::size_t>(std::max<std::int64_t>(number(request, "page"), 1)),
            request.argument("range")};
        return {200, page::overview(facts, listing), html_type};
    }
    if (path == "/timeline") return timeline(request, facts);
    if (path == "/docs/alarms.md") return {200, page::alarm_reference(facts), html_type};
    if (path.starts_with(service_root)) {
        const std::string name = path.substr(service_root.size());
        const policies::ServiceReport* found = typed_service(facts.report, name);
        if (found == nullptr)
            return {404, page::not_found(facts, "Unknown service", "There is no service " + name + "."), html_type};
        if (found->stake) preview(facts, latest.report, {found->running->id});
        return service(request, facts, *found);
    }
    if (path.starts_with(datacenter_root)) {
        const std::string name = typed_datacenter(facts.report, path.substr(datacenter_root.size()));
        if (std::ranges::count(facts.report.datacenters, name, &policies::DatacenterReport::name) == 0)
            return {404, page::not_found(facts, "Unknown datacenter", "There is no datacenter " + name + "."), html_type};
        add_past(request, facts, {.datacenter = name});
        return {200, page::datacenter(facts, name), html_type};
    }
    return {404, page::not_found(facts, "Not found", "There is no page at " + path + "."), html_type};
}

HttpResponse Pages::service(const HttpRequest& request, page::Facts& facts, const policies::ServiceReport& s) const {
    page::Explained explained{std::string(trimmed(request.argument("client"))), {}, {}};
    const auto client = IpAddress::parse(explained.typed);
    if (!client && !explained.typed.empty())
        explained.problem = explained.typed + " is not an address such as 192.0.2.1 or 2001:db8::1.";
    const auto view = control_.ask([this, n = Title::parse(s.name).value_or(Title{}), client] { return operators_.view(n, client); },
                                   NewestReport::patience);
    std::set<MemberId> members;
    if (view && *view) {
        members = (*view)->members;
        explained.explanation = (*view)->explanation;
        if (explained.explanation)
            for (auto& line : explained.explanation->lines) line.reason = for_strangers(line.reason);
    } else if (client) {
        explained.problem = "The daemon did not respond in time. Try again.";
    }
    add_past(request, facts, {.service = events_of(s)});
    return {200, page::service(facts, s, members, explained), html_type};
}

HttpResponse Pages::timeline(const HttpRequest& request, page::Facts& facts) const {
    const std::int64_t before = number(request, "before");
    page::TimelineQuery q{.service = std::string(trimmed(request.argument("service"))),
                          .datacenter = typed_datacenter(facts.report, request.argument("datacenter")),
                          .kind = before > 0 ? "transition" : request.argument("kind"),
                          .until = std::string(trimmed(request.argument("until"))),
                          .entry = request.argument("entry")};
    page::EventFilter filter{.datacenter = q.datacenter,
                             .kind = q.kind,
                             .until = parse_moment(q.until, facts.report.at.wall),
                             .first = q.entry};
    // A time without seconds means the whole minute, and a date the whole day.
    constexpr std::size_t date = 10, date_and_minute = 16;
    if (filter.until && q.until.size() == date && q.until[4] == '-') *filter.until += 24h - 1ms;
    if (filter.until && q.until.size() == date_and_minute) *filter.until += 1min - 1ms;
    // A service that was removed still has its past.
    const policies::ServiceReport* known = typed_service(facts.report, q.service);
    if (known != nullptr) filter.service = events_of(*known);
    else if (const auto title = Title::parse(q.service); title && !q.service.empty()) filter.service = {title->to_string()};
    if (!q.until.empty() && !filter.until)
        facts.history_problem = q.until + " is neither a time such as 2026-11-20 07:00 nor an age such as 8h.";
    else if (!q.service.empty() && !filter.service) facts.history_problem = q.service + " is not a domain name.";
    else if (q.kind != "transition") add_events(request, facts, filter, events_a_page);
    else
        add_lines(facts, {.until = filter.until,
                          .service = filter.service ? filter.service->name.substr(0, filter.service->name.find(' ')) : "",
                          .datacenter = q.datacenter,
                          .before = before,
                          .limit = lines_a_page});
    if (known == nullptr && filter.service && facts.history.empty() && facts.events.events.empty() && facts.history_problem.empty())
        facts.history_problem = "There is no service " + q.service + ".";
    return {200, page::timeline(facts, q), html_type};
}

void Pages::preview(page::Facts& facts, const std::shared_ptr<const policies::Report>& report,
                    const std::vector<std::string>& switches) const {
    if (switches.empty()) return;
    const std::lock_guard hold(mutex_); // readers who come together ask once
    if (previewed_.lock() != report) previews_.clear();
    previewed_ = report;
    std::vector<std::string> open;
    for (const std::string& id : switches)
        if (!previews_.contains(id)) open.push_back(id);
    if (!open.empty()) {
        auto told = control_.ask([this, report, open] { return operators_.if_approved(*report, open); },
                                 NewestReport::patience);
        for (auto& [id, lines] : told.value_or(IfApproved{})) {
            for (std::string& line : lines) line = for_strangers(line);
            previews_[id] = std::move(lines);
        }
    }
    facts.if_approved = previews_;
}

void Pages::add_lines(page::Facts& facts, const JournalQuery& query) const {
    try {
        for (JournalLine& line : history_.read(query)) facts.history.push_back(for_strangers(std::move(line)));
        facts.history_goes_on = std::ssize(facts.history) == query.limit;
    } catch (const std::runtime_error& e) {
        facts.history_problem = std::string("The journal cannot be read: ") + e.what();
    }
}

void Pages::add_events(const HttpRequest& request, page::Facts& facts, const page::EventFilter& filter, std::size_t most) const {
    const std::string open = "," + request.argument("open") + ",";
    try {
        const std::lock_guard hold(mutex_);
        index_.update(history_.reader());
        facts.events = index_.list(filter, most);
        for (const page::Event& e : facts.events.events)
            if (facts.opened.size() < most_opened_events && open.find("," + e.id + ",") != std::string::npos)
                facts.opened[e.id] = lines_of(e, facts.report.at.wall);
    } catch (const std::runtime_error& e) {
        facts.history_problem = std::string("The journal cannot be read: ") + e.what();
    }
}

/// The transitions of a command are written just before it.
std::vector<JournalLine> Pages::lines_of(const page::Event& event, WallTime now) const {
    using Kind = page::Event::Kind;
    const bool lasts = event.kind == Kind::incident || event.kind == Kind::switch_with_hooks;
    const WallTime end = lasts ? event.ended.value_or(now) : event.last;
    const auto wanted = [&](const JournalEntry& line) {
        return (!line.service.empty() || event.kind != Kind::switch_with_hooks) && index_.concerns(event, line);
    };
    auto lines = history_.reader().oldest({.since = event.since - 1s,
                                           .until = end + 1s,
                                           .service = event.service.substr(0, event.service.find(' ')),
                                           .limit = lines_of_an_event},
                                          wanted);
    for (JournalLine& line : lines) line = for_strangers(std::move(line));
    return lines;
}

void Pages::add_past(const HttpRequest& request, page::Facts& facts, const page::EventFilter& filter) const {
    add_events(request, facts, filter, recent_events_shown);
    const page::GraphRange& range = page::graph_range(request.argument("range"));
    const WallTime now = facts.report.at.wall, begin = now - range.length;
    page::Graph& graph = facts.graph = {&range, filter.service ? filter.service->name : ""};
    try {
        graph.traffic = read_traffic(traffic_file_beside(history_.file()),
                                     {begin - begin.time_since_epoch() % range.column, now, now, graph.service});
        const std::lock_guard hold(mutex_);
        graph.marks = index_.marks(filter, graph.traffic.since, graph.traffic.until, marks_of_a_graph);
    } catch (const std::runtime_error& e) { graph.problem = std::string("The traffic cannot be read: ") + e.what(); }
}

} // namespace fairway::daemon
