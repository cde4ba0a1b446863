#include "probes/checks/api.hpp"

#include "config/encoding.hpp"
#include "config/text.hpp"
#include "probes/checks/answers.hpp"
#include "probes/checks/password.hpp"
#include "probes/checks/tools.hpp"

namespace fairway::probes {

namespace {

constexpr std::size_t answer_limit = 1024 * 1024; // bytes: the nodes of a large cluster, described at length

HttpRequest request_of(const ApiAccess& api, const Look& at, const std::string& path, std::string body,
                       Welcome welcome) {
    HttpRequest r;
    const auto* target = std::get_if<std::string>(&at.spec.target);
    r.url = at.url(api.tls, api.sni.empty() && target ? *target : api.sni, path);
    r.method = body.empty() ? "GET" : "POST";
    r.headers = {"Connection: close", "Accept: application/json"};
    if (!body.empty()) r.headers.emplace_back("Content-Type: application/json");
    r.body = std::move(body);
    r.address = at.address;
    r.route = at.route();
    r.tls = api.tls_settings;
    r.any_date = true;
    r.body_limit = answer_limit;
    r.judge = [welcome](int status) { return welcome(status) ? Reason::ok : Reason::wrong_status; };
    return r;
}

ApiAnswer answer_of(const HttpAnswer& http, const std::string& path, Welcome welcome) {
    ApiAnswer a{.status = http.status, .certificate_ends = http.certificate_ends};
    const std::string code = "HTTP " + std::to_string(http.status);
    const std::string said = code + " to " + path.substr(0, path.find('?'));
    if (http.status != 0 && !welcome(http.status)) a.problem = by_table(connection_answers, code, said);
    else if (http.reason != Reason::ok) a.problem = by_connection(http.reason, http.detail);
    else if (http.cut) a.problem = by_connection(Reason::oversize_body, "more than 1 MiB from " + path);
    else if ((a.json = JsonValue::parse_sorted(http.body))) return a;
    else if (http.status == 200) a.problem = not_understood(said + ", no JSON");
    else a.problem = by_table(connection_answers, code, said + ", no JSON"); // not the product's own "no"
    return a;
}

} // namespace

std::optional<std::uint64_t> ApiAnswer::number(const std::string& pointer) const {
    return exact_integer<std::uint64_t>(text(pointer));
}

std::string ApiAnswer::text(const std::string& pointer) const { return json->text_at(pointer).value_or(""); }

Task<ApiAnswer> ask(const ApiAccess& api, const Look& at, std::string path, std::string body, Welcome welcome,
                    Reason& silence, std::optional<std::string> token) {
    HttpRequest request = request_of(api, at, path, std::move(body), welcome);
    if (token && !token->empty()) request.headers.push_back("Authorization: " + *token);
    const auto password = password_in(api.password_file);
    if (!password) {
        ApiAnswer none{.problem = because(Reason::internal, "cannot read " + api.password_file)};
        co_return none;
    }
    if (!api.user.empty() && !token)
        request.headers.push_back("Authorization: Basic " + base64_encode(api.user + ":" + *password));
    Task<HttpAnswer> asking = at.tools.ask(std::move(request), silence);
    const HttpAnswer http = co_await asking;
    ApiAnswer answer = answer_of(http, path, welcome);
    co_return answer;
}

Finding degraded(Reason reason, std::string detail, Facts facts) {
    Finding f = pass(std::move(detail), std::move(facts));
    f.outcome = Outcome::degraded;
    f.reason = reason;
    return f;
}

} // namespace fairway::probes
