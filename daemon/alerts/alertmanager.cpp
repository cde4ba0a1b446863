#include "daemon/alerts/alertmanager.hpp"

#include "daemon/base/clock.hpp"
#include "daemon/json/value.hpp"

#include <algorithm>

namespace fairway::daemon {

namespace {

/// An Alertmanager that hears nothing more of us lets an alarm go after as many intervals, as it does with
/// Prometheus.
constexpr int intervals_until_over = 4;
/// News that come together go together; a report is good for so long anyway.
constexpr auto gather_news = 200ms;
constexpr Duration until_redetected = 2s;
/// A process without stored incidents has raised the alarms of a continuing outage by then.
constexpr Duration first_alarms = 15s;
/// The longest pause leaves a page most of G7's 60 s once Alertmanager is back.
constexpr client::Backoff alertmanager_backoff{1s, 10s};
/// When a network returns, the nodes of a cluster have exchanged their incidents after this time.
constexpr Duration steady_after = 10s;
/// Alertmanager usually needs 10 s, and notifies nobody meanwhile.
constexpr Duration longest_settling = 20s;
/// A skipped page is sent this soon after the Alertmanagers that have it are found to fail.
constexpr Duration skip_reviewed_after = 5s;
/// `Date` has whole seconds, and a response may take as long as the timeout of its request.
constexpr auto clock_tolerance = 10s;

/// The heartbeat is not repeated while the control thread makes no reports, so that it expires.
Alert heartbeat_alert(const std::string& node, const policies::Report& report, Instant now) {
    using enum policies::IncidentPage::Delivery;
    constexpr Duration outdated_after = 30s;
    return {.labels = {{"alertname", "FairwayHeartbeat"}, {"severity", "info"}},
            .annotations = {{"summary", "Fairway is running on " + node + ". This alert always fires."}},
            .since = now,
            .delivery = now - report.at.mono < outdated_after ? always : withheld};
}

/// Reads a response to GET /api/v2/alerts. Pages from Prometheus, which sets generatorURL, are grouped apart.
policies::PageHolders::Groups groups_of_pages(std::string_view response) {
    policies::PageHolders::Groups groups;
    for (const JsonValue& alert : JsonValue::parse(response).value_or(JsonValue()).items())
        if (alert.text("generatorURL").empty()) groups.insert(alert.at("labels").text("page"));
    return groups;
}

} // namespace

AlertmanagerSender::AlertmanagerSender(const client::Context& context, Sender::Setup setup, Duration repeat,
                                       AlarmLedger::AcceptedPages accepted,
                                       std::shared_ptr<policies::PageHolders> holders)
    : Sender(context, std::move(setup)),
      ledger_(setup_.node, std::move(accepted)),
      holders_(std::move(holders)),
      adopts_(context.loop.now().mono + first_alarms),
      repeat_(repeat) {
    holders_->reset(receiver_.url);
    task_.start();
}

Instant AlertmanagerSender::next_repetition(Instant now) const {
    Instant next = now + repeat_;
    if (skips_) next = std::min(next, now + skip_reviewed_after);
    if (adopts_) next = std::min(next, std::max(*adopts_, now + until_redetected));
    return steady_from_ > now ? std::min(next, steady_from_) : next;
}

Task<void> AlertmanagerSender::run() {
    for (Loop& loop = context_.loop;;) {
        news_.clear();
        const Instant begun = loop.now().mono;
        Task<bool> sending = send_alarms();
        const bool sent = co_await sending;
        if (!sent) holders_->reset(receiver_.url);
        if (!sent) steady_from_ = Instant::max(), settled_ = false;
        else if (steady_from_ == Instant::max()) steady_from_ = loop.now().mono + steady_after;
        if (sent) co_await news_.until(next_repetition(begun) - gather_news);
        const Duration pause = sent ? gather_news : alertmanager_backoff.after(failures_);
        co_await sleep(loop, pause);
    }
}

/// Alertmanager compares the times of an alert with its own clock, and takes one whose `endsAt` has passed as
/// resolved. Returns whether the times that were just sent were wrong.
bool AlertmanagerSender::follow_clock(const client::Response& response) {
    if (!response.date) return false;
    const WallTime::duration ahead = *response.date - clock_now().wall;
    if (std::chrono::abs(ahead - ahead_) <= clock_tolerance) return false;
    ahead_ = std::chrono::abs(ahead) <= clock_tolerance ? WallTime::duration{} : ahead;
    return true;
}

/// A member of an Alertmanager cluster that has just started keeps a copy of its alerts until its gossip has
/// settled (notify.GossipSettleStage). It then sends a page that the others may have resolved meanwhile.
/// Returns false if it does not respond.
Task<bool> AlertmanagerSender::await_settling() {
    for (const Instant until = context_.loop.now().mono + longest_settling;
         context_.loop.now().mono < until;) {
        Task<client::Response> asking = session_.perform(query("/api/v2/status"));
        const client::Response response = co_await asking;
        if (response.status == 0) co_return record(response) != Result::failed;
        const JsonValue status = JsonValue::parse(response.body).value_or(JsonValue());
        if (status.at("cluster").text("status") != "settling") break;
        co_await sleep(context_.loop, 1s);
    }
    co_return true;
}

/// Returns false if Alertmanager does not respond. One that does not list its alerts is sent every page.
Task<bool> AlertmanagerSender::find_held_pages() {
    policies::PageHolders::Groups held = holders_->missed(receiver_.url);
    if (held.empty()) co_return true;
    Task<client::Response> asking = session_.perform(query("/api/v2/alerts?filter=page%3D~%22.%2B%22"));
    const client::Response response = co_await asking;
    if (response.status == 0) co_return record(response) != Result::failed;
    if (response.failure().empty()) held = groups_of_pages(response.body);
    holders_->holds(receiver_.url, held, clock_now().mono);
    co_await update_report();
    co_return true;
}

/// Returns the groups of the pages that are certain to be sent.
policies::PageHolders::Groups AlertmanagerSender::update_ledger() {
    using enum policies::IncidentPage::Delivery;
    const Instant now = context_.loop.now().mono;
    holders_->update(report_->pages, report_->at);
    const policies::PageHolders::Groups skipped = holders_->skipped(receiver_.url, now);
    skips_ = !skipped.empty();
    policies::PageHolders::Groups sent;
    std::vector<Alert> alerts = incident_alerts(*report_);
    for (Alert& alert : alerts) {
        const auto group = alert.labels.find("page");
        if (group == alert.labels.end()) continue;
        if (skipped.contains(group->second)) alert.delivery = withheld;
        else if (alert.delivery == always) sent.insert(group->second);
    }
    if (setup_.heartbeat) alerts.push_back(heartbeat_alert(setup_.node, *report_, now));
    ledger_.update(report_->alarms, report_->at, std::move(alerts), now >= steady_from_, report_->muted,
                   report_->services);
    ledger_.drop_ends(skipped);
    return sent;
}

Task<bool> AlertmanagerSender::send_alarms() {
    co_await update_report();
    if (!report_) co_return true;
    holders_->update(report_->pages, report_->at);
    if (!settled_ && std::ranges::any_of(report_->pages, &policies::IncidentPage::shared)) {
        Task<bool> settling = await_settling();
        settled_ = co_await settling;
        if (!settled_) co_return false;
        co_await update_report();
    }
    if (adopts_ && context_.loop.now().mono >= *adopts_ && !report_->redetecting) {
        adopts_.reset();
        co_await adopt_inherited();
    }
    Task<bool> finding = find_held_pages();
    const bool responds = co_await finding;
    if (!responds) co_return false;
    policies::PageHolders::Groups accepted = update_ledger();
    bool again = true;
    for (int round = 0; again && round < 2; ++round) {
        again = false;
        Now there = clock_now();
        there.wall += ahead_;
        // Of a message that is refused Alertmanager has taken all alarms that are valid (api/v2,
        // postAlertsHandler).
        for (std::string& body : ledger_.messages(there, intervals_until_over * repeat_)) {
            Task<client::Response> sending = session_.perform(post("/api/v2/alerts", std::move(body)));
            const client::Response response = co_await sending;
            const Result result = record(response);
            if (result == Result::failed) co_return false;
            if (result == Result::rejected) accepted.clear();
            again = follow_clock(response) || again;
        }
    }
    ledger_.heard();
    if (!accepted.empty()) holders_->holds(receiver_.url, accepted, clock_now().mono);
    co_return true;
}

/// Finds the alerts of the previous process. If this fails, they expire in Alertmanager.
Task<void> AlertmanagerSender::adopt_inherited() {
    Task<client::Response> asking =
        session_.perform(query("/api/v2/alerts?filter=alertname%3D~%22Fairway.%2B%22"));
    const client::Response response = co_await asking;
    if (response.failure().empty()) ledger_.adopt(response.body, report_->at);
}

} // namespace fairway::daemon
