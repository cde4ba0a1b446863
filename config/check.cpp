#include "config/check.hpp"

#include "config/check_types.hpp"
#include "config/fingerprint.hpp"

#include <algorithm>
#include <type_traits>

namespace fairway {
namespace {

template<class... F> struct Overloaded : F... { using F::operator()...; };

template<class T, class... Kinds>
concept OneOf = (std::is_same_v<T, Kinds> || ...);

/// Builds "name=value" lists in which no value can be mistaken for another field.
class KeyText {
  public:
    void add(std::string_view field, std::string_view value) {
        add_part(field, "\"");
        for (char c : value) {
            if (c == '"' || c == '\\') text_ += '\\';
            text_ += c;
        }
        text_ += '"';
    }
    void add(std::string_view field, std::uint64_t value) { add_part(field, std::to_string(value)); }
    void add(std::string_view field, Duration value) { add_part(field, to_string(value)); }

    const std::string& text() const { return text_; }

    /// " field=value", each by itself.
    std::vector<std::string> parts() const {
        std::vector<std::string> all;
        for (std::size_t i = 0; i < starts_.size(); ++i)
            all.emplace_back(text_, starts_[i],
                             (i + 1 < starts_.size() ? starts_[i + 1] : text_.size()) - starts_[i]);
        return all;
    }

  private:
    void add_part(std::string_view field, std::string_view value) {
        starts_.push_back(text_.size());
        text_ += ' ';
        text_ += field;
        text_ += '=';
        text_ += value;
    }

