// http, https: a request to the pinned address, asking for the name that users ask for.
#include "config/json/value.hpp"
#include "config/text.hpp"
#include "probes/checks/check.hpp"
#include "probes/checks/facts.hpp"
#include "probes/checks/redirect.hpp"
#include "probes/checks/tools.hpp"
#include "probes/glue/encoding.hpp"
#include "probes/glue/pattern.hpp"

#include <algorithm>
#include <time.h>

namespace fairway::probes {

namespace {

bool accepted(const HttpCheck& check, int status) {
    return std::any_of(check.status.begin(), check.status.end(),
                       [&](const auto& range) { return status >= range.first && status <= range.second; });
}

/// A redirect leads to another target than the one this member is, unless told otherwise.
Reason judge(const HttpCheck& check, int status) {
    if (accepted(check, status)) return Reason::ok;
    return status >= 300 && status <= 399 && status != 304 ? Reason::redirect : Reason::wrong_status;
}

/// The value of a configured header; null: there is none. `name` is in lower case.
const std::string* header_of(const HttpCheck& check, std::string_view name) {
    for (const auto& [given, value] : check.headers)
        if (lower_case(given) == name) return &value;
    return nullptr;
}

HttpRequest request_of(const HttpCheck& check, const Look& at, std::string url) {
    HttpRequest r;
    r.url = std::move(url);
    r.method = check.method;
    if (!at.spec.host.empty() && !header_of(check, "host")) r.headers.push_back("Host: " + at.spec.host);
    if (!check.reuse && !check.http2 && !header_of(check, "connection"))
        r.headers.emplace_back("Connection: close");
    const bool expects_body = r.method == "POST" || r.method == "PUT" || r.method == "PATCH"; // RFC 9110 8.6
    if (expects_body && !header_of(check, "content-length") && !header_of(check, "transfer-encoding"))
        r.headers.emplace_back("Content-Length: 0");
    for (const auto& [name, value] : check.headers) r.headers.push_back(name + ": " + value);
    r.address = at.address;
    r.route = at.route();
    r.tls = check.tls_settings;
    r.any_date = at.spec.stateful; // a certificate that has only ended is told, and the role is read (L1a)
    r.http2 = check.http2;
    const Route& own = r.route; // which a kept connection may not have
    r.reuse = check.reuse && !own.source && !own.proxy && !own.proxy_protocol;
    r.fresh = at.reconnects;
    r.body_limit = check.body_window;
    r.keep = {"date", "age"};
    r.judge = [&check](int status) { return judge(check, status); };
    return r;
}

/// The URL of a redirect that stays at this target; nothing if it leads elsewhere, or is none.
std::optional<std::string> here(const HttpCheck& check, const Look& at, const HttpAnswer& answer) {
    if (judge(check, answer.status) != Reason::redirect || answer.location.empty()) return std::nullopt;
    std::vector<std::string> names{at.spec.sni, at.spec.host, at.address.to_string()};
    if (const std::string* host = header_of(check, "host")) names.push_back(*host);
    if (const auto* target = std::get_if<std::string>(&at.spec.target)) names.push_back(*target);
    const auto path = path_at_target(answer.location, check.tls, names, at.address.port);
    return path ? std::optional(at.url(check.tls, at.spec.sni, *path)) : std::nullopt;
}

/// Only who looks into a body has to understand it. What cannot be decoded is looked at as it came: some
/// servers name an encoding that they do not use.
void decode_body(const HttpCheck& check, HttpAnswer& answer) {
    const bool looks =
        !check.body.empty() || !check.body_regex.empty() || !check.json.empty() || !check.facts.empty();
    if (!looks || answer.encoding.empty()) return;
    Decoded decoded = decode(answer.body, answer.encoding, check.body_window);
    if (!decoded.ok) return;
    answer.body = std::move(decoded.body);
    answer.cut = answer.cut || decoded.cut;
    answer.encoding.clear();
}

std::optional<WallTime> parse_http_date(const std::string& text) {
    std::tm t{};
    if (!strptime(text.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &t)) return std::nullopt;
    return WallTime(std::chrono::seconds(timegm(&t)));
}

/// When the answer was made (RFC 9110 section 6.6.1); nothing where a cache has kept it for a while.
std::optional<WallTime> clock_of(const HttpAnswer& answer) {
    const auto date = answer.kept.find("date");
    if (date == answer.kept.end() || answer.kept.contains("age")) return std::nullopt;
    // Parsing is slow, and the responses of one second have the same date.
    thread_local std::string text;
    thread_local std::optional<WallTime> parsed;
    if (text != date->second) {
        text = date->second;
        parsed = parse_http_date(text);
    }
    return parsed;
}

Finding no_match(const HttpCheck& check, const HttpAnswer& answer, std::string what) {
    if (!answer.encoding.empty())
        what += ": its encoding is " + answer.encoding +
                ", which cannot be read here (set Accept-Encoding: gzip)";
    if (!answer.cut) return because(Reason::body_mismatch, what);
    return because(Reason::oversize_body,
                   what + " in the first " + std::to_string(check.body_window) + " bytes");
}

Finding judge_json(const HttpCheck& check, const HttpAnswer& answer, std::string said) {
    const std::optional<JsonValue> json = JsonValue::parse_sorted(answer.body);
    if (!json) return no_match(check, answer, said + ", no JSON");
    for (const auto& [pointer, is] : check.json) {
        const std::optional<std::string> found = json->text_at(pointer);
        if (!found) return because(Reason::body_mismatch, said + ", nothing at " + pointer);
        if (!is.holds(*found))
            return because(Reason::body_mismatch,
                           said + ", " + pointer + " is " + *found + ", expected " + is.to_string());
    }
    Facts facts;
    const std::string bad = find_facts(check.facts, *json, facts);
    if (!bad.empty())
        return because(Reason::bad_response, said + ", no such fact: " + bad + " is " + *json->text_at(bad));
    return pass(std::move(said), std::move(facts));
}

Finding judge_body(const HttpCheck& check, const HttpAnswer& answer, std::string said) {
    if (answer.body.find(check.body) == std::string::npos)
        return no_match(check, answer, said + ", without the expected text");
    if (!check.body_regex.empty()) {
        const Match match = search(check.body_regex, answer.body);
        if (match == Match::too_costly) {
            Finding failed =
                because(Reason::body_mismatch, said + ", and the pattern is too costly for its body");
            failed.perhaps_ours = true;
            return failed;
        }
        if (match == Match::no) return no_match(check, answer, said + ", without a match of the pattern");
    }
    return check.json.empty() && check.facts.empty() ? pass(std::move(said))
                                                     : judge_json(check, answer, std::move(said));
}

/// Unauthorized, forbidden, proxy authentication, too many requests (RFC 9110 15.5, RFC 6585 4): users may be
/// served all the same.
bool speaks_to_us_alone(int status) {
    return status == 401 || status == 403 || status == 407 || status == 429;
}

Finding judge_answer(const HttpCheck& check, const HttpAnswer& answer, unsigned followed) {
    const std::string said =
        "HTTP " + std::to_string(answer.status) +
        (followed ? " after " + std::to_string(followed) + (followed > 1 ? " redirects" : " redirect") : "");
    const Reason status = answer.status == 0 ? Reason::ok : judge(check, answer.status);
    if (status == Reason::redirect) return because(status, said + " to " + answer.location);
    if (status != Reason::ok) { // whatever came of its body
        Finding turned = because(status, said);
        turned.perhaps_ours = speaks_to_us_alone(answer.status);
        return turned;
    }
    if (answer.reason != Reason::ok) {
        Finding failed = because(answer.reason, answer.detail);
        failed.perhaps_ours = answer.reason == Reason::tls_failure && !check.tls_settings.cert_file.empty();
        return failed;
    }
    return judge_body(check, answer, said);
}

Finding judge_exchange(const HttpCheck& check, const HttpAnswer& answer, unsigned followed, Loop& loop) {
    Finding found = judge_answer(check, answer, followed);
    found.clock = clock_of(answer);
    if (!check.tls) return found;
    found = beside_certificate(std::move(found), answer.certificate_ends, check.tls_settings, loop);
    return beside_name(std::move(found), answer.named_in_cn, check.tls_settings);
}

} // namespace

Task<Finding> look(const HttpCheck& check, Look at) {
    std::string url = at.url(check.tls, at.spec.sni, url_encoded(check.path));
    for (unsigned followed = 0;; ++followed) {
        Task<HttpAnswer> asking = at.tools.ask(request_of(check, at, url), at.silence);
        HttpAnswer answer = co_await asking;
        if (!answer.location.empty()) answer.location = resolved_location(answer.location, url);
        decode_body(check, answer);
        const auto next = followed < check.redirects ? here(check, at, answer) : std::nullopt;
        if (!next) co_return judge_exchange(check, answer, followed, at.loop());
        url = *next;
    }
}

} // namespace fairway::probes
