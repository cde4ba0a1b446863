// The status page, which http.listen serves to people, and the history that it shows.
#include "daemon/http/control_api.hpp"
#include "daemon/page/assets.hpp"
#include "daemon/page/status.hpp"
#include "daemon/report/strangers.hpp"

#include <algorithm>
#include <charconv>
#include <mutex>

namespace fairway::daemon {

namespace {

constexpr const char* html_type = "text/html; charset=utf-8";
constexpr std::string_view service_root = "/service/", datacenter_root = "/datacenter/";
constexpr std::int64_t moments = 150, moments_a_page = 200; ///< what happened together is one line

std::int64_t number(const HttpRequest& request, const char* key) {
    const std::string text = request.argument(key);
    std::int64_t n = 0;
    std::from_chars(text.data(), text.data() + text.size(), n);
    return std::max<std::int64_t>(n, 0);
}

struct Pages {
    HttpResponse html(const HttpRequest& request) const;
    HttpResponse service(const HttpRequest& request, page::Facts& facts, const std::string& name) const;
    HttpResponse timeline(const HttpRequest& request, page::Facts& facts) const;
    void remember(page::Facts& facts, const JournalQuery& query) const;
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
    routes.add("GET /v1/history", {}, [&](auto& request, auto&) { return history.answer(request); });
}

HttpResponse Pages::html(const HttpRequest& request) const {
    const auto latest = reports_.latest_for_strangers();
    if (!latest.report) return no_report();
    page::Facts facts{*latest.report, node_, latest.age > ControlThread::timeout, {}, {}};
    const std::string& path = request.path;
    if (path == "/") {
        remember(facts, {.limit = moments});
        remember(facts, {.kind = JournalEntry::Kind::incident, .limit = moments});
        preview(facts, latest.report, page::decisions_shown(*latest.report));
        const page::Listing listing{
            request.argument("find"),
            request.argument("state"),
            request.argument("site"),
            request.argument("tag"),
            request.argument("policy"),
            static_cast<std::size_t>(std::max<std::int64_t>(number(request, "page"), 1))};
        return {200, page::overview(facts, listing), html_type};
    }
    if (path == "/timeline") return timeline(request, facts);
    if (path == "/docs/alarms.md") return {200, page::alarm_reference(facts), html_type};
    if (path.starts_with(service_root)) {
        const std::string name = path.substr(service_root.size());
        for (const auto& s : latest.report->services)
            if (s.name == name && s.stake) preview(facts, latest.report, {s.running->id});
        return service(request, facts, name);
    }
    if (path.starts_with(datacenter_root)) {
        const std::string name = path.substr(datacenter_root.size());
        if (std::ranges::count(latest.report->datacenters, name, &policies::DatacenterReport::name) > 0) {
            remember(facts, {.datacenter = name, .limit = moments});
            return {200, page::datacenter(facts, name), html_type};
        }
    }
    return {404, page::not_found(facts, "There is no page at " + path + "."), html_type};
}

HttpResponse Pages::service(const HttpRequest& request, page::Facts& facts, const std::string& name) const {
    const auto found = std::ranges::find(facts.report.services, name, &policies::ServiceReport::name);
    const auto parsed = Title::parse(name);
    if (found == facts.report.services.end() || !parsed)
        return {404, page::not_found(facts, "There is no service " + name + "."), html_type};
    page::Explained explained{request.argument("client"), {}, {}};
    const auto client = IpAddress::parse(explained.typed);
    if (!client && !explained.typed.empty())
        explained.problem = explained.typed + " is not an address such as 192.0.2.1 or 2001:db8::1.";
    const auto view = control_.ask([this, n = *parsed, client] { return operators_.view(n, client); },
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
    remember(facts, {.service = found->name, .limit = moments});
    return {200, page::service(facts, *found, members, explained), html_type};
}

HttpResponse Pages::timeline(const HttpRequest& request, page::Facts& facts) const {
    remember(facts, {.before = number(request, "before"), .limit = moments_a_page});
    const bool more = facts.history.size() == static_cast<std::size_t>(moments_a_page);
    const std::string older =
        more ? "/timeline?before=" + std::to_string(facts.history.back().number) : std::string();
    return {200, page::timeline(facts, older), html_type};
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

void Pages::remember(page::Facts& facts, const JournalQuery& query) const {
    try {
        auto& lines = query.kind == JournalEntry::Kind::incident ? facts.incidents : facts.history;
        lines = history_.read(query);
        for (auto& line : lines) line = for_strangers(std::move(line));
        if (&lines == &facts.history) facts.history_goes_on = std::ssize(lines) == query.limit;
    } catch (const std::runtime_error& e) {
        facts.history_problem = std::string("The journal cannot be read: ") + e.what();
    }
}

} // namespace fairway::daemon
