#include "daemon/alerts/sender.hpp"

#include "probes/async/wait.hpp"

#include <utility>

namespace fairway::daemon {

Receiver::Receiver(const char* kind, const AlertTarget& target, const Log& to_log)
    : via(kind), url(target.url), format(target.format), host(target.host()), log(to_log) {}

void Receiver::write(policies::Severity severity, std::string_view id, std::vector<LogField> fields) const {
    fields.insert(fields.begin(), {{"via", via}, {"host", host}});
    log.write(severity, id, fields);
}

void Receiver::drop(std::size_t count) {
    if (count == 0) return;
    dropped += count;
    write(policies::Severity::warning, "notifications-dropped", {{"messages", std::to_string(count)}});
}

client::Request Sender::post(const std::string& path, std::string body) const {
    std::string url = receiver_.url;
    if (!path.empty() && url.ends_with('/')) url.pop_back();
    return {.url = url + path,
            .body = unmarked(std::move(body)),
            .headers = {"Content-Type: application/json"},
            .trust = {.ca = {.file = setup_.target.ca_file}},
            .token_file = setup_.target.token_file,
            .proxy_from_environment = true,
            .reuse_connection = true,
            .timeout = 5s};
}

client::Request Sender::query(const std::string& path) const {
    client::Request request = post(path, "");
    request.body.reset();
    request.size_limit = std::size_t{16} << 20; // some 20,000 alerts
    return request;
}

Sender::Result Sender::record(const client::Response& response) {
    const std::string why = response.failure();
    {
        constexpr long too_many_requests = 429;
        const bool refused = response.status / 100 == 4 && response.status != too_many_requests;
        const std::lock_guard hold(receiver_.mutex);
        auto& failure = receiver_.failure;
        if (why.empty()) failure.reset();
        else failure = Receiver::Failure{why, failure ? failure->since : context_.loop.now().mono, refused};
    }
    if (why.empty()) {
        ++receiver_.sent;
        if (rejected_ || failures_ > 0) receiver_.write(policies::Severity::info, "notifications-sent");
        rejected_ = false;
        failures_ = 0;
        return Result::accepted;
    }
    ++receiver_.failed;
    // These statuses concern the message: it would be rejected again, but the next one may be accepted.
    const bool rejected = response.status == 400 || response.status == 413 || response.status == 422;
    if (rejected ? !std::exchange(rejected_, true) : failures_ == 0)
        receiver_.write(policies::Severity::warning, "notifications-fail", {{"why", why}});
    failures_ = rejected ? 0 : failures_ + 1;
    return rejected ? Result::rejected : Result::failed;
}

Task<void> Sender::update_report() {
    Completion<std::shared_ptr<const policies::Report>> newest(context_.loop);
    context_.reply([reports = setup_.reports, set = newest.setter()] { set(reports->here()); });
    const auto limit = context_.loop.after(NewestReport::patience, [&] { newest.setter()(report_); });
    report_ = co_await newest;
}

} // namespace fairway::daemon