    std::string text_;
    std::vector<std::size_t> starts_; ///< of the parts
};

/// FNV-1a: a header's value may be a token, so the key carries only its fingerprint.
std::uint64_t fingerprint(std::string_view text) { return Fnv64().add(text).value; }

// Each function below takes its struct apart with a structured binding that names every member. A new member
// does not compile until it is named here: whoever adds it decides whether it makes another probe. The text
// is stored in state.db, so a member that is newer than the first release is written only where it differs
// from its default.

void add_tls(KeyText& key, const TlsSettings& tls) {
    const auto& [verify, ca_file, cert_file, key_file, expiry_warning] = tls;
    key.add("verify", static_cast<std::uint64_t>(verify));
    key.add("ca", ca_file);
    key.add("cert", cert_file);
    key.add("key", key_file);
    key.add("expiry_warning", expiry_warning);
}

void add_facts(KeyText& key, const std::vector<FactRule>& rules) {
    for (const auto& [fact, at, primary, standby, is, unit] : rules) {
        key.add("fact", static_cast<std::uint64_t>(fact));
        key.add("at", at);
        for (const std::string& word : primary) key.add("primary", word);
        for (const std::string& word : standby) key.add("standby", word);
        if (is) key.add("is", is->to_string());
        key.add("unit", std::to_string(unit));
    }
}

// Where a kind has `host` or `sni`, asked_of() has put them into the probe's own members, which key() writes.

void add_kind(KeyText& key, const HttpCheck& c) {
    const auto& [tls, http2, reuse, method, path, headers, status, redirects, body, body_regex, json,
                 body_window, host, sni, tls_settings, facts, names_status] = c; // key_of() writes the last
    key.add("http2", std::uint64_t{http2});
    key.add("reuse", std::uint64_t{reuse});
    key.add("method", method);
    key.add("path", path);
    for (const auto& [name, value] : headers) {
        key.add("header", name);
        key.add("value", fingerprint(value));
    }
    for (auto [first, last] : status) {
        key.add("from", static_cast<std::uint64_t>(first));
        key.add("to", static_cast<std::uint64_t>(last));
    }
    key.add("redirects", std::uint64_t{redirects});
    key.add("body", body);
    key.add("body_regex", body_regex);
    for (const auto& [pointer, comparison] : json) {
        key.add("json", pointer);
        key.add("is", comparison.to_string());
    }
    key.add("window", body_window);
    add_facts(key, facts);
    if (tls) add_tls(key, tls_settings);
}

void add_exchange(KeyText& key, const Exchange& e) {
    const auto& [send, expect] = e;
    key.add("send", fingerprint(send));
    key.add("expect", expect);
}

void add_kind(KeyText& key, const TcpCheck& c) {
    const auto& [exchange] = c;
    add_exchange(key, exchange);
}

void add_kind(KeyText& key, const TlsCheck& c) {
    const auto& [sni, tls_settings, exchange] = c;
    add_exchange(key, exchange);
    add_tls(key, tls_settings);
}

void add_kind(KeyText& key, const DnsCheck& c) {
    const auto& [name, type, rcode, data] = c;
    key.add("name", name);
    key.add("record", type);
    key.add("rcode", rcode);
    for (const std::string& d : data) key.add("data", d);
}

void add_kind(KeyText& key, const GrpcCheck& c) {
    const auto& [service, tls, host, sni, tls_settings] = c;
    key.add("service", service);
    if (tls) add_tls(key, tls_settings);
}

void add_kind(KeyText&, const IcmpCheck&) {
    static_assert(std::is_empty_v<IcmpCheck>, "a new member must be named here");
}

void add_kind(KeyText& key, const AgentCheck& c) {
    const auto& [send] = c;
    key.add("send", fingerprint(send));
}

void add_kind(KeyText& key, const ExecCheck& c) {
    const auto& [command] = c;
    for (const std::string& word : command) key.add("word", fingerprint(word));
}

void add_kind(KeyText& key, const PrometheusCheck& c) {
    const auto& [url, query, value, tls_settings, facts] = c;
    key.add("url", fingerprint(url));
    key.add("query", query);
    if (value) key.add("value", value->to_string());
    add_facts(key, facts);
    add_tls(key, tls_settings);
}

/// Up to 0.6.0 a `ca` without a `mode` meant `prefer`, and an unchanged file keeps its keys.
void add_mode(KeyText& key, SslMode mode, bool by_ca) {
    key.add("tls", static_cast<std::uint64_t>(by_ca ? SslMode::prefer : mode));
}

void add_kind(KeyText& key, const PostgresCheck& c) {
    const auto& [user, dbname, password_file, tls, ca_file, write_test, tls_by_ca] = c;
    if (write_test.value_or(false)) key.add("write_test", std::uint64_t{1});
    key.add("user", user);
    key.add("dbname", dbname);
    key.add("password_file", password_file);
    add_mode(key, tls, tls_by_ca);
    key.add("ca", ca_file);
}

template<OneOf<PatroniCheck, EtcdCheck, NatsCheck, RabbitmqCheck> Kind>
void add_kind(KeyText& key, const Kind& c) {
    const auto& [api] = c;
    const auto& [tls, sni, tls_settings, user, password_file] = api;
    key.add("api_tls", std::uint64_t{tls});
    key.add("api_sni", sni);
    key.add("user", user);
    key.add("password_file", password_file);
    if (tls) add_tls(key, tls_settings);
}

void add_kind(KeyText& key, const MysqlCheck& c) {
    const auto& [user, dbname, password_file, tls, ca_file, cert_file, key_file, tls_by_ca] = c;
    key.add("user", user);
    key.add("dbname", dbname);
    key.add("password_file", password_file);
    add_mode(key, tls, tls_by_ca);
    key.add("ca", ca_file);
    key.add("cert", cert_file);
    key.add("key", key_file);
}

/// The TLS of a database session.
void add_session(KeyText& key, bool tls, const std::string& sni, const TlsSettings& tls_settings) {
    key.add("tls", std::uint64_t{tls});
    key.add("tls_name", sni);
    if (tls) add_tls(key, tls_settings);
}

void add_kind(KeyText& key, const RedisCheck& c) {
    const auto& [mode, group, user, password_file, tls, sni, tls_settings] = c;
    key.add("mode", static_cast<std::uint64_t>(mode));
    key.add("group", group);
    key.add("user", user);
    key.add("password_file", password_file);
    add_session(key, tls, sni, tls_settings);
}

template<OneOf<ZookeeperCheck, MongodbCheck> Kind> void add_kind(KeyText& key, const Kind& c) {
    const auto& [tls, sni, tls_settings] = c;
    add_session(key, tls, sni, tls_settings);
}

void add_kind(KeyText& key, const CassandraCheck& c) {
    const auto& [user, password_file, query, tls, sni, tls_settings] = c;
    key.add("user", user);
    key.add("password_file", password_file);
    key.add("query", query);
    add_session(key, tls, sni, tls_settings);
}

void add_kind(KeyText& key, const KafkaCheck& c) {
    const auto& [user, password_file, mechanism, topics, tls, sni, tls_settings] = c;
    key.add("user", user);
    key.add("password_file", password_file);
    key.add("mechanism", static_cast<std::uint64_t>(mechanism));
    for (const std::string& topic : topics) key.add("topic", topic);
    add_session(key, tls, sni, tls_settings);
}

void add_kind(KeyText& key, const PushCheck& c) {
    const auto& [tokens, ttl] = c;
    for (const auto& [datacenter, file] : tokens) {
        key.add("of", datacenter);
        key.add("token", file);
    }
    key.add("ttl", ttl);
}

void add_timing(KeyText& key, const CheckTiming& t) {
    const auto& [interval, timeout, retest, hold_down, fall, rise, has_tolerance] =
        t; // the last changes no probe
    key.add("interval", interval);
    key.add("timeout", timeout);
    key.add("retest", retest);
    key.add("hold_down", hold_down);
    key.add("fall", fall);
    key.add("rise", rise);
}

void add_requirements(KeyText& key, const Requirements& r) {
    const auto& [role, max_lag, quorum, of] = r;
    if (role) key.add("role", static_cast<std::uint64_t>(*role));
    if (max_lag) key.add("max_lag", *max_lag);
    key.add("quorum", std::uint64_t{quorum});
    key.add("require", static_cast<std::uint64_t>(of));
}

bool is_told_datacenter(const CheckKind& kind) {
    const auto* asking = std::get_if<PrometheusCheck>(&kind);
    return std::holds_alternative<ExecCheck>(kind) || std::holds_alternative<PushCheck>(kind) ||
           (asking && asking->query.find("$datacenter") != std::string::npos);
}

/// Nobody asks for the `*` of a wildcard, and servers refuse it as a Host (RFC 9112 section 3.2): one of the
/// names that it stands for.
std::string name_below(const std::string& service) {
    return service.starts_with("*.") ? "fairway-check" + service.substr(1) : service;
}

std::string key_of(const ProbeSpec& probe) {
    // target_text() writes `target` and `port`, which is the check's port where it has one.
    const auto& [check, target, port, host, sni, datacenter, stateful, followed, detection, borrowed] = probe;
    const auto& [name, kind, check_port, timing, requirements, watch, source, proxy, all_addresses,
                 proxy_protocol, any_role, max_failure_rate, withholds_password, team] = *check;
    // `any_role` changes no probe, and identity() writes `withholds_password`.
    KeyText key;
    if (!team.empty()) key.add("team", team); // first: what is known of an address is found by the prefix
    key.add("target", probe.target_text());
    key.add("host", host);
    key.add("sni", sni);
    std::visit([&key](const auto& k) { add_kind(key, k); }, kind);
    add_timing(key, timing);
    add_requirements(key, requirements);
    key.add("watch", std::uint64_t{watch});
    for (const IpAddress& a : source) key.add("source", a.to_string());
    if (proxy) key.add("proxy", proxy->to_string());
    key.add("all_addresses", std::uint64_t{all_addresses});
    if (proxy_protocol) key.add("proxy_protocol", std::uint64_t{1});
    if (max_failure_rate) key.add("max_failure_rate", std::to_string(*max_failure_rate));
    if (is_told_datacenter(kind)) key.add("datacenter", datacenter);
    if (std::holds_alternative<PushCheck>(kind)) key.add("check", name); // reports name it
    if (stateful && depends_on_tier(kind)) key.add("tier", "stateful");
    // Other statuses than the default are in the key already.
    if (const auto* http = std::get_if<HttpCheck>(&kind);
        http && stateful && http->names_status && http->status == HttpCheck().status)
        key.add("status", "named");
    return std::string(kind_name(kind)) + key.text();
}

/// How this node gets there, and who it is: none of it decides what counts as a pass.
bool is_local(std::string_view part) {
    for (const std::string_view field :
         {" ca=", " cert=", " key=", " expiry_warning=", " user=", " password_file=", " token="})
        if (part.starts_with(field)) return true;
    return false;
}

/// What is added for `given`, without what is added for `usual` as well.
template<class F> std::string beyond(F add, const auto& given, const auto& usual) {
    KeyText is, by_default;
    add(is, given);
    add(by_default, usual);
    std::vector<std::string> known = by_default.parts();
    std::string text;
    for (const std::string& part : is.parts()) {
        const auto same = std::find(known.begin(), known.end(), part);
        if (same != known.end()) known.erase(same);
        else if (!is_local(part)) text += part;
    }
    return text;
}

} // namespace

bool needs_primary(const Check& check) {
    return reports_of(check.kind).role && !type_of(check.kind).forwards_writes && !check.any_role &&
           check.requirements.role != Role::standby;
}

bool sends_readable_password(const CheckKind& kind) {
    const auto exposes = [](const auto& login) { return !login.password_file.empty() && !login.tls; };
    return std::visit(Overloaded{[&](const RedisCheck& c) { return exposes(c); },
                                 [&](const CassandraCheck& c) { return exposes(c); },
                                 [&](const RabbitmqCheck& c) { return exposes(c.api); },
                                 [&](const EtcdCheck& c) { return exposes(c.api); },
                                 [&](const KafkaCheck& c) {
                                     return c.mechanism == KafkaCheck::Mechanism::plain && exposes(c);
                                 },
                                 [](const auto&) { return false; }},
                      kind);
}

CheckKind without_login(CheckKind kind) {
    const auto clear = [](auto& login) { login.user = login.password_file = ""; };
    std::visit(
        [&](auto& k) {
            if constexpr (requires { k.api; }) clear(k.api);
            else if constexpr (requires { k.password_file; }) clear(k);
        },
        kind);
    return kind;
}

Asked asked_of(const CheckKind& kind, const std::string& name) {
    const std::string service = name_below(name);
    const auto name_in = [](const std::string& host) { return host.substr(0, host.find(':')); };
    const auto of_http = [&](const auto& c) -> Asked {
        const std::string& host = c.host.empty() ? service : c.host;
        return {host, c.sni.empty() ? name_in(host) : c.sni};
    };
    return std::visit(Overloaded{[&](const HttpCheck& c) { return of_http(c); },
                                 [&](const GrpcCheck& c) { return of_http(c); },
                                 [&](const TlsCheck& c) -> Asked {
                                     return {"", c.sni.empty() ? service : c.sni};
                                 },
                                 [&](const PrometheusCheck& c) -> Asked {
                                     return {c.query.find("$host") == c.query.npos ? "" : service, ""};
                                 },
                                 [](const auto&) { return Asked{}; }},
                      kind);
}

std::string ProbeSpec::target_text() const {
    const auto* ip = std::get_if<IpAddress>(&target);
    if (port == 0) return ip ? ip->to_string() : std::get<std::string>(target);
    return ip ? SocketAddress{*ip, port}.to_string()
              : std::get<std::string>(target) + ':' + std::to_string(port);
}

std::string ProbeSpec::key() const { return key_of(*this); }

std::string ProbeSpec::identity() const {
    const auto* postgres = std::get_if<PostgresCheck>(&check->kind);
    const auto* mysql = std::get_if<MysqlCheck>(&check->kind);
    std::string text = key();
    if ((postgres && postgres->tls_by_ca) || (mysql && mysql->tls_by_ca)) text += " tls_by_ca";
    if (postgres && postgres->write_test == false) text += " write_test=0";
    if (check->withholds_password) text += " withholds_password";
    return text;
}

std::uint64_t ProbeSpec::shared_name() const {
    constexpr std::string_view version =
        "1 "; // another rule needs another number, and the old name beside the new one
    std::string text = std::string(version) + std::string(kind_name(check->kind)) + ' ' + target_text() +
                       ' ' + host + ' ' + sni;
    std::visit(
        [&](const auto& k) {
            text += beyond([](KeyText& key, const auto& kind) { add_kind(key, kind); }, k,
                           std::decay_t<decltype(k)>{});
        },
        check->kind);
    text += beyond([](KeyText& key, const Requirements& r) { add_requirements(key, r); }, check->requirements,
                   Requirements{});
    if (check->proxy_protocol) text += " proxy_protocol";
    if (!check->team.empty()) text = "team " + check->team + ' ' + text;
    if (is_told_datacenter(check->kind)) text += ' ' + datacenter;
    if (std::holds_alternative<PushCheck>(check->kind)) text += ' ' + check->name;
    if (stateful && depends_on_tier(check->kind)) text += " stateful";
    return fingerprint(text);
}

} // namespace fairway
