// The daemon times its probes and decisions here, and assembles the page of all metrics.
#include "daemon/metrics/metrics_family.hpp"

#include <array>
#include <map>
#include <mutex>
#include <prometheus/counter.h>
#include <prometheus/histogram.h>
#include <unordered_map>

namespace fairway::daemon {

using namespace policies;

namespace {

/// From one probe's time to a minute: where the promises lie (2.8 s, 9 s).
const prometheus::Histogram::BucketBoundaries until_decided{0.01, 0.05, 0.1, 0.25, 0.5, 1, 2,
                                                            3,    5,    9,   15,   30,  60};
/// From a pointer swap to the store's patience and beyond.
const prometheus::Histogram::BucketBoundaries until_published{0.0005, 0.001, 0.002, 0.005, 0.01,
                                                              0.025,  0.1,   0.5,   1};
/// From a look within a rack to the longest timeouts.
const prometheus::Histogram::BucketBoundaries until_looked{0.001, 0.005, 0.01, 0.025, 0.05, 0.1,
                                                           0.25,  0.5,   1,    2,     5,    10};

/// How long probes take, by the kind of their check and the datacenter they look at: few series, however
/// many targets there are.
class ProbeTimes {
  public:
    void observe(const Observation& seen, const Engine& engine) {
        if (seen.outcome == Outcome::unknown) return; // our own fault: it says nothing of the target
        auto known = by_member_.find(seen.member);
        if (known == by_member_.end()) {
            learn(engine.members());
            known = by_member_.try_emplace(seen.member, nullptr).first; // gone since, if it is not there
        }
        if (known->second) known->second->Observe(exposition::seconds(seen.ended - seen.begun));
    }
    void add_to(exposition::Family& family) const {
        const std::lock_guard hold(mutex_);
        for (const auto& [of, times] : times_) {
            prometheus::ClientMetric m = times.Collect();
            m.label = {{"datacenter", of.second}, {"kind", of.first}};
            family.add(std::move(m));
        }
    }

  private:
    void learn(std::span<const Member> members) {
        const std::lock_guard hold(mutex_);
        by_member_.clear();
        for (const Member& m : members) {
            const std::pair of{std::string(kind_name(m.spec.check->kind)), m.spec.datacenter};
            by_member_[m.id] = &times_.try_emplace(of, until_looked).first->second;
        }
    }

    std::unordered_map<MemberId, prometheus::Histogram*> by_member_; ///< the control thread's
    mutable std::mutex mutex_;
    std::map<std::pair<std::string, std::string>, prometheus::Histogram> times_; ///< by kind and datacenter
};

} // namespace

struct Metrics::State {
    ProbeTimes probes;
    std::array<prometheus::Counter, policies::number_of_changes> transitions;
    prometheus::Histogram detection{until_decided}, decision{until_decided}, publish{until_published};
};

Metrics::Metrics() : state_(std::make_unique<State>()) {}
Metrics::~Metrics() = default;

void Metrics::seen(std::span<const Observation> batch, const Engine& engine) {
    for (const Observation& o : batch) state_->probes.observe(o, engine);
}

void Metrics::happened(const LoggedTransition& h) {
    const auto& t = h.transition;
    state_->transitions[static_cast<std::size_t>(t.change)].Increment();
    if (t.change == Change::member_down && t.fault)
        state_->detection.Observe(exposition::seconds(t.decided - *t.fault));
}

void Metrics::answered(const AnswerCause& t, Instant published) {
    if (t.change != Change::plan_changed) return;
    if (t.fault) state_->decision.Observe(exposition::seconds(t.decided - *t.fault));
    state_->publish.Observe(exposition::seconds(published - t.decided));
}

std::string Metrics::text(const Report& report, const Vitals& vitals, Duration age) const {
    using namespace exposition;
    using exposition::Family;
    exposition::Page page;
    for (const auto& s : report.services)
        if (!s.team.empty()) page.teams.emplace(s.name, s.team);
    daemon_itself(page, report, age);
    incident_pages(page, report);
    process(page);
    overrides(page, report);
    Family(page, gauge, "probe_lag_seconds",
           "Largest delay of the start of a probe in the last 10 to 20 s. Above the check interval, "
           "health states are stale.")
        .add({}, seconds(vitals.probe_lag));
    Family(page, gauge, "event_streams",
           "Open streams of /v1/events. http.streams and control.streams are the limits.")
        .add({}, vitals.event_streams);
    Family(page, counter, "refused_tokens_total", "Requests to remote control with an unknown token.")
        .add({}, static_cast<double>(vitals.refused_tokens));
    kubernetes(page, vitals.kubernetes);
    secondary_copies(page, vitals.secondaries);
    services(page, report);
    endpoints(page, report);
    service_answers(page, vitals.answers);
    datacenters(page, report);
    members(page, report);
    dns_work(page, vitals.dns);
    locating(page, report, vitals.dns);
    notifications(page, vitals.notifications);
    {
        Family transitions(page, counter, "transitions_total",
                           "State changes, by kind. The kinds are log message ids, with underscores.");
        for (std::size_t i = 0; i < policies::number_of_changes; ++i)
            transitions.add({{"change", label(to_string(static_cast<Change>(i)))}},
                            state_->transitions[i].Value());
    }
    constexpr auto histogram = MetricType::Histogram;
    {
        Family took(page, histogram, "probe_seconds", "Duration of probes, by check type and datacenter.");
        state_->probes.add_to(took);
    }
    Family(page, histogram, "detection_seconds",
           "Time from the first failed probe until the target is unhealthy.")
        .add(state_->detection.Collect());
    Family(page, histogram, "decision_seconds",
           "Time from the first failed probe until a new answer is decided.")
        .add(state_->decision.Collect());
    Family(page, histogram, "publish_seconds",
           "Time from the decision on a new answer until it is served, including the write to disk.")
        .add(state_->publish.Collect());
    if (!page.whole) throw std::bad_alloc();
    return std::move(page.text);
}

} // namespace fairway::daemon
