// Warns of keys of a check that another key deprives of their effect. Each warning names the form that works.
#include "config/load/binding.hpp"

#include "config/text.hpp"

#include <algorithm>

namespace fairway::load {
namespace {

std::string quoted_key(std::string_view key) { return '`' + std::string(key) + '`'; }

void warn_at(const Mapping& m, std::string_view key, const std::string& text) {
    m.problems().warning(m.place_of(key), text);
}

void header_conflicts(const Mapping& m, const HttpCheck& http) {
    std::set<std::string> names;
    for (const auto& header : http.headers) names.insert(lower_case(header.first));
    if (names.size() < http.headers.size())
        warn_at(m, "headers",
                "`headers` has a name twice, in different letter case, and both are sent. Keep one");
    const auto closes = [](const auto& h) {
        return lower_case(h.first + ':' + h.second) == "connection:close";
    };
    if (http.reuse && std::ranges::any_of(http.headers, closes))
        warn_at(m, "reuse",
                "`reuse` has no effect with `Connection: close` in `headers`. Remove one of them");
    if (names.contains("host") && m.has("host") && (!http.tls || m.has("sni")))
        warn_at(m, "host", "`host` has no effect, because the Host in `headers` replaces it. Keep one");
}

void http_conflicts(const Mapping& m, const HttpCheck& http) {
    header_conflicts(m, http);
    for (const std::string_view key : {"body", "body_regex", "json", "facts"})
        if (http.method == "HEAD" && m.has(key))
            warn_at(m, key,
                    quoted_key(key) +
                        " fails with `method: HEAD`, whose response is empty. Use `method: GET`");
    if (http.status == std::vector{std::pair(204, 204)} && (m.has("body") || m.has("json")))
        warn_at(m, "status",
                "`body` and `json` fail with `status: 204`, whose response is empty. Use `status: 200`");
    if (http.body.size() > http.body_window)
        warn_at(m, "body", "`body` is longer than `body_window`, so it never matches. Raise `body_window`");
    const auto passes = [&](int status) {
        return std::ranges::any_of(http.status,
                                   [&](auto r) { return r.first <= status && status <= r.second; });
    };
    if (http.redirects > 0 && passes(301) && passes(302))
        warn_at(m, "redirects",
                "`redirects` has no effect, because `status` accepts a redirect. Remove 3xx from `status`");
}

void reuse_conflicts(const Mapping& m, const Check& check) {
    const std::string_view route = check.proxy             ? "proxy"
                                   : check.proxy_protocol  ? "proxy_protocol"
                                   : !check.source.empty() ? "source"
                                                           : "";
    if (!route.empty())
        warn_at(m, "reuse",
                "`reuse` has no effect with " + quoted_key(route) +
                    ": each probe opens a new connection. Remove one of them");
}

void tls_conflicts(const Mapping& m, const Check& check) {
    const Node* tls = m.get("tls");
    const std::string_view kind = kind_name(check.kind);
    const Node* said = tls && !tls->is_scalar() ? tls->find("mode") : tls;
    const std::string mode = said ? said->text : "verify-ca"; // with a `ca`, no default verifies less
    if ((!tls || mode == "off") && m.has("sni") && kind != "https" && kind != "tls")
        warn_at(m, "sni", "`sni` has no effect without `tls`. Add `tls: verify-full`");
    if (!tls) return;
    if (const auto* asking = std::get_if<PrometheusCheck>(&check.kind);
        asking && asking->url.starts_with("http:"))
        warn_at(m, "tls", "`tls` has no effect with a `url` that begins with http://. Use https://");
    // libpq verifies the chain in every mode once it has a CA file.
    const bool verifies = mode.starts_with("verify") || (kind == "postgres" && mode != "off");
    if (tls->find("ca") && !verifies)
        warn_at(m, "tls",
                "`tls.ca` has no effect with `tls.mode: " + mode +
                    "`, which verifies nothing. Use `mode: verify-ca` or `mode: verify-full`");
    if (tls->find("cert") && mode == "off")
        warn_at(m, "tls", "`tls.cert` has no effect with `tls.mode: off`. Use `mode: require`");
    if (tls->find("expiry_warning") && kind == "postgres")
        warn_at(m, "tls",
                "`tls.expiry_warning` has no effect with `type: postgres`, which warns 14 days before");
}

/// Requirements on facts that the check does not report as it is configured.
void fact_conflicts(const Mapping& m, const Check& check) {
    const Reports reports = reports_of(check.kind);
    const bool by_mode = std::holds_alternative<RedisCheck>(check.kind);
    const bool by_facts =
        std::holds_alternative<HttpCheck>(check.kind) || std::holds_alternative<PrometheusCheck>(check.kind);
    if (!by_mode && !by_facts) return;
    const auto needs = [&](std::string_view key, const std::string& fact, const char* mode,
                           const char* effect) {
        warn_at(m, key,
                quoted_key(key) + effect + ", because the check reports no " + fact + ". It needs " +
                    (by_mode ? std::string("`mode: ") + mode + '`' : quoted_key("facts." + fact)));
    };
    const Requirements& wanted = check.requirements;
    if (wanted.role && !reports.role) needs("role", "role", "server", " is never met");
    if (wanted.max_lag && !reports.lag) needs("max_lag", "lag", "server", " has no effect");
    if (m.has("quorum") && wanted.quorum && !reports.quorum)
        needs("quorum", "quorum", "sentinel", " has no effect");
}

} // namespace

void review_conflicts(const Mapping& m, const Check& check) {
    if (const auto* http = std::get_if<HttpCheck>(&check.kind)) {
        http_conflicts(m, *http);
        if (http->reuse) reuse_conflicts(m, check);
        if (!http->tls && check.port == 443)
            warn_at(
                m, "port",
                "a server on port 443 usually expects TLS, and `type: http` sends none. Use `type: https`");
    }
    if (const Node* host = m.get("host"); host && host->text.find('/') != std::string::npos)
        warn_at(m, "host",
                "`host` is sent as the Host header, and must not be a URL. Give only the name, and the rest "
                "in `type` "
                "and `path`");
    tls_conflicts(m, check);
    fact_conflicts(m, check);
}

} // namespace fairway::load
