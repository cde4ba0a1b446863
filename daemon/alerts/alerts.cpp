#include "daemon/alerts/alerts.hpp"

#include "config/sentence.hpp"
#include "daemon/alerts/alarm_ledger.hpp"
#include "daemon/alerts/incident_message.hpp"
#include "daemon/base/clock.hpp"
#include "daemon/json/parts.hpp"
#include "daemon/json/serialize.hpp"
#include "probes/async/wait.hpp"

#include <deque>

namespace fairway::daemon {

using ReportPtr = std::shared_ptr<const policies::Report>;

/// What a sender shares with its owner.
struct Alerts::Target {
    Target(const char* kind, const AlertTarget& target, const Alerts& owner)
        : via(kind), settings(target), reports(owner.reports_), log(owner.log_) {
        const auto begin = target.url.find("://") + 3;
        host = target.url.substr(begin, target.url.find_first_of("/?#", begin) - begin);
    }
    const std::string via;
    std::string host; ///< the only part of the URL that is shown, since the rest may be a secret
    const AlertTarget settings;
    NewestReport& reports; ///< used in the control thread only
    const Log& log;
    std::atomic<std::uint64_t> sent = 0, failed = 0, dropped = 0;

    struct Failure {
        std::string why;
        Instant since{};
        bool refused = false; ///< with a status of 4xx, which a restart of the receiver does not explain
    };
    mutable std::mutex mutex;
    std::optional<Failure> failure; ///< since the last message that was accepted; guarded by `mutex`

    void note(const client::Response& response, Instant now) {
        const std::lock_guard hold(mutex);
        std::string why = response.failure();
        if (why.empty()) return failure.reset();
        constexpr long too_many_requests = 429;
        const bool refused = response.status / 100 == 4 && response.status != too_many_requests;
        failure = Failure{std::move(why), failure ? failure->since : now, refused};
    }
};

/// The part that both kinds of targets have in common: requests, counters, log messages and reports.
class Alerts::Sender {
  protected:
    enum class Result { accepted, rejected, failed };
    static constexpr client::Backoff backoff{1s, 60s};

    Sender(const client::Context& context, std::shared_ptr<Target> target)
        : context_(context), session_(context), target_(std::move(target)) {}

    client::Request post(const std::string& path, std::string body) const {
        std::string url = target_->settings.url;
        if (!path.empty() && url.ends_with('/')) url.pop_back();
        return {.url = url + path,
                .body = std::move(body),
                .headers = {"Content-Type: application/json"},
                .trust = {.ca = {.file = target_->settings.ca_file}},
                .token_file = target_->settings.token_file,
                .proxy_from_environment = true,
                .reuse_connection = true,
                .timeout = 5s};
    }

    /// Counts an attempt, and logs the first failure and the recovery.
    Result record(const client::Response& response) {
        target_->note(response, context_.loop.now().mono);
        const std::string why = response.failure();
        if (why.empty()) {
            ++target_->sent;
            if (rejected_ || failures_ > 0) log(policies::Severity::info, "notifications-sent");
            rejected_ = false;
            failures_ = 0;
            return Result::accepted;
        }
        ++target_->failed;
        // These statuses concern the message: it would be rejected again, but the next one may be accepted.
        const bool rejected = response.status == 400 || response.status == 413 || response.status == 422;
        if (rejected ? !std::exchange(rejected_, true) : failures_ == 0)
            log(policies::Severity::warning, "notifications-fail", {{"why", why}});
        failures_ = rejected ? 0 : failures_ + 1;
        return rejected ? Result::rejected : Result::failed;
    }

    void log(policies::Severity severity, std::string_view id, std::vector<LogField> fields = {}) const {
        fields.insert(fields.begin(), {{"via", target_->via}, {"host", target_->host}});
        target_->log.write(severity, id, fields);
    }

    /// Updates `report_`, unless the control thread is too busy to respond.
    Task<void> update_report() {
        Completion<ReportPtr> newest(context_.loop);
        context_.reply([target = target_, set = newest.setter()] { set(target->reports.here()); });
        const auto limit = context_.loop.after(NewestReport::patience, [&] { newest.setter()(report_); });
        report_ = co_await newest;
    }

    const client::Context context_;
    client::Session session_;
    const std::shared_ptr<Target> target_;
    ReportPtr report_;      ///< null until the control thread has responded
    unsigned failures_ = 0; ///< consecutive attempts that failed without a rejection

  private:
    bool rejected_ = false; ///< a message was rejected since the last one that was accepted
};

/// Sends the alarms of the newest report when something has happened, and all of them again at an interval.
class Alerts::Alertmanager : Sender {
  public:
    Alertmanager(const client::Context& context, std::shared_ptr<Target> target, std::string node,
                 Duration repeat)
        : Sender(context, std::move(target)), ledger_(std::move(node)), repeat_(repeat) {
        task_.start();
    }

