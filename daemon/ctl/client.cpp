#include "daemon/ctl/client.hpp"

#include "config/system/text_file.hpp"
#include "daemon/client/client.hpp"

#include <cstdint>
#include <utility>

namespace fairway::ctl {

namespace {

/// Fills in the destination, the CA and the token. Returns what is wrong with `way`, or an empty string.
std::string address_request(const Way& way, const std::string& path, client::Request& request) {
    request.size_limit = SIZE_MAX;
    if (way.url.empty()) {
        request.url = "http://fairwayd" + path;
        request.unix_socket = way.socket;
        return {};
    }
    if (!way.url.starts_with("https://"))
        return way.url + " does not begin with https://, which is required to send a token";
    std::string why;
    request.token = secret_in(way.token_file, why).value_or("");
    if (request.token.empty())
        return "no token: pass --token-file with a file whose first line is the token" +
               (why.empty() ? why : "; " + why);
    request.url = way.url + path;
    request.trust.ca.file = way.ca_file;
    request.proxy_from_environment = true;
    return {};
}

daemon::JsonValue json_of(std::string_view body) {
    return daemon::JsonValue::parse(body).value_or(daemon::JsonValue());
}

Answer ask(const Way& way, const std::string& path, client::Request request) {
    if (std::string why = address_request(way, path, request); !why.empty())
        return {.misdirected = true, .text = std::move(why)};
    client::Response response = client::fetch(std::move(request));
    if (!response.problem.empty()) return {.text = response.problem};
    const auto body = json_of(response.body);
    return {.reached = true,
            .status = static_cast<int>(response.status),
            .text = std::move(response.body),
            .body = body};
}

} // namespace

Answer Client::noted(Answer answer) {
    has_reached_ |= answer.reached && answer.status != 401;
    return answer;
}

Answer Client::get(const std::string& path, Patience patience) {
    return noted(ask(way_, path, {.timeout = patience}));
}

Answer Client::status(bool detailed) {
    return get(detailed ? "/v1/status" : "/v1/status?view=summary");
}

Answer Client::post(const std::string& path, const std::string& json, Patience patience) {
    return noted(ask(way_, path, {.body = json, .timeout = patience}));
}

std::string Client::follow(const std::string& path, const std::function<bool(bool news)>& tick) {
    bool news = false;
    client::Request request{.on_line = [&](std::string_view) { return news = true; }};
    if (std::string why = address_request(way_, path, request); !why.empty()) return why;
    const client::Response response =
        client::fetch(std::move(request), [&] { return tick(std::exchange(news, false)); });
    if (!response.problem.empty() || response.status == 0 || response.status == 200) return response.problem;
    const std::string why = json_of(response.body).text("error");
    return why.empty() ? "unexpected response, HTTP " + std::to_string(response.status) : why;
}

} // namespace fairway::ctl
