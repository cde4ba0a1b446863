#include "daemon/alerts/webhook.hpp"

#include "daemon/json/parts.hpp"
#include "daemon/json/serialize.hpp"

#include <algorithm>

namespace fairway::daemon {

namespace {

/// The transitions of the loss of a site of 2,000 services. Their texts are shared with the other webhooks.
constexpr std::size_t most_waiting = 10'000;
constexpr std::size_t transitions_a_message = 100; ///< some 100 KB
constexpr client::Backoff webhook_backoff{1s, 60s};
constexpr unsigned webhook_attempts = 8;         ///< with their pauses: two minutes
constexpr unsigned webhook_attempts_refused = 2; ///< of what was read: those behind it wait

} // namespace

void enqueue(Receiver& webhook, Receiver::Waiting message) {
    const std::lock_guard hold(webhook.mutex);
    auto& waiting = webhook.waiting;
    const auto place = std::ranges::upper_bound(waiting, message.id, {}, &Receiver::Waiting::id);
    waiting.insert(place, std::move(message));
    if (waiting.size() <= most_waiting) return;
    waiting.pop_front();
    ++webhook.overflowed;
}

void WebhookSender::wake() {
    if (task_.valid() && !task_.done()) return;
    task_ = send_waiting();
    task_.start();
}

/// The messages stay in the queue, so that they outlast this sender.
WebhookSender::Batch WebhookSender::next_batch() {
    const std::lock_guard hold(receiver_.mutex);
    const std::size_t most = receiver_.format == AlertTarget::Format::incidents ? 1 : transitions_a_message;
    const auto& waiting = receiver_.waiting;
    return {waiting.begin(), waiting.begin() + static_cast<std::ptrdiff_t>(std::min(most, waiting.size()))};
}

/// Returns how many of them were still queued.
std::size_t WebhookSender::remove(const Batch& some) {
    const std::lock_guard hold(receiver_.mutex);
    receiver_.drop(std::exchange(receiver_.overflowed, 0));
    return std::erase_if(receiver_.waiting, [&](const Receiver::Waiting& w) {
        return w.id <= some.back().id && std::ranges::count(some, w.message, &Receiver::Waiting::message) > 0;
    });
}

Task<void> WebhookSender::send_waiting() {
    for (Batch some; !(some = next_batch()).empty();) {
        if (receiver_.format != AlertTarget::Format::incidents) co_await update_report();
        Task<client::Response> sending = session_.perform(request_for(some));
        const client::Response response = co_await sending;
        const std::size_t removed = remove(some);
        if (!response.failure().empty()) receiver_.drop(removed);
    }
    report_.reset();
}

client::Request WebhookSender::request_for(const Batch& some) {
    std::string body;
    for (const auto& w : some) body += (body.empty() ? "" : ",") + *w.message;
    constexpr std::size_t most_incidents = 20;
    if (receiver_.format != AlertTarget::Format::incidents)
        body = R"({"node":)" + parts::dump(setup_.node) + R"(,"incidents":)" +
               (report_ ? to_json(report_->incidents, most_incidents, report_->at) : "[]") +
               R"(,"transitions":[)" + body + "]}";
    client::Request request = post("", std::move(body));
    request.headers.push_back("Idempotency-Key: \"" + setup_.node + "-" + std::to_string(some.front().id) +
                              "-" + std::to_string(some.back().id) + "\"");
    // The pauses continue where those of a dropped message ended.
    request.backoff = {webhook_backoff.after(failures_ + 1), webhook_backoff.longest};
    request.retry = [this, made = 0U](const client::Response& response) mutable {
        const Result result = record(response);
        return result != Result::accepted &&
               ++made < (result == Result::rejected ? webhook_attempts_refused : webhook_attempts);
    };
    return request;
}

} // namespace fairway::daemon