    void happened() { news_.ring(); }

  private:
    /// An Alertmanager that hears nothing more of us lets an alarm go after as many intervals, as it does
    /// with Prometheus.
    static constexpr int intervals_until_over = 4;
    /// News that come together go together; a report is good for so long anyway.
    static constexpr auto gather = 200ms;
    static constexpr Duration until_redetected = 2s;
    /// A process without stored incidents has raised the alarms of a continuing outage by then.
    static constexpr Duration first_alarms = 15s;

    Instant next_repetition(Instant now) const {
        return adopts_ ? std::min(now + repeat_, std::max(*adopts_, now + until_redetected)) : now + repeat_;
    }

    Task<void> run() {
        for (Loop& loop = context_.loop;;) {
            news_.clear();
            Task<bool> sending = send_alarms();
            const bool sent = co_await sending;
            if (sent) co_await news_.until(next_repetition(loop.now().mono) - gather);
            const Duration pause = sent ? gather : backoff.after(failures_);
            co_await sleep(loop, pause);
        }
    }

    Task<bool> send_alarms() {
        co_await update_report();
        if (!report_) co_return true;
        if (adopts_ && context_.loop.now().mono >= *adopts_ && !report_->redetecting) {
            adopts_.reset();
            co_await adopt_inherited();
        }
        ledger_.update(report_->alarms, report_->at, incident_alerts(*report_));
        // Of a message that is refused Alertmanager has taken all alarms that are valid (api/v2,
        // postAlertsHandler).
        for (std::string& body : ledger_.messages(clock_now(), intervals_until_over * repeat_)) {
            Task<client::Response> sending = session_.perform(post("/api/v2/alerts", std::move(body)));
            const client::Response response = co_await sending;
            if (record(response) == Result::failed) co_return false;
        }
        ledger_.heard();
        co_return true;
    }

    /// Finds the alerts of the previous process. If this fails, they expire in Alertmanager.
    Task<void> adopt_inherited() {
        client::Request request = post("/api/v2/alerts?filter=alertname%3D~%22Fairway.%2B%22", "");
        request.body.reset();
        request.size_limit = std::size_t{16} << 20; // some 20,000 alerts
        Task<client::Response> asking = session_.perform(std::move(request));
        const client::Response response = co_await asking;
        if (response.failure().empty()) ledger_.adopt(response.body, report_->at);
    }

    AlarmLedger ledger_;
    /// The previous process may have left alerts that have ended since, even if the state has no incident.
    std::optional<Instant> adopts_ = context_.loop.now().mono + first_alarms;
    const Duration repeat_;
    fairway::Alarm news_{context_.loop};
    Task<void> task_ = run();
};

/// Sends each transition once: in order, many at a time where many wait. With `format: incidents` it is given
/// whole messages, and sends them one by one. What cannot be sent is retried, and dropped in the end.
class Alerts::Webhook : Sender {
  public:
    Webhook(const client::Context& context, std::shared_ptr<Target> target, std::string node)
        : Sender(context, std::move(target)), node_(std::move(node)) {}

    void happened(std::uint64_t id, std::shared_ptr<const std::string> transition) {
        waiting_.push_back({id, std::move(transition)});
        if (waiting_.size() > most) {
            waiting_.pop_front();
            ++lost_;
        }
        if (task_.valid() && !task_.done()) return;
        task_ = send_waiting();
        task_.start();
    }

  private:
    /// Transitions that may wait: the loss of a site of 2,000 services; they are shared with whoever else is
    /// told.
    static constexpr std::size_t most = 10'000;
    static constexpr std::size_t batch = 100;       ///< some 100 KB a message
    static constexpr unsigned attempts = 8;         ///< with their pauses: two minutes
    static constexpr unsigned attempts_refused = 2; ///< of what was read: those behind it wait

    struct Waiting {
        std::uint64_t id;
        std::shared_ptr<const std::string> transition;
    };

    Task<void> send_waiting() {
        while (!waiting_.empty()) {
            if (lost_ > 0) drop(std::exchange(lost_, 0));
            std::vector<Waiting> some;
            for (; !waiting_.empty() && some.size() < (of_incidents() ? 1 : batch); waiting_.pop_front())
                some.push_back(std::move(waiting_.front()));
            if (!of_incidents()) co_await update_report();
            Task<client::Response> sending = session_.perform(message(some));
            const client::Response response = co_await sending;
            if (!response.failure().empty()) drop(some.size());
        }
        report_.reset();
    }

    bool of_incidents() const { return target_->settings.format == AlertTarget::Format::incidents; }

