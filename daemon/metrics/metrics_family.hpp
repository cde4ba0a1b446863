// The files daemon/metrics/metrics*.cpp write their families with these types.
// packaging/manual/metrics_page.py generates docs/metrics.md from the declarations of Family there.
#pragma once

#include "daemon/metrics/metrics.hpp"

#include <algorithm>
#include <map>
#include <new>
#include <prometheus/text_serializer.h>

namespace fairway::daemon::exposition {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

inline double seconds(std::chrono::duration<double> d) { return d.count(); }

/// The words of people as label values: "all down" is all_down.
inline std::string label(std::string_view words) {
    std::string text(words);
    std::ranges::replace_if(
        text, [](char c) { return c == ' ' || c == '-'; }, '_');
    return text;
}

/// The page as text, family by family. A destructor cannot say that memory was short; the page does, at its
/// end.
struct Page {
    std::string text;
    bool whole = true;
    std::map<std::string_view, std::string_view> teams{}; ///< by service; its series get the label `team`
};

/// One family as it is filled. Adds itself to the page when it is complete, unless it has no series.
class Family {
  public:
    Family(Page& page, MetricType type, std::string name, std::string help) : page_(page), some_(1) {
        some_[0].type = type;
        some_[0].name = (name.starts_with("process_") ? "" : "fairway_") + std::move(name);
        some_[0].help = std::move(help);
    }
    ~Family() {
        try {
            write();
            page_.text += text_;
        } catch (const std::bad_alloc&) { page_.whole = false; }
    }
    void add(std::vector<ClientMetric::Label> labels, double value) {
        ClientMetric m;
        m.label = std::move(labels);
        if (some_[0].type == MetricType::Counter) m.counter.value = value;
        else m.gauge.value = value;
        add(std::move(m));
    }
    void add(ClientMetric collected) {
        if (!page_.teams.empty()) add_team(collected.label);
        some_[0].metric.push_back(std::move(collected));
        if (some_[0].metric.size() >= at_a_time) write();
    }

  private:
    /// As objects, the series of thousands of targets would take ten times their text.
    static constexpr std::size_t at_a_time = 64;

    void add_team(std::vector<ClientMetric::Label>& labels) const {
        const auto service = std::ranges::find(labels, "service", &ClientMetric::Label::name);
        const auto team = service == labels.end() ? page_.teams.end() : page_.teams.find(service->value);
        if (team != page_.teams.end()) labels.push_back({"team", std::string(team->second)});
    }

    void write() {
        if (some_[0].metric.empty()) return;
        const std::string more = prometheus::TextSerializer().Serialize(some_);
        std::size_t at = 0; // HELP and TYPE stand there once
        while (!text_.empty() && more[at] == '#') at = more.find('\n', at) + 1;
        text_.append(more, at);
        some_[0].metric.clear();
    }

    Page& page_;
    std::vector<MetricFamily> some_; ///< the family, with series that are not written yet
    std::string text_;
};

inline constexpr auto gauge = MetricType::Gauge;
inline constexpr auto counter = MetricType::Counter;

// daemon/metrics/metrics_report.cpp
void daemon_itself(Page& page, const policies::Report& r, Duration age);
void incident_pages(Page& page, const policies::Report& r);
void overrides(Page& page, const policies::Report& r);
void services(Page& page, const policies::Report& r);
void endpoints(Page& page, const policies::Report& r);
void datacenters(Page& page, const policies::Report& r);
void members(Page& page, const policies::Report& r);

// daemon/metrics/metrics_process.cpp
void process(Page& page);

// daemon/metrics/metrics_vitals.cpp
void service_answers(Page& page, const AnswerCounts::Totals& totals);
void secondary_copies(Page& page, const std::vector<SecondaryVitals>& all);
void kubernetes(Page& page, const std::vector<KubernetesVitals>& clusters);
void dns_work(Page& page, const DnsCounts& dns);
void locating(Page& page, const policies::Report& r, const DnsCounts& dns);
void notifications(Page& page, const std::vector<NotificationCounts>& all);

} // namespace fairway::daemon::exposition
