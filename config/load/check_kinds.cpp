
#include "config/check_types.hpp"
#include "config/load/idna.hpp"
#include "config/load/kind_readers.hpp"
#include "config/load/programs.hpp"
#include "config/load/secret_file.hpp"
#include "config/load/zones/rdata.hpp"
#include "config/text.hpp"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include <algorithm>
#include <array>
#include <cctype>

namespace fairway::load {

namespace {

void read_tls_section(const Mapping& t, TlsSettings& tls) {
    t.choose("mode", tls.verify,
             {{"verify-full", TlsSettings::Verify::full},
              {"verify-ca", TlsSettings::Verify::ca},
              {"require", TlsSettings::Verify::none}});
    read_file(t, "ca", tls.ca_file);
    read_file(t, "cert", tls.cert_file);
    read_secret_file(t, "key", tls.key_file);
    t.read("expiry_warning", tls.expiry_warning);
    if (t.has("cert") != t.has("key"))
        t.problems().error(t.place(), "`cert` and `key` of `tls` only make sense together");
}

} // namespace

void read_tls(const Mapping& m, TlsSettings& tls) {
    if (const auto t = m.section("tls", "mode")) read_tls_section(*t, tls);
}

bool read_optional_tls(const Mapping& m, TlsSettings& tls) {
    const auto t = m.section("tls", "mode");
    if (!t || (t->has("mode") && t->get("mode")->text == "off")) return false;
    read_tls_section(*t, tls);
    return true;
}

void read_asked_name(const Mapping& m, std::string_view key, std::string& out) {
    if (!m.read(key, out)) return;
    std::string why;
    if (auto name = ascii_name(out, why)) out = std::move(*name);
    else
        m.problems().fault(m.get(key)->place(),
                           "the name `" + out + "` in `" + std::string(key) + "` " +
                               why); // it is asked for as it stands
}

/// RFC 6901: empty, or tokens that each begin with a slash; ~ is written ~0 and / is written ~1.
bool is_json_pointer(std::string_view s) {
    if (!s.empty() && s.front() != '/') return false;
    for (std::size_t i = s.find('~'); i != s.npos; i = s.find('~', i + 1))
        if (i + 1 == s.size() || (s[i + 1] != '0' && s[i + 1] != '1')) return false;
    return true;
}

bool read_comparison(const Node& n, std::string_view path, Comparison& out, Diagnostics& problems) {
    std::string text;
    const Key& key = *find_key(path);
    if (!read_value(n, key, text, problems)) return false;
    const auto c = Comparison::parse(text);
    if (!c) return wrong(n, key, problems, "a comparison such as green, != red or >= 3"), false;
    out = *c;
    return true;
}

namespace {

std::optional<int> status_code(std::string_view text) {
    const auto code = exact_integer<int>(text);
    return text.size() == 3 && code && *code >= 100 && *code <= 599 ? code : std::nullopt;
}

/// "200", "200-299", or several with commas.
void read_status(const Node& n, HttpCheck& c, Diagnostics& problems) {
    std::string_view text = n.text;
    while (true) {
        const std::size_t comma = std::min(text.find(','), text.size());
        const std::string_view part = text.substr(0, comma);
        const std::size_t dash = part.find('-');
        const auto first = status_code(part.substr(0, dash));
        const auto last = dash == part.npos ? first : status_code(part.substr(dash + 1));
        if (!n.is_scalar() || !first || !last || *last < *first)
            return wrong(n, *find_key("checks.*.status"), problems,
                         "a status code or a range such as 200-299");
        c.status.emplace_back(*first, *last);
        if (comma == text.size()) return;
        text.remove_prefix(comma + 1);
    }
}

void read_statuses(const Mapping& m, HttpCheck& c) {
    const Node* n = m.get("status");
    if (!n) return;
    c.status.clear();
    c.names_status = true;
    if (!n->is_sequence() || n->items.empty()) return read_status(*n, c, m.problems());
    for (const Node& item : n->items) read_status(item, c, m.problems());
}

bool token(std::string_view s) { // RFC 9110 section 5.6.2
    return !s.empty() && std::all_of(s.begin(), s.end(), [](unsigned char c) {
        return std::isalnum(c) ||
               std::string_view("!#$%&'*+-.^_`|~").find(static_cast<char>(c)) != std::string_view::npos;
    });
}

void read_headers(const Mapping& m, HttpCheck& c) {
    const auto headers = m.section("headers");
    if (!headers) return;
    for (const auto& e : headers->entries()) {
        std::string value;
        if (!read_value(*e.value, *find_key("checks.*.headers.*"), value, m.problems())) continue;
        if (!token(e.name) || value.find_first_of("\r\n") != value.npos)
            m.problems().error(e.place, "`" + std::string(e.name) + "` cannot be sent as a header");
        c.headers.emplace_back(e.name, std::move(value));
    }
}

/// Why a PCRE2 pattern cannot be used, for people; empty: it can. It is compiled once to see that. What it
/// matches is for probes/ to say.
std::string pattern_error(const std::string& pattern) {
    int error = 0;
    PCRE2_SIZE at = 0;
    pcre2_code* code =
        pcre2_compile(reinterpret_cast<PCRE2_SPTR>(pattern.data()), pattern.size(), 0, &error, &at, nullptr);
    pcre2_code_free(code);
    if (code) return {};
    std::array<unsigned char, 256> text{};
    pcre2_get_error_message(error, text.data(), text.size());
    return std::string(reinterpret_cast<const char*>(text.data())) + " at offset " + std::to_string(at);
}

void read_pattern(const Mapping& m, std::string& out) {
    if (!m.read("body_regex", out)) return;
    const std::string error = pattern_error(out);
    if (!error.empty())
        m.problems().error(m.get("body_regex")->place(), "`body_regex` is no regular expression: " + error);
}

void read_json(const Mapping& m, HttpCheck& c) {
    const auto pointers = m.section("json");
    if (!pointers) return;
    for (const auto& e : pointers->entries()) {
        Comparison is;
        if (!is_json_pointer(e.name))
            m.problems().error(e.place, "`" + std::string(e.name) + "` is no JSON pointer such as /status");
        if (read_comparison(*e.value, "checks.*.json.*", is, m.problems()))
            c.json.emplace_back(e.name, std::move(is));
    }
}

HttpCheck read_http(const Mapping& m, bool tls) {
    HttpCheck c;
    c.tls = tls;
    m.read("method", c.method);
    if (!token(c.method)) m.refuse("method", "a request method");
    if (m.read("path", c.path) && (c.path.front() != '/' || c.path.find_first_of(" \r\n") != c.path.npos))
        m.refuse("path", "a path that starts with / and has no spaces");
    read_headers(m, c);
    read_statuses(m, c);
    m.choose("http_version", c.http2, {{"1.1", false}, {"2", true}});
    m.read("reuse", c.reuse);
    m.read("redirects", c.redirects);
    m.read("body", c.body);
    read_pattern(m, c.body_regex);
    read_json(m, c);
    unsigned window = 0;
    if (m.read("body_window", window)) c.body_window = window;
    read_asked_name(m, "host", c.host);
    read_asked_name(m, "sni", c.sni);
    if (tls) read_tls(m, c.tls_settings);
    c.facts = read_facts(m);
    return c;
}

Exchange read_exchange(const Mapping& m) {
    Exchange e;
    m.read("send", e.send);
    m.read("expect", e.expect);
    return e;
}

TlsCheck read_tls_session(const Mapping& m) {
    TlsCheck c;
    read_asked_name(m, "sni", c.sni);
    read_tls(m, c.tls_settings);
    c.exchange = read_exchange(m);
    return c;
}

GrpcCheck read_grpc(const Mapping& m) {
    GrpcCheck c;
    m.read("service", c.service);
    read_asked_name(m, "host", c.host);
    read_session(m, c);
    return c;
}

void read_data(const Mapping& m, DnsCheck& c, std::uint16_t type) {
    if (!m.read("data", c.data)) return;
    RdataReader reader{Name()};
    for (const std::string& text : c.data) {
        std::string error;
        if (!reader.read(type, text, error))
            m.problems().error(m.get("data")->place(), "`" + text + "` cannot be the `data`: " + error);
    }
    if (c.rcode != "NOERROR")
        m.problems().error(m.place_of("data"), "`data` only comes with the rcode NOERROR");
}

DnsCheck read_dns(const Mapping& m) {
    DnsCheck c;
    if (m.read("query", c.name)) {
        std::string why;
        const auto name = ascii_name(c.name, why);
        if (name) c.name = *name;
        if (!name || !Name::parse(*name)) m.refuse("query", "a domain name");
    } else if (!m.has("query")) {
        m.problems().error(m.place(), "a check of type dns needs a `query`, which is the name to ask for");
    }
    m.read("record", c.type);
    const auto type = record_type(c.type);
    if (!type) m.refuse("record", "a record type such as AAAA");
    m.choose<std::string>("rcode", c.rcode,
                          {{"NOERROR", "NOERROR"},
                           {"NXDOMAIN", "NXDOMAIN"},
                           {"SERVFAIL", "SERVFAIL"},
                           {"REFUSED", "REFUSED"},
                           {"NOTIMP", "NOTIMP"},
                           {"FORMERR", "FORMERR"},
                           {"NOTAUTH", "NOTAUTH"}});
    if (type) read_data(m, c, *type);
    return c;
}

/// The program is relative to the file that names it, like every path; what it is told is not.
ExecCheck read_exec(const Mapping& m) {
    ExecCheck c;
    const Node* n = m.get("command");
    if (!n) m.problems().error(m.place(), "a check of type exec needs a `command`");
    if (!m.read("command", c.command)) return c;
    if (c.command.empty()) return wrong(*n, *find_key("checks.*.command"), m.problems()), c;
    const Node& program = n->is_sequence() ? n->items.front() : *n;
    read_program(program, c.command.front(), m.problems());
    return c;
}

PrometheusCheck read_prometheus(const Mapping& m) {
    PrometheusCheck c;
    m.read("query", c.query);
    m.read("url", c.url);
    for (std::string_view key : {"url", "query"})
        if (!m.has(key))
            m.problems().error(m.place(), "a check of type prometheus needs a `" + std::string(key) + "`");
    if (!c.url.empty() && !c.url.starts_with("http://") && !c.url.starts_with("https://"))
        m.refuse("url", "http://HOST[:PORT] or https://");
    if (const Node* n = m.get("value"))
        read_comparison(*n, "checks.*.value", c.value.emplace(), m.problems());
    read_tls(m, c.tls_settings);
    c.facts = read_facts(m);
    return c;
}

AgentCheck read_agent(const Mapping& m) {
    AgentCheck c;
    m.read("send", c.send);
    return c;
}

PushCheck read_push(const Mapping& m) {
    PushCheck c;
    m.read("ttl", c.ttl);
    const Node* n = m.get("tokens");
    if (!n)
        return m.problems().error(m.place(), "a check of type push needs `tokens`: {DATACENTER: FILE}"), c;
    const Mapping tokens(*n, "checks.*.tokens", m.problems());
    for (const auto& e : tokens.entries()) {
        std::string& file = c.tokens.emplace_back(e.name, "").second;
        if (read_value(*e.value, *find_key("checks.*.tokens.*"), file, m.problems()))
            secret_file(e.value, file, m.problems());
    }
    return c;
}

// A check type without a reader does not compile.
void read_settings(const Mapping& m, HttpCheck& c) { c = read_http(m, c.tls); }
void read_settings(const Mapping& m, TcpCheck& c) { c = {read_exchange(m)}; }
void read_settings(const Mapping& m, TlsCheck& c) { c = read_tls_session(m); }
void read_settings(const Mapping& m, DnsCheck& c) { c = read_dns(m); }
void read_settings(const Mapping& m, GrpcCheck& c) { c = read_grpc(m); }
void read_settings(const Mapping&, IcmpCheck&) {}
void read_settings(const Mapping& m, AgentCheck& c) { c = read_agent(m); }
void read_settings(const Mapping& m, ExecCheck& c) { c = read_exec(m); }
void read_settings(const Mapping& m, PrometheusCheck& c) { c = read_prometheus(m); }
void read_settings(const Mapping& m, PushCheck& c) { c = read_push(m); }
void read_settings(const Mapping& m, PatroniCheck& c) { c = {read_api(m)}; }
void read_settings(const Mapping& m, EtcdCheck& c) { c = {read_api_login(m)}; }
void read_settings(const Mapping& m, NatsCheck& c) { c = {read_api(m)}; }
void read_settings(const Mapping& m, MongodbCheck& c) { read_session(m, c); }
void read_settings(const Mapping& m, CassandraCheck& c) { c = read_cassandra(m); }
void read_settings(const Mapping& m, KafkaCheck& c) { c = read_kafka(m); }
void read_settings(const Mapping& m, RabbitmqCheck& c) { c = {read_api_login(m)}; }
void read_settings(const Mapping& m, PostgresCheck& c) { c = read_postgres(m); }
void read_settings(const Mapping& m, MysqlCheck& c) { c = read_mysql(m); }
void read_settings(const Mapping& m, RedisCheck& c) { c = read_redis(m); }
void read_settings(const Mapping& m, ZookeeperCheck& c) { read_session(m, c); }

} // namespace

bool read_kind(const Mapping& m, CheckKind& kind) {
    const Node* type = m.get("type");
    if (!type) return false;
    const auto found = std::ranges::find(check_types(), std::string_view(type->text), kind_name);
    if (!type->is_scalar() || found == check_types().end()) {
        m.refuse_word("type");
        return false;
    }
    kind = *found;
    std::visit([&](auto& settings) { read_settings(m, settings); }, kind);
    return true;
}

} // namespace fairway::load
