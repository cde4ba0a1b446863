#include "daemon/alerts/test_page.hpp"

#include "config/sentence.hpp"
#include "daemon/alerts/muted_routes.hpp"
#include "daemon/base/clock.hpp"
#include "daemon/json/parts.hpp"
#include "daemon/json/value.hpp"
#include "probes/async/wait.hpp"

namespace fairway::daemon {

namespace {

/// Alertmanager notifies at once of a new group whose alert is older than `group_wait` (aggrGroup.insert in
/// dispatch/dispatch.go). The counters have no labels of alerts, so a short test is a more exact one.
constexpr auto test_page_age = 5min;
/// An earlier success may be that of another alert, while this member waits for its turn in the cluster.
constexpr Duration shortest_page_test = 5s;
/// A notification that begins later may be that of another alert. Each member of a cluster waits for those
/// before it (the default of --cluster.peer-timeout).
constexpr Duration notifies_within = 12s, member_waits = 15s;
/// Alertmanager resolves the page this long after the timeout, if the daemon has stopped meanwhile.
constexpr auto test_page_grace = 30s;
constexpr int test_page_attempts = 2;

client::Request with_one_retry(client::Request request) {
    request.retry = [attempts = 0](const client::Response& response) mutable {
        ++attempts;
        return attempts < test_page_attempts && (response.status == 0 || response.status >= 500);
    };
    return request;
}

} // namespace

TestPageSender::TestPageSender(const client::Context& context, Sender::Setup setup, Order order)
    : Sender(context, std::move(setup)), order_(std::move(order)) {
    task_.start();
}

std::map<std::string, std::string> TestPageSender::labels() const {
    return {{"alertname", "FairwayIncident"},
            {"severity", "critical"},
            {"test", "true"},
            {"page", order_.id},
            {"incident", order_.id},
            {"incident_uid", order_.id},
            {"revision", "1"},
            {"instance", setup_.node}};
}

std::string TestPageSender::message(bool firing) const {
    using parts::Json;
    const WallTime now = clock_now().wall + ahead_;
    const WallTime expires = now + std::chrono::ceil<std::chrono::seconds>(order_.timeout) + test_page_grace;
    const std::string summary = "Test page from " + setup_.node + " through Alertmanager at " +
                                receiver_.host +
                                (firing ? ". No action is needed." : ". The test has ended.");
    Json annotations{{"summary", summary},
                     {"description", order_.operator_name + " ran fairwayctl test-page."}};
    if (report_ && !report_->status_url.empty()) annotations["status_url"] = report_->status_url;
    const Json alert{{"labels", labels()},
                     {"annotations", annotations},
                     {"startsAt", fairway::to_string(now - test_page_age)},
                     {"endsAt", fairway::to_string(firing ? expires : now)}};
    return parts::dump(Json::array({alert}));
}

Task<client::Response> TestPageSender::get(std::string path) {
    Task<client::Response> asking = session_.perform(with_one_retry(query(path)));
    client::Response response = co_await asking;
    if (response.date) ahead_ = *response.date - clock_now().wall;
    co_return response;
}

Task<std::optional<DeliveryCounters>> TestPageSender::read_counters() {
    Task<client::Response> asking = get("/metrics");
    const client::Response response = co_await asking;
    unreadable_ = response.problem.empty() ? response.failure() : response.problem;
    if (!unreadable_.empty()) co_return std::nullopt;
    std::optional<DeliveryCounters> counters = delivery_counters(response.body);
    if (!counters) unreadable_ = "it has no counters of notifications";
    co_return counters;
}

/// Returns why the message was not accepted, or an empty string.
Task<std::string> TestPageSender::send(bool firing) {
    Task<client::Response> sending =
        session_.perform(with_one_retry(post("/api/v2/alerts", message(firing))));
    const client::Response response = co_await sending;
    co_return response.failure();
}

/// Finds the integrations of the page. Returns why it will reach none, or an empty string.
Task<std::string> TestPageSender::review_route() {
    Task<client::Response> listing = get("/api/v2/alerts?filter=page%3D%22" + order_.id + "%22");
    const client::Response alerts = co_await listing;
    std::set<std::string> receivers;
    for (const JsonValue& alert : JsonValue::parse_sorted(alerts.body).value_or(JsonValue()).items()) {
        if (alert.at("status").text("state") == "suppressed")
            co_return "It sent no notification, because the page is silenced or inhibited.";
        for (const JsonValue& receiver : alert.at("receivers").items())
            receivers.insert(receiver.text("name"));
    }
    if (receivers.empty()) co_return "";
    Task<client::Response> asking = get("/api/v2/status");
    const client::Response response = co_await asking;
    const JsonValue status = JsonValue::parse_sorted(response.body).value_or(JsonValue());
    const std::string configuration = status.at("config").text("original");
    members_ = std::max(1, static_cast<int>(status.size_at("/cluster/peers")));
    const auto muted = muted_receivers(configuration, labels(), clock_now().wall + ahead_);
    may_be_muted_ = !muted;
    if (muted) std::erase_if(receivers, [&](const std::string& name) { return muted->contains(name); });
    if (receivers.empty())
        co_return "It sent no notification, because a time interval mutes the route of the page.";
    integrations_ = integrations_of(receivers, configuration);
    if (!integrations_ || !integrations_->empty()) co_return "";
    co_return "It sent no notification, because the page is routed to the empty receiver `" +
        *receivers.begin() + "`.";
}

/// Without counters the page fires until the timeout, so that it can still reach the pager.
Task<PageDelivery> TestPageSender::await_delivery(DeliveryCounters before) {
    Loop& loop = context_.loop;
    const Instant deadline = loop.now().mono + order_.timeout;
    const Instant prompt = loop.now().mono + notifies_within + (members_ - 1) * member_waits;
    bool is_prompt = false;
    PageDelivery delivery{.settled = false};
    for (Duration pause = shortest_page_test; !delivery.settled && loop.now().mono < deadline; pause = 1s) {
        co_await sleep(loop, pause);
        if (before.empty()) continue;
        Task<std::optional<DeliveryCounters>> reading = read_counters();
        const std::optional<DeliveryCounters> after = co_await reading;
        if (!after) continue;
        is_prompt |= loop.now().mono <= prompt && have_all_begun(before, *after, integrations_);
        delivery = judge_delivery(before, *after, integrations_);
    }
    if (delivery.result == PageDelivery::Result::delivered && (!is_prompt || may_be_muted_)) {
        delivery.result = PageDelivery::Result::unconfirmed;
        add_sentence(delivery.detail,
                     is_prompt ? "That may have been another alert, because a time interval may mute the "
                                 "page. Check the pager."
                               : "That came late, and may have been another alert. Check the pager.");
    }
    if (unreadable_.empty()) co_return delivery;
    delivery.result = PageDelivery::Result::unconfirmed;
    delivery.detail =
        "It accepted the page, but its /metrics cannot be read: " + unreadable_ + ". Check the pager.";
    co_return delivery;
}

Task<PageDelivery> TestPageSender::test() {
    PageDelivery delivery{PageDelivery::Result::failed};
    Task<std::optional<DeliveryCounters>> reading = read_counters();
    const std::optional<DeliveryCounters> before = co_await reading;
    Task<std::string> firing = send(true);
    const std::string refusal = co_await firing;
    if (!refusal.empty()) {
        delivery.detail = as_sentence("It did not accept the page: " + refusal);
        co_return delivery;
    }
    Task<std::string> reviewing = review_route();
    delivery.detail = co_await reviewing;
    if (delivery.detail.empty()) {
        Task<PageDelivery> waiting = await_delivery(before.value_or(DeliveryCounters()));
        delivery = co_await waiting;
    }
    Task<std::string> resolving = send(false);
    const std::string unresolved = co_await resolving;
    if (unresolved.empty()) co_return delivery;
    delivery.result = PageDelivery::Result::failed;
    add_sentence(delivery.detail,
                 "It did not accept the resolution, so the page has to expire: " + unresolved);
    co_return delivery;
}

Task<void> TestPageSender::run() {
    co_await update_report();
    Task<PageDelivery> testing = test();
    const PageDelivery delivery = co_await testing;
    context_.reply([done = order_.done, delivery] { done(delivery); });
}

} // namespace fairway::daemon