    std::string body_of(const std::vector<Waiting>& some) const {
        if (of_incidents()) return *some.front().transition;
        constexpr std::size_t most_incidents = 20;
        std::string body = R"({"node":)" + parts::dump(node_) + R"(,"incidents":)" +
                           (report_ ? to_json(report_->incidents, most_incidents, report_->at) : "[]") +
                           R"(,"transitions":[)";
        for (const auto& w : some) body += (&w == &some.front() ? "" : ",") + *w.transition;
        return body + "]}";
    }

    client::Request message(const std::vector<Waiting>& some) {
        client::Request request = post("", body_of(some));
        request.headers.push_back("Idempotency-Key: \"" + node_ + "-" + std::to_string(some.front().id) +
                                  "-" + std::to_string(some.back().id) + "\"");
        // The pauses continue where those of a dropped message ended.
        request.backoff = {backoff.after(failures_ + 1), backoff.longest};
        request.retry = [this, made = 0U](const client::Response& response) mutable {
            const Result result = record(response);
            return result != Result::accepted &&
                   ++made < (result == Result::rejected ? attempts_refused : attempts);
        };
        return request;
    }

    void drop(std::size_t count) {
        target_->dropped += count;
        log(policies::Severity::warning, "notifications-dropped", {{"messages", std::to_string(count)}});
    }

    const std::string node_;
    std::deque<Waiting> waiting_;
    std::size_t lost_ = 0; ///< transitions that found no room
    Task<void> task_;
};

Alerts::Alerts(client::Client& client, NewestReport& reports, const Log& log)
    : client_(client), reports_(reports), log_(log) {}
Alerts::~Alerts() = default;

void Alerts::configure(const AlertSettings& settings, const std::string& node) {
    settings_.status_url = settings.status_url; // no target depends on it
    if (settings == settings_) return;
    settings_ = settings;
    incident_webhooks_.clear();
    alertmanagers_.clear();
    webhooks_.clear();
    const std::lock_guard hold(mutex_);
    targets_.clear();
    const auto add = [this](const char* via, const AlertTarget& target) {
        return targets_.emplace_back(std::make_shared<Target>(via, target, *this));
    };
    for (const auto& t : settings.alertmanagers)
        alertmanagers_.push_back(std::make_unique<client::Job<Alertmanager>>(client_, add("alertmanager", t),
                                                                             node, settings.repeat));
    for (const auto& t : settings.webhooks)
        (t.format == AlertTarget::Format::incidents ? incident_webhooks_ : webhooks_).push_back(std::make_unique<client::Job<Webhook>>(client_, add("webhook", t), node));
}

void Alerts::happened(std::uint64_t id, const std::shared_ptr<const std::string>& transition) {
    for (const auto& job : alertmanagers_) job->post([](Alertmanager& a) { a.happened(); });
    for (const auto& job : webhooks_) job->post([id, transition](Webhook& w) { w.happened(id, transition); });
}

void Alerts::incidents_changed(std::span<const policies::IncidentTracker::Event> events, const policies::Report& report) {
    for (const auto& job : alertmanagers_) job->post([](Alertmanager& a) { a.happened(); });
    if (incident_webhooks_.empty()) return;
    const auto texts = policies::page_texts(report);
    // The time in microseconds numbers the messages, so that no later process repeats an Idempotency-Key.
    auto id = static_cast<std::uint64_t>(report.at.wall.time_since_epoch() / 1us);
    for (const auto& event : events) {
        if (!event.paged) continue;
        const auto text = texts.find(event.incident.uid);
        const auto message = std::make_shared<const std::string>(
            incident_message(event, text == texts.end() ? nullptr : &text->second, report));
        ++id;
        for (const auto& job : incident_webhooks_) job->post([id, message](Webhook& w) { w.happened(id, message); });
    }
}

std::string Alerts::trouble(Instant now) const {
    constexpr Duration tolerated = 30s; // a restart of the receiver
    std::string text;
    for (const auto& t : targets_) {
        const std::lock_guard hold(t->mutex);
        if (!t->failure || (!t->failure->refused && now - t->failure->since < tolerated)) continue;
        add_sentence(text, std::string(t->via == "webhook" ? "the webhook at " : "Alertmanager at ") + t->host +
                               (t->failure->refused ? " refuses messages: " : " does not accept messages: ") +
                               t->failure->why);
        if (t->failure->refused && t->via == "webhook" && t->settings.format != AlertTarget::Format::incidents)
            add_sentence(text, "if it is a chat such as Slack, set `format: incidents`");
    }
    return text;
}

std::vector<NotificationCounts> Alerts::counts() const {
    const std::lock_guard hold(mutex_);
    std::vector<NotificationCounts> all;
    for (const auto& t : targets_) all.push_back({t->via, t->host, t->sent, t->failed, t->dropped});
    return all;
}

} // namespace fairway::daemon
